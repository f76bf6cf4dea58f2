package view

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A slow fault shows on each of its paths only now and then, and one that Corosync tolerates fails no link. So the map takes
// its place and its figure from its incident, as the headline does.

// readSlowFaults marks all paths of the slow faults as failing, and those of a line that has no incident yet.
func (s *linkStates) readSlowFaults() {
	for a := range s.Nodes {
		for b := range a {
			for l := range s.Links {
				p, line := pair{a, b}, s.Path(a, b, l).Line
				if s.at(p, l) == works && (s.slowFaultOf(p, l) != nil || line != nil && showsFault(line, s.r.At)) {
					s.set(p, l, failing)
				}
			}
		}
	}
}

// slowFaultOf returns the slow fault of a path, or nil.
func (s *linkStates) slowFaultOf(p pair, l int) *checker.Incident {
	path := incident.PathOf(s.Nodes[p.a].ID, s.Nodes[p.b].ID, s.Links[l])
	if k := slices.IndexFunc(s.slow, func(i *checker.Incident) bool { return IncludesPath(i, path) }); k >= 0 {
		return s.slow[k]
	}

	return nil
}

// slowState returns what the slow fault of some paths does to packets. It returns "" if there is none, or it has no figure.
func (s *linkStates) slowState(pairs []pair, l int) string {
	for _, p := range pairs {
		if i := s.slowFaultOf(p, l); i != nil {
			return Figure(i)
		}
	}

	return ""
}

// Figure returns the figure of a slow fault as a predicate, or "".
func Figure(i *checker.Incident) string {
	figure := i.Figure

	switch spells := figure.Interruptions; {
	case i.Queue.OnlyJitters() && figure.Loss.Lost > 0:
		return "has jitter and " + format.Loss(figure.Loss.Ratio()) + " packet loss"
	case i.Queue.OnlyJitters() && figure.Wait > 0:
		return format.Textf("has jitter of up to %s", format.RoundWait(figure.Wait)).String()
	case i.Queue.Full():
		return format.Textf("delays packets by %s", format.RoundWait(figure.Wait)).String()
	case figure.Loss.Lost > 0:
		return "has " + format.Loss(figure.Loss.Ratio()) + " packet loss"
	case spells.LongestDelay > spells.LongestGap:
		return "delays packets by up to " + format.Round(spells.LongestDelay.Duration())
	case spells.LongestGap > 0:
		return "has interruptions of up to " + format.Round(spells.LongestGap.Duration())
	case incident.HeldUp(i):
		return "delays packets by up to " + format.Round(i.Verdict.Largest.Duration())
	case i.Verdict.Kind == policy.Gap && i.Verdict.Largest > 0:
		return "has interruptions of up to " + format.Round(i.Verdict.Largest.Duration())
	}

	return ""
}
