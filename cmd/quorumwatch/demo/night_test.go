package demo

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestNights plays that tour. With -v it prints the messages.
func TestNights(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	const warned, fenced, advised, disarmed = 1, 2, 4, 5

	var lists listWatch
	defer lists.compare(t)

	withDemo(t, Config{Night: true}, func(t *testing.T, d *Demo) {
		tour := d.tour()
		time.Sleep(time.Second / 2) // The agents make their first reports.

		for n, s := range tour.steps[:len(tour.steps)-1] {
			begun, before := time.Now(), len(d.Messages())

			var off bool
			var status string
			for ; int(tour.present.Load()) == n; time.Sleep(time.Second) {
				off = off || d.hasFenced()
				status = statusOf(t, d.Report())
				lists.look(d)
			}

			took, sent := time.Since(begun), d.Messages()[before:]
			t.Logf("%s: %v\n%s\nstatus: %.400s", s.text, took, strings.Join(sent, "\n"), status)

			says := func(words string) bool {
				return slices.ContainsFunc(sent, func(m string) bool { return strings.Contains(m, words) })
			}
			switch {
			case took > patience:
				t.Errorf("step %d took %v", n, took)
			case n == warned && (!says("disarm HA") || says("quorumwatch advise")):
				t.Error("the warning does not say to disarm HA, or offers a setting")
			case n == fenced && !off:
				t.Error("no node was fenced while HA was armed")
			case n == advised && !strings.Contains(status, "disarm HA"):
				t.Error("the status does not say to disarm HA")
			case n >= advised && off, n > disarmed && says("may be fenced"):
				t.Errorf("step %d: a node was fenced in the second night, or said to be in danger with HA disarmed", n)
			}
		}
	})
}
