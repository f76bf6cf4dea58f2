package demo

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestNights plays that tour. With -v it prints the messages.
func TestNights(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	const warned, fenced, applied = 1, 2, 4

	withDemo(t, Config{Night: true}, func(t *testing.T, d *Demo) {
		tour := d.tour()
		time.Sleep(time.Second / 2) // The agents make their first reports.

		for n, s := range tour.steps[:len(tour.steps)-1] {
			begun, before := time.Now(), len(d.Messages())

			var off, unsafe bool
			var status string
			for ; int(tour.present.Load()) == n; time.Sleep(time.Second) {
				off, unsafe = off || d.hasFenced(), unsafe || d.Report().Standing.State == checker.NotSafe
				status = statusOf(t, d.Report())
			}

			took, sent := time.Since(begun), d.Messages()[before:]
			t.Logf("%s: %v\n%s\nstatus: %.400s", s.text, took, strings.Join(sent, "\n"), status)

			says := func(words string) bool {
				return slices.ContainsFunc(sent, func(m string) bool { return strings.Contains(m, words) })
			}
			switch {
			case took > patience:
				t.Errorf("step %d took %v", n, took)
			case n == warned && (!says("quorumwatch advise") || !strings.Contains(status, "set the timers for a bad line") || says("disarm")):
				t.Error("the warning does not offer the timers")
			case n == fenced && !off:
				t.Error("no node was fenced with the default timers")
			case n == applied && !strings.Contains(status, "Stands about 12 % loss on the last link, with the settings that all members run"):
				t.Error("the timers are not confirmed")
			case n >= applied && (off || unsafe || says("may be fenced")):
				t.Errorf("step %d: with the timers a node was fenced, or said to be in danger", n)
			}
		}
	})
}
