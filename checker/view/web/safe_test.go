package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

func askSafe(method string, r *checker.Report) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	New(Config{Report: func() *checker.Report { return r }}).ServeHTTP(w, httptest.NewRequest(method, "/safe", nil))

	return w
}

func TestSafeFollowsTheStanding(t *testing.T) {
	for _, state := range []checker.Safety{checker.SafetyUnknown, checker.Safe, checker.Recovering, checker.AtRisk, checker.NotSafe} {
		r := checkertest.Report(time.Now(), checkertest.Healthy, 5, 2)
		r.Standing.State = state

		want := http.StatusServiceUnavailable
		if state == checker.Safe {
			want = http.StatusOK
		}

		w := askSafe(http.MethodGet, r)
		text := w.Body.String()
		if w.Code != want || askSafe(http.MethodHead, r).Code != want {
			t.Errorf("%v: status %d, want %d", state, w.Code, want)
		}
		if !strings.HasPrefix(text, view.NewHeadline(r).Title()) || strings.Count(text, "\n") != 1 {
			t.Errorf("%v: %q is not the headline in one line", state, text)
		}

		// The examples for Home Assistant and Zabbix rely on the first word.
		if strings.HasPrefix(text, "Safe") != (state == checker.Safe) {
			t.Errorf("%v: %q", state, text)
		}
	}
}

func TestSafeNeedsEvidence(t *testing.T) {
	healthy := func(change func(*checker.Report)) *checker.Report {
		r := checkertest.Report(time.Now(), checkertest.Healthy, 5, 2)
		change(r)

		return r
	}

	for name, r := range map[string]*checker.Report{
		"no report":   nil,
		"empty":       {},
		"old":         healthy(func(r *checker.Report) { r.At = r.At.Add(-6 * time.Second) }),
		"ahead":       healthy(func(r *checker.Report) { r.At = r.At.Add(time.Hour) }),
		"no standing": healthy(func(r *checker.Report) { r.Standing = nil }),
		"newer":       healthy(func(r *checker.Report) { r.Schema++ }),
	} {
		if w := askSafe(http.MethodGet, r); w.Code != http.StatusServiceUnavailable || !strings.HasPrefix(w.Body.String(), "Unknown. ") {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}
