package rules

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// lowMargin is the margin of the last ten minutes below which it is reported. An idle ring has 0.8; a failover to a
// second link lowers it to 0.3, at worst to 0.05. Repeated low margins are a warning (margin.Window.Threatened): in
// tests with rising loss it came minutes before the first token loss.
const lowMargin = 0.5

// ruleMargin reports a low token timeout margin in the last ten minutes. The margin comes from the virtual token, a simulation of the
// ring on the probes. Without that simulation, it reports gaps that came close to the token timeout.
func ruleMargin(f *facts.Facts) []checker.Finding {
	if f.Virtual == nil {
		return longGapFindings(f)
	}

	var all []checker.Finding
	if t := f.Virtual.Trend; t != nil && t.Falling && len(f.Cuts) == 0 {
		title := format.Textf("the longest wait for the token has grown from %s to %s within the last hour, and the token timeout is %s",
			t.GapBefore, t.GapNow, f.Token)
		all = append(all, checker.Finding{
			Code:     checker.CodeMarginFalling,
			Severity: checker.Info,
			Subject:  "ring",
			Title:    title,
			Evidence: format.Values{"usual_gap": t.GapBefore, "gap_now": t.GapNow},
		})
	}

	if w := &f.Virtual.Windows[margin.TenMinutes]; w.Threatened() || w.Margin < lowMargin {
		all = append(all, lowMarginFinding(f, w))
	}
	return all
}

// longGapFindings reports peers that were unreachable for longer than is safe. Once is information, and several times
// are a warning.
func longGapFindings(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for _, peer := range f.Peers {
		worst, link := BestGap(peer, f, 10*time.Minute)
		if worst < f.Timers.SafeDowntime() || peer.State.InCut {
			continue
		}

		episodes := peer.State.Gaps.Episodes
		several := f.Within(episodes[len(episodes)-1], 10*time.Minute)
		often := ""
		if several {
			often = fmt.Sprintf(", %d times or more", len(episodes))
		}

		share := f.TokenShare(worst)
		all = append(all, checker.Finding{
			Code:     checker.CodeLowMargin,
			Severity: finding.Grade(several),
			Subject:  peer.Node.Name,
			Title: format.Textf("%s was unreachable for up to %s in the last 10 min%s%s",
				peer.Node.Name, worst, often, ofToken(f, worst)),
			Evidence: format.Values{"worst_gap": worst, "share_of_token": share, "link": finding.LinkSubject(link)},
		})
	}
	return all
}

// lowMarginFinding describes a window of the virtual token.
func lowMarginFinding(f *facts.Facts, w *margin.Window) checker.Finding {
	found := checker.Finding{
		Code:     checker.CodeLowMargin,
		Severity: finding.Grade(w.Threatened()),
		Subject:  "ring",
		Evidence: format.Values{
			"token_gap":      w.Gap,
			"share_of_token": f.TokenShare(w.Gap.Duration()),
			"worst_ring":     w.WorstGap,
			"spells":         w.Spells,
			"virtual_losses": format.Textf("%.2f", w.Losses),
			"token_losses":   w.TokenLosses,
			"coverage":       format.Share(f.Virtual.Coverage),
		},
	}

	switch {
	case w.TokenLosses > 0:
		found.Title = format.Textf("Corosync lost the token %s in the last 10 min", TimesText(w.TokenLosses))
	case w.LossShare > 0 && w.Threatened():
		found.Title = format.Textf("in the last 10 min the network was unreliable enough to cause a token timeout")
	default:
		found.Title = format.Textf("the longest wait for the token in the last 10 min was %s, and the token timeout is %s", w.Gap, f.Token)
	}

	if w.From.ID != 0 {
		hop := format.Textf("%s to %s on link %d", w.From.Name, w.To.Name, w.Link)
		addDetail(&found, "the token was delayed on the path from %s", hop)
		found.Evidence["hop"] = hop
		found.Evidence["hop_cause"] = w.Cause
		found.Evidence["at"] = w.At.Format("15:04:05")
	}
	return found
}

// BestGap returns the worst gap towards the peer in a window, or UnknownGap, and its link. With one link it is the gap
// of that path. With several links it is the time in which none of them worked; short gaps are only known to within a
// few probes.
func BestGap(p *facts.Peer, f *facts.Facts, length time.Duration) (gap time.Duration, link int) {
	gap = UnknownGap
	links := 0
	for _, path := range p.Paths {
		if !path.Measured() || path.Obs.Blind {
			continue
		}
		links++

		w := cmp.Or(path.Clean(&f.Instant, length), path.Minute, path.Ten)
		if w != nil && (gap == UnknownGap || w.WorstGap < gap) {
			gap = w.WorstGap
			link = path.Obs.Link
		}
	}

	if links > 1 && gap != UnknownGap {
		shared := &p.State.Gaps
		gap = max(shared.Open, shared.Worst.Longest(f.Instant, length), min(gap, 3*p.Interval))
	}
	return gap, link
}

// UnknownGap is less than any gap.
const UnknownGap = time.Duration(-1)
