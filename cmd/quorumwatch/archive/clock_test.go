package archive_test

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// restartAt restarts with another clock. The judge has stored the incidents at written, and resumes them.
func (w *world) restartAt(written, now time.Time) {
	w.stop()

	var stored, state judge.State
	stored.Incidents = incident.State{Open: w.open, Past: w.ended, At: written}
	text, err := json.Marshal(stored)
	if err == nil {
		err = json.Unmarshal(text, &state)
	}
	if err != nil {
		w.t.Fatal(err)
	}

	w.moves = state.Moves(now, w.moves)
	state = state.Resume(now)
	w.now, w.open, w.ended = now, state.Incidents.Open, state.Incidents.Past
	w.cut(0)
	w.start()
}

// TestClockSetBack: each incident stays in the record once, with its packets. One that has ended keeps its time.
func TestClockSetBack(t *testing.T) {
	const day = 24 * time.Hour

	for name, restart := range map[string]func(w *world){
		"while the agent is stopped": func(w *world) { w.restartAt(w.now, w.now.Add(-day)) },
		"by a few seconds":           func(w *world) { w.restartAt(w.now, w.now.Add(-3*time.Second)) },
		"while the agent runs":       func(w *world) { w.restartAt(w.now.Add(-day), w.now.Add(-day)) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			w := newWorld(t, dir, begin)
			for _, length := range []time.Duration{20 * time.Second, 30 * time.Second} {
				w.cut(length)
				w.begin("3,4").Evidence = map[incident.Cause]format.Seconds{}
				w.pass(time.Minute)
				w.end()
				w.pass(15 * time.Minute)
			}
			second := w.ended[0].Since
			w.cut(10 * time.Second)
			w.begin("3,4").Evidence = map[incident.Cause]format.Seconds{}
			w.pass(time.Minute)

			want := func(when string, open, past int) {
				t.Helper()
				all := ask[archive.Incidents](w, "incidents")
				files, _ := filepath.Glob(filepath.Join(dir, "incidents", "*"))
				if len(all.Open) != open || len(all.Past) != past || len(files) != 3 {
					t.Fatalf("%s: %d open, %d past and %d files, want %d, %d and 3", when, len(all.Open), len(all.Past), len(files), open, past)
				}
				wantIn(t, w.get(http.StatusOK, view.IncidentLink("3,4", begin)), "was down for 20 s.")
				wantIn(t, w.get(http.StatusOK, view.IncidentLink("3,4", second)), "was down for 30 s.")
			}

			for _, next := range []func(*world){restart, func(w *world) { w.restartAt(w.now, w.now) }, restart} {
				next(w)
				want("at once", 1, 2)
				w.pass(2 * time.Minute)
				want("later", 1, 2)
			}

			w.cut(5 * time.Second)
			w.pass(time.Minute)
			w.end()
			w.pass(time.Minute)
			w.restartAt(w.now, w.now.Add(3*day))
			w.pass(time.Minute)

			want("with the right time", 0, 3)
			wantIn(t, w.get(http.StatusOK, view.IncidentLink("3,4", w.ended[0].Since)), "was down 2 times, for 15 s in total.")
			w.get(http.StatusOK, view.IncidentLink("3,4", w.ended[2].Since))
		})
	}
}
