package client_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/client"
)

// startAgent starts a stand-in for the agent of a healthy cluster.
func startAgent() *httptest.Server { return httptest.NewServer(agentWith(checkertest.Healthy, 0, 0)) }

// agentWith answers as an agent whose clock is ahead by skew, and whose report has an age.
func agentWith(state checkertest.State, skew, age time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now := time.Now().Add(skew)
		report := checkertest.Report(now.Add(-age), state, 5, 2)

		var answer any = report
		if r.URL.Path == "/api/v1/incidents" {
			answer = map[string][]checker.Incident{"open": report.Incidents, "past": {{Key: r.URL.Query().Get("since")}}}
		}

		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
		_ = json.NewEncoder(w).Encode(answer) // The client reports a failure.
	})
}

func newClient(t *testing.T, address string, httpClient *http.Client) *client.Client {
	t.Helper()

	c, err := client.New(address, httpClient)
	if err != nil {
		t.Fatal(err)
	}

	return c
}

func TestAgeComesFromTheAgentsClock(t *testing.T) {
	for _, skew := range []time.Duration{-time.Hour, 0, time.Hour} {
		for _, age := range []time.Duration{0, time.Hour, -time.Hour} {
			s := httptest.NewServer(agentWith(checkertest.Healthy, skew, age))
			t.Cleanup(s.Close)

			r, err := newClient(t, s.URL, nil).Report(t.Context())
			if err != nil || r.Outdated() != (age != 0) || (r.Age-age).Abs() > 3*time.Second {
				t.Errorf("skew %v, age %v: got %v, %v", skew, age, r.Age, err)
			}
		}
	}
}

// bearer adds a token to each request.
type bearer struct{ next http.RoundTripper }

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer secret")

	return b.next.RoundTrip(r)
}

func TestTLSAndLogin(t *testing.T) {
	stranger := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another server got the token") }))
	defer stranger.Close()

	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer secret":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/moved/api/v1/report":
			http.Redirect(w, r, stranger.URL, http.StatusFound)
		default:
			agentWith(checkertest.Degraded, 0, 0).ServeHTTP(w, r)
		}
	}))
	defer s.Close()

	withToken := &http.Client{Transport: bearer{s.Client().Transport}}
	since := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

	open, past, err := newClient(t, s.URL, withToken).Incidents(t.Context(), since)
	if err != nil || len(open) == 0 || len(past) != 1 || past[0].Key != "2026-03-01T12:00:00Z" {
		t.Errorf("%d open, past %v: %v", len(open), past, err)
	}

	for name, c := range map[string]*client.Client{
		"without the CA":    newClient(t, s.URL, nil),
		"without the token": newClient(t, s.URL, s.Client()),
		"with a redirect":   newClient(t, s.URL+"/moved", withToken),
	} {
		if _, err := c.Report(t.Context()); err == nil {
			t.Errorf("%s there is a report", name)
		}
	}
}
