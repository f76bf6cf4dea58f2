package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// advice returns what to do about a fault, the most useful first.
func (l *Logs) advice(f *fault) []statement {
	steps := f.advice
	if s := f.firstSign(); s != nil && s.row != nil && s.row.remedy != "" {
		steps = []string{s.row.remedy}
		if f.name == CauseUnknown {
			steps = append(steps, f.advice...)
		}
	}
	if f.memoryBehind() != nil {
		steps = slices.Concat(memoryAdvice, steps)
	}
	if f.atPort() { // The advice for the port has that step.
		steps = slices.DeleteFunc(slices.Clone(steps), func(step string) bool { return step == switchLog })
	} else if f.flapping() {
		steps = slices.Concat([]string{askAdvise}, steps)
	}
	if !l.pacemaker() {
		steps = slices.Concat(steps, f.pveAdvice)
	}
	if l.twoVotes() && (len(f.spells) > 0 || len(f.by(ByFencing)) > 0 && !f.fences) {
		steps = slices.Concat(steps, []string{thirdVote})
	}

	var out []statement
	if slices.ContainsFunc(steps, l.changesConfig) {
		out = l.absentFirst(f)
	}
	out = slices.Concat(l.unknownError(f), l.settleFence(f), l.carrierAdvice(f), out, l.seriesAdvice(f))
	for _, step := range steps {
		if l.changesConfig(step) {
			step = onceOnline + strings.TrimPrefix(step, changeMark)
		}
		out = append(out, f.say(f.grounds, "%s", l.fill(step, f))...)
	}
	if f.trigger != nil {
		out = append(out, l.advice(f.trigger)...)
	}

	failed, _ := l.stranded(f)
	return append(out, f.say(failed, "put %s on shared or replicated storage, or tie them to their node with a strict HA rule; "+
		"then clear their error state (ha-manager set ID --state disabled, move the configuration back, start)", guestsOf(failed))...)
}

// A node that is away while corosync.conf changes returns with an old file, and its Corosync refuses to run. Logs do
// not show who is a member now, so each step that changes the file names that condition.
const (
	changeMark = "{change}" // begins such a step in the tables
	onceOnline = "once all nodes are online, "

	askAdvise  = changeMark + "run 'quorumwatch advise' on a node: it tests whether different Corosync settings would help, and prints the steps"
	thirdVote  = changeMark + "give the cluster a third vote, so that it survives the failure of one of its two nodes: add a QDevice ({setUpDevice})"
	secondLink = "{secondLink}"
	switchLog  = "check the switch's log around {at}"
)

// changesConfig reports whether a step leads to a change of corosync.conf.
func (l *Logs) changesConfig(step string) bool {
	return strings.HasPrefix(step, changeMark) || step == secondLink && !l.severalLinks()
}

func (l *Logs) severalLinks() bool { return l.links() > 1 && !l.configuredWithOneLink() }

// absentFirst asks for the nodes that left in a fault, and are still missing where the logs end. After a split each
// side misses the other; the node that misses the fewest counts.
func (l *Logs) absentFirst(f *fault) (out []statement) {
	fewest := -1
	for _, n := range l.nodes {
		var missing []uint32
		var lines []*sign
		for _, s := range n.between(f.from.Add(-clockNoise), n.until(), logs.NewMembership, logs.LeaveMissing, logs.Members) {
			if left := slices.Concat(s.IDs("left"), s.IDs("failed")); len(left) > 0 && f.owns(s) && s.At.Before(f.to.Add(nearby)) {
				missing = appendNew(missing, left...)
				lines = append(lines, s)
			}
			back := slices.Concat(s.IDs("joined"), s.IDs("nodes"))
			missing = slices.DeleteFunc(missing, func(id uint32) bool { return slices.Contains(back, id) })
		}

		if len(lines) > 0 && (fewest < 0 || len(missing) < fewest) {
			fewest = len(missing)
			step := "bring the missing node back"
			if len(f.downs) > 0 {
				step = "repair the connection"
			}
			out = f.say(lines, "first %s: at the end of these logs, %s is still separated from %s (%s shows the current state)",
				step, n.name, format.List(l.names(missing)), l.fill("{showMembers}", f))
		}
	}

	if fewest <= 0 || f.name == CauseUnknown { // The advice for an unknown cause begins with that node anyway.
		return nil
	}
	return out
}

// settleFence gives the command that shows whether a restart was a fence.
func (l *Logs) settleFence(f *fault) []statement {
	ends := f.mayBeFences()
	if len(ends) == 0 {
		return nil
	}
	return f.say(l.linesOfEnds(ends), "check on %s whether HA was active: journalctl -e -u pve-ha-lrm -u watchdog-mux --until '%s'",
		format.List(endNames(ends)), l.moment(ends[0].node.own(ends[0].Back)))
}

// flapping reports whether links went down again and again, each time for a moment.
func (f *fault) flapping() bool {
	lasted := slices.ContainsFunc(f.downs, func(d down) bool { return !d.brief() })
	again := f.cause == lossy && flaps(f.downs) || f.series != nil && !lasted
	return again && f.name != CauseUnknown && slices.ContainsFunc(f.downs, down.ofLink)
}

