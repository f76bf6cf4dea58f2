package migrate

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Plan is what a rehearsal needs to know.
type Plan struct {
	Source, Target Host
	Network        netip.Prefix // invalid: the load goes to Target.Address

	// Shared says that a link is known to compete with the load, so that nothing can be learned by filling the way.
	Shared bool
}

// Host is a node with the address of its host name.
type Host struct {
	checker.NodeRef
	Address netip.Addr
}

// Rehearsal is the record of a rising load.
type Rehearsal struct {
	Steps []Step  `json:"steps"`
	End   End     `json:"end"`
	Why   string  `json:"why"`         // the same as a clause, such as "link 0 lost probes between n1 and s1"
	Idle  float64 `json:"idle_margin"` // the margin before the load

	// Delayed has the links whose paths showed the sign.
	Delayed []int `json:"delayed_links,omitempty"`
}

// End says why a rehearsal ended.
type End string

// The ends.
const (
	EndSign      End = "sign"      // Corosync's paths, the margin or the standing got worse.
	EndFull      End = "full"      // The way carries no more.
	EndUnnoticed End = "unnoticed" // The way was kept full, and no link was delayed.
	EndCeiling   End = "ceiling"   // The highest rate that the user allowed has passed.
	EndAborted   End = "aborted"   // The user, the agent or ssh ended it, so nothing is proven.
)

// Step is one rate of a rehearsal, with the worst values that were seen.
type Step struct {
	Load      Rate           `json:"load"`
	Delivered Rate           `json:"delivered"`
	Length    format.Seconds `json:"length"`
	RTT       format.Seconds `json:"rtt"` // of the path whose round trip rose most
	LossRatio float64        `json:"loss_ratio"`
	Margin    float64        `json:"margin"`
	Intact    bool           `json:"intact"` // The whole load arrived, and there was no sign.
}

// best returns the index of the intact step that delivered most; -1 if no step is intact.
func (r *Rehearsal) best() int {
	best := -1
	for i, s := range r.Steps {
		if s.Intact && (best < 0 || s.Delivered > r.Steps[best].Delivered) {
			best = i
		}
	}

	return best
}

// strayLosses returns a check if probes were lost in steps that count.
func (r *Rehearsal) strayLosses() []preflight.Check {
	i := slices.IndexFunc(r.Steps, func(s Step) bool { return s.Intact && s.LossRatio > 0 })
	if i < 0 {
		return nil
	}

	text := fmt.Sprintf("Individual probes were lost at %v and above. During a long migration, such packet loss can take a link down.", r.Steps[i].Load)

	return []preflight.Check{{Topic: "loss", Mark: preflight.Condition, Text: text}}
}

// Plan returns the plan of a rehearsal, or else the answer that refuses it.
func (c *Case) Plan() (Plan, *Answer) {
	_, target := c.Ends()
	a := c.evidence()

	p := c.planTo(target)
	p.Shared = slices.ContainsFunc(a.Links, Link.Shared)

	verdict, reason := c.refusal(p, a.Links)
	if verdict == preflight.Yes {
		if reason, a.Instead = c.riskOfFence(a.Links); reason == "" {
			return p, nil
		}
		verdict = preflight.No
	}

	a.decide(verdict, "The rehearsal did not start.", reason)

	return Plan{}, a
}

// lowestStart is the margin below which a cluster has too little to spare for a rehearsal.
const lowestStart = 0.5

// refusal returns the verdict and its reason if a rehearsal may not start.
func (c *Case) refusal(p Plan, links []Link) (preflight.Verdict, string) {
	if verdict, reason := c.obstacle(); verdict != preflight.Yes {
		return verdict, reason
	}

	margin := &c.report.Margin
	faulty := slices.IndexFunc(links, func(l Link) bool { return l.Healthy == checker.No })
	unmeasured := slices.IndexFunc(links, func(l Link) bool { return l.Healthy == checker.Unknown })

	switch {
	case c.report.Standing.State != checker.Safe:
		return preflight.No, c.standing()
	case faulty >= 0:
		return preflight.No, fmt.Sprintf("Link %d is faulty between %s and %s.", links[faulty].Number, c.fromName, c.toName)
	case unmeasured >= 0:
		return preflight.Unknown, fmt.Sprintf("No agent measures link %d between %s and %s.", links[unmeasured].Number, c.fromName, c.toName)
	case !margin.Known:
		return preflight.Unknown, "It is not known yet how long Corosync waits for its token."
	case margin.Now < lowestStart:
		return preflight.No, "Even without the load, only " + format.Margin(margin.Now) + " of the token timeout is left."
	case len(c.facts.Running) > 0:
		return preflight.No, fmt.Sprintf("A %s is running on %s. Wait until it has finished.", c.facts.Running[0], c.facts.Node)
	case !p.Source.Address.IsValid() || !p.Target.Address.IsValid():
		return preflight.Unknown, fmt.Sprintf("The address of %s or %s is unknown.", p.Source.Name, p.Target.Name)
	}

	return preflight.Yes, ""
}

