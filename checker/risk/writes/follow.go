package writes

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Answer has the links of a cluster at one time.
type Answer struct {
	At    time.Time
	Links []Link

	// Mode says how knet uses these links. Each Link is judged as if it carried the ring alone.
	Mode totem.LinkMode
}

// Follower answers again and again for a growing record. It runs the model only if a link has changed. The zero value is
// ready to use.
type Follower struct {
	cluster model.Cluster
	known   map[int]known
}

// known is the last result of the model for a link.
type known struct {
	Link
	at      time.Time
	trouble float64
}

const (
	// A result holds for holdsFor, unless the trouble of its link changes by more than the share changeBy and by more
	// than leastChange for each node. Smaller changes are chance. Less trouble cannot make a link too bad, nor more make it bearable.
	holdsFor    = 30 * time.Second
	changeBy    = 0.2
	leastChange = 0.01
)

// Step returns the answer for the end of a record.
func (f *Follower) Step(now time.Time, c model.Cluster, from model.Source) *Answer {
	sameSettings := c.Timeouts == f.cluster.Timeouts && slices.Equal(c.Links, f.cluster.Links) && c.SmallPackets == f.cluster.SmallPackets
	if !sameSettings || len(c.Nodes) != len(f.cluster.Nodes) || f.known == nil {
		f.cluster, f.known = c, map[int]known{}
	}

	answer := &Answer{At: now, Mode: c.Mode}
	for _, link := range c.Links {
		s, last := sampleOf(c, link.Number, from), f.known[link.Number]

		towardsBorder := s.trouble - last.trouble
		if len(last.TooBad) > 0 {
			towardsBorder = -towardsBorder
		}

		changed := towardsBorder > max(changeBy*last.trouble, leastChange*float64(len(c.Nodes)))
		if changed || now.Sub(last.at) >= holdsFor || len(s.bad) == 0 {
			border := Border
			if len(last.TooBad) > 0 {
				border = Cleared
			}

			last = known{s.answer(border), now, s.trouble}
			f.known[link.Number] = last
		}

		answer.Links = append(answer.Links, last.Link)
	}

	return answer
}
