package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// clockNotes names the clocks that differ from the others. That is about the logs, and not about an incident.
func (l *Logs) clockNotes() (out []string) {
	for _, n := range l.nodes {
		if n.ahead != 0 {
			word := "ahead of"
			if n.ahead < 0 {
				word = "behind"
			}
			out = append(out, fmt.Sprintf("The clock of %s is %s %s the others: both logged the same events at different times. "+
				"All times shown follow the other nodes' clocks, except in PROOF.", n.name, format.Whole(n.ahead.Abs()), word))
		}
	}
	return out
}

// conclusions explains why a fault has its cause, and what followed from it.
func (l *Logs) conclusions(f *fault) []statement {
	out := l.tell(f, f.why...)
	if !l.pacemaker() {
		out = append(out, l.tell(f, f.pveWhy...)...)
	}
	if f.reasons != nil {
		out = append(out, f.reasons(l, f)...)
	}
	return slices.Concat(l.carrierReasons(f), out, l.changesBefore(f), l.healthy(f), l.effects(f), l.otherErrors(f))
}

// networkReasons returns conclusions from the pattern of lost contacts.
func (l *Logs) networkReasons(f *fault) (out []statement) {
	say := func(lines []*sign, format string, args ...any) { out = append(out, f.say(lines, format, args...)...) }

	a, b := f.sides[0], f.sides[1]
	witnessed := len(slices.DeleteFunc(slices.Clone(b), f.loggedBy)) < 2 // Each pair of that side has a witness.
	if len(a)+len(b) > 2 && len(b) > 1 && witnessed {
		say(f.signs, "Contact was lost only between these two sides, never within %s.", format.List(l.names(b)))
	}
	if a != nil && (f.confidence == Certain || slices.ContainsFunc(f.ids, func(id uint32) bool { return !f.loggedBy(id) && l.ranOn(id, f.downs) })) {
		say(f.signs, "Both sides kept logging, so neither of them failed: the fault is in the network between them.")
	}
	if others, lines := l.keptLinks(f); f.name != CauseUnknown {
		say(lines, "%s kept logging at that time, and lost no link.", format.List(nodeNames(others)))
	}

	again, lines := l.restarted(f)
	say(lines, "%s restarted in the meantime: its pmxcfs (/etc/pve) has had a different PID since then.", format.List(l.names(again)))

	for _, side := range f.sides {
		if lost, lines := l.bystanders(f, side); len(lost) > 1 {
			say(lines, "%s lost each other as members of the cluster without any fault between them: a bad path to a third node is enough.",
				format.List(l.names(lost)))
		}
	}

	switch {
	case f.link != incident.AllLinks && (f.token || f.left):
		say(f.signs, "Only link %d is affected, but the token timed out at that time: another link may have taken over too late.", f.link)
	case f.link != incident.AllLinks && f.healed:
		say(f.signs, "Only link %d is affected. Another link carried the traffic, so quorum was never in danger from it.", f.link)
	case f.link != incident.AllLinks:
		say(f.signs, "Only link %d is affected, as far as these logs show: Corosync does not report the peer as unreachable.", f.link)
	case l.configuredWithOneLink():
		say(f.signs, "The cluster has only one Corosync link, so there was no backup link to take over.")
	}

	if s := l.linesOf(f, f.from.Add(-time.Minute), f.to, logs.StorageUnreachable); len(s) > 0 {
		say(s, "The storage %q (%s) was unreachable at the same moment, so Corosync shares the network with other traffic.",
			s[0].Value("storage"), s[0].Value("address"))
	}
	return out
}

// culprit says which part of the network failed in a cut, as far as the lines show it.
func (l *Logs) culprit(f *fault) string {
	one, others := f.sides[0], f.sides[1]
	switch {
	case l.everyPair(f.pairs):
		return "All nodes lost contact with all others at the same time, so the shared network failed, not a node."
	case slices.ContainsFunc(f.downs, down.keptOut):
		return "No node was down: other links stayed up, and the ring still did not form. That happens when one port of a bond or one path fails."
	case l.onlyWitness(f) && f.confidence == Likely:
		return fmt.Sprintf("These logs do not show which part of the network failed, and the log of %s would look the same if all other nodes had lost power.", f.nodes[0].name)
	case len(one) == 1 && len(others) > 1 && slices.ContainsFunc(others, f.loggedBy) && len(others)+1 == len(l.allIDs()):
		return fmt.Sprintf("Every failed path ends at %s, so the fault is most likely there: in its cable, its switch port or its network card.", l.names(one)[0])
	}
	return "These logs do not show which part of the network failed: a switch, a cable or an uplink."
}

