package facts

import (
	"slices"
	"time"
)

// dropState follows the count of the packets that were discarded for one reason.
type dropState struct {
	Reason     string
	count      uint64    // The count at the start of the present minute.
	at         time.Time // When that minute began.
	lastMinute uint64    // How many were discarded in the last full minute.
	PerMinute  uint64    // The greater of that and the number in the present minute.
}

// readDrops turns the counters of discarded packets into rates.
func readDrops(f *Facts, prev []dropState) []dropState {
	states := make([]dropState, 0, len(f.In.Probing.Drops))

	for _, d := range f.In.Probing.Drops {
		m := dropState{Reason: d.Reason, count: d.Count, at: f.Now}

		// A lower count means that the agent's counters were reset.
		i := slices.IndexFunc(prev, func(old dropState) bool { return old.Reason == d.Reason })
		if i >= 0 && d.Count >= prev[i].count {
			m = prev[i]
		}

		grown := d.Count - m.count
		if f.Ago(m.at) >= time.Minute {
			m = dropState{Reason: d.Reason, count: d.Count, at: f.Now, lastMinute: grown}
		}

		m.PerMinute = max(grown, m.lastMinute)
		states = append(states, m)
	}

	return states
}
