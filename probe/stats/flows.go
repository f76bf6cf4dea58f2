package stats

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"time"
)

// Flow records which of the last 64 probes from one source port were lost. Devices that spread traffic over a bond or over
// equal-cost paths choose by ports, so one faulty member affects some flows only.
type Flow struct {
	lost uint64 // one bit for each probe, the newest lowest
	n    int
}

const (
	recentFates = 16 // probes that determine the current state of a flow
	lossFates   = 8  // probes in its loss ratio; fewer, so that those from before a fault drop out quickly
)

// Add records the fate of a probe.
func (f *Flow) Add(lost bool) {
	f.lost, f.n = f.lost<<1, min(f.n+1, 64)
	if lost {
		f.lost |= 1
	}
}

// Lost returns the number of lost probes among the last 16.
func (f *Flow) Lost() int { return int(f.last(recentFates).lost) }

// Unstable reports whether some of the last 16 probes were lost, but not all. Such a flow is probed more often.
func (f *Flow) Unstable() bool { return f.Lost() > 0 && f.Lost() < recentFates }

// Sparse reports whether there are too few probes to determine the current state.
func (f *Flow) Sparse() bool { return f.n < recentFates }

// minLogRatio is the log-likelihood ratio above which a difference between flows is significant. Downtimes that affect the flows in turn produce
// ratios of more than 20.
const minLogRatio = 30

// FlowLoss describes the flows of a path that lose more packets than the others. Flows have different source ports, so that
// bonds and routers may send them over different members or equal-cost paths.
type FlowLoss struct {
	Faulty   int     `json:"faulty"`             // lose more than the others
	Of       int     `json:"of"`                 // 0: there is one flow only
	Loss     float64 `json:"loss_ratio"`         // share of the last eight probes of those flows that were lost; of more probes if few are lost
	Filtered bool    `json:"filtered,omitempty"` // all flows but the first lose packets, which suggests a firewall
	Overrun  bool    `json:"overrun,omitempty"`  // the socket of a flow with losses dropped packets, so this host may be the cause
}

// CompareFlows compares the flows of a path.
func CompareFlows(flows []Flow) FlowLoss {
	out := FlowLoss{Of: len(flows)}
	lossy := split(flows, recentFates) // a sudden change shows in the last few probes; low loss needs all 64
	if lossy == 0 {
		lossy = split(flows, 64)
	}
	var recent lossCount
	for i := range flows {
		if lossy>>i&1 == 1 && flows[i].Lost() > 0 { // else it has recovered
			out.Faulty++
			recent = recent.plus(flows[i].last(lossFates))
		}
	}
	out.Loss = recent.lost / max(recent.n, 1)
	out.Filtered = out.Of > 1 && out.Faulty == out.Of-1 && lossy&1 == 0
	return out
}

// split compares two explanations for the last n fates of each flow: one loss ratio for all, and one for each of two groups. It returns the group that loses
// more, or 0 if one ratio explains the fates as well.
func split(flows []Flow, n int) (group uint64) {
	var all lossCount
	for i := range flows {
		all = all.plus(flows[i].last(n))
	}
	if all.lost == 0 {
		return 0
	}
	order := make([]int, len(flows))
	for i := range order {
		order[i] = i
	}
	share := func(i int) float64 { o := flows[i].last(n); return o.lost / max(o.n, 1) }
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(share(b), share(a)) })
	var worse lossCount
	most, members := float64(minLogRatio), uint64(0)
	for _, i := range order[:len(order)-1] {
		worse, members = worse.plus(flows[i].last(n)), members|1<<i
		better := lossCount{all.lost - worse.lost, all.n - worse.n}
		if gain := worse.log() + better.log() - all.log(); gain > most {
			most, group = gain, members
		}
	}
	return group
}

// lossCount counts probes.
type lossCount struct{ lost, n float64 }

// last returns the counts of the last n probes.
func (f *Flow) last(n int) lossCount {
	return lossCount{float64(bits.OnesCount64(f.lost & (math.MaxUint64 >> (64 - n)))), float64(min(f.n, n))}
}

func (o lossCount) plus(x lossCount) lossCount { return lossCount{o.lost + x.lost, o.n + x.n} }

// log returns the logarithm of the likelihood of these fates at the loss ratio that fits best.
func (o lossCount) log() float64 {
	if o.lost == 0 || o.lost == o.n {
		return 0
	}
	return o.lost*math.Log(o.lost/o.n) + (o.n-o.lost)*math.Log(1-o.lost/o.n)
}

// MissedAfter returns the age of a packet at which Missed decides.
func (p *Path) MissedAfter() time.Duration { return p.overdue() + 2*p.cfg.Interval }

// Missed classifies an unanswered packet that was sent on the same path but not recorded with Sent. The result is decided once an answer would be overdue.
// The packet is missed if the probes sent just before and after it were answered.
func (p *Path) Missed(at, now time.Time) (missed, decided bool) {
	if now.Sub(at) < p.MissedAfter() {
		return false, false
	}
	seq, ok := p.remembered().near(p.since(at))
	for _, s := range []uint32{seq - 1, seq, seq + 1} {
		r := p.lookup(s)
		ok = ok && r != nil && r.fate == answered
	}
	return ok, true
}
