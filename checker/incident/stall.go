package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
)

// A busy host stalls all the time, also while its network fails. So a stall is the cause of an incident only if it is
// long enough for the effect.

// stallFactor is how many times longer than a stall the silence may be that it causes.
const stallFactor = 2

// harmlessStall reports whether a sign is a stall that is too short to explain any silence that opens an incident.
func (x Sign) harmlessStall() bool {
	return x.Cause == Stall && x.Severity < Warning && stallFactor*x.Gap < settleFor
}

// weighStall records a sign of a stall. Loss or delay long after the last stall has another cause.
func (i *Incident) weighStall(now time.Time, x Sign) {
	switch {
	case x.Cause == Stall:
		i.stalled = now
		i.brief = (i.brief || i.LongestStall == 0) && x.Severity < Warning
		i.LongestStall = max(i.LongestStall, units.Seconds(x.Gap))
	case x.Cause.Steady() && !i.stalled.IsZero() && now.Sub(i.stalled) > ownWithin:
		delete(i.Evidence, Stall)
	}
}

// exceedsStall reports whether the incident has done more than its stalls can explain. silence is the time for which
// none of its paths has carried anything.
func (i *Incident) exceedsStall(now time.Time, silence time.Duration) bool {
	ago := now.Sub(i.stalled) // The signs of a stall outlast it by badFor.
	endedBefore := ago >= badFor && ago+badFor > silence
	tooShort := silence > stallFactor*i.LongestStall.Duration()
	split := len(i.Lost) > 0 || i.NoQuorum

	return i.Silent && (endedBefore || tooShort) || split && i.brief
}
