package webhook

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// findingsOf returns the findings of the incident of a notification, worst first.
func findingsOf(r *checker.Report, key string) []checker.Finding {
	if r == nil {
		return nil
	}

	var found []checker.Finding
	for _, f := range r.Findings {
		if f.Incident != "" && f.Incident == key {
			found = append(found, f)
		}
	}
	return found
}

// addExplanation fills in the fields about the finding that explains the incident. That is the usual finding for the
// incident's kind, or else its worst one.
func (b *Body) addExplanation(n alerts.Notification) {
	usual := message.UsualFindingOf(&n.Incident)
	b.Code = usual.Code
	b.Advice = usual.Advice
	if n.Incident.Instruction.Action == incident.ActionKeepOff { // The usual advice may be to start a node.
		b.Advice = n.Incident.Advice.String()
	}
	b.Evidence = map[string]string{}
	b.Symptoms = []checker.Finding{}

	findings := findingsOf(n.Report, n.Incident.Key)
	if len(findings) == 0 {
		return
	}

	i := max(0, slices.IndexFunc(findings, func(f checker.Finding) bool { return f.Code == usual.Code }))
	b.Code = findings[i].Code
	b.Advice = findings[i].Advice
	b.Evidence = findings[i].Evidence.Strings()
	b.Symptoms = slices.Delete(slices.Clone(b.Findings), i, i+1)
}
