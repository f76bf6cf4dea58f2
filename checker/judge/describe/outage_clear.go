package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// recoveryClauses says that the danger of an outage is over, and which nodes have quorum. It is empty while the danger lasts, or while
// a degraded link is likely to bring it back.
func recoveryClauses(f *facts.Facts, o *outage.Outage, entry *checker.Incident) []format.Text {
	a := &entry.Alarm
	if a.Lasts() || !f.Danger.Settled || f.Danger.Near || (StaysUrgent(f, entry) && !o.NotifiedLastLink()) {
		return nil
	}

	missing := facts.GroupOf(f, facts.NonMembers(f))
	countedDown := slices.ContainsFunc(entry.Resets, func(r outage.Reset) bool { return !r.Since.Before(o.Alarm) })

	var over format.Text
	switch off := HALapse(f); {
	case len(missing.Nodes) > 0:
		over = format.Textf("this fault has ended, but %s %s still missing", missing, missing.Verb("is", "are"))
	case o.NotifiedLastLink() && len(o.Fences) == 0 && !off.IsZero():
		over = format.Textf("the risk of fencing is over: %s", off)
	case o.NotifiedLastLink() && len(o.Fences) == 0:
		over = format.TextOf("the risk of fencing is over")
	case a.Divided, len(o.Fences) > 0:
		over = format.TextOf("the membership is complete again")
	case countedDown:
		over = format.TextOf("all watchdog countdowns have stopped")
	default:
		over = format.TextOf("the cluster did not split")
	}

	return []format.Text{over, quorumClause(f)}
}

// quorumClause says that the members of a settled ring have quorum.
func quorumClause(f *facts.Facts) format.Text {
	members, missing := facts.GroupOf(f, f.Refs(f.Daemon.Members)), facts.GroupOf(f, facts.NonMembers(f))

	return checker.Statement{Who: facts.SubjectAfter(members, f, missing), Verb: checker.KeepsQuorum}.Text()
}

// StaysUrgent reports whether an incident is packet loss or congestion on the only working link, and still causes frequent token
// timeouts.
func StaysUrgent(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause.IsLossOrDelay() && i.Verdict.ActiveLevel == policy.Urgent && f.FaultyLastLink
}
