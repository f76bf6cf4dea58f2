package migrate

import (
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Result is what an agent remembers of a Rehearsal.
type Result struct {
	Source   string       `json:"source"`
	Target   string       `json:"target"`
	Network  netip.Prefix `json:"network,omitzero"`
	Insecure bool         `json:"insecure,omitempty"`
	At       time.Time    `json:"at"`

	// Rate is the highest that did no harm. It is 0 if the first one did.
	Rate Rate `json:"rate"`

	// Free says that one connection carries no more, and that no link noticed it. More connections may carry more.
	Free bool `json:"free,omitempty"`

	// Harmed says that Corosync noticed a higher rate. Delayed has the links that did, if that is known.
	Harmed  bool  `json:"harmed,omitempty"`
	Delayed []int `json:"delayed_links,omitempty"`
}

// resultCounts is how long a Result is evidence. It outlasts the time between two rolling updates.
const resultCounts = 365 * 24 * time.Hour

// Result returns what to remember of a rehearsal, and false if it has shown nothing.
func (c *Case) Result(r *Rehearsal) (Result, bool) {
	source, target := c.Ends()
	settings := c.facts.Settings
	result := Result{Source: source.Name, Target: target.Name, Network: settings.Network, Insecure: settings.Insecure, At: c.now}
	result.Harmed, result.Delayed = r.End == EndSign, r.Delayed

	switch best := r.best(); {
	case r.End == EndAborted, best < 0 && r.End == EndFull:
		return Result{}, false

	// Without ssh a migration can be faster than the load was, and reach a line that the load did not fill.
	case r.End == EndUnnoticed && !settings.Insecure:
		result.Rate, result.Free = r.Steps[len(r.Steps)-1].Delivered, true

	case best >= 0:
		result.Rate = min(r.Steps[best].Load, r.Steps[best].Delivered)
	}

	return result, true
}

// Remember returns some results, the newest first, with a new one in place of the earlier one between the same nodes.
func Remember(all []Result, r Result) []Result {
	replaced := func(old Result) bool {
		return old.Source == r.Source && old.Target == r.Target || r.At.Sub(old.At) > resultCounts
	}

	return append([]Result{r}, slices.DeleteFunc(slices.Clone(all), replaced)...)
}

// rehearsed returns the newest Result from a source to the place of the targets, with the present settings; nil if there is none.
func (c *Case) rehearsed() *Result {
	for i, r := range c.facts.Rehearsals {
		k := slices.IndexFunc(c.report.Cluster.Nodes, func(n checker.Node) bool { return n.Name == r.Target })
		if k < 0 || c.now.Sub(r.At) > resultCounts || !slices.Contains(namesOf(c.from), r.Source) {
			continue
		}

		target, settings := c.report.Cluster.Nodes[k], c.facts.Settings
		samePlace := has(c.to, target.ID) || c.atOnePlace(append(slices.Clone(c.to), target))
		if samePlace && r.Network == settings.Network && r.Insecure == settings.Insecure {
			return &c.facts.Rehearsals[i]
		}
	}

	return nil
}

// when returns "the rehearsal of 2 Jan".
func (r *Result) when() string { return "the rehearsal of " + r.At.Local().Format("2 Jan") }
