package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// Entry declares one kind of finding. docs/findings.md, or docs/lint.md, has a section for each.
type Entry struct {
	Code     string
	Severity Severity      // the highest severity of such a finding
	Advice   string        // what to do next
	Delay    time.Duration // how long the condition must hold before it is reported
	Ring     bool          // may be a symptom of any fault of the ring: belongs to the worst open incident
	Reloads  bool          // its advice reloads Corosync
	page     string        // with the runbook; "": RunbookBase
}

// RunbookBase is the page with the runbooks. Finding.Runbook is this URL, # and the code.
const RunbookBase = "https://github.com/quorumwatch/quorumwatch/blob/main/docs/findings.md"

// Runbook returns the URL of the page that describes what to do.
func (e Entry) Runbook() string { return cmp.Or(e.page, RunbookBase) + "#" + e.Code }

// The codes of findings.
const (
	CodePathGap           = "path-gap"
	CodePeerCut           = "peer-cut"
	CodeAgentSilent       = "agent-silent"
	CodeAgentStopped      = "agent-stopped"
	CodeKnetDown          = "knet-down"
	CodeLocalLink         = "local-link"
	CodePathLoss          = "path-loss"
	CodePathFlows         = "path-flows"
	CodeFirewall          = "probe-firewall"
	CodePathDelay         = "path-delay"
	CodePathUnusual       = "path-unusual"
	CodeMTU               = "mtu-black-hole"
	CodeLowMargin         = "low-margin"
	CodeMarginFalling     = "margin-falling"
	CodeLossForecast      = "token-loss-forecast"
	CodeHostPause         = "host-pause"
	CodePeerPause         = "peer-pause"
	CodeUnauthenticated   = "unauthenticated"
	CodeProbeDrops        = "probe-drops"
	CodeCorosyncStopped   = "corosync-stopped"
	CodeCorosyncHanging   = "corosync-hanging"
	CodeCorosyncStarting  = "corosync-starting"
	CodeCorosyncAbsent    = "corosync-absent"
	CodeCorosyncDenied    = "corosync-denied"
	CodeCorosyncStale     = "corosync-stale"
	CodeCorosyncRestarted = "corosync-restarted"
	CodePeerCorosync      = "peer-corosync"
	CodeTokenLost         = "token-lost"
	CodeTokenWarning      = "token-warning"
	CodeJoinStorm         = "join-storm"
	CodeNotQuorate        = "not-quorate"
	CodeWaitForAll        = "wait-for-all"
	CodeMemberMissing     = "member-missing"
	CodeNoSpareVotes      = "no-spare-votes"
	CodeConfigError       = "config-error"
	CodeProbeKey          = "probe-key"
	CodeConfigWarning     = lint.CodeMistake
	CodeFence             = "fence-countdown"
	CodeNoCluster         = "no-cluster"
	CodeDisarmed          = "ha-disarmed"
	CodeMaintenance       = "ha-maintenance"
	CodeRelief            = "emergency-timers"
	CodeProxmox           = "proxmox-unread"
	CodeNobodyNotified    = "nobody-notified"
	CodeNoReceiver        = "no-receiver"
	CodeUnconfirmed       = "delivery-unconfirmed"
	CodeDeliveryFailed    = "delivery-failed"
	CodeTaskStuck         = "task-stuck"
	CodeStateUnwritable   = "state-unwritable"
	CodeStateSetAside     = "state-set-aside"
	CodeWebOpen           = "web-open"
	CodeSharedConfig      = "shared-config"
)

// settle is how long sources must disagree before that is reported: during a reload they differ for a moment.
const settle = 10 * time.Second

