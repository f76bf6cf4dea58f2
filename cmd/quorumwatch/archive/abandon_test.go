package archive_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
)

// TestAbandoned checks that a request reads no more of the history once its client has hung up.
func TestAbandoned(t *testing.T) {
	for _, path := range []string{"/month", "/api/v1/month", "/sheet?since=30d"} {
		w := newWorld(t, t.TempDir(), time.Date(2026, 11, 18, 14, 0, 0, 0, time.UTC))
		w.pass(time.Minute)

		ctx, hangUp := context.WithCancel(t.Context())
		read := map[history.Series]bool{}
		w.points = func(s history.Series, _ time.Time) (history.Point, bool) {
			read[s] = true
			hangUp()
			return history.Point{}, true
		}

		w.mux.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
		if len(read) != 1 {
			t.Errorf("%s: %d series were read, want only the one during which the client hung up", path, len(read))
		}
	}
}
