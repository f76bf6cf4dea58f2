package logs

import (
	"slices"
	"strings"
)

// Daemon is the part of a cluster that a program belongs to.
type Daemon int

// The values of Daemon.
const (
	NoDaemon Daemon = iota // any other program
	Corosync
	Device // corosync-qdevice and corosync-qnetd
	Pmxcfs
	LRM
	CRM
	WatchdogMux
	Pacemaker
	SBD
	Kernel
)

var daemons = func() map[string]Daemon {
	all := map[string]Daemon{
		"corosync": Corosync, "corosync-qdevice": Device, "corosync-qnetd": Device, "pmxcfs": Pmxcfs,
		"pve-ha-lrm": LRM, "pve-ha-crm": CRM, "watchdog-mux": WatchdogMux, "sbd": SBD, "kernel": Kernel,
	}
	for program := range strings.FieldsSeq(pacemaker) {
		all[program] = Pacemaker
	}
	return all
}()

// DaemonOf returns the part of a cluster that a program belongs to.
func DaemonOf(program string) Daemon { return daemons[program] }

// OfCluster reports whether the daemon is part of the cluster's software.
func (d Daemon) OfCluster() bool { return d != NoDaemon && d != Kernel }

// levels are the names of syslog's priorities, in their order.
var levels = [...]string{"emerg", "alert", "crit", "error", "warning", "notice", "info", "debug"}

// priority returns the number of a level, or -1.
func priority(level string) int {
	switch level {
	case "err":
		level = "error"
	case "critical":
		level = "crit"
	case "warn":
		level = "warning"
	}
	return slices.Index(levels[:], level)
}

func isLevel(word string) bool { return priority(word) >= 0 }

// alarmingWords are parts of words that warnings and errors have.
var alarmingWords = []string{
	"fail", "error", "unable", "cannot", "can't", "couldn't", "could not", "invalid", "denied", "refus", "reject",
	"timed out", "timeout", "lost", "abort", "fatal", "assert", "corrupt", "expired", "faulty", "incorrect",
	"mismatch", "not reachable", "unreachable", "too many", "too long", "no space", "warning", "panic", "killed",
	"non-primary",
}

// Alarming reports whether a line is a warning or an error. Most formats do not show the level; then its words decide.
func (e Event) Alarming() bool {
	const warning, debug = 4, 7

	level := priority(e.Level)
	daemon := DaemonOf(e.Program)
	namesItsLevel := daemon == Pmxcfs || daemon == Pacemaker || daemon == SBD
	switch {
	case level >= 0 && level <= warning:
		return true
	case level == debug, level > warning && namesItsLevel:
		return false
	}

	text := strings.ToLower(e.Text)
	return slices.ContainsFunc(alarmingWords, func(word string) bool { return strings.Contains(text, word) })
}
