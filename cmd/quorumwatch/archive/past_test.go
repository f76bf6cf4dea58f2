package archive_test

import (
	"cmp"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

var begin = time.Date(2026, 11, 18, 14, 0, 0, 0, time.UTC)

// downtime makes an incident with one downtime, and returns its address.
func (w *world) downtime(key string, length time.Duration) string {
	w.pass(70 * time.Second)
	w.cut(length)
	i := *w.begin(key)
	w.pass(length + 30*time.Second)
	w.end()
	w.pass(15 * time.Second)
	return view.IncidentLink(i.Key, i.Since)
}

func wantIn(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			_, main, _ := strings.Cut(text, "<main")
			t.Errorf("%q is not in:\n%.1500s", part, cmp.Or(main, text))
		}
	}
}

// TestKeyRepeats: each link leads to its own incident, also after a restart, and when the Report has forgotten it.
func TestKeyRepeats(t *testing.T) {
	w := newWorld(t, t.TempDir(), begin)
	first := w.downtime("3,4", 10*time.Second)
	second := w.downtime("3,4", 20*time.Second)

	for range 2 {
		wantIn(t, w.get(http.StatusOK, first), "was down for 10 s.", "14:01:10.00", "14:01:20.00", "Ended.")
		for _, path := range []string{second, "incident/3,4", "incident/last"} {
			wantIn(t, w.get(http.StatusOK, path), "was down for 20 s.")
		}

		w.ended = nil
		w.restart()
	}

	wantIn(t, w.get(http.StatusNotFound, view.IncidentLink("3,4", begin.Add(time.Hour))), "has no incident")
}

// TestRestartInIncident: the sheet continues, and says that a part was not measured.
func TestRestartInIncident(t *testing.T) {
	w := newWorld(t, t.TempDir(), begin)
	w.cut(10 * time.Second)
	w.begin("3,4")
	w.pass(time.Minute)

	w.restart()
	w.pass(time.Minute)
	w.cut(5 * time.Second)
	w.pass(time.Minute)

	wantIn(t, w.get(http.StatusOK, "incident/3,4"), "was down 2 times, for 15 s in total.", "were not measured", "Still open")
}

// TestKeyChanges: an incident adopts the key of other nodes and takes another incident in. All old links still work.
func TestKeyChanges(t *testing.T) {
	dir := t.TempDir()
	w := newWorld(t, dir, begin)
	w.cut(40 * time.Second)
	w.begin("3/host")
	w.pass(5 * time.Second)
	w.begin("4")
	w.pass(time.Minute)
	links := []string{view.IncidentLink("3/host", w.open[0].Since), view.IncidentLink("4", w.open[1].Since), "incident/3/host"}

	w.open = w.open[:1]
	w.open[0].Key = "3,4"
	w.open[0].Former = []string{"3/host", "4"}
	w.pass(time.Minute)
	w.restart()

	for _, link := range links {
		wantIn(t, w.get(http.StatusOK, link), "was down for 40 s.", "Timeline of incident 3,4")
	}
	wantIn(t, w.get(http.StatusOK, links[0]), `href="../style.css"`, `href="../api/v1/sheet?`)
	wantIn(t, w.get(http.StatusOK, links[2]), `href="../../style.css"`, `href="../../api/v1/sheet?`)

	if files, _ := filepath.Glob(filepath.Join(dir, "incidents", "*")); len(files) != 1 {
		t.Errorf("files %q, want one", files)
	}
}

// TestLongIncident: an incident that outlasts the record keeps its beginning, and its file stays small.
func TestLongIncident(t *testing.T) {
	dir := t.TempDir()
	w := newWorld(t, dir, begin)
	w.lost = func(at time.Time, toB bool) bool {
		return toB && !at.Before(begin) && at.Sub(begin)%(30*time.Second) < time.Second
	}
	w.begin("3,4")
	w.pass(70 * time.Minute)
	w.end()
	w.pass(15 * time.Second)

	f := ask[archive.SheetAnswer](w, "sheet?incident=last").Figures
	if f.From.After(begin) || f.Out.Lost != 140*20 || f.Back.Lost != 0 || len(f.Stops) != 100 {
		t.Errorf("from %v, %+v and %+v, %d outages", f.From, f.Out, f.Back, len(f.Stops))
	}

	files, _ := filepath.Glob(filepath.Join(dir, "incidents", "*"))
	if info, err := os.Stat(files[0]); err != nil || info.Size() > 100<<10 {
		t.Errorf("the file has %d bytes: %v", info.Size(), err)
	}
}

