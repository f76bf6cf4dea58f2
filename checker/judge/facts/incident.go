package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file answers questions about an incident, such as whether its fault lasts. Within this package, the incidents are those
// of the last Step.

// EvidenceFor is how long an observation still counts as present evidence.
const EvidenceFor = 3 * time.Second

// FaultLasts reports whether there is present evidence of an incident's fault. If not, the incident is in its recovery period.
func FaultLasts(f *Facts, i *checker.Incident) bool {
	// Light packet loss gives a symptom only now and then, so its level decides instead.
	v := &i.Verdict
	lossGoesOn := i.Cause == incident.Loss && (i.Tolerated || (v.ActiveLevel > policy.Unusual && !v.Expected(f.Now) && !v.LossIsOver(f.Now)))

	evident := f.Now.Sub(i.LastEvidence) < EvidenceFor || lossGoesOn || i.StaysUnusual() || queueUnmeasured(f, i)

	return evident && !v.Repaired && !linkIsBack(f, i)
}

// linkIsBack reports whether the dead link of an incident works again between the running nodes. Fenced nodes keep the evidence of
// the incident fresh until they have booted, which would otherwise look like a link that is still down.
func linkIsBack(f *Facts, i *checker.Incident) (back bool) {
	if len(f.Rebooting) == 0 || i.Cause != incident.Cut || i.Place.Link == incident.AllLinks {
		return false
	}

	for _, g := range f.Grades {
		away := func(node uint32) bool { return slices.Contains(f.Rebooting, node) && f.Absent(node) }
		switch {
		case !i.Place.Concerns(g.Path), away(g.Path.A), away(g.Path.B):
		case g.Health == LinkDown:
			return false
		case g.Health == linkWorks:
			back = true
		}
	}

	return back
}

// ExpectedBack reports whether the fault of an incident is likely to return: it recurs, or it is brief and has recently caused a
// token timeout.
func ExpectedBack(f *Facts, i *checker.Incident) bool {
	v := &i.Verdict

	return v.Expected(f.Now) || (v.ActiveLevel >= policy.Costly && v.Kind != policy.Cut && !v.LossIsOver(f.Now))
}

// FailsItsLink reports whether an incident makes its paths count as failing, so that predictions do not rely on them.
func FailsItsLink(f *Facts, i *checker.Incident) bool {
	v := &i.Verdict

	switch {
	case v.ActiveLevel <= policy.Unusual, i.Cause == incident.Loss && v.LossIsOver(f.Now), i.Cause.IsLocal(), i.Cause == incident.MTU:
		return false
	case v.Kind == policy.Cut, i.Cause == incident.Cut && i.Place.Link != incident.AllLinks:
		// A link that is down now is graded as down elsewhere. It counts as failing here only if it keeps going down.
		return i.Place.Link != incident.AllLinks && v.Expected(f.Now)
	case i.Cause == incident.Cut && !FaultLasts(f, i) && !v.Expected(f.Now):
		// The fault has ended, and only guests that wait for HA keep its level up.
		return false
	case i.Cause == incident.Flows:
		return v.ActiveLevel >= policy.Costly && i.Place.Link != incident.AllLinks
	case i.Place.Link == incident.AllLinks:
		// A fault on all links that only causes token timeouts has its own diagnosis.
		return v.TooLossy || v.ActiveLevel == policy.Urgent || i.Queue.Full()
	}

	return true
}

// queueUnmeasured reports whether the agent has restarted during congestion, and has yet to measure it again.
func queueUnmeasured(f *Facts, i *checker.Incident) bool {
	return i.Queue.Longest > 0 && slices.ContainsFunc(f.Paths, func(p *Path) bool {
		return p.fullBeforeStart(f) && i.Place.Concerns(f.Edge(p))
	})
}

// SplitNoted separates the incidents that are at least a warning from those that are only noted.
func SplitNoted(all []checker.Incident) (open, noted []checker.Incident) {
	for _, i := range all {
		if i.Severity >= checker.Warning {
			open = append(open, i)
		} else {
			noted = append(noted, i)
		}
	}

	return open, noted
}

// PeerIncidents returns the incidents in the peers' current bulletins.
func PeerIncidents(f *Facts) []incident.PeerIncident {
	var out []incident.PeerIncident
	for _, v := range f.Views {
		if !f.Current(v) {
			continue
		}
		for _, i := range v.Incidents {
			ago := func(d time.Duration) time.Time { return v.At.Add(-d) }
			t := incident.PeerIncident{
				By: v.Node, Named: incident.Place{Side: i.Side, Link: i.Link, Host: i.Host, Inside: i.Inside},
				Cause: incident.CauseOf(i.Cause), Since: ago(i.Age), LastEvidence: ago(i.LastEvidence), RecoveryPeriod: i.RecoveryPeriod, CausesTokenTimeouts: i.CausesTokenTimeouts,
			}
			if i.Critical {
				t.Paged = ago(i.Paged)
			}
			out = append(out, t)
		}
	}
	return out
}
