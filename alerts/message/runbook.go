package message

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// runbookPage has a section for each kind of incident.
var runbookPage = strings.TrimSuffix(checker.RunbookBase, "findings.md") + "runbooks.md"

// runbook returns the URL of the steps for an incident. The kind decides, also without quorum: only its repair is safe.
func runbook(n alerts.Notification) string {
	if n.Incident.Key == "" { // a test message
		return runbookPage
	}
	if n.Incident.Forced() {
		return runbookPage + "#" + incident.KindForcedQuorum.Traits().Runbook
	}
	return runbookPage + "#" + n.Incident.Traits().Runbook
}

// UsualFinding returns the kind of finding that usually shows a cause. For an incident, use UsualFindingOf.
func UsualFinding(c incident.Cause) checker.Entry { return UsualFindingOf(&checker.Incident{Cause: c}) }

// UsualFindingOf returns the kind of finding that usually shows an incident.
func UsualFindingOf(i *checker.Incident) checker.Entry {
	code := i.Traits().Finding
	for _, e := range checker.Catalogue() {
		if e.Code == code {
			return e
		}
	}
	return checker.Entry{Code: code}
}
