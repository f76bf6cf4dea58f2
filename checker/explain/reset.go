package explain

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// By is how a boot ended.
type By string

// The ends of a boot.
const (
	ByWatchdog      By = "ha-watchdog"       // HA's watchdog reset the node
	ByShutdown      By = "shutdown"          // a person or the node itself shut it down cleanly
	ByStop          By = "unknown-hard-stop" // suddenly: loss of power, a freeze, a panic or the reset button
	ByFencing       By = "fencing"           // Pacemaker had it restarted or switched off
	BySBD           By = "sbd"               // its own SBD reset it
	ByOtherWatchdog By = "other-watchdog"    // a watchdog that belongs to neither HA nor SBD reset it
)

// Reset is the end of a node's boot: the one that belongs to the incident, otherwise the last one.
type Reset struct {
	At     time.Time `json:"at"` // time of the last line; of a fenced node whose log is missing, that of the fencing
	By     By        `json:"by"`
	Likely bool      `json:"likely,omitempty"` // By is not proven
	Back   time.Time `json:"back,omitzero"`    // when the node started again; zero: not in the log
}

// The watchdog's times as they appear in texts.
var (
	watchdogTimeout = format.Whole(proxmox.WatchdogTimeout)
	resetDelay      = format.Whole(proxmox.ResetLatest - proxmox.WatchdogTimeout) // from its expiry to the reset
)

// end is the end of a node's boot.
type end struct {
	node *node
	Reset
	gone  time.Time // the earliest moment at which the node can have stopped
	proof *sign     // the line that shows By, or nil

	// withoutQuorum is the loss of quorum just before a sudden stop, if no line shows whether HA was active.
	withoutQuorum *sign
}

// awayUntil returns when the node was back, or the end of its log.
func (e end) awayUntil() time.Time {
	if e.Back.IsZero() {
		return instants.Later(e.At, e.node.until())
	}
	return e.Back
}

var (
	// lastWords are the messages after which a node is reset, whatever else happens.
	lastWords = []logs.Kind{logs.WatchdogExpired, logs.WatchdogAbandoned, logs.SBDReset}

	// starts are the messages of daemons that start at every boot.
	starts = []logs.Kind{logs.WatchdogOpened, logs.PmxcfsStart, logs.CorosyncStart}

	// quorumLosses and quorumGains are the messages about quorum of all daemons.
	quorumLosses = []logs.Kind{logs.QuorumLost, logs.PmxcfsNoQuorum}
	quorumGains  = []logs.Kind{logs.QuorumGained, logs.PmxcfsQuorum}
)

// resetWithin is the time after its last words within which a node stops logging.
const resetWithin = 12 * time.Second

// findEnds finds out when and how each boot ended.
func (l *Logs) findEnds(n *node) {
	var begun time.Time
	for _, boot := range n.boots() {
		if at := n.lastBefore(boot); !at.IsZero() && !at.Before(begun) {
			n.ends = append(n.ends, l.endOf(n, begun, at, boot))
		}
		begun = boot
	}

	last := l.endOf(n, begun, n.until(), time.Time{})
	if last.By != ByStop || l.lostByOthers(n, last.At) { // otherwise only the log ends here
		n.ends = append(n.ends, last)
	}
}

