// Package finding defines the result of a rule. The rules are in checker, checker/lint and checker/topology.
package finding

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Finding is one observation with its evidence and advice.
type Finding struct {
	Code     string            `json:"code"` // the kind of finding; stable
	Severity incident.Severity `json:"severity"`
	Subject  string            `json:"subject"`        // a path, link, node, interface, key or the cluster
	Line     int               `json:"line,omitempty"` // in corosync.conf
	Title    format.Text       `json:"title"`          // one line for people
	Why      string            `json:"why,omitempty"`  // why a weak point matters
	Since    time.Time         `json:"since,omitzero"` // when an agent first saw it
	Evidence format.Values     `json:"evidence,omitempty"`
	Advice   string            `json:"advice,omitempty"`   // what to do next
	Key      string            `json:"key,omitempty"`      // identity in an agent's Reports: code and subject
	Incident string            `json:"incident,omitempty"` // key of the incident that it is evidence of
	Runbook  string            `json:"runbook,omitempty"`

	ExplainedBy string `json:"cause,omitempty"` // key of the finding that explains its incident; "" in that one

	// Acknowledged is the reason for which somebody has accepted a finding that belongs to no incident.
	Acknowledged string `json:"acknowledged,omitempty"`

	// Headline and Details are the parts of Title. They are empty if there are no details.
	Headline format.Text   `json:"headline,omitzero"`
	Details  []format.Text `json:"details,omitempty"`

	// A finding with a Cause is a sign of an incident on Path. See incident.Symptom.
	Path   incident.Path  `json:"-"`
	Cause  incident.Cause `json:"-"`
	Gap    time.Duration  `json:"-"`
	Loss   float64        `json:"-"`
	Reason string         `json:"-"`
	Last   time.Time      `json:"-"`
}

// LinkSubject returns the Subject of a finding about a link, such as "link0".
func LinkSubject(link int) string { return "link" + strconv.Itoa(link) }

// Grade returns Warning for a serious finding, and Info for any other.
func Grade(serious bool) incident.Severity {
	if serious {
		return incident.Warning
	}
	return incident.Info
}

// Serious reports whether f needs action.
func (f Finding) Serious() bool { return f.Severity >= incident.Warning }

// Sentence returns subject, title and advice in one line.
func (f *Finding) Sentence() string {
	text := strings.TrimPrefix(f.Subject+": "+f.Title.String(), ": ")
	if f.Advice != "" {
		text += " (" + f.Advice + ")"
	}
	return text
}
