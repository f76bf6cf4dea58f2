package explain

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Cause is the root cause of an incident.
type Cause string

// The values of Cause. docs/explain.md describes them.
const (
	CauseNone    Cause = "none"
	CauseUnknown Cause = "unknown"

	CauseNetworkCut      Cause = "network-cut"
	CausePacketLoss      Cause = "packet-loss"
	CauseMTU             Cause = "mtu"
	CauseLoop            Cause = "loop"
	CauseNICHang         Cause = "nic-hang"
	CauseFailedToReceive Cause = "failed-to-receive"
	CauseKnetFault       Cause = "knet-fault"
	CauseQuorumDevice    Cause = "quorum-device"

	CauseHostStall     Cause = "host-stall"
	CauseHostHang      Cause = "host-hang"
	CausePowerLoss     Cause = "power-loss"
	CauseKernelPanic   Cause = "kernel-panic"
	CauseStorageHang   Cause = "storage-hang"
	CauseClockStep     Cause = "clock-step"
	CauseAdminShutdown Cause = "admin-shutdown"
	CauseOtherWatchdog Cause = "other-watchdog"

	CauseCorosyncStopped Cause = "corosync-stopped"
	CauseCorosyncCrash   Cause = "corosync-crash"
	CauseStartRefused    Cause = "start-refused"
	CauseConfigVersion   Cause = "config-version"
	CauseConfigError     Cause = "config-error"
	CauseAuthKey         Cause = "authkey"
	CauseSyncHang        Cause = "sync-hang"

	CauseDiskFull      Cause = "disk-full"
	CausePmxcfsHang    Cause = "pmxcfs-hang"
	CausePmxcfsStopped Cause = "pmxcfs-stopped"
	CausePmxcfsCrash   Cause = "pmxcfs-crash"
	CauseHADaemonDied  Cause = "ha-daemon-died"

	CauseMigrationFailed Cause = "migration-failed"

	CauseFencing Cause = "fencing"
	CauseSBD     Cause = "sbd"

	causeUnsettled Cause = "ring-unsettled"
)

// Confidence is how well the given logs support a cause.
type Confidence string

// The values of Confidence.
const (
	Certain  Confidence = "certain"
	Likely   Confidence = "likely"
	Possible Confidence = "possible"
	None     Confidence = "none"
)

// atMost returns the lower of two confidences.
func atMost(a, b Confidence) Confidence {
	order := []Confidence{None, Possible, Likely, Certain}
	return order[min(slices.Index(order, a), slices.Index(order, b))]
}

// cause is an entry of the table of causes. Its texts may contain {placeholders}: those that Logs.fill replaces, or the
// name of a value in the message that proves the cause.
type cause struct {
	name       Cause
	detail     string // see Report.Detail
	confidence Confidence

	kinds    []logs.Kind                        // messages that prove it; none: it follows from the pattern of events
	when     func(l *Logs, s *sign) bool        // an additional condition on such a message; nil: none
	complete func(l *Logs, f *fault)            // finishes a fault once it has all its messages; may be nil
	grade    func(l *Logs, f *fault) Confidence // replaces confidence once the consequences are known; may be nil

	until  []logs.Kind   // the fault lasts until the node logs one of these; none: until the last message
	reach  time.Duration // how long after that links may still go down because of it; 0: it takes no link down
	recurs time.Duration // messages of a node this far apart are still one fault, if that is above quietPeriod
	harm   severity      // the least that it counts as

	symptom     bool // other faults cause it, too; then it is no fault of its own
	momentary   bool // each of its messages is an event of its own, with a working node in between
	retries     bool // the daemon logs each failed attempt, and nothing when one succeeds
	local       bool // it takes no node out of the ring
	everywhere  bool // it takes down links between any nodes
	stopsHost   bool // it ends the node's boot
	shutsDown   bool // it leads to an orderly shutdown
	provesReset bool // it is the reason if the node is reset
	ofDevice    bool // it concerns only the vote of the quorum device
	fences      bool // it is fencing itself
	ofHost      bool // a lack of memory or a failing disk can be behind it

	what    string // one sentence, written for people who do not know Corosync
	because string // the sentence that says why; "": the first of why, or else of unknown
	why     []string
	reasons func(l *Logs, f *fault) []statement // further conclusions; may be nil
	unknown []string                            // what logs cannot show
	advice  []string                            // the most useful first

	pveWhy, pveAdvice []string // not for a cluster of Pacemaker
}