// boots returns the times of the first lines of the node's boots.
func (n *node) boots() (out []time.Time) {
	const (
		bootTakes = 2 * time.Minute  // extracts of the same boot can begin at different lines
		slowBoot  = 15 * time.Minute // from the first line to the start of the daemons
	)
	var (
		last    *sign              // the first sign of the present boot
		started map[logs.Kind]bool // what has shown the present boot
		doomed  *sign              // last words in the present boot
	)
	for _, s := range n.signs {
		if slices.Contains(lastWords, s.Kind) && doomed == nil {
			doomed = s
		}
		marks := s.Kind == logs.Boot || s.Kind == logs.KernelStart
		if !marks && !slices.Contains(starts, s.Kind) {
			continue
		}

		// Each of these messages comes once in a boot.
		within := slowBoot
		switch unnamedBoot := s.Kind == logs.Boot && s.Value("id") == ""; {
		case started[s.Kind] && !unnamedBoot:
			within = bootPause
		case s.Kind == logs.Boot:
			within = bootTakes
		}
		sameBoot := last != nil && doomed == nil && s.At.Sub(last.At) < within
		afterReset := doomed != nil && s.At.Sub(doomed.At) > resetWithin
		switch {
		case sameBoot:
			started[s.Kind] = true
		case marks || afterReset || doomed == nil && s.showsBoot():
			out = append(out, n.bootBegin(s))
			last = s
			started = map[logs.Kind]bool{s.Kind: true}
			doomed = nil
		case s.Kind == logs.WatchdogOpened: // a new watchdog-mux came in time
			doomed = nil
		}
	}
	return out
}

// showsBoot reports whether the start of a daemon can only mean a boot, in a log that does not mark boots.
func (s *sign) showsBoot() bool {
	n := s.node
	last := n.lastBefore(s.At)
	switch s.Kind {
	case logs.CorosyncStart:
		ended := n.has(last.Add(-nearby), s.At, logs.CorosyncStops, logs.CorosyncStop, logs.CorosyncCrash, logs.CorosyncExit,
			logs.CorosyncFailed, logs.ConfigVersion, logs.ConfigError, logs.CorosyncRefuses, logs.PmxcfsNoCorosync)
		refused := n.has(s.At, s.At.Add(clockNoise), logs.CorosyncRefuses)
		ranBefore := slices.ContainsFunc(n.between(time.Time{}, s.At.Add(-time.Second)), func(o *sign) bool { return o.daemon() == logs.Corosync })
		return n.sparse() && ranBefore && !ended && !refused
	case logs.WatchdogOpened:
		begin := n.bootBegin(s)
		last = n.lastBefore(begin)
		stopped := slices.ContainsFunc(n.between(last.Add(-nearby), s.At, logs.WatchdogDisarmed, logs.WatchdogLast),
			func(o *sign) bool { return o.daemon() == logs.WatchdogMux })
		return begin.Sub(last) >= bootPause && (!stopped || n.has(last.Add(-quietPeriod), last, logs.Shutdown))
	}
	return false
}

// bootBegin returns the time of the first line of the boot that a sign shows: the line after the last long pause.
func (n *node) bootBegin(s *sign) time.Time {
	const longest = 90 * time.Second
	if s.Kind == logs.Boot {
		return s.At
	}
	for at := s.At; s.At.Sub(at) < longest; {
		earlier := n.lastBefore(at)
		if earlier.IsZero() || at.Sub(earlier) >= bootPause {
			return at
		}
		at = earlier
	}
	return s.At
}

