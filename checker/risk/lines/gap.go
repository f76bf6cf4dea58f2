package lines

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// The first gap of a line can cost the token, long before gaps are known to recur. This file finds its mitigation.

// Gap is a time in which some paths carried nothing.
type Gap struct {
	Paths  []trace.Path
	Length time.Duration
}

// triedGap is the result of a search.
type triedGap struct {
	Gap
	remedy
}

// A gap that costs the token in none of gapTrials is not understood, and gets no mitigation.
const gapTrials = 50

// mitigationForGap returns the mitigation of the newest gap, or nil.
func (s *Analyzer) mitigationForGap(in Input, sim simulator) *incident.Mitigation {
	if in.Gap.Length == 0 {
		return nil
	}
	if s.gap != nil && s.gap.Length == in.Gap.Length && slices.Equal(s.gap.Paths, in.Gap.Paths) && s.gap.answers(in) {
		return s.gap.mitigation
	}
	s.gap = &triedGap{Gap: in.Gap, file: in.File, agreed: in.Agreed}

	// The agents keep this mitigation when the gaps recur, so it needs the reserve of one for dropouts.
	x := in.Gap.interruption(in.Record)
	x.admitted = in.Gap.Length > onset.LongestInterruption(in.Running.Timeouts.Token)
	x.addTrials(gapTrials, sim, in.Record.Slot, rand.New(rand.NewPCG(1, 2)))

	if x.losses > 0 {
		s.gap.remedy = faultProfile{interruptions: []*interruption{x}, slot: in.Record.Slot}.search(in, sim)
	}
	return s.gap.mitigation
}

// gap returns an interruption as an incident would have it.
func (x *interruption) gap(t *trace.Trace) Gap {
	g := Gap{Length: t.At(x.until - x.from)}
	for _, h := range x.hits {
		if !slices.Contains(g.Paths, h.path) {
			g.Paths = append(g.Paths, h.path)
		}
	}
	return g
}

// interruption returns the gap as a record would have it.
func (g Gap) interruption(t *trace.Trace) *interruption {
	x := &interruption{until: t.SlotOf(g.Length)}
	for _, path := range slices.SortedFunc(slices.Values(g.Paths), trace.Path.Compare) {
		x.hits = append(x.hits, hit{trace.Stretch{Until: x.until, State: trace.Lost}, path})
	}
	return x
}
