package explain

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// By is how a boot ended.
type By string

// The ends of a boot.
const (
	ByWatchdog By = "ha-watchdog"       // HA's watchdog reset the node
	ByShutdown By = "shutdown"          // a person or the node itself shut it down cleanly
	ByStop     By = "unknown-hard-stop" // suddenly: loss of power, a freeze, a panic or the reset button
)

// Reset is the end of a node's boot: the one that belongs to the incident, otherwise the last one.
type Reset struct {
	At     time.Time `json:"at"` // time of the last line
	By     By        `json:"by"`
	Likely bool      `json:"likely,omitempty"` // By is not proven
	Back   time.Time `json:"back,omitzero"`    // when the node started again; zero: not in the log
}

// The watchdog's times as they appear in texts.
var (
	watchdogTimeout = units.Whole(proxmox.WatchdogTimeout)
	resetDelay      = units.Whole(proxmox.ResetLatest - proxmox.WatchdogTimeout) // from its expiry to the reset
)

// end is the end of a node's boot.
type end struct {
	node *node
	Reset
}

// awayUntil returns when the node was back, or the end of its log.
func (e end) awayUntil() time.Time {
	if e.Back.IsZero() {
		return e.node.until()
	}
	return e.Back
}

// until returns the time of the node's last line.
func (n *node) until() time.Time { return n.runs[len(n.runs)-1].last }

// findEnds finds out when and how each boot ended.
func (l *Logs) findEnds(n *node) {
	slices.SortStableFunc(n.runs, func(a, b *stretch) int { return a.last.Compare(b.last) })
	var last *sign // start of the previous boot
	for _, s := range n.signs {
		if s.Kind != logs.Boot && s.Kind != logs.KernelStart && !(s.Kind == logs.CorosyncStart && n.sparse() && !n.stoppedBefore(s.At)) {
			continue
		}
		// Extracts of the same boot can begin at different lines.
		if last != nil {
			a, b := last.Value("id"), s.Value("id")
			if a == b && a != "" || (a == "" || b == "") && s.At.Sub(last.At) < 2*time.Minute {
				continue
			}
		}
		last = s
		if at := n.lastBefore(s.At); !at.IsZero() {
			e := end{n, Reset{At: at, Back: s.At}}
			if e.By, e.Likely = n.endedBy(at); e.By == ByStop && n.sparse() {
				e.By, e.Likely = n.endedBetween(at, s.At)
			}
			n.ends = append(n.ends, e)
		}
	}
	at := n.until()
	if by, likely := n.endedBy(at); by != ByStop || l.lostByOthers(n, at) { // otherwise only the log ends here
		n.ends = append(n.ends, end{n, Reset{At: at, By: by, Likely: likely}})
	}
}

// lastBefore returns the time of the last line before a boot, or zero if there is none.
func (n *node) lastBefore(boot time.Time) (at time.Time) {
	for _, r := range n.runs {
		if r.last.Before(boot) && r.last.After(at) {
			at = r.last
		}
	}
	return at
}

// endedBy determines from the last lines how a boot ended. The watchdog resets a node seconds after it expires, but the last lines may be missing from the log.
func (n *node) endedBy(at time.Time) (by By, likely bool) {
	if n.has(at.Add(-30*time.Second), at, logs.WatchdogExpired, logs.WatchdogAbandoned) {
		return ByWatchdog, false
	}
	if n.has(at.Add(-5*time.Minute), at, logs.Shutdown) {
		return ByShutdown, false
	}
	// The watchdog's own lines are missing, but the node had been without its lock or quorum for as long as HA waits.
	armed, _ := n.armed(at)
	for _, s := range n.between(at.Add(-proxmox.WatchdogTimeout-20*time.Second), at.Add(-proxmox.SafeFreeze+5*time.Second)) {
		lost := s.Kind == logs.LockLost && strings.Contains(s.Value("lock"), "ha_agent_") || (s.Kind == logs.PmxcfsNoQuorum || s.Kind == logs.QuorumLost) && armed
		if lost && !n.has(s.At, at, logs.QuorumGained, logs.PmxcfsQuorum, logs.LockAcquired) {
			return ByWatchdog, true
		}
	}
	return ByStop, false
}

