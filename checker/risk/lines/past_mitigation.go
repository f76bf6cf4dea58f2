package lines

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// MitigationOf returns the last mitigation that the agents of a cluster would have shown during a record, or nil. The fault may have ended
// before the record does, so it is analyzed as it grew. rest is as in Input.
func MitigationOf(record *trace.Trace, c whatif.Cluster, rest func() bool) (mitigation *incident.Mitigation) {
	const maxAnalyses, leastApart = 20, 30 * time.Second

	first, next := record.Span()
	step := max(record.SlotOf(leastApart), (next-first)/maxAnalyses, 1)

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
		case found.Line.CausesTokenTimeouts() && found.Mitigation != nil:
			mitigation, in.Agreed, in.Gap = found.Mitigation, found.Mitigation.Step, Gap{}
		case found.GapMitigation != nil: // The agents keep the mitigation of a first gap.
			in.Agreed = found.GapMitigation.Step
		case mitigation == nil && len(s.interruptions.all) > 0:
			in.Gap = s.interruptions.all[len(s.interruptions.all)-1].gap(record)
		}
	}

	return mitigation
}
