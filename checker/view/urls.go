package view

import (
	"fmt"
	"net/url"
	"strings"
	"time"
)

// The addresses of pages are relative to an agent's front page.

// IncidentLink returns the address of an incident's page. A key is used again when the same place fails again, so the address
// also has an instant of the incident.
func IncidentLink(key string, since time.Time) string {
	return fmt.Sprintf("incident/%s?at=%d", url.PathEscape(key), since.Unix())
}

// SheetLink returns the address of the sheet about the last hour between two nodes.
func SheetLink(from, peer string) string {
	return "sheet?" + url.Values{"from": {from}, "peer": {peer}}.Encode()
}

// LinkBelow returns the whole URL of a page, given that of the front page. It returns "" if that is unknown.
func LinkBelow(front, page string) string {
	if front == "" {
		return ""
	}
	return strings.TrimSuffix(front, "/") + "/" + page
}

// IssueURL is where users report a wrong message.
const IssueURL = "https://github.com/quorumwatch/quorumwatch/issues/new?template=wrong-message.md"
