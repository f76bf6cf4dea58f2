package view

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// A Lapse is protection that is missing. It belongs to the headline in every state.
type Lapse struct {
	Text   string
	Advice string // may be empty
}

// lapses returns what the reason of a headline does not say: that HA or an agent is off, or that messages reach nobody.
func lapses(r *checker.Report) (all []Lapse) {
	if s := r.Standing; s != nil && s.Diagnosis != checker.DiagnosisSafe {
		told := s.Lapses
		if s.Diagnosis == checker.DiagnosisDisarmed && len(told) > 0 { // The first one is its reason.
			told = told[1:]
		}
		for _, text := range texts(told) {
			all = append(all, Lapse{Text: text})
		}
	}

	for k := range r.Findings {
		if f := &r.Findings[k]; aboutReceivers(f) && f.Acknowledged == "" {
			all = append(all, Lapse{f.Title.String(), f.Advice})
		}
	}

	return all
}

func aboutReceivers(f *checker.Finding) bool {
	return f.Code == checker.CodeNoReceiver || f.Code == checker.CodeDeliveryFailed
}

// isLapse reports whether the headline names a problem as a lapse.
func (p Problem) isLapse() bool {
	if p.Incident != nil {
		return p.Incident.Kind == incident.KindAgentAway && incident.Pressing(p.Instruction)
	}

	return aboutReceivers(p.Findings[0]) && p.Findings[0].Acknowledged == ""
}
