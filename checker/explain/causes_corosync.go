package explain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

var configAdvice = []string{
	"correct /etc/corosync/corosync.conf on {nodes} (corosync -t checks it), or copy it from a healthy node; " +
		"then systemctl start corosync, or corosync-cfgtool -R if Corosync is running there",
	"if the file is wrong on all nodes, follow \"Repair corosync.conf without quorum\" in the runbooks",
	"if the ring addresses are names, check that they resolve on {nodes} (/etc/hosts)",
}

// corosyncCauses are the faults of Corosync that its messages prove.
var corosyncCauses = []*cause{
	{
		name: CauseCorosyncCrash, confidence: Certain, kinds: []logs.Kind{logs.CorosyncCrash},
		until: []logs.Kind{logs.CorosyncStart}, reach: 30 * time.Second, ofHost: true,
		when: func(_ *Logs, s *sign) bool {
			return !s.node.shuttingDown(s.At) && !s.around(time.Second, logs.CorosyncKilled)
		},
		what:    "Corosync crashed on {nodes}.",
		why:     []string{"A node without Corosync has no quorum, and systemd does not restart Corosync automatically."},
		reasons: (*Logs).crashReasons,
		unknown: []string{"where in the program it crashed (coredumpctl info corosync may show it), and the version of libknet"},
		advice:  []string{"install the available updates, especially corosync and libknet1", "monitor corosync.service"},
	},
	{
		name: CauseConfigVersion, confidence: Certain, kinds: []logs.Kind{logs.ConfigVersion},
		until: []logs.Kind{logs.CorosyncStart}, reach: time.Minute, harm: grave,
		what:    "Corosync refuses to run on {nodes}: the cluster's configuration was changed while the node was offline.",
		because: "Its corosync.conf has version {own}, but the other nodes have version {theirs}.",
		why:     []string{"The network works: the node reached the others, and left because of the difference."},
		advice: []string{
			"copy /etc/corosync/corosync.conf from a healthy node to {nodes}, then systemctl start corosync{restartPmxcfs}",
			"change the cluster's configuration only while all nodes are online",
		},
	},
	{
		name: CauseConfigError, confidence: Certain, kinds: []logs.Kind{logs.ConfigError}, reach: time.Minute, harm: serious,
		what:    "Corosync on {nodes} rejects its configuration.",
		because: "The reason given is: {reason}.",
		advice:  configAdvice,
	},
	{
		name: CauseConfigError, confidence: Certain, kinds: []logs.Kind{logs.RestartNeeded},
		what:    "Corosync on {nodes} still runs with the old value of {unapplied}.",
		because: "A reload cannot change that setting.",
		advice:  []string{"{restartForKeys}"},
	},
	{
		name: CauseConfigError, kinds: []logs.Kind{logs.CorosyncExit, logs.CorosyncFailed}, reach: time.Minute, harm: serious,
		when:    func(_ *Logs, s *sign) bool { return s.exit().ofConfig && !s.reasonGiven() },
		grade:   gradeExit,
		what:    "Corosync does not start on {nodes}.",
		because: "The reason is that {exit}.",
		unknown: []string{"what is wrong: Corosync logs the reason just before it exits (journalctl -u corosync), and corosync -t repeats it"},
		advice:  configAdvice,
	},
	{
		name: CauseStartRefused, confidence: Certain, kinds: []logs.Kind{logs.CorosyncRefuses}, reach: time.Minute, harm: serious,
		what:    "Corosync does not start on {nodes}.",
		because: "The log gives the reason: {meaning}.",
		advice:  []string{"{remedy}"},
	},
	{
		name: CauseStartRefused, kinds: []logs.Kind{logs.CorosyncExit, logs.CorosyncFailed}, reach: time.Minute, harm: serious,
		when: func(_ *Logs, s *sign) bool {
			if s.reasonGiven() || s.exit().ofConfig {
				return false
			}
			withStatus := func(o *sign) bool { return o.Value("status") != "" }
			return withStatus(s) && s.exitStatus() != 0 ||
				s.Kind == logs.CorosyncFailed && !slices.ContainsFunc(s.node.between(s.At.Add(-nearby), s.At.Add(nearby)), withStatus)
		},
		grade:   gradeExit,
		what:    "Corosync fails to start, or exits, on {nodes}.",
		because: "It exited on its own: {exit}.",
		why:     []string{"It did not crash: {line}"},
		advice:  []string{"{remedy}"},
	},
	{
		name: CauseAuthKey, confidence: Certain, kinds: []logs.Kind{logs.AuthKey}, reach: time.Minute, harm: grave,
		complete: blameKey,
		what:     "{blamed} cannot communicate with the rest of the cluster, because its key or its crypto settings differ from theirs.",
		why:      []string{"Packets arrive on both sides and cannot be decrypted, so the network works.", "Corosync reads /etc/corosync/authkey when it starts, and at each reload of corosync.conf: one of the keys was changed at some earlier time."},
		reasons:  (*Logs).keyReasons,
		unknown:  []string{"who changed the key, and when"},
		advice:   []string{"compare on all nodes: sha256sum /etc/corosync/authkey; copy it from a healthy node to {blamed} (mode 400), then systemctl restart corosync there; {restartCaution}"},
	},
	{
		name: CauseCorosyncStopped, kinds: []logs.Kind{logs.CorosyncStops, logs.CorosyncStop, logs.CorosyncSignal},
		until: []logs.Kind{logs.CorosyncStart}, reach: 30 * time.Second,
		when: stoppedAlone, grade: gradeStop,
		what: "Somebody {stopped} Corosync on {nodes}.",
		reasons: func(l *Logs, f *fault) []statement {
			why := "Corosync exited cleanly and on request: it did not crash."
			if f.confidence == Possible {
				why = "The logs do not show that Corosync exited. It may have been hanging already, and the stop may have been an attempt to fix that."
			}
			return append(l.tell(f, why), l.notDisarmed(f)...)
		},
		unknown: []string{"who stopped it, and why"},
		pveAdvice: []string{
			"before such work, " + disarmHA + ", or put the node into maintenance mode and wait until its log shows \"watchdog closed (disabled)\"",
		},
	},
	{
		name: CauseCorosyncStopped, confidence: Certain, kinds: []logs.Kind{logs.CorosyncKilled},
		until: []logs.Kind{logs.CorosyncStart}, reach: 30 * time.Second,
		when:    func(l *Logs, s *sign) bool { return !l.lostBefore(s.node, s.At) }, // Otherwise it was the repair.
		what:    "Somebody killed Corosync on {nodes} with systemctl.",
		why:     []string{"It did not crash; if it was already hanging, killing it was the fix, and the logs of the other nodes would show that."},
		unknown: []string{"who killed it, and why"},
	},
	{
		name: CauseCorosyncStopped, confidence: Likely, kinds: []logs.Kind{corosyncUnloads},
		until: []logs.Kind{logs.CorosyncStart}, reach: 30 * time.Second,
		when: func(l *Logs, s *sign) bool {
			return !s.around(nearby, logs.CorosyncStop, logs.CorosyncStops, logs.CorosyncSignal, logs.ConfigVersion) && stoppedAlone(l, s)
		},
		what:    "Corosync exited cleanly on {nodes} at {clock}.",
		unknown: []string{"who or what stopped it"},
		advice:  []string{"get the full log of {nodes} from a few minutes before {at}, and run explain again: the preceding Corosync messages show what stopped it"},
	},
	leftCleanly,
}

