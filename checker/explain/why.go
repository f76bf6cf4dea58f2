package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/base/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// why returns the conclusions from the logs: the reasons for the cause, and the consequences of the fault.
func (l *Logs) why(main, earlier *fault, all []*fault) (out []string) {
	const mostRelated = 3

	if earlier != nil {
		out = append(out, l.conclusions(earlier)...)
	}

	var related []string
	for _, f := range all {
		shortlyBefore := main.from.After(f.from) && main.from.Sub(f.to) < time.Hour
		if shortlyBefore && f != earlier && !f.repeats(main) && f.severity < main.severity {
			related = append(related, fmt.Sprintf("Earlier, and perhaps related, at %s: %s", l.clock(f.from), l.sentence(f.what, f)))
		}
	}
	out = append(out, related[max(0, len(related)-mostRelated):]...)
	out = append(out, l.conclusions(main)...)
	out = append(out, l.otherErrors(main, all)...)

	for _, n := range l.nodes {
		if n.ahead != 0 {
			word := "ahead of"
			if n.ahead < 0 {
				word = "behind"
			}
			out = append(out, fmt.Sprintf("The clock of %s is %s %s the others: both logged the same events at different times. "+
				"All times here are those of the others, except in PROOF.", n.name, units.Whole(n.ahead.Abs()), word))
		}
	}
	return appendNew(nil, out...)
}

// conclusions explains why a fault has its cause, and what followed from it.
func (l *Logs) conclusions(f *fault) (out []string) {
	texts := f.why
	if !l.pacemaker() {
		texts = slices.Concat(texts, f.pveWhy)
	}
	for _, text := range texts {
		out = append(out, l.sentence(text, f))
	}
	if f.reasons != nil {
		out = append(out, f.reasons(l, f)...)
	}
	out = append(out, l.changesBefore(f)...)
	out = append(out, l.healthy(f)...)
	return append(out, l.effects(f)...)
}

// networkReasons returns conclusions from the pattern of lost contacts.
func (l *Logs) networkReasons(f *fault) (out []string) {
	a, b := f.sides[0], f.sides[1]
	witnessed := len(slices.DeleteFunc(slices.Clone(b), f.loggedBy)) < 2 // Each pair of that side has a witness.
	if len(a)+len(b) > 2 && len(b) > 1 && witnessed {
		out = append(out, fmt.Sprintf("Contact was lost only between these two sides, never within %s.", units.List(l.names(b))))
	}
	if a != nil && (f.confidence == Certain || slices.ContainsFunc(f.ids, func(id uint32) bool { return !f.loggedBy(id) && l.ranOn(id, f.downs) })) {
		out = append(out, "Both ends went on logging, so neither failed: the fault is between them.")
	}

	if others := l.keptLinks(f); len(others) > 0 && f.name != CauseUnknown {
		out = append(out, fmt.Sprintf("%s logged at that time, and lost no link.", units.List(nodeNames(others))))
	}

	if text := l.lostCarriers(f); text != "" {
		out = append(out, text)
	}

	if again := l.restarted(f); len(again) > 0 {
		out = append(out, fmt.Sprintf("%s restarted meanwhile: its pmxcfs (/etc/pve) has had a different PID since then.", units.List(l.names(again))))
	}
	for _, side := range f.sides {
		if lost := l.bystanders(f, side); len(lost) > 1 {
			out = append(out, fmt.Sprintf("%s lost each other as members of the cluster without any fault between them: a bad path to a third node is enough.",
				units.List(l.names(lost))))
		}
	}

	switch {
	case f.link != incident.AllLinks && (f.token || f.left):
		out = append(out, fmt.Sprintf("Only link %d is affected, but the token was lost at that time: another link may have taken over too late.", f.link))
	case f.link != incident.AllLinks && f.healed:
		out = append(out, fmt.Sprintf("Only link %d is affected. Another link carried the traffic, so quorum was never in danger from it.", f.link))
	case f.link != incident.AllLinks:
		out = append(out, fmt.Sprintf("Only link %d is affected, as far as these logs go: Corosync does not report the peer as unreachable.", f.link))
	case l.configuredWithOneLink():
		out = append(out, "The cluster has only one Corosync link, so nothing could take over.")
	}

	if s := l.signs(f.from.Add(-time.Minute), f.to, logs.StorageUnreachable); len(s) > 0 {
		out = append(out, fmt.Sprintf("The storage %q (%s) was unreachable at the same moment, so Corosync shares the network with other traffic.",
			s[0].Value("storage"), s[0].Value("address")))
	}
	return out
}

