package view

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// RunbookPage has a section for each kind of incident.
var RunbookPage = strings.TrimSuffix(checker.RunbookBase, "findings.md") + "runbooks.md"

// Runbook returns the URL of the steps for an incident. The kind decides, also without quorum: only its repair is safe.
func Runbook(i *checker.Incident) string {
	if i.Forced() {
		return RunbookPage + "#" + incident.KindForcedQuorum.Traits().Runbook
	}

	return RunbookPage + "#" + i.Traits().Runbook
}
