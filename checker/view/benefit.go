package view

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/lint"
)

// lacks has the rules of lint about a vote or a link that the cluster lacks. No other fix helps as much.
var lacks = []string{lint.CodeTwoNodes, lint.CodeEvenSplit, lint.CodeSiteDecides, lint.CodeSingleLink}

// benefits has the rules whose fixes help most, the best first: those, links that fail together, known defects and timers,
// and last traffic that disturbs Corosync.
var benefits = slices.Concat(lacks, []string{
	lint.CodeLinksOnePort, lint.CodeLinksOneNetwork, lint.CodeDeviceInside, lint.CodeDeviceNear,
	lint.CodeCorosyncVersion, lint.CodeProxmoxVersion, lint.CodeFenceBudget, lint.CodeFailoverLate, lint.CodeTokenShort, lint.CodeBondLACPSlow,
	lint.CodeSharedWithMigration, lint.CodeSharedWithGuests,
})

// byBenefit sorts findings. Weak points of the cluster come first, by how much their fixes help.
func byBenefit(hints []problem) []problem {
	rank := func(p problem) int {
		if p.Incident != nil { // A noted fault is news, so it comes first.
			return -1
		}

		switch k := slices.Index(benefits, p.Findings[0].Code); {
		case k >= 0:
			return k
		case isWeakPoint(p):
			return len(benefits)
		}

		return len(benefits) + 1
	}

	sorted := slices.Clone(hints)
	slices.SortStableFunc(sorted, func(a, b problem) int { return cmp.Compare(rank(a), rank(b)) })

	return sorted
}

// bestImprovement returns the weak point whose fix helps most, or nil. After what the cluster lacks, serious ones come first.
func bestImprovement(now, later []problem) *problem {
	weak := slices.DeleteFunc(slices.Concat(byBenefit(findingsOf(now)), byBenefit(later)), func(p problem) bool {
		return !isWeakPoint(p) || p.Findings[0].Acknowledged != ""
	})
	if len(weak) == 0 {
		return nil
	}

	lacking := slices.IndexFunc(weak, func(p problem) bool { return slices.Contains(lacks, p.Findings[0].Code) })

	return &weak[max(lacking, 0)]
}

// findingsOf returns the problems that are no incidents.
func findingsOf(problems []problem) []problem {
	return slices.DeleteFunc(slices.Clone(problems), func(p problem) bool { return p.Incident != nil })
}

// isWeakPoint reports whether a problem is about the cluster's setup, and no event.
func isWeakPoint(p problem) bool { return p.Incident == nil && lintCodes[p.Findings[0].Code] }

var lintCodes = func() map[string]bool {
	codes := map[string]bool{}
	for _, rule := range lint.Rules() {
		codes[rule.Code] = true
	}

	return codes
}()
