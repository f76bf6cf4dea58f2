package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Faults of the network that follow from the pattern of lost links.
var (
	cut = &cause{
		name:      CauseNetworkCut,
		what:      "The network between {between} failed at {clock}: no packets got through {for}.",
		because:   "{culprit}",
		reasons:   (*Logs).networkReasons,
		unknown:   []string{"which part of the network failed (switch, cable, uplink), and why"},
		advice:    []string{secondLink, switchLog},
		pveAdvice: []string{"until the links are independent, do not put guests under HA unless they need it: Proxmox VE only fences nodes with HA guests"},
	}
	oneLink = &cause{
		name:    CauseNetworkCut,
		what:    "Link {linkNumber} between {between} was down at {clock}, {for}.",
		because: "It is only one of the cluster's links.",
		reasons: (*Logs).networkReasons,
		unknown: []string{"which part of link {linkNumber} failed (card, cable, switch, VLAN), and why"},
		advice:  []string{"check link {linkNumber} between {between} (corosync-cfgtool -n); while it is down, another link failure can partition the cluster"},
	}
	lossy = &cause{
		name:    CausePacketLoss,
		what:    "The network between {between} loses packets{link}, so contact is repeatedly lost and restored.",
		because: "{flaps}",
		reasons: (*Logs).networkReasons,
		unknown: []string{"how high the packet loss is, and in which direction: both ends log the same messages"},
		advice: []string{
			"check the path between {between}{link}: cables, ports and their error counters, VPN, provider",
			"measure both directions separately: run 'quorumwatch check' on a node",
			"if the path is healthy, another device may be using a node's address: on each node, run arping -D -c 3 -I INTERFACE ADDRESS",
			secondLink,
		},
	}
)

// stuckRetransmits is the number of requests for the same message that means that it never arrives.
const stuckRetransmits = 20

var (
	mtuWhy    = []string{"In the meantime, /etc/pve probably hangs on all nodes, although they have quorum."}
	mtuAdvice = []string{
		"test all paths between nodes in both directions: ping -M do -s 1472 ADDRESS (8972 with jumbo frames)",
		changeMark + "and until the path is repaired, set totem.knet_mtu in corosync.conf to the largest ping that passes, or less",
	}
	knetUnknown = []string{"the version of libknet on each node (dpkg -l 'libknet1*', rpm -q libknet1)"}
	knetUpdate  = "install the newest libknet and Corosync on all nodes, in this order because the update restarts Corosync: {restartOneAtATime}"
)

