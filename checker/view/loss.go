package view

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Loss is the share of the packets that are lost, in every view. Agents count probes, and a probe and its answer are two packets.

// PacketLoss returns the share of its packets that a path has lost in a window.
func PacketLoss(w checker.Window) float64 {
	if stats.OneWay(w.LostForward, w.LostBackward) {
		return w.LossRatio
	}
	return lossBothWays(w.LossRatio, w.WorstGap.Duration(), w.Covered.Duration())
}

// The loss in a bulletin covers this time, and usually that many probes.
const (
	reportedOver   = 10 * time.Second
	reportedProbes = 200
)

// reportedLoss is PacketLoss for the path of another node. A bulletin has no directions.
func reportedLoss(row *checker.MeshRow) float64 {
	return lossBothWays(row.LossRatio, max(row.Gap, row.WorstGap).Duration(), reportedOver)
}

// lossBothWays turns a share of the probes of some time into that of the packets. An outage takes all of both.
func lossBothWays(probes float64, worstGap, over time.Duration) float64 {
	var outage float64
	if worstGap >= time.Second {
		outage = min(probes, float64(worstGap)/float64(max(over, 1)))
	}

	return 1 - math.Sqrt(max(0, (1-outage)*(1-probes)))
}

// figureOf returns the numbers of an incident. An agent of 0.6 reports only its measurements.
func figureOf(i *checker.Incident) incident.Figure {
	if !i.Figure.At.IsZero() {
		return i.Figure
	}

	figure := incident.Figure{Wait: i.Queue.Wait, Loss: i.Probes}
	if i.Line != nil {
		figure.Interruptions = i.Line.Interruptions
		if i.Probes.Lost == 0 {
			figure.Loss = i.Line.Loss
		}
	}
	return figure
}

// setLoss gives a path the share that it has lost of some probes in some time. The count of a slow fault rests on far more packets.
// So a path of one shows that figure, as the headline does, unless its own clearly differs.
func (p *Path) setLoss(slow []*checker.Incident, share float64, probes uint64, over time.Duration) {
	p.Loss, p.LossOver = share, over

	for _, i := range slow {
		if count := figureOf(i).Loss; count.Lost > 0 && IncludesPath(i, incident.PathOf(p.From.ID, p.To.ID, p.Link)) && count.Fits(share, probes) {
			p.Loss, p.LossOver = count.Ratio(), 0
			return
		}
	}
}