// culprit says which part of the network failed in a cut, as far as the lines show it.
func (l *Logs) culprit(f *fault) string {
	one, others := f.sides[0], f.sides[1]
	switch carriers := l.lostCarriers(f); {
	case carriers != "":
		return carriers
	case l.everyPair(f.pairs):
		return "All nodes lost contact with all others at the same time, so the shared network failed, not a node."
	case slices.ContainsFunc(f.downs, down.keptOut):
		return "No node was dead: other links stayed up, and the ring still did not form, as when one port of a bond or one path fails."
	case l.onlyWitness(f) && f.confidence == Likely:
		return fmt.Sprintf("These logs do not show which part of it failed, and the log of %s looks the same if all other nodes lost their power.", f.nodes[0].name)
	case len(one) == 1 && len(others) > 1 && slices.ContainsFunc(others, f.loggedBy) && len(others)+1 == len(l.allIDs()):
		return fmt.Sprintf("Each lost path ends at %s, so the fault is most likely there: its cable, its port or its card.", l.names(one)[0])
	}
	return "These logs do not show which part of it failed: a switch, a cable or a line."
}

// lostCarriers names the nodes whose network cards lost their carrier when a fault began, or returns "".
func (l *Logs) lostCarriers(f *fault) string {
	var names []string
	for _, s := range l.signs(f.from.Add(-30*time.Second), f.from.Add(10*time.Second), logs.CarrierDown, logs.BondDown) {
		names = appendNew(names, s.node.name)
	}
	slices.Sort(names)

	switch len(names) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("The network card of %s lost its carrier: the cable, the card or the port of the switch.", names[0])
	}
	return fmt.Sprintf("The network cards of %s lost their carrier at the same time, so the switch failed or was restarted.", units.List(names))
}

// keptLinks returns the nodes outside a fault of the network whose Corosync logged during it, and lost no link.
func (l *Logs) keptLinks(f *fault) []*node {
	from, to := f.from.Add(-briefOutage), f.to.Add(briefOutage)
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool {
		covers := n.span.first.Before(f.from.Add(longerThanAMoment+time.Second)) && n.has(from, to, logs.TokenLate, logs.TokenLost, logs.Retransmit)
		return f.concerns(n) || !covers || !f.downs[0].ofLink() || n.has(from, to, logs.LinkDown, logs.NoLinks)
	})
}

// absenceReasons says what the own log of a node that disappeared shows.
func (l *Logs) absenceReasons(f *fault) []string {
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
	if n.daemons[logs.Corosync] && !spoke && n.lastBefore(to).After(from.Add(briefOutage)) {
		out = append(out, fmt.Sprintf("Other programs on %s went on logging, but its Corosync logged nothing. "+
			"A Corosync that is cut off logs its lost links, so this one probably hung.", n.name))
	}
	if s := n.first(from, to, logs.CorosyncStops, logs.CorosyncStop); s != nil {
		out = append(out, fmt.Sprintf("Corosync on %s was told to stop at %s. That was after the node was lost, so it is not the cause.",
			n.name, l.clock(s.At)))
	}
	return out
}

// stallReasons says what the lines show about the links and the members during a stall.
func (l *Logs) stallReasons(f *fault) (out []string) {
	names := units.List(nodeNames(f.nodes))

	var downs []down
	for _, n := range l.nodes {
		downs = append(downs, slices.DeleteFunc(slices.Clone(n.downs), func(d down) bool { return !d.ofLink() || !f.takesDown(d) })...)
	}
	if len(downs) > 0 && !slices.ContainsFunc(downs, func(d down) bool { return d.reached.IsZero() }) {
		out = append(out, fmt.Sprintf("The network works: links went down only while %s did not answer, and came back afterwards.", names))
	}

	for _, n := range f.nodes {
		if rings := n.between(f.from, f.to.Add(nearby), logs.Members); len(rings) > 0 && rings[len(rings)-1].Int("count") == 1 {
			out = append(out, fmt.Sprintf("%s is the only member of its cluster afterwards. The stall does not explain that.", n.name))
		}
	}
	return out
}

// stopReasons returns what the logs say about boots that ended suddenly.
func (l *Logs) stopReasons(f *fault) (out []string) {
	var idle []end
	for _, e := range f.ends {
		out = append(out, e.node.hints(e)...)
		if armed, known := e.node.armed(e.At); known && !armed {
			idle = append(idle, e)
		}
		if s := e.node.first(e.At.Add(-30*24*time.Hour), e.At.Add(-quietPeriod), logs.WatchdogOther, logs.WatchdogBusy); s != nil && !s.node.shuttingDown(s.At) {
			out = append(out, fmt.Sprintf("Another program than HA had a watchdog on %s, which resets a node that hangs. %s logged: %s", e.node.name, s.Program, s.Text))
		}
	}
	if len(idle) > 0 {
		out = append(out, fmt.Sprintf("HA was not active on %s, so its watchdog did not fence %s.",
			units.List(endNames(idle)), units.Plural(len(idle), "it", "them")))
	}
	return out
}

