//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestMain(m *testing.M) {
	lab.Main()
	testscript.Main(m, map[string]func(){
		"quorumlab": func() {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
		},
	})
}

// TestScripts runs the command as a user would. Scripts that need a lab have the condition [lab].
func TestScripts(t *testing.T) {
	tier.RealTime(t)
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Condition: func(cond string) (bool, error) {
			if cond != "lab" {
				return false, errors.New("no such condition")
			}
			err := lab.Check()
			if err != nil && os.Getenv("CI") == "true" && os.Geteuid() == 0 {
				return false, err
			}
			return err == nil, nil
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){"wait-for": waitFor},
	})
}

// waitFor waits until a file holds a text. Another laboratory on this machine may take minutes.
func waitFor(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: wait-for file text")
	}
	for range 6000 {
		if b, err := os.ReadFile(ts.MkAbs(args[0])); err == nil && strings.Contains(string(b), args[1]) {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	ts.Fatalf("%s: no %q in ten minutes: %s", args[0], args[1], ts.ReadFile(args[0]))
}

func TestTracker(t *testing.T) {
	now := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	cut := checker.Incident{Key: "3,4", Severity: checker.Warning, Cause: incident.Cut, Title: format.TextOf("the line is down")}
	worse := cut
	worse.Severity = checker.Critical
	tr := tracker{node: "a1"}
	type reaction struct {
		Severity checker.Severity
		Text     string
	}
	steps := []struct {
		incidents []checker.Incident
		want      []reaction
	}{
		{nil, []reaction{{checker.OK, "agent responds"}}},
		{[]checker.Incident{cut}, []reaction{{checker.Warning, "the line is down"}}},
		{[]checker.Incident{cut}, nil},
		{[]checker.Incident{worse}, []reaction{{checker.Critical, "now critical, cut: the line is down"}}},
		{nil, []reaction{{checker.OK, "over: the line is down"}}},
	}
	for i, s := range steps {
		var got []reaction
		for _, e := range tr.step(now, &checker.Report{At: now, Incidents: s.incidents}) {
			got = append(got, reaction{e.Severity, e.Text})
		}
		if diff := cmp.Diff(s.want, got); diff != "" {
			t.Errorf("report %d: %s", i, diff)
		}
	}
	if got := tr.silent(now, errors.New("refused")); len(got) != 1 || got[0].Text != "agent does not respond: refused" {
		t.Errorf("silence: %+v", got)
	}
	if got := tr.silent(now, errors.New("refused")); got != nil {
		t.Errorf("silence is reported twice: %+v", got)
	}
}

func TestTableIsInOrder(t *testing.T) {
	var out bytes.Buffer
	t0 := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	tab := table{w: &out, t0: t0}
	names := map[uint32]string{1: "a1", 4: "b1"}
	split, ok := corosyncEntry(lab.Line{Node: "a1", At: t0.Add(7 * time.Second), Event: logs.NewMembership, Ring: "1.9", Left: []uint32{4}}, names)
	if !ok {
		t.Fatal("a split does not matter")
	}
	tab.add(split)
	tab.add(entry{At: t0.Add(time.Second), Node: "a1", Source: sourceWatch, Severity: checker.Critical, Code: "cut", Text: "site b is cut off"})
	tab.add(entry{At: t0, Source: sourceLab, Text: "a cut"})
	tab.flush(t0.Add(5 * time.Second))
	tab.flush(t0.Add(10 * time.Second))
	want := `   +0.000       ---- a cut ----
   +1.000  a1                                                CRITICAL cut: site b is cut off
   +7.000  a1   membership 1.9: LEFT b1
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
	if got := corosyncReaction(tab.done, t0); got != "new ring +7.000 (a1), SPLIT +7.000 (a1)" {
		t.Error(got)
	}
	if got := agentReaction(tab.done, t0); got != "CRITICAL in a report of +1.000 (a1: cut)" {
		t.Error(got)
	}
	if got := agentReaction(nil, t0); got != "reported nothing" {
		t.Error(got)
	}
}

func TestRunChecks(t *testing.T) {
	var out bytes.Buffer
	good := check{"x", true, func() (string, error) { return "there", nil }}
	bad := func(needed bool) check {
		return check{"y", needed, func() (string, error) { return "", errors.Join(errors.New("one"), errors.New("two")) }}
	}
	if err := runChecks(&out, []check{good, bad(false)}); err != nil {
		t.Error(err)
	}
	if err := runChecks(&out, []check{bad(true)}); err == nil {
		t.Error("a machine without what is needed is fit")
	}
	s := bufio.NewScanner(&out)
	for _, want := range []string{"ok    x: there", "warn  y: one; two", "FAIL  y: one; two"} {
		if !s.Scan() || s.Text() != want {
			t.Errorf("%q, want %q", s.Text(), want)
		}
	}
}
