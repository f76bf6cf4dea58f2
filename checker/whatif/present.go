package whatif

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// Present is the state of a running cluster, as far as it differs from a healthy one. The zero value is a healthy
// cluster. Nodes are given by their ids. Nodes and links that the cluster does not have are ignored.
type Present struct {
	Absent []uint32 `json:"absent,omitempty"` // nodes that are not in the membership
	Apart  []uint32 `json:"apart,omitempty"`  // those of Absent that may be running in a ring of their own

	// Answering are those of Absent whose hosts answer. They are not called down, because their guests may run.
	Answering []uint32 `json:"-"`

	Expected int `json:"expected_votes,omitempty"` // as the daemon has them; 0: as configured
	Needed   int `json:"needed_votes,omitempty"`   // the daemon's threshold; 0: it follows from the expected votes

	Down       []Pairs `json:"down,omitempty"`       // nothing passes, in one direction or in both
	Failing    []Pairs `json:"failing,omitempty"`    // packets are lost
	Unobserved []Pairs `json:"unobserved,omitempty"` // nobody measures them

	// TooBad are those of Failing over which alone HA may not renew its watchdogs. Pauses has the figure of each failing
	// link that package writes has judged.
	TooBad []Pairs      `json:"too_bad_for_ha,omitempty"`
	Pauses []WritePause `json:"write_pauses,omitempty"`

	NoDevice      []uint32 `json:"no_device,omitempty"`      // nodes that cannot get the vote of the quorum device
	DeviceUnknown []uint32 `json:"device_unknown,omitempty"` // nodes of which that is unknown

	// HeuristicsFail has the nodes on which the device's heuristics fail. They are taken to pass on the others.
	HeuristicsFail []uint32 `json:"heuristics_fail,omitempty"`

	// DeviceNear is a site that is so close to the device's server that the server may fail with it. It is no fault.
	DeviceNear string `json:"device_near,omitempty"`

	// DeviceNode is the node that is the device's server, or runs it as a guest; 0: none is known to. It is no fault either.
	DeviceNode uint32 `json:"device_node,omitempty"`

	// DeviceSite is the site of that server according to the settings, if it is neither a node nor a guest.
	DeviceSite string `json:"device_site,omitempty"`

	// DeviceUnplaced is set if the location of that server is unknown. It is ElementNode if the server may be a guest of any
	// node, and ElementSite if it is a machine of its own that may be at any site.
	DeviceUnplaced Element `json:"device_unplaced,omitempty"`

	// Slow has a clause for each fault that goes on, and lets packets pass. By itself it makes no failure cost more.
	Slow []string `json:"slow,omitempty"`
}

// Pairs stands for the paths of one link between a node and some others, in both directions.
type Pairs struct {
	Link  int      `json:"link"`
	Node  uint32   `json:"node"`
	Peers []uint32 `json:"peers"`
}

// Equal reports whether p and q list the same state in the same order.
func (p *Present) Equal(q *Present) bool {
	samePairs := func(a, b Pairs) bool { return a.Link == b.Link && a.Node == b.Node && slices.Equal(a.Peers, b.Peers) }

	return p.Expected == q.Expected && p.Needed == q.Needed && p.DeviceNear == q.DeviceNear &&
		p.DeviceSite == q.DeviceSite && p.DeviceUnplaced == q.DeviceUnplaced && p.DeviceNode == q.DeviceNode && slices.Equal(p.Slow, q.Slow) &&
		slices.Equal(p.Absent, q.Absent) && slices.Equal(p.Apart, q.Apart) && slices.Equal(p.Answering, q.Answering) &&
		slices.EqualFunc(p.Down, q.Down, samePairs) &&
		slices.EqualFunc(p.Failing, q.Failing, samePairs) &&
		slices.EqualFunc(p.TooBad, q.TooBad, samePairs) && slices.Equal(p.Pauses, q.Pauses) &&
		slices.EqualFunc(p.Unobserved, q.Unobserved, samePairs) &&
		slices.Equal(p.NoDevice, q.NoDevice) && slices.Equal(p.DeviceUnknown, q.DeviceUnknown) &&
		slices.Equal(p.HeuristicsFail, q.HeuristicsFail)
}

// faults is a Present in the terms of a layout, in which nodes are bits.
type faults struct {
	down, failing, unobserved pairSet
	tooBad, unjudged          pairSet // parts of failing
	apart, answering          uint64
	deviceUnknown             uint64
	heuristicsFail            uint64
	deviceNear                uint64 // the nodes of Present.DeviceNear
}

// pairSet holds, by the index of a link and of a node, the nodes at the other ends of some paths. It is symmetric.
type pairSet [totem.MaxLinks][MaxNodes]uint64

// start makes the present state the one that failures start from.
func (l *layout) start(p *Present) {
	if p == nil {
		return
	}

	l.whole.down |= l.bits(p.Absent)
	l.whole.noDevice = l.bits(p.NoDevice)
	l.placeDevice(p)
	l.history = votequorum.History{Quorum: p.Needed, Expected: p.Expected, Members: l.ids(l.running(&l.whole))}

	l.faults.apart = l.bits(p.Apart) & l.whole.down
	l.faults.answering = l.bits(p.Answering) & l.whole.down
	l.faults.deviceUnknown = l.bits(p.DeviceUnknown) &^ l.whole.noDevice
	if site := slices.Index(l.places, p.DeviceNear); site >= 0 && p.DeviceNear != "" && !l.deviceInside() {
		l.faults.deviceNear = l.nodes[site]
	}
	l.mark(&l.faults.down, p.Down)
	l.mark(&l.faults.failing, p.Failing)
	l.markForHA(p)
	l.mark(&l.faults.unobserved, p.Unobserved)
	l.failHeuristics(l.bits(p.HeuristicsFail))
}

// failHeuristics lets the device's heuristics fail on some nodes and pass on the others, since all have the same commands.
func (l *layout) failHeuristics(nodes uint64) {
	if nodes == 0 {
		return
	}

	l.faults.heuristicsFail = nodes
	l.quorum.Heuristics = map[uint32]int{}
	for i, n := range l.Nodes {
		l.quorum.Heuristics[n.ID] = 1
		if nodes>>i&1 != 0 {
			l.quorum.Heuristics[n.ID] = -1
		}
	}
}

// mark adds paths to a set.
func (l *layout) mark(set *pairSet, all []Pairs) {
	for _, pairs := range all {
		link := l.LinkIndex(pairs.Link)
		node := l.Index(pairs.Node)
		if link < 0 || node < 0 {
			continue
		}

		peers := l.bits(pairs.Peers) &^ (1 << node)
		set[link][node] |= peers
		for peer := range each(peers) {
			set[link][peer] |= 1 << node
		}
	}
}

// bits returns the set of the nodes with these ids.
func (l *layout) bits(ids []uint32) (nodes uint64) {
	for _, id := range ids {
		if i := l.Index(id); i >= 0 {
			nodes |= 1 << i
		}
	}

	return nodes
}
