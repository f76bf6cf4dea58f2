package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Cause is the root cause of an incident.
type Cause string

// Confidence is how well the given logs support a cause.
type Confidence string

// The values of Confidence.
const (
	Certain  Confidence = "certain"
	Likely   Confidence = "likely"
	Possible Confidence = "possible"
	None     Confidence = "none"
)

// cause is an entry of the table of causes. Its texts may contain {placeholders}: those that Logs.fill replaces, or the name of a value in
// the message that proves the cause.
type cause struct {
	name       Cause
	signs      []logs.Kind // messages that prove it; none: the cause follows from the pattern of events
	confidence Confidence
	when       func(l *Logs, s *sign) bool // an additional condition on such a message; nil: none
	until      []logs.Kind                 // the fault lasts until the node logs one of these; none: until the last message
	reach      time.Duration               // how long after the last message links may still go down because of the fault
	what       string                      // written for people who do not know Corosync
	why        []string
	unknown    []string // what logs cannot show
	advice     []string // the most useful first
}

// causes are the causes that messages prove. If two begin at the same time, the one higher in the table caused the other.
var causes = []*cause{
	{
		name: "disk-full", signs: []logs.Kind{"pmxcfs-disk"}, confidence: Certain, until: []logs.Kind{"pmxcfs-start"},
		what:    "The disk of {nodes} is full or broken ({error}), so nothing under /etc/pve can be changed there.",
		why:     []string{"/etc/pve is a database on the root disk. Once a write has failed, all fail until pve-cluster is restarted, with or without quorum."},
		unknown: []string{"what filled the disk", "whether HA guests run on {nodes}: HA could not renew its lock either, and would reset the node after " + watchdogTimeout},
		advice:  []string{"free space on / (df -h /, journalctl --disk-usage), then systemctl restart pve-cluster", "set an alert for disks that are 80 % full"},
	},
	{
		name: "nic-hang", signs: []logs.Kind{"card-hangs"}, confidence: Certain, reach: time.Minute,
		what:    "The network card of {nodes} hung: it had a carrier but sent nothing, so the node lost contact with all others.",
		why:     []string{"Its driver reported it: {line}"},
		unknown: []string{"whether the card, its driver or its firmware is at fault"},
		advice:  []string{"switch off segmentation offload on the card (ethtool -K CARD tso off gso off), or use another card", "a second Corosync link over another card and switch"},
	},
	{
		name: "loop", signs: []logs.Kind{"loop"}, confidence: Likely, reach: time.Minute,
		what:    "The local network has a loop or an echo: packets that {nodes} had sent came back.",
		why:     []string{"Corosync's links went down and came back each time this happened."},
		unknown: []string{"where the loop is"},
		advice: []string{
			"look for a device with two connections to the network (an access point with both Ethernet and Wi-Fi, a second patch cable), and switch on loop protection or STP",
			"a dedicated Corosync link on another switch",
		},
	},
	{
		name: "corosync-crash", signs: []logs.Kind{logs.CorosyncCrash}, confidence: Certain, until: []logs.Kind{logs.CorosyncStart}, reach: 30 * time.Second,
		what:    "Corosync, the program that holds the cluster together, crashed on {nodes}.",
		why:     []string{"The node itself kept running, but without quorum: systemd does not start Corosync again by itself."},
		unknown: []string{"where in the program it crashed (coredumpctl info corosync may show it), and the version of libknet"},
		advice:  []string{"install the updates, among them those of corosync and libknet1: apt update && apt full-upgrade", "set an alert on corosync.service"},
	},
	{
		name: "config-version", signs: []logs.Kind{logs.ConfigVersion}, confidence: Certain, until: []logs.Kind{logs.CorosyncStart}, reach: time.Minute,
		what: "Corosync refuses to run on {nodes}: the cluster's configuration was changed while the node was away. Its corosync.conf has version {own}, that of the others {theirs}.",
		why:  []string{"The network works: the node reached the others, and left because of the difference."},
		advice: []string{
			"copy /etc/corosync/corosync.conf from a healthy node to {nodes}, then systemctl start corosync, then systemctl restart pve-cluster",
			"change the cluster's configuration only while all nodes are online",
		},
	},
	{
		name: "config-error", signs: []logs.Kind{"config-error"}, confidence: Certain, reach: time.Minute,
		what:   "Corosync on {nodes} rejects its configuration: {reason}.",
		advice: []string{"correct /etc/corosync/corosync.conf on {nodes} (corosync -t checks it), or copy it from a healthy node; then systemctl restart corosync"},
	},
	{
		name: "network-cut", signs: []logs.Kind{"cannot-form"}, confidence: Likely,
		what:    "Corosync on {nodes} cannot reach any other node: a firewall blocks it, an interface is down, or the network is cut.",
		why:     []string{"Corosync reported it: {line}"},
		unknown: []string{"what blocks the packets"},
		advice:  []string{fmt.Sprintf("check that the interface is up and that UDP ports %d to %d are open between the nodes: ip address; pve-firewall status", corosync.DefaultPort, corosync.LastDefaultPort)},
	},
	{
		name: "authkey", signs: []logs.Kind{logs.AuthKey}, confidence: Certain, reach: time.Minute,
		what:    "{blamed} cannot communicate with the rest of the cluster, because its key or its crypto settings differ from theirs.",
		why:     []string{"Packets arrive on both sides and cannot be decrypted, so the network works. /etc/corosync/authkey is read when Corosync starts: one of them was changed at some time before."},
		unknown: []string{"who changed the key, and when"},
		advice:  []string{"compare on all nodes: sha256sum /etc/corosync/authkey; copy it from a healthy node to {blamed} (mode 400), then systemctl restart corosync there"},
	},
	{
		name: "kernel-panic", signs: []logs.Kind{logs.Panic}, confidence: Certain, reach: time.Hour,
		what:   "The kernel of {nodes} crashed ({reason}).",
		advice: []string{"look at the lines around the panic, and in /var/lib/systemd/pstore", "install the newest kernel, or boot the previous one"},
	},
	{
		name: "ha-daemon-died", signs: []logs.Kind{logs.WatchdogAbandoned}, confidence: Certain,
		what:    "A daemon of Proxmox HA died or was killed on {nodes} while it held the watchdog, and that resets a node within seconds.",
		why:     []string{"This can happen without a quorum loss or a network fault."},
		unknown: []string{"what terminated the daemon, unless an earlier line shows it"},
		advice:  []string{"never kill pve-ha-lrm or watchdog-mux; stop them with systemctl", "check whether memory ran out before the reset"},
	},
	{
		name: "clock-step", signs: []logs.Kind{"clock-stepped"}, confidence: Likely,
		when:   func(_ *Logs, s *sign) bool { return s.node.has(s.At, s.At.Add(2*time.Minute), logs.WatchdogExpired) },
		what:   "The clock of {nodes} jumped forward, and HA's watchdog mistook the jump for " + watchdogTimeout + " without a renewal.",
		advice: []string{"let chrony correct the clock early at boot, and slowly afterwards (makestep 1 3)", "check the BIOS clock and its battery"},
	},
	{
		name: "power-loss", signs: []logs.Kind{logs.OnBattery}, confidence: Certain, reach: time.Hour,
		what:   "The mains power failed: the UPS of {nodes} went on battery.",
		advice: []string{"check the circuit and the battery of the UPS, not Proxmox"},
	},
	{
		name: "host-stall", signs: []logs.Kind{logs.NotScheduled, logs.ProcessPause}, confidence: Certain, reach: 5 * time.Second,
		what:    "{nodes} stalled for {stall} and then continued.",
		why:     []string{"The network works: links went down only because {nodes} did not answer, and what {nodes} logged about its links is a result of the stall."},
		unknown: []string{"why {nodes} stalled: overload, swapping, firmware, a paused or migrated virtual machine"},
		advice:  []string{"check {nodes} at {at} for high load, lack of memory and slow disks, and its hypervisor if it is a virtual machine; raising the token timeout, as Corosync's message suggests, only hides the problem"},
	},
	{
		name: "corosync-stopped", signs: []logs.Kind{logs.CorosyncStops, logs.CorosyncStop}, confidence: Certain, until: []logs.Kind{logs.CorosyncStart}, when: stoppedAlone, reach: 30 * time.Second,
		what:    "Somebody {stopped} Corosync, the program that holds the cluster together, on {nodes}.",
		why:     []string{"Corosync exited cleanly and on request: it did not crash, and the network works."},
		unknown: []string{"who stopped it, and why"},
		advice: []string{
			"before such work, disarm HA (ha-manager crm-command disarm-ha freeze; needs pve-ha-manager 5.1.3), or put the node into maintenance and wait until its log has \"watchdog closed (disabled)\"",
		},
	},
	{
		name: "admin-shutdown", signs: []logs.Kind{logs.Shutdown}, confidence: Certain, reach: time.Minute,
		why:     []string{"All services were stopped cleanly: this was neither a crash nor a reset by HA. \"watchdog did not stop!\" is logged at every shutdown."},
		what:    "Somebody {did} {nodes} on purpose.",
		unknown: []string{"who did it"},
		advice:  []string{"next time, use maintenance mode (ha-manager crm-command node-maintenance enable {nodes}), or set the HA shutdown policy to freeze"},
	},
	{
		name: "admin-shutdown", signs: []logs.Kind{logs.NodeShutdown, logs.CorosyncStop}, confidence: Likely, reach: time.Minute,
		when: func(l *Logs, s *sign) bool {
			return s.Kind == logs.NodeShutdown && l.byID(s.ID("node")) == nil || rebooted(s)
		},
		what:    "{peers} left the cluster cleanly: somebody shut it down, or stopped its Corosync.",
		unknown: []string{"whether the whole node was shut down, or Corosync alone: the full log of {peers} would show it"},
	},
	{
		name: "storage-hang", signs: []logs.Kind{"task-hangs", "ha-slow"}, confidence: Likely,
		when:    func(_ *Logs, s *sign) bool { return s.Kind != "ha-slow" || s.Int("seconds") >= 30 },
		what:    "A disk or a network storage hung on {nodes}, and blocked the programs that used it.",
		unknown: []string{"which storage hung"},
		advice:  []string{"check the storages that {nodes} used at {at}: SMART, the NFS or iSCSI server, ZFS and Ceph"},
	},
	{
		name: "mtu", signs: []logs.Kind{"mtu-mismatch"}, confidence: Likely,
		what: "Large packets are dropped between nodes, while small ones pass.",
		why:  mtuWhy, unknown: []string{"which hop on the path limits the packet size"}, advice: mtuAdvice,
	},
	{
		name: "mtu", signs: []logs.Kind{logs.Retransmit}, confidence: Possible,
		when:    func(_ *Logs, s *sign) bool { return s.count >= 20 },
		what:    "Some messages between the nodes never arrive, although they are sent again and again, while others do. Most likely large packets are dropped on the path.",
		why:     append([]string{"The same few messages are requested again and again, while the links stay up: small packets pass."}, mtuWhy...),
		unknown: []string{"whether packet size is the reason (a defect that always drops the same packets looks the same), and which path is affected"}, advice: mtuAdvice,
	},
}

