package metrics

import "github.com/quorumwatch/quorumwatch/checker"

// standing sends the state of the standing, the next failures and their reserves.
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

	for i := range present.Reserves {
		s.reserve(&present.Reserves[i])
	}
}

func (s *sender) reserve(r *checker.Reserve) {
	kind := string(r.Kind)

	s.tri(reserveHolds, r.Holds, kind, r.Name)
	if r.Needed > 0 {
		s.gauge(reserveNeeded, float64(r.Needed), kind, r.Name)
		s.gauge(reserveLeft, float64(r.Available), kind, r.Name)
	}
	if r.FromReplica > 0 {
		s.gauge(reserveAge, max(s.r.At.Sub(r.OldestReplica).Seconds(), 0), kind, r.Name)
	}
}
