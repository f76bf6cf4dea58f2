package explain

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// pmxcfsRuns are the messages that show that pmxcfs runs again.
var pmxcfsRuns = []logs.Kind{logs.PmxcfsStart, logs.PmxcfsQuorum, logs.PmxcfsMembers, logs.ConfigLoaded}

const lockInPmxcfs = "HA renews its lock through /etc/pve; if that fails, it cannot renew the watchdog, even with quorum and a working network."

// guestsAtStake is unknown about a node with a full disk, unless it was fenced.
var guestsAtStake = "whether HA guests run on {nodes}: HA could not renew its lock either, and would fence the node after " + watchdogTimeout

// proxmoxCauses are the faults of pmxcfs and HA that messages prove.
var proxmoxCauses = []*cause{
	{
		name: CauseDiskFull, confidence: Certain, kinds: []logs.Kind{logs.PmxcfsDisk},
		until: []logs.Kind{logs.PmxcfsStart}, harm: serious, local: true,
		what:    "The disk of {nodes} is full or broken ({error}), so nothing under /etc/pve can be changed there.",
		why:     []string{"/etc/pve is a database on the root disk: once a write has failed, all writes fail until pve-cluster is restarted, with or without quorum."},
		unknown: []string{"what filled the disk"},
		advice:  []string{"free space on / (df -h /, journalctl --disk-usage; on ZFS: zfs list -o space), then systemctl restart pve-cluster", "set up an alert for disks that are 80 % full"},
	},
	{
		name: CauseHADaemonDied, confidence: Certain, kinds: []logs.Kind{logs.WatchdogAbandoned}, local: true, provesReset: true, ofHost: true,
		what:    "{holder} died or was killed on {nodes} while it held the watchdog, which gets a node fenced within seconds.",
		why:     []string{"This can happen without a quorum loss or a network fault."},
		unknown: []string{"what terminated the daemon, unless an earlier line shows it"},
		advice:  []string{"never kill pve-ha-lrm, watchdog-mux or another program that holds the watchdog; stop them with systemctl", "check whether memory ran out before the fence"},
	},
	{
		name: CauseHADaemonDied, confidence: Certain, kinds: []logs.Kind{logs.NoWatchdog}, local: true, harm: serious,
		what:    "HA does not work on {nodes}: {program} exited at {clock}, because it cannot reach watchdog-mux ({error}).",
		unknown: []string{"why watchdog-mux does not run: usually it cannot open the watchdog device"},
		advice:  []string{"on {nodes}: journalctl -u watchdog-mux; ls -l /dev/watchdog*; then systemctl start watchdog-mux pve-ha-crm pve-ha-lrm"},
	},
	{
		name: CausePmxcfsHang, confidence: Likely, kinds: []logs.Kind{logs.PmxcfsUnstopped}, local: true, ofHost: true,
		symptom: true, // The stop is often an attempt to repair another fault.
		when:    func(_ *Logs, s *sign) bool { return !s.node.shuttingDown(s.At) },
		what:    "pmxcfs (the /etc/pve file system) hung on {nodes}: it did not respond to a stop or restart request, and systemd killed it at {clock}.",
		unknown: []string{"since when it hung, and why"},
		advice:  hangAdvice,
	},
	{
		name: CausePmxcfsCrash, confidence: Certain, kinds: []logs.Kind{logs.PmxcfsCrash}, until: pmxcfsRuns, local: true, ofHost: true,
		when: func(_ *Logs, s *sign) bool {
			return !s.node.shuttingDown(s.At) && !s.around(time.Second, logs.PmxcfsUnstopped)
		},
		what:    "pmxcfs (the /etc/pve file system) died or was killed on {nodes} at {clock} ({code}, {status}), and {back}.",
		unknown: []string{"what terminated it, unless an earlier line shows it"},
		advice:  []string{"check whether memory ran out at {at}, and look for a core dump: coredumpctl info pmxcfs"},
	},
	{
		name: CausePmxcfsStopped, confidence: Certain, kinds: []logs.Kind{pmxcfsRefuses}, until: pmxcfsRuns, harm: serious, local: true,
		when: func(_ *Logs, s *sign) bool { return !s.amid(clockNoise, logs.PmxcfsDisk) },
		complete: func(_ *Logs, f *fault) { // The line with the reason leads, whatever the order within a second.
			i := max(0, slices.IndexFunc(f.signs, func(s *sign) bool { return s.meaning() != databaseUnusable }))
			f.signs[0], f.signs[i] = f.signs[i], f.signs[0]
		},
		grade: func(_ *Logs, f *fault) Confidence {
			if f.signs[0].meaning() == databaseUnusable { // The line that says why, such as a full disk, may be missing.
				return Likely
			}
			return Certain
		},
		what:    "pmxcfs (the /etc/pve file system) {notStarted} on {nodes}; without it, /etc/pve is missing and no guest starts.",
		because: "The log gives the reason: {meaning}.",
	},
	{
		name: CausePmxcfsHang, confidence: Likely, kinds: []logs.Kind{pmxcfsGivesUp}, until: []logs.Kind{logs.PmxcfsStart, logs.PmxcfsSynced},
		harm: serious, local: true,
		when:    func(_ *Logs, s *sign) bool { return !s.amid(nearby, logs.PmxcfsDisk) },
		what:    "pmxcfs (the /etc/pve file system) stopped working with the cluster on {nodes} at {clock}.",
		because: "The log gives the reason: {meaning}.",
		why:     []string{lockInPmxcfs},
	},
	{
		name: CauseHADaemonDied, confidence: Likely, kinds: []logs.Kind{muxFails}, local: true, harm: serious,
		what:    "watchdog-mux, which HA needs, exited on {nodes} at {clock}.",
		because: "The log gives the reason: {meaning}.",
	},
	staleMember,
	{
		name: CausePmxcfsStopped, confidence: Likely, kinds: []logs.Kind{logs.PmxcfsFailed}, until: pmxcfsRuns, harm: serious, local: true,
		when: func(_ *Logs, s *sign) bool {
			return !s.around(nearby, pmxcfsRefuses, logs.PmxcfsCrash) && !s.amid(nearby, logs.PmxcfsDisk)
		},
		what:    "pmxcfs (the /etc/pve file system) does not start on {nodes}.",
		because: "These logs do not contain the reason.",
		advice:  []string{"run pmxcfs -f on {nodes}, which prints the reason; stop it with Ctrl-C if it keeps running, then systemctl restart pve-cluster"},
	},
	{
		name: CausePmxcfsStopped, kinds: []logs.Kind{logs.PmxcfsStop}, until: pmxcfsRuns, harm: serious, local: true,
		when: staysStopped,
		grade: func(_ *Logs, f *fault) Confidence {
			s := f.signs[0]
			if s.node.has(s.At, instants.Earlier(f.to, s.At.Add(2*time.Minute)), logs.WatchdogWarning, logs.WatchdogExpired) && !f.lostQuorum() {
				return Certain
			}
			return Likely
		},
		what:    "Somebody stopped pmxcfs (pve-cluster, the /etc/pve file system) on {nodes} at {clock}.",
		why:     []string{lockInPmxcfs},
		reasons: (*Logs).notDisarmed,
		unknown: []string{"who stopped it, and why"},
		advice:  []string{"start it again (systemctl start pve-cluster); before such work, put the node into maintenance mode, or " + disarmHA},
	},
}