// causes are the causes that messages prove. If two begin at the same time, the one higher in the table caused the other.
var causes = slices.Concat(hostCauses, corosyncCauses, proxmoxCauses, ringSymptoms, hangSymptoms, deviceCauses, fenceCauses)

// The values of Report.Detail.
const (
	detailMemory  = "out-of-memory"
	detailStale   = "stale-member"
	detailForeign = "foreign-packets"
	detailCarrier = "carrier"
	detailStop    = "failed-stop"
)

// fromPattern reports whether no single message proves the cause, so that missing lines can change it.
func (c *cause) fromPattern() bool { return len(c.kinds) == 0 }

const seeMembers = "check on {nodes} which nodes are missing: {showMembers}"

// Causes that these logs do not show.
var (
	absent = &cause{
		name: CauseUnknown, confidence: None,
		what:    "{peers} disappeared from the cluster at {clock} without notice, and {back}.",
		because: "{whyAbsent}",
		reasons: (*Logs).absenceReasons,
		unknown: []string{"why {peers} disappeared: {ownLog}"},
		advice:  []string{"get the full log of {peers} around {at}, and run explain again with all logs"},
	}
	unheard = &cause{
		name: CauseUnknown, confidence: None,
		what:    "Contact with {peers} was lost at {clock}, and {back}{nobodyLeft}.",
		because: "{whyAbsent}",
		reasons: (*Logs).absenceReasons,
		unknown: []string{"whether the network or {peers} failed: {ownLog}"},
		advice: []string{
			"get the full log of {peers} around {at}, and run explain again with all logs",
			"if it happens again, measure all paths: run 'quorumwatch check' on a node",
		},
	}
	ended = &cause{
		name: CauseUnknown, confidence: None,
		what:    "Corosync had stopped on {peers}: the other nodes lost that node at {clock}, and its Corosync started again before it rejoined.",
		because: "These logs do not show whether Corosync was killed, crashed or was stopped, or whether the whole node restarted.",
		unknown: []string{"what terminated Corosync on {peers}: the systemd and kernel messages would show it"},
		advice:  []string{"get the full log of {peers} around {at} (journalctl without -u and -p), and run explain again"},
	}
	killedLate = &cause{
		name: CauseUnknown, confidence: None,
		what:    "Corosync probably hung on {peers}: the other nodes lost that node at {clock}, and it logged no network fault.",
		because: "Somebody later killed its Corosync with systemctl and started it again; that was the fix, not the cause.",
		unknown: []string{"why Corosync hung on {peers}"},
		advice:  []string{"install the available updates, especially corosync and libknet1"},
	}
	missed = &cause{
		name: CauseUnknown, confidence: None,
		what:    "The HA manager on {nodes} lost {node} by {clock}.",
		because: "These logs do not show why: it was shut down, crashed, lost power or was cut off.",
		unknown: []string{"why {node} left: its own log and the Corosync messages of the other nodes would show it"},
		advice:  []string{"get the full logs of all nodes from a few minutes before {at}, and run explain again"},
	}
	resending = &cause{
		name: CausePacketLoss, confidence: Possible,
		what:    "Packets between the nodes were lost from {clock} on: {nodes} requested retransmissions, and the token was late.",
		because: "These logs do not show where, because no link went down.",
		unknown: []string{"which path loses packets, or whether a node is too slow to process them"},
		advice:  []string{"measure all paths: run 'quorumwatch check' on a node"},
	}
	restartAfterCorosync = &cause{
		name: CauseUnknown, confidence: None,
		what: "{nodes} restarted.",
		because: "Corosync stopped there before the node did, so the node did not lose power: it was either a clean reboot " +
			"or a reset after Corosync had failed, and these logs do not show which.",
		advice: []string{"get the full log of {nodes} (journalctl without -u and -p), and run explain again"},
	}
	restart = &cause{
		name: CauseUnknown, confidence: None,
		what:    "Corosync stopped suddenly on {nodes} and started again.",
		because: "Either the node lost power, was reset or crashed, or only Corosync crashed; Corosync's own messages do not show which.",
		advice:  []string{"get the full log of {nodes} (journalctl without -u), and run explain again"},
	}
	unseen = &cause{
		name: CauseUnknown, confidence: None,
		what:    "{nodes} started at {clock} after it had stopped without a shutdown, but the log from before that start is missing.",
		why:     []string{"The file system or the journal had to be repaired: {line}"},
		reasons: func(_ *Logs, f *fault) []statement { return f.resetReason(f.nodes[0], f.from) },
		unknown: []string{"why {nodes} stopped: the log of the previous boot would show it"},
		advice:  []string{"get the log of the previous boot (journalctl -b -1), and run explain again"},
	}
	isolated = &cause{
		name: CauseUnknown, confidence: None,
		what:    "{nodes} had no quorum (no contact with the majority of the cluster) at {clock}.",
		because: "These logs do not show why.",
		unknown: []string{"why the other nodes were unreachable: their logs would show it"},
		advice:  []string{"get the full logs of all nodes around {at}, and run explain again", seeMembers},
	}
	lostByName = &cause{
		name: CauseUnknown, confidence: None,
		what:    "{nodes} lost contact with {blamed} at {clock}, and therefore lost quorum.",
		because: "These logs do not show why: {blamed} may have been shut down, crashed, lost power or been cut off.",
		unknown: []string{"what happened on {blamed}: its own log would show it"},
		advice:  []string{"get the full log of {blamed} around {at}, and run explain again with all logs", seeMembers},
	}
	noQuorum = &cause{
		name: CauseUnknown, confidence: None,
		what:    "{nodes} had no quorum (no contact with the majority of the cluster) at {clock}, so /etc/pve was read-only: {program} logged \"{line}\"{times}.",
		because: "These logs do not show why, or since when.",
		unknown: []string{"when and why {nodes} lost quorum: Corosync's messages would show it"},
		advice:  []string{seeMembers + "; then run explain again with Corosync's messages (journalctl -b -u corosync -u pve-cluster)"},
	}
	reconfigured = &cause{
		name: CauseUnknown, confidence: None,
		what:    "{nodes} lost quorum at {clock}, when Corosync reloaded its configuration; no node left.",
		because: "That happens when a node is added, because its vote is expected before it is running.",
		unknown: []string{"what was changed in corosync.conf"},
		advice:  []string{"if quorum does not come back, start Corosync on the new node, and compare corosync.conf with its previous version"},
	}
	leftSomehow = &cause{
		name: CauseUnknown, confidence: None, reach: time.Minute, shutsDown: true,
		what:    "{peers} left the cluster at {clock}.",
		because: "These logs do not show why: they contain only some of Corosync's messages, in which a shutdown and a failure look the same.",
		advice:  []string{"get the full log of {peers} around {at}, and run explain again with all logs"},
	}
	tokenOnly = &cause{
		name: CauseUnknown, confidence: None,
		what:    "Corosync had a token timeout at {clock}, but the membership stayed the same: no node left, and no node was fenced because of it.",
		because: "These logs do not show why, but they show no stalled node, so the network is the first suspect.",
		unknown: []string{"whether a path lost packets, or a node stalled too briefly to log it"},
		advice:  []string{"if it happens again, measure all paths: run 'quorumwatch check' on a node"},
	}
	unexplainedReset = &cause{
		name: CauseUnknown, confidence: None,
		what:    "HA on {nodes} had stopped renewing the watchdog, and these logs do not show what led to that.",
		unknown: []string{"what prevented HA from renewing it: usually a loss of quorum, or a hanging /etc/pve or storage"},
		advice:  []string{"get the full logs of all nodes from a few minutes before {at}, and run explain again"},
	}
	unexplainedTrouble = &cause{
		name: CauseUnknown, confidence: None,
		what:    "At {clock}, {nodes} logged \"{line}\"{times}: {meaning}.",
		because: "These logs show that problem, but not its cause.",
		unknown: []string{"what caused it, and what followed"},
		advice:  []string{"get the full logs of all nodes from a few minutes before {at} to a few minutes after, and run explain again"},
	}
	unknownWarning = &cause{
		name: CauseUnknown, confidence: None,
		what:    "At {clock}, {program} on {nodes} logged a warning or an error that quorumwatch does not recognize: \"{line}\".",
		because: "Look into this message first, because no other line shows a fault.",
		unknown: []string{"what this message means, and whether it did any harm"},
		advice:  []string{"search for the message in the source code and forums of {program}", "get the full logs of all nodes around {at}, and run explain again"},
	}
)