// whyAbsent says what can be behind the loss of a node that logged nothing, by how long it lasted.
func (f *fault) whyAbsent() string {
	switch brief := (f.healed || f.reconnected) && f.period().length() < briefDowntime; {
	case brief && f.cause == unheard:
		return "No node restarts that fast: the network failed for a moment, or that node stalled."
	case brief:
		return "No node restarts that fast: it was cut off or stalled, or its Corosync was restarted."
	}
	return "These logs do not show why: that node may have crashed, lost power, stalled or been cut off."
}

// keptLinks returns the nodes outside a fault of the network whose Corosync logged during it and lost no link, and these lines.
func (l *Logs) keptLinks(f *fault) (nodes []*node, lines []*sign) {
	from, to := f.from.Add(-briefDowntime), f.to.Add(briefDowntime)
	for _, n := range l.nodes {
		logged := n.between(from, to, logs.TokenLate, logs.TokenLost, logs.Retransmit)
		covers := n.span.first.Before(f.from.Add(longerThanAMoment+time.Second)) && len(logged) > 0
		if !f.concerns(n) && covers && f.downs[0].ofLink() && !n.has(from, to, logs.LinkDown, logs.NoLinks) {
			nodes = append(nodes, n)
			lines = append(lines, logged...)
		}
	}
	return nodes, lines
}

// absenceReasons says what the own log of a node that disappeared shows.
func (l *Logs) absenceReasons(f *fault) []statement {
	out := l.networkReasons(f)
	n := l.byID(f.ids[0])
	if n == nil {
		return out
	}

	from, to := f.from.Add(clockNoise), f.from.Add(nearby)
	if f.reconnected {
		to = instants.Earlier(to, f.blackout.last.Add(-clockNoise))
	}
	if e := n.endIn(from, to); e != nil {
		to = e.At
	}
	spoke := slices.ContainsFunc(n.between(f.from.Add(-clockNoise), to), func(s *sign) bool { return s.daemon() == logs.Corosync })
	if n.daemons[logs.Corosync] && !spoke && n.lastBefore(to).After(from.Add(briefDowntime)) {
		out = append(out, f.say(f.signs, "Other programs on %s kept logging, but its Corosync logged nothing. "+
			"A Corosync that is cut off logs its lost links, so this one probably hung.", n.name)...)
	}
	if s := n.first(from, to, logs.CorosyncStops, logs.CorosyncStop); s != nil {
		out = append(out, f.say(one(s), "Corosync on %s was told to stop at %s. That was after the node was lost, so it is not the cause.",
			n.name, l.clock(s.At))...)
	}
	return out
}

// stallReasons says what the lines show about the links and the members during a stall.
func (l *Logs) stallReasons(f *fault) (out []statement) {
	names := format.List(nodeNames(f.nodes))

	var downs []down
	for _, n := range l.nodes {
		downs = append(downs, slices.DeleteFunc(slices.Clone(n.downs), func(d down) bool { return !d.ofLink() || !f.takesDown(d) })...)
	}
	if len(downs) > 0 && !slices.ContainsFunc(downs, func(d down) bool { return d.reached.IsZero() }) {
		var lines []*sign
		for _, d := range downs {
			lines = append(lines, d.sign)
		}
		out = f.say(lines, "The network works: links went down only while %s did not answer, and came back afterwards.", names)
	}

	for _, n := range f.nodes {
		if rings := n.between(f.from, f.to.Add(nearby), logs.Members); len(rings) > 0 && rings[len(rings)-1].Int("count") == 1 {
			out = append(out, f.say(rings[len(rings)-1:], "%s is the only member of its cluster afterwards. The stall does not explain that.", n.name)...)
		}
	}
	return out
}

