package judge

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// buildMargin returns how far the token was from its timeout.
func buildMargin(f *facts.Facts) checker.Margin {
	switch {
	case !f.Clustered:
		return checker.Margin{}
	case f.Virtual == nil:
		return gapMargin(f)
	}

	// Count the gap to an unreachable member at once. The simulated token shows that gap only a moment later.
	var present time.Duration
	for _, peer := range f.Peers {
		if peer.CutOffNow() && peer.Member != checker.No {
			present = max(present, peer.Gap)
		}
	}
	least := marginAfter(present, f.Token)

	m := *f.Virtual
	m.Now = min(m.Now, least)
	m.Minute = min(m.Minute, least)
	m.TenMin = min(m.TenMin, least)
	m.WorstGap = max(m.WorstGap, checker.Seconds(present))

	ten := &m.Windows[margin.TenMinutes]
	m.Link = ten.Link
	m.Peer = ten.To
	if ten.To.ID == f.Local.ID {
		m.Peer = ten.From
	}
	return m
}

// marginAfter returns the share of the token timeout that a gap leaves.
func marginAfter(gap, token time.Duration) float64 { return 1 - min(1, format.Ratio(gap, token)) }

// basisGaps is the basis of a margin computed from the delivery gaps of the paths. Only the best link to each peer
// counts.
const basisGaps = "delivery-gap"

// gapMargin returns the margin computed from delivery gaps.
func gapMargin(f *facts.Facts) checker.Margin {
	m := checker.Margin{Basis: basisGaps, Reason: f.NoVirtual}

	var now time.Duration
	minute, ten := rules.UnknownGap, rules.UnknownGap
	for _, peer := range f.Peers {
		present := rules.UnknownGap
		if peer.CutOffNow() {
			present = peer.Gap
		}
		now = max(now, present)

		gap, _ := rules.BestGap(peer, f, time.Minute)
		minute = max(minute, gap, present)

		gap, link := rules.BestGap(peer, f, 10*time.Minute)
		if gap == rules.UnknownGap && len(peer.Paths) > 0 {
			link = peer.Paths[0].Obs.Link
		}
		if worst := max(gap, present); worst > ten {
			ten = worst
			m.Peer = f.Ref(peer.Node.ID)
			m.Link = link
		}
	}

	ten = max(ten, minute)
	if ten == rules.UnknownGap {
		return m
	}

	m.Known = true
	m.WorstGap = checker.Seconds(ten)
	m.Now = marginAfter(now, f.Token)
	m.Minute = marginAfter(minute, f.Token)
	m.TenMin = marginAfter(ten, f.Token)

	return m
}
