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

// placedSpells sums up some spells, and has the paths on which they recur.
type placedSpells struct {
	incident.Spells
	paths []trace.Path
}

// describeByPlace returns the line that matters most. If that leaves another place out, it also returns the line of both.
func (s *Surveyor) describeByPlace(in Input, loss steadyLoss, p parts) (leading, whole *incident.Line) {
	if p.spells == nil {
		return s.describe(in, loss, placedSpells{}, p), nil
	}

	all := placedSpells{s.spells.summary(), s.spells.paths()}
	costly, elsewhere := s.spells.costlyBeyond(all.paths)
	if elsewhere {
		all.paths = slices.Concat(all.paths, costly.paths)
	} else {
		costly = all
	}

	whole = s.describe(in, loss, all, p)
	s.spellsLead = p.spellsLead(s.spellsLead)

	switch lossy := loss.shape.worstPaths(); {
	case s.spellsLead && exceeds(lossy, costly.paths) && exceeds(costly.paths, lossy):
		return s.describe(in, steadyLoss{}, costly, parts{spells: p.spells}), whole
	case !s.spellsLead && exceeds(costly.paths, lossy) && (exceeds(lossy, costly.paths) || loss.showsOnAllPaths()):
		return s.describe(in, loss, placedSpells{}, parts{loss: p.loss}), whole
	case elsewhere:
		return s.describe(in, loss, costly, p), whole
	}
	return whole, nil
}

// costlyBeyond returns the spells that cost tokens, if they recur between nodes that the paths of the frequent ones lack.
func (s *spells) costlyBeyond(frequent []trace.Path) (placedSpells, bool) {
	costly := spells{slot: s.slot, now: s.now}
	for _, x := range slices.Concat(s.past.costly, s.all) {
		if x.costly() {
			costly.all = append(costly.all, x.core(s.slot))
		}
	}

	if paths := costly.pathsWith(pair); exceeds(paths, frequent) {
		return placedSpells{costly.summary(), paths}, true
	}
	return placedSpells{}, false
}

// core returns a spell with only its deep hits. The others may be those of a harmless spell at the same time.
func (x *spell) core(slot time.Duration) *spell {
	core, depth := &spell{from: x.from, until: x.until, admitted: x.admitted}, x.depth(slot)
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

// spellsLead reports whether the spells matter more than the loss. The answer stays as it was while both are harmless, or
// cost about the same.
func (p parts) spellsLead(before bool) bool {
	const clearly = 2

	loss, spells := p.loss.perHour(), p.spells.perHour()
	if max(loss, spells) < clearly*min(loss, spells) || clearly*max(loss, spells) < onset.Weekly {
		return before
	}
	return spells > loss
}
