package config

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertmanager"
	"github.com/quorumwatch/quorumwatch/alerts/smtp"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
)

// receiverTypes are the types of receivers, with the keys that each has besides receiverKeys.
var receiverTypes = map[string][]string{
	"alertmanager": {"urls"},
	"smtp":         {"server", "user", "password", "from", "to"},
	"webhook":      {"url", "headers", "template_file", "timeout"},
	"ntfy":         {"url", "token", "headers"},
	"gotify":       {"url", "token", "headers"},
	"telegram":     {"url", "token", "channel"},
	"discord":      {"url"},
	"slack":        {"url", "token", "channel"},
	"teams":        {"url"},
	"pagerduty":    {"url", "token"},
}

// receiverKeys are the keys of all receivers.
var receiverKeys = []string{"type", "name", "min_severity", "send_resolved", "send_updates", "details"}

// rawReceiver has the keys of all types of receivers.
type rawReceiver struct {
	Type         string      `yaml:"type,omitempty"`
	Name         string      `yaml:"name,omitempty"`
	URL          string      `yaml:"url,omitempty"`
	URLs         []string    `yaml:"urls,omitempty"`
	Token        string      `yaml:"token,omitempty"`
	Channel      string      `yaml:"channel,omitempty"`
	Headers      []rawHeader `yaml:"headers,omitempty"`
	TemplateFile string      `yaml:"template_file,omitempty"`
	Timeout      string      `yaml:"timeout,omitempty"`
	Server       string      `yaml:"server,omitempty"`
	User         string      `yaml:"user,omitempty"`
	Password     string      `yaml:"password,omitempty"`
	From         string      `yaml:"from,omitempty"`
	To           []string    `yaml:"to,omitempty"`
	MinSeverity  string      `yaml:"min_severity,omitempty"`
	SendResolved string      `yaml:"send_resolved,omitempty"`
	SendUpdates  string      `yaml:"send_updates,omitempty"`
	Details      string      `yaml:"details,omitempty"`
}

type rawHeader struct {
	Name  string `yaml:"name,omitempty"`
	Value string `yaml:"value,omitempty"`
}

func (m *merged) buildReceivers(repeat time.Duration) []alerts.Config {
	out := []alerts.Config{}
	var names []string
	for i, r := range listOf[rawReceiver](m, "alerts.receivers") {
		at := fmt.Sprintf("alerts.receivers[%d]", i)
		keys, ok := receiverTypes[r.Type]
		if !ok {
			m.report(at+".type", choice(slices.Sorted(maps.Keys(receiverTypes))...).check(r.Type))
			continue
		}
		for field, value := range reflect.ValueOf(r).Fields() {
			key := nameOf(field)
			if !value.IsZero() && !slices.Contains(keys, key) && !slices.Contains(receiverKeys, key) {
				m.report(at+"."+key, problem("", "not used with type %s", r.Type))
			}
		}

		name := cmp.Or(r.Name, r.Type)
		if name == "proxmox" || name == "heartbeat" {
			m.report(at+".name", problem("choose another one", "%q is reserved", name))
		}
		if slices.Contains(names, name) {
			m.report(at+".name", problem("give each a unique name", "two receivers are named %q", name))
		}
		names = append(names, name)
		if r.Timeout != "" {
			m.report(at+".timeout", timeSpan(100*time.Millisecond, 2*time.Minute, "").check(r.Timeout))
		}
		timeout, _ := parseDuration(r.Timeout)
		notifier, err := m.notifier(at, r, name, timeout)
		if err != nil {
			m.report(at, problem("", "%v", err))
		}
		c := alerts.Config{
			Notifier:     notifier,
			MinSeverity:  checker.Info + checker.Severity(m.word(at+".min_severity", r.MinSeverity, 1, "info", "warning", "critical")),
			SendResolved: m.enabled(at+".send_resolved", r.SendResolved),
			Repeat:       repeat,
			Labels:       m.buildLabels(),
			RunbookURL:   m.viper.GetString("alerts.runbook_url"),
		}
		if r.Type == "alertmanager" {
			c.Everyone, c.Repeat = true, alertmanager.Repeat
		}
		if !m.enabled(at+".send_updates", r.SendUpdates) {
			if c.Everyone {
				m.report(at+".send_updates", problem("remove it: an update only renews the alert there", "not used with type %s", r.Type))
			}
			c.Notifier = withoutUpdates{notifier}
		}
		out = append(out, c)
	}
	return out
}

// withoutUpdates is a receiver that takes every firing message for an alarm. It gets no all-clear and no other update.
type withoutUpdates struct{ alerts.Notifier }

// Declines tells alerts.Receiver which messages to leave out.
func (withoutUpdates) Declines(n alerts.Notification) bool {
	return n.Reason == alerts.Update || n.Clear()
}

// Deliver passes on the Receipt, which a plain Notifier lacks.
func (w withoutUpdates) Deliver(ctx context.Context, n alerts.Notification) (alerts.Receipt, error) {
	return alerts.Deliver(ctx, w.Notifier, n)
}

// notifier returns the Notifier of the receiver at a path.
func (m *merged) notifier(at string, r rawReceiver, name string, timeout time.Duration) (alerts.Notifier, error) {
	full := m.word(at+".details", r.Details, 0, "brief", "full") == 1

	switch r.Type {
	case "alertmanager":
		c := alertmanager.Config{Name: name, Full: full, NoEnds: strings.EqualFold(r.SendResolved, "false")}
		for _, u := range r.URLs {
			c.URLs = append(c.URLs, m.secret(at+".urls", u))
		}
		return alertmanager.New(c)
	case "smtp":
		return smtp.New(smtp.Config{
			Name: name, Server: r.Server, User: r.User, Password: m.secret(at+".password", r.Password), From: r.From, To: r.To, Full: full,
		})
	}
	c := webhook.Config{
		Name: name, Service: r.Type, URL: m.secret(at+".url", r.URL), Token: m.secret(at+".token", r.Token), Channel: r.Channel,
		Timeout: timeout, Full: full, TemplateFile: r.TemplateFile, Template: m.template(at+".template_file", r.TemplateFile),
		Labels: m.buildLabels(),
	}
	if r.Type == "webhook" {
		c.Service = ""
	}
	for _, h := range r.Headers {
		c.Headers = append(c.Headers, webhook.Header{Name: h.Name, Value: m.secret(at+".headers", h.Value)})
	}

	n, err := webhook.New(c)
	if err == nil && c.TemplateFile != "" {
		if p := tryTemplate(c); p != nil {
			m.flaws = append(m.flaws, m.locate(at+".template_file", p))
		}
	}
	return n, err
}

// word returns the index of s among the allowed words, or the fallback if s is empty.
func (m *merged) word(path, s string, fallback int, words ...string) int {
	if s == "" {
		return fallback
	}
	m.report(path, choice(words...).check(s))
	return max(slices.Index(words, s), 0)
}

// enabled reads a boolean whose default is true. YAML also spells the values with capitals.
func (m *merged) enabled(path, s string) bool {
	return m.word(path, strings.ToLower(s), 1, "false", "true") == 1
}
