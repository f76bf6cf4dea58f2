package heartbeat_test

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// beater adapts a Heart to the interface that the contract tests.
type beater struct{ *heartbeat.Heart }

func (beater) String() string { return "heartbeat" }

func (b beater) Notify(ctx context.Context, _ alerts.Notification) (string, error) {
	return "", b.Beat(ctx, "n1")
}

func TestContract(t *testing.T) {
	alertstest.HTTP(t, func(_ *testing.T, url string) alerts.Notifier {
		return beater{heartbeat.New(heartbeat.Config{URL: remote.Secret(url + "/" + alertstest.Secret), Timeout: time.Second})}
	})
}

// TestRun checks that the switch is called at each interval, but not while the agent cannot judge, and that the log has a line when the switch becomes unreachable and one when it is back.
func TestRun(t *testing.T) {
	var calls, judgements atomic.Int32
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.EscapedPath() != "/ping/n%201" {
			t.Errorf("path %s", r.URL.EscapedPath())
		}
		if n := calls.Add(1); n == 2 || n == 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	var log bytes.Buffer
	heartbeat.New(heartbeat.Config{URL: remote.Secret(server.URL + "/ping/{node}"), Every: time.Millisecond}).Run(ctx, func() string {
		switch n := judgements.Add(1); {
		case n == 10:
			cancel()
			return ""
		case n > 5:
			return ""
		}
		return "n 1"
	}, zerolog.New(&log))
	if calls.Load() != 5 {
		t.Errorf("%d calls, want 5", calls.Load())
	}
	if got := log.String(); strings.Count(got, "\n") != 2 || !strings.Contains(got, "answered 503") || !strings.Contains(got, "reached again") {
		t.Errorf("log:\n%s", got)
	}
}
