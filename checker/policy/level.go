package policy

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Level is how much a place matters.
type Level int

// The levels.
const (
	Noted   Level = iota // Safe, and no notification
	Unusual              // a warning; At risk while the latency grows
	NoSpare              // At risk, and a warning after NoSpareAfter or LastSpareAfter
	Costly               // At risk, and a warning after WarnAfter
	Urgent               // a page
)

var levelNames = []string{"noted", "unusual", "no-spare", "costly", "urgent"}

func (l Level) String() string { return format.Word(levelNames, int(l)) }

// MarshalText writes String.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalText reads what MarshalText wrote. A word of a later version is read as Costly, so that somebody looks at it.
func (l *Level) UnmarshalText(text []byte) error {
	*l = Costly
	if k := slices.Index(levelNames, string(text)); k >= 0 {
		*l = Level(k)
	}

	return nil
}

// wait returns how long a level must last before its notification is due.
func (l Level) wait() time.Duration {
	switch l {
	case Unusual:
		// The Baseline has already waited. Only the bulletins have yet to agree on the place.
		return Apart
	case NoSpare:
		return NoSpareAfter
	case Costly:
		return WarnAfter
	}

	return 0
}

// Assessment is the level that the policy gives a place, and the episodes behind it. The JSON calls it the verdict.
type Assessment struct {
	// Level rises at once, and falls when its episodes have been absent for the recovery period.
	Level Level `json:"level"`

	// ActiveLevel is the highest level whose cause is present, or is expected to return.
	ActiveLevel Level `json:"stands"`

	// Due says that the delay of the notification has passed.
	Due bool `json:"due,omitempty"`

	// Recurrence is that of the episodes that have raised Level.
	Recurrence Recurrence `json:"course,omitzero"`

	// Kind is the main kind of trouble. Seen counts its episodes, whatever they cost, and Largest is their greatest size.
	Kind    Kind           `json:"kind,omitempty"`
	Seen    Recurrence     `json:"seen,omitzero"`
	Largest format.Seconds `json:"largest,omitempty"`

	// Risk is zero if it is unknown.
	Risk Risk `json:"risk,omitzero"`

	// Tuned is when Corosync got other timers, if it has since the first episode.
	Tuned time.Time `json:"tuned,omitzero"`

	// Foreseen says that the forecast makes the place costly, and TooLossy that its packet loss makes it unusable as a backup link.
	Foreseen bool `json:"-"`
	TooLossy bool `json:"-"`

	// CostlyGaps says that gaps recur at the place of a cut, and that a token timeout from one of those gaps still counts. The cut
	// is then only the longest gap, and its end does not end the fault.
	CostlyGaps bool `json:"-"`

	// Repaired is a copy of Input.Repaired. No level is active then.
	Repaired bool `json:"-"`

	// LastUrgent is when the place last had a reason to be urgent, and Endangered when that reason was an alarm.
	LastUrgent time.Time `json:"-"`
	Endangered time.Time `json:"-"`
}

// Expected reports whether the episodes that have raised the level are expected to recur. One long cut can cause many alarms, so a
// cut counts only if the cut itself has recurred.
func (v *Assessment) Expected(now time.Time) bool {
	return v.CostlyGaps || (v.Recurrence.Recurs(now) && (v.Kind != Cut || v.Occurrences().Count >= Recurs) && !v.LossIsOver(now))
}

// LossIsOver reports whether packet loss that has not recurred has been absent for half of the shortest recovery period. Its place
// may keep its level for other reasons, such as the alarms of a partition, or guests that wait for HA.
func (v *Assessment) LossIsOver(now time.Time) bool {
	if v.Repaired {
		return true
	}

	return v.Kind == Loss && v.Seen.Count > 0 && v.Seen.Count < Recurs && now.Sub(v.Seen.Last) >= MinRecoveryPeriod/2 && !v.CostlyGaps
}

// Occurrences returns how often the fault has come. One occurrence may raise the level several times.
func (v *Assessment) Occurrences() Recurrence {
	if v.Seen.Count > 0 && v.Seen.Count < v.Recurrence.Count {
		return v.Seen
	}

	return v.Recurrence
}
