package whatif

import (
	"cmp"
	"fmt"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// addPacketLoss rules out a good answer of plan and advise for the packet loss that check does not accept either: highLoss on
// the best link between two nodes, or hopelessLoss on any link. replay only compares settings, which change no packet loss.
func (j *judge) addPacketLoss(r *Report) error {
	c := r.Last().cluster
	if !j.Propose || r.Answer != Good && r.Answer != Unknown {
		return nil
	}

	assumed, err := j.Network.of(c)
	if err != nil {
		return err
	}

	var worst Loss
	for _, p := range c.Paths() {
		loss, best := j.roundTripLoss(assumed, p), 1.0
		for _, l := range c.Links {
			best = min(best, j.roundTripLoss(assumed, trace.Path{From: p.From, To: p.To, Link: l.Number}))
		}
		if (best >= highLoss || loss >= hopelessLoss) && loss > worst.Loss {
			worst = Loss{c.Name(p.From), c.Name(p.To), p.Link, loss}
		}
	}

	if worst.Loss > 0 {
		text := fmt.Sprintf("link %d has %s packet loss (round trip) between %s and %s", worst.Link, format.Percent(worst.Loss), worst.From, worst.To)
		r.addObstacle(Change, text, "repair the link that loses packets; Corosync tolerates this loss, but has less margin for the next fault")
	}

	return nil
}

// roundTripLoss returns the share of the round trips on a path that are lost, as recorded or else as assumed.
func (j *judge) roundTripLoss(assumed paths, there trace.Path) float64 {
	arrives := 1.0
	for _, p := range []trace.Path{there, {From: there.To, To: there.From, Link: there.Link}} {
		arrives *= 1 - cmp.Or(j.recordedLoss(p), assumed[p].Loss)
	}

	return 1 - arrives
}

// recordedLoss returns the packet loss of a path in the record. It is 0 without a record, or if the few losses may be chance.
func (j *judge) recordedLoss(p trace.Path) float64 {
	if j.record == nil || j.record.trace.Paths[p] == nil {
		return 0
	}

	known, lost := j.record.trace.Paths[p].Count(j.record.slots.From, j.record.slots.Until)
	if lost < minLost {
		return 0
	}

	return float64(lost) / float64(known)
}
