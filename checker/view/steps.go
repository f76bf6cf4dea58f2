package view

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Step is one step of the chain from silence to reset.
type Step struct {
	Title string
	When  string
	Text  string
	Past  bool
	Done  float64 // share of the time to the next step that has passed; without a cut, the worst case of the last ten minutes
	Now   string  // label at that point; "": none
}

// steps returns the five steps: as they happen in a cut, or as they would.
func steps(r *checker.Report) []Step {
	if r.Timeouts.Token == 0 {
		return nil
	}
	if cut := newCut(r); cut != nil {
		return happening(r, cut)
	}
	t := &r.Timeouts
	q := "On nodes with too few votes, /etc/pve becomes read-only."
	if r.Quorum.Known {
		q = fmt.Sprintf("With fewer than %d of %d votes, /etc/pve becomes read-only. Guests keep running.", r.Quorum.Needed, r.Quorum.Expected)
	}
	resets := Step{Title: "Nodes are fenced", When: fmt.Sprintf("after %d to %d s", proxmox.ResetEarliest/time.Second, proxmox.ResetLatest/time.Second)}
	switch nodes := armed(r); {
	case !NoWatchdog(r) && (r.HA == nil || !r.HA.Known):
		resets.When, resets.Text = "unknown", "The state of Proxmox VE's HA is unknown."
	case len(nodes) == 0:
		resets.When, resets.Text = "never", "HA is not active on any node."
	default:
		resets.Text = "Without quorum, " + Names(nodes) + " will be fenced: HA is active there."
	}
	worst := r.Margin.WorstGap.Duration()
	first := Step{Title: "Packets stop", When: "0 s", Text: "Or they arrive late."}
	if r.Margin.Known {
		first.Done = min(1, format.Ratio(worst, t.Token.Duration()))
		first.Now = "worst " + format.Time(worst)
		first.Text = "In the last 10 minutes, the token was away for up to " + format.Time(worst) + "."
	}
	return []Step{
		first,
		{Title: "The token is lost", When: "after " + format.Time(t.Token.Duration()), Text: "All nodes wait while the ring forms again."},
		{Title: "Membership changes", When: "after " + format.Time(t.Membership.Duration()), Text: "The cluster continues without the silent nodes."},
		{Title: "Quorum is decided", When: "after " + format.Time(t.Membership.Duration()), Text: q},
		resets,
	}
}

// happening returns the steps of a cut.
func happening(r *checker.Report, o *presentCut) []Step {
	elapsed := r.At.Sub(o.Since)
	token, members := o.TokenLossIn.Duration(), o.MembershipIn.Duration()
	unreachable := Names(o.Partitions[len(o.Partitions)-1].Nodes)
	out := []Step{
		{Title: "Packets stopped", When: format.Time(elapsed) + " ago", Text: unreachable + " cannot be reached."},
		{Title: "The token is lost", When: "in " + format.Time(token), Text: "All nodes wait while the ring forms again."},
		{Title: "Membership changes", When: "in " + format.Time(members), Text: fmt.Sprintf("The cluster becomes %d parts.", len(o.Partitions))},
		{Title: "Quorum is decided", When: "in " + format.Time(members), Text: quorumText(o)},
		{Title: "Nodes are fenced", When: "unknown", Text: "The state of Proxmox VE's HA is unknown."},
	}
	if !o.Transitive {
		out[0].Text = "Some nodes cannot reach each other."
		out[2].Text = "The ring forms again and again."
	}
	if !o.Happened && members == 0 { // it is overdue, but has not been observed
		out[2].When, out[3].When = "any moment", "any moment"
	}
	at := 0
	switch {
	case o.Happened:
		at = 3
	case token == 0:
		at = 1
	}
	for i, title := range []string{"Packets stopped", "The token was lost", "Membership changed", "Quorum was decided"}[:at+1] {
		out[i].Past, out[i].Done, out[i].Title = true, 1, title
		if i > 0 {
			out[i].When = ""
		}
	}
	last := &out[4]
	switch t := o.ResetCost; {
	case o.Resets != ResetsExpected && len(o.Undecided) > 0 && r.HA != nil:
		last.Text = "Nodes with active HA will be fenced if they lose quorum."
	case o.Resets == ResetsUnknown && !NoWatchdog(r):
	case o.Resets != ResetsExpected:
		last.When, last.Text = "never", "HA is not active on any node that loses quorum."
	default:
		last.When, last.Text = "expected", Names(t.Resets)
		if t.In != nil {
			last.When = "in " + untilText(t.In)
		}
		if t.Complete {
			last.Text += fmt.Sprintf(": %d %s down, HA restarts %d", t.Guests, format.Plural(t.Guests, "guest goes", "guests go"), t.Restarts)
			last.Text += t.Caveats()
		}
		last.Text += "."
	}
	now := &out[at]
	now.Now, now.Done = "now", 0
	switch {
	case at == 0:
		now.Done = format.Ratio(elapsed, elapsed+token)
	case at == 1:
		now.Done = 1 - format.Ratio(members, r.Timeouts.Consensus.Duration())
	case o.ResetCost != nil && o.ResetCost.In != nil:
		now.Done = 1 - format.Ratio(o.ResetCost.In.Latest.Duration(), proxmox.ResetLatest)
	}
	now.Done = min(max(now.Done, 0), 1)
	return out
}

// quorumText words who keeps quorum.
func quorumText(o *presentCut) string {
	switch {
	case !o.Transitive:
		return "Any node may lose it: the ring cannot agree on its members."
	case len(o.Undecided) > 0:
		return "The QDevice decides about " + Names(o.Undecided) + "."
	case len(o.Loses) == 0:
		return "Every side keeps it. That is a split brain, and guests may run twice."
	}

	var clauses []string
	for _, p := range o.Partitions {
		if p.Quorate {
			clauses = append(clauses, o.quorumResult(p))
		}
	}
	for _, p := range o.Losers {
		clauses = append(clauses, o.quorumResult(p))
	}

	return strings.Join(clauses, "; ") + "."
}
