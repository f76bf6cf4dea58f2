package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
)

// withMargin adds a margin from the virtual token to every Input. gap and worst are the median and the worst token gap of its rings in the
// last ten minutes, of which the last minute is calm.
func withMargin(s *scene, gap, worst time.Duration, ten margin.Window) *checker.Margin {
	fill := func(w *margin.Window, length, covered, gap, worst time.Duration) {
		w.Length, w.Covered, w.Gap, w.WorstGap = checker.Seconds(length), checker.Seconds(covered), checker.Seconds(gap), checker.Seconds(worst)
		if w.TokenLosses == 0 {
			w.Margin, w.Low = 1-min(1, float64(gap)/float64(s.token)), 1-min(1, float64(worst)/float64(s.token))
		}
	}
	calm := margin.Window{Cause: "none"}
	ten.At = s.start.Add(-3 * time.Minute)
	w := []margin.Window{calm, calm, ten, ten, ten}
	fill(&w[0], 10*time.Second, 10*time.Second, s.token/5, s.token/5)
	fill(&w[1], time.Minute, 10*time.Second, s.token/5, s.token/5)
	for i, length := range []time.Duration{10 * time.Minute, time.Hour, 24 * time.Hour} {
		fill(&w[2+i], length, 10*time.Minute, gap, worst)
	}
	m := &checker.Margin{
		Known: true, Basis: margin.VirtualToken, Now: w[0].Margin, Minute: w[1].Margin, TenMin: w[2].Margin, WorstGap: w[2].Gap, Rings: 8, Coverage: 1, Windows: w,
	}
	s.edit = func(in *checker.Input) {
		n := *m
		n.At = in.Now.Add(-time.Second)
		in.Margin = &n
	}
	return m
}

// share returns the share f of a token of 3 s.
func share(f float64) time.Duration { return time.Duration(f * float64(3*time.Second)) }

// TestLowMargin checks what is reported about a margin from the virtual token, by how low it was and what followed.
func TestLowMargin(t *testing.T) {
	hop := func(w margin.Window) margin.Window {
		w.Cause, w.From, w.To = "lost", checker.NodeRef{ID: 3, Name: "a3"}, checker.NodeRef{ID: 4, Name: "b1"}
		return w
	}
	for _, c := range []struct {
		name  string
		gap   float64 // of the token
		worst float64
		ten   margin.Window
		found checker.Severity
		title []string
	}{
		{"idle", 0.2, 0.25, margin.Window{}, checker.OK, nil},
		{"a failover", 0.9, 0.97, hop(margin.Window{Near: 0.9, Spells: 1}), checker.Info, []string{"10 min was 2.70 s", "a3 to b1 on link 0"}},
		{"one outage in which most rings lost the token", 1.2, 2, hop(margin.Window{Near: 1, Spells: 1, Losses: 0.8, LossShare: 0.8}), checker.Info, nil},
		{"3 % on one of two links", 0.96, 0.97, hop(margin.Window{Near: 1.4, Spells: 3}), checker.Info, nil},
		{"one ring of eight lost it, in the second spell", 0.7, 1.2, hop(margin.Window{Near: 0.3, Spells: 2, Losses: 0.125, LossShare: 0.125}), checker.Warning,
			[]string{"unreliable enough to cause a token timeout", "a3 to b1 on link 0"}},
		{"near it again and again", 0.96, 0.97, hop(margin.Window{Near: 1.5, Spells: 4}), checker.Warning, nil},
		{"really lost, once", 0.96, 0.97, hop(margin.Window{Near: 0.5, Spells: 1, TokenLosses: 1}), checker.Info, []string{"lost the token once"}},
		{"really lost, with no cause on the paths", 0.2, 0.2, margin.Window{TokenLosses: 4}, checker.Info, []string{"lost the token 4 times"}},
		{"lost again and again", 1.2, 2, hop(margin.Window{Near: 3, Spells: 4, Losses: 2, LossShare: 1, TokenLosses: 3}), checker.Warning,
			[]string{"lost the token 3 times"}},
	} {
		s := newScene(t, 3*time.Second, 1, stretched...)
		withMargin(s, share(c.gap), share(c.worst), c.ten)
		s.run(10 * time.Second)
		f, ok := s.finding("low-margin:ring")
		if f.Severity != c.found || ok != (c.found > checker.OK) {
			t.Errorf("%s: %v %+v, want %v", c.name, ok, f, c.found)
		}
		for _, want := range c.title {
			if !strings.Contains(f.Title.String(), want) {
				t.Errorf("%s: %q lacks %q", c.name, f.Title, want)
			}
		}
	}
}

