package simulation

import (
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TakeTurn waits until a task that acts on the whole cluster may work. See Config.Turn.
func (c *Cluster) TakeTurn(task string) { c.takeTurn(0, task) }

// TakeTurn waits until a task of the node may work. See Config.Turn.
func (n *Node) TakeTurn(task string) { n.cluster.takeTurn(n.ID, task) }

func (c *Cluster) takeTurn(node uint32, task string) {
	if c.config.Turn != nil {
		c.config.Turn(node, task)
	}
}

// seed differs from node to node, and is never zero.
func (n *Node) seed() uint64 { return n.cluster.config.Seed<<32 | uint64(n.ID) }

// Follow returns a follower of Proxmox VE that reads at times which the seed decides.
func (n *Node) Follow(reader proxmox.Reader) *proxmox.Follower {
	return proxmox.NewFollower(proxmox.Feed{Reader: reader, Rand: rand.New(rand.NewPCG(n.seed(), uint64(time.Now().UnixNano())))})
}

// orderedPacer is the pacer of a host, which takes a turn each time that it wakes.
type orderedPacer struct {
	probe.Pacer
	node *Node
}

func (n *Node) newPacer() (probe.Pacer, error) {
	pacer, err := n.Host.NewPacer()
	return orderedPacer{pacer, n}, err
}

// Wait implements probe.Pacer.
func (p orderedPacer) Wait(until time.Time) (time.Time, error) {
	now, err := p.Pacer.Wait(until)
	p.node.TakeTurn("probes")
	return now, err
}
