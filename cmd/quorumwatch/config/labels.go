package config

import (
	"net/url"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// These limits keep a notification within the sizes that chat services accept.
const (
	maxLabels      = 8
	maxLabelValue  = 64
	maxRunbookSize = 400
)

// labelName matches the names that Alertmanager accepts and that a template can write after a dot. It has no capitals, because viper
// would lower them.
var labelName = lazyregexp.New(`^[a-z][a-z0-9_]{0,31}$`)

// reservedLabels are set by the receivers: the first four for Alertmanager, and the others for the matchers of Proxmox VE.
var reservedLabels = []string{"alertname", "incident", "severity", "test", "type", "hostname"}

// labels is a mapping of names to values. It is checked while it is read.
func labels() kind {
	return kind{name: "YAML", object: reflect.TypeFor[alerts.Labels](), check: anything}
}

// labels is walk for a mapping whose names the user chooses.
func (w *walker) labels(n *yaml.Node, path string) any {
	switch {
	case n.Kind != yaml.MappingNode:
		w.report(n, path, problem("write {customer: acme}", "a mapping of names to values is expected here, not %s", w.describe(n, path)))
		return nil
	case len(n.Content) > 2*maxLabels:
		w.report(n, path, problem("", "%d labels are too many: the limit is %d", len(n.Content)/2, maxLabels))
		return nil
	}

	out := map[string]any{}
	for pair := range slices.Chunk(n.Content, 2) {
		name := pair[0].Value
		if !labelName.MatchString(name) { // The error does not quote the name, which may be a misplaced secret.
			w.report(pair[0], path, problem("use up to 32 lower-case letters, digits and _, beginning with a letter", "not the name of a label"))
			continue
		}

		at, reported := strings.TrimPrefix(path+"."+name, "."), len(w.problems)
		value, _ := w.walk(pair[1], reflect.TypeFor[string](), at).(string)
		if p := checkLabel(name, value, out[name] != nil); p != nil && len(w.problems) == reported {
			w.report(pair[0], at, p)
		}
		out[name] = value
	}
	return out
}

func checkLabel(name, value string, repeated bool) *Problem {
	switch {
	case repeated:
		return problem("", "set twice")
	case slices.Contains(reservedLabels, name):
		return problem("choose another name than "+strings.Join(reservedLabels, ", "), "quorumwatch sets this label itself")
	case strings.TrimSpace(value) == "":
		return problem("give it a value, or remove it", "empty")
	case utf8.RuneCountInString(value) > maxLabelValue:
		return problem("", "the value is longer than %d characters", maxLabelValue)
	case strings.ContainsFunc(value, func(c rune) bool { return !unicode.IsPrint(c) || c == '`' }): // Backquotes mark commands.
		return problem("write one line of plain text", "the value has a backquote or an unprintable character")
	}
	return nil
}

// buildLabels returns alerts.labels, or nil.
func (m *merged) buildLabels() alerts.Labels {
	if all := m.viper.GetStringMapString("alerts.labels"); len(all) > 0 {
		return all
	}
	return nil
}

// runbookURL is the URL of the user's own runbook. The error does not quote the value, which may have a password.
func runbookURL() kind {
	const hint = "write https://wiki.example.org/quorum#" + message.SectionPlaceholder

	return kind{name: "url", check: func(s string) *Problem {
		filled := strings.ReplaceAll(s, message.SectionPlaceholder, "cut")
		u, err := url.Parse(filled)

		switch {
		case s == "":
		case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil:
			return problem(hint, "not an http or https URL without a user")
		case strings.ContainsAny(filled, "{}"):
			return problem(hint, "the only placeholder is %s", message.SectionPlaceholder)
		case strings.ContainsAny(s, "`<>\"") || strings.ContainsFunc(s, unicode.IsSpace):
			return problem("write a space as %20", "the URL has a space, a quote or an angle bracket")
		case len(s) > maxRunbookSize:
			return problem("", "the URL is longer than %d bytes", maxRunbookSize)
		}
		return nil
	}}
}
