package checker

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// lowMargin is the margin of the last ten minutes below which it is reported. An idle ring has 0.8; a failover to a
// second link lowers it to 0.3, at worst to 0.05. Repeated low margins are a warning (margin.Window.Threatened): in
// tests with rising loss it came minutes before the first token loss.
const lowMargin = 0.5

// ruleMargin reports margins that were low in the last ten minutes, computed from the virtual token. Without that it
// reports gaps that came close to the token timeout.
func ruleMargin(f *facts) []Finding {
	if f.virtual == nil {
		return longGapFindings(f)
	}

	var all []Finding
	if t := f.virtual.Trend; t != nil && t.Falling && len(f.cuts) == 0 {
		title := format.Textf("the margin has fallen from %s to %s within the hour",
			format.Share(t.Before), format.Share(t.Now))
		all = append(all, Finding{
			Code:     CodeMarginFalling,
			Severity: Info,
			Subject:  "ring",
			Title:    title,
			Evidence: format.Values{"usual_gap": t.GapBefore, "gap_now": t.GapNow},
		})
	}

	if w := &f.virtual.Windows[margin.TenMinutes]; w.Threatened() || w.Margin < lowMargin {
		all = append(all, lowMarginFinding(f, w))
	}
	return all
}

// longGapFindings reports peers that were unreachable for longer than is safe. Once is information, and several times
// are a warning.
func longGapFindings(f *facts) []Finding {
	var all []Finding
	for _, peer := range f.peers {
		worst, link := peer.bestGap(f, 10*time.Minute)
		if worst < f.timers.SafeOutage() || peer.state.InCut {
			continue
		}

		episodes := peer.state.gaps.episodes
		several := f.within(episodes[len(episodes)-1], 10*time.Minute)
		often := ""
		if several {
			often = fmt.Sprintf(", %d times or more", len(episodes))
		}

		share := f.tokenShare(worst)
		all = append(all, Finding{
			Code:     CodeLowMargin,
			Severity: finding.Grade(several),
			Subject:  peer.node.Name,
			Title: format.Textf("%s was unreachable for up to %s in the last 10 min%s: the margin fell to %s",
				peer.node.Name, worst, often, format.Margin(1-float64(share))),
			Evidence: format.Values{"worst_gap": worst, "share_of_token": share, "link": finding.LinkSubject(link)},
		})
	}
	return all
}

// lowMarginFinding describes a window of the virtual token.
func lowMarginFinding(f *facts, w *margin.Window) Finding {
	found := Finding{
		Code:     CodeLowMargin,
		Severity: finding.Grade(w.Threatened()),
		Subject:  "ring",
		Evidence: format.Values{
			"token_gap":      w.Gap,
			"share_of_token": f.tokenShare(w.Gap.Duration()),
			"worst_ring":     w.WorstGap,
			"spells":         w.Spells,
			"virtual_losses": format.Textf("%.2f", w.Losses),
			"token_losses":   w.TokenLosses,
			"coverage":       format.Share(f.virtual.Coverage),
		},
	}

	switch rings := f.virtual.Rings; {
	case w.TokenLosses > 0:
		found.Title = format.Textf("Corosync lost the token %s in the last 10 min", times(w.TokenLosses))
	case w.LossShare > 0 && w.Threatened():
		found.Title = format.Textf("the paths were bad enough to lose the token: %.0f of %d virtual rings lost it in the last 10 min",
			w.LossShare*float64(rings), rings)
	default:
		found.Title = format.Textf("the token came within %s of its timeout in the last 10 min", format.Share(w.Margin))
	}

	if w.From.ID != 0 {
		hop := format.Textf("%s to %s on link %d", w.From.Name, w.To.Name, w.Link)
		addDetail(&found, "it was delayed from %s", hop)
		found.Evidence["hop"] = hop
		found.Evidence["hop_cause"] = w.Cause
		found.Evidence["at"] = w.At.Format("15:04:05")
	}
	return found
}

// bestGap returns the worst gap towards the peer in a window, or unknownGap, and its link. With one link it is the gap
// of that path. With several links it is the time in which none of them worked; short gaps are only known to within a
// few probes.
func (p *peer) bestGap(f *facts, length time.Duration) (gap time.Duration, link int) {
	gap = unknownGap
	links := 0
	for _, path := range p.paths {
		if !path.measured() || path.obs.Blind {
			continue
		}
		links++

		w := cmp.Or(path.clean(&f.instant, length), path.minute, path.ten)
		if w != nil && (gap == unknownGap || w.WorstGap < gap) {
			gap = w.WorstGap
			link = path.obs.Link
		}
	}

	if links > 1 && gap != unknownGap {
		shared := &p.state.gaps
		gap = max(shared.open, shared.worst.longest(f.instant, length), min(gap, 3*p.interval))
	}
	return gap, link
}
