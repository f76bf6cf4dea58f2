package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// PersistentFault is loss, or recurring gaps and delays, that some paths have over a long time. It is a property of these
// paths, and no event. Users, the JSON and many names in the code call it a line.
type PersistentFault struct {
	// Cause is Loss or Delay.
	Cause Cause `json:"cause"`

	// Since is when the line began to be as it is, as far as the record reaches back.
	Since time.Time `json:"since"`

	// Loss counts the packets of the directions that lose some. It is zero if the line only has interruptions.
	Loss period.Count `json:"loss,omitzero"`

	// Peaks is zero unless the loss keeps rising and falling. Loss then includes the calm times.
	Peaks Peaks `json:"peaks,omitzero"`

	// Interruptions is zero unless gaps or delays recur.
	Interruptions Interruptions `json:"spells,omitzero"`

	// First and Last are the beginning of the first of them, and the end of the last.
	First, Last time.Time `json:"-"`

	// Flaps is how often knet on this node took a link down in the last hour, or since Since if that is shorter.
	Flaps int `json:"flaps,omitempty"`

	// TokenLoss is how often the line costs the token. It is nil while the line is too young, or too bad, to be a property.
	TokenLoss *forecast.Rate `json:"token_loss,omitempty"`

	// Paths are the paths that have the property, sorted.
	Paths []Path `json:"-"`

	// Counts has the packets of each path on the links that lose some, and of the sound paths of others, in the time of Loss.
	Counts map[Path]period.Count `json:"-"`
}

// Peaks are the times in which a line lost far more packets than in between.
type Peaks struct {
	Count int `json:"count"`

	// These are the greatest shares of the packets that the line has lost in that time.
	InTenSeconds float64 `json:"worst_ten_seconds"`
	InMinute     float64 `json:"worst_minute"`
}

// Interruptions are the short times in which a line carried nothing, or delayed its packets. The JSON calls them spells.
type Interruptions struct {
	Count        int            `json:"count"`
	Over         format.Seconds `json:"over"`
	LongestGap   format.Seconds `json:"longest_gap,omitempty"`
	LongestDelay format.Seconds `json:"longest_delay,omitempty"` // one way, beyond the usual delay
}

// Mitigation is a setting with which Corosync tolerates a persistent fault. Users and the JSON call it a cure.
type Mitigation struct {
	// Set has the edits of corosync.conf, as the flag --set takes them.
	Set []string `json:"set"`

	// Failover is how long the cluster then takes to go on without a failed node, and FailoverBefore how long it takes now.
	// Both are zero unless the mitigation delays that.
	Failover       format.Seconds `json:"failover,omitempty"`
	FailoverBefore format.Seconds `json:"failover_before,omitempty"`

	// ForHA is true only in incidents that release 0.8 has stored: the setting was meant to keep a bad link from fencing nodes.
	ForHA bool `json:"for_ha,omitempty"`

	// Step numbers the settings for one corosync.conf from 1, the cheapest first. Agents agree on a mitigation by it.
	Step int `json:"-"`
}

// LossAnalysis is what an agent has found in its record of all paths.
type LossAnalysis struct {
	At time.Time

	// Line is nil if the paths lose and delay too little to tell.
	Line *PersistentFault

	// Whole is nil unless two faults lie at different places. It then has both, and Line has the one that costs more.
	Whole *PersistentFault

	// Mitigation is nil if none is needed or known. It may be known before the Line is.
	Mitigation *Mitigation

	// GapMitigation is a setting with which the gap of an incident would not have cost the token. It may be nil.
	GapMitigation *Mitigation

	// Measuring is true just after a change of corosync.conf. Both mitigations are nil then.
	Measuring bool

	// Tuned is when a loss analysis first saw Corosync's present timers. It is zero if they have not changed since the agent started.
	Tuned time.Time

	// Lossy has a bit for each link that loses a packet now and then.
	Lossy uint16
}

// Judged reports whether the fault has a forecast of token losses. l may be nil.
func (l *PersistentFault) Judged() bool { return l != nil && l.TokenLoss != nil }

// Uneven reports whether the line is judged, and its loss keeps rising and falling. The line may be nil.
func (l *PersistentFault) Uneven() bool { return l.Judged() && l.Peaks.Count > 0 }

// Hurts reports whether the policy would make a place with this line costly. The line may be nil.
func (l *PersistentFault) Hurts() bool { return l.Judged() && l.isCostly(false) }

// Tolerated reports whether the policy would let a place with this line become noted again. The line may be nil.
func (l *PersistentFault) Tolerated() bool { return l.Judged() && !l.isCostly(true) }

// isCostly asks the policy about the forecast, at the end of the time that the line was counted over.
func (l *PersistentFault) isCostly(before bool) bool {
	counted := max(l.Loss.Over, l.Interruptions.Over).Duration()

	return riskOf(*l.TokenLoss, l.Since).Reaches(l.Since.Add(counted), policy.Weekly, before)
}

// Has reports whether a path, or its pair of nodes for AllLinks, is a part of the line.
func (l *PersistentFault) Has(p Path) bool {
	return slices.ContainsFunc(l.Paths, func(o Path) bool {
		return o.A == p.A && o.B == p.B && (p.Link == AllLinks || o.Link == p.Link)
	})
}
