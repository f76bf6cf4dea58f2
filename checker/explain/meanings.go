package explain

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// The catalogue of package logs has the messages whose values the analysis reads. The table of meanings has all other
// warnings and errors in the sources of the cluster's daemons, and knows each by a fragment of its text.

// meaning is a row of the table: messages that mean the same to an administrator.
type meaning struct {
	programs string // separated by spaces

	// kind is one that proves a cause, or else effect, remark, logs.Routine or leftOut.
	kind logs.Kind

	text   string // what the messages mean; for leftOut, why they are not judged
	remedy string // replaces the advice of the cause; may be empty

	// fragments has the beginning of a message in each line. A * stands for any text.
	fragments string
}

// The kinds of messages that prove no cause. Those that healthy clusters log are logs.Routine.
const (
	effect  logs.Kind = "effect"   // something is wrong, and other lines may show why
	remark  logs.Kind = "remark"   // worth a look, but no fault of the cluster
	leftOut logs.Kind = "left-out" // it is shown like an error that is not known
)

// The kinds that only this table gives.
const (
	bestLink        logs.Kind = "best-link"
	corosyncUnloads logs.Kind = "corosync-unloads"
	syncBegins      logs.Kind = "sync-begins"
	deviceStops     logs.Kind = "device-stops"
	noDevice        logs.Kind = "no-device"
	guestRuns       logs.Kind = "guest-runs"
	guestMoves      logs.Kind = "guest-moves"
	guestWaits      logs.Kind = "guest-waits"
	journalStarts   logs.Kind = "journal-starts"
	memoryPressure  logs.Kind = "memory-pressure"
	guestMemory     logs.Kind = "guest-memory"
	diskUnwritable  logs.Kind = "disk-unwritable"
	pmxcfsRefuses   logs.Kind = "pmxcfs-refuses"
	pmxcfsGivesUp   logs.Kind = "pmxcfs-gives-up"
	muxFails        logs.Kind = "mux-fails"
	configIgnored   logs.Kind = "config-ignored"
)

// meanings are the rows for lines that the catalogue does not know. The first row that matches counts.
var meanings = slices.Concat(pmxcfsMeanings, haMeanings, corosyncMeanings, knetMeanings, deviceMeanings, hostMeanings, pacemakerMeanings,
	migrationMeanings,
	// This row takes the lines whose reason none of migrationMeanings knows.
	[]meaning{{haDaemons, remark, haCannotMove, findTaskLog, "service * not moved"}})

// refinements single out some lines of a message that the catalogue knows.
var refinements = []meaning{
	{"corosync", bestLink, "the link that knet uses to that node; printed even if none is left", "", "host: host: * best link"},
	{"corosync", syncBegins, "the members begin to synchronize", "", "Sync joined\nSync left"},
	{"corosync", logs.ConfigError, "the authkey cannot be read",
		"copy /etc/corosync/authkey from a healthy node to {nodes} (mode 400), then systemctl start corosync there, or corosync-cfgtool -R if it runs", `
		Could */authkey
		parse error */authkey`},
	{"corosync", logs.CorosyncRefuses, "the node does not have its ring address, or another program is using the port",
		"compare the node's addresses (ip address) with corosync.conf, and check which program is using the port (ss -ulpn); then systemctl start corosync",
		"udp: Unable to bind"},
	{"corosync", logs.NotReady, "Corosync is running, but refuses clients because its first membership has not synchronized; that is normal for a few seconds after a start",
		"if it persists, no membership is forming: check on {nodes} which links work (corosync-cfgtool -s), and get the logs of all nodes",
		"Denied connection, is not ready"},
	{"corosync", corosyncUnloads, "Corosync shuts down", "", "Service engine unloaded"},
	{"corosync", remark, noPriority, allowPriority, "Could not set SCHED_RR\nCould not increase RLIMIT_MEMLOCK"},
	{systemd, logs.DeviceFailed, serverEnds, readServer, "corosync-qnetd.service: Main process exited, code=exited"},
	{"pmxcfs", pmxcfsRefuses, "the node's name does not resolve to one of its addresses", hostsRemedy, "Unable to resolve node name"},
	{pacemakerDaemons, logs.PeerState, "that node left the cluster", "read the log of that node around {at}: it shows why", "*state is now lost"},
	{"pve-ha-lrm", guestRuns, "the guest runs", "", "service status * started"},
	{"pve-ha-crm", guestMoves, "HA moves a guest", "", "migrate service\nrelocate service"},
	{"pve-ha-lrm", guestWaits, "HA waits for the start of a guest", "", "Task '*:qmstart:\nTask '*:vzstart:"},
	{systemd, logs.Shutdown, "the node begins to shut down", "", "Stopped target multi-user.target\nStopped target Multi-User System"},
	{systemd, deviceStops, "systemd stops corosync-qdevice", "", "Stopping corosync-qdevice."},
	{"corosync-qdevice", noDevice, "corosync-qdevice exits because corosync.conf has no QDevice, for example after its removal", "", `
		Can't read quorum.device.model
		50:50 split * has 0 votes`},
	{"kernel", guestMemory, "a container or service reached its memory limit", "", `
		Memory cgroup out of memory
		oom-kill:constraint=CONSTRAINT_MEMCG`},
}

// fragment is a line of meaning.fragments, split at its stars.
type fragment struct {
	parts []string
	row   *meaning
}

// fragmentsOf returns the fragments of rows by program, in their order.
func fragmentsOf(rows []meaning) map[string][]fragment {
	all := map[string][]fragment{}
	for i, row := range rows {
		for line := range strings.Lines(strings.TrimSpace(row.fragments)) {
			f := fragment{strings.Split(strings.TrimSpace(line), "*"), &rows[i]}
			for program := range strings.FieldsSeq(row.programs) {
				all[program] = append(all[program], f)
			}
		}
	}
	return all
}

func (f fragment) matches(text string) bool {
	text, found := strings.CutPrefix(text, f.parts[0])
	for i := 1; found && i < len(f.parts); i++ {
		_, text, found = strings.Cut(text, f.parts[i])
	}
	return found
}

var meaningFragments, refinementFragments = fragmentsOf(meanings), fragmentsOf(refinements)

// meaningOf returns the row of a line, or nil.
func meaningOf(e logs.Event) *meaning {
	table := meaningFragments
	if e.Kind != "" {
		table = refinementFragments
	}

	for _, f := range table[e.Program] {
		if f.matches(e.Text) {
			return f.row
		}
	}
	return nil
}

// meaning says what a line means, or returns "".
func (s *sign) meaning() string {
	switch {
	case s.row != nil:
		return s.row.text
	case s.Message != nil:
		return s.Message.Meaning
	}
	return ""
}
