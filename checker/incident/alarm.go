package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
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
	Summary []units.Text `json:"summary,omitempty"`
}

// clearAfter is how long a ring must have been sound until an alarm is over.
const clearAfter = 4 * time.Second

// A fault comes and goes if it has raised fewAlarms within fewWithin, or manyAlarms within manyWithin.
const (
	fewAlarms  = 3
	fewWithin  = 80 * time.Second
	manyAlarms = 10
	manyWithin = 15 * time.Minute
)

// Since returns when the newest alarm began. It is zero if there was none.
func (a *Alarm) Since() time.Time {
	if len(a.Starts) == 0 {
		return time.Time{}
	}
	return a.Starts[len(a.Starts)-1]
}

// Flaps reports whether the fault comes and goes.
func (a *Alarm) Flaps() bool {
	came := func(times int, within time.Duration) bool {
		return len(a.Starts) >= times && a.Since().Sub(a.Starts[len(a.Starts)-times]) < within
	}

	return came(fewAlarms, fewWithin) || came(manyAlarms, manyWithin)
}

// patience returns how long the fault must stay away until the danger is over.
func (a *Alarm) patience() time.Duration {
	if !a.Flaps() {
		return clearAfter
	}
	return 2 * a.Since().Sub(a.Starts[len(a.Starts)-2])
}

// followAlarm begins, continues or clears the alarm of an incident. Only this node's own evidence keeps it up.
func (i *Incident) followAlarm(e *Evidence) {
	if e.Divides == nil {
		return
	}

	a := &i.Alarm
	divided := len(i.Lost) > 0 || i.NoQuorum
	onlyLossy := i.Cause == Loss && !i.Silent // knet takes its links down for a moment, again and again.
	threatens := divided || !i.ResetForeseen().IsZero() || e.Divides(i) && !onlyLossy
	raised := len(a.Starts) > 0

	// After an alarm, whatever pages takes the all-clear back, except the wait for HA to start guests.
	pages := i.Paged.Equal(e.Now) && (threatens || raised && !i.awaitsHA)
	pages = pages || i.pagedAgainByPeer(e.Now)
	sound := e.Settled && !threatens

	switch pause := e.Now.Sub(a.Last); {
	case pages && (!raised || pause >= clearAfter):
		earlier := slices.Clip(a.Starts[max(0, len(a.Starts)+1-manyAlarms):])
		*a = Alarm{Starts: append(earlier, e.Now), Last: e.Now, Divided: divided}
		i.onlyPaged = !threatens
	case !raised, !a.Clear.IsZero():
	case sound && i.alarmWasDropout(e.Now):
		*a = Alarm{}
	case pages, !sound && pause < clearAfter:
		a.Last = e.Now
		a.Divided = a.Divided || divided
		i.onlyPaged = i.onlyPaged && !threatens
	case sound && i.onlyPaged && i.goesOn(e.Now) && pause >= clearAfter: // The next bad seconds would take an all-clear back.
		*a = Alarm{}
	case sound && pause >= a.patience():
		a.Clear = e.Now
		i.note(e.Now, EventClear, "the danger is over")
	}
}

// goesOn reports whether the fault comes in bouts, or is loss that lasts.
func (i *Incident) goesOn(now time.Time) bool {
	return i.Recurs(now) || i.Evidence[Loss] > 0 && now.Sub(i.Warned) < breakFor
}

// pagedAgainByPeer reports whether the fault has come back since its all-clear, and another node has seen it cost
// something. Only some members lose the token first.
func (i *Incident) pagedAgainByPeer(now time.Time) bool {
	cleared := !i.Alarm.Clear.IsZero() && i.Returned.After(i.Alarm.Clear)

	return cleared && i.Paged.After(i.Returned) && now.Sub(i.Paged) < badFor
}

// alarmWasDropout reports whether the cut behind an alarm has become a part of its line. The line now keeps the incident
// critical, and an all-clear about that cut would come hours late.
func (i *Incident) alarmWasDropout(now time.Time) bool {
	dropsOut := i.Usual(now) && i.Line.Spells.LongestGap.Duration() > MostGap
	announced := now.Sub(i.Alarm.Since()) >= leastCalm

	return dropsOut && announced && i.Paged.Equal(now) && !i.Alarm.Divided
}
