package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// buildMargin returns how far the token was from its timeout.
func buildMargin(f *facts) Margin {
	switch {
	case !f.clustered:
		return Margin{}
	case f.virtual == nil:
		return gapMargin(f)
	}

	// An unreachable member counts at once, because the virtual token shows it a moment later.
	var present time.Duration
	for _, peer := range f.peers {
		if peer.cutOffNow() && peer.member != No {
			present = max(present, peer.gap)
		}
	}
	least := marginAfter(present, f.token)

	m := *f.virtual
	m.Now = min(m.Now, least)
	m.Minute = min(m.Minute, least)
	m.TenMin = min(m.TenMin, least)
	m.WorstGap = max(m.WorstGap, Seconds(present))

	ten := &m.Windows[margin.TenMinutes]
	m.Link = ten.Link
	m.Peer = ten.To
	if ten.To.ID == f.local.ID {
		m.Peer = ten.From
	}
	return m
}

// marginAfter returns the share of the token timeout that a gap leaves.
func marginAfter(gap, token time.Duration) float64 { return 1 - min(1, format.Ratio(gap, token)) }

// basisGaps is the basis of a margin computed from the delivery gaps of the paths. Only the best link to each peer
// counts.
const basisGaps = "delivery-gap"

// unknownGap is less than any gap.
const unknownGap = time.Duration(-1)

// gapMargin returns the margin computed from delivery gaps.
func gapMargin(f *facts) Margin {
	m := Margin{Basis: basisGaps, Reason: f.noVirtual}

	var now time.Duration
	minute, ten := unknownGap, unknownGap
	for _, peer := range f.peers {
		present := unknownGap
		if peer.cutOffNow() {
			present = peer.gap
		}
		now = max(now, present)

		gap, _ := peer.bestGap(f, time.Minute)
		minute = max(minute, gap, present)

		gap, link := peer.bestGap(f, 10*time.Minute)
		if gap == unknownGap && len(peer.paths) > 0 {
			link = peer.paths[0].obs.Link
		}
		if worst := max(gap, present); worst > ten {
			ten = worst
			m.Peer = f.ref(peer.node.ID)
			m.Link = link
		}
	}

	ten = max(ten, minute)
	if ten == unknownGap {
		return m
	}

	m.Known = true
	m.WorstGap = Seconds(ten)
	m.Now = marginAfter(now, f.token)
	m.Minute = marginAfter(minute, f.token)
	m.TenMin = marginAfter(ten, f.token)

	return m
}
