package outage

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Result is what a network partition has done to quorum, as the reporting node saw it.
type Result struct {
	// Fate is the quorum result of this side when its ring last settled.
	Fate QuorumResult `json:"fate"`

	// Side are the nodes that had the same result at that time.
	Side []model.NodeRef `json:"side,omitempty"`

	// At is when Fate last changed, or the side lost a node. A notification from before that time does not cover the result.
	At time.Time `json:"at,omitzero"`

	// ChangedFor are the ids of the nodes of Side for which this result is a change, so that any of them may send it. The others have
	// joined from a side that already had the same Fate. It is empty if that is unknown.
	ChangedFor []uint32 `json:"-"`

	// Stopped are the nodes that were without quorum at some time, and StoppedFor is for how long any of them was.
	Stopped    []model.NodeRef `json:"stopped,omitempty"`
	StoppedFor format.Seconds  `json:"stopped_for,omitempty"`

	// Running are the unreachable nodes that still answered on the management network, so that a power failure is ruled out.
	Running []model.NodeRef `json:"running,omitempty"`

	// Unobserved is for how long the running agent could not tell who had quorum. StoppedFor and ForcedFor lack that time.
	Unobserved format.Seconds `json:"unobserved,omitempty"`

	// Presumed says that for some nodes in Stopped, the loss of quorum was inferred and not observed.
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

// QuorumResult is what has become of the quorum of one side of a network partition. The JSON calls it the fate.
type QuorumResult string

// The results.
const (
	ResultRuns      QuorumResult = "runs"      // it has quorum
	ResultStopped   QuorumResult = "stopped"   // it has no quorum
	ResultForced    QuorumResult = "forced"    // it has quorum only because somebody has lowered the expected votes
	ResultUnsettled QuorumResult = "unsettled" // its ring forms again and again
)
