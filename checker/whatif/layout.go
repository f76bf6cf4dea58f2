package whatif

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Layout describes the nodes, links and votes of a cluster.
type Layout struct {
	Nodes      []Node   `json:"nodes"`
	Links      []int    `json:"links"`
	Options    []string `json:"options"` // effective options of votequorum, such as two_node
	Device     string   `json:"qdevice,omitempty"`
	Expected   int      `json:"expected_votes"`
	Needed     int      `json:"needed"`
	Down       []string `json:"down,omitempty"`    // nodes that are currently down
	Stopped    string   `json:"stopped,omitempty"` // why there is no quorum at present
	SpareVotes int      `json:"spare_votes"`       // above the threshold
	SpareNodes int      `json:"spare_nodes"`       // number of arbitrary nodes that may be lost at once

	Faults  []string `json:"faults,omitempty"`  // how the state that failures start from differs from a healthy one
	Missing []string `json:"missing,omitempty"` // what is unknown about it

	Ceph *Ceph `json:"ceph,omitempty"` // its monitors; nil: the cluster has none
}

// Node is a node of a Layout.
type Node struct {
	Name  string `json:"name"`
	ID    uint32 `json:"nodeid"`
	Site  string `json:"site,omitempty"`
	Votes int    `json:"votes"`
}

// layout computes the effects of failures in a cluster. Nodes are bits, by their index in the cluster.
type layout struct {
	*Cluster
	quorum votequorum.Config // effective
	places []string          // sites
	site   []int             // by node
	nodes  []uint64          // by site
	server int               // place of the quorum device's server
	whole  connectivity
	known  map[string][]part

	deviceHost        uint64 // the node of Present.DeviceNode
	deviceHostUnarmed bool   // it is known not to reset when it loses quorum

	pools        []pool // of Ceph
	stretchSites []stretchSite

	history votequorum.History // before the next failure
	faults  faults             // of the present state

	departed        []uint32 // see depart
	beforeDeparture votequorum.History
}

func newLayout(c *Cluster) (*layout, error) { return layoutOf(c, c.sites()) }

// layoutOf is newLayout with a list of sites, of which some may have no nodes.
func layoutOf(c *Cluster, places []string) (*layout, error) {
	l := &layout{Cluster: c, places: places, known: map[string][]part{}}
	if len(l.places) > MaxSites {
		return nil, refuse("combine places that fail together into one site", "%d sites: at most %d are supported", len(l.places), MaxSites)
	}
	l.server, l.nodes, l.whole.device = len(l.places), make([]uint64, len(l.places)), c.Quorum.Device != nil
	for i, n := range c.Nodes {
		if n.Site == "" && len(l.places) > 1 && !c.someSites {
			return nil, refuse("name it in a --site", "node %s has no site, but others have one", n.Name)
		}
		s := slices.Index(l.places, n.Site)
		l.site = append(l.site, s)
		l.nodes[s] |= 1 << i
	}
	if c.DeviceSite != "" && c.Quorum.Device != nil {
		if l.server = slices.Index(l.places, c.DeviceSite); l.server < 0 {
			return nil, refuse("the sites are: "+strings.Join(l.places, ", "), "--qdevice-site: no site is named %q", c.DeviceSite)
		}
	}
	for a := range l.whole.routes {
		for b := range l.whole.routes {
			l.whole.routes[a][b] = otherTraffic | l.links()
		}
	}
	for _, text := range c.Down {
		if n := c.node(text); n != nil {
			l.whole.down |= 1 << c.Index(n.ID)
		}
	}

	var err error
	l.quorum, _, err = c.Quorum.Effective()
	l.start(c.Present)
	l.depart()
	l.pools, l.stretchSites = l.placePools(), l.placeStretchSites()

	return l, err
}

func (l *layout) links() uint16 { return 1<<len(l.Links) - 1 }

