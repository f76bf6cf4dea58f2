package rules

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleReserve reports missing failover capacity: the failure after which the most guests could not restart or would hang. That is a
// weakness of the design, like a single link, so it is only information.
func ruleReserve(f *facts.Facts) []checker.Finding {
	reserves := facts.Reserves(f)
	if len(reserves) == 0 || !reserves[0].Hindered() {
		return nil
	}

	worst := &reserves[0]
	found := checker.Finding{
		Code:     checker.CodeLowReserve,
		Severity: checker.Info,
		Subject:  facts.ReserveSubject,
		Title:    format.Textf("if %s fails, %s", worst.Name, worst.Hindrance()),
		Evidence: format.Values{"failure": worst.Name, "guests": worst.Guests, "stranded": worst.Stranded, "doubtful": worst.Doubtful},
	}

	if worst.StorageLoss.Reason != "" {
		found.Advice = "put the guests' disks on a storage that survives the failure of " + worst.Name + ", or replicate them"
	}

	var others []string
	for i := range reserves[1:] {
		if r := &reserves[1+i]; r.Hindered() {
			others = append(others, r.Name)
		}
	}
	if len(others) > 0 {
		addDetail(&found, "guests of %s are also at risk", format.Few(others))
	}

	return []checker.Finding{found}
}

// ruleReplication reports each node whose replication keeps failing.
func ruleReplication(f *facts.Facts) (all []checker.Finding) {
	for _, r := range f.In.FailingReplications {
		found := checker.Finding{
			Code:     checker.CodeReplication,
			Severity: checker.Warning,
			Subject:  r.Source,
			Incident: incident.KindReplication.Traits().Key,
			Title:    format.Textf("the replication of %s from %s to %s has failed %d times in a row", r.Guest, r.Source, r.Node, r.Failures),
			Evidence: format.Values{"guest": r.Guest, "target": r.Node, "failures": r.Failures, "jobs": r.Jobs},
		}

		if r.Synced.IsZero() {
			addDetail(&found, "it has never created a replica")
		} else {
			addDetail(&found, "the replica is %s old", format.Rough(max(f.Now.Sub(r.Synced), 0)))
		}
		if r.Jobs > 1 {
			addDetail(&found, "%d jobs of %s keep failing", r.Jobs, r.Source)
		}
		all = append(all, found)
	}

	return all
}