// notDisarmed points out that work on a node led to a reset.
func (l *Logs) notDisarmed(f *fault) []string {
	if len(f.by(ByWatchdog)) == 0 {
		return nil
	}
	return []string{"HA had not been disarmed."}
}

// healthy names the nodes that logged a fault of other nodes, and no loss of each other.
func (l *Logs) healthy(f *fault) []string {
	if f.reach == 0 || f.everywhere {
		return nil
	}

	var others []*node
	for _, n := range l.nodes {
		if !f.concerns(n) && n.has(f.from, f.to.Add(nearby), logs.LinkDown, logs.NewMembership) {
			others = append(others, n)
		}
	}
	for _, s := range l.signs(f.from, f.to.Add(nearby), logs.LinkDown, logs.LeaveMissing, logs.NewMembership) {
		lost := slices.Concat(s.IDs("node"), s.IDs("failed"), s.IDs("left"))
		if slices.Contains(others, s.node) && slices.ContainsFunc(lost, func(id uint32) bool { return !slices.Contains(f.ids, id) }) {
			return nil
		}
	}
	if len(others) < 2 {
		return nil
	}
	return []string{units.List(nodeNames(others)) + " never lost contact with each other in these lines."}
}

// effects describes the consequences of the fault for the cluster.
func (l *Logs) effects(f *fault) (out []string) {
	fenced := f.by(ByWatchdog)
	if len(fenced) > 0 && !f.provesReset {
		out = append(out, fmt.Sprintf("%s %sfenced (a hard reboot) because HA was active there: "+
			"HA fences a node that could not renew its lock for %s, so that its guests can start elsewhere. This was %snot a crash.",
			wasWere(endNames(fenced)), perhaps(fenced), watchdogTimeout, perhaps(fenced)))
	}
	if names := f.revived(); len(names) > 0 {
		out = append(out, fmt.Sprintf("%s then restarted without a shutdown, perhaps because somebody tried to revive %s.",
			wasWere(names), units.Plural(len(names), "it", "them")))
	}

	out = append(out, l.quorumLost(f)...)
	out = append(out, l.quorumKept(f)...)

	switch held := l.ringHeld(f); {
	case held && f.token:
		out = append(out, "No node lost quorum. The nodes lost their regular contact, the token, but no node left the cluster.")
	case held:
		out = append(out, "No node lost quorum, and no node left the cluster.")
	case l.quorateThroughout(f):
		out = append(out, "No node lost quorum in these lines: programs waited for locks, which they do only with quorum.")
	}

	if s := l.signs(f.from.Add(-nearby), f.to.Add(nearby), logs.DeviceUnreachable); len(s) > 0 && !f.ofDevice && f.without == nil {
		out = append(out, fmt.Sprintf("%s could not reach the QDevice either, so it had no vote from it.", s[0].node.name))
	}
	return append(out, l.takeover(f)...)
}

// revived returns nodes that stopped without a shutdown while they had another fault.
func (f *fault) revived() []string {
	if f.stopsHost {
		return nil
	}
	return endNames(slices.DeleteFunc(f.by(ByStop), func(e end) bool { return e.node.sparse() }))
}

// quorumLost describes which nodes lost quorum, and for how long.
func (l *Logs) quorumLost(f *fault) (out []string) {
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
			text += ", and had it again at " + l.clock(s.to) + ": too late for HA to renew the watchdog"
		case !keptRunning || l.pacemaker():
		case s.length() < proxmox.WatchdogTimeout:
			text += "; it was over before HA would have fenced a node with HA guests (" + watchdogTimeout + ")"
		default:
			text += " and continued to run, so HA was not active there"
		}
		out = append(out, text+".")
	}
	return out
}

// quorumKept names the nodes whose logs show that they kept quorum when others left.
func (l *Logs) quorumKept(f *fault) []string {
	from := f.from
	for _, s := range f.spells {
		from = instants.Earlier(from, s.sign.At)
	}

	var kept []*node
	var members *sign
	for _, n := range l.nodes {
		if s := l.keptQuorum(n, from.Add(-clockNoise), f.to.Add(nearby)); s != nil {
			kept = append(kept, n)
			members = s
		}
	}
	if members == nil {
		return nil
	}

	count, total := members.Int("count"), len(l.allIDs())
	text := fmt.Sprintf("%s kept quorum (%d of %d nodes)", units.List(nodeNames(kept)), count, total)
	if 2*count == total {
		text += " with the extra vote of the QDevice"
	}
	if f.shutsDown && len(f.spells) == 0 && count+len(f.ids) == total {
		text = "No other node lost quorum: " + text
	}
	return []string{text + "."}
}

