package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file makes incidents of the trouble in which no rule has found a fault.

// weighSigns sets the weight of all signs.
func (l *Logs) weighSigns() {
	var starts []*sign
	for _, n := range l.nodes {
		for _, s := range n.signs {
			if s.Kind == logs.CorosyncStart || s.Kind == logs.ConfigReload {
				starts = append(starts, s)
			}
		}
	}
	slices.SortFunc(starts, func(a, b *sign) int { return a.At.Compare(b.At) })

	for _, n := range l.nodes {
		for _, s := range n.signs {
			s.weight = weightOf(s, starts)
		}
	}
}

// markNear marks the signs that may be a cause or an effect of a fault.
func (l *Logs) markNear(f *fault) {
	until := f.over()
	for _, s := range f.spells {
		until = instants.Later(until, s.to)
	}

	for _, n := range l.nodes {
		for _, s := range n.between(f.from.Add(-quietPeriod), until.Add(quietPeriod)) {
			s.nearFault = true
		}
	}
}

// strays returns an incident for each run of troubling lines that does not begin near a fault.
func (l *Logs) strays() (out []*fault) {
	var run []*sign
	var last time.Time
	done := func() {
		if len(run) > 0 && !run[0].nearFault {
			out = append(out, l.strayOf(slices.DeleteFunc(run, func(s *sign) bool { return s.nearFault })))
		}
		run = nil
	}

	for _, s := range l.signs(time.Time{}, l.span.last) {
		if s.weight != troubling {
			continue
		}
		if s.At.Sub(last) > quietPeriod {
			done()
		}
		run = append(run, s)
		last = instants.Later(s.last, s.At)
	}
	done()
	return out
}

// telling says how much a line tells if no rule explains it. An event on the host or in the cluster tells more than
// a state, and that more than a program that waits.
func (s *sign) telling() int {
	switch {
	case eventKinds[s.Kind].always:
		return 4
	case s.Kind == logs.WriteNoQuorum:
		return 3
	case s.row != nil && s.row.remedy != "":
		return 2
	case s.Kind == logs.BondDown: // blamePort tells it.
		return -1
	case slices.Contains(waiting, s.Kind), slices.Contains(ringNoise, s.Kind):
		return 0
	}
	return 1
}

// ringNoise are the messages that every kind of trouble in the ring brings.
var ringNoise = []logs.Kind{logs.TokenLate, logs.TokenLost, logs.NewMembership, logs.Retransmit, logs.NoLinks}

// strayOf returns the incident of some troubling lines. The most telling one leads, and of equal ones the first.
func (l *Logs) strayOf(run []*sign) *fault {
	main := slices.MaxFunc(run, func(a, b *sign) int { return cmp.Compare(a.telling(), b.telling()) })
	f := newFault(unexplainedTrouble, main.At)
	resent := l.signs(main.At.Add(-briefDowntime), main.At.Add(briefDowntime), logs.Retransmit)
	switch {
	case main.Kind == logs.OutOfMemory:
		f.cause = killedForMemory
		f.confidence = Possible // Without the kernel's own line, it may have been the limit of one service.
		if slices.ContainsFunc(run, (*sign).namesVictim) {
			f.confidence = killedForMemory.confidence
		}
	case main.Kind == logs.WriteNoQuorum:
		f.cause = noQuorum
	case main.Kind == logs.HANode && main.Value("new") == nodeUnknown:
		f.cause = missed
	case !slices.ContainsFunc(run, func(s *sign) bool { return !s.tokenReplaced() }) && len(resent) < 2:
		f.cause = tokenOnly
	case main.Kind == logs.TokenLate && len(resent) > 1:
		f.cause = resending
		f.confidence = resending.confidence
		for _, s := range resent {
			f.add(s)
		}
	}
	if len(f.nodes) == 0 {
		f.addNode(main.node)
	}

	f.signs = slices.Concat(one(main), slices.DeleteFunc(slices.Clone(run), func(s *sign) bool { return s == main }))
	f.to = instants.Later(main.last, run[len(run)-1].last)
	l.weigh(f)
	f.severity, f.missing = stray, false
	return f
}

// tokenReplaced reports whether a sign is a part of a lost token after which the same nodes formed a ring, and worked on.
func (s *sign) tokenReplaced() bool {
	if s.Kind != logs.TokenLate && s.Kind != logs.TokenLost && s.Kind != logs.NewMembership {
		return false
	}
	n := s.node
	ring := n.first(s.At, s.At.Add(harmlessLoss), logs.NewMembership)
	if ring == nil || !ring.sameMembers() || !n.has(ring.At.Add(-harmlessLoss), ring.At, logs.TokenLost) {
		return false
	}
	members := n.first(ring.At, ring.At.Add(syncTakes), logs.Members)
	return members != nil && members.Int("count") > 1
}

// findAsides returns the faults that leave the cluster running.
func (l *Logs) findAsides() []*fault {
	faults := l.proven(asides)
	for _, f := range faults {
		f.severity = trifling
	}
	return faults
}

// unknownWarnings returns an incident for the last warning that is not understood, or none.
func (l *Logs) unknownWarnings() []*fault {
	lines := l.unknown.worthShowing(l.span.last)
	if len(lines) == 0 || !lines[0].alarming {
		return nil
	}

	f := newFault(unknownWarning, lines[0].At)
	f.add(&lines[0].sign)
	return []*fault{f}
}
