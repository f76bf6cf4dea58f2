package view

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Map is the places of a cluster and the lines between them. The state of the cluster never changes their order.
type Map struct {
	Sites  []MapSite
	Device *MapDevice // is nil if the cluster has none
	Lines  []MapLine  // are ordered by their second place, then by their first
}

// MapSite is a box on the map.
type MapSite struct {
	Name    string // is "" for nodes without a site
	Title   string
	Nodes   []MapNode
	Votes   int
	Local   bool   // the reporting node is here
	Unheard string // says since when none of its nodes answers; "" if one does
	Quorum  SiteQuorum
	Rails   []Wire // are the paths within the site, by link; a site of one node has none

	first, end int // The site's nodes have these indices in the linkStates.
}

// MapNode is a node of a Site.
type MapNode struct {
	checker.Node

	Mark   Mark
	Fault  string // is what is wrong with the node as a whole, as a predicate; may be empty
	Reset  string // predicts its reset; may be empty
	Fenced string // says when it was fenced in the present outage; may be empty
	Down   string // names its guests that have not run since; may be empty
	Guests int    // is negative if unknown
	Armed  bool
	Ports  []Wire // connect the node to each link
}

// MapLine is the wires between two places. A place is the index of a site, or the number of sites for the device.
type MapLine struct {
	A, B  int
	Wires []Wire // by link; a line to the device has one
}

// NewMap returns the map of a cluster.
func NewMap(r *checker.Report) *Map {
	s := newLinkStates(r)
	m := &Map{Sites: s.sites}

	for b := range m.Sites {
		s.describe(&m.Sites[b])

		for a := range b {
			line := MapLine{A: a, B: b}
			for l := range s.Links {
				line.Wires = append(line.Wires, s.wire(&m.Sites[a], &m.Sites[b], l))
			}
			m.Lines = append(m.Lines, line)
		}
	}

	if r.Device != nil {
		m.addDevice(r)
	}

	return m
}

// Sentence returns the state of a wire of a line in a clause.
func (m *Map) Sentence(line MapLine, w Wire) string {
	if line.B == len(m.Sites) {
		return w.Sentence("from " + m.Sites[line.A].Title + " to the QDevice")
	}

	return w.Sentence("between " + m.Sites[line.A].Title + " and " + m.Sites[line.B].Title)
}

// sitesOf groups nodes that are sorted by site. Two nodes without sites get a box each, because the line between them is
// all there is to see.
func sitesOf(nodes []checker.Node) (sites []MapSite) {
	pair := len(nodes) == 2 && nodes[0].Site == "" && nodes[1].Site == ""

	for i, n := range nodes {
		if i == 0 || pair || n.Site != nodes[i-1].Site {
			site := MapSite{Name: n.Site, Title: "site " + n.Site, first: i}
			switch {
			case pair:
				site.Title = n.Name
			case n.Site == "" && nodes[len(nodes)-1].Site == "":
				site.Title = "all nodes"
			case n.Site == "":
				site.Title = "nodes without a site"
			}
			sites = append(sites, site)
		}

		site := &sites[len(sites)-1]
		site.end = i + 1
		site.Votes += n.Votes
	}

	return sites
}

// Short returns the name of a site where room is scarce.
func (s *MapSite) Short() string {
	if s.Name == "" {
		return s.Title
	}

	return s.Name
}

// describe fills in the state of a site.
func (s *linkStates) describe(site *MapSite) {
	unheard := true
	for i := site.first; i < site.end; i++ {
		site.Local = site.Local || s.Nodes[i].ID == s.r.Node.ID
		unheard = unheard && s.silent(i)
	}

	silence := time.Duration(0)
	for i := site.first; i < site.end; i++ {
		site.Nodes = append(site.Nodes, s.node(i, unheard))
		if d := s.silence(i); silence == 0 || d < silence {
			silence = d
		}
	}
	if unheard {
		site.Unheard = strings.TrimSpace("no answer " + formatAge(silence))
	}

	if len(site.Nodes) > 1 {
		for l := range s.Links {
			site.Rails = append(site.Rails, s.wire(site, site, l))
		}
	}

	site.Quorum = quorumOf(s.r, site)
}

// node returns the state of a node. If its whole site is unheard, the site says so.
func (s *linkStates) node(i int, siteUnheard bool) MapNode {
	n := MapNode{Node: s.Nodes[i], Mark: Fine, Guests: -1}

	for l := range s.Links {
		port := s.port(i, l)
		n.Ports = append(n.Ports, port)
		if port.Faulty() {
			n.Mark = Warning
		}
	}

	switch {
	case s.hasLeft(i):
		n.Mark, n.Fault = Warning, "has stopped Corosync"
	case siteUnheard:
		n.Mark = Unknown
	case s.silent(i):
		n.Mark, n.Fault = Critical, strings.TrimSpace("has not answered "+formatAge(s.silence(i)))
	case n.Member == checker.No:
		n.Mark, n.Fault = Critical, "is not a member"
	case n.Agent == checker.AgentStopped, n.Agent == checker.AgentSilent:
		n.Mark, n.Fault = Unknown, "runs no agent"
	}

	if ha := watchdogOf(s.r, n.Name); ha != nil {
		n.Guests = ha.Guests
		n.Armed = ha.Armed == checker.Yes
		n.Reset = resetOf(ha)
	}
	if fence := lastFence(s.r, n.ID); fence != nil {
		n.showFence(fence, s.r.At.Location())
	}
	n.Down = stillDown(s.r).Of(n.Name).Names()

	return n
}

