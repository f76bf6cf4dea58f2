package main

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// linkDown makes the report of anAgent say that link 0 to node c has just failed.
func linkDown(r *checker.Report) {
	r.Cluster.Name = "c"
	for id, name := range []string{"a", "b", "c"} {
		r.Cluster.Nodes = append(r.Cluster.Nodes, checker.Node{ID: uint32(id + 1), Name: name})
	}

	down := []whatif.Pairs{{Link: 0, Node: 3, Peers: []uint32{1, 2}}}
	r.Standing = &checker.ClusterStatus{State: checker.AtRisk, Present: &whatif.Present{Down: down}}
}

// cutLink0 ends the record of anAgent with half a minute in which link 0 to node c loses everything.
func cutLink0(x *trace.Trace) {
	for path, s := range x.Paths {
		sample := trace.Sample{State: trace.Arrived, Delay: 100 * time.Microsecond}
		if path.Link == 0 && (path.From == 3 || path.To == 3) {
			sample = trace.Sample{State: trace.Lost}
		}
		s.Append(x.SlotOf(30*time.Second), sample)
	}
}

func limitNamed(r *whatif.Report, name string) whatif.Limit {
	return r.Check.Limits[slices.IndexFunc(r.Check.Limits, func(l whatif.Limit) bool { return l.Name == name })]
}

// TestCheckFromPresentState has a record without a fault, and an agent that says that a link is down now.
func TestCheckFromPresentState(t *testing.T) {
	url := anAgent(t, 0, linkDown)

	effectOfLink1 := func(r *whatif.Report) whatif.Failure {
		failures := r.Last().Failures
		return failures[slices.IndexFunc(failures, func(f whatif.Failure) bool { return f.Name == "link 1" })]
	}

	now := answerTo(t, "check", "--agent", url)
	if now.Answer != whatif.Change || limitNamed(now, whatif.LimitLinks).Status == whatif.Pass || !effectOfLink1(now).Worse {
		t.Errorf("%s: %s\n%+v\n%+v", now.Answer, now.Text, limitNamed(now, whatif.LimitLinks), effectOfLink1(now))
	}

	healthy := answerTo(t, "check", "--agent", url, "--healthy")
	if healthy.Answer != whatif.Good || effectOfLink1(healthy).Worse {
		t.Errorf("with --healthy: %s: %s", healthy.Answer, healthy.Text)
	}

	status, short, _ := runCommand(t, "check", "--agent", url, "--columns", "80")
	isShort := strings.Count(short, "\n") < 24 && !strings.Contains(short, "SINGLE FAILURES")
	if status != 1 || !isShort || !strings.Contains(short, "\n  1.      repair this first: link 0 is down") || strings.Count(short, "is down") != 1 {
		t.Errorf("status %d\n%s", status, short)
	}

	if status, long, _ := runCommand(t, "check", "--agent", url, "--all"); status != 1 || !strings.Contains(long, "SINGLE FAILURES") {
		t.Errorf("with --all: status %d\n%s", status, long)
	}
}

// TestCheckMTUOfDeadPath has full-size probes that pass on one path, and a path on which nothing passes.
func TestCheckMTUOfDeadPath(t *testing.T) {
	url := anAgentWith(t, 0, cutLink0, func(r *checker.Report) {
		remote := netip.MustParseAddr("203.0.113.2")
		r.Paths = []checker.Path{
			{Peer: checker.NodeRef{ID: 2}, Remote: remote, Full: checker.FullSize{Bytes: 1472, Sent: 20, Received: 20}},
			{Peer: checker.NodeRef{ID: 3}, Remote: remote.Next(), Full: checker.FullSize{Bytes: 1472, Sent: 20}},
		}
		linkDown(r)
	})

	r := answerTo(t, "check", "--agent", url)
	if l := limitNamed(r, whatif.LimitMTU); l.Status != whatif.NotKnown || !strings.Contains(l.Text, "link 0 to c") {
		t.Errorf("%+v", l)
	}
	if l := limitNamed(r, whatif.LimitLoss); !strings.HasPrefix(l.Cure, "repair link 0, which is down") {
		t.Errorf("%+v", l)
	}
}

// TestLongMeasurementIsSaved checks that the whole answer of a long measurement is in the file that the summary names.
func TestLongMeasurementIsSaved(t *testing.T) {
	url := anAgent(t, 0, linkDown)
	t.Setenv("TMPDIR", t.TempDir())

	r := answerTo(t, "check", "--agent", url)
	more := (&checkFlags{length: time.Hour}).whereIsMore(&question{process: &process{}}, r)
	text, err := os.ReadFile(strings.TrimPrefix(more, "the full report is in "))
	if err != nil || !strings.Contains(string(text), "SINGLE FAILURES") {
		t.Errorf("%s: %v\n%s", more, err, text)
	}
}