// TestManyIncidents: the lists reach beyond the 50 incidents of a Report, and the oldest go when the limit is reached.
func TestManyIncidents(t *testing.T) {
	for dir, want := range map[string]int{t.TempDir(): 120, "": 100} {
		w := newWorld(t, dir, begin)
		for n := range 120 {
			w.begin(fmt.Sprint(n%2, "/host")).Cause = incident.Stall
			w.pass(5 * time.Second)
			w.end()
		}
		w.pass(15 * time.Second)

		for path, want := range map[string]int{
			"incidents":               want,
			"incidents?key=1/host":    want / 2,
			"incidents?key=last":      1,
			"incidents?since=1m":      10,
			"incidents?key=unheardof": 0,
		} {
			if got := len(ask[archive.Incidents](w, path).Past); got != want {
				t.Errorf("state_dir %q, %s: %d incidents, want %d", dir, path, got, want)
			}
		}
		if got := len(ask[month.Month](w, "month").Incidents); got != want {
			t.Errorf("state_dir %q: the month has %d incidents, want %d", dir, got, want)
		}
	}
}

// TestProviderFile: the file has the addresses, and nothing about the cluster unless that is asked for.
func TestProviderFile(t *testing.T) {
	w := newWorld(t, "", begin)
	w.cut(10 * time.Second)
	i := w.begin("3,4")
	i.Reason = "eno1 on a1 dropped 7 packets"
	i.Timeline = append(i.Timeline, incident.Event{At: w.now, What: "guest <payroll> went down"})
	w.pass(time.Minute)

	file := w.get(http.StatusOK, "api/v1/sheet?incident=last&format=html")
	own := w.report.Load().Paths[1]
	wantIn(t, file, fmt.Sprintf("The path from %s to %s was down for 10 s.", own.Local, own.Remote))
	for _, secret := range []string{"payroll", "<script", "href=", "src="} {
		if strings.Contains(file, secret) {
			t.Errorf("the file for a provider contains %q", secret)
		}
	}

	whole := w.get(http.StatusOK, "api/v1/sheet?incident=last&format=html&cost=true")
	wantIn(t, whole, "guest &lt;payroll&gt; went down", "eno1 on a1 dropped 7 packets")
}

// TestStall: the sheet of a stalled host blames no path, and names what the host waited for.
func TestStall(t *testing.T) {
	w := newWorld(t, "", begin)
	i := w.begin("3/host")
	i.Cause = incident.Stall
	i.Fault = incident.Fault{Text: format.TextOf("b1 stalled for up to 2 s")}
	i.Reason = "Programs on b1 waited 1900 ms for the disk"
	w.pass(time.Minute)

	wantIn(t, w.get(http.StatusOK, "incident/last"), "<h1>b1 stalled for up to 2 s.</h1>", "waited 1900 ms", "nothing to show to a provider")
}

// TestPeriod: any pair has a sheet of the last hour. Those of this node also have one of the month, with the listed downtimes.
func TestPeriod(t *testing.T) {
	w := newWorld(t, t.TempDir(), begin)
	w.downtime("3,4", 10*time.Second)
	wantIn(t, w.get(http.StatusOK, view.SheetLink("b2", "a2")), "was down for 10 s.", "Only a2 and b2 trace this route")
	wantIn(t, w.get(http.StatusOK, "sheet?peer=b1&since=20s"), "lost no packets.")

	w.stop()
	w.now = w.now.Add(48 * time.Hour)
	w.points = func(_ history.Series, at time.Time) (p history.Point, measured bool) {
		p = history.Point{Sent: 6000}
		if at.Equal(begin) {
			p.Lost = 200
			p.LostForward = 150
		}
		return p, !at.Before(begin)
	}
	w.start()
	w.pass(time.Minute)

	f := ask[archive.SheetAnswer](w, "sheet?peer=b1&since=3d").Figures
	if f.Out.Lost != 150 || f.Undirected != 50 || len(f.Stops) != 1 || f.Stops[0].Length() != 10*time.Second {
		t.Errorf("%+v", f)
	}
	wantIn(t, w.get(http.StatusOK, "sheet?peer=b1&since=3d"), "direction unknown", "14:01:10.00")
	wantIn(t, w.get(http.StatusNotFound, "sheet?from=a2&peer=b1&since=3d"), "only its own paths")
}

func TestRefusals(t *testing.T) {
	w := newWorld(t, "", begin)
	w.pass(time.Minute)
	wantIn(t, w.get(http.StatusNotFound, "incident/last"), "a1 has no incident.")
	w.downtime("3,4", 5*time.Second)

	for path, status := range map[string]int{
		"sheet?since=yesterday":            http.StatusBadRequest,
		"sheet?since=15":                   http.StatusBadRequest,
		"sheet?since=-1h":                  http.StatusBadRequest,
		"sheet?since=31d":                  http.StatusBadRequest,
		"sheet?since=2030-01-01":           http.StatusBadRequest,
		"sheet?format=pdf":                 http.StatusBadRequest,
		"sheet?incident=3,4&at=noon":       http.StatusBadRequest,
		"incidents?since=x":                http.StatusBadRequest,
		"incidents?format=html":            http.StatusBadRequest,
		"sheet?peer=nobody":                http.StatusNotFound,
		"sheet?link=7":                     http.StatusNotFound,
		"sheet?incident=":                  http.StatusNotFound,
		"sheet?incident=3,4&peer=nobody":   http.StatusNotFound,
		"sheet?incident=3,4&at=2020-01-01": http.StatusNotFound,
	} {
		wantIn(t, w.get(status, "api/v1/"+path), `"error":"`, `"hint":"`)
	}

	if page := w.get(http.StatusNotFound, "incident/%3Cb%3Ex"); strings.Contains(page, "<b>x") {
		t.Error("the key is not escaped")
	}
}

