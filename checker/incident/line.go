package incident

import (
	"slices"
	"time"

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
	Loss Count `json:"loss,omitzero"`

	// Peaks is zero unless the loss keeps rising and falling. Loss then includes the calm times.
	Peaks Peaks `json:"peaks,omitzero"`

	// Interruptions is zero unless gaps or delays recur.
	Interruptions Interruptions `json:"spells,omitzero"`

	// Flaps is how often knet on this node took a link down in the last hour, or since Since if that is shorter.
	Flaps int `json:"flaps,omitempty"`

	// TokenLoss is how often the line costs the token. It is nil while the line is too young, or too bad, to be a property.
	TokenLoss *forecast.Rate `json:"token_loss,omitempty"`

	// Tuned is when the agent first saw the timers for which TokenLoss holds.
	Tuned time.Time `json:"-"`

	// Cured says that these timers do what the mitigation for the earlier ones would have done.
	Cured bool `json:"-"`

	// Peak is the most token losses an hour that the Interruptions were ever expected to cost with these timers, or that the Loss
	// was sure to cost.
	Peak float64 `json:"-"`

	// Paths are the paths that have the property, sorted.
	Paths []Path `json:"-"`

	// Counts has the packets of each path on the links that lose some, and of the sound paths of others, in the time of Loss.
	Counts map[Path]Count `json:"-"`
}

// Count is how many packets were lost in some time. A probe and its answer are two packets.
type Count struct {
	Lost uint64         `json:"lost"`
	Sent uint64         `json:"sent"`
	Over format.Seconds `json:"over"`
}

// Ratio returns the share of the packets that were lost.
func (c Count) Ratio() float64 { return float64(c.Lost) / float64(max(c.Sent, 1)) }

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

// A loss analysis seeks a mitigation from these rates of token losses. Package policy decides the level.
const (
	weekly = policy.Weekly
	leeway = policy.Leeway

	// The estimate for stalls needs more leeway: a stall that is one probe longer costs several times as many tokens.
	stallLeeway = 4.5
)

// Judged reports whether the fault has a forecast of token losses. l may be nil.
func (l *PersistentFault) Judged() bool { return l != nil && l.TokenLoss != nil }

// Uneven reports whether the line is judged, and its loss keeps rising and falling. The line may be nil.
func (l *PersistentFault) Uneven() bool { return l.Judged() && l.Peaks.Count > 0 }

// Hurts reports whether the line is known to cost the token once a week or more. After a mitigation it must cost clearly more, or
// a line near that limit would be announced again a minute after it was called over.
func (l *PersistentFault) Hurts() bool {
	if l.Judged() && l.Cured {
		return l.costs(leeway * weekly)
	}
	return l.costs(weekly)
}

// costs reports whether the line is known to cost at least that many tokens an hour. After a while more packets hardly
// narrow the interval, and the best estimate decides. That of interruptions may rest on one that is yet to come, and must be far
// above the limit: a false alarm stays open, while a late one comes as soon as the line has done worse.
func (l *PersistentFault) costs(limit float64) bool {
	const aWhile = policy.WellWatched

	if !l.Judged() {
		return false
	}

	rate, farAbove := l.TokenLoss, leeway*limit
	if l.Cause == Delay {
		farAbove = stallLeeway * limit
	}

	byLoss := l.Interruptions.Count == 0 && l.Loss.Over.Duration() >= aWhile && rate.Telling() && rate.PerHour >= limit
	byInterruptions := l.Interruptions.Over.Duration() >= aWhile && rate.PerHour >= farAbove

	return rate.Low >= limit || byLoss || byInterruptions
}

// Tolerated reports whether the line is expected to cost the token far less than once a week. Its estimate varies by
// more than the leeway, so once it was above that limit, its whole interval must be below. For mere loss, such an interval is enough.
func (l *PersistentFault) Tolerated() bool {
	if !l.Judged() {
		return false
	}

	inDoubt := l.Peak >= weekly && l.TokenLoss.High >= weekly
	provedByLoss := l.Loss.Lost > 0 && l.Interruptions.Count == 0 && l.TokenLoss.High < weekly

	return provedByLoss || l.TokenLoss.PerHour < weekly/leeway && !inDoubt
}

// Has reports whether a path, or its pair of nodes for AllLinks, is a part of the line.
func (l *PersistentFault) Has(p Path) bool {
	return slices.ContainsFunc(l.Paths, func(o Path) bool {
		return o.A == p.A && o.B == p.B && (p.Link == AllLinks || o.Link == p.Link)
	})
}
