package story

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/lint"
)

// benefits has the rules of lint whose fixes help most, the best first: a vote or a link that the cluster lacks, links
// that fail together, known defects and timers, and last traffic that disturbs Corosync.
var benefits = []string{
	"two-nodes", "even-split", "site-decides", lint.CodeSingleLink,
	"links-one-port", "links-one-network", "qdevice-inside", "qdevice-near",
	"corosync-version", lint.CodeFenceBudget, "failover-late", "token-short", "bond-lacp-slow",
	"shared-with-migration", "shared-with-guests",
}

// ByBenefit sorts findings. Weak points of the cluster come first, by how much their fixes help.
func ByBenefit(hints []Problem) []Problem {
	rank := func(p Problem) int {
		switch k := slices.Index(benefits, p.Findings[0].Code); {
		case k >= 0:
			return k
		case isWeakPoint(p):
			return len(benefits)
		}

		return len(benefits) + 1
	}

	return slices.SortedStableFunc(slices.Values(hints), func(a, b Problem) int { return cmp.Compare(rank(a), rank(b)) })
}

// BestImprovement returns the weak point whose fix helps most, or nil. A serious one comes before those that can wait.
func BestImprovement(now, later []Problem) *Problem {
	for _, list := range [][]Problem{now, later} {
		weak := slices.DeleteFunc(slices.Clone(list), func(p Problem) bool { return !isWeakPoint(p) })
		if len(weak) > 0 {
			return &ByBenefit(weak)[0]
		}
	}

	return nil
}

// isWeakPoint reports whether a problem is about the cluster's setup, and no event.
func isWeakPoint(p Problem) bool { return p.Incident == nil && lintCodes[p.Findings[0].Code] }

var lintCodes = func() map[string]bool {
	codes := map[string]bool{}
	for _, rule := range lint.Rules() {
		codes[rule.Code] = true
	}

	return codes
}()
