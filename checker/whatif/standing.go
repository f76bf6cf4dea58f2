package whatif

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Stake is what a node loses with its quorum or its power.
type Stake struct {
	Armed   proxmox.Tri // it resets when it loses quorum
	Guests  int         // that run or may run there
	Managed int         // those of Guests that HA manages
}

// Prospect is what each next failure would cost.
type Prospect struct {
	Next       []NextFailure // the worst first
	SpareNodes int           // how many arbitrary nodes may certainly fail at once
	Unchanged  Cost          // if nothing more fails

	Faults  []string // how the present state differs from a healthy one, in clauses
	Missing []string // what is unknown about it, in clauses
	Danger  string   // the cause of DoubtRing or DoubtFailing in Unchanged, in a clause

	Unexamined string // what the costs leave out although the cluster has it, in a clause
	DeviceHost string // the name of the node with which the quorum device fails; "": none is known
}

// NeedsUnplacedDevice reports whether quorum survives some next failure only if the quorum device does, whose location is unknown.
func (p *Prospect) NeedsUnplacedDevice() bool {
	return slices.ContainsFunc(p.Next, func(f NextFailure) bool { return f.Now.DeviceUnplaced })
}

// NextFailure is one thing that can fail next, and what that would cost.
type NextFailure struct {
	Kind    Element         `json:"kind"`
	Name    string          `json:"name"`            // "node n1", "site north", "link 1"
	Nodes   []model.NodeRef `json:"nodes,omitempty"` // the nodes that fail; for a port or a switch, the nodes at it
	Sites   []string        `json:"sites,omitempty"` // the site that fails, or the two ends of a line
	Links   []int           `json:"links,omitempty"` // the link that fails, that of a line, or those that use a port
	Failing bool            `json:"failing"`         // it is losing packets already

	Now     Cost `json:"now"`     // from the present state
	Healthy Cost `json:"healthy"` // if all nodes, links and the device worked
	Worse   bool `json:"worse"`   // Now puts the quorum of more nodes at stake than Healthy
}

// Element is the kind of thing that can fail next.
type Element string

// The elements of a cluster.
const (
	ElementSite   Element = "site"   // all of its nodes stop
	ElementLink   Element = "link"   // between all nodes
	ElementLine   Element = "line"   // one link between two sites
	ElementPort   Element = "port"   // of one node; it carries several links
	ElementSwitch Element = "switch" // LACP or LLDP has named it
	ElementNode   Element = "node"   // it stops
	ElementDevice Element = "device" // the quorum device's server stops
)

// Cost is the predicted result of a failure. Each member that does not fail itself is in exactly one of Keeps, Loses
// and Undecided.
type Cost struct {
	// MayFail is Yes if all these members keep quorum, No if some of them lose it, and otherwise Unknown.
	MayFail proxmox.Tri `json:"may_fail"`
	Doubt   Doubt       `json:"doubt,omitempty"` // why some nodes are undecided, or why Keeps is not certain

	// DeviceUnplaced says that Keeps need the quorum device, and that it is unknown whether its server fails too.
	DeviceUnplaced bool `json:"device_unplaced,omitempty"`

	Ceph CephQuorum `json:"ceph,omitempty"` // for the nodes of Keeps and Undecided; MayFail is about Corosync alone

	Keeps     []model.NodeRef `json:"keeps,omitempty"`
	Loses     []model.NodeRef `json:"loses,omitempty"`
	Undecided []model.NodeRef `json:"undecided,omitempty"`
	Resets    []model.NodeRef `json:"resets,omitempty"` // those of Loses that are armed

	// MayReset are the armed ones of Keeps and Undecided, if these depend on a link that is too bad for HA.
	MayReset []model.NodeRef `json:"may_reset,omitempty"`

	Guests     int    `json:"guests"`      // that go down, on the nodes that fail or reset
	Managed    int    `json:"managed"`     // those of Guests that HA manages
	SpareNodes int    `json:"spare_nodes"` // how many arbitrary nodes may fail at once afterwards
	Text       string `json:"text"`        // all of this in a sentence or two
}

// Harmless reports whether all other members certainly keep quorum, and Ceph with its pools, if they have it.
func (c *Cost) Harmless() bool { return c.MayFail == proxmox.Yes && !c.Ceph.AtStake() }

// Doubt is a reason why the result of a failure is not certain.
type Doubt string

// The doubts.
const (
	DoubtDevice     Doubt = "device"      // the quorum device decides, by facts that are not known here
	DoubtDeviceSite Doubt = "device-site" // the result depends on the quorum device, whose server may fail with the site
	DoubtRing       Doubt = "ring"        // some nodes reach each other only through others, so the ring may not settle
	DoubtFailing    Doubt = "failing"     // the result depends on a link that loses or delays packets
	DoubtUnobserved Doubt = "unobserved"  // the result depends on a link that nobody measures
)

