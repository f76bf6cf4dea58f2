package outage

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Impact is what an outage has done to the cluster. The incident that represents the outage in the history stores it. In all other
// incidents it is zero.
type Impact struct {
	Alarm  Alarm   `json:"alarm,omitzero"`
	Result Result  `json:"result,omitzero"`
	Resets []Reset `json:"resets,omitempty"` // countdowns of watchdogs, and what came of them; oldest first
}

// Alarm has the times in which the cluster was in danger.
type Alarm struct {
	// Starts are the times at which the newest alarms began, oldest first.
	Starts []time.Time `json:"starts"`

	// Last is the newest moment of an alarm.
	Last time.Time `json:"last"`

	// Divided says that the cluster has lost members or quorum since the last all-clear.
	Divided bool `json:"divided,omitempty"`

	// Clear is since when the danger is known to be over. It is zero until then, and again from the next alarm.
	Clear time.Time `json:"clear,omitzero"`

	// Summary says in clauses that the danger is over, and who has quorum. It is empty while Clear is zero.
	Summary []format.Text `json:"summary,omitempty"`
}

// These limit the alarms and countdowns that are kept.
const (
	maxAlarms = 10
	maxResets = 64
)

// Raised reports whether there has been an alarm.
func (a *Alarm) Raised() bool { return len(a.Starts) > 0 }

// Lasts reports whether an alarm has had no all-clear yet.
func (a *Alarm) Lasts() bool { return a.Raised() && a.Clear.IsZero() }

// After returns the Alarm after a Step of its outage.
func (a Alarm) After(o *Outage) Alarm {
	if o.raised.After(a.Last) {
		// A new alarm has begun. It cancels the last all-clear.
		earlier := slices.Clip(a.Starts[max(0, len(a.Starts)+1-maxAlarms):])
		a = Alarm{Starts: append(earlier, o.raised), Divided: a.Divided && a.Lasts()}
	}

	a.Last, a.Divided = o.Last, a.Divided || o.divided.Equal(o.Last)
	if o.Phase == PhaseRecovered && a.Clear.IsZero() {
		a.Clear = o.At
	}

	return a
}

// Counting reports whether one of the countdowns runs.
func (t *Impact) Counting() bool {
	return slices.ContainsFunc(t.Resets, func(r Reset) bool { return r.Running() })
}

// Has reports whether the Impact has a countdown.
func (t *Impact) Has(r *Reset) bool { return slices.ContainsFunc(t.Resets, r.SameAs) }

// Put stores the present state of a countdown. It returns the state before, which is zero for a new one.
func (t *Impact) Put(r Reset) (before Reset) {
	t.Resets = slices.Clone(t.Resets)
	if k := slices.IndexFunc(t.Resets, r.SameAs); k >= 0 {
		before, t.Resets[k] = t.Resets[k], r
	} else {
		t.Resets = append(t.Resets[max(0, len(t.Resets)+1-maxResets):], r)
	}

	return before
}

// Join adds the Impact of an incident that has turned out to be the same fault.
func (t *Impact) Join(other Impact) {
	t.Resets = slices.Concat(t.Resets, other.Resets)
	if other.Result.At.After(t.Result.At) {
		t.Result = other.Result
	}
	if other.Alarm.Last.After(t.Alarm.Last) {
		t.Alarm = other.Alarm
	}
}