// formatAge returns for how long something has lasted. It returns "" for zero, which means that this is unknown.
func formatAge(d time.Duration) string {
	switch {
	case d <= 0:
		return ""
	case d >= time.Second && d < 10*time.Second:
		return "for " + format.Whole(d)
	}

	return "for " + format.Round(d)
}

// watchdogOf returns what HA knows about a node, or nil.
func watchdogOf(r *checker.Report, name string) *checker.HANode {
	if r.HA == nil {
		return nil
	}

	i := slices.IndexFunc(r.HA.Nodes, func(n checker.HANode) bool { return n.Name == name })
	if i < 0 {
		return nil
	}

	return &r.HA.Nodes[i]
}

// resetOf predicts the reset of a node whose watchdog counts down.
func resetOf(n *checker.HANode) string {
	if n.Counting != checker.Yes {
		return ""
	}

	fence := n.Fence()
	if fence.Who = (checker.Subject{}); n.Silent {
		return fence.String() + ", unless it is off"
	}

	return fence.String()
}

// lastFence returns the newest fence of a node in the present outage, or nil.
func lastFence(r *checker.Report, node uint32) *outage.Reset {
	if !r.Outage.Open() {
		return nil
	}

	for k := range slices.Backward(r.Outage.Fences) {
		if fence := &r.Outage.Fences[k]; fence.Node == node {
			return fence
		}
	}

	return nil
}

// stillDown returns the guests that went down in the present outage, and have not run since.
func stillDown(r *checker.Report) outage.Downtimes {
	if !r.Outage.Open() {
		return nil
	}

	var resets []outage.Reset
	if entry := incident.Open(r.Incidents).WithKey(r.Outage.Key); entry != nil {
		resets = entry.Resets
	}

	return outage.DowntimesOf(r.Outage.NodesDown(resets)).StillDown()
}

// showFence says when a node was fenced. Until it is back, HA's figures about it are old.
func (n *MapNode) showFence(fence *outage.Reset, zone *time.Location) {
	fenced := checker.Statement{Verb: checker.IsFenced, Hedge: checker.ProbablyIf(fence.State != outage.ResetHappened)}
	n.Fenced = fenced.String() + " at " + fence.At.In(zone).Format(time.TimeOnly)

	if n.Member != checker.Yes {
		n.Guests, n.Armed, n.Reset = -1, false, ""
	}
}

// Faults returns a sentence for each fault within the site.
func (s *MapSite) Faults() (faults []Statement) {
	where := "within " + s.Title
	if s.Name == "" { // The title is "all nodes" or the like.
		where = "between " + s.Title
	}

	for _, rail := range s.Rails {
		if rail.Faulty() {
			faults = append(faults, Statement{Mark: rail.Mark, Text: rail.Sentence(where)})
		}
	}

	return append(faults, s.NodeFaults()...)
}

// pluralFaults has the beginnings of the faults of a node, each with its form for several nodes.
var pluralFaults = strings.NewReplacer("is not a member", "are not members", "has ", "have ", "runs ", "run ")

// sharedFault names the nodes of the site that have a fault, and that fault.
func (s *MapSite) sharedFault(fault string) string {
	var names []string
	for _, n := range s.Nodes {
		if n.Fault == fault {
			names = append(names, n.Name)
		}
	}
	if len(names) > 1 {
		fault = pluralFaults.Replace(fault)
	}

	return format.Nodes(names) + " " + fault
}

// NodeFaults returns a sentence for each fault of the site's nodes and their ports. Nodes with the same fault share one.
func (s *MapSite) NodeFaults() (faults []Statement) {
	for i, n := range s.Nodes {
		alike := func(other MapNode) bool { return other.Fault == n.Fault }
		if n.Fault != "" && slices.IndexFunc(s.Nodes, alike) == i {
			faults = append(faults, Statement{Mark: n.Mark, Text: s.sharedFault(n.Fault)})
		}

		if n.Fenced != "" {
			faults = append(faults, Statement{Mark: Critical, Text: n.Name + " " + n.Fenced})
		}
		if n.Down != "" {
			faults = append(faults, Statement{Mark: Critical, Text: "guests down with " + n.Name + ": " + n.Down})
		}

		for _, port := range n.Ports {
			if port.Faulty() {
				faults = append(faults, Statement{Mark: port.Mark, Text: port.Sentence("at " + n.Name)})
			}
		}
	}

	return faults
}

// Statement is a graded clause.
type Statement struct {
	Mark Mark
	When string // may be empty
	Text string
}

// count returns how many elements meet a condition.
func count[T any](all []T, condition func(T) bool) (n int) {
	for _, x := range all {
		if condition(x) {
			n++
		}
	}

	return n
}
