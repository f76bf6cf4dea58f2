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
// after its return, and closed in the end. Blind agents of this release send nothing.
func TestAwayWhileAlertIsOpen(t *testing.T) {
	first := tier.Seed(t, 0)
	for seed := first; seed < first+tier.Pick[uint64](6, 20, 200); seed++ {
		w := newWorld(t, seed)
		w.faults = []fault{{node: 4, start: 10 * time.Second, end: 4 * time.Minute, page: true, hidden: onlyFirst}}

		withOld := seed%2 == 1
		w.agents[1+w.random.IntN(4)].old = withOld

		w.run(30*time.Second, nil)
		w.kill(w.agents[0], time.Duration(20+w.random.IntN(100))*time.Second)
		w.run(w.agents[0].down+20*time.Second, nil)
		if last := w.got[len(w.got)-1]; !strings.HasPrefix(last, "4 firing") {
			t.Errorf("seed %d: the fault goes on, and its alert is closed: %q at %v", seed, w.got, w.at)
		}

		w.run(6*time.Minute, nil)
		want := []string{"4 firing new by 1", "4 resolved over by 1"}
		if withOld {
			want = []string{want[0], w.got[1], want[0], want[1]}
		}
		if !slices.Equal(w.got, want) {
			t.Errorf("seed %d: %q at %v, want %q", seed, w.got, w.at, want)
		}
	}
}

// TestEndedFaultIsNotReopened: an agent returns during the calm period of a fault whose alert an old agent has closed.
func TestEndedFaultIsNotReopened(t *testing.T) {
	w := newWorld(t, 1)
	w.faults = []fault{{node: 4, start: 10 * time.Second, end: time.Minute, page: true, hidden: onlyFirst}}
	w.agents[1].old = true

	w.run(30*time.Second, nil)
	w.kill(w.agents[0], 35*time.Second)
	w.run(4*time.Minute, nil)

	if want := []string{"4 firing new by 1", "4 resolved over by 2"}; !slices.Equal(w.got, want) {
		t.Errorf("%q, want %q", w.got, want)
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