// sparse reports whether the log lacks the programs that show how a boot ended, as the output of `journalctl -u corosync` does.
func (n *node) sparse() bool { return !n.programs["kernel"] && !n.programs["watchdog-mux"] }

// stoppedBefore reports whether the log shows why Corosync had ended before this start.
func (n *node) stoppedBefore(start time.Time) bool {
	last := n.lastBefore(start)
	return n.has(last.Add(-nearby), last, logs.CorosyncStop, logs.CorosyncCrash, logs.CorosyncExit, logs.ConfigVersion)
}

// endedBetween determines from a sparse log how a boot ended, at an unknown time between its last line and the next boot.
func (n *node) endedBetween(last, boot time.Time) (by By, likely bool) {
	if n.has(last.Add(-nearby), last, logs.CorosyncStop) {
		return ByShutdown, true
	}
	const reboot = 15 * time.Minute // longest time from a reset to the next start of Corosync
	for _, s := range n.between(boot.Add(-reboot), boot.Add(-proxmox.WatchdogTimeout), logs.QuorumLost, logs.PmxcfsNoQuorum) {
		if !n.has(s.At, last, logs.QuorumGained, logs.PmxcfsQuorum) {
			return ByWatchdog, true
		}
	}
	return ByStop, false
}

// armed reports whether the node's LRM had the watchdog armed at a time, and whether the log shows this at all.
func (n *node) armed(at time.Time) (armed, known bool) {
	for _, s := range n.signs {
		switch {
		case s.At.After(at):
			return armed, known
		case s.Kind == logs.Boot || s.Kind == logs.KernelStart:
			armed, known = false, false
		case s.Program != "pve-ha-lrm" && !strings.HasPrefix(s.Text, "all watchdog client connections"):
		case s.Kind == logs.HAStatus:
			armed, known = s.Value("new") == "active" || s.Value("new") == "lost_agent_lock", true
		case s.Kind == logs.WatchdogArmed:
			armed, known = true, true
		case s.Kind == logs.WatchdogDisarmed:
			armed, known = false, true
		}
	}
	return armed, known
}

// lostByOthers reports whether the other nodes lost this one without notice when its log ended, while their own logs continued.
func (l *Logs) lostByOthers(n *node, at time.Time) bool {
	for _, o := range l.nodes {
		if o == n || o.until().Sub(at) < 2*time.Minute {
			continue
		}
		for _, s := range o.between(at.Add(-5*time.Second), at.Add(time.Minute), logs.LeaveMissing) {
			if slices.Contains(s.IDs("failed"), n.id) {
				return true
			}
		}
	}
	return false
}

// between returns the signs of the node in a period, both ends included; if kinds are given, only these.
func (n *node) between(from, to time.Time, kinds ...logs.Kind) []*sign {
	i, _ := slices.BinarySearchFunc(n.signs, from, func(s *sign, t time.Time) int { return s.At.Compare(t) })
	j, _ := slices.BinarySearchFunc(n.signs, to.Add(1), func(s *sign, t time.Time) int { return s.At.Compare(t) })
	all := n.signs[i:max(i, j)]
	if len(kinds) == 0 {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(s *sign) bool { return !slices.Contains(kinds, s.Kind) })
}

// signs returns the signs of all nodes in a period, node by node.
func (l *Logs) signs(from, to time.Time, kinds ...logs.Kind) (out []*sign) {
	for _, n := range l.nodes {
		out = append(out, n.between(from, to, kinds...)...)
	}
	return out
}

// has reports whether the node logged one of these kinds in a period.
func (n *node) has(from, to time.Time, kinds ...logs.Kind) bool {
	return len(n.between(from, to, kinds...)) > 0
}

