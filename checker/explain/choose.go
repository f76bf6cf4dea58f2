package explain

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file decides which of several faults the answer is about.

// choose returns the main fault and an earlier one, from faults in the order of time. The earlier fault is the last one
// before the main one that has another cause and cost quorum or a node.
func choose(faults []*fault) (main, earlier *fault) {
	for _, f := range faults {
		if main == nil || f.outranks(main) {
			main = f
		}
	}
	for _, f := range faults {
		if f.severity >= serious && f.name != CauseUnknown && f.name != main.name && f.before(main) {
			earlier = f
		}
	}
	if main != nil && main.without != nil {
		earlier = main.without
	}
	return main, earlier
}

// rank is the severity, with what is planned below each loss that is not.
func (f *fault) rank() severity {
	switch {
	case f.severity == grave:
		return grave
	case f.name == CauseAdminShutdown || f.cause == reconfigured:
		return planned
	case f.missing && f.keptAway():
		return serious
	case f.missing, len(f.spells) > 0, f.cause == noQuorum:
		return max(f.severity, unplanned)
	}
	return f.severity
}

// keptAway reports whether a fault kept a node away for good, or in one piece for as long as HA's watchdog waits.
func (f *fault) keptAway() bool {
	switch {
	case !f.healed && !f.reconnected:
		return true
	case len(f.downs) > 0:
		return slices.ContainsFunc(f.downs, down.outlastsWatchdog)
	}
	return !f.momentary && f.to.Sub(f.from) >= proxmox.WatchdogTimeout
}

// missesMember reports whether a fault took a member out of the ring without notice.
func (l *Logs) missesMember(f *fault) bool {
	return f.costsQuorum() && slices.ContainsFunc(l.signs(f.from.Add(-clockNoise), f.to.Add(nearby/2), logs.LeaveMissing, logs.NewMembership), func(s *sign) bool {
		lost := s.IDs("failed")
		if !s.cleanLeave() {
			lost = append(lost, s.IDs("left")...)
		}
		return slices.ContainsFunc(lost, func(id uint32) bool { return slices.Contains(f.ids, id) })
	})
}

// outranks reports whether a fault matters more than one that began before it. The worst consequences count, and of
// resets the latest. Of other faults that are equally bad the later one counts, unless it may follow from the first.
func (f *fault) outranks(first *fault) bool {
	mayFollow := !first.before(f) && f.severity == first.severity && f.rank() != planned && first.rank() != planned

	switch {
	case f.rank() != first.rank() && !mayFollow:
		return f.rank() > first.rank()
	case !f.lastReset().IsZero():
		return f.lastReset().After(first.lastReset()) && !f.stopsWhileCutOff(first)
	case !first.lastReset().IsZero():
		return f.from.Sub(first.to) > 2*quietPeriod
	case f.name == CauseUnknown && first.name != CauseUnknown:
		return f.from.Sub(first.over()) > 2*quietPeriod
	}
	return first.before(f) || first.name == CauseUnknown && f.name != CauseUnknown
}

// stopsWhileCutOff reports whether a fault is the sudden stop of a node that a cut had fenced, and still kept from the
// others. People switch such a node off, so the cut remains the story.
func (f *fault) stopsWhileCutOff(o *fault) bool {
	fenced := func(e end) bool { return slices.Contains(f.nodes, e.node) && f.from.Sub(e.At) < time.Hour }
	return f.cause == freeze && o.cause == cut && f.from.Before(o.period().last) && slices.ContainsFunc(o.ends, fenced)
}

// before reports whether a fault was over when another began.
func (f *fault) before(o *fault) bool {
	const calm = 20 * time.Second
	return o.from.Sub(f.over()) > calm || o.from.Sub(f.to) > 2*quietPeriod
}

// ledTo reports whether a later fault came only because of this one: the vote of the quorum device was missing, or a
// node was away while the configuration changed.
func (f *fault) ledTo(later *fault) bool {
	return later.without == f || later.name == CauseConfigVersion && slices.ContainsFunc(later.nodes, f.concerns)
}
