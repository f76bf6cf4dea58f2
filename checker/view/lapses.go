package view

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// A lapse is protection that is missing. It belongs to the headline in every state.
type lapse struct {
	text   string
	advice string // may be empty
}

// lapses returns what the reason of a headline does not say: the lapses of its status, and that messages reach nobody.
func lapses(r *checker.Report) (all []lapse) {
	if s := r.Standing; s != nil && s.Diagnosis != checker.DiagnosisSafe {
		told := s.Lapses
		if s.Diagnosis == checker.DiagnosisDisarmed && len(told) > 0 { // The first one is its reason.
			told = told[1:]
		}
		for _, text := range texts(told) {
			all = append(all, lapse{text: text})
		}
	}

	for k := range r.Findings {
		if f := &r.Findings[k]; aboutReceivers(f) && f.Acknowledged == "" {
			all = append(all, lapse{f.Title.String(), f.Advice})
		}
	}

	return all
}

func aboutReceivers(f *checker.Finding) bool {
	return f.Code == checker.CodeNoReceiver || f.Code == checker.CodeDeliveryFailed
}

// isLapse reports whether the headline names a problem as a lapse.
func (p problem) isLapse() bool {
	if p.Incident != nil {
		return p.Incident.Traits().Lapse && p.Incident.Kind != incident.KindHADisarmed && incident.Pressing(p.Instruction)
	}

	return aboutReceivers(p.Findings[0]) && p.Findings[0].Acknowledged == ""
}
