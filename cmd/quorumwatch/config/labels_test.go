package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestLabels(t *testing.T) {
	const receiver = "  receivers: [{type: webhook, url: 'http://localhost/'}]\n"
	shared := sharing("alerts:\n  labels: {customer: Acme GmbH, rack: 007}\n  runbook_url: https://wiki.example.org/q?p={section}\n" + receiver)

	for name, test := range map[string]struct {
		local       Local
		want, shown string
	}{
		"shared":            {Local{}, "customer=Acme GmbH, rack=007", `{customer: Acme GmbH, rack: "007"}`},
		"replaced":          {Local{path: "f.yaml", text: []byte("alerts: {labels: {stage: test}}")}, "stage=test", "{stage: test}"},
		"removed":           {Local{path: "f.yaml", text: []byte("alerts: {labels: {}}")}, "", "{}"},
		"from the variable": {Local{source: Source{Environ: []string{"QUORUMWATCH_ALERTS_LABELS={cluster: x}"}}}, "cluster=x", "{cluster: x}"},
	} {
		c, err := test.local.With(shared)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		r := c.Alerts.Receivers[0]
		shown := c.Settings[slices.IndexFunc(c.Settings, func(s Setting) bool { return s.Key == "alerts.labels" })].Value
		if r.Labels.String() != test.want || shown != test.shown || r.RunbookURL != "https://wiki.example.org/q?p={section}" {
			t.Errorf("%s: labels %q, shown as %q; runbook %q", name, r.Labels, shown, r.RunbookURL)
		}
	}
}

func TestLabelMistakes(t *testing.T) {
	for text, want := range map[string]string{
		"labels: acme":                                 "alerts.labels: a mapping of names to values is expected",
		"labels: {Customer: acme}":                     "alerts.labels: not the name of a label",
		"labels: {severity: low}":                      "alerts.labels.severity: quorumwatch sets this label itself",
		"labels: {a: 1, a: 2}":                         "alerts.labels.a: set twice",
		"labels: {a: }":                                "alerts.labels.a: empty",
		"labels: {a: [b]}":                             "alerts.labels.a: one value is expected",
		`labels: {a: "b\nc"}`:                          "unprintable character",
		"labels: {a: " + strings.Repeat("x", 65) + "}": "longer than 64",
		"labels: {a, b, c, d, e, f, g, h, i}":          "9 labels are too many",
		"runbook_url: wiki/quorum":                     "not an http or https URL",
		"runbook_url: https://me:secret@wiki/":         "not an http or https URL",
		"runbook_url: https://wiki/{kind}":             "the only placeholder is {section}",
		"runbook_url: https://wiki/a b":                "has a space",
	} {
		_, err := parse("alerts:\n  " + text)
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "f.yaml:2: ") || !strings.Contains(got, want) || strings.ContainsAny(got, "\n@") {
			t.Errorf("%s: %s", text, got)
		}
	}
}

// TestTemplateUsesLabels: a template that names a label is valid only while the label exists.
func TestTemplateUsesLabels(t *testing.T) {
	file := filepath.Join(t.TempDir(), "body")
	if err := os.WriteFile(file, []byte("{{json .labels.customer}}"), 0o600); err != nil {
		t.Fatal(err)
	}

	for labels, valid := range map[string]bool{"{customer: acme}": true, "{}": false} {
		c, err := parse(fmt.Sprintf("alerts: {labels: %s, receivers: [{type: webhook, url: 'http://localhost/', template_file: %q}]}", labels, file))
		if (err == nil && len(c.Flaws) == 0) != valid {
			t.Errorf("%s: %v, %v", labels, err, c.Flaws)
		}
	}
}

func FuzzLabels(f *testing.F) {
	f.Add("{customer: acme, a: [b], ? [c] : d}")
	f.Add("{customer: acme}")

	f.Fuzz(func(t *testing.T, text string) {
		c, _ := Local{source: Source{Environ: []string{"QUORUMWATCH_ALERTS_LABELS=" + text}}}.With(nil)
		for name, value := range c.Alerts.Labels {
			if !labelName.MatchString(name) || checkLabel(name, value, false) != nil {
				t.Errorf("accepted %q: %q", name, value)
			}
		}
	})
}
