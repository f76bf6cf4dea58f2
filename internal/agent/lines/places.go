package lines

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A busy host may stall a little while the line between the sites loses packets. No single place has both faults, so this file
// chooses the one that people are told about.

// apart reports whether the loss and the spells each have a pair of nodes that the other lacks.
func apart(loss, spells []trace.Path) bool {
	exceeds := func(a, b []trace.Path) bool {
		has := map[[2]uint32]bool{}
		for _, p := range b {
			has[endsOf(p)] = true
		}
		return slices.ContainsFunc(a, func(p trace.Path) bool { return !has[endsOf(p)] })
	}

	return exceeds(loss, spells) && exceeds(spells, loss)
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

// describeLeading returns the line of the part that matters more, or nil.
func (s *Surveyor) describeLeading(in Input, loss steadyLoss, p parts) *incident.Line {
	if s.spellsLead {
		return s.describe(in, steadyLoss{}, parts{spells: p.spells})
	}
	return s.describe(in, loss, parts{loss: p.loss})
}