var staleMember = &cause{
	name: CauseSyncHang, detail: detailStale, confidence: Likely, kinds: []logs.Kind{logs.PmxcfsMembers}, harm: serious, local: true,
	when:     func(_ *Logs, s *sign) bool { return len(s.staleMembers()) > 0 },
	complete: completeSync,
	what:     "/etc/pve hung on {nodes} from {clock} on, because {blamed} had joined and immediately left again, but pmxcfs still considered it a member and waited for it.",
	because:  "This is a known Corosync bug.",
	why:      []string{lockInPmxcfs},
	advice:   []string{"update Corosync on all nodes (Proxmox VE has the fix in 3.1.10-pve3), and give {blamed} the current corosync.conf before it starts again"},
}

// holder names the program that left the watchdog without closing it. Other programs than HA can use watchdog-mux.
func (s *sign) holder() string {
	died := s.node.between(s.At.Add(-time.Second), s.At.Add(time.Second), logs.ServiceDied)
	ofHA := func(o *sign) bool { return strings.HasPrefix(o.Value("unit"), "pve-ha-") }
	switch {
	case slices.ContainsFunc(died, ofHA):
		return "A Proxmox HA daemon"
	case len(died) == 1 && !died[0].Cut:
		return "The service " + died[0].Value("unit")
	}
	return "A program, usually a Proxmox HA daemon,"
}

