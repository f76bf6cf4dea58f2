package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Lane shows one aspect of some nodes over time. Outside of Spans there was no trouble.
type Lane struct {
	Name  string   `json:"name"`
	Nodes []string `json:"nodes"`
	Spans []Span   `json:"spans"`
}

// Span is a period of trouble.
type Span struct {
	From  time.Time `json:"from"`
	To    time.Time `json:"to"`
	State string    `json:"state"` // warning, critical or unknown
	Text  string    `json:"text"`
}

// lanes returns the effects of the faults over time, from the network to the nodes. Nodes with the same spans share a lane.
func (l *Logs) lanes(faults []*fault) (out []Lane) {
	for _, aspect := range []struct {
		name  string
		spans func(*node) []Span
	}{
		{"Links", (*node).linkSpans},
		{"Token", func(n *node) []Span {
			return n.pairUp([]logs.Kind{logs.TokenLost}, []logs.Kind{logs.NewMembership, logs.Synchronized}, "warning", "lost")
		}},
		{"Quorum", (*node).quorumSpans}, {"Node", (*node).nodeSpans},
	} {
		var same []Lane
		for _, n := range l.nodes {
			spans := slices.DeleteFunc(aspect.spans(n), func(s Span) bool {
				return !slices.ContainsFunc(faults, func(f *fault) bool { return s.To.After(f.from.Add(-nearby)) && s.From.Before(f.to.Add(2*nearby)) })
			})
			if len(spans) == 0 {
				continue
			}
			i := slices.IndexFunc(same, func(o Lane) bool {
				return slices.EqualFunc(o.Spans, spans, func(a, b Span) bool {
					return a.State == b.State && a.From.Sub(b.From).Abs() <= clockNoise && a.To.Sub(b.To).Abs() <= clockNoise
				})
			})
			if i < 0 {
				same = append(same, Lane{Name: aspect.name, Spans: spans})
				i = len(same) - 1
			}
			same[i].Nodes = append(same[i].Nodes, n.name)
		}
		slices.SortStableFunc(same, func(a, b Lane) int {
			return cmp.Or(a.Spans[0].From.Compare(b.Spans[0].From), strings.Compare(a.Nodes[0], b.Nodes[0]))
		})
		out = append(out, same...)
	}
	return out
}

// linkSpans returns the periods in which at least one link of the node was down. It joins those that are close.
func (n *node) linkSpans() (out []Span) {
	for _, d := range n.downs {
		if !d.ofLink() {
			continue
		}
		to := cmp.Or(d.up, n.until())
		if e := n.endIn(d.At, to); e != nil && !e.At.Before(d.At) {
			to = e.At
		}

		if last := len(out) - 1; last >= 0 && d.At.Sub(out[last].To) < minGap {
			out[last].To = instants.Later(out[last].To, to)
		} else {
			out = append(out, Span{From: d.At, To: to, State: "critical"})
		}
	}
	for i, s := range out {
		out[i].Text = "down for " + format.Whole(s.To.Sub(s.From))
	}
	return out
}

// minGap is the shortest pause between two spans.
const minGap = 10 * time.Second

// pairUp returns the spans between the signs that begin and end them. It joins spans that are less than ten seconds apart.
func (n *node) pairUp(begin, end []logs.Kind, state, text string) (out []Span) {
	var open time.Time
	done := func(at time.Time) {
		at = instants.Later(at, open)
		if last := len(out) - 1; last >= 0 && open.Sub(out[last].To) < minGap {
			open, out = out[last].From, out[:last]
		}
		out = append(out, Span{open, at, state, text + " for " + format.Whole(at.Sub(open))})
		open = time.Time{}
	}
	for _, s := range n.signs {
		switch {
		case open.IsZero() && slices.Contains(begin, s.Kind):
			open = s.At
		case !open.IsZero() && (s.Kind == logs.Boot || s.Kind == logs.KernelStart):
			done(n.lastBefore(s.At))
		case !open.IsZero() && slices.Contains(end, s.Kind):
			done(s.At)
		}
	}
	if !open.IsZero() {
		done(n.until())
	}
	return out
}

func (n *node) quorumSpans() (out []Span) {
	for _, s := range n.spells {
		out = append(out, Span{s.sign.At, s.to, "critical", "none for " + format.Whole(s.to.Sub(s.sign.At))})
	}
	return out
}

var endTexts = map[By]string{
	ByWatchdog: "fenced by HA", ByShutdown: "shut down", ByStop: "stopped",
	ByFencing: "fenced", BySBD: "fenced by SBD", ByOtherWatchdog: "reset by a watchdog",
}

func (n *node) nodeSpans() (out []Span) {
	for _, s := range n.signs {
		if d := s.Millis("stall"); d > 0 {
			out = append(out, Span{s.At.Add(-d), s.At, "critical", "stalled for " + format.Time(d.Round(100*time.Millisecond))})
		}
	}
	for _, e := range n.ends {
		text := endTexts[e.By]
		if !e.Back.IsZero() {
			text += ", back after " + format.Whole(e.Back.Sub(e.At))
		}
		out = append(out, Span{e.At, e.awayUntil(), "critical", text})
	}
	slices.SortFunc(out, func(a, b Span) int { return a.From.Compare(b.From) })
	return out
}
