package agent

import (
	"context"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
)

// expired is a receiver whose token has expired.
type expired struct{}

func (expired) String() string { return "webhook pager" }

func (expired) Notify(context.Context, alerts.Notification) (string, error) {
	return "", errors.New("answered 401 Unauthorized")
}

// TestMetricsOfReceivers: failed notifications appear in the metrics, even before the first Report.
func TestMetricsOfReceivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := New(Config{Settings: Settings{Receivers: []alerts.Config{{Notifier: expired{}, Log: zerolog.Nop()}}}, Log: zerolog.Nop()})
		r := a.notifier.receivers.Load().all[0]
		if d := cmp.Diff([]string{
			`quorumwatch_notification_retries_total{receiver="webhook pager"} 0`,
			`quorumwatch_notifications_pending{receiver="webhook pager"} 0`,
			`quorumwatch_notifications_total{receiver="webhook pager",result="delivered"} 0`,
			`quorumwatch_notifications_total{receiver="webhook pager",result="failed"} 0`,
			`quorumwatch_notifications_total{receiver="webhook pager",result="handed_over"} 0`,
		}, notificationSeries(t, a)); d != "" {
			t.Errorf("before (-want +got):\n%s", d)
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { r.Run(ctx); close(ended) }()
		rep := listed(&checker.Report{Incidents: []checker.Incident{{Key: "3", Severity: checker.Critical, Worst: checker.Critical}}})
		for range 5 {
			r.Update(alerts.Input{Report: rep})
			time.Sleep(time.Second)
		}
		got := strings.Join(notificationSeries(t, a), "\n")
		for _, want := range []string{`pending{receiver="webhook pager"} 1`, `result="failed"} 2`, `retries_total{receiver="webhook pager"} 2`} {
			if !strings.Contains(got, want) {
				t.Errorf("after: no %s in\n%s", want, got)
			}
		}
		cancel()
		<-ended
	})
}

// notificationSeries scrapes the agent.
func notificationSeries(t *testing.T, a *Agent) (series []string) {
	t.Helper()
	w := httptest.NewRecorder()
	a.Handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	for line := range strings.Lines(w.Body.String()) {
		if strings.HasPrefix(line, "quorumwatch_notification") {
			series = append(series, strings.TrimSpace(line))
		}
	}
	return series
}