// ringSymptoms are faults that Corosync and libknet report. A failure of the network or of a node causes them, too.
var ringSymptoms = []*cause{
	{
		name: CauseNetworkCut, confidence: Likely, kinds: []logs.Kind{logs.CannotForm}, symptom: true,
		what:    "Corosync on {nodes} cannot reach any other node: a firewall blocks it, an interface is down, or the network is partitioned.",
		why:     []string{"Corosync reported it: {line}"},
		unknown: []string{"what blocks the packets"},
		advice: []string{fmt.Sprintf("check that the interface is up (ip address), and that the firewall lets UDP ports %d to %d pass between the nodes",
			corosync.DefaultPort, corosync.LastDefaultPort)},
	},
	{
		name: CauseMTU, confidence: Likely, kinds: []logs.Kind{logs.MTUMismatch}, symptom: true,
		what:    "Large packets are dropped between nodes, while small ones pass.",
		pveWhy:  mtuWhy,
		unknown: []string{"which hop on the path limits the packet size"},
		advice:  mtuAdvice,
	},
	{
		name: CauseFailedToReceive, confidence: Likely, kinds: []logs.Kind{logs.FailedToReceive}, reach: time.Minute, harm: serious,
		what:    "Corosync on {nodes} gave up at {clock} with the error FAILED TO RECEIVE: the token kept coming, but a message that it had repeatedly requested did not.",
		because: "A node leaves the ring after that.",
		why:     []string{"The token is small and passes from node to node. Messages can be large, and take a different route with multicast. Only the messages were lost or late."},
		unknown: []string{"whether the messages were dropped (packet size, multicast, a firewall) or only delayed: a packet capture on both nodes would show it"},
		advice: []string{
			mtuAdvice[0],
			"with transport udp, check multicast (IGMP snooping and a querier)",
			changeMark + "change from transport udp to knet or udpu",
			"look for what delays or reorders packets: a load-balancing bond, an overloaded hypervisor",
		},
	},
	{
		name: CauseKnetFault, confidence: Possible, kinds: []logs.Kind{logs.MTUSearchFailed}, symptom: true,
		what:    "libknet, Corosync's network library, cannot determine the path MTU on {nodes}.",
		because: "It does not use a link whose MTU is unknown.",
		why:     []string{"Its MTU discovery did not finish: {line}", "That happens if the MTU changes during discovery, or because of a bug in old versions of libknet, especially with a very large MTU. This message does not show that packets are dropped."},
		unknown: append([]string{"the MTU of the interfaces on all nodes (ip link), and whether the nodes had quorum"}, knetUnknown...),
		advice:  []string{knetUpdate, "give the interfaces of all nodes the same MTU, and try 1500 if it is larger"},
	},
	{
		name: CauseKnetFault, confidence: Likely, kinds: []logs.Kind{logs.KnetDiscards}, symptom: true,
		when: func(_ *Logs, s *sign) bool {
			return s.count >= 5 && s.last.Sub(s.At) >= clockNoise && !s.node.has(s.At, s.last.Add(5*time.Second), logs.LinkUp)
		},
		what:    "libknet, Corosync's network library, discards the packets from {peer} on {nodes}, although they arrive: it does not consider that node reachable.",
		why:     []string{"It keeps logging: {line}", "That is normal for a moment while a link comes up. If it persists, it is a known libknet bug that follows a flood or packet loss on the network."},
		unknown: append([]string{"whether {peer} receives the packets from {nodes}: its log would show it"}, knetUnknown...),
		advice:  []string{"restart Corosync on {nodes}; {restartCaution}", knetUpdate},
	},
	{
		name: CauseKnetFault, confidence: Possible, kinds: []logs.Kind{logs.NoLinks}, symptom: true, when: upButUnused,
		what:    "A link from {nodes} to {peer} came up at {clock}, yet libknet, Corosync's network library, has no active link to that node.",
		why:     []string{"libknet only uses a link once it has discovered its MTU, and that discovery fails if large packets are dropped, or because of a libknet bug."},
		unknown: knetUnknown,
		advice:  []string{"look at the links and their MTU: corosync-cfgtool -n", mtuAdvice[0], knetUpdate},
	},
	{
		name: CauseKnetFault, confidence: Likely, kinds: []logs.Kind{logs.KnetError}, symptom: true,
		what:    "libknet, Corosync's network library, reported an error on {nodes}.",
		because: "The log gives the reason: {meaning}.",
		why:     []string{"It reported: {line}"},
		unknown: knetUnknown,
		advice:  []string{knetUpdate},
	},
	{
		name: CauseMTU, confidence: Possible, kinds: []logs.Kind{logs.Retransmit}, symptom: true,
		when: func(l *Logs, s *sign) bool {
			linkFailed := s.last.Sub(s.At) < briefDowntime && len(l.signs(s.At.Add(-briefDowntime), s.last.Add(briefDowntime), logs.LinkDown)) > 0
			return s.count >= stuckRetransmits && !linkFailed && !s.node.has(s.At, s.last.Add(nearby), logs.FailedToReceive)
		},
		what:    "Some messages between the nodes never arrive despite repeated retransmission, while others do.",
		because: "Perhaps large packets are dropped on the path.",
		why:     []string{"The same few messages are requested repeatedly, while the links stay up: small packets pass."},
		pveWhy:  mtuWhy,
		unknown: []string{
			"whether packet size is the reason (a defect that always drops the same packets looks the same), and which path is affected",
			"whether a path had just failed in one direction, if the logs end within seconds",
		},
		advice: mtuAdvice,
	},
}

// upButUnused reports whether a node has no active link to a peer right after one came up, and stays without the peer.
func upButUnused(_ *Logs, s *sign) bool {
	n := s.node
	toPeer := func(o *sign) bool { return o.ID("node") == s.ID("node") }

	cameUp := slices.ContainsFunc(n.between(s.At.Add(-time.Second), s.At, logs.LinkUp), func(o *sign) bool {
		return toPeer(o) && (o.At.Before(s.At) || slices.Index(n.between(s.At, s.At), o) < slices.Index(n.between(s.At, s.At), s))
	})
	wentDown := slices.ContainsFunc(n.between(s.At.Add(-time.Second), s.At.Add(time.Second), logs.LinkDown), toPeer)
	recovered := n.has(s.At, s.At.Add(nearby), logs.Synchronized, logs.QuorumGained)
	return cameUp && !wentDown && !recovered && !s.around(15*time.Second, logs.CorosyncStart, logs.CorosyncStop)
}

var deviceWhy = []string{"Without the QDevice's vote, the cluster keeps running as long as enough nodes are up. With an even number of nodes, it loses quorum when half of them are gone."}

