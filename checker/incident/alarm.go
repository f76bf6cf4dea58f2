package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Alarm follows the times in which a fault divides the cluster, is about to, or lets a watchdog count down. The severity
// cannot tell these, because it stays critical for the calm period.
type Alarm struct {
	// Starts are the times at which the newest alarms began, oldest first.
	Starts []time.Time `json:"starts"`

	// Last is the newest moment of an alarm.
	Last time.Time `json:"last"`

	// Divided says that the newest alarm has cost members or quorum.
	Divided bool `json:"divided,omitempty"`

	// Clear is since when the danger is known to be over. It is zero until then, and again from the next alarm.
	Clear time.Time `json:"clear,omitzero"`

	// Summary says in clauses that the danger is over, and who has quorum. It is empty while Clear is zero.
	Summary []format.Text `json:"summary,omitempty"`
}

// maxAlarms limits Alarm.Starts.
const maxAlarms = 10

// Since returns when the newest alarm began. It is zero if there was none.
func (a *Alarm) Since() time.Time {
	if len(a.Starts) == 0 {
		return time.Time{}
	}
	return a.Starts[len(a.Starts)-1]
}

// followAlarm begins, continues or clears the alarm of an incident. Only this node's own evidence keeps it up.
func (i *Incident) followAlarm(e *Evidence) {
	if e.Divides == nil {
		return
	}

	a := &i.Alarm
	divided := len(i.Lost) > 0 || i.NoQuorum
	threatens := divided || !i.ResetForeseen().IsZero() || i.nearsSplit.Equal(e.Now) || e.Divides(i)
	alarms := threatens && i.endangered.Equal(e.Now)
	raised, sound := len(a.Starts) > 0, e.Settled && !threatens

	// While a slow fault stays urgent, its next split is likely to take an all-clear back.
	patience := policy.ClearAfter
	if i.Verdict.ActiveLevel == policy.Urgent && i.Cause.IsLossOrDelay() {
		patience = policy.WarnAfter
	}

	switch pause := e.Now.Sub(a.Last); {
	case alarms && (!raised || pause >= policy.ClearAfter):
		earlier := slices.Clip(a.Starts[max(0, len(a.Starts)+1-maxAlarms):])
		*a = Alarm{Starts: append(earlier, e.Now), Last: e.Now, Divided: divided}
	case !raised, !a.Clear.IsZero():
	case !sound && pause < policy.ClearAfter:
		a.Last = e.Now
		a.Divided = a.Divided || divided
	case sound && pause >= patience:
		a.Clear = e.Now
		i.note(e.Now, EventClear, "the danger is over")
	}
}
