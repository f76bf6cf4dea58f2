package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/instants"
)

// A gap of a second is over before knet takes its link down, and long before the token is lost. The incident that these
// effects open has no sign of the gap any more, and would blame a filter, or nothing.

const (
	// A shorter gap than tellingGap comes in any network, and explains nothing.
	tellingGap = 250 * time.Millisecond

	// A longer one than longestShortGap is told as a cut.
	longestShortGap = 1600 * time.Millisecond
)

// recall gives the gaps that have just ended to the new incidents that they explain.
func (s *State) recall(e *Evidence) {
	for k := range s.Open {
		i := &s.Open[k]
		if !i.onlyEffects() || e.Now.Sub(i.Began()) > 2*badFor {
			continue
		}

		for n := range s.bad {
			if b := &s.bad[n]; b.endedGap() >= tellingGap && i.Place.crosses(b.Path) {
				i.addEndedGap(b)
			}
		}
	}
}

// onlyEffects reports whether the incident has no evidence but that of knet, if any.
func (i *Incident) onlyEffects() bool {
	for cause := range i.Evidence {
		if cause != Knet {
			return false
		}
	}
	return i.onPaths() && !i.resting
}

// endedGap returns the length of the gap of a silent path that carries packets again. It is zero for any other path.
func (b *badPath) endedGap() time.Duration {
	if b.kind != silent || !b.witnessed || len(b.seen) > 0 {
		return 0
	}
	return b.longest
}

func (i *Incident) addEndedGap(b *badPath) {
	gap := b.endedGap()

	i.addEnds(b.Path)
	i.Evidence[Cut] = max(i.Evidence[Cut], units.Seconds(gap))
	i.WorstGap = max(i.WorstGap, units.Seconds(gap))
	i.gap = max(i.gap, gap)
	i.cut.add(b.last, gap)

	if i.Returned.IsZero() {
		i.Since = instants.Earlier(i.Since, b.onset)
	}
}

// cutSigns sums up the signs that nothing passes.
type cutSigns struct {
	newest  time.Time
	longest time.Duration
}

func (c *cutSigns) add(at time.Time, gap time.Duration) {
	c.newest, c.longest = instants.Later(c.newest, at), max(c.longest, gap)
}

// ShortGap returns the length of a short gap that has ended, if that is all of the fault since it last began. It is zero
// for any other fault, and if this run of the agent has not seen the gap.
func (i *Incident) ShortGap(now time.Time) time.Duration {
	ended := i.Cause == Cut && i.Result.Fate == "" && now.Sub(i.cut.newest) >= breakFor
	if !ended || i.cut.longest < tellingGap || i.cut.longest > longestShortGap {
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
