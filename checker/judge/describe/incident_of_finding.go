package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// IncidentOf returns the key of the incident that a finding belongs to, or "".
func (desc Describer) IncidentOf(found *checker.Finding, e *checker.Entry) string {
	var ring string
	var newest time.Time
	worst := checker.OK
	for k := range desc.Open {
		i := &desc.Open[k]
		if i.Place.Concerns(found.Path) && (i.Severity >= checker.Warning || found.Cause == incident.Unknown || !i.Inactive()) {
			return i.Key
		}
		if i.Severity >= checker.Warning && (i.Severity > worst || (i.Severity == worst && i.Since.After(newest))) {
			ring, worst, newest = i.Key, i.Severity, i.Since
		}
	}
	if e.Ring || (len(desc.Danger.Threats) > 0 && slices.Contains(ofMissingNodes, found.Code)) {
		return ring
	}
	return ""
}

// ofMissingNodes has the findings that belong to the worst incident while the cluster is in danger, whichever incident has their
// paths.
var ofMissingNodes = []string{checker.CodeFence, checker.CodePeerCut, checker.CodeMemberMissing}