var (
	mtuWhy    = []string{"/etc/pve probably hangs on all nodes meanwhile, although they have quorum."}
	mtuAdvice = []string{
		"test all paths between nodes in both directions: ping -M do -s 1472 ADDRESS (8972 with jumbo frames)",
		"until the path is repaired, set totem.knet_mtu in corosync.conf to the largest ping that passes, or less",
	}
)

// stoppedAlone reports whether Corosync was stopped on request, neither by a shutdown of the node nor after an error of its own.
func stoppedAlone(_ *Logs, s *sign) bool {
	n := s.node
	return !rebooted(s) && !n.has(s.At.Add(-5*time.Minute), s.At.Add(2*time.Minute), logs.Shutdown) &&
		!n.has(s.At.Add(-10*time.Second), s.At.Add(time.Second), logs.ConfigVersion, logs.CorosyncCrash, "config-error", "node-killed")
}

// rebooted reports whether a node whose log has only Corosync's lines started again after Corosync had stopped.
func rebooted(s *sign) bool {
	return s.Kind == logs.CorosyncStop && s.node.sparse() &&
		slices.ContainsFunc(s.node.ends, func(e end) bool { return e.At.Sub(s.At).Abs() < nearby && !e.Back.IsZero() })
}

// Causes that follow from the pattern of events.
var (
	freeze = &cause{
		name: "host-hang", confidence: Possible, reach: time.Hour,
		what:    "{nodes} stopped suddenly: a freeze, a loss of power or the reset button. Its log ends without showing which.",
		why:     []string{"There is no shutdown, no watchdog and no panic in the log before it ends."},
		unknown: []string{"freeze, power loss and reset button look alike in a log"},
		advice: []string{
			"read the event log of the node's management board (BMC, iDRAC, iLO): it shows power and hardware events",
			"check memory, temperatures and power supply; update BIOS and microcode",
			"make the next freeze leave a trace: the sysctl settings kernel.panic=10 and kernel.hardlockup_panic=1, and netconsole or a serial console",
		},
	}
	outage = &cause{
		name: "power-loss", confidence: Likely, reach: time.Hour,
		what:    "{nodes} stopped suddenly, most likely because the power failed.",
		why:     []string{"There is no shutdown, no watchdog and no panic in the log before it ends."},
		unknown: []string{"whether the power supply, the socket or a fuse failed, or somebody pulled the plug; a freeze until somebody cut the power looks the same in a log"},
		advice: []string{
			"read the event log of the node's management board (BMC, iDRAC, iLO); if it was off itself for that time, standby power was gone too",
			"check the circuit and the power supply, not Proxmox",
		},
	}
	cut = &cause{
		name: "network-cut", confidence: Certain,
		what:    "The network between {between} failed at {clock}: nothing passed{link} {for}.",
		unknown: []string{"which part of the network failed (switch, cable, line), and why"},
		advice:  []string{"a second Corosync link over another switch or line", "look at the log of the switch for {at}", "until there is such a link, leave guests that do not need HA out of it: only nodes with HA guests are reset"},
	}
	loss = &cause{
		name: "packet-loss", confidence: Certain,
		what:    "The network between {between} loses packets{link}, so that contact is repeatedly lost and restored.",
		unknown: []string{"how much is lost, and in which direction: both ends log the same"},
		advice:  []string{"check the path between {between}{link}: cables, ports and their error counters, VPN, provider", "measure both directions separately: run 'quorumwatch check' on a node", "a second Corosync link over another line"},
	}
	absent = &cause{
		name: "unknown", confidence: None,
		what:    "{peers} disappeared from the cluster at {clock} without notice, and {back}. It crashed, lost power, was cut off or stalled.",
		unknown: []string{"why {peers} disappeared: its own log shows it"},
		advice:  []string{"get the log of {peers} for {at}, and run this again with all logs"},
	}
	restart = &cause{
		name: "unknown", confidence: None,
		what:   "Corosync stopped suddenly on {nodes} and started again: the node lost power, was reset or crashed, or Corosync alone did. Corosync's own lines do not show which.",
		advice: []string{"get the full log of {nodes} (journalctl without -u), and run this again"},
	}
	unseen = &cause{
		name: "unknown", confidence: None,
		what:    "{nodes} started at {clock} after it had stopped without a shutdown, but the log from before that start is missing.",
		why:     []string{"The file system or the journal had to be repaired: {line}"},
		unknown: []string{"why {nodes} stopped: the log of the previous boot shows it"},
		advice:  []string{"get the log of the previous boot (journalctl -b -1), and run this again"},
	}
	isolated = &cause{
		name: "unknown", confidence: None,
		what:    "{nodes} had no contact with the majority of the cluster (no quorum) at {clock}, {for}. These logs do not show why.",
		unknown: []string{"why the other nodes were unreachable: their logs show it"},
		advice:  []string{"get the full logs of all nodes for {at}, and run this again"},
	}
)