// deviceCauses are the reasons for which the quorum device gives no vote.
var deviceCauses = []*cause{
	{
		name: CauseQuorumDevice, confidence: Certain, kinds: []logs.Kind{logs.DeviceFailed}, symptom: true, local: true, ofDevice: true,
		when:     func(l *Logs, s *sign) bool { return deviceInUse(l, s) && !s.around(clockNoise, deviceStops) },
		complete: func(_ *Logs, f *fault) { f.to = instants.Later(f.to, f.nodes[0].until()) },
		grade:    gradeDeviceFailure,
		what:     "The QDevice is not providing its vote.",
		because:  "On {nodes}, {meaning}{times}.",
		why:      append([]string{"It reported: {line}"}, deviceWhy...),
		advice:   []string{"find the reason: journalctl -u corosync-qdevice -u corosync-qnetd; if certificates are missing, set the QDevice up again while all nodes are online ({setUpDevice})"},
	},
	{
		name: CauseQuorumDevice, confidence: Certain, kinds: []logs.Kind{logs.DeviceRefused}, symptom: true, local: true, ofDevice: true,
		what: "The QDevice is not providing its vote, as the log of {nodes} shows: {meaning}.",
		why:  append([]string{"The server can be reached, but the two ends do not accept each other.", "The log shows: {line}"}, deviceWhy...),
		advice: []string{
			"compare both ends: corosync-qdevice-tool -sv on the nodes, corosync-qnetd-tool -lv on the server",
			"for a certificate error, check the clocks, and set the QDevice up again while all nodes are online ({setUpDevice}); two clusters on one server need different names",
		},
	},
	{
		name: CauseQuorumDevice, confidence: Likely, kinds: []logs.Kind{logs.DeviceUnreachable}, symptom: true, local: true, ofDevice: true,
		when:    deviceInUse,
		retries: true,
		what:    "The QDevice is not providing its vote to {nodes}: its server, corosync-qnetd, cannot be reached or does not answer.",
		why:     append([]string{"corosync-qdevice reported: {line}"}, deviceWhy...),
		unknown: []string{"whether corosync-qnetd is not running, a firewall blocks it, or the path to it is down: the server's log would show it"},
		advice:  []string{"on the server: systemctl status corosync-qnetd; from {nodes}: check that TCP port 5403 of the server can be reached", "do not restart a node until the vote is back (corosync-quorumtool -s shows V, not NV)"},
	},
	{
		name: CauseQuorumDevice, confidence: Likely, kinds: []logs.Kind{logs.DeviceLost}, symptom: true, local: true, ofDevice: true,
		when:   deviceInUse,
		what:   "The QDevice is not providing its vote to {nodes}: corosync-qdevice on that node has stopped or hangs.",
		why:    deviceWhy,
		advice: []string{"on {nodes}: systemctl status corosync-qdevice, and start it again"},
	},
	{
		name: CauseQuorumDevice, confidence: Likely, kinds: []logs.Kind{logs.DeviceVote}, symptom: true, local: true, ofDevice: true,
		when:    func(_ *Logs, s *sign) bool { return s.Value("vote") == voteDenied },
		what:    "The QDevice denied its vote to {nodes}: its server chose another partition of the cluster, or the node's heuristics failed.",
		unknown: []string{"which partition got the vote: corosync-qnetd-tool -lv on the server shows it"},
		advice:  []string{"check the heuristics and the tie breaker in the quorum section of corosync.conf; change them only while all nodes are online"},
	},
	{
		name: CauseQuorumDevice, confidence: Possible, kinds: []logs.Kind{logs.DeviceClientLost}, symptom: true, local: true, ofDevice: true,
		what:    "The QDevice server, {nodes}, lost its connection to a node, which does not get the QDevice's vote until it reconnects.",
		why:     []string{"corosync-qnetd reported: {line}"},
		unknown: []string{"whether the node, the path to it, or its certificate failed: its own log would show it"},
		advice:  []string{"get the logs of the nodes around {at}, and run explain again"},
	},
}

// gradeDeviceFailure is certain only if corosync-qdevice gives a reason: it also fails to start after the device was removed.
func gradeDeviceFailure(_ *Logs, f *fault) Confidence {
	if slices.ContainsFunc(f.signs, func(s *sign) bool { return s.daemon() == logs.Device }) {
		return Certain
	}
	return Likely
}

// deviceInUse reports whether a line about the device comes while corosync.conf has one, and the node's Corosync is not stopping.
func deviceInUse(_ *Logs, s *sign) bool {
	return !s.node.shuttingDown(s.At) && !s.around(5*time.Second, logs.CorosyncStop, logs.CorosyncStops, noDevice)
}