// catalogue is grouped by subject.
var catalogue = append([]Entry{
	{Code: CodePathGap, Severity: Warning, Advice: "check whether the other paths to this peer, and the paths to other peers on this link, are also down; then check the switches, cables and tunnels along the path"},
	{Code: CodePeerCut, Severity: Critical, Advice: "check whether the node is off (console, IPMI) or its paths are down; do not restart Corosync on other nodes"},
	{Code: CodeAgentSilent, Severity: Warning, Advice: "run `systemctl status quorumwatch` on the peer; UDP port " + ProbePort + " must be open between the ring addresses"},
	{Code: CodeAgentStopped, Severity: Info, Advice: "when the work on that node is done, start the agent again: `systemctl start quorumwatch`"},
	{Code: CodeKnetDown, Severity: Critical, Advice: fmt.Sprintf("check `corosync-cfgtool -n` and Corosync's log at both ends; a firewall may block its UDP ports %d to %d", corosync.DefaultPort, corosync.LastDefaultPort)},
	{Code: CodeLocalLink, Severity: Warning, Advice: "check the ring address, its interface and its route: `ip -br addr; ip route`"},
	{Code: CodePathLoss, Severity: Warning, Delay: 2 * time.Second, Advice: "look for errors and drops at both ends with `ip -s link` and `ethtool -S`, and ask the network operator or provider"},
	{Code: CodePathFlows, Severity: Warning, Advice: "check each member of the bonds on the route (`cat /proc/net/bonding/*`, the switches' port counters), and ask the provider about equal-cost paths: traffic is distributed by address and port, so most pings still succeed"},
	{Code: CodeFirewall, Severity: Warning, Delay: 2 * time.Second, Advice: "allow UDP traffic to the probe port from all source ports of the other hosts"},
	{Code: CodePathDelay, Severity: Warning, Delay: 2 * time.Second, Advice: "check what else uses the link (backup, replication, migration), and give Corosync a dedicated link"},
	{Code: CodePathUnusual, Severity: Warning, Advice: "look for other traffic on the link (backup, replication, migration); if there is none, ask the network operator or provider"},
	{Code: CodeMTU, Severity: Warning, Advice: "a hop has a smaller MTU and does not report it: correct its MTU, or, while every node is a member, set knet_mtu (Corosync 3.1.7 and later)"},
	{Code: CodeLowMargin, Severity: Warning, Ring: true, Advice: "repair the path that delayed the token, unless you already have: check for errors and drops with `ip -s link`, and for other traffic on the link; `quorumwatch advise` shows whether other settings help; an additional, independent link helps most"},
	{Code: CodeMarginFalling, Severity: Info, Ring: true, Advice: "check what has changed on the affected path: its load, its route or its equipment"},
	{Code: CodeLossForecast, Severity: Warning, Delay: 3 * time.Minute, Advice: "repair the affected part of the network; an additional, independent link helps most; `quorumwatch advise` simulates other settings"},
	{Code: CodeHostPause, Severity: Warning, Advice: "look for CPU or I/O starvation: check `cat /proc/pressure/*`, the steal time in `top`, and whether the hypervisor is overcommitted; Corosync stalls whenever this agent does"},
	{Code: CodePeerPause, Severity: Info, Advice: "look for CPU or I/O starvation on that host"},
	{Code: CodeUnauthenticated, Severity: Info, Advice: "anybody on the network can forge answers: let the agent read /etc/corosync/authkey, or give it a key file"},
	{Code: CodeProbeDrops, Severity: Warning, Advice: "the nodes have different keys, two clusters share a network, or somebody is sending forged packets: compare the key file on all nodes: probe.key_file if it is set, else /etc/corosync/authkey"},
	{Code: CodeCorosyncStopped, Severity: Critical, Advice: "`journalctl -u corosync -b` shows why; when the cause is known, start it with `systemctl start corosync`, and with a QDevice also start corosync-qdevice"},
	{Code: CodeCorosyncHanging, Severity: Critical, Ring: true, Advice: "read `journalctl -u corosync -b`, and check whether the host stalls; a restart of Corosync removes this node from the membership"},
	{Code: CodeCorosyncStarting, Severity: Warning, Advice: "wait; if this persists, read `journalctl -u corosync -b`"},
	{Code: CodeCorosyncAbsent, Severity: Info, Advice: "no action is needed if this machine is only meant to answer probes"},
	{Code: CodeCorosyncDenied, Severity: Warning, Advice: "run the agent as root, or add its user with a uidgid{} section"},
	{Code: CodeCorosyncStale, Severity: Warning, Ring: true, Delay: 3 * time.Second, Advice: "membership, quorum and link states are unknown until Corosync answers again: read the logs of Corosync and of the agent"},
	{Code: CodeCorosyncRestarted, Severity: Info, Advice: "no action is needed if that was intended"},
	{Code: CodePeerCorosync, Severity: Warning, Delay: 5 * time.Second, Advice: "read `journalctl -u corosync -b` on that node"},
	{Code: CodeTokenLost, Severity: Warning, Ring: true, Advice: "see the findings about paths and hosts at that time"},
	{Code: CodeTokenWarning, Severity: Warning, Ring: true, Advice: "see the findings about paths and hosts at that time"},
	{Code: CodeJoinStorm, Severity: Warning, Ring: true, Advice: "the nodes keep exchanging join messages without forming a ring: repair the paths that lose packets; if it continues after that, restart Corosync on one node of the smallest group, and disarm HA first if that node has quorum"},
	{Code: CodeNotQuorate, Severity: Critical, Ring: true, Advice: "nodes with active HA will be fenced about a minute after losing quorum; restore the paths or start the missing nodes. Do not run `pvecm expected`: your guests may be running on the other side"},
	{Code: CodeWaitForAll, Severity: Warning, Ring: true, Advice: "start the missing nodes; if one is permanently gone, run `corosync-cmapctl -s quorum.cancel_wait_for_all u8 1`"},
	{Code: CodeMemberMissing, Severity: Warning, Advice: "start it again, or remove it from the cluster if it is permanently gone: until then its vote is missing"},
	{Code: CodeNoSpareVotes, Severity: Warning, Ring: true, Advice: "start the missing nodes before you stop another one; a cluster with an even number of nodes needs a QDevice"},
	{Code: CodeConfigError, Severity: Warning, Advice: "correct the file; `corosync -t` checks it. The agent continues with the last valid file"},
	{Code: CodeProbeKey, Severity: Warning, Advice: "make the file readable by the agent and identical on all nodes; or set probe.auth and probe.key_file"},
	{Code: CodeConfigWarning, Severity: Warning, Reloads: true, Advice: "correct the key, raise config_version, and reload"},
	{Code: CodeFence, Severity: Critical, Advice: "remove the cause before the deadline; killing pve-ha-lrm or pve-ha-crm fences the node at once"},
	{Code: CodeNoCluster, Severity: Info, Advice: "no action is needed: monitoring starts when the node creates or joins a cluster"},
	{Code: CodeDisarmed, Severity: Warning, Advice: "when the work is done, run `ha-manager crm-command arm-ha`"},
	{Code: CodeMaintenance, Severity: Warning, Advice: "when the work is done, run `ha-manager crm-command node-maintenance disable NODE`"},
	{Code: CodeRelief, Severity: Warning, Advice: "after the repair, undo the emergency step with the command that `quorumwatch status` shows"},
	{Code: CodeProxmox, Severity: Warning, Delay: settle, Advice: "without this data, the agent cannot report on fencing or guests; all other monitoring continues"},
	{Code: CodeNobodyNotified, Severity: Critical, Advice: "the agent's log shows each receiver's response: correct its address, token or network; add a second receiver that uses another route"},
	{Code: CodeNoReceiver, Severity: Info, Advice: "add one under `alerts.receivers`; if another system alerts you, run `quorumwatch silence --fault " + CodeNoReceiver + ":alerts --reason TEXT`"},
	{Code: CodeUnconfirmed, Severity: Info, Advice: "run `quorumwatch alerts test` as root on this node; if no receiver answers \"accepted\", add one that confirms delivery"},
	{Code: CodeDeliveryFailed, Severity: Warning, Advice: "`quorumwatch alerts test` shows why, and clears this when it succeeds"},
	{Code: CodeTaskStuck, Severity: Warning, Advice: "check `dmesg` for a hung disk or network driver; systemd will restart the agent, whose log then shows where the task was stuck"},
	{Code: CodeStateUnwritable, Severity: Warning, Advice: "free some space, or make the file system writable (see `df -h` and `dmesg`); the agent retries every 30 s"},
	{Code: CodeStateSetAside, Severity: Warning, Advice: "after a downgrade, keep the file for the next upgrade; otherwise check the disk, and delete the file"},
	{Code: CodeWebOpen, Severity: Info, Advice: "others on the network can read the weak points of the cluster: add tls_server_config and basic_auth_users to web.config_file, and restart the agent"},
	{Code: CodeSharedConfig, Severity: Warning, Advice: "`quorumwatch config check` shows the mistake; correct it on any node"},
	{Code: topology.LocalUnknown, Severity: Warning, Advice: "the name or ring0_addr of one node{} must match this host"},
	{Code: topology.MemberUnknown, Severity: Warning, Delay: settle, Advice: "compare corosync.conf on all nodes"},
	{Code: topology.RuntimeDrift, Severity: Warning, Reloads: true, Delay: settle, Advice: "reload with `corosync-cfgtool -R`; some keys need a restart with HA disarmed; older versions of Corosync apply derived knet timers only at the second reload"},
	{Code: topology.ConfigVersion, Severity: Warning, Delay: settle, Advice: "compare the files before any Corosync is restarted: a node with an older version may be refused, or stop the others"},
	{Code: topology.TokenDiffers, Severity: Warning, Reloads: true, Delay: settle, Advice: "reload with `corosync-cfgtool -R`; compare corosync.conf on all nodes"},
	{Code: topology.ExpectedVotes, Severity: Warning, Delay: settle, Advice: "keep the missing nodes off until they can rejoin: with fewer expected votes, both halves of a cluster can have quorum"},
	{Code: topology.NodeVotes, Severity: Warning, Reloads: true, Delay: settle, Advice: "compare quorum_votes on all nodes, then reload"},
	{Code: topology.QuorumOptions, Severity: Warning, Reloads: true, Advice: "see votequorum(5); drop one of the options while every node is a member"},
	{Code: topology.ProxmoxConfig, Severity: Warning, Reloads: true, Delay: 3 * settle, Advice: "run `diff /etc/pve/corosync.conf /etc/corosync/corosync.conf`; edit only the one in /etc/pve, which pmxcfs installs as soon as it is saved, unless its config_version is lower; also check `systemctl status pve-cluster`"},
	{Code: topology.ProxmoxNodes, Severity: Warning, Delay: 3 * settle, Advice: "compare `pvecm nodes`, /etc/pve/nodes and the nodelist; a node that was removed leaves its directory behind"},
	{Code: topology.ProxmoxMembers, Severity: Warning, Delay: 2 * settle, Advice: "run `systemctl status pve-cluster` on that node"},
	{Code: topology.ProxmoxQuorum, Severity: Warning, Delay: 2 * settle, Advice: "compare `cat /etc/pve/.members` with `corosync-quorumtool -s`; a restart of pve-cluster updates the first"},
	{Code: topology.ProxmoxStatus, Severity: Info, Delay: 2 * settle, Advice: "do not rely on GET /cluster/status; `pvecm status` is correct"},
	{Code: topology.AddressUnresolved, Severity: Warning, Delay: settle, Advice: "put the name into /etc/hosts on every node; while every node is a member, you can also replace it by the address"},
	{Code: topology.AddressDuplicate, Severity: Warning, Advice: "give each node and link its own address"},
	{Code: topology.AddressNotLocal, Severity: Warning, Delay: 2 * time.Second, Advice: "bring the interface up or correct the file: `ip -br addr`"},
}, slices.Concat(deviceEntries, haEntries, hostEntries, guestEntries, lintEntries())...)

