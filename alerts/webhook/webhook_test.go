package webhook_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/remote"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// configs returns a receiver of each kind, with a secret in each field for secrets.
func configs() map[string]webhook.Config {
	return map[string]webhook.Config{
		"json":      {Headers: []webhook.Header{{Name: "Authorization", Value: alertstest.Secret}}},
		"ntfy":      {Service: "ntfy", Token: alertstest.Secret},
		"gotify":    {Service: "gotify", Token: alertstest.Secret},
		"telegram":  {Service: "telegram", Token: alertstest.Secret, Channel: "-1001"},
		"discord":   {Service: "discord"},
		"slack":     {Service: "slack"},
		"slack-bot": {Service: "slack", Token: alertstest.Secret, Channel: "C1"},
		"teams":     {Service: "teams"},
		"pagerduty": {Service: "pagerduty", Token: alertstest.Secret},
	}
}

func newNotifier(t *testing.T, c webhook.Config) *webhook.Notifier {
	t.Helper()
	c.Name = "test"
	n, err := webhook.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestContract(t *testing.T) {
	for name, c := range configs() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			alertstest.HTTP(t, func(t *testing.T, url string) alerts.Notifier {
				c.URL, c.Timeout = remote.Secret(url+"/"+alertstest.Secret), time.Second
				return newNotifier(t, c)
			})
		})
	}
}

