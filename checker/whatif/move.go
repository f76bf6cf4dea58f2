package whatif

import (
	"fmt"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"maps"
	"slices"
	"strings"
)

// move takes one node to another site.
type move struct {
	node int // its index
	to   string
}

// moves reads the values of Changes.Move.
func (c *Cluster) moves(texts []string) (out []move, err error) {
	const hint = "--move pve3:south"

	for _, text := range SplitList(strings.Join(texts, ",")) {
		colon := strings.LastIndex(text, ":") // A node may be named by an IPv6 address.
		if colon < 1 || colon == len(text)-1 {
			return nil, refuse(hint, "--move %q is not NODE:SITE", text)
		}

		n := c.node(text[:colon])
		if n == nil {
			return nil, refuse("the nodes are "+c.nodeNames(), "--move: no node is named %q", text[:colon])
		}

		m := move{c.Index(n.ID), text[colon+1:]}
		switch from := c.Nodes[m.node].Site; {
		case strings.ContainsAny(m.to, "=/"):
			return nil, refuse(hint, "--move %s: the name of a site cannot have = or /", text)
		case from == "":
			return nil, refuse("name the present sites with --site", "--move %s: %s has no site", text, n.Name)
		case from == m.to:
			return nil, refuse("leave out the nodes that have moved", "--move %s: %s is at site %s already", text, n.Name, from)
		case slices.ContainsFunc(out, func(other move) bool { return other.node == m.node }):
			return nil, refuse("give each node one destination", "--move: %s moves twice", n.Name)
		}

		out = append(out, m)
	}

	return out, nil
}

// AtOneSite returns the cluster with all its nodes at one site.
func (c Cluster) AtOneSite(site string) (Cluster, error) {
	return c.placed(slices.Repeat([]string{site}, len(c.Nodes)))
}

// placed returns the cluster with other sites, by the index of the node.
func (c Cluster) placed(sites []string) (Cluster, error) {
	c.Sites = map[string]string{}
	for i, n := range c.Nodes {
		c.Sites[n.Name] = sites[i]
	}

	return c.read(c.Conf.File)
}

// moved returns the cluster after all moves.
func (c Cluster) moved(texts []string) (Cluster, error) {
	moves, err := c.moves(texts)
	if err != nil || len(moves) == 0 {
		return c, err
	}

	sites := make([]string, len(c.Nodes))
	for i, n := range c.Nodes {
		sites[i] = n.Site
	}
	for _, m := range moves {
		sites[m.node] = m.to
	}

	// The server of the quorum device stays behind, and then has a site to itself.
	if slices.Contains(c.sites(), c.DeviceSite) && !slices.Contains(sites, c.DeviceSite) {
		c.DeviceSite = ""
	}

	return c.placed(sites)
}

// Way is the order in which nodes move to other sites, one at a time.
//
// It is safe if the others keep quorum, Ceph's too, while each node travels, and if each layout in between survives
// every single failure that both the first and the last layout survive.
type Way struct {
	Safe  bool   `json:"safe"`  // if not, no order is, and Steps is the least harmful one
	Steps []Step `json:"steps"` // in order

	// Accepted has the failures that the first or the last layout does not survive. They do not count against an order.
	Accepted []string `json:"accepted,omitempty"`

	Remedies []Remedy `json:"remedies,omitempty"`  // changes to make first; each alone makes some order safe
	OnlyCeph bool     `json:"only_ceph,omitempty"` // some order would be safe for Corosync
}

// Step is the move of one node.
type Step struct {
	Node string `json:"node"`
	From string `json:"from"`
	To   string `json:"to"`

	Blocked  bool     `json:"blocked"`             // the others do not certainly keep quorum while the node is off
	Travel   string   `json:"travel"`              // the same in words
	MustHold []string `json:"must_hold,omitempty"` // what may not fail meanwhile, besides Way.Accepted

	Layout  map[string]int `json:"layout"`            // the number of nodes at each site after its arrival
	Exposed []string       `json:"exposed,omitempty"` // what may not fail then, besides Way.Accepted
}