// stopReasons returns what the logs say about boots that ended suddenly.
func (l *Logs) stopReasons(f *fault) (out []statement) {
	var idle []end
	var disarmed []*sign
	for _, e := range f.ends {
		out = append(out, l.hints(f, e)...)
		if armed, known := e.node.armed(e.At); known && !armed {
			idle = append(idle, e)
			disarmed = append(disarmed, e.node.lastOfHA(e.At))
		}
		if s := e.node.first(e.At.Add(-30*24*time.Hour), e.At.Add(-quietPeriod), logs.WatchdogOther, logs.WatchdogBusy); s != nil && !s.node.shuttingDown(s.At) {
			out = append(out, f.say(one(s), "A program other than HA held a watchdog on %s, which resets a node that hangs. %s logged: %s", e.node.name, s.Program, s.Text)...)
		}
	}
	return append(out, f.say(disarmed, "HA was not active on %s, so its watchdog did not fence %s.",
		format.List(endNames(idle)), format.Plural(len(idle), "it", "them"))...)
}

// notDisarmed points out that work on a node led to a reset.
func (l *Logs) notDisarmed(f *fault) []statement {
	return f.say(l.linesOfEnds(f.by(ByWatchdog)), "HA had not been disarmed.")
}

// healthy names the nodes that logged a fault of other nodes, and no loss of each other.
func (l *Logs) healthy(f *fault) []statement {
	if f.reach == 0 || f.everywhere {
		return nil
	}

	var others []*node
	for _, n := range l.nodes {
		if !f.concerns(n) && n.has(f.from, f.to.Add(nearby), logs.LinkDown, logs.NewMembership) {
			others = append(others, n)
		}
	}
	lines := slices.DeleteFunc(l.linesOf(f, f.from, f.to.Add(nearby), logs.LinkDown, logs.LeaveMissing, logs.NewMembership),
		func(s *sign) bool { return !slices.Contains(others, s.node) })
	for _, s := range lines {
		lost := slices.Concat(s.IDs("node"), s.IDs("failed"), s.IDs("left"))
		if slices.ContainsFunc(lost, func(id uint32) bool { return !slices.Contains(f.ids, id) }) {
			return nil
		}
	}
	if len(others) < 2 {
		return nil
	}
	return f.say(lines, "%s never lost contact with each other in these logs.", format.List(nodeNames(others)))
}

// effects describes the consequences of the fault for the cluster.
func (l *Logs) effects(f *fault) (out []statement) {
	say := func(lines []*sign, format string, args ...any) { out = append(out, f.say(lines, format, args...)...) }

	if fenced := f.by(ByWatchdog); !f.provesReset {
		say(l.linesOfEnds(fenced), "%s %sfenced (a hard reboot) because HA was active there: "+
			"HA fences a node that cannot renew its lock for %s, so that its guests can be started elsewhere. This was %snot a crash.",
			wasWere(endNames(fenced)), perhaps(fenced), watchdogTimeout, perhaps(fenced))
	}
	if revived := f.revived(); len(revived) > 0 {
		say(l.linesOfEnds(revived), "%s then restarted without a shutdown, perhaps because somebody tried to revive %s.",
			wasWere(endNames(revived)), format.Plural(len(revived), "it", "them"))
	}

	out = slices.Concat(out, l.quorumLost(f), l.quorumKept(f))

	recovery := slices.Concat(f.returns(), l.signs(f.from.Add(-clockNoise), f.to.Add(nearby), logs.LinkUp, logs.LinkReset, logs.NewMembership))
	switch held := l.ringHeld(f); {
	case held && f.token:
		say(recovery, "No node lost quorum. The token timed out, but no node left the cluster.")
	case held:
		say(recovery, "No node lost quorum, and no node left the cluster.")
	case l.quorateThroughout(f):
		say(l.signs(f.from, f.to, logs.WriteTimeout), "No node lost quorum in these logs: programs waited for locks, which they do only with quorum.")
	}

	if s := l.signs(f.from.Add(-nearby), f.to.Add(nearby), logs.DeviceUnreachable); len(s) > 0 && !f.ofDevice && f.without == nil {
		say(s, "%s could not reach the QDevice either, so it did not get the QDevice's vote.", s[0].node.name)
	}
	return append(out, l.takeover(f)...)
}

// revived returns the stops without a shutdown of nodes that had another fault.
func (f *fault) revived() []end {
	return slices.DeleteFunc(f.by(ByStop), func(e end) bool { return f.stopsHost || e.node.sparse() || e.withoutQuorum != nil })
}

