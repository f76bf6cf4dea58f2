package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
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
	f *facts.Facts, prev map[string]tracked, drafts []checker.Finding, open []checker.Incident,
) ([]checker.Finding, map[string]tracked) {
	slices.SortStableFunc(drafts, func(a, b checker.Finding) int {
		byKey := cmp.Or(strings.Compare(a.Code, b.Code), strings.Compare(a.Subject, b.Subject))
		return cmp.Or(byKey, cmp.Compare(b.Severity, a.Severity))
	})
	drafts = slices.CompactFunc(drafts, func(a, b checker.Finding) bool { return a.Code == b.Code && a.Subject == b.Subject })

	desc := describe.Describer{Facts: f, Open: open}
	settled := make([]checker.Finding, 0, len(drafts))
	held := make(map[string]tracked, len(drafts))

	for _, found := range drafts {
		entry := checker.LookupEntry(found.Code)
		found.Key = found.Code + ":" + found.Subject
		if len(found.Details) > 0 && found.Headline.IsZero() {
			// Findings of package lint already have a headline, and a title that includes their details.
			found.Headline = found.Title
			for _, detail := range found.Details {
				found.Title = format.Textf("%s; %s", found.Title, detail)
			}
		}
		found.Runbook = entry.Runbook()
		found.Incident = cmp.Or(found.Incident, desc.IncidentOf(&found, entry))
		found.Advice = adviceFor(f, &found, entry)
		if harmlessLoss(&found, open) {
			found.Severity = checker.Info
		}
		if found.Incident == "" {
			found.Acknowledged, _ = f.In.Acknowledged.Reason(found.Key, incident.ExtentOf(found.Severity))
		}

		since := cmp.Or(found.Since, f.Now)
		t, known := prev[found.Key]
		if !known {
			t = tracked{first: f.Now, since: since}
		}
		t.since = instants.Earlier(t.since, since)
		held[found.Key] = t

		found.Since = t.since
		if f.Now.Sub(t.first) >= entry.Delay {
			settled = append(settled, found)
		}
	}

	slices.SortStableFunc(settled, func(a, b checker.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), a.Since.Compare(b.Since), strings.Compare(a.Key, b.Key))
	})
	markExplained(settled)

	return settled, held
}

// harmlessLoss reports whether a finding is about packet loss that Corosync tolerates, or that has ended with its incident.
func harmlessLoss(found *checker.Finding, open []checker.Incident) bool {
	tolerates := func(i checker.Incident) bool {
		return i.Key == found.Incident && i.Tolerated && i.Severity < checker.Warning
	}
	over := found.Incident == "" && found.Cause == incident.Unknown

	return found.Code == checker.CodePathLoss && (over || slices.ContainsFunc(open, tolerates))
}

// markExplained marks one finding of each incident as the explanation of the others: the worst finding about a path or a node, as
// opposed to the consequences. The findings must be sorted, worst first.
func markExplained(findings []checker.Finding) {
	for i := range findings {
		f := &findings[i]
		if f.Incident == "" {
			continue
		}

		root := slices.IndexFunc(findings, func(g checker.Finding) bool { return g.Incident == f.Incident && g.Path != incident.Path{} })
		if root >= 0 && root != i {
			f.ExplainedBy = findings[root].Key
		}
	}
}

// adviceFor returns the advice of a finding. shareStep replaces that advice while the cluster is not safe.
func adviceFor(f *facts.Facts, found *checker.Finding, e *checker.Entry) string {
	switch {
	case e.Reloads && facts.ReloadHarms(f):
		// The usual advice would reload corosync.conf, which is harmful while the emergency timers are needed.
		return describe.KeepRelief
	case found.Code == checker.CodeMemberMissing && facts.RunsCutOff(f, f.NodeID(found.Subject)):
		return "repair its network: it is cut off, and may still run guests"
	}

	return cmp.Or(found.Advice, e.Advice)
}

// shareStep replaces the advice of all findings while the cluster is not safe. The usual advice, such as to add a link or to remove
// a missing node, is useless or harmful then. A finding of an incident gets the recommended action of that incident or of the
// cluster, and other findings get no advice.
func shareStep(r *checker.Report) {
	if r.Standing == nil || r.Standing.State != checker.NotSafe {
		return
	}

	ofCluster := r.Standing.Advice.String()
	for k := range r.Findings {
		found := &r.Findings[k]
		i := incident.Open(r.Incidents).WithKey(found.Incident)

		switch {
		case found.Incident == "":
			found.Advice = ""
		case i != nil && i.Key != r.Standing.Incident && incident.AsksForWork(i.Instruction):
			found.Advice = i.Advice.String()
		default:
			found.Advice = ofCluster
		}
	}
}