// riskOfFence says why a rehearsal could fence nodes, and what to do instead. It returns "" if it cannot.
// The load can take a link down, and Corosync then needs another one.
func (c *Case) riskOfFence(links []Link) (reason, instead string) {
	armed := c.armed()
	if armed == checker.No {
		return "", ""
	}

	risk := "HA is armed, so a rehearsal could get nodes fenced: "
	if armed == checker.Unknown {
		risk = "HA may be armed, so a rehearsal could get nodes fenced: "
	}

	whole, paths := Case{report: c.report, from: c.report.Cluster.Nodes, to: c.report.Cluster.Nodes}, Paths(c.report)
	working := slices.DeleteFunc(slices.Clone(links), func(l Link) bool { return whole.healthy(paths, l.Number) == checker.No })
	instead = "Give Corosync a link over another port ('" + corosync.AddLinkCommand + "' prints the steps), or disarm HA during the rehearsal: " + proxmox.DisarmPage()

	switch {
	case len(links) < 2:
		return risk + "Corosync has only one link.", instead
	case len(working) < 2:
		return risk + "Corosync has no second working link.", "Repair the link, or disarm HA during the rehearsal: " + proxmox.DisarmPage()
	case !slices.ContainsFunc(working, func(l Link) bool { return !l.Shared() }):
		return risk + "all links compete with the load.", instead
	case c.onOnePort(working):
		return risk + "all links use one port.", instead
	case len(c.farEnd()) == 0:
		source, _ := c.Ends()
		return risk + c.facts.Node + " cannot see whether all links compete with the load.", "Run this check on " + source.Name + ", which can see its own ports."
	}

	return "", ""
}

// armed reports whether HA fences any node that loses quorum.
func (c *Case) armed() checker.Tri {
	ha := c.report.HA
	switch {
	case c.report.Standing.NoWatchdog:
		return checker.No
	case ha == nil || !ha.Known:
		return checker.Unknown
	case slices.ContainsFunc(ha.Nodes, func(h checker.HANode) bool { return h.Armed == checker.Yes }):
		return checker.Yes
	}

	for _, n := range c.report.Cluster.Nodes {
		if !slices.ContainsFunc(ha.Nodes, func(h checker.HANode) bool { return h.Name == n.Name && h.Armed == checker.No }) {
			return checker.Unknown
		}
	}

	return checker.No
}

// onOnePort reports whether links all leave this node through one port or bond, towards a node at the other end.
func (c *Case) onOnePort(links []Link) bool {
	return slices.ContainsFunc(c.farEnd(), func(n checker.Node) bool {
		carriers := c.facts.Ways[n.Name].Links
		apart := func(l Link) bool { return compare(carriers[links[0].Number], carriers[l.Number]) < SharesPort }

		return !slices.ContainsFunc(links[1:], apart)
	})
}

// Conclude answers from a rehearsal.
func (c *Case) Conclude(r *Rehearsal) *Answer {
	result, shown := c.Result(r)
	if shown {
		c = new(*c)
		c.facts = new(*c.facts)
		c.facts.Rehearsals = Remember(c.facts.Rehearsals, result)
	}

	plan := c.plan()
	going, _ := split(plan.Moves)

	a := c.evidence()
	a.Rehearsal = r
	a.setTraffic(c.trafficOf(going))
	a.Checks = slices.DeleteFunc(a.Checks, func(c preflight.Check) bool { return c.Topic == "seen" })
	if len(c.from) > 1 || len(c.to) > 1 {
		a.add("seen", preflight.Note, "Only %s to %s was tested.", a.Source, a.Target)
	}

	ended := "The load stopped because " + r.Why + "."

	switch open, closed := c.targets(); {
	case r.End == EndAborted:
		a.decide(preflight.Unknown, "The rehearsal did not finish, so it did not establish a safe rate.", ended)

	case !shown:
		a.decide(preflight.Unknown, "The rehearsal did not establish a safe rate.", "Even the data of its first step did not arrive in time. A node or the network is busy or very slow.")

	case result.Rate == 0:
		a.decide(preflight.No, "Do not migrate over this network: no rate was found safe.", ended)

	case len(open) == 0:
		a.refuse(preflight.No, clauses(closed))

	case result.Free && c.apart(a.Links):
		a.decideApart(c)

	case result.Free && c.needsNoLimit(a.traffic):
		a.decideByPorts(c)

	case c.limitHolds(a.traffic):
		a.decideByLimit(c)

	case result.Free:
		a.Limit = result.Rate.withReserve()
		a.decide(preflight.Conditional, fmt.Sprintf("Migrate with at most %v. One connection carried %v without delaying any Corosync link.", a.Limit, result.Rate), unprovenAbove)

	default:
		step := r.Steps[r.best()]
		a.Limit = result.Rate.withReserve()
		a.decide(preflight.Conditional, fmt.Sprintf("Migrate with at most %v. At %v, the token margin was %s.",
			a.Limit, step.Delivered, format.Margin(step.Margin)), ended)
		a.Checks = append(a.Checks, r.strayLosses()...)
	}

	if a.Verdict <= preflight.Conditional {
		c.checkWay(a)
		c.mindGuests(a)
		c.addGuests(a, plan)
		a.applyConditions()
	}

	return a
}
