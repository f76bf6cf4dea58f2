package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// A gap of a second is over before knet takes its link down, and long before the token is lost. The incident that these
// effects open has no symptom of the gap any more, and would blame a filter, or nothing.

// recall gives gaps that were too short to open an incident to the new incidents that they explain.
func (s *State) recall(e *Evidence) {
	for k := range s.Open {
		i := &s.Open[k]
		unexplained := i.onlyEffects() && e.Now.Sub(i.Began()) <= 2*badFor

		for n := range s.bad {
			if b := &s.bad[n]; unexplained && b.kind == silent && i.Place.crosses(b.Path) && b.endedGap() >= policy.LeastGap {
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
	if !b.witnessed || len(b.seen) > 0 {
		return 0
	}
	return b.longest
}

func (i *Incident) addEndedGap(b *badPath) {
	gap := b.endedGap()

	i.addEnds(b.Path)
	i.Evidence[Cut] = max(i.Evidence[Cut], format.Seconds(gap))
	i.WorstGap = max(i.WorstGap, format.Seconds(gap))
	i.gap = max(i.gap, gap)
	i.seeGap(b.last, gap)

	if i.Returned.IsZero() {
		i.Since = instants.Earlier(i.Since, b.onset)
	}
}