// Stand returns the cost of each next failure, from c.Present and in the healthy cluster. stakes are by node id. Of c
// it needs only the nodes, links and quorum of the model, and optionally Present, Ports, Switches, Ceph and DeviceSite. Nodes may
// lack a site. With more than MaxSites sites, no failure of a site or a line is examined.
func Stand(c Cluster, stakes map[uint32]Stake) (Prospect, error) {
	now, err := c.standingLayout(stakes)
	if err != nil {
		return Prospect{}, err
	}

	healthy, err := c.healthy().standingLayout(stakes)
	if err != nil {
		return Prospect{}, err
	}
	if len(now.faultWords())+len(now.missingWords()) == 0 {
		healthy = now
	}

	unchanged := now.predict(now.whole)
	out := Prospect{
		SpareNodes: unchanged.spare,
		Unchanged:  now.cost(unchanged, stakes),
		Faults:     now.faultWords(),
		Missing:    now.missingWords(),
		Danger:     now.doubtWords(unchanged.doubt),
		Unexamined: c.Ceph.Unexamined(),
		DeviceHost: now.deviceHostName(),
	}

	for _, e := range now.elements() {
		present := now.predict(e.applied(now.whole))
		usual := healthy.predict(e.applied(healthy.whole))

		f := e.NextFailure
		f.Now = now.cost(present, stakes)
		f.Healthy = healthy.cost(usual, stakes)
		f.Worse = present.worseThan(usual)
		out.Next = append(out.Next, f)
	}

	// Single failures were examined more exactly than those of several nodes.
	needed := func(f NextFailure) bool { return f.Kind == ElementNode && f.Now.MayFail != proxmox.Yes }
	out.SpareNodes = max(out.SpareNodes, 1)
	if len(unchanged.parts) == 0 || slices.ContainsFunc(out.Next, needed) {
		out.SpareNodes = 0
	}

	out.SpareNodes = min(out.SpareNodes, now.cephSpare(), now.poolSpare())

	slices.SortStableFunc(out.Next, worstFirst)

	return out, nil
}

// standingLayout returns the layout of a running cluster, whose nodes may lack a site. It removes all sites from c if
// there are too many.
func (c *Cluster) standingLayout(stakes map[uint32]Stake) (*layout, error) {
	if len(c.Nodes) > MaxNodes {
		return nil, fmt.Errorf("the cluster has %d nodes, and at most %d are supported", len(c.Nodes), MaxNodes)
	}

	c.someSites = true
	if len(c.sites()) > MaxSites {
		c.DeviceSite = ""
		c.Nodes = slices.Clone(c.Nodes)
		for i := range c.Nodes {
			c.Nodes[i].Site = ""
		}
	}

	l, err := newLayout(c)
	if err == nil && c.Present != nil {
		l.deviceHostUnarmed = stakes[c.Present.DeviceNode].Armed == proxmox.No
	}

	return l, err
}

// healthy returns the cluster with all nodes, all links and the quorum device.
func (c Cluster) healthy() *Cluster {
	c.Down = nil
	c.Ceph = c.Ceph.healthy()
	if p := c.Present; p != nil {
		c.Present = &Present{DeviceNear: p.DeviceNear, DeviceNode: p.DeviceNode, DeviceSite: p.DeviceSite, DeviceUnplaced: p.DeviceUnplaced}
	}

	return &c
}

// worstFirst orders failures by what they cost now. Those that cost more than usual come first, and among equally bad ones
// those that the healthy cluster would survive: they show best what a fault has changed.
func worstFirst(a, b NextFailure) int {
	rank := func(f *NextFailure) int {
		return slices.Index([]proxmox.Tri{proxmox.No, proxmox.Unknown, proxmox.Yes}, f.Now.MayFail)
	}
	usual := func(f *NextFailure) int {
		if f.Worse {
			return 0
		}
		return 1
	}

	alwaysBad := func(f *NextFailure) int {
		if f.Worse && f.Healthy.MayFail == proxmox.Yes {
			return 0
		}
		return 1
	}

	return cmp.Or(
		cmp.Compare(usual(&a), usual(&b)),
		cmp.Compare(rank(&a), rank(&b)),
		cmp.Compare(alwaysBad(&a), alwaysBad(&b)),
		cmp.Compare(len(b.Now.MayReset), len(a.Now.MayReset)),
		cmp.Compare(b.Now.Ceph.harm(), a.Now.Ceph.harm()),
		cmp.Compare(len(a.Now.Keeps), len(b.Now.Keeps)),
		cmp.Compare(b.Now.Guests, a.Now.Guests),
	)
}

