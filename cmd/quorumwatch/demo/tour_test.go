package demo

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// outcome is what a step of a tour leads to.
type outcome struct {
	states []checker.Safety // It ends in one of these.
	sends  bool
}

var outcomes = []outcome{
	{[]checker.Safety{checker.Safe}, false},
	{[]checker.Safety{checker.NotSafe}, true},
	{[]checker.Safety{checker.Safe}, true},
	{[]checker.Safety{checker.AtRisk, checker.NotSafe}, true},
}

// TestTourBegins plays a tour up to the end of its cut.
func TestTourBegins(t *testing.T) {
	tier.Long(t)
	playTour(t, Config{Room: true}, outcomes[:2], 1)
}

// TestWholeTours also plays the link that loses packets. With -v it prints the messages.
func TestWholeTours(t *testing.T) {
	tier.Nightly(t)
	t.Run("room", func(t *testing.T) { playTour(t, Config{Room: true}, outcomes, 2) })
	t.Run("sites", func(t *testing.T) { playTour(t, Config{Tour: true}, outcomes, 2) })
}

// playTour checks the first steps of a tour, and the number of incidents that its month then has.
func playTour(t *testing.T, c Config, outcomes []outcome, incidents int) {
	tier.NoRace(t)

	synctest.Test(t, func(t *testing.T) {
		d, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- d.Run(ctx) }()

		tour := d.tour()
		for n, want := range outcomes {
			begun, before := time.Now(), len(d.Messages())
			var last *checker.Report
			for time.Sleep(time.Second / 2); int(tour.present.Load()) == n; time.Sleep(time.Second / 2) {
				last = d.Report()
			}

			if n == 0 && last.Severity > checker.Info {
				t.Errorf("the healthy cluster has a warning: %s", codes(last))
			}

			took, sent := time.Since(begun), d.Messages()[before:]
			t.Logf("%s: %v, %v\n%s", tour.steps[n].text, took, last.Standing.State, strings.Join(sent, "\n"))
			if took > patience || !slices.Contains(want.states, last.Standing.State) || want.sends != (len(sent) > 0) {
				t.Errorf("step %d: want %+v", n, want)
			}
		}

		checkMonth(t, d, incidents)
		if page, list := ask(d, "/"), ask(d, "/messages"); !strings.Contains(page, `href="/messages"`) || !strings.Contains(list, "[critical]") {
			t.Errorf("the pages lack the messages:\n%s\n%s", page, list)
		}

		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(d.dir); err == nil {
			t.Errorf("%s is left", d.dir)
		}
	})
}

func checkMonth(t *testing.T, d *Demo, incidents int) {
	var m month.Month
	if err := json.Unmarshal([]byte(ask(d, "/api/v1/month")), &m); err != nil {
		t.Fatal(err)
	}

	if len(m.Days) != 30 || len(m.Jobs) < 28 || len(m.Incidents) != incidents || len(m.Changes) > 0 {
		t.Errorf("the month has %d days, %d jobs, the incidents %+v and %d changes", len(m.Days), len(m.Jobs), m.Incidents, len(m.Changes))
	}
	for _, day := range m.Days[:len(m.Days)-1] {
		if slices.ContainsFunc(day.Hours[:], func(w month.Worst) bool { return !w.Measured || w.Share > 0.5 }) {
			t.Errorf("%v is not a whole, quiet day: %+v", day.Begin, day.Hours)
		}
	}
}

// ask returns the answer to a request.
func ask(d *Demo, path string) string {
	w := httptest.NewRecorder()
	d.Handler().ServeHTTP(w, httptest.NewRequest("GET", "http://127.0.0.1"+path, nil))
	return w.Body.String()
}
