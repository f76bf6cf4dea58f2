package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// PersistentFault is packet loss, or recurring gaps and delays, that some paths have over a long time. It is a property of those
// paths, not an event. The JSON and many names in the code call it a line.
type PersistentFault struct {
	// Cause is Loss or Delay.
	Cause Cause `json:"cause"`

	// Since is when the fault reached its present state, as far as the measurements reach back.
	Since time.Time `json:"since"`

	// Loss counts the packets of the directions that lose some. It is zero if the line only has interruptions.
	Loss period.Count `json:"loss,omitzero"`

	// Peaks is zero unless the packet loss keeps rising and falling. Loss then includes the healthy times in between.
	Peaks Peaks `json:"peaks,omitzero"`

	// Interruptions is zero unless gaps or delays recur.
	Interruptions Interruptions `json:"spells,omitzero"`

	// First and Last are the beginning of the first of them, and the end of the last.
	First, Last time.Time `json:"-"`

	// Flaps is how often knet on this node took a link down in the last hour, or since Since if that is shorter.
	Flaps int `json:"flaps,omitempty"`

	// TokenLoss is the forecast rate of token timeouts. It is nil while the fault is too recent, or too severe, to count as
	// persistent.
	TokenLoss *forecast.Rate `json:"token_loss,omitempty"`

	// Paths are the paths that have the property, sorted.
	Paths []Path `json:"-"`

	// Counts has the packet counts in the time of Loss: of each path on the lossy links, and of the healthy paths on other links.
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

// Mitigation is a setting with which Corosync tolerates a persistent fault. The JSON calls it a cure.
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

	// Whole is nil unless there are two faults at different places. It then combines both, and Line has the more harmful.
	Whole *PersistentFault

	// Mitigation is nil if none is needed or known. It may be known before the Line is.
	Mitigation *Mitigation

	// GapMitigation is a setting with which the gap of an incident would not have caused a token timeout. It may be nil.
	GapMitigation *Mitigation

	// Measuring is true just after a change of corosync.conf. Both mitigations are nil then.
	Measuring bool

	// Tuned is when a loss analysis first saw Corosync's present timers. It is zero if they have not changed since the agent started.
	Tuned time.Time

	// Lossy has a bit for each link that loses a packet now and then.
	Lossy uint16
}

// Judged reports whether the fault has a forecast of token timeouts. l may be nil.
func (l *PersistentFault) Judged() bool { return l != nil && l.TokenLoss != nil }

// Uneven reports whether the line is judged, and its loss keeps rising and falling. The line may be nil.
func (l *PersistentFault) Uneven() bool { return l.Judged() && l.Peaks.Count > 0 }

// CausesTokenTimeouts reports whether the forecast is high enough for the level policy.Costly. l may be nil.
func (l *PersistentFault) CausesTokenTimeouts() bool { return l.Judged() && l.isCostly(false) }

// Tolerated reports whether the forecast is low enough for that level to fall again. The two limits differ, so that the level does
// not flap. l may be nil.
func (l *PersistentFault) Tolerated() bool { return l.Judged() && !l.isCostly(true) }

// isCostly compares the forecast with the limit of package policy. before says that the place was costly already.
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