// describe returns the Layout with all nodes present that are not currently down.
func (l *layout) describe() *Layout {
	q := l.quorum
	here, h := l.ids(l.running(&l.whole)), l.history
	device := l.deviceRuns(&l.whole) && l.running(&l.whole)&l.whole.noDevice == 0
	all := q.Outcome(h, here, device)
	if l.whole.down != 0 {
		h = q.After(h, here, all)
	}
	spare := q.Spare(h, here, device)
	out := &Layout{Options: []string{}, Down: l.names(l.whole.down), Expected: all.Expected, Needed: all.Needed,
		SpareVotes: spare.Votes, SpareNodes: spare.Nodes, Faults: l.faultWords(), Missing: l.missingWords(), Ceph: l.Ceph}
	if l.Present != nil { // Links and the device may leave less than the votes of the nodes do.
		unchanged := l.predict(l.whole)
		out.SpareNodes = min(out.SpareNodes, unchanged.spare)
		if all.Quorate && unchanged.keeps|unchanged.undecided == 0 {
			out.Stopped = "too few nodes reach each other"
		}
	}
	switch {
	case all.Quorate:
	case l.faults.apart != 0:
		out.Stopped = all.Reason + ". The other nodes may be running, and may have quorum"
	default:
		out.Stopped = fmt.Sprintf("%s. If the others are certainly off, `corosync-quorumtool -e %d` restores quorum until they return", all.Reason, all.Votes)
	}
	for _, n := range l.Nodes {
		out.Nodes = append(out.Nodes, Node{n.Name, n.ID, n.Site, q.NodeVotes[n.ID]})
	}
	for _, link := range l.Links {
		out.Links = append(out.Links, link.Number)
	}
	for _, o := range []struct {
		on   bool
		name string
	}{
		{q.TwoNode, "two_node"}, {q.WaitForAll, "wait_for_all"}, {q.AutoTieBreaker, "auto_tie_breaker"},
		{q.LastManStanding, "last_man_standing"}, {q.AllowDownscale, "allow_downscale"},
	} {
		if o.on {
			out.Options = append(out.Options, o.name)
		}
	}
	if q.Device != nil {
		out.Device = fmt.Sprintf("%s with %s", cmp.Or(q.Device.Algorithm, votequorum.FFSplit), format.Count(q.DeviceVotes(), "vote"))
	}
	return out
}

// notes returns remarks for the operator that the list of failures does not cover.
func (l *layout) notes() []string {
	_, out, _ := l.Quorum.Effective()
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if l.quorum.Provider == "" {
		add("corosync.conf names no quorum provider: every partition will continue to run, and no node will ever stop")
	}
	out = append(out, l.departureNotes()...)
	if l.Ceph.examined() && !l.Ceph.DataExamined() {
		add("%s", l.Ceph.Unexamined())
	}
	d := l.quorum.Device
	if d == nil {
		return out
	}
	switch {
	case l.deviceHost != 0:
		add("the QDevice runs on %s, and will fail together with it", l.deviceHostName())
	case l.server < len(l.places):
		add("the QDevice is at site %s, and will fail together with it", l.places[l.server])
	}
	if d.Algorithm == votequorum.LMS {
		with, without := l.quorum.Spare(votequorum.History{}, l.quorum.Nodes(), true), l.quorum.Spare(votequorum.History{}, l.quorum.Nodes(), false)
		add("pvecm sets up a QDevice with lms only when forced. If the QDevice fails, the cluster can lose %s instead of %d",
			format.Count(without.Nodes, "node"), with.Nodes)
	}
	if uneven := slices.ContainsFunc(l.Nodes, func(n model.Node) bool { return l.quorum.NodeVotes[n.ID] != 1 }); d.Algorithm == votequorum.LMS && (uneven || l.quorum.ExpectedVotes > 0) {
		add("`votes: %d` must be written by hand into quorum.device: pvecm writes none with lms, and Corosync would not start", d.Votes)
	}
	if wait := l.Timeouts.Membership() + d.SyncTimeout; d.SyncTimeout > 0 && wait > proxmox.SafeFreeze {
		add("while the QDevice's server does not answer, forming a new membership may take %s, which is long enough for the watchdogs to expire", format.Time(wait))
	}
	return out
}

// after returns the state of votequorum once the membership has shrunk to a partition.
func (l *layout) after(p part) votequorum.History {
	if bits.OnesCount64(p.nodes) == len(l.Nodes) {
		return l.history
	}
	return l.quorum.After(l.history, l.ids(p.nodes), p.Result)
}

// impact returns the impact of a failure that leaves these partitions.
func (l *layout) impact(w *connectivity, parts []part) Impact {
	switch impact := quorumImpact(parts); {
	case impact != Nothing:
		return impact
	case w.down != l.whole.down:
		return Freeze
	case l.movesTraffic(w):
		return Failover
	}

	return Nothing
}

// quorumImpact is impact as far as it concerns quorum: Nothing if all running nodes keep it.
func quorumImpact(parts []part) Impact {
	quorate, lost, unstable := 0, false, false
	for _, p := range parts {
		if p.Quorate {
			quorate++
		}
		lost, unstable = lost || !p.Quorate, unstable || p.Quorate && p.unstable
	}
	switch {
	case quorate > 1:
		return SplitBrain
	case quorate == 0:
		return Stopped
	case unstable:
		return Unstable
	case lost:
		return Partial
	}
	return Nothing
}

func (l *layout) ids(nodes uint64) (out []uint32) {
	for ; nodes != 0; nodes &= nodes - 1 {
		out = append(out, l.Nodes[bits.TrailingZeros64(nodes)].ID)
	}
	return out
}

func (l *layout) names(nodes uint64) (out []string) {
	for ; nodes != 0; nodes &= nodes - 1 {
		out = append(out, l.Nodes[bits.TrailingZeros64(nodes)].Name)
	}
	return out
}
