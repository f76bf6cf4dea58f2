package model

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Cluster is the part of a cluster's configuration that the model needs. What-if questions change a copy.
type Cluster struct {
	Nodes      []Node // ascending by ID
	Links      []Link // ascending by Number; the index is the link's number in the model
	Totem      totem.Params
	Timeouts   totem.Timeouts // from Totem, or from the running daemon
	Mode       totem.LinkMode
	FastDataUp bool // libknet 1.27 and later
	Quorum     votequorum.Config

	// SmallPackets is corosync.Config.SmallPackets. The ring of the model has only small ones.
	SmallPackets bool

	// Budget limits the rings of Run and Start, for all copies of the cluster together. It may be nil.
	Budget *Budget
}

// Node is a node of a cluster. Its index in Cluster.Nodes is its number in the model.
type Node = trace.Node

// NodeRef identifies a node.
type NodeRef struct {
	ID   uint32 `json:"id"`
	Name string `json:"name"`
}

// Link is a knet link.
type Link struct {
	Number   int
	Priority int
	Params   totem.LinkParams   // as written
	Timeouts totem.LinkTimeouts // effective
}

// ErrNoRing is returned for a configuration without nodes or links.
var ErrNoRing = errors.New("model: the configuration has no nodes with a knet link")

// FromConfig returns the Cluster of a corosync.conf. sites maps node names to sites; libknet is its version, "" for the newest.
func FromConfig(c *corosync.Config, sites map[string]string, libknet string) (Cluster, error) {
	if len(c.Nodes) == 0 || len(c.Links) == 0 || c.Transport != "knet" {
		return Cluster{}, ErrNoRing
	}
	out := Cluster{Totem: c.Totem, Timeouts: c.Timeouts(), FastDataUp: totem.FastDataUp(libknet), Quorum: c.Quorum, SmallPackets: c.SmallPackets()}
	switch c.LinkMode {
	case "active":
		out.Mode = totem.Active
	case "rr":
		out.Mode = totem.RoundRobin
	}
	for _, n := range c.Nodes {
		out.Nodes = append(out.Nodes, Node{ID: n.ID, Name: n.Name, Site: sites[n.Name]})
	}
	slices.SortFunc(out.Nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	for _, l := range c.Links {
		out.Links = append(out.Links, Link{l.Number, l.Priority, l.Params, l.Params.Timeouts(out.Timeouts.Token)})
	}
	return out, nil
}

// Index returns the model's number of a node, or -1.
func (c Cluster) Index(node uint32) int {
	if i := int(node) - 1; i >= 0 && i < len(c.Nodes) && c.Nodes[i].ID == node { // most clusters count from 1
		return i
	}
	return slices.IndexFunc(c.Nodes, func(n Node) bool { return n.ID == node })
}

// Name returns the name of a node, or "node 3" for one that the cluster does not have.
func (c Cluster) Name(node uint32) string {
	if i := c.Index(node); i >= 0 {
		return c.Nodes[i].String()
	}
	return Node{ID: node}.String()
}

// Ends returns the nodes of a path of the cluster.
func (c *Cluster) Ends(p trace.Path) (from, to *Node) {
	return &c.Nodes[c.Index(p.From)], &c.Nodes[c.Index(p.To)]
}

// LinkIndex returns the model's number of a link, or -1.
func (c Cluster) LinkIndex(number int) int {
	return slices.IndexFunc(c.Links, func(l Link) bool { return l.Number == number })
}

// Paths returns the directed paths between the nodes, in order.
func (c Cluster) Paths() []trace.Path {
	out := make([]trace.Path, 0, len(c.Nodes)*len(c.Nodes)*len(c.Links))
	for _, from := range c.Nodes {
		for _, to := range c.Nodes {
			for _, l := range c.Links {
				if from.ID != to.ID {
					out = append(out, trace.Path{From: from.ID, To: to.ID, Link: l.Number})
				}
			}
		}
	}
	return out
}

// Path returns the path between two nodes on a link, which are given by their numbers in the model.
func (c *Cluster) Path(from, to, link int) trace.Path {
	return trace.Path{From: c.Nodes[from].ID, To: c.Nodes[to].ID, Link: c.Links[link].Number}
}

// PathNumber returns the model's number of a path: (from*nodes+to)*links+link. It returns -1 if the cluster does not have the path.
func (c *Cluster) PathNumber(p trace.Path) int {
	from, to, link := c.Index(p.From), c.Index(p.To), c.LinkIndex(p.Link)
	if from < 0 || to < 0 || link < 0 {
		return -1
	}
	return (from*len(c.Nodes)+to)*len(c.Links) + link
}

// Best returns the link that knet uses in passive mode out of those whose bit is set: the one with the highest priority, and of equals the lowest
// number (libknet/host.c, _host_dstcache_update_sync). It returns -1 if none is set.
func (c Cluster) Best(links uint16) int {
	best := -1
	for i, l := range c.Links {
		if links>>i&1 != 0 && (best < 0 || l.Priority > c.Links[best].Priority) {
			best = i
		}
	}
	return best
}

// Preferred returns the link that knet uses in passive mode while all links are up.
func (c Cluster) Preferred() Link { return c.Links[c.Best(1<<len(c.Links)-1)] }

// Freeze is how long the failure of a node or path stops the cluster: see totem.Timeouts.Freeze.
func (c Cluster) Freeze() time.Duration { return c.Timeouts.Freeze(c.Quorum.Device != nil) }

// Settings are the conditions under which a ring runs.
type Settings struct {
	Idle   bool          // pmxcfs sends nothing
	Rand   *rand.Rand    // for the phases of the timers; nil: all are zero
	Spread time.Duration // totem.Config.Spread
}

// Ring returns a ring of the cluster that has already formed. Start returns one that also counts events.
func (c Cluster) Ring(net totem.Network, s Settings) (*totem.Ring, error) {
	cfg := totem.Config{
		Nodes: len(c.Nodes), Timeouts: c.Timeouts, Mode: c.Mode, FastDataUp: c.FastDataUp,
		Network: net, Rand: s.Rand, Spread: s.Spread,
	}
	if !s.Idle {
		cfg.Traffic = c.Traffic()
	}
	for _, l := range c.Links {
		cfg.Links = append(cfg.Links, totem.Link{Timeouts: l.Timeouts, Priority: l.Priority})
	}
	return totem.New(cfg)
}
