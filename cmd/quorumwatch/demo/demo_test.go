package demo

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestStory compares the reports of the node that is shown with the script, in the time of a bubble.
func TestStory(t *testing.T) {
	tier.Long(t)

	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		d, err := New(Config{Software: "test"})
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		ended := make(chan error, 1)
		shown := make(chan error, 1)
		go func() { ended <- d.Run(ctx) }()
		go func() { shown <- top.Lines(ctx, top.Source{Report: d.Report, Caption: d.Caption}, &out) }()
		for _, step := range []struct {
			at   time.Duration
			want checker.Severity
			code string
		}{
			{19 * time.Second, checker.OK, ""},
			{44 * time.Second, checker.Warning, "@0"},
			{60 * time.Second, checker.Warning, "3,4@0"}, // one lost token does not page
			{119 * time.Second, checker.Warning, "3,4@1"},
			{125 * time.Second, checker.Critical, "3,4"},
			{135 * time.Second, checker.Critical, "3,4"},
		} {
			time.Sleep(step.at - time.Since(d.cluster.Start))
			r := d.Report()
			if max(r.Severity, checker.Info) != max(step.want, checker.Info) || step.code != "" && !strings.Contains(codes(r), step.code) {
				t.Errorf("at %v: %s (%s), want %s with %s", step.at, r.Severity, codes(r), step.want, step.code)
			}
		}
		if r := d.Report(); len(r.Corosync.Members) != 3 || r.Outcome == nil || !r.Outcome.Happened {
			t.Errorf("after 15 s of a cut the members are %v, outcome %+v", r.Corosync.Members, r.Outcome)
		}
		o, fences := d.Report().Outcome, codes(d.Report())
		if o == nil || o.ResetCost == nil || len(o.ResetCost.Resets) != 2 || o.ResetCost.Guests != 14 || o.ResetCost.Restarts != 10 || o.ResetCost.Stuck != 0 {
			t.Errorf("the consequences of the cut are %+v", o)
		}
		if left := o.ResetCost.In.Likely.Duration(); !strings.Contains(fences, checker.CodeFence) || left < 40*time.Second || left > 60*time.Second {
			t.Errorf("15 s after the cut: %s, reset in %v", fences, left)
		}
		cancel()
		if err := errors.Join(<-ended, <-shown); err != nil {
			t.Error(err)
		}
		for _, want := range []string{"-------- site b's first link fails", "critical", "site b", "b1 and b2 will be fenced: 14 guests will go down", "HA will restart 10 guests"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the lines lack %q:\n%s", want, out.String())
			}
		}
	})
}

func codes(r *checker.Report) string {
	var list []string
	for _, i := range r.Incidents {
		list = append(list, i.Place.Key())
	}
	for _, f := range r.Findings {
		list = append(list, f.Code)
	}
	return strings.Join(list, " ")
}

// TestScript: scenes follow each other without a hole, and the lap begins again.
func TestScript(t *testing.T) {
	for _, since := range []time.Duration{0, 20 * time.Second, lap - 1, lap, lap + 50*time.Second} {
		s, next := scenes().at(since)
		if s.text == "" || next <= since || next-since > lap {
			t.Errorf("at %v: scene %q, next at %v", since, s.text, next)
		}
	}
	first, _ := scenes().at(0)
	again, _ := scenes().at(lap)
	if first.text != again.text {
		t.Errorf("the second lap begins with %q, the first with %q", again.text, first.text)
	}
}

func TestUnknownNode(t *testing.T) {
	if _, err := New(Config{Node: "z1"}); err == nil || !strings.Contains(err.Error(), "b2") {
		t.Errorf("error %v does not name the nodes there are", err)
	}
}
