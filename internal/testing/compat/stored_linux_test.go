package compat

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestStored: the files that a release wrote, in testdata/RELEASE/stored, still have the content in stored.txt.
func TestStored(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	for _, r := range releases(t) {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()

			want := readLines(t, r.file("stored.txt"))
			if diff := cmp.Diff(want, openStored(t, r.file("stored"))); diff != "" {
				t.Errorf("(-stored +read today):\n%s", diff)
			}
		})
	}
}

// reading opens copies of stored files with today's program, and notes what it finds.
type reading struct {
	*node
	program string
	written time.Time // The files are not younger than this.
	lines   []string
}

// openStored returns the content of the files in a folder, in lines.
func openStored(t *testing.T, dir string) []string {
	r := &reading{node: newCluster(t, dir).nodes[0], program: build(t, root)}
	if err := r.written.UnmarshalText(bytes.TrimSpace(readFile(t, r.file("written")))); err != nil {
		t.Fatal(err)
	}

	// The agent comes last, because it rewrites the files of its folder.
	for _, kind := range []struct {
		pattern string
		read    func(name string)
	}{
		{"*.yaml", r.configuration},
		{"*.trace", r.trace},
		{"state/*.trace", r.trace},
		{"state/traces/*.trace", r.trace},
		{"check.json", r.savedAnswer},
		{"soak.json.gz", r.soak},
		{"redacted.json", r.redactedIncident},
		{"hub.db", r.hub},
		{"state/history.db", r.history},
		{"state/incidents.json", r.agent},
	} {
		for _, name := range r.glob(kind.pattern) {
			kind.read(name)
		}
	}
	return r.lines
}

func (r *reading) note(name, format string, args ...any) {
	r.lines = append(r.lines, strings.TrimSpace(name+": "+fmt.Sprintf(format, args...)))
}

func (r *reading) glob(pattern string) []string {
	names, err := fs.Glob(os.DirFS(r.dir), pattern)
	if err != nil {
		r.t.Fatal(err)
	}
	return names
}

func (r *reading) configuration(name string) {
	check := r.run(r.program, "config", "check", name)
	r.note(name, "config check has status %d %s", check.status, strings.ReplaceAll(check.stderr, "\n", " "))
}

func (r *reading) trace(name string) {
	t, err := trace.Decode(bytes.NewReader(readFile(r.t, r.file(name))))
	if err != nil {
		r.note(name, "%v", err)
		return
	}

	content := sha256.New()
	content.Write(t.Config)
	for _, n := range t.Nodes {
		fmt.Fprintln(content, n.ID, n.Name, n.Site, n.Guests)
	}
	for _, m := range t.Marks {
		fmt.Fprintln(content, m.At, m.Node, m.Kind, m.Text)
	}

	first, next := t.Span()
	for _, path := range slices.SortedFunc(maps.Keys(t.Paths), trace.Path.Compare) {
		for s := range t.Paths[path].Between(first, next) {
			fmt.Fprintln(content, path.From, path.To, path.Link, s.From, s.Until, int(s.State), s.Delay)
		}
	}

	answers := r.run(r.program, "replay", name, "--passes", "1").status != int(whatif.Unknown)
	r.note(name, "by node %d, %v from %s, %d paths, %d marks, content %.8x, replay answers: %t",
		t.Author, t.At(next-first), t.Start.UTC().Format(time.RFC3339), len(t.Paths), len(t.Marks), content.Sum(nil), answers)
}

func (r *reading) savedAnswer(name string) {
	diff := r.run(r.program, "check", "diff", name, name)
	measured := regexp.MustCompile(`\d+ probes`).FindString(diff.stdout)
	r.note(name, "check diff has status %d and reads %s%s", diff.status, measured, diff.stderr)
}

func (r *reading) redactedIncident(name string) {
	f, t, err := feedback.Decode(bytes.NewReader(readFile(r.t, r.file(name))))
	if err != nil {
		r.note(name, "%v", err)
		return
	}

	r.note(name, "by node %d, %d versions of corosync.conf, %d paths", f.Node, len(f.Corosync), len(t.Paths))
	r.noteMessages(name, f.Messages)
}

func (r *reading) noteMessages(name string, messages []feedback.Message) {
	for _, m := range messages {
		if m.At.Before(r.written) {
			r.note(name, "message at %s about %s", m.At.UTC().Format(time.RFC3339Nano), m.Key)
		}
	}
}

// soakCommand makes, or reads, a soak of four seconds.
var soakCommand = strings.Fields(
	"check --json --soak 4s --state soak.json.gz --config corosync.conf --peer new=127.0.0.1 --open")

func (r *reading) soak(name string) {
	check := r.run(r.program, soakCommand...)
	if check.stdout == "" {
		r.note(name, "%s", check.stderr)
		return
	}

	for _, p := range decode[whatif.Report](r.t, check.stdout).Check.Paths {
		r.note(name, "%d of %d probes and %d full-size ones came back from %s", p.Received, p.Sent, p.Full.Received, p.Peer)
	}
}