// impact holds the consequences of a fault for the cluster.
type impact struct {
	ends     []end   // boots that ended during the fault or soon after it
	spells   []spell // times without quorum
	token    bool    // the token was lost
	left     bool    // nodes left the cluster
	severity int     // 3: a node was reset, or cannot rejoin; 2: quorum was lost, or a node was switched off; 1: no effect outside Corosync
}

// spell is a period in which a node had no quorum.
type spell struct {
	node *node
	sign *sign
	to   time.Time
	back bool // quorum came back
	stop bool // the spell ended with the boot; otherwise with quorum or with the log
}

// howLong describes the duration of a spell.
func (l *Logs) howLong(s spell) string {
	if s.stop && s.node.sparse() {
		return "from " + l.clock(s.sign.At) + " until it restarted"
	}
	if s.stop {
		return "for " + units.Whole(s.to.Sub(s.sign.At)) + ", until its log ends"
	}
	if !s.back {
		return "from " + l.clock(s.sign.At) + " on, as far as its log goes"
	}
	return "for " + units.Whole(s.to.Sub(s.sign.At))
}

// by returns the boots that ended in the given way.
func (c impact) by(by By) (out []end) {
	for _, e := range c.ends {
		if e.By == by {
			out = append(out, e)
		}
	}
	return out
}

// impactOf collects the consequences from the beginning of a fault until they are over.
func (l *Logs) impactOf(f *fault) (c impact) {
	from, to := f.from.Add(-clockNoise), f.to.Add(proxmox.WatchdogTimeout+30*time.Second)
	for _, n := range l.nodes {
		for _, e := range n.ends {
			if e.At.After(from) && e.At.Before(to) && (e.By != ByShutdown || f.name == "admin-shutdown" || f.name == "power-loss") {
				c.ends = append(c.ends, e)
			}
		}
		for _, s := range n.spells {
			if s.to.After(f.from) && s.sign.At.Before(f.to.Add(30*time.Second)) && !n.has(s.sign.At.Add(-5*time.Minute), s.sign.At, logs.Shutdown) {
				c.spells = append(c.spells, s)
			}
		}
		for _, s := range n.between(from, f.to.Add(30*time.Second), logs.TokenLost, logs.LeaveMissing) {
			c.token = c.token || s.Kind == logs.TokenLost
			c.left = c.left || len(s.IDs("failed")) > 0
		}
	}
	switch {
	case len(c.by(ByWatchdog))+len(c.by(ByStop)) > 0 || f.name == "config-version" || f.name == "authkey":
		c.severity = 3
	case slices.ContainsFunc(c.spells, func(s spell) bool { return s.to.Sub(s.sign.At) > 10*time.Second }) || f.name == "disk-full" || len(c.ends) > 0:
		c.severity = 2
	default:
		c.severity = 1
	}
	return c
}

// findSpells finds the periods in which the node had no quorum. A node has none right after a start; that counts only if it lasts longer than usual.
func (n *node) findSpells() {
	const start = 30 * time.Second
	var open *spell
	done := func(at time.Time, back, stop bool) {
		if open != nil {
			at = maxTime(at, open.sign.At)
		}
		if open != nil && (open.sign.Kind != logs.CorosyncStart || at.Sub(open.sign.At) > start) {
			open.to, open.back, open.stop = at, back, stop
			n.spells = append(n.spells, *open)
		}
		open = nil
	}
	for _, s := range n.signs {
		switch s.Kind {
		case logs.QuorumLost, logs.PmxcfsNoQuorum, logs.CorosyncStart, logs.CorosyncCrash:
			if open == nil {
				open = &spell{node: n, sign: s}
			}
		case logs.QuorumGained, logs.PmxcfsQuorum:
			done(s.At, true, false)
		case logs.Boot, logs.KernelStart:
			done(n.lastBefore(s.At), false, true)
		}
	}
	done(n.until(), false, false)
}
