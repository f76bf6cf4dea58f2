package lines

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// MitigationOf returns the last mitigation that the agents of a cluster would have shown during a record, or nil. The fault may have ended
// before the record does, so it is analyzed as it grew. rest is as in Input.
//
// If it finds none after a limit has shortened the search, it returns whatif.Unfinished.
func MitigationOf(record *trace.Trace, c whatif.Cluster, rest func() bool) *incident.Mitigation {
	const (
		maxAnalyses, leastApart = 20, 30 * time.Second

		mostReading = 16_000_000 // in the unit of readingCost, for all analyses
		mostWork    = 80_000_000 // in the unit of totem.Ring.Work
	)

	first, next := record.Span()
	usual := max(record.SlotOf(leastApart), (next-first)/maxAnalyses, 1)
	if tooLossyThroughout(record, c.Cluster, usual) {
		return nil
	}

	analyses := min(maxAnalyses, mostReading/max(readingCost(record), 1))
	if analyses == 0 {
		return whatif.Unfinished
	}
	step := max(usual, (next-first)/analyses)

	c.Budget = &model.Budget{Limit: mostWork, Rest: rest}
	mitigation := lastMitigation(record, c, step, func() bool { return !c.Budget.Spent() && rest() })
	if mitigation == nil && (step > usual || c.Budget.Spent()) {
		return whatif.Unfinished
	}

	return mitigation
}

// tooLossyThroughout reports whether one path loses far more than tooMuchLoss in every step of a record. The agents seek no
// mitigation for that, unless the packets are dropped by a full queue.
func tooLossyThroughout(record *trace.Trace, c model.Cluster, step int) (found bool) {
	first, next := record.Span()

	for path, s := range record.Paths {
		if _, slowest := delayRange(s, first, next); slowest >= c.Timeouts.Token/fullShare/2 {
			return false
		}

		throughout := !found && c.PathNumber(path) >= 0
		for from := first; throughout && from < next; from += step {
			single := 0
			for v := range s.Between(from, from+step) {
				if v.State == trace.Lost && v.Len() < gapRun {
					single += v.Len()
				}
			}
			throughout = float64(single) > 2*tooMuchLoss*float64(min(step, next-from))
		}
		found = found || throughout
	}

	return found
}

// readingCost estimates the work for reading a record once. The periods of a path that keeps changing are read second by second,
// and then searched for changes.
func readingCost(record *trace.Trace) (cost int) {
	const search = 3000

	for _, s := range record.Paths {
		cost += s.Runs() + min(int(record.At(s.Next()-s.First())/time.Second)+search, 4*s.Runs())
	}

	return cost
}

// lastMitigation analyzes a record after every step of some slots.
func lastMitigation(record *trace.Trace, c whatif.Cluster, step int, rest func() bool) (mitigation *incident.Mitigation) {
	first, next := record.Span()

	in := Input{
		Running: c.Cluster,
		Written: func() (whatif.Cluster, error) { return c, nil },
		Rest:    rest,
	}

	record = record.Cut(0, next) // The cuts below can then share its samples.

	var s Analyzer
	var tracker period.Tracker
	for until := next - (next-first-1)/step*step; until <= next && rest(); until += step {
		in.Record = record.Cut(0, until)
		in.Now = record.Start.Add(record.At(until))
		in.Periods = tracker.Step(in.Now, record, until)

		switch found := s.Analyze(in); {
		case c.Budget.Spent(): // Trials that were left out would count as passed.
		case found.Line.CausesTokenTimeouts() && found.Mitigation != nil:
			mitigation, in.Agreed, in.Gap = found.Mitigation, found.Mitigation.Step, Gap{}
		case found.GapMitigation != nil: // The agents keep the mitigation of a first gap.
			in.Agreed = found.GapMitigation.Step
		case mitigation == nil && len(s.interruptions.all) > 0:
			in.Gap = s.interruptions.all[len(s.interruptions.all)-1].gap(record)
		}

		// The loss is the only fault, and has its mitigation. A more exact rate would not change that.
		if mitigation != nil && s.curve != nil && len(s.interruptions.all) == 0 {
			s.curve.rounds = math.MaxInt
		}
	}

	return mitigation
}
