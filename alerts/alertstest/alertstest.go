// Package alertstest contains the tests that every receiver of alerts must pass, and notifications for tests.
package alertstest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Secret must not appear in any error, name or log of a receiver.
const Secret = "s3cr3t-t0ken"

// Accepted is the answer of a service that accepts a message, with the fields that services with threads return.
const Accepted = `{"ok": true, "ts": "1765981022.000100", "result": {"message_id": 42}}`

// Receiver returns a receiver that connects to the server at url, uses Secret for all its secrets, and has a timeout of
// one second.
type Receiver func(t *testing.T, url string) alerts.Notifier

// HTTP tests the rules for all HTTP receivers: which answers are errors, that no error contains a secret, and that
// calls respect their timeout.
func HTTP(t *testing.T, newReceiver Receiver) {
	t.Run("answers", func(t *testing.T) { answers(t, newReceiver) })
	t.Run("network", func(t *testing.T) { network(t, newReceiver) })
	t.Run("redirect", func(t *testing.T) { redirect(t, newReceiver) })
	t.Run("hanging", func(t *testing.T) { hanging(t, newReceiver) })
}

func answers(t *testing.T, newReceiver Receiver) {
	for _, status := range []int{200, 201, 202, 400, 401, 403, 404, 408, 410, 422, 429, 500, 502, 503, 504} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(status)
			switch {
			case status >= 300: // a receiver may repeat the request, which must not appear in a log
				_, _ = w.Write([]byte(`{"ok": false, "error": "` + Secret + `", "description": "` + Secret + `"}`))
			default:
				_, _ = w.Write([]byte(Accepted))
			}
		}))
		n := newReceiver(t, server.URL)
		_, err := n.Notify(t.Context(), Firing())
		if (err != nil) != (status >= 300) {
			t.Errorf("status %d: error %v", status, err)
		}
		noSecret(t, n, err)
		server.Close()
	}
}

func network(t *testing.T, newReceiver Receiver) {
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close() // the port is now closed
	n := newReceiver(t, server.URL)
	_, err := n.Notify(t.Context(), Firing())
	if err == nil {
		t.Error("closed port: no error")
	}
	noSecret(t, n, err)
}

func redirect(t *testing.T, newReceiver Receiver) {
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the receiver followed a redirect, which would send its secrets elsewhere")
	}))
	defer elsewhere.Close()
	server := httptest.NewServer(http.RedirectHandler(elsewhere.URL, http.StatusTemporaryRedirect))
	defer server.Close()
	n := newReceiver(t, server.URL)
	_, err := n.Notify(t.Context(), Firing())
	if err == nil {
		t.Error("redirect: no error")
	}
	noSecret(t, n, err)
}

func hanging(t *testing.T, newReceiver Receiver) {
	done := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-done }))
	defer server.Close()
	defer close(done)
	n := newReceiver(t, server.URL)
	start := time.Now()
	_, err := n.Notify(t.Context(), Firing())
	if took := time.Since(start); err == nil || took > 10*time.Second {
		t.Errorf("server hangs: error %v after %v", err, took)
	}
	noSecret(t, n, err)

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := n.Notify(ctx, Firing()); err == nil {
		t.Error("context is done: no error")
	}
}

func noSecret(t *testing.T, n alerts.Notifier, err error) {
	t.Helper()
	if err != nil && strings.Contains(err.Error(), Secret) {
		t.Errorf("the error shows the secret: %v", err)
	}
	if strings.Contains(n.String(), Secret) {
		t.Errorf("the name shows the secret: %v", n)
	}
}

// Firing returns a notification about a critical incident with all details: the line between two sites is down, and the
// membership has not split yet.
func Firing() alerts.Notification {
	since := time.Date(2026, 3, 1, 2, 10, 0, 0, time.UTC)
	const (
		fault   = "the network between sites north and south is down"
		outcome = "if this lasts: n1, n2, n3 will keep quorum with 3 of 5 votes; s1, s2 will lose quorum (2 of 5 votes, 3 needed)"
	)

	return alerts.Notification{
		Key: "stretch/4,5", Status: alerts.Firing, Reason: alerts.New,
		Severity: checker.Critical, Worst: checker.Critical, Since: since, At: since.Add(1400 * time.Millisecond),
		Incident: checker.Incident{
			Key: "4,5", Cause: incident.Cut, Severity: checker.Critical, Worst: checker.Critical, Since: since,
			Title:    format.TextOf(fault + "; " + outcome),
			Fault:    incident.Fault{Text: format.TextOf(fault), Past: format.TextOf("the network between sites north and south was down")},
			Effects:  []incident.Effect{{Kind: incident.EffectOther, Text: format.TextOf(outcome)}},
			Advice:   format.TextOf("repair the network between sites north and south, and do not stop any node on this side until then"),
			Timeline: []incident.Event{{At: since, What: "first sign"}, {At: since.Add(1400 * time.Millisecond), What: "critical"}},
		},
		Report: report(),
	}
}

// Resolved returns the notification about the end of Firing's incident.
func Resolved() alerts.Notification {
	n := Firing()
	n.Status, n.Reason, n.Severity, n.At = alerts.Resolved, alerts.Over, checker.OK, n.Since.Add(time.Minute)
	n.Report.Outcome = nil
	over := n.Incident
	over.Title, over.Ended = format.TextOf("the network between sites north and south was down; Corosync lost the token once"), n.At
	over.Fault.Text, over.Effects = over.Fault.Past, []incident.Effect{{Kind: incident.EffectTokenLost, Text: format.TextOf("Corosync lost the token once")}}
	n.Incident, n.Report.Past = over, []checker.Incident{over}
	return n
}

func report() *checker.Report {
	const effect = "n1, n2, n3 will keep quorum with 3 of 5 votes; s1, s2 will lose quorum (2 of 5 votes, 3 needed); s1, s2 will be fenced in 61 s: 3 guests will go down"

	nodes := func(names ...string) (out []checker.NodeRef) {
		for i, name := range names {
			out = append(out, checker.NodeRef{ID: uint32(i + 1), Name: name})
		}
		return out
	}
	return &checker.Report{
		Schema: checker.SchemaVersion, Node: checker.NodeRef{ID: 1, Name: "n1"}, Cluster: checker.Cluster{Name: "stretch"},
		Timeouts: checker.Timeouts{Token: checker.Seconds(3375 * time.Millisecond)},
		Quorum:   checker.Quorum{Known: true, Quorate: true, Total: 5, Needed: 3, SpareKnown: true, SpareVotes: 2, SpareNodes: 2},
		Margin:   checker.Margin{Known: true, WorstGap: checker.Seconds(1400 * time.Millisecond)},
		Findings: []checker.Finding{{
			Code: checker.CodePathGap, Severity: checker.Warning, Subject: "s1/link0", Key: "path-gap:s1/link0", Incident: "4,5", Title: format.TextOf(`no answer from "s1"`),
		}},
		Outcome: &checker.Outcome{
			Text: format.TextOf("if this lasts: " + effect), Effect: format.TextOf(effect),
			Keeps: nodes("n1", "n2", "n3"), Loses: nodes("s1", "s2"),
			ResetCost:   &checker.ResetCost{Resets: nodes("s1", "s2"), Guests: 3, Names: []string{"db", "mail"}},
			TokenLossIn: checker.Seconds(1975 * time.Millisecond), MembershipIn: checker.Seconds(6025 * time.Millisecond),
		},
	}
}