// lintEntries returns the entries for the rules of package lint. They have no delay: such a finding holds until its cause is fixed.
func lintEntries() []Entry {
	var out []Entry
	for _, r := range lint.Rules() {
		out = append(out, Entry{Code: r.Code, Severity: Warning, Advice: r.Fix, page: lint.RunbookBase})
	}
	return out
}

// RunsOtherSettings reports whether a finding means that some daemon runs with other settings than corosync.conf has.
func RunsOtherSettings(code string) bool {
	return slices.Contains([]string{topology.RuntimeDrift, topology.ConfigVersion, topology.TokenDiffers, CodeRelief}, code)
}

// ProbePort names the port of probes in the texts of advice, which do not depend on the configuration.
var ProbePort = strconv.Itoa(probe.DefaultPort) + " (or your `probe.port`)"

// Catalogue returns all kinds of findings.
func Catalogue() []Entry { return slices.Clone(catalogue) }

// LookupEntry returns the entry of code, or an Entry with nothing but the code if there is none.
func LookupEntry(code string) *Entry {
	for i := range catalogue {
		if catalogue[i].Code == code {
			return &catalogue[i]
		}
	}
	return &Entry{Code: code}
}

// MTUAdvice returns what it usually means that a path carries IP packets of up to mtu bytes, and what to do. ifaceMTU
// is the MTU of the interface, or 0 if it is unknown.
func MTUAdvice(mtu, ifaceMTU int) string {
	fix := fmt.Sprintf("set the MTU of this link's interfaces to %d on all nodes, "+
		"until the path supports a larger MTU; while every node is a member, totem.knet_mtu (Corosync 3.1.7 and later) has the same effect", mtu)

	if usual := size.Meaning(mtu, ifaceMTU); usual != "" {
		return usual + "; " + fix
	}
	return fix
}
