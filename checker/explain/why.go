package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// why returns the conclusions from the logs: the reasons for the cause, and the consequences of the fault.
func (l *Logs) why(main, earlier *fault, all []*fault) (out []string) {
	if earlier != nil {
		out = append(out, l.reasons(earlier)...)
		out = append(out, l.effects(earlier)...)
	}
	for _, f := range all {
		if f != earlier && f.severity < main.severity && main.from.Sub(f.from) > 0 && main.from.Sub(f.to) < time.Hour {
			out = append(out, fmt.Sprintf("Earlier, and perhaps related, at %s: %s", l.clock(f.from), l.fill(f.what, f)))
		}
	}
	out = append(out, l.reasons(main)...)
	out = append(out, l.effects(main)...)
	if others := incidents(all, main, earlier); len(others) > 0 {
		const most = 5
		var texts []string
		for _, f := range slices.Backward(others[max(0, len(others)-most):]) {
			texts = append(texts, string(f.name)+" on "+f.from.Format("2 January at 15:04"))
		}
		out = append(out, fmt.Sprintf("These logs contain other incidents (%d), the latest: %s. To explain one of them, pass only the lines from that time.",
			len(others), strings.Join(texts, ", ")))
	}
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

// incidents returns the faults that cost quorum or nodes, without those that are close to the explained ones.
func incidents(all []*fault, explained ...*fault) (out []*fault) {
	for _, f := range all {
		if f.severity >= 2 && !slices.ContainsFunc(explained, func(e *fault) bool {
			return e != nil && f.from.Before(e.to.Add(2*quietPeriod)) && e.from.Before(f.to.Add(2*quietPeriod))
		}) {
			out = append(out, f)
		}
	}
	return out
}

// twoNodes reports whether the cluster has two nodes and no quorum device.
func (l *Logs) twoNodes() bool {
	return !slices.ContainsFunc(l.nodes, func(n *node) bool { return len(n.members) != 2 || n.has(time.Time{}, n.until(), "waits-for-device") })
}

// appendNew appends the values that a list does not have yet.
func appendNew[T comparable](list []T, more ...T) []T {
	for _, v := range more {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// reasons explains why f has this cause.
func (l *Logs) reasons(f *fault) (out []string) {
	for _, t := range f.why {
		out = append(out, l.fill(t, f))
	}
	switch f.name {
	case "network-cut", "packet-loss", "unknown":
		for _, n := range f.nodes {
			out = append(out, n.resetReason(f.from)...)
		}
		return append(out, l.shape(f)...)
	case "host-hang", "power-loss":
		var idle []end
		for _, e := range f.ends {
			out = append(out, e.node.hints(e)...)
			if armed, known := e.node.armed(e.At); known && !armed {
				idle = append(idle, e)
			}
		}
		if len(idle) > 0 {
			out = append(out, fmt.Sprintf("HA was not active on %s, so its watchdog did not reset %s.",
				units.List(endNames(idle)), units.Plural(len(idle), "it", "them")))
		}
	case "authkey":
		for _, s := range f.nodes[0].between(f.from.Add(-time.Hour), f.from, logs.CorosyncStart) {
			out = append(out, fmt.Sprintf("It began when Corosync was started on %s at %s.", f.nodes[0].name, l.clock(s.At)))
		}
	case "corosync-crash":
		for _, n := range f.nodes {
			if n.version != "" && versionBelow(n.version, 3, 0, 4) {
				out = append(out, fmt.Sprintf("Corosync %s was usually installed with libknet 1.11 or 1.12, which have known crashes.", n.version))
			}
		}
	}
	return append(out, l.healthy(f)...)
}

func versionBelow(version string, than ...int) bool {
	var v [3]int
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &v[0], &v[1], &v[2])
	return slices.Compare(v[:], than) < 0
}

// shape returns conclusions from the pattern of lost contacts.
func (l *Logs) shape(f *fault) (out []string) {
	a, b := f.sides[0], f.sides[1]
	switch {
	case a == nil && f.name == "network-cut":
		out = append(out, "All nodes lost contact with all others at the same time, so the shared network failed, not a node.")
	case len(a)+len(b) > 2 && slices.ContainsFunc(b, func(id uint32) bool { return l.byID(id) != nil }):
		out = append(out, fmt.Sprintf("Contact was lost only between these two sides, never within %s.", units.List(l.names(b))))
	}
	if f.confidence == Certain && a != nil {
		out = append(out, "Both ends went on logging, so neither failed: the fault is between them.")
	}
	var carriers []string
	for _, s := range l.signs(f.from.Add(-30*time.Second), f.from.Add(10*time.Second), "carrier-down", "bond-down") {
		carriers = appendNew(carriers, s.node.name)
	}
	if len(carriers) > 1 {
		out = append(out, fmt.Sprintf("The network cards of %s lost their carrier at the same time, so the switch failed or was restarted.", units.List(carriers)))
	} else if len(carriers) == 1 {
		out = append(out, fmt.Sprintf("The network card of %s lost its carrier: the cable, the card or the port of the switch.", carriers[0]))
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
	if f.link != incident.AllLinks {
		out = append(out, fmt.Sprintf("Only link %d is affected. Another link carried the traffic, so quorum was never in danger.", f.link))
	} else if l.Config != nil && len(l.Config.Links) == 1 {
		out = append(out, "The cluster has only one Corosync link, so nothing could take over.")
	}
	if s := l.signs(f.from.Add(-time.Minute), f.to, "storage-unreachable"); len(s) > 0 {
		out = append(out, fmt.Sprintf("The storage %q (%s) was unreachable at the same moment, so Corosync shares the network with other traffic.",
			s[0].Value("storage"), s[0].Value("address")))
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

// healthy names the nodes that kept contact with each other during a fault of other nodes.
func (l *Logs) healthy(f *fault) []string {
	others := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return slices.Contains(f.nodes, n) })
	for _, n := range others {
		for _, s := range n.between(f.from, f.to, logs.LinkDown) {
			if slices.Contains(others, l.byID(s.ID("node"))) {
				return nil
			}
		}
	}
	if len(others) < 2 || !l.has("corosync") {
		return nil
	}
	return []string{units.List(nodeNames(others)) + " never lost contact with each other."}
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

// effects describes the consequences of the fault for the cluster.
func (l *Logs) effects(f *fault) (out []string) {
	fenced := endNames(f.by(ByWatchdog))
	if len(fenced) > 0 {
		out = append(out, fmt.Sprintf("%s %sreset because HA guests ran there: "+
			"HA resets a node that could not renew its lock for %s, so that its guests can start elsewhere. This was not a crash.",
			wasWere(fenced), perhaps(f.by(ByWatchdog)), watchdogTimeout))
		if !slices.ContainsFunc(f.nodes, func(n *node) bool { return n.has(f.from.Add(-time.Hour), f.to, logs.WatchdogDisarmed) }) && f.name == "corosync-stopped" {
			out = append(out, "HA had not been disarmed.")
		}
	}
	if names := f.revived(); len(names) > 0 {
		out = append(out, fmt.Sprintf("%s then restarted without a shutdown, perhaps because somebody tried to revive %s.",
			wasWere(names), units.Plural(len(names), "it", "them")))
	}
	out = append(out, l.quorum(f, fenced)...)
	if f.token && !f.left && !f.lostQuorum() {
		out = append(out, "The nodes lost their regular contact, the token, but no node left the cluster.")
	} else if !f.left && l.has("corosync") && len(f.ends) == 0 && f.severity == 1 {
		out = append(out, "No node left the cluster.")
	}
	return append(out, l.takeover(f)...)
}

// revived returns nodes that stopped without a shutdown while they had another fault.
func (f *fault) revived() []string {
	if f.name == "host-hang" || f.name == "power-loss" || f.name == "kernel-panic" {
		return nil
	}
	return endNames(slices.DeleteFunc(f.by(ByStop), func(e end) bool { return e.node.sparse() }))
}

// quorum describes which nodes lost quorum, for how long, and which kept it.
func (l *Logs) quorum(f *fault, fenced []string) (out []string) {
	lost := map[string]bool{}
	for _, s := range f.spells {
		name, d := s.node.name, s.to.Sub(s.sign.At)
		mentioned := lost[name] || slices.Contains(fenced, name)
		lost[name] = true
		if mentioned {
			continue
		}
		text := fmt.Sprintf("%s had no quorum %s", name, l.howLong(s))
		switch {
		case !s.back:
		case slices.ContainsFunc(f.ends, func(e end) bool { return e.node == s.node }):
		case d < proxmox.WatchdogTimeout:
			text += "; it was over before HA would have reset a node with HA guests (" + watchdogTimeout + ")"
		default:
			text += " and continued to run, so HA was not active there"
		}
		out = append(out, text+".")
	}
	if len(lost) == 0 && !f.left {
		if l.has("corosync") || l.has("pmxcfs") {
			other := ""
			if f.name == "admin-shutdown" {
				other = "other "
			}
			out = append(out, "No "+other+"node lost quorum.")
		}
		return out
	}
	var kept []*node
	device := false
	for _, n := range l.nodes {
		if !lost[n.name] && n.has(f.from.Add(-time.Minute), f.to.Add(time.Minute), logs.NewMembership) {
			kept = append(kept, n)
			device = device || n.has(f.from, f.to.Add(time.Minute), "waits-for-device")
		}
	}
	if len(kept) > 0 {
		with := kept[0].majority(f)
		if device {
			with += " with the extra vote of the quorum device"
		}
		out = append(out, fmt.Sprintf("%s kept quorum%s.", units.List(nodeNames(kept)), with))
	}
	return out
}

// majority returns the size of the node's part of the cluster, as " (5 of 6 nodes)".
func (n *node) majority(f *fault) string {
	for _, s := range n.between(f.from, f.to.Add(time.Minute), logs.Members) {
		if s.Int("count") < len(n.members) {
			return fmt.Sprintf(" (%d of %d nodes)", s.Int("count"), len(n.members))
		}
	}
	return ""
}

// takeover describes what HA did with the guests of nodes that were away.
func (l *Logs) takeover(f *fault) (out []string) {
	moved, why := false, ""
	for _, s := range l.signs(f.from, f.to.Add(15*time.Minute), logs.HATakeover, "task-failed") {
		moved = moved || s.Kind == logs.HATakeover
		if s.Kind == "task-failed" && s.Program == "pve-ha-lrm" && why == "" {
			why = ": " + s.Value("error")
		}
	}
	if moved && len(f.by(ByWatchdog)) == 0 {
		out = append(out, "\"fence\" and \"fencing\" in the log of the HA manager only mean that it started the guests elsewhere: no node was reset.")
	}
	if guests := l.stranded(f); len(guests) > 0 {
		out = append(out, fmt.Sprintf("HA could not start %s elsewhere%s. A guest can only move if its disks are on shared or replicated storage.",
			units.List(guests), why))
	}
	return out
}

// stranded returns the guests that HA could not start on other nodes.
func (l *Logs) stranded(f *fault) (out []string) {
	for _, s := range l.signs(f.from, f.to.Add(15*time.Minute), logs.GuestFailed) {
		out = appendNew(out, s.Value("service"))
	}
	slices.Sort(out)
	return out
}

// unclear returns the nodes that may have been reset without a trace in the log: Corosync started there, and the log has no lines of the kernel.
func (l *Logs) unclear() (out []string) {
	for _, n := range l.nodes {
		if n.sparse() && slices.ContainsFunc(n.signs, func(s *sign) bool {
			return s.Kind == logs.CorosyncStart && !n.has(s.At.Add(-10*time.Second), s.At, logs.CorosyncStop) // a reboot takes longer
		}) {
			out = append(out, n.name)
		}
	}
	return out
}

// has reports whether any log covers a program.
func (l *Logs) has(program string) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool { return n.programs[program] })
}

// notCovered lists what these logs do not cover.
func (l *Logs) notCovered(f *fault) (out []string) {
	if unclear := l.unclear(); len(unclear) > 0 {
		out = append(out, fmt.Sprintf("whether %s crashed, %s reset or shut down before Corosync started: the log has no kernel or HA messages",
			units.List(unclear), units.Plural(len(unclear), "was", "were")))
	}
	if missing := l.missing(); len(missing) > 0 {
		out = append(out, fmt.Sprintf("what happened on %s: the log is missing", units.List(missing)))
	}
	if f != nil && len(l.nodes) == 1 && f.sides[0] != nil && f.name != "unknown" {
		out = append(out, fmt.Sprintf("whether the network failed only for %s or also for others: their logs would show it", l.nodes[0].name))
	}
	if f == nil {
		out = append(out, fmt.Sprintf("everything after %s, where the logs end; Corosync does not log short stalls and losses", l.span.last.Format(time.DateTime)))
	}
	for _, n := range l.nodes {
		if !n.keptFrom.IsZero() {
			out = append(out, fmt.Sprintf("what %s logged before %s: the log is too large; pass a shorter period", n.name, n.keptFrom.Format(time.DateTime)))
		}
	}
	return out
}

// missing returns the members of the cluster whose logs were not given.
func (l *Logs) missing() []string {
	var ids []uint32
	for _, n := range l.nodes {
		for _, id := range n.members {
			if l.byID(id) == nil && n.id < noID {
				ids = appendNew(ids, id)
			}
		}
	}
	if len(ids) > 10 {
		return []string{fmt.Sprintf("%d other nodes", len(ids))}
	}
	return l.names(ids)
}
