package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Evidence is the input of a Step: all observations at one instant.
type Evidence struct {
	Now      time.Time
	Local    uint32   // this node
	Nodes    []uint32 // all of the cluster, ascending
	Links    int      // number of its links
	Symptoms []Symptom
	Costs    []Cost
	Changes  []Change // of the last minute
	Peers    []PeerIncident

	LossAnalysis *LossAnalysis // nil: none has been made yet
	Periods      *period.Account
	Raised       []RaisedPath
	Countdowns   []Countdown
	LinkNumbers  []int // ascending; nil: the links are numbered from 0 without a gap

	Quorate bool // this node is known to have quorum

	// A link that loses the share FailingLoss or more cannot replace another one. Zero means 1 %.
	FailingLoss float64

	// GapPasses is the longest gap that pages nobody. A path that is silent for longer is cut.
	GapPasses time.Duration

	// Reformed is true in the Step in which Corosync forms a new ring with the same members.
	Reformed bool

	Name    func(node uint32) string
	Site    func(node uint32) string    // "": unknown
	Members func(site string) []uint32  // ascending
	Absent  func(node uint32) bool      // the node is not in the ring's membership
	Pair    func(a, b uint32) PairState // over all links
	Outlook func(key string) *Outlook   // of an open incident; nil: unknown

	// Carried returns when a path was last known to carry packets both ways, or zero if it never was. If Carried is
	// nil, a path without a Symptom carries them when its Pair does.
	Carried func(Path) time.Time

	// Measured reports whether the agents at both ends of a path run. If it is nil, all do.
	Measured func(Path) bool

	// IsLastSpare reports whether HA is armed, and at most one other link works between the ends of a path. It may be nil.
	IsLastSpare func(Path) bool

	// FullPorts returns the nodes whose own ports on a link have a full queue. It may be nil.
	FullPorts func(link int) []uint32

	// BadLine is the key of the incident whose packet loss or latency keeps the ring from settling, or "". That incident explains
	// all countdowns.
	BadLine string

	// Unjoined says that this node's Corosync does not run, so that no node is a member.
	Unjoined bool

	// UnprobedFor is how long a cut may take to show on paths without probes, if its place depends on those paths.
	UnprobedFor time.Duration

	Division    *Division // nil: the membership is not in question
	Stopped     []uint32  // members whose Corosync has been gone for as long as a cut
	TooBadForHA []Path    // too unreliable to be the only link of an armed HA

	// Rebooting are the nodes that were fenced because of a degraded link, until they have rejoined.
	Rebooting []uint32

	// Entry is the key of the incident that represents a continuing outage, or "". That incident stays critical.
	Entry string
}

// links returns the numbers of the links that a Place.Link stands for.
func (e *Evidence) links(link int) []int {
	if link != AllLinks {
		return []int{link}
	}
	if e.LinkNumbers != nil {
		return e.LinkNumbers
	}

	all := make([]int, max(e.Links, 1))
	for n := range all {
		all[n] = n
	}
	return all
}

// carried returns when a path was last known to work; zero: never.
func (e *Evidence) carried(p Path) time.Time {
	if e.Carried != nil {
		return e.Carried(p)
	}
	if e.answers(p.A, p.B) {
		return e.Now
	}
	return time.Time{}
}

// answers reports whether probes pass between two nodes.
func (e *Evidence) answers(a, b uint32) bool {
	state := e.Pair(a, b)

	return state == PairCarries || state == PairProbed
}

// Symptom is one present problem, observed by this node or one of its peers.
type Symptom struct {
	Cause    Cause
	Severity Severity
	Path     Path          // for a problem of a node itself both ends are the node
	Gap      time.Duration // how long nothing has passed, or the host has stalled
	Loss     float64       // share of the round trips that are lost
	Reason   string        // what explains it; "": unknown
	Last     time.Time     // the newest lost packet, if the symptom outlasts that by minutes; zero: unknown

	// Past is nil for a measured symptom. Otherwise the path is not measured now, and the symptom repeats its last measurement.
	Past *PastVerdict
}

// PastVerdict is the kind and the level that a fault had when it was last measured.
type PastVerdict struct {
	Kind  policy.Kind
	Level policy.Level
}

// settles returns how long it takes from the first symptom until all nodes have the same evidence. An incident that opened earlier
// could get different keys on different nodes. Low packet loss takes longer to show, and probes with large packets or on other flows
// are rare.
func (x Symptom) settles() time.Duration {
	switch x.Cause {
	case Loss:
		return time.Duration(float64(150*time.Millisecond) / min(max(x.Loss, 0.02), 0.1))
	case Delay:
		return 1500 * time.Millisecond
	case MTU, Flows:
		return 3 * time.Second
	}
	return settleFor
}

// Cost is damage to the ring: a lost member, lost quorum, a failure to settle, or else a token timeout.
type Cost struct {
	At     time.Time
	Node   uint32 // the member; 0: none
	Quorum bool   // this node lost quorum

	Unsettled bool // the ring fails to form; this cost is repeated while that lasts
}

// Change is an event that may have caused a fault, or be a part of it, such as another route.
type Change struct {
	At    time.Time
	What  string
	Paths []Path // that it concerns
}

// PeerIncident is an open incident of a peer.
type PeerIncident struct {
	By                  uint32
	Named               Place // that its key describes
	Cause               Cause
	Since               time.Time
	LastEvidence        time.Time
	Paged               time.Time
	RecoveryPeriod      time.Duration
	CausesTokenTimeouts bool // The peer's own loss analysis has found that the persistent fault causes token timeouts.
}

// PairState describes whether two nodes reach each other on any link.
type PairState int

// The values of a PairState.
const (
	PairUnknown PairState = iota
	PairCarries
	PairProbed // probes pass, but knet has no link
	PairLost
)
