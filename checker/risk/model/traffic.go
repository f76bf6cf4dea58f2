package model

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Traffic returns the messages that pmxcfs sends in the cluster. In each round, pvestatd sends one for each running guest of its node.
// About ten more are for the node, its storages, its tasks and HA; the model sends one of these every second.
func (c Cluster) Traffic() totem.Traffic {
	t := totem.Traffic{Every: time.Second, Period: proxmox.StatusRound}
	for _, n := range c.Nodes {
		t.Burst = append(t.Burst, min(n.Guests, maxGuests/len(c.Nodes)))
	}
	return t
}

// maxGuests limits the simulated guests of a cluster. More of them cost CPU time, and hardly change the result (TestTraffic).
const maxGuests = 256

// WithGuests returns a copy of the cluster with these numbers of running guests, by node name. Other nodes have none.
func (c Cluster) WithGuests(guests map[string]int) Cluster {
	c.Nodes = slices.Clone(c.Nodes)
	for i := range c.Nodes {
		c.Nodes[i].Guests = guests[c.Nodes[i].Name]
	}
	return c
}

// Guests returns the numbers of running guests, by node name.
func (c Cluster) Guests() map[string]int {
	guests := map[string]int{}
	for _, n := range c.Nodes {
		guests[n.Name] = n.Guests
	}
	return guests
}

// AllGuests returns the number of running guests in the cluster.
func (c Cluster) AllGuests() (guests int) {
	for _, n := range c.Nodes {
		guests += n.Guests
	}
	return guests
}
