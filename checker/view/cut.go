package view

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
)

// presentCut is the course of the present cut.
type presentCut struct {
	*checker.Outcome

	// Here is the side of the reporting node, and Others are the nodes of all other partitions.
	Here, Others []checker.NodeRef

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

	return c
}

// ResetsOf returns what is known about the resets of an outcome, which may be nil.
func ResetsOf(o *checker.Outcome) Resets {
	switch {
	case o == nil || o.ResetCost == nil:
		return ResetsUnknown
	case len(o.ResetCost.Resets) > 0:
		return ResetsExpected
	case len(o.Undecided) > 0 && !o.ResetCost.OthersUnarmed:
		return ResetsUndecided
	}

	return ResetsNone
}

// groups returns all partitions. Those of other sides are joined if the same is known of them, for the same reason.
func (c *presentCut) groups() []checker.Partition {
	return join(c.Partitions, func(a, b checker.Partition) bool {
		x, y := c.Quorum(a), c.Quorum(b)
		x.Who = y.Who

		return x == y && a.Reason == b.Reason && a.Local == b.Local
	})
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
