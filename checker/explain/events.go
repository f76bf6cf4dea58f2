package explain

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// The identifiers of the events that the timeline treats in a special way.
const (
	eventLinksDown       = "links-down"
	eventLinkUp          = "link-up"
	eventLinkFlap        = "link-flap"
	eventQuorumLost      = "quorum-lost"
	eventNodeLeft        = "node-left"
	eventNodeJoined      = "node-joined"
	eventLogEnds         = "log-ends"
	eventBoot            = "boot"
	eventShutdown        = "shutdown-requested"
	eventDisarmed        = "watchdog-disarmed"
	eventCorosyncStopped = "corosync-stopped"
)

// eventKind describes how a message appears in the timeline.
type eventKind struct {
	event  string
	text   string // with {nodes}, {peers} and the values of the message
	always bool   // shown even if it is far from the fault
}

var eventKinds = map[logs.Kind]eventKind{
	logs.Retransmit:         {"retransmits", "{nodes} requested retransmission of missing messages", false},
	logs.TokenLate:          {"token-late", "the token was late", false},
	logs.TokenLost:          {"token-lost", "token timeout: the nodes began to form a new membership", false},
	logs.NewMembership:      {"membership-formed", "a new membership formed, with the same nodes", false},
	logs.QuorumLost:         {eventQuorumLost, "{nodes} lost quorum (no contact with a majority)", true},
	logs.PmxcfsNoQuorum:     {eventQuorumLost, "{nodes} lost quorum (no contact with a majority)", true},
	logs.QuorumGained:       {"quorum-gained", "{nodes} gained quorum", false},
	logs.PmxcfsQuorum:       {"quorum-gained", "{nodes} gained quorum", false},
	logs.LinkDown:           {eventLinksDown, "{one} lost contact with {other}", false},
	logs.LinkUp:             {eventLinkUp, "{one} reached {other} again", false},
	logs.CorosyncStops:      {eventCorosyncStopped, "Corosync was stopped on {nodes}, on request", false},
	logs.CorosyncStop:       {eventCorosyncStopped, "Corosync exited on {nodes}", false},
	logs.CorosyncStart:      {"corosync-started", "Corosync started on {nodes}", false},
	logs.CorosyncKilled:     {"corosync-crash", "somebody killed Corosync on {nodes}", true},
	logs.CorosyncCrash:      {"corosync-crash", "Corosync crashed on {nodes}", true},
	logs.ConfigVersion:      {"corosync-exit", "Corosync exited on {nodes}: its configuration has version {own}, but the other nodes have version {theirs}", true},
	logs.AuthKey:            {"packets-rejected", "{nodes} rejected packets that could not be decrypted", true},
	logs.ConfigWritten:      {"config-changed", "the cluster's configuration was changed: version {version}", true},
	logs.ConfigError:        {"config-error", "Corosync on {nodes} rejected its configuration: {reason}", true},
	logs.LockLost:           {"ha-lock-lost", "HA on {nodes} could not renew its lock: the watchdog countdown had begun", false},
	logs.WatchdogWarning:    {"watchdog-warning", "HA on {nodes} did not renew the watchdog: its timeout of " + watchdogTimeout + " was about to expire", true},
	logs.WatchdogAverted:    {"watchdog-averted", "HA on {nodes} recovered in time, and the node was not fenced", true},
	logs.WatchdogExpired:    {"watchdog-expired", "the HA watchdog on {nodes} expired: fencing follows within " + resetDelay, true},
	logs.WatchdogAbandoned:  {"watchdog-abandoned", "an HA daemon on {nodes} exited without releasing the watchdog: fencing follows within " + resetDelay, true},
	logs.WatchdogArmed:      {"watchdog-armed", "HA on {nodes} armed the watchdog", false},
	logs.WatchdogDisarmed:   {eventDisarmed, "HA on {nodes} released the watchdog: from then on, HA will not fence the node", true},
	logs.HATakeover:         {"ha-recovery", "HA on {nodes} began to recover the guests of {away} on other nodes", true},
	logs.GuestFailed:        {"guest-start-failed", "HA on {nodes} could not start {service}", true},
	logs.Shutdown:           {eventShutdown, "a shutdown or restart of {nodes} was requested", true},
	logs.PowerKey:           {"power-key", "the power button of {nodes} was pressed", true},
	logs.OnBattery:          {"on-battery", "the mains power of {nodes} failed", true},
	logs.Segfault:           {"process-crash", "{process} crashed on {nodes}", true},
	logs.HardwareError:      {"hardware-error", "{nodes} reported a hardware error: {error}", true},
	logs.ResetReason:        {"reset-reason", "the processor of {nodes} reported why it was reset: {reason}", true},
	logs.CPUStuck:           {"cpu-stuck", "a processor of {nodes} hung", true},
	logs.Panic:              {"kernel-panic", "the kernel of {nodes} crashed: {reason}", true},
	logs.OutOfMemory:        {"out-of-memory", "{nodes} ran out of memory and killed {process}", true},
	logs.Oops:               {"kernel-oops", "the kernel of {nodes} had an oops", true},
	logs.KernelWarning:      {"kernel-warning", "the kernel of {nodes} logged an internal error", true},
	logs.DiskError:          {"disk-error", "{nodes} had an error on the disk {device}", true},
	logs.HANode:             {"ha-node-lost", "the HA manager on {nodes} lost {node}", true},
	logs.TaskHangs:          {"task-hangs", "{process} on {nodes} hung, usually because of a disk or storage", true},
	logs.HASlow:             {"ha-slow", "HA on {nodes} hung", false},
	logs.CardHangs:          {"nic-hang", "the network card of {nodes} hung", true},
	logs.CarrierDown:        {"carrier-lost", "the network card {card} of {nodes} lost its carrier", false},
	logs.CarrierUp:          {"carrier-back", "the network card {card} of {nodes} regained its carrier", false},
	logs.Loop:               {"own-address-seen", "packets that {nodes} had sent came back to the sender", true},
	logs.StorageUnreachable: {"storage-unreachable", "{nodes} could not reach the storage {storage} at {address}", false},
	logs.PmxcfsDisk:         {"pmxcfs-write-failed", "/etc/pve could not be written on {nodes}: {error}", true},
	logs.PmxcfsStart:        {"pmxcfs-restarted", "the cluster file system (/etc/pve) started on {nodes}", false},
	logs.DiskNearlyFull:     {"service-stopped", "the Ceph monitor of {nodes} exited because the disk was nearly full", true},
	logs.ClockStepped:       {"clock-stepped", "the clock of {nodes} was set", true},
	logs.DeviceLost:         {"device-lost", "{nodes} lost contact with the QDevice", true},
	logs.DeviceUnreachable:  {"device-unreachable", "{nodes} could not reach the QDevice server", true},
	logs.DeviceRefused:      {"device-refused", "{nodes} logged that a node and the QDevice do not accept each other", true},
	logs.DeviceFailed:       {"device-failed", "a QDevice daemon failed on {nodes}", true},
	logs.DeviceClientLost:   {"device-client-lost", "the QDevice server, {nodes}, lost its connection to a node", true},
	logs.FailedToReceive:    {"failed-to-receive", "{nodes} gave up waiting for a message (FAILED TO RECEIVE)", true},
	logs.CannotForm:         {"cannot-form", "Corosync on {nodes} could not form a ring", true},
	logs.MTUMismatch:        {"mtu-mismatch", "large packets from {nodes} to {peer} were not answered", true},
	logs.MTUSearchFailed:    {"mtu-search-failed", "libknet on {nodes} could not determine the path MTU", true},
	logs.KnetDiscards:       {"packets-discarded", "libknet on {nodes} discarded packets from {peer}", false},
	logs.CorosyncRefuses:    {"corosync-refused", "Corosync refused to run on {nodes}", true},
	logs.CorosyncFailed:     {"corosync-failed", "Corosync exited with an error on {nodes}", true},
	logs.PmxcfsStop:         {"pmxcfs-stopped", "the cluster file system (/etc/pve) was stopped on {nodes}", false},
	pmxcfsRefuses:           {"pmxcfs-stopped", "the cluster file system (/etc/pve) could not start on {nodes}", true},
	memoryPressure:          {"out-of-memory", "{nodes} was short of memory", true},
	guestMemory:             {"out-of-memory", "a container or service on {nodes} used up its memory", true},
	logs.PmxcfsCrash:        {"pmxcfs-crash", "the cluster file system (/etc/pve) died on {nodes}", true},
	logs.WriteTimeout:       {"pmxcfs-waits", "programs on {nodes} timed out waiting for /etc/pve", false},
	logs.FencePlanned:       {"fence-requested", "Pacemaker on {nodes} decided to fence {target}", true},
	logs.FenceResult:        {"fence-failed", "Pacemaker on {nodes} could not fence {target}: {result}", true},
	logs.FenceReceived:      {"fence-received", "{nodes} learned that {node} was fencing it", true},
	logs.SBDWarning:         {"sbd-warning", "SBD on {nodes} warned: {line}", true},
	logs.SBDReset:           {"sbd-reset", "SBD fenced {nodes}", true},
	logs.WatchdogOtherFired: {"other-watchdog", "the watchdog of {program} fired on {nodes}", true},
}

