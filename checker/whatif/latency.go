package whatif

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file applies Proxmox's limit for the latency. It holds for assumed and for measured links, in every command.

// latencyCure is what helps against a latency above the limit.
const latencyCure = "use a link with lower latency, or accept a setup that Proxmox does not support; no setting changes this limit"

// latency is the usual round-trip time between two nodes on a link.
type latency struct {
	rtt      time.Duration
	link     int
	from, to string
}

// excess says in a clause how the latency exceeds Proxmox's limit in a cluster of so many nodes, or returns "".
func (l latency) excess(nodes int) string {
	if l.rtt < proxmox.SupportedRTT {
		return ""
	}

	text := fmt.Sprintf("link %d has a latency of %s between %s and %s, and Proxmox VE requires less than %d ms",
		l.link, format.Round(l.rtt), l.from, l.to, proxmox.SupportedRTT.Milliseconds())
	if l.rtt >= proxmox.UnstableRTT && nodes > proxmox.SmallCluster {
		text += fmt.Sprintf("; above %d ms, more than three nodes are unlikely to be stable", proxmox.UnstableRTT.Milliseconds())
	}

	return text
}

// worstLatency returns the highest latency of a cluster on any link. A backup link counts, because it may have to carry the token.
func (p paths) worstLatency(c *Cluster) (worst latency) {
	for _, there := range c.Paths() {
		back := trace.Path{From: there.To, To: there.From, Link: there.Link}
		if rtt := p[there].Delay.Usual + p[back].Delay.Usual; rtt > worst.rtt {
			worst = latency{rtt, there.Link, c.Name(there.From), c.Name(there.To)}
		}
	}

	return worst
}

// addLatency rules out a good answer if a link of the changed cluster exceeds the limit.
func (j *judge) addLatency(r *Report) error {
	c := r.Last().cluster

	network, err := j.network(c)
	if err != nil {
		return err
	}
	if excess := network.worstLatency(c).excess(len(c.Nodes)); excess != "" {
		r.addObstacle(Change, excess, latencyCure)
	}

	return nil
}
