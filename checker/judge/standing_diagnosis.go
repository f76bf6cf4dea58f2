package judge

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// diagnose names the situation. The first case that applies counts, so each may assume that the earlier ones do not.
func (s *situation) diagnose() checker.Diagnosis {
	f, next := s.Facts, &s.Standing

	switch {
	case f.Danger.Has(outage.Forced):
		return checker.DiagnosisForced
	case s.own != nil && !facts.CutExplains(s.own):
		return checker.DiagnosisOwnCountdown
	case f.Danger.Has(outage.BadLastLink) && s.counting == nil && !hasSides(f) && !s.inquorate():
		return checker.DiagnosisHALink
	case s.unsafe != "" && s.onlyWaits():
		return checker.DiagnosisRepaired
	case s.departure != nil:
		return checker.DiagnosisCorosyncGone
	case s.own != nil && !hasSides(f):
		return checker.DiagnosisOwnCountdown
	case hasSides(f) && facts.SideDecided(f):
		return checker.DiagnosisSplit
	case hasSides(f):
		return checker.DiagnosisCutComing
	case f.Split != nil:
		return checker.DiagnosisUnsettled
	case s.unsafe == checker.ReasonReset:
		return checker.DiagnosisCountdown
	case s.joins():
		return checker.DiagnosisChanging
	case s.inquorate():
		return checker.DiagnosisNoQuorum
	case s.unsafe == checker.ReasonForming:
		return checker.DiagnosisForming
	case s.unsafe == checker.ReasonLost:
		return checker.DiagnosisLost
	case s.unsafe == checker.ReasonNoQuorum:
		return checker.DiagnosisPeerNoQuorum

	case f.Standalone:
		return checker.DiagnosisStandalone
	case !s.report.Corosync.Fresh || !s.report.Quorum.Known || next.Present == nil:
		return checker.DiagnosisNoCorosync
	case next.Err != nil:
		return checker.DiagnosisLimit
	case next.Prospect == nil && s.formsAsUsual():
		return s.tokenAtRisk()
	case next.Prospect == nil:
		return checker.DiagnosisChanging

	// From here on the ring is settled, and has quorum.
	case next.Status.State == checker.NotSafe:
		return checker.DiagnosisLosingQuorum
	case describe.DiskStopsPmxcfs(f):
		return checker.DiagnosisDisk
	case s.unstable != nil:
		return checker.DiagnosisReturning
	case next.Status.State == checker.AtRisk:
		return checker.DiagnosisExposed
	case s.threat != nil, s.worsening != nil:
		return s.tokenAtRisk()
	case len(next.Present.NoDevice)+len(lossyToDevice(f)) > 0:
		return checker.DiagnosisDevice
	case describe.StuckDaemon(f) != "":
		return checker.DiagnosisHAStuck
	case f.Protection.Disarmed.Forgotten():
		return checker.DiagnosisDisarmed
	case len(facts.StaleStatuses(f)) > 0:
		return checker.DiagnosisStorage
	case describe.OnLastPort(f):
		return checker.DiagnosisLastPort
	case facts.AwaitedGuests(f) > 0:
		return checker.DiagnosisGuestsDown
	case next.Status.State == checker.SafetyUnknown:
		return checker.DiagnosisUnobserved
	case s.eased != nil, s.ended != nil && s.faultRemains():
		return checker.DiagnosisEased
	case s.ended != nil:
		return checker.DiagnosisEnded
	case s.forecast() != nil:
		return checker.DiagnosisForecast
	}

	return checker.DiagnosisSafe
}

// faultRemains reports whether a fault goes on that makes no failure cost more. A dead or lossy link may have no
// incident yet, and the headline names every link that the next failures count as down or failing.
func (s *situation) faultRemains() bool {
	links := s.Standing.Present

	return s.lasting != nil || len(links.Down)+len(links.Failing) > 0 || s.lossWithoutIncident() != nil
}

// lossWithoutIncident returns a warning about a lossy path that belongs to no incident, or nil.
func (s *situation) lossWithoutIncident() *checker.Finding {
	for k := range s.report.Findings {
		if x := &s.report.Findings[k]; x.Code == checker.CodePathLoss && x.Severity >= checker.Warning && x.Incident == "" {
			return x
		}
	}

	return nil
}

// tokenAtRisk names the situation in which a place is costly, or else on its way there.
func (s *situation) tokenAtRisk() checker.Diagnosis {
	if s.threat == nil {
		return checker.DiagnosisWorsening
	}

	return checker.DiagnosisTokenAtRisk
}

// hasSides reports whether a cut divides the cluster into sides whose nodes reach each other.
func hasSides(f *facts.Facts) bool {
	return f.Split != nil && f.Split.Transitive && len(f.Split.Partitions) > 1
}

// onlyWaits reports whether the network is repaired, and nothing else needs to be done to make the ring whole.
func (s *situation) onlyWaits() bool {
	if n := cmp.Or(s.own, s.counting); n != nil && !facts.RepairSaves(n) {
		return false
	}
	if s.Danger.Has(outage.BadLastLink) {
		return false
	}
	if s.Danger.Repaired {
		return true
	}

	// This node may have seen the cut only in the bulletins of others.
	i := cmp.Or(s.dividing, s.departure, s.first)

	return i != nil && i.Instruction.Action == incident.ActionAwaitRing && !slices.ContainsFunc(s.report.Incidents, s.stillDivides)
}

// stillDivides reports whether an incident keeps nodes apart, or keeps them from voting, and asks for a repair.
func (s *situation) stillDivides(i checker.Incident) bool {
	costly := describe.Divides(s.Facts, &i) || len(i.Lost) > 0 || i.NoQuorum

	return costly && !i.Traits().Condition && incident.AsksForWork(i.Instruction)
}