var leftCleanly = &cause{
	name: CauseAdminShutdown, confidence: Likely, reach: time.Minute, shutsDown: true,
	kinds: []logs.Kind{logs.NodeShutdown, logs.NewMembership, logs.CorosyncStop},
	when: func(l *Logs, s *sign) bool {
		switch s.Kind {
		case logs.NodeShutdown:
			return s.ID("node") != 0 && !l.showsStop(s.IDs("node"), s.At)
		case logs.NewMembership:
			return s.cleanLeave() && !l.showsStop(s.IDs("left"), s.At)
		}
		return rebooted(s)
	},
	complete: func(_ *Logs, f *fault) {
		if !slices.ContainsFunc(f.signs, func(s *sign) bool { return s.Kind != logs.NewMembership || s.wholeRing() }) {
			f.cause, f.confidence = leftSomehow, None
		}
	},
	what:    "{peers} left the cluster cleanly: somebody shut it down, or stopped its Corosync.",
	unknown: []string{"whether the whole node was shut down, or Corosync alone: the full log of {peers} would show it"},
	advice:  []string{"get the full log of {peers} around {at}, and run explain again with all logs"},
}

// wholeRing reports whether the log has more than a search for members finds: the other lines of a new ring, or those
// about links, which would show a failure.
func (s *sign) wholeRing() bool {
	return len(s.node.links) > 0 || s.around(time.Second, syncBegins) || s.node.has(s.At, s.At.Add(syncTakes), logs.Synchronized)
}

