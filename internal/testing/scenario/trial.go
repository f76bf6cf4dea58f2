package scenario

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// trial is a next failure of which an agent has said that it may or may not happen.
type trial struct {
	judge   string
	failure checker.NextFailure
}

// trials returns the next failures that can be tried now. While a path loses packets, chance decides what follows.
func (o *oracle) trials() []trial {
	if slices.ContainsFunc(o.active, Failure.lossy) {
		return nil
	}

	var all []trial
	for _, node := range o.cluster.all() {
		r := o.reports[node]
		if r == nil {
			continue
		}
		for _, f := range r.Standing.Next {
			if f.Now.MayFail != checker.Unknown && f.Kind != whatif.ElementPort && f.Kind != whatif.ElementSwitch {
				all = append(all, trial{r.Node.Name, f})
			}
		}
	}
	return all
}

// failureOf returns the fault that a next failure describes.
func (c Cluster) failureOf(f checker.NextFailure) Failure {
	switch f.Kind {
	case whatif.ElementDevice:
		return c.Stop(fault.QnetdStopped, 0)
	case whatif.ElementLink:
		return c.Between(c.all(), c.all(), f.Links[0], 1)
	case whatif.ElementLine:
		return c.Between(c.site(f.Sites[0]), c.site(f.Sites[1]), f.Links[0], 1)
	}

	var nodes []uint32
	for _, n := range f.Nodes {
		nodes = append(nodes, n.ID)
	}
	return c.PowerOff(nodes)
}

// expectCost compares what a trial has cost with what the standing had said.
func (o *oracle) expectCost(t trial) {
	o.result.Checked.Trials++
	cost := t.failure.Now

	lacks := func(n checker.NodeRef) bool { return !o.truths[n.ID].Quorate }
	has := func(n checker.NodeRef) bool { return !lacks(n) }
	survivors := len(cost.Keeps)+len(cost.Undecided) > 0
	switch {
	case cost.MayFail == checker.Yes && slices.ContainsFunc(cost.Keeps, lacks):
		o.violate(ruleStanding, "%s said that %s may fail, but not all of %s kept quorum", t.judge, t.failure.Name, checker.Names(cost.Keeps))
	case cost.MayFail == checker.No && (len(cost.Loses) == 0 && survivors || slices.ContainsFunc(cost.Loses, has)):
		o.violate(ruleStanding, "%s said that %s may not fail, but not all of %q lost quorum", t.judge, t.failure.Name, checker.Names(cost.Loses))
	}
}
