package checker

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// RiseText words the round trips of a rise beside the usual ones: "8 ms to 140 ms, usually 8 ms".
type RiseText policy.Rise

func (r RiseText) String() string {
	round := func(s Seconds) string { return format.Time(format.RoundWait(s)) }

	figure := round(r.Trips.Mean)
	if r.Jitters {
		figure = round(r.Trips.Shortest) + " to " + round(r.Trips.Shortest+r.Trips.Spread)
	}

	return fmt.Sprintf("%s, usually %s", figure, UsualText(r))
}

// UsualText words the usual round trip of a rise.
type UsualText policy.Rise

func (r UsualText) String() string {
	if r.Usual.Mean.Duration().Milliseconds() < 1 {
		return "under 1 ms"
	}

	return format.Time(format.RoundWait(r.Usual.Mean))
}

// Rises returns the raised paths of this node for its peers. For each link, one has the unusual paths and one the others.
func (r *Report) Rises() (all []mesh.Rise) {
	for i := range r.Paths {
		p := &r.Paths[i]
		if !p.Rise.Raised {
			continue
		}

		is, usual := p.Rise.Trips, p.Rise.Usual
		own := mesh.Rise{
			Link: p.Link, Nodes: []uint32{p.Peer.ID}, Age: r.At.Sub(p.Rise.Since), GrownFor: p.Rise.GrownFor.Duration(),
			Unusual: p.Rise.Unusual, Jitters: p.Rise.Jitters, Growing: p.Rise.Growing, Lasting: p.Rise.Lasting,
			Mean: is.Mean.Duration(), Spread: is.Spread.Duration(), Shortest: is.Shortest.Duration(),
			UsualMean: usual.Mean.Duration(), UsualSpread: usual.Spread.Duration(),
		}

		k := slices.IndexFunc(all, func(o mesh.Rise) bool { return o.Link == own.Link && o.Unusual == own.Unusual })
		if k < 0 {
			all = append(all, own)
			continue
		}

		other := all[k]
		if own.Mean+own.Spread > other.Mean+other.Spread {
			all[k] = own
		}
		all[k].Nodes = append(other.Nodes, p.Peer.ID)
		all[k].Growing, all[k].GrownFor = own.Growing || other.Growing, max(own.GrownFor, other.GrownFor)
	}

	return all
}