// staysStopped reports whether pmxcfs was stopped for longer than a restart takes, while the node went on.
func staysStopped(_ *Logs, s *sign) bool {
	const restart = 30 * time.Second

	n := s.node
	if s.around(clockNoise, pmxcfsRefuses, logs.PmxcfsFailed) || s.amid(clockNoise, logs.PmxcfsDisk) {
		return false
	}
	if next := n.nextAfter(s, pmxcfsRuns...); next != nil && next.At.Sub(s.At) < restart {
		return false
	}
	if s.inShutdown() {
		return false
	}
	if e := n.endIn(s.At, s.At.Add(restart)); e != nil {
		return e.By == ByWatchdog
	}
	return n.until().Sub(s.At) >= restart || n.has(s.At, n.until(), logs.PmxcfsAbsent)
}

// lostQuorum reports whether a node of the fault lost quorum at that time.
func (f *fault) lostQuorum() bool {
	return slices.ContainsFunc(f.nodes, func(n *node) bool { return n.has(f.from.Add(-nearby), f.to, logs.QuorumLost) })
}

var hangAdvice = []string{
	"if it happens again, check which processes are blocked: timeout 5 ls /etc/pve; ps -o pid,stat,wchan:30,cmd -C pmxcfs,pve-ha-lrm,pve-ha-crm",
	"check the root disk of {nodes}, which holds the pmxcfs database, and its storages for slow or hanging I/O at {at}",
}

// blocked is the cause of a reset of a node that was a member until its end. A hung pmxcfs logs nothing.
var blocked = &cause{
	name: CausePmxcfsHang, local: true, ofHost: true,
	grade: func(l *Logs, f *fault) Confidence {
		if slices.ContainsFunc(f.ends, l.memberUntilEnd) || len(l.signs(f.from, f.to, logs.WriteTimeout, logs.PmxcfsAbsent)) > 0 {
			return Likely
		}
		return Possible
	},
	what: "HA on {nodes} hung from about {clock} on, and the logs show neither a loss of quorum nor a network fault; the most common cause is a hanging pmxcfs (the /etc/pve file system).",
	why:  []string{lockInPmxcfs, "Without quorum HA logs \"lost lock\" within seconds. Here it logged nothing, so it was blocked."},
	reasons: func(l *Logs, f *fault) (out []statement) {
		for _, e := range f.ends {
			if l.memberUntilEnd(e) {
				at := l.missed(e)
				out = append(out, f.say(l.signs(at, at, logs.LinkDown, logs.LeaveMissing),
					"The other nodes lost %s only at %s, when it was fenced: until then the network worked.", e.node.name, l.clock(at))...)
			}
		}
		return out
	},
	unknown: []string{"whether pmxcfs hung or the HA daemon itself did, for example on a storage: neither logs anything while it hangs"},
	advice:  hangAdvice,
}

// waiting are the messages of programs that wait for Corosync or /etc/pve.
var waiting = []logs.Kind{
	logs.PmxcfsWaits, logs.PmxcfsWriteFailed, logs.ClientWaits, logs.WriteTimeout, logs.HASlow, logs.TaskHangs,
	logs.WatchdogWarning, logs.WatchdogExpired,
}

// syncTakes is more than a synchronization takes, even if it waits for the quorum device.
const syncTakes = 35 * time.Second