// history opens a copy at the time when it was written, because an agent does not show old points in full.
func (r *reading) history(name string) {
	file := filepath.Join(r.t.TempDir(), "history.db")
	writeFile(r.t, file, string(readFile(r.t, r.file(name))))

	h := history.New(file)
	defer h.Close()
	if err := h.Write(r.written); err != nil {
		r.note(name, "%v", err)
	}

	for _, peer := range []uint32{0, 2, 3} {
		for _, last := range []time.Duration{time.Hour, history.MaxAge} {
			points, err := h.Points(history.Series{Peer: peer}, r.written.Add(-last), r.written, last/240)
			if err != nil {
				r.note(name, "%v", err)
			}

			content := sha256.New()
			for _, p := range points {
				fmt.Fprintln(content, p.At.Unix(), p.Length, p.WorstGap, p.Sent, p.Lost, p.LostForward, p.LostBackward,
					p.Least, p.Median, p.P99, p.Most, p.Token, p.HighestGap, p.TokenLosses, p.Quorum)
			}
			r.note(name, "peer %d, last %v: %d points, content %.8x", peer, last, len(points), content.Sum(nil))
		}
	}
}

// agent starts an agent on the stored state_dir.
func (r *reading) agent(name string) {
	before := r.glob("state/*")
	r.startAgent(r.program)

	// Another task loads the routes, so the first report may lack them.
	var report *checker.Report
	r.await("the agent has its paths and routes", func() bool {
		report = r.report()
		hasRoute := func(p checker.Path) bool { return len(p.Routing.Usual.Hops) > 0 }

		return len(report.Paths) > 0 && (!slices.Contains(before, "state/routes.json") || slices.ContainsFunc(report.Paths, hasRoute))
	})
	if slices.Contains(before, "state/messages.json") {
		r.noteMessages("state/messages.json", decode[feedback.File](r.t, r.must(r.program, "incidents", "3", "--redact")).Messages)
	}
	for line := range strings.Lines(r.must(r.program, "silence", "--state-dir", r.stateDir)) {
		if strings.Contains(line, "ticket-4711") {
			r.note(name, "silence lists the acknowledgement of %s", strings.Fields(line)[0])
		}
	}
	for _, x := range decode[migrate.Facts](r.t, r.get(agentURL+"/api/v1/migration").body).Rehearsals {
		r.note("state/rehearsals.json", "from %s to %s, %v did no harm, and more delayed the links %v",
			x.Source, x.Target, x.Rate, x.Delayed)
	}
	r.stop()

	for _, receiver := range failedReceivers(report) {
		r.note("state/deliveries.json", "the last message to %s has failed", receiver)
	}

	// An incident that was open may have ended by now, or go on, so only its beginning is compared.
	var incidents []string
	for _, i := range slices.Concat(report.Incidents, report.Past) {
		if i.Since.After(r.written) {
			continue
		}

		line := fmt.Sprintf("incident %s since %s", i.Key, i.Since.UTC().Format(time.RFC3339Nano))
		if ended := !i.Ended.IsZero() && i.Ended.Before(r.written) && i.Worst.String() == "critical"; ended {
			line += fmt.Sprintf(", %v for %v, %d events: %s", i.Cause, i.Ended.Sub(i.Since), len(i.Timeline), i.Title)
		}
		incidents = append(incidents, line)
	}
	for _, line := range slices.Sorted(slices.Values(incidents)) {
		r.note(name, "%s", line)
	}

	for _, p := range report.Paths {
		if route := p.Routing.Usual; len(route.Hops) > 0 && route.At.Before(r.written) {
			r.note("state/routes.json", "%d hops to %v", len(route.Hops), route.To)
		}
	}

	// A receiver's file that was lost would begin now.
	for _, told := range r.glob("state/told-*.json") {
		r.note(told, "begun %s", decode[struct{ Begun string }](r.t, string(readFile(r.t, r.file(told)))).Begun)
	}
	for _, stored := range before {
		for _, aside := range r.glob(stored + ".*") {
			r.note(stored, "was set aside as %s", aside)
		}
	}
}

func failedReceivers(r *checker.Report) (names []string) {
	for _, f := range r.Findings {
		if f.Code == checker.CodeDeliveryFailed {
			names = append(names, f.Subject)
		}
	}
	return names
}

const (
	hubURL      = "http://127.0.0.1:8413"
	hubPassword = "correct-horse-9" // of alice, in the stored databases
)

func (h *host) signIn() response {
	return h.postForm("/login", "name=alice&password="+hubPassword)
}

func (h *host) postForm(path, form string, headers ...string) response {
	return h.request(http.MethodPost, hubURL+path, form, append(headers, "Content-Type", "application/x-www-form-urlencoded")...)
}

// bearer returns the header for the key in a file.
func (h *host) bearer(name string) []string {
	return []string{"Authorization", "Bearer " + strings.TrimSpace(string(readFile(h.t, h.file(name))))}
}

func (r *reading) hub(name string) {
	stop := r.serve(hubURL, r.program, "hub", "--keep", "876000h")
	defer stop()

	r.note(name, "signing in has status %d", r.signIn().status)

	uploaded := string(readFile(r.t, r.file("report.json")))
	reader := r.bearer("hub-read.key")
	found := decode[struct {
		Reports []struct{ ID, Owner, Audience, Title string }
	}](r.t, r.get(hubURL+"/api/v1/reports?q=cluster:rec+10.77.0.0/24", reader...).body)

	for _, report := range found.Reports {
		page := hubURL + "/reports/" + report.ID
		download := r.get(hubURL+"/api/v1/reports/"+report.ID, reader...).body

		r.note(name, "report %s of %s, %s: %s", report.ID, report.Owner, report.Audience, report.Title)
		r.note(name, "its page has status %d, without a key %d", r.get(page, reader...).status, r.get(page).status)
		r.note(name, "its download is report.json: %t", download == uploaded)
	}

	upload := r.request(http.MethodPost, hubURL+"/api/v1/reports", uploaded, r.bearer("hub-upload.key")...)
	r.note("report.json", "uploading has status %d", upload.status)
}
