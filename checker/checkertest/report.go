// Package checkertest makes Reports of clusters of any size, for tests of packages that show them.
package checkertest

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// State is the state of a cluster.
type State string

// States of a cluster.
const (
	Healthy  State = "healthy"
	Degraded State = "degraded" // the first link to site b is down, the last one loses packets
	Split    State = "split"    // site b has been cut off for ten seconds
)

// States returns all of them.
func States() []State { return []State{Healthy, Degraded, Split} }

const token = 3 * time.Second

// Report returns the report of node a1 of a cluster on two sites: a, and b with the smaller half of the nodes.
func Report(at time.Time, state State, nodes, links int) *checker.Report {
	return Cluster{Nodes: nodes, Sites: 2, Links: links}.Report(at, state)
}

// Cluster is the layout of a cluster. Its sites are a, b and so on. With a single site, the Report names none, and the last
// node takes the part of site b.
type Cluster struct {
	Nodes, Sites, Links int

	Device bool   // Site b loses it, too, unless the cluster is Healthy.
	Prefix string // It begins the names of nodes and sites.
}

// node returns the node with an index.
func (c Cluster) node(i int) checker.Node {
	site := i * c.Sites / c.Nodes
	first := (site*c.Nodes + c.Sites - 1) / c.Sites
	name := c.Prefix + string(rune('a'+site))

	n := checker.Node{Votes: 1, Local: i == 0, Member: checker.Yes, Reach: checker.ReachUp, Agent: checker.AgentHeard,
		ID:   uint32(i + 1),
		Name: fmt.Sprint(name, i+1-first)}
	if c.Sites > 1 {
		n.Site = name
	}

	return n
}

// placementOf gives each node four guests that can run anywhere. HA manages three of them.
func placementOf(nodes []checker.Node) *placement.Cluster {
	c := &placement.Cluster{Policy: placement.Conditional, Workers: 4}
	for _, n := range nodes {
		id := func(i uint32) string { return fmt.Sprint("vm:", 100*n.ID+i) }

		c.Nodes = append(c.Nodes, placement.Node{Name: n.Name})
		c.Guests = append(c.Guests,
			placement.Group{Node: n.Name, State: placement.Started, IDs: []string{id(0), id(1), id(2)}},
			placement.Group{Node: n.Name, IDs: []string{id(3)}})
	}

	return c
}

// far reports whether a node is behind the faults.
func (c Cluster) far(n checker.Node) bool {
	return n.Site == c.Prefix+"b" || c.Sites == 1 && int(n.ID) == c.Nodes
}

// Report returns the report of the first node.
func (c Cluster) Report(at time.Time, state State) *checker.Report {
	nodes, links := c.Nodes, c.Links
	r := &checker.Report{
		Schema: checker.SchemaVersion, At: at, Software: "test", Severity: checker.OK,
		Cluster:  checker.Cluster{Name: string(state), ConfigVersion: 7},
		Corosync: checker.Corosync{State: "running", Version: "3.1.10", At: at, Fresh: true, RingID: "1.2a"},
		Timeouts: checker.Timeouts{From: "runtime", Token: seconds(token), Retransmit: seconds(714 * time.Millisecond), Hold: seconds(560 * time.Millisecond),
			Consensus: seconds(3600 * time.Millisecond), Membership: seconds(6600 * time.Millisecond)},
		HA:        &checker.HA{Known: true, State: "armed"},
		Incidents: []checker.Incident{}, Findings: []checker.Finding{},
	}
	for l := range links {
		r.Cluster.Links = append(r.Cluster.Links, checker.Link{Number: l, Port: uint16(5405 + l), Priority: 1})
	}
	for i := range nodes {
		n := c.node(i)
		if state == Split && c.far(n) {
			n.Member, n.Reach, n.Agent = checker.No, checker.ReachDown, checker.AgentUnknown
		}
		r.Cluster.Nodes = append(r.Cluster.Nodes, n)
		r.HA.Nodes = append(r.HA.Nodes, checker.HANode{Name: n.Name, Armed: checker.Yes, Counting: checker.No, Guests: 4})
	}
	r.Node = r.Cluster.Nodes[0].NodeRef
	r.HA.Placement = placementOf(r.Cluster.Nodes)
	r.Proxmox = &checker.ProxmoxView{HAVersion: "5.2.0"}
	r.Quorum = checker.Quorum{
		Known: true, Quorate: true, Provider: "corosync_votequorum", Expected: nodes, Highest: nodes, Total: nodes, Needed: nodes/2 + 1,
		SpareKnown: true, SpareVotes: (nodes - 1) / 2, SpareNodes: (nodes - 1) / 2,
	}
	if c.Device {
		c.addDevice(r, state)
	}
	for _, from := range r.Cluster.Nodes {
		for _, to := range r.Cluster.Nodes {
			for l := range links {
				if from.ID != to.ID {
					c.addPath(r, state, from, to, l)
				}
			}
		}
	}
	r.Margin = checker.Margin{Known: true, Basis: "virtual-token", Now: 0.75, Minute: 0.75, TenMin: 0.75, WorstGap: seconds(token / 4), Coverage: 1, Rings: 8, At: at}
	over := trouble(at.Add(-3*time.Hour), incident.Cut, checker.Warning, "3@0", "link 0 between a1 and b1 was down", "link 0 between a1 and b1 was down")
	over.Ended, over.Severity = at.Add(-3*time.Hour+4*time.Minute), checker.OK
	r.Past = []checker.Incident{over}
	switch state {
	case Degraded:
		r.Severity, r.Margin.TenMin, r.Margin.WorstGap = checker.Warning, 0.3, seconds(token*7/10)
		if links > 1 {
			r.Incidents = append(r.Incidents, trouble(at.Add(-72*time.Minute), incident.Cut, checker.Warning, "b@0",
				"link 0 between sites a and b is down", "link 0 between sites a and b was down"))
		}
		const loss = "link %d between sites a and b %s up to 2.4 %% of its packets"
		r.Incidents = append(r.Incidents, trouble(at.Add(-90*time.Second), incident.Loss, checker.Warning, "b@1",
			fmt.Sprintf(loss, links-1, "loses"), fmt.Sprintf(loss, links-1, "lost"),
			incident.Effect{Kind: incident.EffectOutlook, Text: format.TextOf("if this continues, the token is lost every 4 h (2 h to 9 h)")}))
		r.Findings = append(r.Findings, checker.Finding{
			Code: checker.CodePathLoss, Severity: checker.Warning, Subject: "b1", Title: format.TextOf("b1 loses 2.4 % of packets (over 60.0 s)"), Since: at.Add(-90 * time.Second),
			Key: "path-loss:b1", Incident: "b@1", Advice: "look for errors and drops with `ip -s link` and `ethtool -S`",
		})
	case Split:
		c.split(r)
	}
	for i := range r.Incidents {
		r.Incidents[i].LastEvidence = at
	}
	r.Standing = c.standing(r, state)
	return r
}

