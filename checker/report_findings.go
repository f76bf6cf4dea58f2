package checker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// tracked is how long a finding has held.
type tracked struct {
	first time.Time // When a rule first returned it.
	since time.Time
}

// settleFindings completes the drafts of the rules, and returns those that have held for the delay of their kind, worst
// first. Of two drafts with the same key it keeps the worse. It also returns how long each draft has held, by key.
func settleFindings(
	f *facts, prev map[string]tracked, drafts []Finding, open []Incident,
) ([]Finding, map[string]tracked) {
	slices.SortStableFunc(drafts, func(a, b Finding) int {
		byKey := cmp.Or(strings.Compare(a.Code, b.Code), strings.Compare(a.Subject, b.Subject))
		return cmp.Or(byKey, cmp.Compare(b.Severity, a.Severity))
	})
	drafts = slices.CompactFunc(drafts, func(a, b Finding) bool { return a.Code == b.Code && a.Subject == b.Subject })

	tell := narrator{f, open}
	settled := make([]Finding, 0, len(drafts))
	held := make(map[string]tracked, len(drafts))

	for _, found := range drafts {
		entry := lookup(found.Code)
		found.Key = found.Code + ":" + found.Subject
		if len(found.Details) > 0 {
			found.Headline = found.Title
		}
		for _, detail := range found.Details {
			found.Title = format.Textf("%s; %s", found.Title, detail)
		}
		found.Runbook = entry.Runbook()
		found.Incident = cmp.Or(found.Incident, tell.incidentOf(&found, entry))
		found.Advice = tell.adviceFor(&found, entry)
		if harmlessLoss(&found, open) {
			found.Severity = Info
		}
		if found.Incident == "" {
			found.Acknowledged, _ = f.in.Acknowledged.Reason(found.Key, incident.ExtentOf(found.Severity))
		}

		since := cmp.Or(found.Since, f.now)
		t, known := prev[found.Key]
		if !known {
			t = tracked{first: f.now, since: since}
		}
		t.since = instants.Earlier(t.since, since)
		held[found.Key] = t

		found.Since = t.since
		if f.now.Sub(t.first) >= entry.delay {
			settled = append(settled, found)
		}
	}

	slices.SortStableFunc(settled, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), a.Since.Compare(b.Since), strings.Compare(a.Key, b.Key))
	})
	markExplained(settled)

	return settled, held
}

// harmlessLoss reports whether a finding has loss that Corosync tolerates, or loss that has ended with its incident.
func harmlessLoss(found *Finding, open []Incident) bool {
	tolerates := func(i Incident) bool { return i.Key == found.Incident && i.Tolerated && i.Severity < Warning }
	over := found.Incident == "" && found.Cause == incident.Unknown

	return found.Code == CodePathLoss && (over || slices.ContainsFunc(open, tolerates))
}
