package incident

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// watcher is node 1 of the sites 1 2, 3 4 and 5, which hears all others.
type watcher struct {
	State
	Evidence
	since map[Path]time.Time // of the paths that are cut
	lossy []Symptom
}

func newWatcher() *watcher {
	w := &watcher{Evidence: fiveNodes(), since: map[Path]time.Time{}}
	sites := map[string][]uint32{"a": {1, 2}, "b": {3, 4}, "c": {5}}

	w.Local = 1
	w.Now = faultBegan
	w.Site = func(node uint32) string { return string("aabbc"[node-1]) }
	w.Members = func(site string) []uint32 { return sites[site] }
	w.Carried = func(p Path) time.Time {
		if since, cut := w.since[p]; cut {
			return since
		}
		return w.Now
	}

	w.pass(time.Minute)
	return w
}

// cut makes these the paths that are cut. 13 is the path between the nodes 1 and 3.
func (w *watcher) cut(paths ...uint32) {
	before := w.since
	w.since = map[Path]time.Time{}

	for _, x := range warnings(Cut, 0, paths...) {
		w.since[x.Path] = w.Now
		if since, already := before[x.Path]; already {
			w.since[x.Path] = since
		}
	}
}

func (w *watcher) pass(d time.Duration) {
	for end := w.Now.Add(d); w.Now.Before(end); {
		w.Now = w.Now.Add(100 * time.Millisecond)

		w.Symptoms = slices.Clone(w.lossy)
		for _, p := range slices.SortedFunc(maps.Keys(w.since), Path.compare) {
			w.Symptoms = append(w.Symptoms, Symptom{Cause: Cut, Severity: Warning, Path: p, Gap: w.Now.Sub(w.since[p])})
		}

		w.State = w.Step(w.Evidence)
		w.Costs = nil
	}
}

func (w *watcher) expect(t *testing.T, want ...string) {
	t.Helper()

	var got []string
	for _, i := range w.Open {
		got = append(got, i.Key+" "+i.Cause.String()+" at "+i.Place.Key())
	}
	if !slices.Equal(got, want) {
		t.Errorf("incidents %q, want %q", got, want)
	}
}

func TestRepairMovesNothing(t *testing.T) {
	w := newWatcher()

	w.cut(12, 23, 24, 25)
	w.pass(20 * time.Second)
	w.cut(12, 23, 24, 25, 13, 34, 35)
	w.pass(20 * time.Second)
	w.expect(t, "2 cut at 2", "3 cut at 3")

	w.cut(24, 35) // the last paths to come back
	w.pass(5 * time.Second)
	w.cut()
	w.pass(20 * time.Second)
	w.expect(t, "2 cut at 2", "3 cut at 3")
}

func TestCutBehindLossyLine(t *testing.T) {
	w := newWatcher()

	w.lossy = warnings(Loss, 0, 13, 14, 23, 24, 35, 45)
	w.pass(20 * time.Second)
	w.cut(13, 23, 34, 35)
	w.pass(2 * time.Second)

	w.expect(t, "3 cut at 3", "3,4 loss at 3,4")
}

// TestHandOver: site b is cut off, and then node 3 loses its power. After the repair of the line, only the second fault lasts.
func TestHandOver(t *testing.T) {
	w := newWatcher()

	w.cut(13, 14, 23, 24, 35, 45)
	w.pass(5 * time.Second)
	w.Absent = func(node uint32) bool { return node == 3 || node == 4 }
	w.Costs = []Cost{{At: w.Now, Node: 3}, {At: w.Now, Node: 4}}
	w.pass(20 * time.Second)

	w.cut(13, 14, 23, 24, 35, 45, 34)
	w.Pair = func(_, _ uint32) PairState { return PairLost }
	w.pass(20 * time.Second)

	w.cut(13, 23, 34, 35)
	w.Absent = func(node uint32) bool { return node == 3 }
	w.Pair = func(a, b uint32) PairState {
		if a == 3 || b == 3 {
			return PairLost
		}
		return PairCarries
	}
	w.pass(90 * time.Second)

	w.expect(t, "3 cut at 3")
	if len(w.Open) == 1 && !slices.Equal(w.Open[0].Lost, []uint32{3}) {
		t.Errorf("lost %v, want node 3", w.Open[0].Lost)
	}
}