// quorumLost describes which nodes lost quorum, and for how long.
func (l *Logs) quorumLost(f *fault) (out []statement) {
	told := map[*node]bool{}
	for _, s := range f.spells {
		i := slices.IndexFunc(f.ends, func(e end) bool { return e.node == s.node })
		fenced := i >= 0 && f.ends[i].By == ByWatchdog
		if fenced && s.to.Before(f.ends[i].At.Add(-proxmox.ResetLatest)) { // It was over too long before the reset.
			continue
		}
		if told[s.node] || fenced && !s.back {
			told[s.node] = true
			continue
		}
		told[s.node] = true

		text := fmt.Sprintf("%s had no quorum %s", s.node.name, l.howLong(s))
		keptRunning := i < 0 && s.back && (s.tooShortToReset() || l.survived(s.node, f))
		switch {
		case fenced && s.to.Before(f.ends[i].At.Add(clockNoise)):
			text += ", and regained it at " + l.clock(s.to) + ": too late for HA to renew the watchdog"
		case (!keptRunning || l.pacemaker()) && len(f.spells) == 1 && len(f.ends) == 0:
			continue // The summary says as much.
		case !keptRunning || l.pacemaker():
		case s.length() < proxmox.WatchdogTimeout:
			text += "; quorum returned before HA would have fenced a node with HA guests (" + watchdogTimeout + ")"
		default:
			text += " and continued to run, so HA was not active there"
		}
		out = append(out, f.say(one(s.sign), "%s.", text)...)
	}
	return out
}

// quorumKept names the nodes whose logs show that they kept quorum when others left.
func (l *Logs) quorumKept(f *fault) []statement {
	from := f.from
	for _, s := range f.spells {
		from = instants.Earlier(from, s.sign.At)
	}

	var kept []*node
	var members []*sign
	for _, n := range l.nodes {
		if s := l.keptQuorum(n, from.Add(-clockNoise), f.to.Add(nearby)); s != nil {
			kept = append(kept, n)
			members = append(members, s)
		}
	}
	if members == nil {
		return nil
	}

	count, total := members[len(members)-1].Int("count"), len(l.allIDs())
	text := fmt.Sprintf("%s kept quorum (%d of %d nodes)", format.List(nodeNames(kept)), count, total)
	if 2*count == total {
		text += " with the extra vote of the QDevice"
	}
	if f.shutsDown && len(f.spells) == 0 && count+len(f.ids) == total {
		text = "No other node lost quorum: " + text
	}
	return f.say(members, "%s.", text)
}

// aftermath is the time after a fault within which HA has dealt with the guests of its nodes.
const aftermath = 15 * time.Minute

// takeover describes what HA did with the guests of nodes that were away.
func (l *Logs) takeover(f *fault) (out []statement) {
	var moved []*sign
	why := ""
	logMissing := slices.ContainsFunc(f.ids, func(id uint32) bool { return l.byID(id) == nil })
	for _, s := range l.linesOf(f, f.from, f.to.Add(aftermath), logs.HATakeover, logs.TaskFailed) {
		switch n := l.byName(s.away()); {
		case s.Kind == logs.HATakeover && (logMissing && (n == nil || n.id >= noID) || n != nil && f.concerns(n)):
			moved = append(moved, s)
		case s.Kind == logs.TaskFailed && s.daemon() == logs.LRM && why == "":
			why = ": " + s.Value("error")
		}
	}

	if len(f.by(ByWatchdog)) == 0 {
		out = f.say(moved, "\"fence\" and \"fencing\" in the HA manager's log only mean that it started the guests elsewhere. "+
			"A node that was still running at that point has fenced itself; a node that was already off has not.")
	}
	failed, _ := l.stranded(f)
	return append(out, f.say(failed, "HA could not start %s elsewhere%s. A guest can only move if its disks are on shared or replicated storage.",
		guestsOf(failed), why)...)
}

// restarted returns nodes without a log of their own whose pmxcfs had a different PID when they were back, and these lines.
func (l *Logs) restarted(f *fault) (ids []uint32, lines []*sign) {
	for _, n := range l.nodes {
		before := map[uint32]string{}
		for _, s := range n.between(f.from.Add(-30*24*time.Hour), f.to.Add(time.Hour), logs.PmxcfsMembers) {
			for id, process := range processes(s.Event) {
				switch old := before[id]; {
				case s.At.Before(f.from):
					before[id] = process
				case old != "" && old != process && l.byID(id) == nil && slices.Contains(f.ids, id):
					ids = appendNew(ids, id)
					lines = append(lines, s)
				case s.At.After(f.to.Add(-clockNoise)): // A later restart is another incident.
					delete(before, id)
				}
			}
		}
	}
	return ids, lines
}

