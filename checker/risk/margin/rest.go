package margin

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// While the network loses nothing and its delays stay the same, all free rings do the same thing at different phases. So most
// of them can rest: their own time stands still. They all run again before the first packet that is lost or late, with phases
// that are as random as before.
const (
	// Of restShare free rings one runs, and they change places after restFor.
	restShare = 4
	restFor   = time.Second

	// restAfter is how long the trace must have been steady. By then the rings have recovered from any trouble.
	restAfter = time.Minute
	// steadyWithin is how much the delay of a steady path may vary.
	steadyWithin = 2 * time.Millisecond
)

// AllowRest saves CPU time in a small cluster: while the trace shows no loss and no change of delay, the free rings take turns.
func (l *Live) AllowRest() { l.mayRest = true }

// steady reports whether the free rings can rest up to the slot known.
func (l *Live) steady(t *trace.Trace, known int, in *Input) bool {
	troubled := in.Cut || len(l.dead) > 0 || len(in.Silent) > 0
	if !l.mayRest || troubled || len(l.free.rings) < 2*restShare {
		return false
	}

	from := t.SlotOf(max(l.free.at-restAfter, 0))
	for _, p := range l.free.cluster.Paths() {
		if s := t.Paths[p]; s == nil || !steadyBetween(s, from, known) {
			return false
		}
	}
	return true
}

// steadyBetween reports whether a path has lost nothing between two slots, and kept its delay.
func steadyBetween(s *trace.Series, from, until int) bool {
	var first time.Duration
	seen := false

	for run := range s.Between(from, until) {
		switch {
		case run.State == trace.Lost:
			return false
		case run.State != trace.Arrived:
		case !seen:
			first = run.Delay
			seen = true
		case (run.Delay - first).Abs() > steadyWithin:
			return false
		}
	}
	return seen
}

// rest lets the free ring with index i pass the time up to an instant of the trace without running, if it is its turn. It
// reports whether it did.
func (l *Live) rest(i int, until time.Duration) bool {
	r := l.free.rings[i]
	runs := (i+int(until/restFor))%restShare == 0
	if !l.resting || runs || !r.counts() || !r.Together() {
		return false
	}

	r.begin = until - r.Now()
	return true
}