// syncEnd returns until when the synchronization that a sign begins lasted, and whether a line shows its end.
func (s *sign) syncEnd() (time.Time, bool) {
	n := s.node
	limit := n.until()
	if e := n.endIn(s.At, limit); e != nil && !e.At.Before(s.At) {
		limit = e.At
	}

	later := n.between(s.At.Add(-time.Second), limit)
	for _, o := range later {
		ends := o.Kind == logs.Synchronized || o.Kind == logs.Members || o.Kind == logs.CorosyncStart || o.Kind == logs.CorosyncStop
		if s.daemon() == logs.Pmxcfs {
			finished := o.Kind == logs.PmxcfsSynced && o.Tag == s.Tag
			restarted := o.Kind == logs.PmxcfsStop || o.Kind == logs.PmxcfsStart && o.At.After(s.At)
			ends = finished || restarted || o.Kind == logs.PmxcfsNoQuorum
		}
		if ends && !o.At.Before(s.At) {
			return o.At, true
		}
	}
	return limit, false
}

// keptWaiting reports whether programs waited for a synchronization for longer than one takes.
func (s *sign) keptWaiting() bool {
	until, _ := s.syncEnd()
	return until.Sub(s.At) >= syncTakes &&
		slices.ContainsFunc(s.node.between(s.At, until, waiting...), func(o *sign) bool { return o.last.Sub(s.At) >= syncTakes })
}

func completeSync(_ *Logs, f *fault) {
	f.healed = true
	for _, s := range f.signs {
		until, ended := s.syncEnd()
		f.to = instants.Later(f.to, until)
		f.healed = f.healed && ended
	}
}

// disarmHA names no command: the right ones depend on the version of HA, which logs do not show.
var disarmHA = "disarm HA (" + proxmox.DisarmPage() + ")"

const fencedAnyway = "do not try to disarm HA: that needs /etc/pve, and nodes with active HA are fenced anyway while it hangs"

var syncUnknown = []string{"which node is blocking the synchronization: it waits for all members, so compare the logs of all nodes"}

var syncAdvice = []string{
	"test whether large packets pass between all nodes (ping -M do -s 1472 ADDRESS): small ones keep the ring alive, and the synchronization needs large ones",
	"stop Corosync on the node that joined last; if that does not help, restart Corosync{restartPmxcfs} on all nodes",
	"install the newest Corosync and libknet; on Proxmox VE 9, pve-cluster 9.1.10 also fixes writes that hang after network problems",
}

