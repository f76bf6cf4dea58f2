package incident

import (
	"testing"
	"time"
)

// stallOf returns the symptom of a stall of node 3. The token timeout is 3 s.
func stallOf(length time.Duration) Symptom {
	x := Symptom{Cause: Stall, Severity: Info, Path: Path{A: 3, B: 3, Link: AllLinks}, Gap: length}
	if length >= 1500*time.Millisecond {
		x.Severity = Warning
	}
	return x
}

// TestStallsBesideCut has a host that stalls again and again while it is cut off.
func TestStallsBesideCut(t *testing.T) {
	for _, length := range []time.Duration{77 * time.Millisecond, 500 * time.Millisecond, 2190 * time.Millisecond} {
		w := newWatcher()

		w.lossy = []Symptom{stallOf(length)}
		w.cut(13, 23, 34, 35)
		w.pass(3 * time.Second)
		w.lossy = []Symptom{stallOf(min(length, 600*time.Millisecond))}
		w.pass(10 * time.Second)

		w.expect(t, "3 cut at 3")
	}
}

// TestStallsBesideLoss has a host that stalls when its paths begin to lose packets.
func TestStallsBesideLoss(t *testing.T) {
	loss := warnings(Loss, 0, 13, 23, 34, 35)

	t.Run("briefly, all the time", func(t *testing.T) {
		w := newWatcher()
		w.lossy = append(loss, stallOf(85*time.Millisecond))
		w.pass(15 * time.Second)
		w.expect(t, "3 loss at 3")
	})

	t.Run("too briefly to cost a member", func(t *testing.T) {
		w := newWatcher()
		w.lossy = append(loss, stallOf(500*time.Millisecond))
		w.pass(12 * time.Second)

		w.Absent = func(node uint32) bool { return node == 3 }
		w.Costs = []Cost{{At: w.Now, Node: 3}}
		w.pass(time.Second)
		w.expect(t, "3 loss at 3")
	})

	t.Run("once", func(t *testing.T) {
		w := newWatcher()
		w.lossy = append(loss, stallOf(2*time.Second))
		w.pass(3 * time.Second)
		w.expect(t, "3 stall at 3")

		w.lossy = loss
		w.pass(25 * time.Second)
		w.expect(t, "3 loss at 3")
	})
}