// split adds the effects of the loss of site b.
func (c Cluster) split(r *checker.Report) {
	r.Severity, r.Margin.Now, r.Margin.Minute, r.Margin.TenMin, r.Margin.WorstGap = checker.Critical, 0, 0, 0, seconds(10*time.Second)
	here, there := checker.Partition{Local: true, Basis: checker.BasisObserved, Needed: r.Quorum.Needed}, checker.Partition{Needed: r.Quorum.Needed}
	for _, n := range r.Cluster.Nodes {
		part := &here
		if c.far(n) {
			part = &there
		}
		part.Nodes, part.Votes = append(part.Nodes, n.NodeRef), part.Votes+1
	}
	if c.Device {
		here.Votes += r.Device.Votes
	}
	here.Quorate = here.Votes >= here.Needed
	for _, p := range []*checker.Partition{&here, &there} {
		p.Reason = fmt.Sprintf("%d of %d votes, %d needed", p.Votes, r.Quorum.Expected, p.Needed)
	}
	o := &checker.Outcome{Happened: true, Since: r.At.Add(-10 * time.Second), Partitions: []checker.Partition{here, there}, Loses: there.Nodes, Transitive: true}
	if here.Quorate {
		o.Keeps = here.Nodes
	} else {
		o.Loses = append(here.Nodes[:len(here.Nodes):len(here.Nodes)], there.Nodes...)
	}
	until := &checker.Until{Earliest: seconds(51 * time.Second), Likely: seconds(55 * time.Second), Latest: seconds(61 * time.Second)}
	o.ResetCost = &checker.ResetCost{Resets: o.Loses, In: until, Guests: 4 * len(o.Loses), Complete: true}
	if here.Quorate {
		o.ResetCost.Restarts = 3 * len(o.Loses)
	}
	o.SetEffect(format.Textf("%d nodes have no quorum", len(o.Loses)))
	r.Outcome, r.Quorum.Quorate, r.Quorum.Total = o, here.Quorate, here.Votes
	r.Quorum.SpareNodes, r.Quorum.SpareVotes = max(0, here.Votes-here.Needed), max(0, here.Votes-here.Needed)
	for i := range r.HA.Nodes {
		if n := &r.HA.Nodes[i]; c.far(r.Cluster.Nodes[i]) || !here.Quorate {
			n.Counting, n.Reset = checker.Yes, until
			n.NoReturn = &checker.Until{Earliest: seconds(41 * time.Second), Likely: seconds(45 * time.Second), Latest: seconds(51 * time.Second)}
		}
	}
	r.Incidents = append(r.Incidents, trouble(r.At.Add(-10*time.Second), incident.Cut, checker.Critical, "b",
		"the network between sites a and b is down", "the network between sites a and b was down", incident.Effect{Kind: incident.EffectOutcome, Text: o.Text}))
	for _, n := range there.Nodes {
		r.Findings = append(r.Findings, checker.Finding{
			Code: checker.CodePeerCut, Severity: checker.Critical, Subject: n.Name, Title: format.TextOf(n.Name + " has been unreachable on all links for 10.0 s"), Since: r.At.Add(-10 * time.Second),
			Key: "peer-cut:" + n.Name, Incident: "b", Advice: "check whether the node is off (console, IPMI) or its paths are down; do not restart Corosync on other nodes",
		})
	}
}