// endOf determines how the boot ended that has its lines from begun to last. next is the following boot, or zero.
func (l *Logs) endOf(n *node, begun, last, next time.Time) end {
	e := end{node: n, At: last, By: ByStop, Back: next, gone: last.Add(-clockNoise)}
	recent := func(d time.Duration, kinds ...logs.Kind) *sign {
		return n.first(instants.Later(begun, last.Add(-d)), last, kinds...)
	}

	for _, s := range n.between(begun, last, lastWords...) {
		if n.has(s.At, instants.Earlier(last, s.At.Add(resetWithin)), logs.WatchdogOpened) {
			continue
		}
		e.By = ByWatchdog
		e.proof = s
		if s.Kind == logs.SBDReset {
			e.By = BySBD
		}
		if last.Sub(s.At) > 2*time.Minute { // the lines of the next boot follow, and nothing marks it
			e.Reset = Reset{At: n.lastBefore(s.At.Add(resetWithin)), By: e.By, Likely: true}
		}
		e.gone = e.At.Add(-clockNoise)
		return e
	}

	if e.proof = recent(quietPeriod, logs.WatchdogOtherFired); e.proof != nil {
		e.By = ByOtherWatchdog
		return e
	}
	if e.proof = recent(quietPeriod, logs.Shutdown); e.proof != nil {
		if !l.cutShort(e) {
			e.By = ByShutdown
		}
		return e
	}
	if e.proof = recent(30*time.Second, logs.SBDWarning); e.proof != nil && !next.IsZero() {
		e.By, e.Likely = BySBD, true
		return e
	}
	if !l.pacemaker() && l.likelyFenced(&e, begun) {
		e.By, e.Likely = ByWatchdog, true
		return e
	}
	if e.proof = e.otherWatchdog(begun); e.proof != nil {
		e.By, e.Likely = ByOtherWatchdog, true
		return e
	}
	if n.sparse() && !next.IsZero() && recent(nearby, logs.CorosyncStop) != nil {
		e.By, e.Likely = ByShutdown, true
		return e
	}
	if _, known := n.armed(last); !known && !next.IsZero() && !l.pacemaker() {
		e.mayBeFenced(begun)
	}
	return e
}

// fencedWithin is the longest time from a loss of quorum to the last line before HA's fence.
const fencedWithin = proxmox.WatchdogTimeout + 20*time.Second

// mayBeFenced notes that a node lost quorum shortly before its log ends, and not because its Corosync ended.
func (e *end) mayBeFenced(begun time.Time) {
	n := e.node
	changes := n.between(instants.Later(begun, e.At.Add(-fencedWithin)), e.At, slices.Concat(quorumLosses, quorumGains)...)
	if len(changes) == 0 {
		return
	}

	if s := changes[len(changes)-1]; slices.Contains(quorumLosses, s.Kind) && !s.around(nearby, logs.PmxcfsNoCorosync) {
		e.withoutQuorum = s
		e.gone = instants.Later(e.gone, instants.Earlier(s.At.Add(harmlessLoss), e.Back))
	}
}

// cutShort reports whether a node stopped in the middle of the shutdown that e.proof shows: its log ends before Corosync
// was stopped, and another line shows that the end was sudden.
func (l *Logs) cutShort(e end) bool {
	n := e.node
	finished := slices.ContainsFunc(n.between(e.proof.At.Add(-quietPeriod), e.At), func(s *sign) bool {
		lastStep := s.Kind == logs.Shutdown && s.row == nil && (s.Program == systemd || s.Program == journald)
		return s.Kind == logs.CorosyncStops || s.Kind == logs.CorosyncStop || lastStep
	})
	if finished || !n.programs[systemd] || e.Back.IsZero() {
		return false
	}

	missed := slices.ContainsFunc(l.signs(e.gone, e.At.Add(nearby), logs.LeaveMissing), func(s *sign) bool { return slices.Contains(s.IDs("failed"), n.id) })
	return missed || n.has(e.Back, e.Back.Add(nearby), logs.UncleanEnd)
}

// rebootTakes is the longest time from a reset to the next line.
const rebootTakes = 15 * time.Minute

