package checker

import (
	"encoding/json"
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
)

// UnmarshalJSON reads a status that any release has stored. It adds the fields that are missing, as that of an Incident does.
func (s *ClusterStatus) UnmarshalJSON(text []byte) error {
	type standing ClusterStatus // without this method
	if err := json.Unmarshal(text, (*standing)(s)); err != nil {
		return err
	}

	if s.Headline.IsZero() {
		s.Headline = s.Reason
	}
	if s.Diagnosis == "" && s.State == Safe {
		s.Diagnosis = DiagnosisSafe
	}

	return nil
}

// KnownLines returns the Lines. For a Report that a release before 0.8 has stored, it estimates them from the windows.
func (r *Report) KnownLines() []period.Line {
	if r.Lines != nil {
		return r.Lines
	}

	var lines []period.Line
	add := func(a, b uint32, link int, loss float64, probes uint64, over Seconds) {
		count := period.Count{Lost: uint64(math.Round(loss * float64(2*probes))), Sent: 2 * probes, Over: over}
		if count.Lost > 0 {
			lines = append(lines, period.Line{
				Link: link, Directions: []period.Direction{{From: a, To: b}, {From: b, To: a}},
				Condition: period.Lossy, From: r.At.Add(-over.Duration()), Loss: count,
			})
		}
	}
	for k := range r.Paths {
		for _, w := range r.Paths[k].Windows {
			if p := &r.Paths[k]; w.Length.Duration() == time.Minute && w.WorstGap.Duration() < time.Second {
				add(r.Node.ID, p.Peer.ID, p.Link, w.PacketLoss(), w.Received+w.Lost, w.Covered)
			}
		}
	}
	for _, row := range r.Mesh {
		if max(row.Gap, row.WorstGap).Duration() < time.Second {
			add(row.From.ID, row.To.ID, row.Link, Window{LossRatio: row.LossRatio}.PacketLoss(), 200, Seconds(10*time.Second))
		}
	}

	return lines
}
