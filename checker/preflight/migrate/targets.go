package migrate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file checks the way to each target, without a load.

// Login logs in on the target of each Plan as a migration does. It returns an error for each, which is nil after a success.
type Login func([]Plan) []error

// TryLogins has login try each target that may take guests. It does nothing unless the answering node is a source.
func (c *Case) TryLogins(login Login) {
	if verdict, _ := c.obstacle(); verdict != preflight.Yes || login == nil || !has(c.from, c.report.Node.ID) {
		return
	}

	var plans []Plan
	for _, n := range c.to {
		if p := c.planTo(n); c.closed(n) == "" && p.Target.Address.IsValid() {
			plans = append(plans, p)
		}
	}

	c.logins = map[string]error{}
	for i, err := range login(plans) {
		c.logins[plans[i].Target.Name] = err
	}
}

// planTo returns the way from the source to a node.
func (c *Case) planTo(target checker.Node) Plan {
	source, _ := c.Ends()

	return Plan{
		Source:  Host{NodeRef: source.NodeRef, Address: c.facts.Hosts[source.Name]},
		Target:  Host{NodeRef: target.NodeRef, Address: c.facts.Hosts[target.Name]},
		Network: c.facts.Settings.Network,
	}
}

// closed returns a clause if a node takes no guests, and otherwise "".
func (c *Case) closed(n checker.Node) string {
	if n.Member != checker.Yes {
		return n.Name + " is not a member of the cluster"
	}

	// What HA says about a node counts even while the guests are in doubt.
	if ha := c.report.HA; ha != nil && ha.Placement != nil {
		network, host := c.facts.Settings.Network, ha.Placement.Offer(n.Name).Host
		listed := network.IsValid() && host != nil && host.Network == network

		switch state := ha.Placement.Node(n.Name); {
		case state.Maintenance:
			return n.Name + " is in maintenance"
		case state.Away:
			return "HA considers " + n.Name + " to be offline"
		case listed && len(host.Addresses) != 1:
			return fmt.Sprintf("%s has %d addresses in the migration network %s, and a migration needs exactly one", n.Name, len(host.Addresses), network)
		}
	}

	if err := c.logins[n.Name]; err != nil {
		return strings.TrimSuffix(err.Error(), ".")
	}

	return ""
}

// targets returns the names of the targets that take guests, and a clause for each of the others.
func (c *Case) targets() (open, closed []string) {
	for _, n := range c.to {
		if why := c.closed(n); why != "" {
			closed = append(closed, why)
		} else {
			open = append(open, n.Name)
		}
	}

	return open, closed
}

// clauses makes one sentence of a few clauses.
func clauses(all []string) string {
	const most = 3
	if len(all) > most {
		all = append(slices.Clone(all[:most-1]), fmt.Sprintf("%d more nodes cannot accept guests", len(all)-most+1))
	}

	return strings.Join(all, "; ") + "."
}

// checkWay adds the state of the targets, the logins there, and earlier failures. At least one target is open.
func (c *Case) checkWay(a *Answer) {
	open, closed := c.targets()
	if len(closed) > 0 {
		a.add("targets", preflight.Note, "Excluded: %s", clauses(closed))
	}

	untried := slices.DeleteFunc(slices.Clone(open), func(name string) bool {
		_, tried := c.logins[name]
		return tried
	})
	switch network := c.facts.Settings.Network; {
	case len(untried) > 0:
		a.add("ssh", preflight.Unseen, "The SSH login to %s was not tested. To test it, run 'quorumwatch preflight' as root on %s, without --agent.",
			format.Few(untried), a.Source)
	case network.IsValid():
		a.add("ssh", preflight.Fine, "%s can log in to %s, at its only address in %s.", a.Source, format.Few(open), network)
	default:
		a.add("ssh", preflight.Fine, "%s can log in to %s.", a.Source, format.Few(open))
	}

	c.checkFailures(a, open)
}

// failureCounts is the time for which a failed migration is a condition, unless a later one succeeds.
const failureCounts = 24 * time.Hour

// checkFailures adds the newest failure towards some targets.
func (c *Case) checkFailures(a *Answer, targets []string) {
	for _, f := range c.facts.Failures {
		if has(c.from, c.report.Node.ID) && (f.Target == "" || slices.Contains(targets, f.Target)) {
			a.Failures = append(a.Failures, f)
		}
	}
	if len(a.Failures) == 0 {
		return
	}

	f := a.Failures[0]
	text := format.Plural(f.Count, "The last migration", fmt.Sprintf("The last %d migrations", f.Count))
	if f.Target != "" {
		text += " to " + f.Target
	}
	text += fmt.Sprintf(" failed (guest %s, %s)", f.Guest, f.At.Local().Format("2 Jan 15:04 MST"))
	if f.Reason != "" {
		text += ": " + strings.TrimRight(f.Reason, ".!")
	}

	if c.now.Sub(f.At) > failureCounts {
		a.add("failed", preflight.Note, "%s.", text)
		return
	}
	a.add("failed", preflight.Condition, "%s. Fix the cause, and try a single guest first.", text)
}