// takeover describes what HA did with the guests of nodes that were away.
func (l *Logs) takeover(f *fault) (out []string) {
	moved := false
	why := ""
	for _, s := range l.signs(f.from, f.to.Add(15*time.Minute), logs.HATakeover, logs.TaskFailed) {
		moved = moved || s.Kind == logs.HATakeover
		if s.Kind == logs.TaskFailed && s.daemon() == logs.LRM && why == "" {
			why = ": " + s.Value("error")
		}
	}

	if moved && len(f.by(ByWatchdog)) == 0 {
		out = append(out, "\"fence\" and \"fencing\" in the log of the HA manager only mean that it started the guests elsewhere. "+
			"A node that was still running by then has fenced itself; one that was off has not.")
	}
	if guests, _ := l.stranded(f); len(guests) > 0 {
		out = append(out, fmt.Sprintf("HA could not start %s elsewhere%s. A guest can only move if its disks are on shared or replicated storage.",
			units.List(guests), why))
	}
	return out
}

// restarted returns nodes without a log of their own whose pmxcfs had a different PID after the fault.
func (l *Logs) restarted(f *fault) (out []uint32) {
	for _, n := range l.nodes {
		before := map[uint32]string{}
		for _, s := range n.between(f.from.Add(-30*24*time.Hour), f.to.Add(time.Hour), logs.PmxcfsMembers) {
			for id, process := range processes(s.Event) {
				if s.At.Before(f.from) {
					before[id] = process
				} else if old := before[id]; old != "" && old != process && l.byID(id) == nil {
					out = appendNew(out, id)
				}
			}
		}
	}
	return out
}

// bystanders returns the nodes of one side that lost each other as members.
func (l *Logs) bystanders(f *fault, side []uint32) (out []uint32) {
	for _, id := range side {
		n := l.byID(id)
		if n == nil {
			continue
		}
		for _, s := range n.between(f.from, f.to.Add(time.Minute), logs.LeaveMissing) {
			if slices.ContainsFunc(s.IDs("failed"), func(p uint32) bool { return slices.Contains(side, p) }) {
				out = appendNew(out, id)
			}
		}
	}
	return out
}

// hints returns evidence for the cause of a sudden stop.
func (n *node) hints(e end) (out []string) {
	crashed := map[string]bool{}
	core := ""
	for _, s := range n.between(e.At.Add(-24*time.Hour), e.At) {
		switch s.Kind {
		case logs.Segfault:
			crashed[s.Value("process")] = true
			if _, on, ok := strings.Cut(s.Text, "likely on CPU "); ok {
				core = " on CPU " + on
			}
		case logs.HardwareError, logs.CPUStuck:
			out = append(out, fmt.Sprintf("%s earlier, %s had logged: %s.", units.Round(e.At.Sub(s.At)), n.name, s.Text))
		}
	}
	if len(crashed) > 1 {
		out = append(out, fmt.Sprintf("%d programs had crashed before%s. This suggests faulty hardware (processor, memory, board), and therefore a freeze.",
			len(crashed), core))
	}
	out = append(out, n.resetReason(e.Back)...)
	if away := e.Back.Sub(e.At); away > 24*time.Hour {
		out = append(out, fmt.Sprintf("%s was off for %s. A reset takes much less time, so it most likely had no power.", n.name, units.Whole(away)))
	}
	return out
}

// resetReason returns why the node was reset, if the processor reported a reason at the next boot.
func (n *node) resetReason(boot time.Time) (out []string) {
	for _, s := range n.between(boot.Add(-nearby), boot.Add(nearby), logs.ResetReason) {
		out = append(out, fmt.Sprintf("The processor of %s reported why it was reset: %s.", n.name, s.Value("reason")))
	}
	return out
}

// stranded returns the guests that HA could not start on other nodes, and sentences about those that it started later.
func (l *Logs) stranded(f *fault) (guests, late []string) {
	failed := map[string]*sign{}
	for _, s := range l.signs(f.from, f.to.Add(15*time.Minute), logs.GuestFailed) {
		failed[s.Value("service")] = s
	}

	for _, guest := range slices.Sorted(maps.Keys(failed)) {
		if node, at := l.laterStart(f, failed[guest]); node != "" {
			late = append(late, fmt.Sprintf("HA started %s on %s only at %s.", guest, node, l.clock(at)))
		} else {
			guests = append(guests, guest)
		}
	}
	return guests, late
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
