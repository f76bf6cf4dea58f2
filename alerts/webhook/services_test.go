package webhook_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// serve returns a receiver of a kind of configs whose URL is that of the handler, followed by a path.
func serve(t *testing.T, kind, path string, handler http.HandlerFunc) *webhook.Notifier {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)

	c := configs()[kind]
	c.URL = remote.Secret(server.URL + path)
	return newNotifier(t, c)
}

// pagerDuty behaves as the Events API v2 is documented: a trigger pages only if it opens an alert, and a resolve
// without an open alert is dropped.
type pagerDuty struct {
	open  map[string]bool
	pages []string // the severities
}

func (p *pagerDuty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var event struct {
		Action  string `json:"event_action"`
		Key     string `json:"dedup_key"`
		Payload struct{ Summary, Source, Severity string }
	}
	err := json.NewDecoder(r.Body).Decode(&event)
	complete := event.Payload.Summary != "" && event.Payload.Source != "" && event.Payload.Severity != ""

	switch {
	case err != nil || event.Action == "trigger" && !complete:
		w.WriteHeader(http.StatusBadRequest)
		return
	case event.Action == "resolve":
		delete(p.open, event.Key)
	case !p.open[event.Key]:
		p.open[event.Key] = true
		p.pages = append(p.pages, event.Payload.Severity)
	}
	w.WriteHeader(http.StatusAccepted)
}

func TestPagerDuty(t *testing.T) {
	with := func(n alerts.Notification, reason alerts.Reason, previous checker.Severity) alerts.Notification {
		n.Reason = reason
		n.Previous = previous
		return n
	}
	critical, over := alertstest.Firing(), alertstest.Resolved()
	warning := alertstest.Firing()
	warning.Severity = checker.Warning
	unheard := with(over, alerts.Over, checker.Warning)
	unheard.Unheard = true
	reunited := with(critical, alerts.Update, checker.Critical)
	reunited.Reunited = true

	for name, test := range map[string]struct {
		notes []alerts.Notification
		pages []string
		open  bool
	}{
		"a repeat pages nobody": {
			notes: []alerts.Notification{critical, with(critical, alerts.Repeat, checker.Critical), over},
			pages: []string{"critical"},
		},
		"the end of a split does not reopen a resolved alert": {
			notes: []alerts.Notification{critical, over, reunited},
			pages: []string{"critical"},
		},
		"a warning turns critical": {
			notes: []alerts.Notification{warning, with(critical, alerts.Worse, checker.Warning)},
			pages: []string{"warning", "critical"},
			open:  true,
		},
		"missed": {
			notes: []alerts.Notification{with(over, alerts.New, checker.OK)},
			pages: []string{"critical"},
		},
		"missed after the warning": {
			notes: []alerts.Notification{warning, unheard},
			pages: []string{"warning", "critical"},
		},
	} {
		service := &pagerDuty{open: map[string]bool{}}
		n := serve(t, "pagerduty", "", service.ServeHTTP)
		for _, note := range test.notes {
			if _, err := n.Notify(t.Context(), note); err != nil {
				t.Fatal(err)
			}
		}

		if !slices.Equal(service.pages, test.pages) || service.open[critical.Key] != test.open {
			t.Errorf("%s: pages %q, open %v", name, service.pages, service.open)
		}
	}

	// The agent leaves the alert of a missed incident open for a while.
	service := &pagerDuty{open: map[string]bool{}}
	got, err := serve(t, "pagerduty", "", service.ServeHTTP).Deliver(t.Context(), with(over, alerts.New, checker.OK))
	if err != nil || !got.Open || !service.open[over.Key] {
		t.Errorf("receipt %+v, error %v, open %v", got, err, service.open)
	}
}

// TestReasons checks the errors for refusals in the formats of the services.
func TestReasons(t *testing.T) {
	for _, test := range []struct {
		kind         string
		status       int
		answer, want string
	}{
		{"telegram", 400, `{"ok":false,"error_code":400,"description":"Bad Request: chat not found"}`, "400 Bad Request: chat not found"},
		{"slack", 410, "channel_is_archived", "410 Gone: channel_is_archived"},
		{"slack-bot", 200, `{"ok":false,"error":"not_in_channel"}`, "rejected by Slack: not_in_channel"},
		{"discord", 404, `{"message":"Unknown Webhook","code":10015}`, "404 Not Found: Unknown Webhook"},
		{"ntfy", 429, `{"code":42908,"http":429,"error":"limit reached"}`, "429 Too Many Requests: limit reached"},
		{"gotify", 401, `{"error":"Unauthorized","errorDescription":"provide a token"}`, "401 Unauthorized: provide a token"},
		{"pagerduty", 400, `{"message":"Event object is invalid","errors":["no key"]}`, "Event object is invalid: no key"},
		{"teams", 400, `{"error":{"code":"X","message":"The trigger is not enabled"}}`, "The trigger is not enabled"},
		{"teams", 200, "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 400 with", "error 400"},
		{"json", 403, "no access with " + alertstest.Secret, "403 Forbidden: no access with ***"},
	} {
		_, err := serve(t, test.kind, "/hook", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(test.status)
			_, _ = io.WriteString(w, test.answer)
		}).Notify(t.Context(), alertstest.Firing())
		if err == nil || !strings.HasSuffix(err.Error(), test.want) {
			t.Errorf("%s: error %v, want %s", test.kind, err, test.want)
		}

		var refusal interface{ Permanent() bool }
		if errors.As(err, &refusal) && refusal.Permanent() == (test.status == 429) {
			t.Errorf("%s: permanent: %t", test.kind, refusal.Permanent())
		}
	}
}

