package lines

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// CureOf returns the last cure that the agents of a cluster would have shown during a record, or nil. The fault may have ended
// before the record does, so it is surveyed as it grew.
func CureOf(record *trace.Trace, c whatif.Cluster) (cure *incident.Mitigation) {
	const maxSurveys, leastApart = 20, 30 * time.Second

	first, next := record.Span()
	step := max(record.SlotOf(leastApart), (next-first)/maxSurveys, 1)

	in := Input{
		Running: c.Cluster,
		Written: func() (whatif.Cluster, error) { return c, nil },
		Rest:    func() bool { return true },
	}

	var s Surveyor
	for until := next - (next-first-1)/step*step; until <= next; until += step {
		in.Record = record.Cut(0, until)
		in.Now = record.Start.Add(record.At(until))

		if survey := s.Survey(in); survey.Line.Hurts() && survey.Cure != nil {
			cure, in.Agreed = survey.Cure, survey.Cure.Step
		}
	}

	return cure
}
