package alerts

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// onlyFirst hides a fault from all nodes but the first.
var onlyFirst = map[uint32]bool{2: true, 3: true, 4: true, 5: true}

// TestAwayWhileAlertIsOpen: the only agent that can see a fault is away for a while. The receiver has the alert open soon
// after its return, and closed in the end. Blind agents send nothing.
func TestAwayWhileAlertIsOpen(t *testing.T) {
	first := tier.Seed(t, 0)
	for seed := first; seed < first+tier.Pick[uint64](t, 6, 20, 200); seed++ {
		w := newWorld(t, seed)
		w.faults = []fault{{node: 4, start: 10 * time.Second, end: 4 * time.Minute, page: true, hidden: onlyFirst}}

		w.run(30*time.Second, nil)
		w.kill(w.agents[0], time.Duration(20+w.random.IntN(100))*time.Second)
		w.run(w.agents[0].down+20*time.Second, nil)
		if last := w.got[len(w.got)-1]; !strings.HasPrefix(last, "4 firing") {
			t.Errorf("seed %d: the fault goes on, and its alert is closed: %q at %v", seed, w.got, w.at)
		}

		w.run(6*time.Minute, nil)
		want := []string{"4 firing new by 1", "4 resolved over by 1"}
		if !slices.Equal(w.got, want) {
			t.Errorf("seed %d: %q at %v, want %q", seed, w.got, w.at, want)
		}
	}
}

// TestReopening: a second agent sees a fault only for a while, and closes its alert while the first is away. The first
// opens it again if the fault goes on.
func TestReopening(t *testing.T) {
	closed := []string{"4 firing new by 1", "4 resolved over by 2"}

	for end, want := range map[time.Duration][]string{
		100 * time.Second: closed,
		4 * time.Minute:   append(closed, "4 firing new by 1", "4 resolved over by 1"),
	} {
		w := newWorld(t, 1)
		w.faults = []fault{
			{node: 4, start: 10 * time.Second, end: end, page: true, hidden: onlyFirst},
			{node: 4, start: 10 * time.Second, end: 30 * time.Second, page: true, hidden: map[uint32]bool{1: true, 3: true, 4: true, 5: true}},
		}

		w.run(30*time.Second, nil)
		w.kill(w.agents[0], 90*time.Second)
		w.run(6*time.Minute, nil)

		if !slices.Equal(w.got, want) {
			t.Errorf("a fault until %v: %q at %v, want %q", end, w.got, w.at, want)
		}
	}
}

// TestAbandonedAlertHidesNothing: the sender of an alert never returns, and later the others see a fault with its key.
func TestAbandonedAlertHidesNothing(t *testing.T) {
	w := newWorld(t, 1)
	w.faults = []fault{
		{node: 4, start: 10 * time.Second, end: time.Minute, page: true, hidden: onlyFirst},
		{node: 4, start: 2 * time.Minute, end: 3 * time.Minute, page: true},
	}

	w.run(30*time.Second, nil)
	w.kill(w.agents[0], time.Hour)
	w.run(5*time.Minute, nil)

	if want := []string{"4 firing new by 1", "4 firing new by 2", "4 resolved over by 2"}; !slices.Equal(w.got, want) {
		t.Errorf("%q, want %q", w.got, want)
	}
}