// capture sends a notification and returns the request, with its address and relevant headers, and the thread from the answer.
func capture(t *testing.T, c webhook.Config, n alerts.Notification) (request, thread string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var indented bytes.Buffer
		if err := json.Indent(&indented, body, "", "  "); err != nil {
			indented.Write(body)
		}
		request = fmt.Sprintf("%s %s\n", r.Method, r.URL)
		for _, name := range []string{"Authorization", "Content-Type", "X-A", "X-Gotify-Key"} {
			if v := r.Header[name]; v != nil {
				request += fmt.Sprintf("%s: %s\n", name, strings.Join(v, ", "))
			}
		}
		request += "\n" + indented.String() + "\n"
		_, _ = w.Write([]byte(alertstest.Accepted))
	}))
	defer server.Close()
	if c.URL == "" {
		c.URL = remote.Secret(server.URL + "/hook")
	} else if err := os.WriteFile(strings.TrimPrefix(string(c.URL), "file:"), []byte(server.URL+"/from-file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	thread, err := newNotifier(t, c).Notify(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	return request, thread
}

// TestServices records the requests to each service when an incident begins, gets worse and ends, all in one thread.
func TestServices(t *testing.T) {
	for name, c := range configs() {
		t.Run(name, func(t *testing.T) {
			first, thread := capture(t, c, alertstest.Firing())
			worse, over := alertstest.Firing(), alertstest.Resolved()
			worse.Reason, worse.Thread, over.Thread = alerts.Worse, thread, thread
			second, _ := capture(t, c, worse)
			third, _ := capture(t, c, over)
			golden.Check(t, "testdata/"+name+".txt", first+"\n"+second+"\n"+third)
		})
	}
}

// TestDocument checks that the example in the documentation matches the real request.
func TestDocument(t *testing.T) {
	doc, err := os.ReadFile("../../docs/webhook.md")
	if err != nil {
		t.Fatal(err)
	}
	request, _ := capture(t, webhook.Config{}, alertstest.ExampleWarning())
	_, example, _ := strings.Cut(request, "\n\n")
	if !strings.Contains(string(doc), "```json\n"+example+"```") {
		t.Errorf("docs/webhook.md does not show this request:\n%s", example)
	}
	var fields map[string]any
	if err := json.Unmarshal([]byte(example), &fields); err != nil {
		t.Fatal(err)
	}
	for name := range fields {
		if !strings.Contains(string(doc), "`"+name+"`") {
			t.Errorf("docs/webhook.md does not explain %s", name)
		}
	}
}

func TestHeadersAndFiles(t *testing.T) {
	dir := t.TempDir()
	token := filepath.Join(dir, "token")
	if err := os.WriteFile(token, []byte("abc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	request, _ := capture(t, webhook.Config{
		URL:     remote.Secret("file:" + filepath.Join(dir, "url")),
		Headers: []webhook.Header{{"X-A", "1"}, {"x-a", "2"}, {"Authorization", remote.Secret("file:" + token)}, {"Content-Type", "text/x"}},
	}, alertstest.Firing())
	if want := "POST /from-file\nAuthorization: abc\nContent-Type: text/x\nX-A: 1, 2\n"; !strings.HasPrefix(request, want) {
		t.Errorf("request\n%swant\n%s", request, want)
	}
}

func TestTemplate(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	good := write("good", `{{json .subject}}{{if .votes.quorate}} quorate{{end}}{{with .outcome}} {{json .loses}}{{end}}`)
	request, _ := capture(t, webhook.Config{TemplateFile: good}, alertstest.Firing())
	if want := `"[critical] stretch: The network between sites north and south is down" quorate ["s1","s2"]`; !strings.Contains(request, want) {
		t.Errorf("request %s, want %s", request, want)
	}
	for name, text := range map[string]string{"syntax": "{{", "unknown field": "{{.titel}}", "null": "{{.outcome.text}}"} {
		if _, err := webhook.New(webhook.Config{Name: "x", URL: "http://h/", TemplateFile: write("bad", text)}); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestTemplateSeesEveryField: a field that the JSON object omits is false or empty, and json does not add it.
func TestTemplateSeesEveryField(t *testing.T) {
	allClear := alertstest.Firing()
	allClear.Reason, allClear.Incident.Alarm.Summary = alerts.Update, []format.Text{format.TextOf("all nodes have quorum")}

	const urgent = `<{{if and (eq .severity "critical") (not .clear)}}urgent{{end}}>`
	for _, c := range []struct {
		template string
		note     alerts.Notification
		want     string
	}{
		{urgent, alertstest.Firing(), "<urgent>"},
		{urgent, allClear, "<>"},
		{urgent, alertstest.Resolved(), "<>"},
		{`<{{.page}}{{.result}}{{range .timeline}}{{.kind}}{{end}} {{eq .result "runs"}}>`, alertstest.Firing(), "< false>"},
		{`<{{json .clear}} {{json .page}}>`, alertstest.Firing(), "<false null>"},
		{`<{{range .timeline}}{{json .}}{{break}}{{end}}>`, alertstest.Firing(), `<{"at":"2026-03-01T02:10:00Z","what":"first sign"}>`},
	} {
		request, _ := capture(t, webhook.Config{TemplateFile: "t", Template: &c.template}, c.note)
		if !strings.Contains(request, c.want) {
			t.Errorf("%s: request %s, want %s", c.template, request, c.want)
		}
	}
}

func TestNewRefuses(t *testing.T) {
	for want, c := range map[string]webhook.Config{
		"url: missing":                  {},
		"token: missing":                {Service: "gotify", URL: "http://h/"},
		"channel: missing":              {Service: "slack", Token: "s3cr3t"},
		"url: not an http or https URL": {URL: "ftp://s3cr3t@h/"},
		"needs an absolute path":        {URL: "file:s3cr3t"},
		"not a header name":             {URL: "http://h/", Headers: []webhook.Header{{"a b", "1"}}},
		"not a header value":            {URL: "http://h/", Headers: []webhook.Header{{"A", "s3cr3t\r\nB: 2"}}},
		"header A: not a header value":  {URL: "http://h/", Headers: []webhook.Header{{Name: "A"}}},
		"no such file":                  {URL: "http://h/", TemplateFile: "/nonexistent"},
	} {
		c.Name = "n"
		_, err := webhook.New(c)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "n: ") {
			t.Errorf("error %v, want %q", err, want)
		}
		if err != nil && strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("secret in %v", err)
		}
	}
}