// bystanders returns the nodes of one side that lost each other as members, and these lines.
func (l *Logs) bystanders(f *fault, side []uint32) (out []uint32, lines []*sign) {
	for _, id := range side {
		n := l.byID(id)
		if n == nil {
			continue
		}
		for _, s := range n.between(f.from, f.to.Add(time.Minute), logs.LeaveMissing) {
			if slices.ContainsFunc(s.IDs("failed"), func(p uint32) bool { return slices.Contains(side, p) }) {
				out = appendNew(out, id)
				lines = append(lines, s)
			}
		}
	}
	return out, lines
}

// hints returns evidence for the cause of a sudden stop.
func (l *Logs) hints(f *fault, e end) (out []statement) {
	n := e.node
	crashed := map[string]bool{}
	var crashes []*sign
	core := ""
	for _, s := range f.own(n.between(e.At.Add(-24*time.Hour), e.At)) {
		switch s.Kind {
		case logs.Segfault:
			crashed[s.Value("process")] = true
			crashes = append(crashes, s)
			if _, on, ok := strings.Cut(s.Text, "likely on CPU "); ok {
				core = " on CPU " + on
			}
		case logs.HardwareError, logs.CPUStuck:
			out = append(out, f.say(one(s), "%s earlier, %s had logged: %s.", format.Round(e.At.Sub(s.At)), n.name, s.Text)...)
		}
	}
	if len(crashed) > 1 {
		out = append(out, f.say(crashes, "%d programs had crashed before%s. This suggests faulty hardware (processor, memory, board), and therefore a freeze.",
			len(crashed), core)...)
	}
	out = append(out, f.resetReason(n, e.Back)...)
	if away := e.Back.Sub(e.At); away > 24*time.Hour {
		out = append(out, f.say(l.endLines(e), "%s was off for %s. A reset takes much less time, so it most likely had no power.", n.name, format.Whole(away))...)
	}
	return out
}

// resetReason returns why a node was reset, if the processor reported a reason at the next boot.
func (f *fault) resetReason(n *node, boot time.Time) (out []statement) {
	for _, s := range n.between(boot.Add(-nearby), boot.Add(nearby), logs.ResetReason) {
		out = append(out, f.say(one(s), "The processor of %s reported why it was reset: %s.", n.name, s.Value("reason"))...)
	}
	return out
}

// stranded returns a line for each guest that HA could not start on other nodes, and statements about those that it
// started later.
func (l *Logs) stranded(f *fault) (lines []*sign, late []statement) {
	failed := map[string]*sign{}
	for _, s := range l.linesOf(f, f.from, f.to.Add(aftermath), logs.GuestFailed) {
		failed[s.Value("service")] = s
	}

	for _, guest := range slices.Sorted(maps.Keys(failed)) {
		if node, at := l.laterStart(f, failed[guest]); node != "" {
			late = append(late, f.say(one(failed[guest]), "HA started %s on %s only at %s.", guest, node, l.clock(at))...)
		} else {
			lines = append(lines, failed[guest])
		}
	}
	return lines, late
}

// guestsOf names the guests of some lines.
func guestsOf(lines []*sign) string {
	var guests []string
	for _, s := range lines {
		guests = append(guests, s.Value("service"))
	}
	return format.List(guests)
}

// laterStart returns where and when HA started a guest after its last failure, unless that was on its own node again.
func (l *Logs) laterStart(f *fault, failure *sign) (node string, at time.Time) {
	for _, s := range l.signs(failure.At.Add(time.Second), l.span.last, guestRuns, logs.HATakeover) {
		home := s.node.name == failure.Value("node") || slices.Contains(endNames(f.ends), s.node.name)
		switch {
		case s.Value("service") != failure.Value("service"):
		case s.Kind == logs.HATakeover:
			return s.Value("new"), s.At
		case !home:
			return s.node.name, s.At
		}
	}
	return "", time.Time{}
}
