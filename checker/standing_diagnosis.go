package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// Diagnosis names the situation of a cluster, as one node sees it. The state, the headline and the instruction of a
// Standing follow from it. A later version may add diagnoses.
type Diagnosis string

// The diagnoses of a cluster that is not safe.
const (
	DiagnosisForced       Diagnosis = "forced"         // this node has quorum only because the expected votes were lowered
	DiagnosisOwnCountdown Diagnosis = "own-countdown"  // this node is about to reset, and no clean cut says more
	DiagnosisRepaired     Diagnosis = "repaired"       // the network is back, and Corosync or HA has yet to follow
	DiagnosisOutage       Diagnosis = "outage"         // Corosync does not run on the missing nodes
	DiagnosisUnsettled    Diagnosis = "unsettled"      // some nodes reach each other only through others
	DiagnosisSplit        Diagnosis = "split"          // a cut has divided the cluster, and Corosync has decided about this side
	DiagnosisCutComing    Diagnosis = "cut-coming"     // it has not decided yet
	DiagnosisCountdown    Diagnosis = "countdown"      // another node is about to reset, without a cut
	DiagnosisNoQuorum     Diagnosis = "no-quorum"      // this node has no quorum, without a cut
	DiagnosisForming      Diagnosis = "forming"        // the ring has lost its token
	DiagnosisLost         Diagnosis = "lost"           // a node is outside of the membership, and has not left cleanly
	DiagnosisPeerNoQuorum Diagnosis = "peer-no-quorum" // another member has no quorum
	DiagnosisLosingQuorum Diagnosis = "losing-quorum"  // members will lose quorum without a further failure
)

// The diagnoses of a cluster whose state is unknown.
const (
	DiagnosisStandalone Diagnosis = "standalone"  // this node is in no cluster
	DiagnosisNoCorosync Diagnosis = "no-corosync" // its Corosync does not answer
	DiagnosisLimit      Diagnosis = "limit"       // the model does not support this cluster
	DiagnosisChanging   Diagnosis = "changing"    // the membership is changing
	DiagnosisUnobserved Diagnosis = "unobserved"  // nobody measures a link or the quorum device, and that decides
)

// The diagnoses of a cluster that is at risk.
const (
	DiagnosisExposed     Diagnosis = "exposed"       // a fault makes the next failure cost more
	DiagnosisTokenAtRisk Diagnosis = "token-at-risk" // a fault that lasts is expected to cost the token
	DiagnosisDevice      Diagnosis = "device"        // the quorum device is lost or failing
	DiagnosisHAStuck     Diagnosis = "ha-stuck"      // the HA manager or an LRM does not work
	DiagnosisDisarmed    Diagnosis = "ha-disarmed"   // HA has been disarmed for longer than planned work takes
	DiagnosisDisk        Diagnosis = "disk"          // the disk of a node keeps its pmxcfs from writing
	DiagnosisStorage     Diagnosis = "storage"       // a node reports no status, as when a storage hangs
	DiagnosisLastPort    Diagnosis = "last-port"     // a bond that carries all links of a node has one port left
	DiagnosisForecast    Diagnosis = "forecast"      // the network is expected to cost the token, and no place is known for that
	DiagnosisReturning   Diagnosis = "returning"     // faults come and go: the cluster is unstable
)

// The diagnoses of a cluster that is recovering, or safe.
const (
	DiagnosisEnded Diagnosis = "ended" // a fault has ended, and its incident is in its calm period
	DiagnosisEased Diagnosis = "eased" // the critical part of a fault has ended, and its incident is still critical
	DiagnosisSafe  Diagnosis = "safe"
)

// DiagnosisBetween is given only by older agents: a fault comes and goes, and is away now.
const DiagnosisBetween Diagnosis = "between"

