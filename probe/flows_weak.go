package probe

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// A bad cable in a bond loses a few percent of its packets. That costs Corosync its token, but the last probes of a flow are
// too few to show it. This file compares the flows with the path's own probes, for up to an hour.

// weakFlows finds flows that lose a little while the path's own flow loses far less.
type weakFlows struct {
	tried  [Flows]int // These probes were answered or missed.
	misses []flowMiss // The oldest is first.
	found  stats.FlowLoss
}

// A flowMiss is a lost probe of a flow, with the counts at that time.
type flowMiss struct {
	at    time.Time
	flow  int
	seq   uint32
	tried [Flows]int
	own   probeCount
}

type probeCount struct{ lost, sent float64 }

func (c probeCount) ratio() float64 { return c.lost / max(c.sent, 1) }

// likelihood is the logarithm of the likelihood of the losses, apart from a constant.
func (c probeCount) likelihood() float64 {
	if c.lost <= 0 {
		return 0
	}
	return c.lost * math.Log(c.ratio())
}

const (
	keptMisses = 48
	missesFor  = time.Hour

	// A miss counts when no late answer has come for answeredWithin.
	answeredWithin = 3 * time.Second

	// Weak flows lose weakerBy times as much as the path's own. That must explain the counts better by weakEvidence, which
	// is the logarithm of a likelihood ratio.
	weakerBy     = 8
	weakEvidence = 18

	// They have recovered when they should have lost recoveredBy more probes.
	recoveredBy = 15
)

// miss records a lost probe of a flow. own counts the path's own probes.
func (w *weakFlows) miss(now time.Time, flow int, seq uint32, own probeCount) {
	w.misses = append(w.misses, flowMiss{now, flow, seq, w.tried, own})
	w.misses = slices.Delete(w.misses, 0, max(0, len(w.misses)-keptMisses))
	w.tried[flow]++
}

// answeredLate takes a miss back.
func (w *weakFlows) answeredLate(seq uint32) {
	w.misses = slices.DeleteFunc(w.misses, func(m flowMiss) bool { return m.seq == seq })
}

// lastMiss returns the time of the newest miss. It is zero if there is none.
func (w *weakFlows) lastMiss() time.Time {
	if n := len(w.misses); n > 0 {
		return w.misses[n-1].at
	}
	return time.Time{}
}

// judge updates found. ownFlow is the flow of the path's own probes, and own counts these.
func (w *weakFlows) judge(now time.Time, ownFlow int, own probeCount) {
	w.misses = slices.DeleteFunc(w.misses, func(m flowMiss) bool { return now.Sub(m.at) > missesFor })

	if w.found.Faulty == 0 {
		first, weak := w.firstWeak(now, own)
		if !weak {
			return
		}
		w.misses = slices.Delete(w.misses, 0, first)
	}

	w.found = w.describe(ownFlow, own)
	if w.found.Faulty == 0 {
		w.misses = nil
	}
}

// firstWeak returns the newest miss since which the flows have clearly lost more than the path's own probes.
func (w *weakFlows) firstWeak(now time.Time, own probeCount) (first int, weak bool) {
	var flows probeCount

	for k, m := range slices.Backward(w.misses) {
		if now.Sub(m.at) < answeredWithin {
			continue
		}

		flows = probeCount{flows.lost + 1, float64(sumOf(w.tried) - sumOf(m.tried))}
		path := own.since(m.own)
		if flows.ratio() < weakerBy*path.ratio() {
			continue
		}

		both := probeCount{flows.lost + path.lost, flows.sent + path.sent}
		if flows.likelihood()+path.likelihood()-both.likelihood() >= weakEvidence {
			return k, true
		}
	}
	return 0, false
}

// describe returns the flows that have the misses. It returns none if they have recovered, or all flows lose alike.
func (w *weakFlows) describe(ownFlow int, own probeCount) stats.FlowLoss {
	if len(w.misses) == 0 {
		return stats.FlowLoss{}
	}

	var lost [Flows]int
	for _, m := range w.misses {
		lost[m.flow]++
	}

	oldest, newest := w.misses[0], w.misses[len(w.misses)-1]
	isWeak := func(flow int) bool { return weakerBy*lost[flow] > slices.Max(lost[:]) }

	var weak probeCount
	faulty, passedSince := 0, 0
	for flow := range lost {
		if isWeak(flow) && flow != ownFlow {
			faulty++
			weak.lost += float64(lost[flow])
			weak.sent += float64(newest.tried[flow] - oldest.tried[flow])
			passedSince += w.tried[flow] - newest.tried[flow]
		}
	}

	loss := min(weak.ratio(), 1)
	recovered := loss*float64(passedSince) >= recoveredBy

	// If these probes are lost on the path's own flow, too, the source port is not the reason.
	alike := 2*own.since(oldest.own).ratio() > loss || isWeak(ownFlow) && lost[ownFlow] > 1
	if recovered || alike {
		return stats.FlowLoss{}
	}
	return stats.FlowLoss{Faulty: faulty, Loss: loss}
}

// since returns what was added to an earlier count. Late answers can lower the number of lost probes.
func (c probeCount) since(earlier probeCount) probeCount {
	return probeCount{max(0, c.lost-earlier.lost), c.sent - earlier.sent}
}

func sumOf(counts [Flows]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