// TestMarginBasis checks that the margin is computed from gaps if the virtual token cannot be used, and that the Report has the reason.
func TestMarginBasis(t *testing.T) {
	for _, c := range []struct {
		name, reason string
		edit         func(m *checker.Margin)
	}{
		{"virtual", "", func(*checker.Margin) {}},
		{"settling", "just started", func(m *checker.Margin) { m.Known, m.Reason = false, "the simulation has just started" }},
		{"alone", "too few paths are known (40 %)", func(m *checker.Margin) { m.Coverage = 0.4 }},
	} {
		s := newScene(t, 3*time.Second, 1, stretched...)
		for _, l := range s.lines {
			l.windows = windows(1200, 0)
		}
		c.edit(withMargin(s, share(0.6), share(0.7), margin.Window{}))
		s.run(5 * time.Second)
		m := s.last.Margin
		virtual := c.reason == ""
		if !m.Known || (m.Basis == "virtual-token") != virtual || (len(m.Windows) == 5) != virtual || !strings.Contains(m.Reason, c.reason) {
			t.Errorf("%s: %+v", c.name, m)
		}
		if virtual && (m.TenMin < 0.399 || m.TenMin > 0.401 || m.Now < 0.79 || m.Windows[2].Low < 0.299 || m.Windows[2].Low > 0.301) {
			t.Errorf("%+v", m)
		}
	}
}

// TestMarginInCut checks that in a cut the margin is immediately the remaining share of the token.
func TestMarginInCut(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, stretched...)
	withMargin(s, share(0.2), share(0.2), margin.Window{})
	s.run(30 * time.Second)
	s.cutSite()
	s.run(1500 * time.Millisecond)
	if n := s.last.Margin.Now; n < 0.45 || n > 0.55 {
		t.Errorf("margin %v after half of a token", n)
	}
}

// TestMarginFalling checks that a margin that has halved within the hour is reported.
func TestMarginFalling(t *testing.T) {
	s := newScene(t, 3*time.Second, 2, stretched...)
	m := withMargin(s, share(0.7), share(0.7), margin.Window{})
	m.Trend = &margin.Trend{Before: 0.8, Now: 0.35, Falling: true, GapBefore: 600 * time.Millisecond, GapNow: 1950 * time.Millisecond}
	s.run(5 * time.Second)
	f, ok := s.finding("margin-falling:ring")
	if !ok || f.Severity != checker.Info || !strings.Contains(f.Title.String(), "from 600 ms to 1.95 s") {
		t.Errorf("%v %+v", ok, f)
	}
	if tr := s.last.Margin.Trend; tr == nil || !tr.Falling {
		t.Errorf("%+v", tr)
	}
}

// TestMutedFar checks that an incident stays as severe as it was while knet here has taken the link up again, but the knet of the peer has
// not.
func TestMutedFar(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.in.CutAfter = time.Second
	s.run(30 * time.Second)
	s.cutSite()
	s.run(3 * time.Second)
	s.healSite()
	s.node("b1").knetDown[1], s.node("b2").knetDown[1] = true, true
	s.run(6 * time.Second)
	if f, ok := s.finding("incident 4,5"); !ok || f.Severity != checker.Critical {
		t.Errorf("%+v\n%s", f, s.log())
	}
	clear(s.node("b1").knetDown)
	clear(s.node("b2").knetDown)
	s.run(3 * time.Second)
	if _, ok := s.finding("peer-cut:b1"); ok {
		t.Errorf("b1 still counts as unreachable\n%s", s.log())
	}
}
