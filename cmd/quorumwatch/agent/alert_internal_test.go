package agent

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/alerting"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// sentMessages is a receiver that records the reasons of messages.
type sentMessages struct {
	mu  sync.Mutex
	got []string
}

func (*sentMessages) String() string { return "webhook pager" }

func (s *sentMessages) Notify(_ context.Context, n alerts.Notification) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.got = append(s.got, n.Reason.String())
	return "", nil
}

// listed adds the alerts to the Report of a cluster that is in no danger.
func listed(r *checker.Report) *checker.Report {
	r.Alerts = alerting.List(r, &outage.Danger{Settled: true}, nil)
	return r
}

// TestSecondAgentTakesOver checks that the second agent on a node does not repeat what the first one sent before it ended.
func TestSecondAgentTakesOver(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var pager sentMessages
		begin := time.Now()
		start := func(second bool) (a *Agent, stop func()) {
			a = New(Config{StateDir: dir, Log: zerolog.Nop(), Settings: Settings{Receivers: []alerts.Config{{Notifier: &pager, SendResolved: true}}}})
			a.judge.role.standby.Store(second)
			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = a.notifier.run(ctx, unchecked()) })
			return a, func() { cancel(); running.Wait() }
		}
		run := func(agents ...*Agent) {
			for range 40 {
				time.Sleep(250 * time.Millisecond)
				for _, a := range agents {
					a.reports.publish(listed(&checker.Report{At: time.Now(), Node: checker.NodeRef{ID: 1, Name: "a1"}, Incidents: []checker.Incident{{
						Key: "2", Place: incident.Place{Side: []uint32{2}, Link: incident.AllLinks}, Cause: incident.Cut, Severity: checker.Critical, Worst: checker.Critical,
						Since: begin, Opened: begin, LastEvidence: time.Now(), Paged: time.Now(),
					}}}), nil)
				}
			}
		}
		second, stopSecond := start(true)
		first, stopFirst := start(false)
		run(first, second)
		stopFirst()
		second.judge.role.standby.Store(false)
		run(second)
		stopSecond()
		if want := []string{"new"}; !slices.Equal(pager.got, want) {
			t.Errorf("messages %q, want %q", pager.got, want)
		}
	})
}
