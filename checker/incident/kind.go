package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Kind is what an incident is about. Cause says the same less exactly, because the list of causes cannot grow. A later version may
// add kinds.
type Kind string

// The kinds that no Cause names. Each of the others is the word of its cause.
const (
	KindForcedQuorum Kind = "forced-quorum" // the expected votes were lowered, and no cut has led to that
	KindHAManager    Kind = "ha-manager"    // this and the next four are the HAFault of the same name
	KindHALRM        Kind = "ha-lrm"
	KindHAFence      Kind = "ha-fence"
	KindHARecovery   Kind = "ha-recovery"
	KindHAError      Kind = "ha-error"

	KindHALink Kind = "ha-link" // the link that carries Corosync's traffic is too unreliable for HA

	KindHADisarmed Kind = "ha-disarmed" // HA has stayed disarmed
	KindAgentAway  Kind = "agent-away"  // the agent of a member has stayed away

	KindMaintenance Kind = "maintenance"      // a node has stayed in maintenance
	KindRelief      Kind = "emergency-timers" // the emergency timers are still set
	KindReplication Kind = "replication"      // a replication keeps failing

	KindPort    Kind = "port"    // a bond has lost a port, or a port its speed
	KindDisk    Kind = "disk"    // the disk below pmxcfs is full, nearly full or frozen
	KindStorage Kind = "storage" // a node reports no status, as when a storage hangs
)

// KindNoSpareVote is the kind for which the cause NoSpareVote is true.
const KindNoSpareVote Kind = "no-spare-vote"

// Traits are what all incidents of one Kind have in common.
type Traits struct {
	Kind Kind

	// Cause and HAFault are what released programs read in place of Kind.
	Cause   Cause
	HAFault HAFault

	// Key is that of every incident of this kind. It is empty if the key depends on the place.
	Key string

	// Condition says that the fault has no effect on the paths and the token of the ring.
	Condition bool

	// Lapse says that protection is missing, and that nothing of the ring is broken. The headline names it in every state.
	Lapse bool

	// Runbook is its section in docs/runbooks.md.
	Runbook string

	// Finding is the code of the finding that usually shows it.
	Finding string

	// Once says that no reminders are sent: the fault can last for weeks, and does not get worse by itself.
	Once bool

	// Muting says what can suppress its notifications.
	Muting Muting
}

// Muting says what can suppress the notifications about an incident.
type Muting int

// The values of Muting.
const (
	MutedByWork    Muting = iota // a silence, or planned work on all of its nodes
	MutedBySilence               // only a silence
	MutedNever
)

// haRunbook is the section for all faults of HA.
const haRunbook = "ha-does-not-work"

