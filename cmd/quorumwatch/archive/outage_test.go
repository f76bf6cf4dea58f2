package archive_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// fence plays an outage of site b with the key 3,4. Node b1 is fenced after a minute, and its guests are down for two.
func (w *world) fence(guests int) {
	i, began := w.begin("3,4"), w.now
	r := outage.Reset{Node: 3, Name: "b1", State: outage.ResetHappened, Why: "it had no quorum", Since: began, At: began.Add(time.Minute), Guests: guests}
	for n := range guests {
		r.Again = append(r.Again, outage.Restart{ID: 100 + n, Guest: fmt.Sprint("customer-web-", n), Node: "a1", At: began.Add(3 * time.Minute)})
	}

	i.Place.Link, i.Resets, i.Result.StoppedFor = -1, []outage.Reset{r}, format.Seconds(90*time.Second)
	i.Alarm = outage.Alarm{Starts: []time.Time{began}, Last: began.Add(90 * time.Second), Clear: began.Add(100 * time.Second), Divided: true}

	w.cut(90 * time.Second)
	w.pass(3 * time.Minute)
	w.end()
	w.pass(10 * time.Second)
}

// TestOutagePages: an outage has a post-mortem under each key that a node may have given it. Its provider report names no guest.
func TestOutagePages(t *testing.T) {
	w := newWorld(t, t.TempDir(), time.Date(2026, 11, 18, 2, 0, 0, 0, time.UTC))
	around := fmt.Sprint("?at=", w.now.Unix())
	w.fence(150)
	w.restart()

	for path, named := range map[string]bool{
		"incident/3,4": true, "incident/last": true, "incident/4": true, "incident/3@1" + around: true,
		"api/v1/sheet?incident=3,4&format=html&report=post-mortem": true,
		"api/v1/sheet?incident=3,4&format=html":                    false,
		"incident/3,4?report=provider":                             false,
		"incident/3,4?from=a1&peer=b1":                             false,
	} {
		page := w.get(http.StatusOK, path)
		if strings.Contains(page, "customer-web-149 (249)") != named || strings.Contains(page, "What would have prevented it") != named {
			t.Errorf("%s: want a post-mortem: %v", path, named)
		}
	}
	for _, path := range []string{"incident/1", "incident/3@1", "incident/9" + around, "incident/4?at=2026-11-17"} {
		w.get(http.StatusNotFound, path)
	}
	for key, want := range map[string]int{"4": 1, "healthy/4": 1, "healthy%2B1c0ffee5/3,4": 1, "other/3,4": 0} {
		if list := ask[archive.Incidents](w, "incidents?key="+key); len(list.Past) != want {
			t.Errorf("the key %s lists %d incidents", key, len(list.Past))
		}
	}

	// With -artifacts, the page stays for a look in a browser.
	if err := os.WriteFile(filepath.Join(t.ArtifactDir(), "outage.html"), []byte(w.get(http.StatusOK, "api/v1/sheet?incident=last&format=html&report=post-mortem")), 0o600); err != nil {
		t.Error(err)
	}
}

// TestCalendarMonth has an outage that spans midnight between two months, and a history that begins on 21 November.
func TestCalendarMonth(t *testing.T) {
	const day = 24 * time.Hour
	december := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

	w := newWorld(t, "", december.Add(-90*time.Second))
	w.points = func(_ history.Series, at time.Time) (history.Point, bool) {
		return history.Point{Token: format.Seconds(3 * time.Second), WorstGap: format.Seconds(time.Second)}, !at.Before(december.Add(-10 * day))
	}
	w.fence(2)

	for _, test := range []struct {
		at                   string
		days, outages        int
		downtime, unmeasured time.Duration
		says                 string
	}{
		{"2026-10", 31, 0, 0, 31 * day, "The history has no data for October 2026."},
		{"2026-11", 30, 1, time.Minute, 20 * day, "It has no data for 20 days, and that time does not count as available."},
		{"2026-12", 1, 1, 3 * time.Minute, 0, "The cluster had 1 outage in December 2026."},
		{"", 11, 1, 4 * time.Minute, 19 * day, "1 outage was recorded in the last 30 days."},
	} {
		m := ask[month.Month](w, "month?at="+test.at)
		a := m.Availability

		off := (a.Unmeasured.Duration() - test.unmeasured).Abs()
		if len(m.Days) != test.days || len(a.Outages) != test.outages || a.GuestDowntime.Duration() != test.downtime || off > 5*time.Minute {
			t.Errorf("%q: %d days, %+v", test.at, len(m.Days), a)
		}
		if !strings.Contains(w.get(http.StatusOK, "month?at="+test.at), test.says) {
			t.Errorf("%q: the page lacks %q", test.at, test.says)
		}
	}

	w.get(http.StatusBadRequest, "month?at=2027-01")
	w.get(http.StatusBadRequest, "month?at=November")
}
