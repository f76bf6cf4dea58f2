package view

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/lint"
)

// benefits has the rules whose fixes help most, the best first: a vote or a link that the cluster lacks, links that fail
// together, known defects and timers, and last traffic that disturbs Corosync.
var benefits = []string{
	lint.CodeTwoNodes, lint.CodeEvenSplit, lint.CodeSiteDecides, lint.CodeSingleLink,
	lint.CodeLinksOnePort, lint.CodeLinksOneNetwork, lint.CodeDeviceInside, lint.CodeDeviceNear,
	lint.CodeCorosyncVersion, lint.CodeProxmoxVersion, lint.CodeFenceBudget, lint.CodeFailoverLate, lint.CodeTokenShort, lint.CodeBondLACPSlow,
	lint.CodeSharedWithMigration, lint.CodeSharedWithGuests,
}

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

// isWeakPoint reports whether a problem is about the cluster's setup, and no event.
func isWeakPoint(p problem) bool { return p.Incident == nil && lintCodes[p.Findings[0].Code] }

var lintCodes = func() map[string]bool {
	codes := map[string]bool{}
	for _, rule := range lint.Rules() {
		codes[rule.Code] = true
	}

	return codes
}()