// LayoutText returns the Layout in words: "a: 3, b: 1".
func (s *Step) LayoutText() string {
	var parts []string
	for _, site := range slices.Sorted(maps.Keys(s.Layout)) {
		parts = append(parts, fmt.Sprintf("%s: %d", site, s.Layout[site]))
	}

	return strings.Join(parts, ", ")
}

// Remedy is a change that makes a move safe.
type Remedy struct {
	Change string `json:"change"` // as flags of the command line
	Text   string `json:"text"`
}

// findWay returns the best order for the moves of a change. Its other parts are made first.
func (j *judge) findWay(change Changes) (*Way, error) {
	r, err := j.routeOf(change)
	if err != nil {
		return nil, err
	}

	way := r.way()
	if way.Safe {
		return way, nil
	}

	if r.Ceph != nil {
		withoutCeph := *j
		withoutCeph.Cluster.Ceph = nil
		other, err := withoutCeph.routeOf(change)
		way.OnlyCeph = err == nil && other.way().Safe
	}

	const maxRemedies = 3
	for _, x := range r.remedies() {
		// A remedy that makes the first or the last layout worse would only lower the bar.
		other, err := j.routeOf(change.and(x.Changes))
		if err != nil || other.acceptsMoreThan(r) || !other.way().Safe {
			continue
		}

		flags := x.Changes.String()
		enough := func(smaller Remedy) bool { return strings.Contains(flags, smaller.Change) }
		if !slices.ContainsFunc(way.Remedies, enough) {
			way.Remedies = append(way.Remedies, Remedy{flags, x.String()})
		}
		if len(way.Remedies) == maxRemedies {
			break
		}
	}

	return way, nil
}

// routeOf returns the route for the moves of a change.
func (j *judge) routeOf(change Changes) (*route, error) {
	texts := change.Move
	change.Move = nil

	first, err := j.Cluster.With(change)
	if err != nil {
		return nil, err
	}

	moves, err := first.moves(texts)
	if err != nil {
		return nil, err
	}

	return newRoute(first, moves)
}

// remedies returns changes that may make a move safe, the smallest first.
func (r *route) remedies() []candidate {
	out := r.layouts()

	third := "THIRD"
	for slices.Contains(r.places, third) {
		third += "2"
	}
	out = append(out, candidate{Add: []string{"SPARE:" + third}, text: "add a spare node at another site"})
	for _, site := range r.places {
		out = append(out, candidate{Add: []string{"SPARE:" + site}, text: "add a spare node at site " + site})
	}

	if d := r.Quorum.Device; d == nil {
		name := r.Nodes[r.moves[0].node].Name
		out = append(out, candidate{Votes: []string{name + "=2"}, text: "give " + name + " a second vote"})
	} else if d.Algorithm != votequorum.LMS {
		text := "use the algorithm lms for the QDevice, which then must not fail while a node is off"
		out = append(out, candidate{Device: d.Host + ":lms", text: text})
	}

	if len(r.Links) == 1 {
		for _, x := range slices.Clone(out) {
			if x.Links == 0 {
				out = append(out, x.and(candidate{Links: 2, text: "add a second link"}))
			}
		}
	}

	return out
}

// concludeMove makes an answer about the last layout one about the whole move.
func (r *Report) concludeMove() {
	afterwards := "; after the move, " + r.Text

	if r.Way.Safe {
		r.Text = "the move is safe in the order below" + afterwards
		return
	}

	r.Text = "no order of the move is safe" + afterwards
	if r.Answer != Bad {
		r.Answer = Change
	}

	switch {
	case len(r.Way.Remedies) > 0, r.Last().needsRepair():
	case r.Way.OnlyCeph && r.Last().cluster.Ceph.DataExamined():
		r.Next = append(r.Next, "only Ceph makes the move unsafe: check where its monitors and the copies of its pools are")
	case r.Way.OnlyCeph:
		r.Next = append(r.Next, "only Ceph's monitors make the move unsafe: add some, or put them on other nodes, and try that with --ceph")
	default:
		r.Answer = Bad
		r.Next = append(r.Next, "none of the tested changes makes the move safe: make the marked steps in one maintenance window, "+
			"with HA disarmed, so that a failure cannot get nodes fenced")
	}
}
