package writes

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file runs the model on the present periods of a link.

const (
	// Window is how much of the record counts. A loss that has lasted for half of it is taken to go on.
	Window = 20 * time.Second

	// The model runs with that much more loss. Without it, it would pass lines on which real daemons came close to a fence.
	stress = 1.1

	// A link needs no model while no path is troubled for more than leastTrouble of the time. Beside the worst path, one
	// with less than a share soundBelow of its trouble is sound.
	leastTrouble = 0.01
	soundBelow   = 0.25
)

// A sample is the present of one link.
type sample struct {
	*model.Sample
	cluster model.Cluster // It has only that link.

	// bad are its troubled paths, and loss is their mean one.
	bad  []trace.Path
	loss float64

	// trouble is the sum of that of all paths.
	trouble float64
}

// sampleOf leaves out the paths that are down, because they do not count as bad ones.
func sampleOf(c model.Cluster, link int, from model.Source) *sample {
	s := &sample{cluster: alone(c, link)}
	paths := slices.DeleteFunc(s.cluster.Paths(), func(p trace.Path) bool {
		return from.Periods.Course(period.PathOf(p.From, p.To, p.Link)).DownFor() > from.Token
	})
	s.Sample = from.Present(paths, Window, Window/2)

	var worst float64
	paths = slices.DeleteFunc(paths, func(p trace.Path) bool { return s.Path(p) == nil })
	for _, p := range paths {
		s.trouble, worst = s.trouble+s.Path(p).Trouble, max(worst, s.Path(p).Trouble)
	}
	for _, p := range paths {
		if worst >= leastTrouble && s.Path(p).Trouble >= soundBelow*worst {
			s.bad = append(s.bad, p)
			s.loss += (s.Path(p).Loss - s.loss) / float64(len(s.bad))
		}
	}

	return s
}

// answer runs the model. The link is too bad from a pause of border on.
func (s *sample) answer(border time.Duration) Link {
	answer := Link{Number: s.cluster.Links[0].Number}
	if len(s.bad) == 0 {
		return answer
	}

	answer.Pause = pause(s.cluster, s.loss, func(rng *rand.Rand) totem.Network {
		network := s.Network(s.cluster, time.Duration(rng.Int64N(int64(Window))), rng)
		network.Stress = stress

		return network
	})
	for _, path := range s.bad {
		if answer.Pause >= border {
			answer.TooBad = withPair(answer.TooBad, path)
		}
	}

	return answer
}

// withPair adds a path from its lower node, unless it is there.
func withPair(pairs []trace.Path, p trace.Path) []trace.Path {
	if p.From, p.To = min(p.From, p.To), max(p.From, p.To); slices.Contains(pairs, p) {
		return pairs
	}

	return append(pairs, p)
}

// Recorded returns the answer for a link at the end of a record.
func Recorded(c model.Cluster, link int, from model.Source) Link {
	return sampleOf(c, link, from).answer(Border)
}
