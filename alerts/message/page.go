package message

import (
	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// page returns the URL of the incident's page on the reporting node, or "". Without full details a URL with an address is
// left out, like any other address.
func page(n alerts.Notification, full bool) string {
	if n.Report == nil || n.Incident.Key == "" {
		return ""
	}

	front := n.Report.Page
	if !full && WithoutAddresses(front) != front {
		return ""
	}
	return view.LinkBelow(front, view.IncidentLink(n.Incident.Key, n.Since))
}
