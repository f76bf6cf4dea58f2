package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A line costs far more tokens while another link between its nodes is down, and that can last for days. The model then runs
// without that link.

// A linkSet has a bit for the number of each link.
type linkSet uint16

func (s linkSet) has(link int) bool { return s>>link&1 != 0 }

// removedFrom returns a cluster without these links.
func (s linkSet) removedFrom(c model.Cluster) model.Cluster {
	c.Links = slices.DeleteFunc(slices.Clone(c.Links), func(l model.Link) bool { return s.has(l.Number) })

	return c
}

// downSince returns when the dead paths of these links last carried a packet, or zero. All agents find about the same time.
func (s linkSet) downSince(in Input) (since time.Time) {
	for _, p := range in.Down {
		series := in.Record.Paths[p]
		if series == nil || !s.has(p.Link) {
			continue
		}

		for v := range series.Between(series.First(), series.Next()) {
			if at := in.Record.Start.Add(in.Record.At(v.Until)); v.State == trace.Arrived && at.After(since) {
				since = at
			}
		}
	}
	return since
}

// missingLinks returns the links that are down between two nodes whose other links lose or delay packets. These are never all
// links. One that is down only between other nodes still helps the line.
func (s *Analyzer) missingLinks(in Input) (missing linkSet) {
	var down linkSet
	for _, p := range in.Down {
		down |= 1 << p.Link
	}
	if down == 0 {
		return 0
	}

	loss := measureLoss(s.counter(in), down.removedFrom(in.Running))

	troubled := map[[2]uint32]bool{}
	for _, p := range slices.Concat(loss.shape.worstPaths(), s.interruptions.paths()) {
		if !down.has(p.Link) {
			troubled[endsOf(p)] = true
		}
	}

	for _, p := range in.Down {
		if troubled[endsOf(p)] {
			missing |= 1 << p.Link
		}
	}
	return missing
}

func endsOf(p trace.Path) [2]uint32 { return [2]uint32{min(p.From, p.To), max(p.From, p.To)} }
