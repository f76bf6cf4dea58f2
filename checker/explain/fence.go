package explain

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// stoppingActions are the actions of fencing that end a boot.
var stoppingActions = []string{"reboot", "off", "poweroff", "reset", "crashdump"}

// stops reports whether a line about fencing is about an action that ends a boot.
func (s *sign) stops() bool { return slices.Contains(stoppingActions, s.Value("action")) }

// fencedIt reports whether a line says that a node was fenced with success.
func (s *sign) fencedIt() bool {
	result, _, _ := strings.Cut(s.Value("result"), " ")
	result, _, _ = strings.Cut(result, "(") // A line that was wrapped there may have lost the space.
	return s.Kind == logs.FenceResult && s.stops() && (result == "OK" || result == "0")
}

// membershipReasons are the parts of Pacemaker's reasons for fencing that mean that the node was lost before.
var membershipReasons = []string{"no longer part of the cluster", "unexpectedly down", "has not been seen", "no longer available"}

// ownReason reports whether Pacemaker fences a node that is still a member, as when a resource did not stop there.
func (s *sign) ownReason() bool {
	reason := s.Value("reason")
	lost := slices.ContainsFunc(membershipReasons, func(part string) bool { return strings.Contains(reason, part) })
	return s.Kind == logs.FencePlanned && reason != "" && !s.Cut && !lost
}

// forOwnReason is ownReason, also if only other lines show the reason.
func (l *Logs) forOwnReason(plan *sign) bool { return plan.ownReason() || len(l.failedStops(plan)) > 0 }

// findFencing adds the ends of boots that Pacemaker brought about. The fenced node usually logs nothing about it.
func (l *Logs) findFencing() {
	done := map[string]time.Time{}
	for _, s := range l.signs(time.Time{}, l.span.last, logs.FenceResult, logs.FenceReceived) {
		name := shortName(s.Value("target"))
		if s.Kind == logs.FenceReceived && s.stops() {
			name = s.node.name
		} else if !s.fencedIt() {
			continue
		}

		// Several daemons on several nodes log the same result.
		if s.At.Sub(done[name]) < nearby {
			continue
		}
		done[name] = s.At

		if n := l.byName(name); n != nil {
			l.fence(n, s)
			continue
		}
		absent := newNode(name)
		absent.id = l.configuredID(name)
		e := end{node: absent, At: s.At, By: ByFencing, gone: s.At, proof: s}
		l.fencedAsMember(&e)
		l.fenced = append(l.fenced, e)
	}
}

// fencedAsMember completes the end of a node without a log that Pacemaker fenced for a reason of its own. Such a node
// leaves the ring because it is fenced, so the only node that leaves meanwhile is this one.
func (l *Logs) fencedAsMember(e *end) {
	plans := l.signs(e.At.Add(-quietPeriod), e.At, logs.FencePlanned)
	i := slices.IndexFunc(plans, func(s *sign) bool { return l.forOwnReason(s) && shortName(s.Value("target")) == e.node.name })
	if i < 0 {
		return
	}
	e.gone = plans[i].At

	var left []uint32
	for _, s := range l.signs(e.gone, e.At.Add(briefDowntime), logs.NewMembership) {
		left = appendNew(left, s.IDs("left")...)
	}
	if e.node.id == 0 && len(left) == 1 && l.byID(left[0]) == nil {
		e.node.id = left[0]
	}
}

// fence records that a node whose log was given was fenced.
func (l *Logs) fence(n *node, proof *sign) {
	const agentTakes = 30 * time.Second

	begun := proof.At.Add(-agentTakes)
	stillMember := proof.node == n
	for _, s := range slices.Backward(l.signs(proof.At.Add(-quietPeriod), proof.At, logs.FencePlanned)) {
		if l.byName(s.Value("target")) == n {
			begun = s.At
			stillMember = stillMember || l.forOwnReason(s)
		}
	}

	e := n.endIn(begun, proof.At.Add(agentTakes))
	switch {
	case e == nil && n.until().After(proof.At.Add(agentTakes)) && !n.has(proof.At, proof.At.Add(time.Hour), starts...):
		return // its log goes on: only its storage was fenced, or the log is that of another time
	case e == nil:
		at := n.lastBefore(proof.At.Add(time.Second))
		if at.IsZero() {
			at = proof.At
		}
		n.ends = append(n.ends, end{node: n, At: at})
		slices.SortStableFunc(n.ends, func(a, b end) int { return a.At.Compare(b.At) })
		e = &n.ends[slices.IndexFunc(n.ends, func(o end) bool { return o.At.Equal(at) })]
	case e.By == ByShutdown && !e.Likely, e.By == BySBD && proof.node != n:
		return
	case e.By == ByStop && !stillMember && !n.sparse() && l.lostAfter(n, e.At, begun):
		return // it had stopped by itself, and was fenced for that
	}

	e.By = ByFencing
	e.Likely = false
	e.gone = begun
	e.proof = proof
}

// lostAfter reports whether the others lost a node only after its last line, and before a time.
func (l *Logs) lostAfter(n *node, last, before time.Time) bool {
	noticed := n.has(last.Add(-nearby), last, logs.LinkDown, logs.TokenLate, logs.TokenLost, logs.LeaveMissing)
	return !noticed && len(l.signs(last, before, logs.LinkDown, logs.TokenLost, logs.LeaveMissing)) > 0
}

// fencing describes what Pacemaker tried during a fault, as far as the ends of boots do not show it.
func (l *Logs) fencing(f *fault) (out []statement) {
	var targets []string
	outcome := map[string]*sign{}
	for _, s := range l.linesOf(f, f.from.Add(-clockNoise), f.to.Add(quietPeriod), logs.FencePlanned, logs.FenceResult) {
		name := shortName(s.Value("target"))
		if name == "" || s.Kind == logs.FenceResult && !s.stops() {
			continue
		}
		targets = appendNew(targets, name)
		if old := outcome[name]; old == nil || s.Kind == logs.FenceResult && !old.fencedIt() {
			outcome[name] = s
		}
	}

	for _, name := range targets {
		s := outcome[name]
		told := slices.ContainsFunc(f.by(ByFencing), func(e end) bool { return strings.EqualFold(e.node.name, name) })
		switch {
		case told:
		case s.fencedIt() && l.outlives(name, s.At):
			const text = "Pacemaker then fenced %s at %s, but that node did not reboot: its log continues. A device such as fence_scsi only cuts off the storage."
			out = append(out, f.say(one(s), text, name, l.clock(s.At))...)
		case s.fencedIt():
			out = append(out, f.say(one(s), "Pacemaker then fenced %s at %s.", name, l.clock(s.At))...)
		case s.Kind == logs.FenceResult:
			out = append(out, f.say(one(s), "%s", l.expand("Pacemaker tried to fence {target}, and failed ({result}).", s, nil))...)
		default:
			out = append(out, f.say(one(s), "Pacemaker decided at %s to fence %s; these logs do not show the result.", l.clock(s.At), name)...)
		}
	}
	return out
}

// outlives reports whether the log of a node goes on for long after a fence, without a reboot.
func (l *Logs) outlives(name string, fenced time.Time) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool {
		reboots := slices.ContainsFunc(n.ends, func(e end) bool { return !e.Back.Before(fenced) })
		showsBoots := n.daemons[logs.Kernel] || n.programs[systemd]

		return strings.EqualFold(n.name, name) && showsBoots && !reboots && n.until().Sub(fenced) > 2*quietPeriod
	})
}
