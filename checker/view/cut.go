package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
)

// presentCut is the course of the present cut. Headline, steps, timeline, messages and `status` put this one value into words.
type presentCut struct {
	*checker.Outcome

	// Here is the side of the reporting node, and Others are the nodes of all other partitions.
	Here, Others []checker.NodeRef

	// Losers are the partitions that have or get no quorum, or may not. Those of which the same is known are joined.
	Losers []checker.Partition

	// Resets says what is known about resets.
	Resets Resets
}

// Resets says what is known about the resets that a cut causes.
type Resets int

// The values of Resets.
const (
	ResetsUnknown   Resets = iota // the state of HA is unknown
	ResetsUndecided               // no node that certainly loses quorum is armed, but others may lose it, too
	ResetsNone                    // no node without quorum is armed
	ResetsExpected                // ResetCost names the nodes
)

// newCut returns the course of the present cut. It returns nil if there is none, or if its outcome has no partitions.
func newCut(r *checker.Report) *presentCut {
	o := r.Outcome
	if o == nil || len(o.Partitions) == 0 {
		return nil
	}

	c := &presentCut{Outcome: o, Here: o.Partitions[0].Nodes, Resets: ResetsOf(o)}
	for _, p := range o.Partitions[1:] {
		c.Others = append(c.Others, p.Nodes...)
	}

	losers := slices.DeleteFunc(slices.Clone(o.Partitions), func(p checker.Partition) bool { return p.Quorate })
	c.Losers = join(losers, equallyKnown)

	return c
}

// ResetsOf returns what is known about the resets of an outcome, which may be nil.
func ResetsOf(o *checker.Outcome) Resets {
	switch {
	case o == nil || o.ResetCost == nil:
		return ResetsUnknown
	case len(o.ResetCost.Resets) > 0:
		return ResetsExpected
	case len(o.Undecided) > 0:
		return ResetsUndecided
	}

	return ResetsNone
}

// groups returns all partitions. Those of other sides are joined if the same is known of them, for the same reason.
func (c *presentCut) groups() []checker.Partition {
	return join(c.Partitions, func(a, b checker.Partition) bool {
		return equallyKnown(a, b) && a.Reason == b.Reason && a.Local == b.Local
	})
}

// quorumResult says what happens to the quorum of a partition.
func (c *presentCut) quorumResult(p checker.Partition) string {
	return Names(p.Nodes) + " " + c.Verb(p)
}

func equallyKnown(a, b checker.Partition) bool {
	return a.Basis == b.Basis && a.Apart == b.Apart && a.Certain == b.Certain
}

// join makes one partition of all that are alike.
func join(partitions []checker.Partition, alike func(a, b checker.Partition) bool) (groups []checker.Partition) {
	for _, p := range partitions {
		if k := slices.IndexFunc(groups, func(g checker.Partition) bool { return alike(g, p) }); k >= 0 {
			groups[k].Nodes = slices.Concat(groups[k].Nodes, p.Nodes)
		} else {
			groups = append(groups, p)
		}
	}

	return groups
}

// FirstDeadline returns the node whose reset can be prevented for the shortest time, or nil if that is unknown.
func FirstDeadline(r *checker.Report) (first *checker.HANode) {
	if r.HA == nil {
		return nil
	}

	for k := range r.HA.Nodes {
		n := &r.HA.Nodes[k]
		if n.Counting == checker.Yes && n.Deadline != nil && (first == nil || *n.Deadline < *first.Deadline) {
			first = n
		}
	}

	return first
}

// comingResets warns of the resets that a cut will cause. It is empty once the membership has changed: the headline and
// the instruction then have the countdown. The outcome may be nil.
func comingResets(o *checker.Outcome) string {
	if ResetsOf(o) != ResetsExpected || o.Happened || o.ResetCost.In == nil || o.ResetCost.In.Latest <= 0 {
		return ""
	}

	return fmt.Sprintf("if this lasts, %s will be fenced in %s", Names(o.ResetCost.Resets), o.ResetCost.In)
}

// consequence describes what the cut does to which nodes, and when. Its verbs show what is observed, predicted and
// unknown. It is empty if there is no cut.
func (c *presentCut) consequence() string {
	switch {
	case c == nil:
		return ""
	case !c.Transitive:
		return c.Text.String()
	case len(c.Loses) == 0 && len(c.Undecided) == 0:
		return "every side keeps quorum: that is a split brain, and guests may run twice"
	}

	var clauses []string
	for _, p := range c.Losers {
		clauses = append(clauses, c.quorumResult(p))
	}
	if len(c.Undecided) > 0 {
		clauses = append(clauses, "the QDevice decides")
	}
	text := strings.Join(clauses, "; ") + c.resetClause()

	switch {
	case c.Happened:
		return text
	case c.MembershipIn > 0:
		return fmt.Sprintf("if this lasts another %s, %s", left(c.MembershipIn), text)
	}

	return "if this lasts, " + text
}

// resetClause continues the results of the losers with their resets.
func (c *presentCut) resetClause() string {
	cost := c.ResetCost
	switch {
	case c.Resets == ResetsNone:
		return "; no node will be fenced"
	case c.Resets != ResetsExpected || cost.In == nil:
		return ""
	}

	if len(c.Losers) != 1 || len(c.Undecided) > 0 || len(cost.Resets) != len(c.Loses) {
		return fmt.Sprintf("; %s will be fenced in %s", Names(cost.Resets), untilText(cost.In))
	}

	verb := "will be fenced"

	// The verb of a mere prediction has an auxiliary, which also governs this one.
	if p := c.Losers[0]; p.Basis == checker.BasisPredicted && !c.Happened && !p.Apart && !p.Certain {
		verb = "be fenced"
	}

	return fmt.Sprintf(" and %s in %s", verb, untilText(cost.In))
}