// asides are faults that leave the cluster running. They explain no other line, and every other fault comes before them.
var asides = []*cause{
	carrierAlone,
	{
		name: CauseAuthKey, detail: detailForeign, confidence: Possible, kinds: []logs.Kind{logs.ForeignPacket}, local: true, recurs: 24 * time.Hour,
		what:    "Corosync on {nodes} receives packets that do not belong to its cluster, and discards them; that alone does not harm the cluster.",
		because: "They usually come from another Corosync with different settings, on a removed node or on the QDevice host.",
		why:     []string{"It logged: {line}"},
		unknown: []string{"who sends them, and whether that is a node that should be a member"},
		advice: []string{fmt.Sprintf("find the sender (tcpdump -ni any udp portrange %d-%d); if it is not a cluster node, stop its Corosync, "+
			"and otherwise give it the cluster's corosync.conf and authkey", corosync.DefaultPort, corosync.LastDefaultPort)},
	},
	{
		name: CauseConfigError, confidence: Likely, kinds: []logs.Kind{configIgnored}, local: true,
		what:    "Corosync on {nodes} ignores part of corosync.conf.",
		because: "The log gives the reason: {meaning}.",
		why:     []string{"It logged: {line}"},
	},
}

// showsStop reports whether the own log of one of these nodes shows why its Corosync ended.
func (l *Logs) showsStop(ids []uint32, at time.Time) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool {
		mayBeOne := slices.Contains(ids, n.id) || n.guessed || n.id >= noID
		stopped := n.has(at.Add(-15*time.Second), at.Add(15*time.Second),
			logs.CorosyncStops, logs.CorosyncStop, logs.CorosyncSignal, logs.ConfigVersion, logs.CorosyncCrash)
		return mayBeOne && (stopped || n.shuttingDown(at))
	})
}

// stoppedAlone reports whether Corosync was stopped neither by a shutdown of the node, nor after an error of its own,
// nor to repair a node that was lost already.
func stoppedAlone(l *Logs, s *sign) bool {
	n := s.node
	e := n.endIn(s.At, s.At.Add(nearby))
	shutdown := s.inShutdown() || e != nil && e.By == ByShutdown
	failed := n.has(s.At.Add(-10*time.Second), s.At.Add(time.Second), logs.ConfigVersion, logs.CorosyncCrash, logs.ConfigError, logs.NodeKilled)
	return !shutdown && !failed && !l.lostBefore(n, s.At)
}

// inShutdown reports whether a daemon was stopped during a shutdown, or as its first step.
func (s *sign) inShutdown() bool {
	return s.node.shuttingDown(s.At) || s.node.has(s.At, s.At.Add(2*time.Minute), logs.Shutdown)
}

// gradeStop is certain if a line shows the request, and another that the node went on: a shutdown stops Corosync, too.
func gradeStop(_ *Logs, f *fault) Confidence {
	s := f.signs[0]
	n := s.node
	requested := slices.ContainsFunc(f.signs, func(o *sign) bool { return o.Kind != logs.CorosyncStop || o.daemon() != logs.Corosync }) ||
		s.around(clockNoise, logs.NodeShutdown)

	later := s.At.Add(nearby)
	pmxcfsRanOn := n.endIn(s.At, later) == nil && n.ranThrough(s.At, later) && !n.has(s.At, f.to, logs.PmxcfsStop, logs.PmxcfsStart)
	ranOn := pmxcfsRanOn || n.has(s.At, s.At.Add(bootPause), logs.CorosyncStart) ||
		n.has(s.At, s.At.Add(2*time.Minute), logs.LockLost, logs.WatchdogWarning, logs.WatchdogExpired)
	answered := n.has(s.At, s.At.Add(nearby), logs.CorosyncStop, logs.CorosyncSignal, logs.CorosyncExit, logs.PmxcfsNoCorosync)
	switch {
	case !answered && n.daemons[logs.Corosync] && n.until().After(s.At.Add(briefDowntime)): // It may have hung before.
		return Possible
	case requested && ranOn:
		return Certain
	}
	return Likely
}

// rebooted reports whether a node whose log has only Corosync's lines started again after Corosync had stopped.
func rebooted(s *sign) bool {
	e := s.node.endIn(s.At, s.At.Add(nearby))
	return s.node.sparse() && e != nil && e.By == ByShutdown && e.Likely
}

