package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/base/instants"
)

// A line that is rerouted, or that stalls, is silent for a second. That begins like a cut, and knet takes the link down
// for some seconds after it. It is over before anybody could act, so it pages nobody.

const (
	// A shorter gap than LeastGap comes in any network, and explains nothing.
	LeastGap = 250 * time.Millisecond

	// A longer one than MostGap is a cut.
	MostGap = 1600 * time.Millisecond

	// A route that fails and soon returns makes two gaps. With more in a row, the link is flapping.
	mostInARow = 2
)

// cutSigns sums up the signs that nothing passes.
type cutSigns struct {
	began   time.Time // When the newest gap began.
	newest  time.Time
	length  time.Duration // The length of the newest gap.
	longest time.Duration
	inARow  int // The number of gaps since the last pause of activeFor.
}

func (c *cutSigns) add(at time.Time, gap time.Duration) {
	switch began := at.Add(-gap); {
	case at.Sub(c.newest) > activeFor:
		c.began, c.length, c.inARow = began, 0, 1
	case began.Sub(c.newest) > timeError:
		c.began, c.length, c.inARow = began, 0, c.inARow+1
	}

	c.newest = instants.Later(c.newest, at)
	c.length, c.longest = max(c.length, gap), max(c.longest, gap)
}

// showsAt reports whether the figures of the paths still have the newest gap.
func (c cutSigns) showsAt(now time.Time) bool { return now.Sub(c.began) < c.longest+lateWithin }

// forgetLong forgets a long gap that is over. The incident of a line is open for months, and its next gap may be a short one.
func (c *cutSigns) forgetLong(now time.Time) {
	if c.longest > MostGap && !c.showsAt(now) {
		*c = cutSigns{}
	}
}

func (c cutSigns) short() bool { return isShort(c.longest) }

func isShort(gap time.Duration) bool { return gap >= LeastGap && gap <= MostGap }

// passes reports whether the newest fault has been a short gap or two so far, whose effects have yet to fade.
func (i *Incident) passes(e *Evidence) bool {
	short := i.cut.short() && i.cut.longest <= e.GapPasses
	isolated := short && i.cut.inARow <= mostInARow && i.cut.newest.Sub(i.cut.began) <= MostGap+timeError
	nothingElse := i.onPaths() && (i.Cause != Loss || i.Steady) && !i.Queue.Full()
	harmless := i.Severity < Critical && len(i.Lost) == 0 && !i.NoQuorum

	return isolated && nothingElse && harmless && i.cut.showsAt(e.Now)
}

// afterLongSpell reports whether a line that is known for gaps or stalls has just had a longer one. An outlook expects these
// few seconds to repeat. The survey knows how often they do, and pages if the line has become worse.
func (i *Incident) afterLongSpell(now time.Time) bool {
	hasSpells := i.Steady && i.Line.Judged() && i.Line.Spells.Count > 0

	return hasSpells && i.cut.inARow <= mostInARow && i.cut.showsAt(now)
}

// afterStall reports whether the delay of an incident is only the late end of short stalls, or of a long one that has paged
// as a cut. An outlook would repeat these few seconds without a pause. Only a survey can measure how often they come.
func (i *Incident) afterStall(now time.Time) bool {
	if i.Cause != Delay || i.Queue.Full() || now.Sub(i.cut.newest) >= 2*lateWithin {
		return false
	}

	pagedAsCut := i.cut.inARow == 1 && i.cut.longest > MostGap && i.Severity == Critical

	return i.cut.short() || pagedAsCut
}

// excused reports whether a known line or a short gap explains what the incident does to the ring. It then pages nobody.
func (i *Incident) excused(e *Evidence) bool { return i.Usual(e.Now) || i.passes(e) }

// AfterShortGap reports whether the incident has had a short gap, and no longer one. If a stall has held the packets up,
// its cause becomes Delay when they arrive.
func (i *Incident) AfterShortGap() bool { return i.cut.short() }

// ShortGap returns the length of a short gap that has ended, if that is all of the fault since it last began. It is zero
// for any other fault, and if this run of the agent has not seen the gap.
func (i *Incident) ShortGap(now time.Time) time.Duration {
	ended := i.Cause == Cut && i.Result.Fate == "" && now.Sub(i.cut.newest) >= breakFor
	if !ended || !i.cut.short() {
		return 0
	}
	return i.cut.longest
}

// CostlyGap returns the length of a short gap that has cost the token. It is zero if the line is known to have such gaps.
func (i *Incident) CostlyGap(now time.Time) time.Duration {
	if i.TokenLosses == 0 || i.Steady {
		return 0
	}
	return i.ShortGap(now)
}

// AwaitsNextGap reports whether the incident is a short gap that has cost the token, and has paged nobody. It stays open
// for mostCalm, so that the next gaps belong to the same alert, and so does their Line.
func (i *Incident) AwaitsNextGap() bool {
	costlyGap := i.Cause == Cut && i.cut.short() && i.TokenLosses > 0

	return costlyGap && i.Worst == Warning && !i.Steady && !i.Tolerated
}

// chargeGaps counts a new ring after a short gap or a failover as a lost token, if this node has logged none. Only the member
// that times out first does, and any other may send the message.
func (s *State) chargeGaps(e *Evidence) {
	if !e.Reformed {
		return
	}

	lost := Cost{At: e.Now}
	i := s.worst(e, lost)
	if i == nil || !s.tokenLostAt.Before(i.cut.began) {
		return
	}

	failover := i.Place.Link != AllLinks && e.Now.Sub(i.cut.began) < activeFor
	if i.passes(e) || failover {
		s.book(e, i, lost)
	}
}
