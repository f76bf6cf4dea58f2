package checker

// Diagnosis names the situation of a cluster, as one node sees it. The state, the headline and the instruction of a
// Standing follow from it. A later version may add diagnoses.
type Diagnosis string

// The diagnoses of a cluster that is not safe.
const (
	DiagnosisForced       Diagnosis = "forced"         // this node has quorum only because the expected votes were lowered
	DiagnosisOwnCountdown Diagnosis = "own-countdown"  // this node is about to reset, and no clean cut says more
	DiagnosisRepaired     Diagnosis = "repaired"       // the network is back, and Corosync or HA has yet to follow
	DiagnosisCorosyncGone Diagnosis = "outage"         // Corosync does not run on the missing nodes
	DiagnosisUnsettled    Diagnosis = "unsettled"      // some nodes reach each other only through others
	DiagnosisSplit        Diagnosis = "split"          // a cut has divided the cluster, and Corosync has decided about this side
	DiagnosisCutComing    Diagnosis = "cut-coming"     // it has not decided yet
	DiagnosisHALink       Diagnosis = "ha-link"        // the link that carries Corosync's traffic is too bad for HA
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
	DiagnosisWorsening   Diagnosis = "worsening"     // the round trips of a line are unusual for it, and not yet steady
	DiagnosisDevice      Diagnosis = "device"        // the quorum device is lost or failing
	DiagnosisHAStuck     Diagnosis = "ha-stuck"      // the HA manager or an LRM does not work
	DiagnosisDisarmed    Diagnosis = "ha-disarmed"   // HA has been disarmed for longer than planned work takes
	DiagnosisDisk        Diagnosis = "disk"          // the disk of a node keeps its pmxcfs from writing
	DiagnosisStorage     Diagnosis = "storage"       // a node reports no status, as when a storage hangs
	DiagnosisLastPort    Diagnosis = "last-port"     // a bond that carries all links of a node has one port left
	DiagnosisGuestsDown  Diagnosis = "guests-down"   // guests went down with their node, and HA has yet to start them
	DiagnosisForecast    Diagnosis = "forecast"      // the network is expected to cost the token, and no place is known for that
	DiagnosisReturning   Diagnosis = "returning"     // faults come and go: the cluster is unstable
	DiagnosisEased       Diagnosis = "eased"         // an incident is in its calm period, but some fault goes on
)

// DiagnosisImproving keeps the state Not safe or At risk for a few seconds after it has ended, so that the status does not flicker.
const DiagnosisImproving Diagnosis = "improving"

// The diagnoses of a cluster that is recovering, or safe.
const (
	DiagnosisEnded Diagnosis = "ended" // all faults have ended, and an incident is in its calm period
	DiagnosisSafe  Diagnosis = "safe"
)
