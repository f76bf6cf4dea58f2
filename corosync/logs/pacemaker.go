package logs

import "strings"

// pacemaker names the daemons of Pacemaker 2 and 3, those of 1.1, and their unit.
const pacemaker = "pacemaker-fenced pacemaker-controld pacemaker-schedulerd pacemaker-attrd pacemaker-based " +
	"pacemaker-execd pacemakerd stonith-ng stonithd crmd pengine attrd cib lrmd pacemaker"

const stopFailed = "a resource did not stop; Pacemaker fences its node for that, unless fencing is off"

// pacemakerMessages are the messages of Pacemaker and SBD about fencing.
var pacemakerMessages = []Message{
	{pacemaker, FencePlanned, "Cluster node {target} will be fenced: {reason}",
		"Pacemaker has decided to fence that node, for this reason"}, // lib/pengine/unpack.c
	{pacemaker, FencePlanned, "Node {target} will be fenced because of {reason}",
		"Pacemaker has decided to fence that node, for this reason"}, // lib/pengine/unpack.c, up to 1.1.17
	{pacemaker, FencePlanned, "Node {target} will be fenced because {reason}",
		"Pacemaker has decided to fence that node, for this reason"}, // lib/pengine/unpack.c, up to 1.1.17
	{pacemaker, FencePlanned, "Scheduling Node {target} for STONITH",
		"Pacemaker has decided to fence that node"}, // pengine/allocate.c
	{pacemaker, FencePlanned, "Scheduling node {target} for fencing",
		"Pacemaker has decided to fence that node"}, // lib/pacemaker/pcmk_scheduler.c
	{pacemaker, FencePlanned, "* Fence ({action}) {target} '{reason}'",
		"Pacemaker has decided to fence that node, for this reason"}, // lib/pacemaker/pcmk_output.c
	{pacemaker, FencePlanned, "Requesting fencing ({action}) of node {target}",
		"Pacemaker asks for that node to be fenced"}, // controld_fencing.c
	{pacemaker, FencePlanned, "Requesting fencing ({action}) targeting node {target}",
		"Pacemaker asks for that node to be fenced"}, // controld_fencing.c
	{pacemaker, FencePlanned, "Requesting peer fencing ({action}) of {target}",
		"Pacemaker asks for that node to be fenced"}, // fencing/remote.c, 1.1
	{pacemaker, FencePlanned, "Requesting peer fencing ({action}) targeting {target}",
		"Pacemaker asks for that node to be fenced"}, // fenced_remote.c
	{pacemaker, FenceResult, "Peer {target} was terminated ({action}) by {node} on behalf of {client}: {result}",
		"that node was fenced"}, // controld_fencing.c
	{pacemaker, FenceResult, "Peer {target} was not terminated ({action}) by {node} on behalf of {client}: {result}",
		"fencing failed: the resources of that node stay blocked"}, // controld_fencing.c
	{pacemaker, FenceResult, "Operation '{action}' [{pid}] (call {call}) for host '{target}' with device '{device}' returned: {result}",
		"the result of the fence agent; 0 means that the node was fenced"}, // fenced_commands.c, 1.1 and 2.0
	{pacemaker, FenceResult, "Operation '{action}' [{pid}] {call}targeting {target} using {device} returned {result}",
		"the result of the fence agent; 0 means that the node was fenced"}, // fenced_commands.c, since 2.1
	{pacemaker, FenceResult, "Operation '{action}' targeting {target} on {node} for {client}: {result}",
		"the result of fencing; OK means that the node was fenced"}, // fenced_remote.c, 2.0
	{pacemaker, FenceResult, "Operation '{action}' targeting {target} by {node} for {client}: {result}",
		"the result of fencing; OK means that the node was fenced"}, // fenced_remote.c, since 2.1
	{pacemaker, FenceResult, "Operation {action} of {target} by {node} for {client}: {result}",
		"the result of fencing; OK means that the node was fenced"}, // fencing/remote.c, 1.1
	{pacemaker, FenceReceived, "We were allegedly just fenced by {node} for {client}!",
		"this node learned that it counts as fenced, and stops Pacemaker or panics"}, // controld_fencing.c
	{pacemaker, FenceImpossible, "Node {target} is unclean{more}",
		"Pacemaker does not know the state of that node until it is fenced"}, // pengine/allocate.c, lib/pengine/unpack.c
	{pacemaker, PeerState, "Node {target}[{id}] - state is now {state} (was {old})",
		"lost: the node left the cluster; member: it joined"}, // lib/cluster/membership.c, 1.1
	{pacemaker, PeerState, "Node {target} state is now {state}",
		"lost: the node left the cluster; member: it joined"}, // lib/cluster/membership.c
	{pacemaker, Routine, "Result of stop operation for {resource} on {node}: ok{more}",
		"a resource has stopped"}, // controld_execd.c
	{pacemaker, Routine, "Result of stop operation for {resource} on {node}: OK{more}",
		"a resource has stopped"}, // controld_execd.c
	{pacemaker, Routine, "Result of stop operation for {resource} on {node}: 0 (ok){more}",
		"a resource has stopped"}, // controld_execd.c, 1.1 and 2.0
	{pacemaker, StopFailed, "Result of stop operation for {resource} on {node}: {result}",
		stopFailed}, // controld_execd.c
	{pacemaker, StopFailed, "Unexpected result ({result}) was recorded for stop of {resource} on {node} at {time}",
		stopFailed}, // lib/pengine/unpack.c
	{pacemaker, StopFailed, "Processing failed stop of {resource} on {node}: {result}",
		stopFailed}, // lib/pengine/unpack.c, 1.1
	{pacemaker, StopFailed, "Processing failed op stop for {resource} on {node}: {result}",
		stopFailed}, // lib/pengine/unpack.c, 1.1
	{pacemaker, StopFailed, "{resource}_stop_0 process (PID {pid}) timed out",
		stopFailed}, // lib/services/services_linux.c
	{pacemaker, StopFailed, "{resource}_stop_0[{pid}] timed out after {timeout}ms",
		stopFailed}, // lib/services/services_linux.c
	{pacemaker, StopFailed, "{resource}_stop_0:{pid} - timed out after {timeout}ms",
		stopFailed}, // lib/services/services_linux.c, 1.1 and 2.0
	{pacemaker, QuorumLost, "Quorum lost",
		"this node lost quorum"}, // lib/cluster/corosync.c
	{pacemaker, QuorumGained, "Quorum acquired",
		"this node has quorum"}, // lib/cluster/corosync.c
	{pacemaker, SBDReset, "Signaling sbd{pid} to panic the system: {reason}",
		"Pacemaker has SBD reset this node, for this reason"}, // lib/common/watchdog.c
	{pacemaker, SBDReset, "Panicking the system directly: {reason}",
		"Pacemaker resets this node, for this reason"}, // lib/common/watchdog.c
	{pacemaker, SBDReset, "Panicking directly because {more}",
		"Pacemaker resets this node"}, // lib/common/watchdog.c
	{pacemaker, SBDReset, "Signaling sbd[{pid}] to panic{more}",
		"Pacemaker has SBD reset this node"}, // lib/common/watchdog.c

	// SBD.
	{"sbd", SBDReset, "Rebooting system: {action}",
		"SBD resets this node"}, // sbd-common.c
	{"sbd", SBDNoDisk, "No devices were available at start-up{more}",
		"SBD does not start, because it can open none of its shared disks"}, // sbd-md.c
	{"sbd", Routine, "Received command test from {node} on disk {file}",
		"somebody tests the shared disk"}, // sbd-md.c
	{"sbd", Routine, "Received command clear from {node} on disk {file}",
		"an old fencing message was removed"}, // sbd-md.c
	{"sbd", Routine, "Received command exit from {node} on disk {file}",
		"SBD is stopped on request"}, // sbd-md.c
	{"sbd", FenceReceived, "Received command {action} from {node} on disk {file}",
		"another node fences this one through the shared disk"}, // sbd-md.c
	{"sbd", SBDWarning, "Latency: No liveness for {seconds}s exceeds {more}",
		"SBD has stopped feeding its watchdog: neither its disks nor Pacemaker are healthy"}, // sbd-inquisitor.c
	{"sbd", SBDWarning, "Latency: {seconds} exceeded {more}",
		"SBD's shared disk answers too slowly"}, // sbd-md.c
	{"sbd", SBDWarning, "{servant} health check: UNHEALTHY",
		"SBD finds Pacemaker or the cluster unhealthy"}, // sbd-inquisitor.c
	{"sbd", SBDWarning, "Servant {servant} is outdated (age: {seconds})",
		"a disk, Pacemaker or the cluster has not reported to SBD in time"}, // sbd-inquisitor.c
	{"sbd", SBDWarning, "Majority of devices lost - surviving on pacemaker",
		"SBD has lost its shared disks; the node runs as long as it has quorum"}, // sbd-inquisitor.c
	{"sbd", SBDWarning, "{action} read failed in servant.",
		"SBD cannot read its shared disk"}, // sbd-md.c
	{"sbd", SBDWarning, "Quorum lost{more}",
		"without quorum and without a shared disk, SBD resets the node"}, // sbd-pacemaker.c
	{"sbd", Routine, "Servant {servant} is healthy (age: {seconds})",
		"a disk, Pacemaker or the cluster reports to SBD"}, // sbd-inquisitor.c
}

// pacemakerBody removes what Pacemaker and SBD put around a message: "/dev/sdb: notice: servant_md: text | details".
// Only the level is always there.
func (e *Event) pacemakerBody() {
	text := e.Text
	for range 2 {
		word, rest, _ := strings.Cut(text, ": ")
		text = strings.TrimLeft(rest, " ")
		if isLevel(word) {
			e.Level = word
			e.Text = text
			break
		}
	}

	for range 2 { // Some functions name their caller, too.
		function, rest, ok := strings.Cut(e.Text, ": ")
		if ok && strings.Trim(function, "abcdefghijklmnopqrstuvwxyz0123456789_") == "" {
			e.Text = strings.TrimLeft(rest, " ")
		}
	}
	e.Text, _, _ = strings.Cut(e.Text, " | ")
}