// exit describes an exit status of Corosync (exec/util.h).
type exit struct {
	reason, remedy string
	ofConfig       bool
	vague          bool // the status has several reasons
}

const (
	alreadyRuns = "find the Corosync that is already running (pgrep -a corosync); if it was started by hand, stop it, then systemctl start corosync"
	diskRemedy  = "check that /var/lib/corosync and /run exist, can be written and have space (df -h), then systemctl start corosync"
	readReason  = "read the preceding messages (journalctl -u corosync), or start it in the foreground to see the reason: corosync -f"
)

var exits = map[int]exit{
	7:  {reason: "the logging section of corosync.conf has an error, or its log file cannot be opened", ofConfig: true},
	8:  {reason: "it rejects corosync.conf or its authkey", ofConfig: true},
	15: {reason: "it had a fatal error, often a ring address that the node does not have", remedy: readReason, vague: true},
	16: {reason: "its directory /var/lib/corosync is missing", remedy: diskRemedy},
	17: {reason: "it cannot use its lock file", remedy: diskRemedy},
	18: {reason: "another Corosync is already running", remedy: alreadyRuns},
	20: {reason: "one of its services does not load, usually because of an error in the quorum section or the nodelist", ofConfig: true, vague: true},
	21: {reason: "it cannot store its ring id, because the disk is full or read-only", remedy: diskRemedy},
}

// exitStatus returns the status in a line of Corosync or systemd, or 0.
func (s *sign) exitStatus() int {
	number, _, _ := strings.Cut(s.Value("status"), "/")
	status, _ := strconv.Atoi(number)
	return status
}

// exit returns what a line about the end of Corosync says about the reason.
func (s *sign) exit() exit {
	status := s.exitStatus()
	e, known := exits[status]
	if !known {
		e = exit{reason: "these logs do not give the reason", remedy: readReason, vague: true}
	}
	if status != 0 {
		e.reason += fmt.Sprintf(" (exit status %d)", status)
	}
	return e
}

// reasonGiven reports whether another line says why Corosync ended.
func (s *sign) reasonGiven() bool {
	return s.node.has(s.At.Add(-10*time.Second), s.At.Add(time.Second),
		logs.ConfigError, logs.CorosyncRefuses, logs.ConfigVersion, logs.CorosyncCrash, logs.NodeKilled)
}

// remedy returns the advice for a Corosync that does not start.
func (s *sign) remedy() string {
	for _, o := range s.node.between(s.At, s.At.Add(10*time.Second), logs.CorosyncExit, logs.CorosyncFailed) {
		if e := o.exit(); e.remedy != "" && o.exitStatus() != 0 {
			return e.remedy
		}
	}
	return readReason
}

func gradeExit(_ *Logs, f *fault) Confidence {
	if f.signs[0].exit().vague {
		return Likely
	}
	return Certain
}

// keyReasons names the start or the reload with which a node read the other key.
func (l *Logs) keyReasons(f *fault) []statement {
	reads := f.nodes[0].between(f.from.Add(-time.Hour), f.from, logs.CorosyncStart, logs.ConfigReload)
	if len(reads) == 0 {
		return nil
	}

	s := reads[len(reads)-1]
	if s.Kind == logs.ConfigReload {
		return f.say(one(s), "It began when Corosync reloaded its configuration on %s at %s.", s.node.name, l.clock(s.At))
	}
	return f.say(one(s), "It began when Corosync was started on %s at %s.", s.node.name, l.clock(s.At))
}

// crashReasons names known crashes of libknet.
func (l *Logs) crashReasons(f *fault) (out []statement) {
	for _, s := range f.signs {
		if strings.HasPrefix(s.Value("file"), "libknet") {
			out = append(out, f.say(one(s), "It crashed inside libknet, its network library.")...)
		}
	}
	for _, n := range f.nodes {
		if n.version != "" && versionBelow(n.version, 3, 0, 4) && !versionBelow(n.version, 3) {
			out = append(out, f.say(n.between(time.Time{}, n.until(), logs.CorosyncStart),
				"Corosync %s was usually installed with libknet 1.11 or 1.12, which have known crashes.", n.version)...)
		}
	}
	return out
}

func versionBelow(version string, than ...int) bool {
	var v [3]int
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &v[0], &v[1], &v[2])
	return slices.Compare(v[:], than) < 0
}
