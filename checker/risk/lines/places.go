package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A busy host may stall a little while the line between the sites loses packets, or has gaps. No single place has both faults,
// so this file chooses the one that people are told about.

// placedInterruptions sums up some interruptions, and has the paths on which they recur.
type placedInterruptions struct {
	incident.Interruptions
	paths []trace.Path
}

// describeByPlace returns the line that matters most. If that leaves another place out, it also returns the line of both.
func (s *Analyzer) describeByPlace(in Input, loss steadyLoss, p parts) (leading, whole *incident.PersistentFault) {
	if p.interruptions == nil {
		return s.describe(in, loss, placedInterruptions{}, p), nil
	}

	all := placedInterruptions{s.interruptions.summary(), s.interruptions.paths()}
	costly, elsewhere := s.interruptions.costlyBeyond(all.paths)
	if elsewhere {
		all.paths = slices.Concat(all.paths, costly.paths)
	} else {
		costly = all
	}

	whole = s.describe(in, loss, all, p)
	s.interruptionsLead = p.interruptionsLead(s.interruptionsLead)

	switch lossy := loss.shape.worstPaths(); {
	case s.interruptionsLead && exceeds(lossy, costly.paths) && exceeds(costly.paths, lossy):
		return s.describe(in, steadyLoss{}, costly, parts{interruptions: p.interruptions}), whole
	case !s.interruptionsLead && exceeds(costly.paths, lossy) && (exceeds(lossy, costly.paths) || loss.showsOnAllPaths()):
		return s.describe(in, loss, placedInterruptions{}, parts{loss: p.loss}), whole
	case elsewhere:
		return s.describe(in, loss, costly, p), whole
	}
	return whole, nil
}

// costlyBeyond returns the interruptions that cost tokens, if they recur between nodes that the paths of the frequent ones lack.
func (s *interruptions) costlyBeyond(frequent []trace.Path) (placedInterruptions, bool) {
	costly := interruptions{slot: s.slot, now: s.now}
	for _, x := range slices.Concat(s.past.costly, s.all) {
		if x.costly() {
			costly.all = append(costly.all, x.core(s.slot))
		}
	}

	if paths := costly.pathsWith(pair); exceeds(paths, frequent) {
		return placedInterruptions{costly.summary(), paths}, true
	}
	return placedInterruptions{}, false
}

// core returns an interruption with only its deep hits. The others may be those of a harmless interruption at the same time.
func (x *interruption) core(slot time.Duration) *interruption {
	core, depth := &interruption{from: x.from, until: x.until, admitted: x.admitted}, x.depth(slot)
	for _, h := range x.hits {
		if 2*h.depth(slot) > depth {
			core.hits = append(core.hits, h)
		}
	}
	return core
}

// exceeds reports whether some paths have a pair of nodes that others lack.
func exceeds(paths, others []trace.Path) bool {
	has := map[[2]uint32]bool{}
	for _, p := range others {
		has[endsOf(p)] = true
	}

	return slices.ContainsFunc(paths, func(p trace.Path) bool { return !has[endsOf(p)] })
}

// showsOnAllPaths reports whether enough packets were lost that chance has left no path of the loss out.
func (l steadyLoss) showsOnAllPaths() bool {
	return l.known() && int(l.count.Lost) >= leastLost*len(l.shape.worstPaths())
}

// interruptionsLead reports whether the interruptions matter more than the loss. The answer stays as it was while both are harmless, or
// cost about the same.
func (p parts) interruptionsLead(before bool) bool {
	const clearly = 2

	loss, interruptions := p.loss.perHour(), p.interruptions.perHour()
	if max(loss, interruptions) < clearly*min(loss, interruptions) || clearly*max(loss, interruptions) < onset.Weekly {
		return before
	}
	return interruptions > loss
}
