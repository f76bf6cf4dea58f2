package message

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// SectionPlaceholder stands for the section of the runbooks in the URL of the user's own runbook.
const SectionPlaceholder = "{section}"

// runbook returns the URL of the steps for a notification.
func runbook(n alerts.Notification) string {
	supplied := view.RunbookPage
	if n.Incident.Key != "" { // A test message has no section.
		supplied = view.Runbook(&n.Incident)
	}
	if n.RunbookURL == "" {
		return supplied
	}

	_, section, _ := strings.Cut(supplied, "#")
	return strings.ReplaceAll(n.RunbookURL, SectionPlaceholder, section)
}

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
