package view

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Timeline is the timeline of a cut that divides the cluster, sorted by how well each part is known.
type Timeline struct {
	Observed  []Statement
	Predicted []Statement // come true unless contact is restored
	Unknown   []Statement

	// These times count from the beginning of the cut. The last three are zero unless a reset is still to come.
	Now        time.Duration
	Deadline   time.Duration // A later repair does not prevent the first reset. It is zero if that is unknown, and at least Now.
	FirstReset time.Duration
	LastReset  time.Duration
}

// NewTimeline returns the timeline of the present cut, or nil if there is none.
func NewTimeline(r *checker.Report) *Timeline {
	o := newCut(r)
	if o == nil {
		return nil
	}

	c := &Timeline{Now: max(r.At.Sub(o.Since), 0)}
	c.addContact(r, o)
	c.addQuorum(r, o)
	c.addResets(r, o)

	return c
}

// addContact adds the beginning of the cut, and the loss of the token.
func (c *Timeline) addContact(r *checker.Report, o *presentCut) {
	var unheard []checker.NodeRef
	for _, n := range r.Cluster.Nodes {
		if n.Reach == checker.ReachDown {
			unheard = append(unheard, n.NodeRef)
		}
	}

	began := "Some nodes stopped reaching each other."
	if o.Transitive {
		began = fmt.Sprintf("%s lost contact with %s.", Names(o.Here), Names(o.Others))
	}
	c.Observed = append(c.Observed, Statement{When: o.Since.In(r.At.Location()).Format(time.TimeOnly), Text: began})

	switch lost := r.Corosync.LastLoss; {
	case lost.After(o.Since):
		when := lost.In(r.At.Location()).Format(time.TimeOnly)
		c.Observed = append(c.Observed, Statement{When: when, Text: "Corosync lost the token."})
	case !o.Happened:
		text := "Corosync will lose the token, and all nodes will wait."
		c.Predicted = append(c.Predicted, Statement{When: formatCountdown(o.TokenLossIn), Text: text})
	}

	if len(unheard) > 0 {
		text := fmt.Sprintf("%s cannot see whether %s %s running.", r.Node.Name, Names(unheard), format.Plural(len(unheard), "is", "are"))
		c.Unknown = append(c.Unknown, Statement{Text: text})
	}
}

// addQuorum adds who has quorum. Partitions of which the same is true share a sentence.
func (c *Timeline) addQuorum(r *checker.Report, o *presentCut) {
	for _, p := range o.groups() {
		s := Statement{Mark: markOfPartition(&p), When: "now", Text: fmt.Sprintf("%s: %s.", o.Quorum(p), p.Reason)}
		switch p.Basis {
		case checker.BasisObserved:
			if !p.Quorate && r.HA != nil {
				s.Text += " /etc/pve is read-only there."
			}
			c.Observed = append(c.Observed, s)
		case checker.BasisUnknown:
			c.Unknown = append(c.Unknown, Statement{Text: s.Text})
		default:
			if !o.Happened && !p.Apart {
				s.When = formatCountdown(o.MembershipIn)
			}
			c.Predicted = append(c.Predicted, s)
		}
	}

	if !o.Transitive {
		c.Unknown = append(c.Unknown, Statement{Text: "The ring keeps re-forming, and may exclude any node."})
	}
}

// addResets adds which nodes reset, until when that can be prevented, and what becomes of their guests.
func (c *Timeline) addResets(r *checker.Report, o *presentCut) {
	cost := o.ResetCost

	resets := o.Resets
	if NoWatchdog(r) {
		resets = ResetsNone
	}

	switch resets {
	case ResetsUnknown:
		c.Unknown = append(c.Unknown, Statement{Text: "The state of Proxmox VE's HA is unknown, so it is unknown which nodes will be fenced."})

		return
	case ResetsUndecided:
		c.Unknown = append(c.Unknown, Statement{Text: "Nodes with active HA will be fenced if they lose quorum."})

		return
	case ResetsNone:
		text := "No node will be fenced, and guests will keep running: HA is not active on any node without quorum."
		c.Predicted = append(c.Predicted, Statement{When: "later", Text: text})

		return
	}

	if n := FirstDeadline(r); n != nil {
		late := Statement{When: "now", Text: "A repair may come too late for " + n.Name + "."}
		c.Deadline = c.Now

		if left := n.Deadline.Duration().Truncate(time.Second); left > 0 && !n.Certain {
			late.When = "in " + format.Whole(left)
			c.Deadline += left
		}
		if cost.In == nil || cost.In.Latest > 0 {
			c.Predicted = append(c.Predicted, late)
		}
	}

	fence := cost.Fence()
	fence.In = nil

	reset := Statement{Mark: Critical, When: "soon"}
	switch {
	case cost.In == nil:
	case cost.In.Latest <= 0:
		reset.When, fence = "by now", cost.Fence()
	default:
		if reset.When = "in " + cost.In.String(); c.Deadline > c.Now { // The reader acts on the deadline.
			reset.When = "then"
		}
		c.FirstReset = c.Now + max(cost.In.Earliest.Duration(), 0)
		c.LastReset = c.Now + cost.In.Latest.Duration()
	}

	// The cost counts the guests that are on those nodes now. After the fence, HA has moved some of them away.
	overdue := cost.In != nil && cost.In.Latest <= 0
	if reset.Text = fence.String(); cost.Complete && cost.Guests > 0 && !overdue {
		reset.Text += ": " + format.Count(cost.Guests, "guest") + " will go down"
	}
	reset.Text += "."
	c.Predicted = append(c.Predicted, reset)

	if cost.Complete && cost.Restarts+cost.Short+cost.Stuck > 0 {
		text := fmt.Sprintf("HA will restart %s on other nodes%s.", format.Count(cost.Restarts, "guest"), cost.Caveats())
		if cost.Stuck > 0 {
			text += fmt.Sprintf(" %d cannot start on any node.", cost.Stuck)
		}
		c.Predicted = append(c.Predicted, Statement{When: "afterwards", Text: text})
	}
}

// formatCountdown returns the time until an event that has not been observed.
func formatCountdown(left checker.Seconds) string {
	if left <= 0 {
		return "any moment"
	}

	return fmt.Sprintf("in %.1f s", left.Duration().Seconds())
}