// diagnose names the situation. The first case that applies counts, so each may assume that the earlier ones do not.
func (s *symptoms) diagnose() Diagnosis {
	f, next := s.facts, &s.standing

	switch {
	case forcedQuorum(f):
		return DiagnosisForced
	case s.own != nil && !cutExplains(s.own):
		return DiagnosisOwnCountdown
	case s.unsafe != "" && s.onlyWaits():
		return DiagnosisRepaired
	case s.outage != nil:
		return DiagnosisOutage
	case s.own != nil && !hasSides(f):
		return DiagnosisOwnCountdown
	case hasSides(f) && sideDecided(f):
		return DiagnosisSplit
	case hasSides(f):
		return DiagnosisCutComing
	case f.split != nil:
		return DiagnosisUnsettled
	case s.unsafe == GroundReset:
		return DiagnosisCountdown
	case s.joins():
		return DiagnosisChanging
	case s.inquorate():
		return DiagnosisNoQuorum
	case s.unsafe == GroundForming:
		return DiagnosisForming
	case s.unsafe == GroundLost:
		return DiagnosisLost
	case s.unsafe == GroundNoQuorum:
		return DiagnosisPeerNoQuorum

	case f.standalone:
		return DiagnosisStandalone
	case !s.report.Corosync.Fresh || !s.report.Quorum.Known || next.present == nil:
		return DiagnosisNoCorosync
	case next.err != nil:
		return DiagnosisLimit
	case next.prospect == nil && s.formsAsUsual():
		return DiagnosisTokenAtRisk
	case next.prospect == nil:
		return DiagnosisChanging

	// From here on the ring is settled, and has quorum.
	case next.verdict.state == NotSafe:
		return DiagnosisLosingQuorum
	case diskStopsPmxcfs(f):
		return DiagnosisDisk
	case s.unstable != nil:
		return DiagnosisReturning
	case next.verdict.state == AtRisk:
		return DiagnosisExposed
	case s.threat != nil:
		return DiagnosisTokenAtRisk
	case len(next.present.NoDevice)+len(lossyToDevice(f)) > 0:
		return DiagnosisDevice
	case stuckDaemon(f) != "":
		return DiagnosisHAStuck
	case f.protection.Disarmed.forgotten():
		return DiagnosisDisarmed
	case len(staleStatuses(f)) > 0:
		return DiagnosisStorage
	case onLastPort(f):
		return DiagnosisLastPort
	case next.verdict.state == SafetyUnknown:
		return DiagnosisUnobserved
	case s.eased != nil:
		return DiagnosisEased
	case s.ended != nil:
		return DiagnosisEnded
	case s.forecast() != nil:
		return DiagnosisForecast
	}

	return DiagnosisSafe
}

// hasSides reports whether a cut divides the cluster into sides whose nodes reach each other.
func hasSides(f *facts) bool {
	return f.split != nil && f.split.Transitive && len(f.split.Partitions) > 1
}

// sideDecided reports whether Corosync has decided about this node's side of a cut.
func sideDecided(f *facts) bool {
	return f.split.Happened && f.split.Partitions[0].Basis == BasisObserved
}

// onlyWaits reports whether the network is repaired, and nothing else needs to be done to make the ring whole.
func (s *symptoms) onlyWaits() bool {
	if n := cmp.Or(s.own, s.counting); n != nil && !repairSaves(n) {
		return false
	}
	if awaitsRing(s.facts) {
		return true
	}

	// This node may have seen the cut only in the bulletins of others.
	i := cmp.Or(s.dividing, s.outage, s.first)

	return i != nil && i.Instruction.Action == incident.ActionAwaitRing && !slices.ContainsFunc(s.report.Incidents, s.stillDivides)
}

// stillDivides reports whether an incident keeps nodes apart, or keeps them from voting, and asks for a repair.
func (s *symptoms) stillDivides(i Incident) bool {
	costly := divides(s.facts, &i) || len(i.Lost) > 0 || i.NoQuorum

	return costly && !i.Traits().Condition && incident.AsksForWork(i.Instruction)
}
