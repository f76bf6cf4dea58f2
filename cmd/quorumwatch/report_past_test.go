package main

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// servePast adds two agents to a mux: one below /past, and one without the pages about the past below /earlier. Both had a
// stall two days ago, and ten minutes ago a downtime of 12 s from a1 to b1.
func servePast(t *testing.T, mux *http.ServeMux) {
	now := time.Now()
	ended := func(key, title string, cause incident.Cause, ago time.Duration) checker.Incident {
		since := now.Add(-ago)
		return checker.Incident{
			Key: key, Title: format.TextOf(title), Fault: incident.Fault{Text: format.TextOf(title)},
			Cause: cause, Place: incident.Place{Side: []uint32{2}}, Worst: checker.Warning,
			Since: since, Opened: since, LastEvidence: since.Add(12 * time.Second), Ended: since.Add(2 * time.Minute), TokenLosses: 1,
		}
	}

	r := checkertest.Report(now, checkertest.Healthy, 2, 1)
	r.Past = []checker.Incident{
		ended("2", "the network between a1 and b1 was down", incident.Cut, 10*time.Minute),
		ended("2/host", "b1 stalled for up to 2 s", incident.Stall, 48*time.Hour),
	}

	out, back := &trace.Series{}, &trace.Series{}
	out.Append(12000, trace.Sample{State: trace.Arrived})
	out.Append(240, trace.Sample{State: trace.Lost})
	out.AppendTo(24000, trace.Sample{State: trace.Arrived})
	back.AppendTo(24000, trace.Sample{State: trace.Arrived})
	record := &trace.Trace{
		Start: now.Add(-20 * time.Minute), Slot: 50 * time.Millisecond,
		Paths: map[trace.Path]*trace.Series{{From: 1, To: 2}: out, {From: 2, To: 1}: back},
	}

	report := func() *checker.Report { return r }
	keeper := archive.New(archive.Config{
		Moves:  func() instants.Moves { return nil },
		Report: report, Record: func(context.Context) *trace.Trace { return record }, Points: history.New("").Points,
		Setup: func() month.Setup { return month.Setup{} }, Tasks: func() []proxmox.Task { return nil },
		Standby: func() bool { return false }, State: statedir.New("", nil),
	})

	steps := 0
	keeper.Run(t.Context(), func(context.Context, time.Duration) bool {
		steps++
		return steps == 1
	})

	renewed := func() *checker.Report {
		fresh := *r
		fresh.At = time.Now()
		return &fresh
	}

	earlier := web.New(web.Config{Report: renewed, History: history.New("")})
	present := http.NewServeMux()
	present.Handle("/", earlier)
	keeper.Routes(present)

	mux.Handle("/past/", http.StripPrefix("/past", present))
	mux.Handle("/earlier/", http.StripPrefix("/earlier", earlier))
}