// allKinds has every kind. Of those with the same cause, the first is the one that the cause names.
var allKinds = []Traits{
	{Kind: "unknown", Cause: Unknown, Runbook: "unknown", Finding: "token-lost"},

	// Faults of paths.
	{Kind: "knet", Cause: Knet, Runbook: "knet", Finding: "knet-down"},
	{Kind: "cut", Cause: Cut, Runbook: "cut", Finding: "peer-cut"},
	{Kind: "loss", Cause: Loss, Runbook: "loss", Finding: "path-loss"},
	{Kind: "delay", Cause: Delay, Runbook: "delay", Finding: "path-delay"},
	{Kind: "mtu", Cause: MTU, Runbook: "mtu", Finding: "mtu-black-hole"},
	{Kind: "flows", Cause: Flows, Runbook: "flows", Finding: "path-flows"},

	// Faults of a node itself.
	{Kind: "stall", Cause: Stall, Runbook: "stall", Finding: "host-pause"},
	{Kind: "interface", Cause: Interface, Runbook: "interface", Finding: "local-link"},
	{Kind: "corosync", Cause: Corosync, Runbook: "corosync", Finding: "corosync-stopped"},
	{Kind: "watchdog", Cause: Watchdog, Runbook: "watchdog", Finding: "fence-countdown"},

	// Faults of the quorum device.
	{Kind: "device-unreachable", Cause: DeviceUnreachable, Condition: true, Runbook: "device-unreachable", Finding: "device-unreachable"},
	{Kind: "device-loss", Cause: DeviceLoss, Condition: true, Runbook: "device-loss", Finding: "device-loss"},
	{Kind: "device-stopped", Cause: DeviceStopped, Condition: true, Runbook: "device-stopped", Finding: "device-stopped"},
	{Kind: "device-refused", Cause: DeviceRefused, Condition: true, Runbook: "device-refused", Finding: "device-refused"},
	{Kind: "device-heuristics", Cause: DeviceHeuristics, Condition: true, Runbook: "device-heuristics", Finding: "device-heuristics"},

	// The cluster as a whole.
	{Kind: policy.Unstable, Cause: Unknown, Key: policy.Unstable, Condition: true, Runbook: "unstable", Finding: "token-lost", Muting: MutedBySilence},

	// Faults of the votes.
	{
		Kind: KindNoSpareVote, Cause: NoSpareVote, Key: "votes", Condition: true,
		Runbook: "no-spare-vote", Finding: "no-spare-votes", Once: true,
	},
	{
		Kind: KindForcedQuorum, Cause: NoSpareVote, Key: "votes/forced", Condition: true,
		Runbook: "forced-quorum", Finding: "expected-votes", Muting: MutedNever,
	},

	// Faults of HA itself. Planned work is no fault of HA in the first place, so it does not mute them.
	{
		Kind: KindHAManager, Cause: Watchdog, HAFault: HAManager, Key: "ha/manager", Condition: true,
		Runbook: haRunbook, Finding: "ha-manager-dead", Muting: MutedBySilence,
	},
	{
		Kind: KindHALRM, Cause: Watchdog, HAFault: HALRM, Key: "ha/lrm", Condition: true,
		Runbook: haRunbook, Finding: "ha-lrm-dead", Muting: MutedBySilence,
	},
	{
		Kind: KindHAFence, Cause: Watchdog, HAFault: HAFence, Key: "ha/fence", Condition: true,
		Runbook: haRunbook, Finding: "ha-guest-stuck", Muting: MutedBySilence,
	},
	{
		Kind: KindHARecovery, Cause: Watchdog, HAFault: HARecovery, Key: "ha/recovery", Condition: true,
		Runbook: haRunbook, Finding: "ha-guest-stuck", Muting: MutedBySilence,
	},
	{
		Kind: KindHAError, Cause: Watchdog, HAFault: HAError, Key: "ha/error", Condition: true,
		Runbook: haRunbook, Finding: "ha-guest-stuck", Muting: MutedBySilence,
	},

	// This is never muted, because planned work on a backup link is a likely way to cause it.
	{Kind: KindHALink, Cause: Watchdog, Key: "ha/link", Condition: true, Runbook: "ha-link", Finding: "path-loss", Muting: MutedNever},

	// Protection that is missing.
	{
		Kind: KindHADisarmed, Cause: Watchdog, Key: "ha/disarmed", Condition: true,
		Runbook: "ha-disarmed", Finding: "ha-disarmed", Muting: MutedBySilence, Lapse: true,
	},
	{Kind: KindAgentAway, Cause: Unknown, Key: "host/agent", Condition: true, Runbook: "agent", Finding: "agent-silent", Lapse: true},
	{
		Kind: KindMaintenance, Cause: Watchdog, Key: "ha/maintenance", Condition: true,
		Runbook: "maintenance", Finding: "ha-maintenance", Muting: MutedBySilence, Lapse: true,
	},
	{
		Kind: KindRelief, Cause: Unknown, Key: "ring/timers", Condition: true,
		Runbook: "ha-link", Finding: "emergency-timers", Muting: MutedBySilence, Lapse: true,
	},
	{
		Kind: KindReplication, Cause: Watchdog, Key: "ha/replication", Condition: true,
		Runbook: "replication", Finding: "replication-failing", Muting: MutedBySilence, Lapse: true, Once: true,
	},

	// Faults of a node's hardware.
	{Kind: KindPort, Cause: Interface, Key: "host/port", Condition: true, Runbook: "port", Finding: "port-degraded", Once: true},
	{Kind: KindDisk, Cause: Watchdog, Key: "host/disk", Condition: true, Runbook: "disk", Finding: "system-disk", Muting: MutedBySilence},
	{Kind: KindStorage, Cause: Watchdog, Key: "host/storage", Condition: true, Runbook: "storage", Finding: "status-stale"},
}

// Kinds returns the traits of all kinds.
func Kinds() []Traits { return slices.Clone(allKinds) }

// Traits returns the traits of a kind. Those of a kind of a later version are the ones of "unknown".
func (k Kind) Traits() Traits { return *firstKind(func(t *Traits) bool { return t.Kind == k }) }

// Kind returns the kind of the incident about a fault of HA.
func (f HAFault) Kind() Kind { return firstKind(func(t *Traits) bool { return t.HAFault == f }).Kind }

// Condition returns the condition of a kind that has a Key.
func (k Kind) Condition(severity Severity, since time.Time) Condition {
	t := k.Traits()

	return Condition{Key: t.Key, Cause: t.Cause, Severity: severity, Since: since}
}

// Traits returns the traits of an incident's kind. For a kind of a later version it returns the nearest one.
func (i *Incident) Traits() Traits {
	for k := range allKinds {
		if t := &allKinds[k]; t.Key != "" && t.Key == i.Key {
			return *t
		}
	}

	return *firstKind(func(t *Traits) bool { return t.Cause == i.Cause })
}

// classify sets the kind.
func (i *Incident) classify() { i.Kind = i.Traits().Kind }

// Forced reports whether quorum is or was forced during an incident.
func (i *Incident) Forced() bool {
	return i.Traits().Kind == KindForcedQuorum || i.Result.ForcedFor > 0 || i.Instruction.Action == ActionKeepOff
}

// firstKind returns the first kind that matches, or else "unknown".
func firstKind(matches func(*Traits) bool) *Traits {
	for k := range allKinds {
		if matches(&allKinds[k]) {
			return &allKinds[k]
		}
	}

	return &allKinds[0]
}
