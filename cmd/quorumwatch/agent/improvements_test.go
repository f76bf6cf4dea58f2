package agent

import (
	"testing"
	"time"
)

// TestListSchedule counts the computations of the list in a day.
func TestListSchedule(t *testing.T) {
	const day = 24 * time.Hour

	for name, c := range map[string]struct {
		changes, asked, faulty bool // all the time
		spent                  time.Duration
		want                   int
	}{
		"nothing changes":            {spent: 100 * time.Millisecond, want: 96},
		"a fault keeps changing":     {changes: true, faulty: true, spent: time.Millisecond, want: 1440},
		"each computation is costly": {changes: true, spent: 5 * time.Second, want: 36},
		"a client keeps asking":      {asked: true, spent: 100 * time.Millisecond, want: 1758},
		"the host stalls":            {changes: true, spent: time.Hour, want: 18},
	} {
		var s listSchedule
		start, count := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), 0

		for now := start; now.Sub(start) < day; now = now.Add(listLook) {
			gist := "the same"
			if c.changes {
				gist = now.String()
			}
			if s.due(now, gist, c.asked, c.faulty) {
				s.note(now, gist, c.spent)
				count++
			}
		}

		if count != c.want {
			t.Errorf("%s: %d computations, want %d", name, count, c.want)
		}
	}
}