// likelyFenced reports whether HA's watchdog ended a boot although its last lines are missing, as they often are. That
// needs a line of HA: that it was active on the node, lost its lock, or took the node's guests over.
func (l *Logs) likelyFenced(e *end, begun time.Time) bool {
	n := e.node
	armed, known := n.armed(e.At)
	rebooted := !e.Back.IsZero()
	takenOver := len(l.takeovers(n, e.At, e.At.Add(quietPeriod))) > 0

	for _, s := range slices.Backward(n.between(instants.Later(begun, e.At.Add(-fencedWithin)), e.At)) {
		if s.Kind == logs.WatchdogAverted || s.Kind == logs.LockAcquired || slices.Contains(quorumGains, s.Kind) {
			return false
		}

		var due bool // the node stopped when the watchdog was due
		waited := e.At.Sub(s.At) >= proxmox.SafeFreeze-5*time.Second
		backInTime := rebooted && e.Back.Sub(s.At) >= proxmox.WatchdogTimeout && e.Back.Sub(s.At) <= rebootTakes
		switch {
		case s.Kind == logs.WatchdogLast, s.Kind == logs.WatchdogWarning && rebooted:
			e.proof = s
			return true
		case s.lostOwnLock():
			due = waited || backInTime || takenOver
		case slices.Contains(quorumLosses, s.Kind) && (armed || !known):
			stopped := n.sparse() && n.has(s.At.Add(-nearby), e.At, logs.CorosyncStop)
			due = armed && (waited || backInTime && !stopped) || takenOver
		case s.Kind == logs.LeaveMissing:
			due = takenOver && (armed || !known)
		}
		if due {
			e.proof = s
			e.gone = instants.Later(e.gone, s.At.Add(proxmox.SafeFreeze-10*time.Second))
			return true
		}
	}
	return false
}

// takeovers returns the lines of a period in which the HA manager starts the guests of a node elsewhere.
func (l *Logs) takeovers(n *node, from, to time.Time) []*sign {
	return slices.DeleteFunc(l.signs(from, to, logs.HATakeover), func(s *sign) bool { return l.byName(s.away()) != n })
}

// away returns the node whose guests HA takes over.
func (s *sign) away() string {
	if name := s.Value("node"); name != "" {
		return name
	}
	return s.Value("old")
}

// otherWatchdog returns the line that blames a sudden stop on a watchdog that HA did not let expire, or nil.
func (e end) otherWatchdog(begun time.Time) *sign {
	n := e.node
	if e.Back.IsZero() || n.has(e.At.Add(-nearby), e.At, logs.Panic) {
		return nil
	}
	if s := n.first(instants.Later(begun, e.At.Add(-2*time.Minute)), e.At, logs.WatchdogFired, logs.WatchdogLeftArmed); s != nil {
		return s
	}
	for _, s := range n.between(e.Back, e.Back.Add(nearby), logs.ResetReason) {
		if strings.Contains(s.Value("reason"), "watchdog") && n.has(begun, e.At, logs.WatchdogOther, logs.WatchdogBusy) {
			return s
		}
	}
	return nil
}

// armed reports whether the node's LRM had the watchdog armed at a time, and whether the log shows this at all.
func (n *node) armed(at time.Time) (armed, known bool) {
	s := n.lastOfHA(at)
	if s == nil {
		return false, false
	}
	return s.Kind == logs.WatchdogArmed || s.Value("new") == lrmActive || s.Value("new") == lrmLostLock, true
}

// lastOfHA returns the last line of a boot up to a time that shows whether the LRM had the watchdog armed, or nil.
func (n *node) lastOfHA(at time.Time) *sign {
	for _, s := range slices.Backward(n.between(time.Time{}, at)) {
		switch {
		case s.Kind == logs.Boot || s.Kind == logs.KernelStart:
			return nil
		case s.daemon() != logs.LRM && !strings.HasPrefix(s.Text, "all watchdog client connections"):
		case s.Kind == logs.HAStatus && !s.Cut, s.Kind == logs.WatchdogArmed, s.Kind == logs.WatchdogDisarmed:
			return s
		}
	}
	return nil
}

// lostByOthers reports whether the other nodes lost this one without notice when its log ended, while their own logs
// continued. If the node itself logged the loss, it was still running, and only the extract ends.
func (l *Logs) lostByOthers(n *node, at time.Time) bool {
	if n.has(at.Add(-nearby), at, logs.LinkDown, logs.LeaveMissing, logs.TokenLost) {
		return false
	}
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

// endIn returns the first of the node's ends at which it can have stopped in a period, or nil.
func (n *node) endIn(from, to time.Time) *end {
	for i, e := range n.ends {
		if !e.At.After(to) && !e.awayUntil().Before(from) {
			return &n.ends[i]
		}
	}
	return nil
}
