package checker

import (
	"fmt"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/margin"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// virtualToken returns the margin from the virtual token, or the reason why it is not used. Unknown paths count as healthy, so the margin
// would be too optimistic with less than half of the paths known.
func (j *judge) virtualToken() (m *Margin, reason string) {
	const (
		enough = 0.5 // of the paths
		fresh  = 10 * time.Second
	)
	switch m := j.in.Margin; {
	case m == nil:
		return nil, ""
	case !m.Known:
		return nil, m.Reason
	case m.Coverage < enough:
		return nil, "too few paths are known (" + units.Percent(m.Coverage) + "): agents on the other nodes are missing"
	case j.now().Sub(m.At) > fresh:
		return nil, "the simulation could not keep up"
	default:
		return m, ""
	}
}

// margin returns how far the token was from its timeout. An unreachable member counts at once, because the virtual token shows it a moment
// later.
func (j *judge) margin() Margin {
	if !j.clustered() {
		return Margin{}
	}
	if j.virtual == nil {
		m := j.gapMargin()
		m.Reason = j.noVirtual
		return m
	}
	m, present := *j.virtual, time.Duration(0)
	for _, p := range j.peers {
		if p.memo.InCut && p.verdict != reachable && p.member != No {
			present = max(present, p.gap)
		}
	}
	least := j.distance(present)
	m.Now, m.Minute, m.TenMin, m.WorstGap = min(m.Now, least), min(m.Minute, least), min(m.TenMin, least), max(m.WorstGap, Seconds(present))
	ten := &m.Windows[margin.TenMinutes]
	m.Peer, m.Link = ten.To, ten.Link
	if ten.To.ID == j.local.ID {
		m.Peer = ten.From
	}
	return m
}

// basisGaps is the basis of a margin computed from the delivery gaps of the paths. Only the best link to each peer counts.
const basisGaps = "delivery-gap"

// gapMargin returns the margin computed from delivery gaps.
func (j *judge) gapMargin() Margin {
	m := Margin{Basis: basisGaps}
	now, minute, ten := time.Duration(0), time.Duration(-1), time.Duration(-1)
	for _, p := range j.peers {
		present := time.Duration(-1)
		if p.memo.InCut && p.verdict != reachable {
			present = p.gap
			now = max(now, present)
		}
		if g, _ := j.bestGap(p, time.Minute); max(g, present) > minute {
			minute = max(g, present)
		}
		g, link := j.bestGap(p, 10*time.Minute)
		if g < 0 && len(p.paths) > 0 {
			link = p.paths[0].obs.Link
		}
		if g = max(g, present); g > ten {
			ten = g
			m.Peer, m.Link = j.ref(p.node.ID), link
		}
	}
	if minute < 0 && ten < 0 {
		return m
	}
	ten = max(ten, minute)
	m.Known, m.WorstGap = true, Seconds(ten)
	m.Now, m.Minute, m.TenMin = j.distance(now), j.distance(minute), j.distance(ten)
	return m
}

func (j *judge) distance(gap time.Duration) float64 { return 1 - min(1, units.Ratio(gap, j.token)) }

// bestGap returns the worst gap towards a peer in a window, and its link; -1 if none is known. With one link it is the gap of that path.
// With several links it is the time in which none of them worked; short gaps are only known to within a few probes.
func (j *judge) bestGap(p *peer, length time.Duration) (time.Duration, int) {
	best, link, links := time.Duration(-1), 0, 0
	for _, l := range p.paths {
		if !l.heard || l.excused != notExcused || l.obs.Blind {
			continue
		}
		links++
		if w := j.longestClean(l, length); w != nil && (best < 0 || w.WorstGap < best) {
			best, link = w.WorstGap, l.obs.Link
		}
	}
	if links > 1 && best >= 0 {
		best = max(p.memo.gaps.open, j.worst(&p.memo.gaps.worst, length), min(best, 3*p.interval))
	}
	return best, link
}

// longestClean returns the longest window up to that length without silence that was not the path's fault.
func (j *judge) longestClean(l *path, length time.Duration) *stats.Window {
	for _, shorter := range []time.Duration{length, time.Minute, 10 * time.Second} {
		if w := j.clean(l, shorter); w != nil {
			return w
		}
	}
	return nil
}

// followGaps records the times in which no link to a peer worked. Silence that is not the network's fault does not count.
func (j *judge) followGaps(p *peer) {
	g := &p.memo.gaps
	switch {
	case p.verdict == silentAgent, p.verdict == stoppedAgent, p.verdict == departed, p.verdict == neverHeard:
		g.open = 0
	case p.out:
		g.open = p.gap
	case g.open > 0:
		j.note(&g.worst, g.open)
		if g.open >= j.warnAfter(p.interval) {
			copy(g.episodes[1:], g.episodes[:])
			g.episodes[0] = j.now()
		}
		g.open = 0
	}
}

// minute returns the number of the present minute since the agent started, from 1.
func (j *judge) minute() int64 { return int64(max(0, j.now().Sub(j.next.started))/time.Minute) + 1 }

// note adds a gap that ends now.
func (j *judge) note(w *worstGaps, gap time.Duration) {
	minute := j.minute()
	if m := &w[minute%int64(len(w))]; m.minute != minute || gap > m.gap {
		m.minute, m.gap = minute, gap
	}
}

// worst returns the longest gap that has ended within the last length.
func (j *judge) worst(w *worstGaps, length time.Duration) time.Duration {
	worst := time.Duration(0)
	for _, m := range w {
		if time.Duration(j.minute()-m.minute)*time.Minute < length {
			worst = max(worst, m.gap)
		}
	}
	return worst
}

// ruleMargin reports margins that were low in the last ten minutes, computed from the virtual token. Without that it reports gaps that came
// close to the token timeout: one is information, several are a warning.
func ruleMargin(j *judge) {
	if j.virtual != nil {
		j.virtualMargin()
		return
	}
	for _, p := range j.peers {
		worst, link := j.bestGap(p, 10*time.Minute)
		if worst < j.timers.SafeOutage() || p.memo.InCut {
			continue
		}
		often := 0
		for _, e := range p.memo.gaps.episodes {
			if !e.IsZero() && j.ago(e) < 10*time.Minute {
				often++
			}
		}
		times, several := "", often == len(p.memo.gaps.episodes)
		if several {
			times = fmt.Sprintf(", %d times or more", often)
		}
		share := j.tokenShare(worst)
		j.add(Finding{
			Code: CodeLowMargin, Severity: finding.Grade(several), Subject: p.node.Name,
			Title:    units.Textf("%s was unreachable for up to %s in the last 10 min%s: %s of the token timeout", p.node.Name, worst, times, share),
			Evidence: units.Values{"worst_gap": worst, "share_of_token": share, "link": finding.LinkSubject(link)},
		})
	}
}

// lowMargin is the margin of the last ten minutes below which it is reported. An idle ring has 0.8; a failover to a second link lowers it
// to 0.3, at worst to 0.05. Repeated low margins are a warning (margin.Window.Threatened): in tests with rising loss it came minutes before
// the first token loss.
const lowMargin = 0.5

// virtualMargin reports a low margin from the virtual token.
func (j *judge) virtualMargin() {
	if t := j.virtual.Trend; t != nil && t.Falling && len(j.cuts) == 0 {
		j.add(Finding{
			Code: CodeMarginFalling, Severity: Info, Subject: "ring",
			Title:    units.Textf("the margin has fallen from %s to %s within the hour", units.Share(t.Before), units.Share(t.Now)),
			Evidence: units.Values{"usual_gap": t.GapBefore, "gap_now": t.GapNow},
		})
	}
	w := &j.virtual.Windows[margin.TenMinutes]
	if !w.Threatened() && w.Margin >= lowMargin {
		return
	}
	d := Finding{Code: CodeLowMargin, Severity: finding.Grade(w.Threatened()), Subject: "ring"}
	d.Title = units.Textf("the token came within %s of its timeout in the last 10 min", units.Share(w.Margin))
	switch {
	case w.TokenLosses > 0:
		d.Title = units.Textf("Corosync lost the token %s in the last 10 min", times(w.TokenLosses))
	case w.LossShare > 0 && w.Threatened():
		d.Title = units.Textf("the paths were bad enough to lose the token: %.0f of %d virtual rings lost it in the last 10 min",
			w.LossShare*float64(j.virtual.Rings), j.virtual.Rings)
	}
	d.Evidence = units.Values{
		"token_gap": w.Gap, "share_of_token": j.tokenShare(w.Gap.Duration()), "worst_ring": w.WorstGap, "spells": w.Spells,
		"virtual_losses": units.Textf("%.2f", w.Losses), "token_losses": w.TokenLosses, "coverage": units.Share(j.virtual.Coverage),
	}
	if w.From.ID != 0 {
		hop := units.Textf("%s to %s on link %d", w.From.Name, w.To.Name, w.Link)
		d.Title.Addf("; it was delayed from %s", hop)
		d.Evidence["hop"], d.Evidence["hop_cause"], d.Evidence["at"] = hop, w.Cause, w.At.Format("15:04:05")
	}
	j.add(d)
}

func times(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return strconv.Itoa(n) + " times"
}