// TestTemplateSecret checks that a token in a template does not appear in the error when the service repeats it.
func TestTemplateSecret(t *testing.T) {
	template := filepath.Join(t.TempDir(), "template")
	if err := os.WriteFile(template, []byte(`key=ab12cd34&text={{.cause}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		http.Error(w, string(body), http.StatusBadRequest)
	}))
	defer server.Close()

	n := newNotifier(t, webhook.Config{URL: remote.Secret(server.URL), TemplateFile: template})
	if _, err := n.Notify(t.Context(), alertstest.Firing()); err == nil || !strings.HasSuffix(err.Error(), "key=***&text=cut") {
		t.Errorf("error %v", err)
	}
}

// TestSupergroup checks that a message follows a group of Telegram to its new id.
func TestSupergroup(t *testing.T) {
	got, err := serve(t, "telegram", "", func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"chat_id":"-1001234567890123"`) {
			_, _ = io.WriteString(w, alertstest.Accepted)
			return
		}
		http.Error(w, `{"ok":false,"parameters":{"migrate_to_chat_id":-1001234567890123}}`, http.StatusBadRequest)
	}).Deliver(t.Context(), alertstest.Firing())

	if err != nil || got.Thread != "42" || !strings.HasSuffix(got.Detail, `set channel to "-1001234567890123"`) {
		t.Errorf("receipt %+v, error %v", got, err)
	}
}

// TestNtfyTopic checks that JSON goes to the root of the server, which is the only place where ntfy reads it as JSON.
func TestNtfyTopic(t *testing.T) {
	for path, want := range map[string]string{"/a": "/ a", "/a/": "/ a", "/ntfy/a//": "/ntfy/ a", "/": "", "": ""} {
		got := ""
		_, err := serve(t, "ntfy", path, func(_ http.ResponseWriter, r *http.Request) {
			var body struct{ Topic string }
			_ = json.NewDecoder(r.Body).Decode(&body)
			got = r.URL.Path + " " + body.Topic
		}).Notify(t.Context(), alertstest.Firing())

		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q: posted to %q, error %v", path, got, err)
		}
	}
}

// TestDiscord checks that a message that Discord does not save is an error, and that names stay text.
func TestDiscord(t *testing.T) {
	note := alertstest.Firing()
	note.Incident.Fault.Text = format.TextOf("_a_ and [b](c) are down")

	_, err := serve(t, "discord", "/hook?thread_id=7", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Query().Get("thread_id") != "7" || !strings.Contains(string(body), `\\_a\\_ and [b]\\(c)`) {
			t.Errorf("%s: %s", r.URL, body)
		}

		status := http.StatusNoContent
		if r.URL.Query().Get("wait") == "true" {
			status = http.StatusBadRequest
		}
		w.WriteHeader(status)
	}).Notify(t.Context(), note)
	if err == nil {
		t.Error("no error")
	}
}

// TestHandedOver checks that only the answer of Teams confirms no delivery.
func TestHandedOver(t *testing.T) {
	for kind := range configs() {
		got, err := serve(t, kind, "/hook", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusAccepted)
			_, _ = io.WriteString(w, alertstest.Accepted)
		}).Deliver(t.Context(), alertstest.Firing())

		if err != nil || got.HandedOver != (kind == "teams") {
			t.Errorf("%s: receipt %+v, error %v", kind, got, err)
		}
	}
}

// TestResultRingsOnlyIfWorse checks that the result of a cut wakes nobody a second time, unless it is worse than the warning.
func TestResultRingsOnlyIfWorse(t *testing.T) {
	quiet := map[string]string{
		"ntfy": `"priority":3`, "gotify": `"priority":4`, "telegram": `"disable_notification":true`, "discord": `"flags":4096`,
	}

	for kind, mark := range quiet {
		for _, tt := range []struct {
			reason        alerts.Reason
			result, quiet bool
		}{
			{alerts.Repeat, true, true},
			{alerts.Worse, true, false},
			{alerts.Repeat, false, false},
		} {
			note := alertstest.Firing()
			note.Reason, note.Result = tt.reason, tt.result

			var body []byte
			_, err := serve(t, kind, "/a", func(w http.ResponseWriter, r *http.Request) {
				body, _ = io.ReadAll(r.Body)
				_, _ = io.WriteString(w, alertstest.Accepted)
			}).Notify(t.Context(), note)

			if err != nil || strings.Contains(string(body), mark) != tt.quiet {
				t.Errorf("%s, %+v: %s, error %v", kind, tt, body, err)
			}
		}
	}
}