// hangSymptoms are the faults in which programs wait. Any failure of the ring makes them wait, too.
var hangSymptoms = []*cause{
	unsettled,
	{
		name: CauseSyncHang, confidence: Likely, kinds: []logs.Kind{logs.NewMembership}, harm: serious, symptom: true, local: true,
		when:      func(_ *Logs, s *sign) bool { return s.keptWaiting() },
		complete:  completeSync,
		what:      "A new membership formed at {clock}, but Corosync on {nodes} did not finish synchronizing {for}.",
		because:   "Until it finishes, Corosync accepts no messages, so the cluster hangs although it may look quorate.",
		why:       []string{"\"Completed service synchronization\" does not follow the new membership, and other programs log that they are waiting."},
		unknown:   syncUnknown,
		advice:    syncAdvice,
		pveAdvice: []string{fencedAnyway},
	},
	{
		name: CauseSyncHang, kinds: []logs.Kind{logs.PmxcfsSync}, harm: serious, symptom: true, local: true,
		when: func(_ *Logs, s *sign) bool {
			until, ended := s.syncEnd()
			return s.keptWaiting() || !ended && until.Sub(s.At) >= 2*time.Minute && s.node.ranThrough(s.At, s.At.Add(syncTakes))
		},
		complete: completeSync,
		grade: func(_ *Logs, f *fault) Confidence {
			if slices.ContainsFunc(f.signs, (*sign).keptWaiting) {
				return Likely
			}
			return Possible
		},
		what:      "pmxcfs on {nodes} began to synchronize /etc/pve at {clock}, and did not finish {for}.",
		because:   "Until it finishes, /etc/pve hangs, although the node has quorum.",
		why:       []string{"\"all data is up to date\" does not follow \"starting data syncronisation\".", lockInPmxcfs},
		unknown:   syncUnknown,
		advice:    syncAdvice,
		pveAdvice: []string{fencedAnyway},
	},
	takesNoMessages,
	takesNoClients,
	{
		name: CauseSyncHang, confidence: Possible, kinds: []logs.Kind{logs.NewMembership}, harm: serious, symptom: true, local: true,
		when: func(_ *Logs, s *sign) bool {
			until, ended := s.syncEnd()
			return !ended && until.Sub(s.At) >= syncTakes && s.around(time.Second, syncBegins) // A filter would have removed that line, too.
		},
		complete:  completeSync,
		what:      "A new membership formed at {clock}, but Corosync on {nodes} did not finish synchronizing {for}, so the cluster hangs although it may look quorate.",
		pveWhy:    []string{"While that lasts, /etc/pve hangs, and nodes with HA guests will be fenced."},
		because:   "These logs do not show why, only that \"Completed service synchronization\" does not follow the new membership.",
		unknown:   syncUnknown,
		advice:    syncAdvice,
		pveAdvice: []string{fencedAnyway},
	},
	{
		name: CauseStorageHang, confidence: Likely, kinds: []logs.Kind{logs.TaskHangs}, symptom: true, local: true,
		what:    "A disk or a network storage hung on {nodes}, and blocked the programs that used it.",
		unknown: []string{"which storage hung"},
		advice:  []string{"check the storages that {nodes} used at {at}: SMART, the NFS or iSCSI server, ZFS and Ceph"},
	},
	{
		name: CauseStorageHang, confidence: Possible, kinds: []logs.Kind{guestWaits}, symptom: true, local: true,
		when:    func(_ *Logs, s *sign) bool { return s.last.Sub(s.At) >= 2*time.Minute },
		what:    "HA on {nodes} waited for a guest to start from {clock} on, {for}.",
		because: "Possible causes are an unresponsive storage, or a guest with a lot of memory and a PCI device.",
		unknown: []string{"what the guest was waiting for: its task log would show it"},
		advice:  []string{"check the storages of that guest on {nodes}: timeout 10 pvesm status"},
	},
	{
		name: CausePmxcfsHang, confidence: Possible, kinds: []logs.Kind{logs.HASlow}, symptom: true, local: true,
		when:    func(_ *Logs, s *sign) bool { return s.Int("seconds") >= 30 },
		what:    "HA on {nodes} hung for {seconds} s, and continued at {clock}.",
		because: "The most common cause is a hanging pmxcfs (the /etc/pve file system).",
		unknown: []string{"whether pmxcfs hung on this node or on another, or HA waited for a storage: none of them logs anything while it hangs"},
		advice:  hangAdvice,
	},
	{
		name: CausePmxcfsStopped, confidence: Possible, kinds: []logs.Kind{logs.PmxcfsAbsent}, symptom: true, local: true,
		when:   func(_ *Logs, s *sign) bool { return s.last.Sub(s.At) >= 20*time.Second },
		what:   "pmxcfs (the /etc/pve file system) was not running or not responding on {nodes} at {clock}, {for}.",
		why:    []string{"Other programs could not reach it: {line}", lockInPmxcfs},
		advice: []string{"find the reason: journalctl -u pve-cluster; then systemctl start pve-cluster"},
	},
	{
		name: CausePmxcfsHang, confidence: Possible, kinds: []logs.Kind{logs.WriteTimeout}, symptom: true, local: true,
		when: func(_ *Logs, s *sign) bool {
			lasts := s.last.Sub(s.At) >= 30*time.Second || s.node.has(s.At.Add(30*time.Second), s.At.Add(3*time.Minute), logs.WriteTimeout)
			return lasts && !s.amid(nearby, logs.WriteNoQuorum)
		},
		what:    "/etc/pve hung on {nodes} at {clock}, {for}: programs timed out waiting for its locks.",
		why:     []string{"Without quorum they would have logged \"no quorum\". They logged: {line}"},
		unknown: []string{"whether pmxcfs hung on this node or on another, or a task held the lock"},
		advice:  hangAdvice,
	},
}
