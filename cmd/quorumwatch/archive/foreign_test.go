package archive_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
)

// fenceSiteB records in an incident that both nodes of site b are fenced now.
func (w *world) fenceSiteB(i *checker.Incident) {
	for _, node := range []uint32{3, 4} {
		i.Resets = append(i.Resets, outage.Reset{Node: node, Name: "b", State: outage.ResetHappened, At: w.now})
	}
}

// headlineOf ends the open incidents, and returns the headline of the provider report with a key.
func (w *world) headlineOf(key string) string {
	for k := range w.open {
		w.open[k].Period.To = w.now
	}
	w.end()
	w.pass(15 * time.Second)

	return ask[archive.SheetAnswer](w, "sheet?incident="+key).Headline
}

// TestReportHasOnlyItsLink checks that a provider report leaves out the downtimes that have another cause.
func TestReportHasOnlyItsLink(t *testing.T) {
	for _, test := range []struct {
		name  string
		later func(w *world)
		want  string
	}{
		{"the hosts are down", func(w *world) {
			w.fenceSiteB(&w.open[0])
			w.cut(45 * time.Second)
		}, "was down for 10 s."},
		{"the outage of another incident has the fence", func(w *world) {
			w.fenceSiteB(w.begin("3,4@1"))
			w.cut(45 * time.Second)
		}, "was down for 10 s."},
		{"another site is cut off", func(w *world) {
			w.begin("1,2").Place.Side = []uint32{1, 2}
			w.cut(20 * time.Second)
		}, "was down for 10 s."},
		{"the link fails again after the hosts are back", func(w *world) {
			w.fenceSiteB(&w.open[0])
			w.cut(45 * time.Second)
			w.pass(time.Minute)
			w.cut(5 * time.Second)
		}, "was down 2 times, for 15 s in total."},
		{"the link is down when the hosts are fenced", func(w *world) {
			w.cut(90 * time.Second)
			w.pass(time.Minute)
			w.fenceSiteB(&w.open[0])
		}, "was down 2 times, for at least 70 s in total."},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWorld(t, t.TempDir(), begin)
			w.cut(10 * time.Second)
			w.begin("3,4")
			w.pass(30 * time.Second)

			test.later(w)
			w.pass(time.Minute)
			wantIn(t, w.headlineOf("3,4"), test.want)
		})
	}
}

// TestKeyOfAlertFindsItsFault has a later stall, whose first second looked like a fault of the same link.
func TestKeyOfAlertFindsItsFault(t *testing.T) {
	w := newWorld(t, t.TempDir(), begin)
	w.cut(10 * time.Second)
	w.begin("3,4@0")
	w.pass(30 * time.Second)

	stall := w.begin("3,4/host")
	stall.Cause, stall.Place.Host, stall.Former = incident.Stall, true, []string{"3,4@0"}
	w.pass(30 * time.Second)

	wantIn(t, w.headlineOf("3,4@0"), "was down for 10 s.")
}

// TestNoDenialOfDamage checks what the page of an incident without costs of its own says about the cluster.
func TestNoDenialOfDamage(t *testing.T) {
	const denial = "no token timeout"

	for want, change := range map[string]func(i *checker.Incident){
		denial:                 func(*checker.Incident) {},
		"part of incident 3@0": func(i *checker.Incident) { i.PartOf = "3@0" },
		"Impact on":            func(i *checker.Incident) { i.Worst = checker.Critical },
		"may have missed some of the impact": func(i *checker.Incident) {
			i.Unmeasured = append(i.Unmeasured, policy.Span{From: i.Since, To: i.Since.Add(time.Minute)})
		},
	} {
		w := newWorld(t, t.TempDir(), begin)
		i := w.begin("3")
		i.Cause = incident.Stall
		change(i)
		w.pass(10 * time.Second)

		page := w.get(http.StatusOK, view.IncidentLink(i.Key, i.Since))
		if wantIn(t, page, want); want != denial && strings.Contains(page, denial) {
			t.Errorf("beside %q the page denies any damage", want)
		}
	}
}
