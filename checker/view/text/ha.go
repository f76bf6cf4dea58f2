package text

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// resetCost writes the consequences of the resets that a cut causes.
func (p *printer) resetCost() {
	o := p.r.Outcome
	resets := view.ResetsOf(o)
	if resets == view.ResetsUnknown {
		return
	}
	t := o.ResetCost
	unsure := p.armedUnknown(o.Loses)
	if resets != view.ResetsExpected && unsure == "" {
		p.wrap("          ", "no node will be fenced: HA is not armed on the nodes that lose quorum")
		return
	}
	if unsure != "" {
		p.wrap(fmt.Sprintf("          %-10s", "unknown"), "whether these nodes are armed and would be fenced: "+unsure)
	}
	if resets != view.ResetsExpected {
		return
	}
	text := t.String()
	if !t.Complete {
		text += " (the list of guests is incomplete)"
	}
	p.wrap(fmt.Sprintf("          %-10s", "fencing"), text)
}

// armedUnknown returns the names of the nodes for which it is unknown whether they are armed.
func (p *printer) armedUnknown(nodes []checker.NodeRef) string {
	var out []string
	for _, n := range nodes {
		known := p.r.HA != nil && slices.ContainsFunc(p.r.HA.Nodes, func(h checker.HANode) bool { return h.Name == n.Name && h.Armed != checker.Unknown })
		if !known && !view.NoWatchdog(p.r) {
			out = append(out, n.Name)
		}
	}
	return strings.Join(out, " ")
}

// fence writes the state of HA, and a line for each node whose watchdog counts down.
func (p *printer) fence() {
	h := p.r.HA
	if h == nil || !h.Known {
		return
	}
	var armed, unknown []string
	for _, n := range h.Nodes {
		switch n.Armed {
		case checker.Yes:
			armed = append(armed, n.Name)
		case checker.Unknown:
			unknown = append(unknown, n.Name)
		}
	}
	text := "HA " + cmp.Or(h.State, "state unknown")
	if len(armed) > 0 {
		text += "; would be fenced without quorum: " + strings.Join(armed, " ")
	}
	if len(unknown) > 0 {
		text += "; unknown: " + strings.Join(unknown, " ")
	}
	p.line("")
	p.wrap("FENCE     ", text)
	for _, n := range h.Nodes {
		if n.Counting != checker.Yes {
			continue
		}
		fence := checker.Fence(checker.Subject{}, n.Reset, false)

		line := fence.String()
		if n.Deadline != nil && *n.Deadline > 0 {
			line += ", repair within " + format.Whole(n.Deadline.Duration().Truncate(time.Second))
		}
		if n.NoReturn != nil {
			line += ", point of no return in " + until(*n.NoReturn)
		}
		p.wrap(fmt.Sprintf("          %-10s", n.Name), line+": "+n.Reason)
	}
}

// until formats a range of time as "41 s", "36 to 46 s" or "now".
func until(u checker.Until) string {
	if u.Latest <= 0 {
		return "now"
	}
	return u.String()
}
