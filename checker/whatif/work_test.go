package whatif

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func (w world) question(t *testing.T, record *trace.Trace) Input {
	t.Helper()
	c, err := ReadCluster("corosync.conf", w.conf(), SitesOf(record), record.Libknet)
	if err != nil {
		t.Fatal(err)
	}
	return Input{Cluster: c, Trace: record}
}

func mustJudge(t *testing.T, in Input) *Report {
	t.Helper()
	r, err := Judge(in)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func hasNote(r *Report, text string) bool {
	return slices.ContainsFunc(r.Notes, func(note string) bool { return strings.Contains(note, text) })
}

// TestOrderOfPieces runs all pieces backwards, and also those whose results are not taken.
func TestOrderOfPieces(t *testing.T) {
	w := world{sites: []int{2, 2}, links: 2, totem: proxmoxNow, length: 3 * time.Minute, loss: []float64{0.15, 0.15}}
	in := w.question(t, w.record())
	in.Propose, in.Runs = true, 6
	want := mustJudge(t, in)

	pieces := 0
	in.Parallel = func(n int, piece func(int) func() bool) {
		takes := make([]func() bool, n)
		for i := n - 1; i >= 0; i-- {
			takes[i] = piece(i)
			pieces++
		}
		for i := 0; i < n && takes[i](); i++ {
		}
	}
	if got := mustJudge(t, in); got.String() != want.String() || pieces <= in.Runs || want.Last().Ring.Lost == 0 {
		t.Errorf("%d pieces give\n%s\nwant\n%s", pieces, got, want)
	}
}

// restless returns a record in which one path loses a probe every 20 s, and the last node is cut off for a minute from cutAt
// on, unless that is zero.
func restless(w world, length, cutAt time.Duration) *trace.Trace {
	t := w.record()
	arrived, lost := trace.Sample{State: trace.Arrived, Delay: 200 * time.Microsecond}, trace.Sample{State: trace.Lost}
	for p, s := range t.Paths {
		for at := time.Duration(0); p.From == 1 && p.To == 3 && at < length; at += 20 * time.Second {
			s.AppendTo(t.SlotOf(at), arrived)
			s.Append(1, lost)
		}
		if cutAt > 0 && int(max(p.From, p.To)) == w.nodes() {
			s.AppendTo(t.SlotOf(cutAt), arrived)
			s.Append(t.SlotOf(time.Minute), lost)
		}
		s.AppendTo(t.SlotOf(length), arrived)
	}
	return t
}

// TestSampleIsNotGood asks about records of which one run of 16 nodes simulates only three minutes in the middle.
func TestSampleIsNotGood(t *testing.T) {
	w := world{sites: []int{16}, links: 1, totem: proxmoxNow}

	for _, tt := range []struct {
		name          string
		length, cutAt time.Duration
		want          Answer
	}{
		{"the rest is harmless", 9 * time.Minute, 0, Good},
		{"the rest costs the token", 9 * time.Minute, time.Minute, Bad},
		{"the rest is too long", 48 * time.Hour, 0, Unknown},
	} {
		in := w.question(t, restless(w, tt.length, tt.cutAt))
		in.Runs = 1

		if r := mustJudge(t, in); r.Answer != tt.want || hasNote(r, "covered only") != (tt.want == Unknown) {
			t.Errorf("%s: got %s, %s, with the notes %q; want %s", tt.name, r.Answer, r.Text, r.Notes, tt.want)
		}
	}
}

// TestReformingIsLimited simulates a large ring that hardly ever forms.
func TestReformingIsLimited(t *testing.T) {
	tier.Nightly(t)

	w := world{sites: []int{32}, links: 1, totem: proxmoxNow, length: 10 * time.Minute, local: 0.1}
	r := mustJudge(t, w.question(t, w.record()))

	if ring := r.Last().Ring; r.Answer != Bad || !hasNote(r, "ended early") || ring.Lost == 0 || ring.Losses.PerHour < 1 || ring.Broken < 0.3 || ring.Broken > 1 {
		t.Errorf("got %s with the notes %q and %+v", r.Answer, r.Notes, ring)
	}
}

func TestUnfinishedSearch(t *testing.T) {
	w := world{sites: []int{2, 1}, links: 2, totem: proxmoxNow, length: 3 * time.Minute, loss: []float64{0.2, 0.2}}
	in := w.question(t, w.record())
	in.Propose, in.Runs, in.Cure = true, 4, func() *incident.Mitigation { return Unfinished }

	if r := mustJudge(t, in); r.Answer != Bad || !hasNote(r, searchShortened) || !strings.Contains(r.Text, "none of the tested settings") {
		t.Errorf("got %s, %s, with the notes %q", r.Answer, r.Text, r.Notes)
	}
}

// TestCheckpointWithinRun ends a question whose only simulation is one long run.
func TestCheckpointWithinRun(t *testing.T) {
	w := world{sites: []int{16}, links: 1, totem: proxmoxNow}
	in := w.question(t, restless(w, time.Hour, 0))

	enough, calls := errors.New("enough"), 0
	in.Checkpoint = func() error {
		if calls++; calls > 5 {
			return enough
		}
		return nil
	}
	if _, err := Judge(in); !errors.Is(err, enough) {
		t.Errorf("got %v after %d checkpoints", err, calls)
	}
}
