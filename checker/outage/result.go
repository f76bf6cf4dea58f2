package outage

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Result is what a fault that divided the cluster has come to, as the reporting node saw it.
type Result struct {
	// Fate is what became of this side when it last settled.
	Fate QuorumResult `json:"fate"`

	// Side are the nodes that had the same result at that time.
	Side []model.NodeRef `json:"side,omitempty"`

	// At is when Fate last changed, or the side lost a node. A message from before that time does not tell it.
	At time.Time `json:"at,omitzero"`

	// NewsTo are the ids of those nodes of Side that have this result, too. The others have joined the side from one that had
	// the same Fate before. It is empty if that is unknown.
	NewsTo []uint32 `json:"-"`

	// Stopped are the nodes that were without quorum at some time, and StoppedFor is for how long any of them was.
	Stopped    []model.NodeRef `json:"stopped,omitempty"`
	StoppedFor format.Seconds  `json:"stopped_for,omitempty"`

	// Unobserved is for how long the running agent could not tell who had quorum. StoppedFor and ForcedFor lack that time.
	Unobserved format.Seconds `json:"unobserved,omitempty"`

	// Presumed says that nobody has observed this of some of them.
	Presumed bool `json:"presumed,omitempty"`

	// ForcedFor is for how long this side had quorum only because somebody had lowered the expected votes.
	ForcedFor format.Seconds `json:"forced_for,omitempty"`

	// BothSides says that another side had quorum while this one had it, by observation or by its votes.
	BothSides bool `json:"both_sides,omitempty"`

	// BothSeen says that a bulletin from that side has shown it.
	BothSeen bool `json:"both_seen,omitempty"`

	// Cost puts these figures and the resets into clauses, for the time after the incident.
	Cost []format.Text `json:"cost,omitempty"`
}

// QuorumResult is what has become of the quorum of one side of a cut. The JSON calls it the fate.
type QuorumResult string

// The results.
const (
	ResultRuns      QuorumResult = "runs"      // it has quorum
	ResultStopped   QuorumResult = "stopped"   // it has no quorum
	ResultForced    QuorumResult = "forced"    // it has quorum only because somebody has lowered the expected votes
	ResultUnsettled QuorumResult = "unsettled" // its ring forms again and again
)