// element is a NextFailure without its costs.
type element struct {
	NextFailure
	fail func(*connectivity)
}

// applied returns w after the failure.
func (e *element) applied(w connectivity) connectivity {
	e.fail(&w)

	return w
}

// elements returns everything that still works, and so can fail.
func (l *layout) elements() []element {
	members := l.running(&l.whole)

	var out []element
	for s, name := range l.places {
		if name != "" && len(l.places) > 1 && l.nodes[s]&members != 0 {
			out = append(out, element{
				NextFailure{Kind: ElementSite, Name: "site " + name, Sites: []string{name}, Nodes: l.refs(l.nodes[s] & members)},
				func(w *connectivity) { l.failSite(w, s) },
			})
		}
	}

	for _, e := range l.networkElements() {
		works, failing := l.carries(&e)
		if works {
			e.Failing = failing
			out = append(out, e)
		}
	}

	for i := range each(members) {
		out = append(out, element{
			NextFailure{Kind: ElementNode, Name: "node " + l.Nodes[i].Name, Nodes: l.refs(1 << i)},
			func(w *connectivity) { w.down |= 1 << i },
		})
	}

	if l.whole.device && members&^l.whole.noDevice != 0 {
		out = append(out, element{
			NextFailure{Kind: ElementDevice, Name: "the quorum device"},
			func(w *connectivity) { w.device = false },
		})
	}

	return out
}

// networkElements returns all links, lines, shared ports and switches.
func (l *layout) networkElements() (out []element) {
	for i, link := range l.Links {
		out = append(out, element{
			NextFailure{Kind: ElementLink, Name: fmt.Sprintf("link %d", link.Number), Links: []int{link.Number}},
			func(w *connectivity) { w.clearAll(1 << i) },
		})
	}

	for i, link := range l.Links {
		for a, from := range l.places {
			for b, to := range l.places {
				if b <= a || from == "" || to == "" {
					continue
				}

				name := fmt.Sprintf("link %d between %s and %s", link.Number, from, to)
				out = append(out, element{
					NextFailure{Kind: ElementLine, Name: name, Links: []int{link.Number}, Sites: []string{from, to}},
					func(w *connectivity) { w.clear(a, b, 1<<i) },
				})
			}
		}
	}

	for _, p := range l.Ports {
		out = append(out, element{
			NextFailure{Kind: ElementPort, Name: l.portName(p), Links: p.Links, Nodes: l.refs(l.bits([]uint32{p.Node}))},
			func(w *connectivity) { l.failPort(w, p) },
		})
	}

	return append(out, l.switchElements()...)
}

// carries reports whether a part of the network still connects any two members, and whether it loses their packets.
func (l *layout) carries(e *element) (works, failing bool) {
	after := e.applied(l.whole)

	for node := range each(l.running(&l.whole)) {
		for link := range l.Links {
			lost := l.peersOn(&l.whole, node, link) &^ l.peersOn(&after, node, link)
			works = works || lost != 0
			failing = failing || lost&l.faults.failing[link][node] != 0
		}
	}

	return works, failing
}

// cost returns a prediction with names, guests and a text.
func (l *layout) cost(p prediction, stakes map[uint32]Stake) Cost {
	var armed, unknown uint64
	for i, n := range l.Nodes {
		switch stakes[n.ID].Armed {
		case proxmox.Yes:
			armed |= 1 << i
		case proxmox.Unknown:
			unknown |= 1 << i
		}
	}

	c := Cost{
		MayFail:    p.mayFail(),
		Doubt:      p.doubt,
		Keeps:      l.refs(p.keeps),
		Loses:      l.refs(p.loses),
		Undecided:  l.refs(p.undecided),
		Resets:     l.refs(p.loses & armed),
		MayReset:   l.refs(p.mayReset(armed)),
		SpareNodes: p.spare,
		Text:       l.sentences(&p, armed, unknown) + p.deviceLoss + p.ceph.words,
		Ceph:       p.ceph.quorum,

		DeviceUnplaced: p.unplaced,
	}
	for i := range each(p.failed | p.loses&armed) {
		c.Guests += stakes[l.Nodes[i].ID].Guests
		c.Managed += stakes[l.Nodes[i].ID].Managed
	}

	return c
}

func (l *layout) refs(nodes uint64) []model.NodeRef {
	if nodes == 0 {
		return nil
	}

	out := make([]model.NodeRef, 0, bits.OnesCount64(nodes))
	for i := range each(nodes) {
		out = append(out, model.NodeRef{ID: l.Nodes[i].ID, Name: l.Nodes[i].Name})
	}

	return out
}