// addPath adds a path, measured by the local node or received from another.
func (c Cluster) addPath(r *checker.Report, state State, from, to checker.Node, link int) {
	across, links := c.far(from) != c.far(to), c.Links
	rtt := time.Duration(200+70*link) * time.Microsecond
	if from.Site != to.Site {
		rtt += 4 * time.Millisecond
	}
	row := checker.MeshRow{From: from.NodeRef, To: to.NodeRef, Link: link, At: r.At, State: checker.PathUp, RTT: seconds(rtt)}
	switch {
	case state == Split && c.far(from):
		row.At = r.At.Add(-10 * time.Second)
	case state == Split && across:
		row.State, row.Gap, row.WorstGap, row.LossRatio = checker.PathDown, seconds(10*time.Second), seconds(10*time.Second), 0.17
	case state == Degraded && across && link == 0 && links > 1:
		row.State, row.Gap, row.WorstGap, row.LossRatio = checker.PathDown, seconds(72*time.Minute), seconds(72*time.Minute), 1
	case state == Degraded && across && link == links-1:
		row.State, row.WorstGap, row.LossRatio = checker.PathDegraded, seconds(400*time.Millisecond), 0.024
	}
	if !from.Local {
		r.Mesh = append(r.Mesh, row)
		return
	}
	window := checker.Window{Length: seconds(time.Minute), Covered: seconds(time.Minute), LossRatio: row.LossRatio, WorstGap: row.WorstGap}
	if row.State == checker.PathDegraded {
		window.Sent, window.Received, window.Lost, window.LostForward = 1000, 976, 24, 24
	}
	r.Paths = append(r.Paths, checker.Path{
		Peer: to.NodeRef, Link: link, Local: address(from.ID, link), Remote: address(to.ID, link), State: row.State, Knet: checker.KnetConnected, Gap: row.Gap,
		RTT: checker.RTT{Known: true, Smoothed: row.RTT}, Authenticated: true,
		Windows: []checker.Window{window},
	})
}

// addDevice adds a quorum device with one vote.
func (c Cluster) addDevice(r *checker.Report, state State) {
	r.Device = &checker.Device{Host: "203.0.113.250", Algorithm: "ffsplit", Votes: 1}
	r.Quorum.Expected++
	r.Quorum.Highest++
	r.Quorum.Total++
	r.Quorum.Needed = r.Quorum.Expected/2 + 1

	for _, n := range r.Cluster.Nodes {
		d := checker.DeviceNode{NodeRef: n.NodeRef}
		switch {
		case state == Healthy || !c.far(n):
			d.Reaches, d.Vote, d.Path = checker.Yes, checker.Yes, checker.PathUp
			d.RTT = seconds(11 * time.Millisecond)
		case state == Degraded:
			d.Reaches, d.Vote, d.Path = checker.No, checker.No, checker.PathDown
			d.Problem, d.Since = checker.DeviceUnreachable, r.At.Add(-8*time.Minute)
		}
		r.Device.Nodes = append(r.Device.Nodes, d)
	}
}

// trouble returns an open incident.
func trouble(since time.Time, cause checker.Cause, severity checker.Severity, key, fault, past string, effects ...incident.Effect) checker.Incident {
	var title strings.Builder
	title.WriteString(fault)
	for _, e := range effects {
		title.WriteString("; " + e.Text.String())
	}

	return checker.Incident{
		Key: key, Title: format.TextOf(title.String()), Cause: cause, Severity: severity, Worst: severity, Since: since, Opened: since.Add(time.Second), LastEvidence: since.Add(time.Second),
		Kind: incident.Kind(cause.String()), Fault: incident.Fault{Text: format.TextOf(fault), Past: format.TextOf(past)}, Effects: effects,
		Timeline: []incident.Event{
			{At: since, Kind: incident.EventFirstSign, What: "first sign"}, {At: since.Add(time.Second), Kind: incident.EventSeverity, What: severity.String()},
		},
	}
}

func address(node uint32, link int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(link), 0, byte(node)})
}

func seconds(d time.Duration) checker.Seconds { return checker.Seconds(d) }
