package incident

import (
	"testing"
	"time"
)

// TestPiecesOfLoss: two incidents become one only if they began together, and one place explains both.
func TestPiecesOfLoss(t *testing.T) {
	for name, x := range map[string]struct {
		paths []uint32
		later time.Duration
		want  []string
	}{
		"paths of the line":   {[]uint32{13, 14}, time.Second, []string{"3,4 loss at 3,4"}},
		"one more path":       {[]uint32{12, 13, 14}, time.Second, []string{"1 loss at 1", "3,4 loss at 3,4"}},
		"another, later loss": {[]uint32{13, 14}, 40 * time.Second, []string{"1 loss at 1", "3,4 loss at 3,4"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatcher()

			w.openLoss([]uint32{3, 4}, 23, 24, 35, 45)
			w.Open[0].Opened = w.Now.Add(-x.later)
			w.Open[0].Since = w.Open[0].Opened
			w.openLoss([]uint32{1}, x.paths...)
			w.pass(100 * time.Millisecond)

			w.expect(t, x.want...)
		})
	}
}

// openLoss opens an incident that has seen loss on some paths.
func (w *watcher) openLoss(side []uint32, paths ...uint32) {
	i := w.begin(&w.Evidence, Place{Side: side, Link: AllLinks}, Loss, w.Now)

	for _, symptom := range warnings(Loss, 0, paths...) {
		i.addEnds(symptom.Path)
	}
}
