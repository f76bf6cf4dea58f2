package webhook_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestExplanation: a template with the fields of the first release gets the finding that explains the incident.
func TestExplanation(t *testing.T) {
	template := filepath.Join(t.TempDir(), "template")
	text := `{{.code}} {{json .evidence}} [{{range .symptoms}}{{.code}}{{end}}] {{json .merged_into}} {{.advice}}`
	if err := os.WriteFile(template, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	cut := alertstest.Firing()
	cut.Report.Findings = append(cut.Report.Findings,
		checker.Finding{Code: checker.CodePathLoss, Incident: "other"},
		checker.Finding{
			Code: checker.CodePeerCut, Incident: cut.Incident.Key, Advice: "look at the line",
			Evidence: format.Values{"remote": "192.0.2.4"},
		},
	)
	over := alertstest.Resolved()
	over.Report.Findings = nil

	for _, c := range []struct {
		name         string
		notification alerts.Notification
		full         bool
		want         string
	}{
		{"usual finding", cut, true, `peer-cut {"remote":"192.0.2.4"} [path-gap] "" look at the line`},
		{"without details", cut, false, `peer-cut {"remote":"(address)"} [path-gap] "" look at the line`},
		{"worst finding", alertstest.Firing(), true, `path-gap {} [] ""`},
		{"resolved", over, true, `peer-cut {} [] "" `},
	} {
		request, _ := capture(t, webhook.Config{TemplateFile: template, Full: c.full}, c.notification)
		if !strings.Contains(request, "\n\n"+c.want) {
			t.Errorf("%s: request\n%s\nwant %s", c.name, request, c.want)
		}
	}
}