// events converts a sign into events of the timeline.
func (s *sign) events() []Event {
	h, ok := eventKinds[s.Kind]
	e := Event{At: s.At, Event: h.event, Text: h.text, Count: s.count, Until: s.last, nodes: []*node{s.node}, always: h.always, sign: s}
	switch s.Kind {
	case logs.LinkDown, logs.LinkUp:
		e.peers = s.IDs("node")
		e.links = []int{s.Int("link")}
		e.paths = []incident.Path{incident.PathOf(s.node.id, s.ID("node"), 0)}
	case logs.NewMembership:
		joined, left := s.IDs("joined"), s.IDs("left")
		switch {
		case len(left) > 0:
			e.Event, e.Text, e.peers = eventNodeLeft, "{peers} left the cluster", left
			for _, id := range left {
				e.paths = append(e.paths, incident.PathOf(s.node.id, id, 0))
			}
		case len(joined) == 1 && joined[0] == s.node.id, s.Cut && len(joined) == 0: // Corosync has just started, or nothing is known
			return nil
		case len(joined) > 0:
			e.Event, e.Text, e.peers = eventNodeJoined, "{peers} joined the cluster", slices.DeleteFunc(joined, func(id uint32) bool { return id == s.node.id })
		}
	case logs.NotScheduled, logs.ProcessPause:
		begin := e
		begin.At, begin.Event, begin.Text = s.At.Add(-s.Millis("stall")), "stall-begins", "{nodes} stalled"
		e.Event, e.Text = "stall-ends", "{nodes} continued"
		if stall := s.Millis("stall"); stall > 0 {
			e.Text += " after " + format.Time(stall)
		}
		begin.always, e.always = true, true
		return []Event{begin, e}
	case logs.CorosyncStop:
		if s.node.has(s.At.Add(-clockNoise), s.At, logs.ConfigVersion) { // already shown as corosync-exit
			return nil
		}
	case logs.CorosyncCrash:
		if s.around(clockNoise, logs.CorosyncKilled) {
			return nil
		}
	case logs.WatchdogDisarmed:
		armed, _ := s.node.armed(s.At)
		if armed || s.node.has(s.At, s.At.Add(proxmox.ResetLatest), logs.WatchdogWarning, logs.WatchdogExpired) { // Only the CRM closed its connection.
			return nil
		}
	case logs.OutOfMemory:
		if s.Value("process") == "" { // The line with the victim follows.
			return nil
		}
	case logs.HANode:
		if s.Value("new") != nodeUnknown || s.Value("old") == nodeFence { // After fencing, the node is unknown once more.
			return nil
		}
	case logs.DeviceFailed:
		if s.around(clockNoise, deviceStops, noDevice) {
			return nil
		}
	case logs.LockLost:
		if !s.lostOwnLock() {
			return nil
		}
	case logs.FenceResult:
		if !s.stops() {
			return nil
		}
		if s.fencedIt() {
			e.Event, e.Text = "fenced", "Pacemaker fenced {target} (requested action: {action})"
		}
	default:
		if !ok {
			return nil
		}
	}
	return []Event{e}
}