// TestUnusableFiles: a damaged file and one of a later format are set aside, and cost nothing else.
func TestUnusableFiles(t *testing.T) {
	dir := t.TempDir()
	w := newWorld(t, dir, begin)
	link := w.downtime("3,4", 10*time.Second)
	w.stop()

	bad := map[string]string{
		"incidents/damaged.json": `{"format":1,"incident":{"key`,
		"incidents/empty.json":   `{}`,
		"incidents/later.json":   `{"format":2,"incident":{"key":"1"}}`,
		"incidents/pairs.json":   `{"incident":{"key":"2","ended":"2026-01-01T00:00:00Z"},"final":true,"pairs":[{"step":0}]}`,
		"journal.json":           `[`,
	}
	for name, text := range bad {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	w.start()
	w.pass(10 * time.Second)
	wantIn(t, w.get(http.StatusOK, link), "was down for 10 s.")
	wantIn(t, w.get(http.StatusOK, "incident/2"), "no packet recording")

	for name, text := range bad {
		if kept, err := os.ReadFile(filepath.Join(dir, name+".old")); string(kept) != text {
			t.Errorf("%s was not set aside: %v", name, err)
		}
	}
}

// TestFailedWrite: what could not be written is reported, shown meanwhile, and written later.
func TestFailedWrite(t *testing.T) {
	dir := t.TempDir()
	obstacle := filepath.Join(dir, "incidents")
	if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	w := newWorld(t, dir, begin)
	link := w.downtime("3,4", 10*time.Second)
	wantIn(t, w.get(http.StatusOK, link), "was down for 10 s.")
	if len(w.state.Status().Failed) == 0 {
		t.Error("no failure is reported")
	}

	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Minute)
	if failed := w.state.Status().Failed; len(failed) > 0 {
		t.Errorf("still failed: %v", failed)
	}

	w.restart()
	wantIn(t, w.get(http.StatusOK, link), "was down for 10 s.")
}

var create = flag.Bool("create", false, "create testdata for a new format")

// TestFormat1: the files of format 1 open whole. Never rewrite them: add a folder for a new format.
func TestFormat1(t *testing.T) {
	const stored = "testdata/format1"

	if _, err := os.Stat(stored); *create && err != nil {
		w := newWorld(t, stored, begin)
		w.edit = func(r *checker.Report) {
			r.Paths[1].Routing.Usual = traced(begin, "198.51.100.1")
			r.Paths[1].Routing.Now = traced(begin.Add(75*time.Second), "198.51.100.2")
		}
		w.setup = month.Setup{Settings: map[string]string{"totem.token": "3000"}}
		w.downtime("3,4", 10*time.Second)
		w.setup = month.Setup{Settings: map[string]string{"totem.token": "5000"}}
		w.tasks = []proxmox.Task{{Load: proxmox.Backup, Start: begin, End: begin.Add(time.Minute)}}
		w.pass(10 * time.Second)
	}

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(stored)); err != nil {
		t.Fatal(err)
	}

	w := newWorld(t, dir, begin.Add(time.Hour))
	wantIn(t, w.get(http.StatusOK, "incident/3,4"), "was down for 10 s.", "14:01:10.00", "<td>200</td>", "198.51.100.1<", "1 new router")
	wantIn(t, w.get(http.StatusOK, "month"), "<code>totem.token</code> 3000 → <b>5000</b>", "The line between sites a and b is down")
	if jobs := ask[month.Month](w, "month").Jobs; len(jobs) != 1 || len(w.state.Status().Aside) > 0 {
		t.Errorf("jobs %v, set aside %v", jobs, w.state.Status().Aside)
	}
}

func FuzzParseTime(f *testing.F) {
	for _, text := range []string{"90m", "7d", "2026-11-18", "2026-11-18 14:00", "2026-11-18T14:00:00+01:00", "1795010400"} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		if at, err := archive.ParseTime(text, begin); err == nil && strings.HasSuffix(text, "d") && !at.Before(begin) {
			t.Errorf("%q is %v, which is not in the past", text, at)
		}
	})
}

// TestDowntimeIsAllPackets checks that no axis and no figure of a sheet makes a downtime look like a small loss.
func TestDowntimeIsAllPackets(t *testing.T) {
	w := newWorld(t, "", begin)
	w.cut(10 * time.Second)
	w.begin("3,4")
	w.pass(time.Minute)

	file := w.get(http.StatusOK, "api/v1/sheet?incident=last&format=html")
	wantIn(t, file, "<small>100 %</small>", "100 % packet loss in 1 outage of 10 s")
	for _, wrong := range []string{"<small>1.0 %</small>", "0 % packet loss outbound"} {
		if strings.Contains(file, wrong) {
			t.Errorf("the sheet of an outage contains %q", wrong)
		}
	}
}
