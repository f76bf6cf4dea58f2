package metrics

import "github.com/quorumwatch/quorumwatch/checker"

// standing sends the state of the standing, and the next failures.
func (s *sender) standing() {
	present := s.r.Standing
	if present == nil {
		return
	}

	for state := checker.SafetyUnknown; state <= checker.NotSafe; state++ {
		s.bool(standing, state == present.State, state.String())
	}

	for i := range present.Next {
		f := &present.Next[i]
		s.bool(costsMore, f.Worse, string(f.Kind), f.Name)
		if f.Now.MayFail != checker.Unknown {
			s.bool(mayFail, f.Now.MayFail == checker.Yes, string(f.Kind), f.Name)
		}
	}
}
