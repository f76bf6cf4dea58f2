package archive_test

import (
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
)

// TestMergedIncidentKeepsEvidence: a new fault takes in an incident whose packets only its file has.
func TestMergedIncidentKeepsEvidence(t *testing.T) {
	for _, test := range []struct {
		name      string
		wait      func(*world)
		key       string // of the new fault, once it has taken the old one in
		incidents int
	}{
		{"after a restart", (*world).restart, "3,4", 2},
		{"after a restart, under the same key", (*world).restart, "4", 1},
		{"after an hour", func(w *world) { w.pass(65 * time.Minute) }, "3,4", 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			w := newWorld(t, dir, begin)
			w.cut(10 * time.Second)
			old := *w.begin("4")
			w.pass(time.Minute)

			test.wait(w)
			w.pass(5 * time.Second)
			w.begin("3")
			w.pass(10 * time.Second)

			w.open = w.open[1:]
			w.open[0].Key, w.open[0].Former, w.open[0].Since = test.key, []string{"3", "4"}, old.Since
			w.pass(time.Minute)
			w.end()

			for range 2 {
				w.pass(15 * time.Second)
				page := w.get(http.StatusOK, view.IncidentLink(old.Key, old.Since))
				wantIn(t, page, "was down for 10 s.", "Ended.")
				if test.incidents > 1 {
					wantIn(t, page, "continues as incident 3,4")
				}

				files, _ := filepath.Glob(filepath.Join(dir, "incidents", "*"))
				if listed := len(ask[archive.Incidents](w, "incidents").Past); listed != test.incidents || len(files) != test.incidents {
					t.Errorf("%d incidents in the files %q, want %d", listed, files, test.incidents)
				}
				w.restart()
			}
		})
	}
}

// TestRecalledIncidentNamesItsFile: an agent was killed before it wrote the file of an incident, and a newer one takes that
// in at the next start. The file is still named after the time at which the first one opened.
func TestRecalledIncidentNamesItsFile(t *testing.T) {
	dir := t.TempDir()
	w := newWorld(t, dir, begin)
	old := *w.begin("4")
	old.LastEvidence = w.now
	w.stop()

	w.now, w.open, w.stored = w.now.Add(time.Minute), nil, []checker.Incident{old}
	newer := w.begin("3")
	newer.Key, newer.Former, newer.Since = old.Key, []string{"3"}, old.Since
	w.start()
	w.pass(time.Minute)

	want := []string{filepath.Join(dir, "incidents", old.Opened.UTC().Format("20060102T150405.000Z")+"-4.json")}
	if files, _ := filepath.Glob(filepath.Join(dir, "incidents", "*")); !slices.Equal(files, want) {
		t.Errorf("the files are %q, want %q", files, want)
	}
}
