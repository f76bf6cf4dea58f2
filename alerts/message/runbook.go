package message

import (
	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// runbook returns the URL of the steps for a notification.
func runbook(n alerts.Notification) string {
	if n.Incident.Key == "" { // a test message
		return view.RunbookPage
	}
	return view.Runbook(&n.Incident)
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