// twoVotes reports whether the cluster has two nodes, and nothing shows a quorum device.
func (l *Logs) twoVotes() bool {
	device := l.has(logs.Device) || len(l.signs(time.Time{}, l.span.last, logs.WaitsForDevice, logs.DeviceLost)) > 0
	if l.Config != nil {
		_, configured := l.Config.Values["quorum.device.model"]
		device = device || configured
	}
	return len(l.allIDs()) == 2 && !device
}

// unknowns returns what the logs cannot show about a fault.
func (l *Logs) unknowns(f *fault) (out []string) {
	out = l.fillAll(f.unknown, f)
	if f.name == CauseDiskFull && len(f.by(ByWatchdog)) == 0 {
		out = append(out, l.fill(guestsAtStake, f))
	}
	if f.trigger != nil {
		out = append(out, l.unknowns(f.trigger)...)
	}
	if revived := f.revived(); len(revived) > 0 {
		out = append(out, fmt.Sprintf("how and why %s restarted", wasWere(endNames(revived))))
	}

	if ends := f.mayBeFences(); len(ends) > 0 {
		out = append(out, fmt.Sprintf("why %s restarted: fencing, a power failure and the reset button look the same in these logs", format.List(endNames(ends))))
	}

	var mayBeReset, undecided []*node
	for _, n := range l.nodes {
		hadNoQuorum := slices.ContainsFunc(f.spells, func(s quorumGap) bool { return s.node == n })
		ringFormed := n.has(f.from, f.to.Add(nearby), logs.LeaveMissing, logs.TokenLost)
		switch {
		case n.endIn(f.from, f.over().Add(quietPeriod)) != nil:
		case hadNoQuorum && !l.survived(n, f):
			mayBeReset = append(mayBeReset, n)
		case !hadNoQuorum && ringFormed && !l.ringHeld(f) && l.keptQuorum(n, f.from, f.to.Add(nearby)) == nil:
			undecided = append(undecided, n)
		}
	}
	if len(mayBeReset) > 0 {
		out = append(out, fmt.Sprintf("whether %s fenced afterwards: these logs do not show that %s kept running",
			wasWere(nodeNames(mayBeReset)), format.Plural(len(mayBeReset), "it", "they")))
	}
	if len(undecided) > 0 {
		out = append(out, fmt.Sprintf("whether %s kept quorum: these logs do not show it", format.List(nodeNames(undecided))))
	}
	return out
}

// notCovered lists what these logs do not cover. f is the main fault, or nil.
func (l *Logs) notCovered(f *fault) (out []string) {
	if unclear := l.unclear(); len(unclear) > 0 {
		out = append(out, fmt.Sprintf("whether %s crashed, %s reset or shut down before Corosync started: the log has no kernel or HA messages",
			format.List(unclear), format.Plural(len(unclear), "was", "were")))
	}

	if ids := l.missing(); len(ids) > 0 {
		const most = 10
		missing := format.List(l.names(ids))
		if len(ids) > most {
			missing = fmt.Sprintf("%d other nodes", len(ids))
		}
		text := fmt.Sprintf("what happened on %s: the log is missing", missing)
		if nameless := l.unidentified(ids); len(nameless) > 0 {
			text += fmt.Sprintf(", unless it is that of %s; add corosync.conf, which lists the node ids", format.List(nodeNames(nameless)))
		}
		out = append(out, text)
	}
	for _, n := range l.nodes {
		switch {
		case n.presumed:
			out = append(out, fmt.Sprintf("whether %s is node %d, as assumed here: add corosync.conf, which lists the node ids", n.name, n.id))
		case len(n.ownIDs) > 1:
			out = append(out, fmt.Sprintf("which node %s is: its log shows several node ids; pass one file for each node, and corosync.conf", n.name))
		case f != nil && n.guessed && !l.surelyNamed(f.sides[0]):
			out = appendNew(out, "which node has which id: add corosync.conf")
		}
	}

	oneOfSeveral := len(l.nodes) == 1 && len(l.allIDs()) > 2
	if f != nil && oneOfSeveral && f.sides[0] != nil && f.name != CauseUnknown {
		out = append(out, fmt.Sprintf("whether the network failed only for %s or also for others: their logs would show it", l.nodes[0].name))
	}
	if f == nil && len(l.nodes) > 0 {
		out = append(out, fmt.Sprintf("everything after %s, where the logs end; Corosync does not log short stalls or brief packet loss", l.moment(l.span.last)))
	}
	for _, n := range l.nodes {
		if !n.keptFrom.IsZero() {
			out = append(out, fmt.Sprintf("what %s logged before %s: the log is too large; pass a shorter period", n.name, l.moment(n.keptFrom)))
		}
	}
	return out
}

// unclear returns the nodes that may have been reset without a trace in the log: Corosync started there, and the log has
// no lines of the kernel.
func (l *Logs) unclear() (out []string) {
	for _, n := range l.nodes {
		if n.sparse() && slices.ContainsFunc(n.between(time.Time{}, n.until(), logs.CorosyncStart), func(s *sign) bool {
			restarted := n.has(s.At.Add(-bootPause), s.At, logs.CorosyncStop) // a reboot takes longer
			return !restarted && !s.around(clockNoise, logs.ConfigError, logs.CorosyncRefuses, logs.CorosyncExit)
		}) {
			out = append(out, n.name)
		}
	}
	return out
}
