package demo

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// pve simulates Proxmox VE: it holds the files written by its nodes.
type pve struct {
	nodes []corosync.Node
	stage stage
	mu    sync.Mutex
	lrms  map[string]proxmox.LRM
}

func newPVE(nodes []corosync.Node, s stage) *pve {
	return &pve{nodes: nodes, stage: s, lrms: map[string]proxmox.LRM{}}
}

// pveEvery is the interval at which a node reads the files of the demo.
const pveEvery = time.Second

// unmanaged is the number of a node's guests that HA does not manage.
const unmanaged = 2

// write starts a round of a node's LRM if one is due, and returns the states written by all LRMs.
func (p *pve) write(node string, phase time.Duration, now time.Time) []proxmox.LRM {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lrms[node]
	if round := now.Add(-phase).Truncate(proxmox.LRMRound).Add(phase); l.Stamp.Before(round) {
		l = proxmox.LRM{Node: node, State: "wait_for_agent_lock", Mode: "active", Stamp: now.Truncate(time.Second)}
		if n := p.stage.guests[node]; n > 0 {
			l.State, l.Lock, l.Active = "active", l.Stamp, n-unmanaged
		}
		p.lrms[node] = l
	}
	var all []proxmox.LRM
	for _, n := range p.nodes {
		if l, ok := p.lrms[n.Name]; ok {
			all = append(all, l)
		}
	}
	return all
}

// node returns the view of one node: the current state with quorum, an old one without.
func (p *pve) node(n corosync.Node, daemon agent.Daemon) *pveNode {
	out := &pveNode{pve: p, node: n, daemon: daemon}
	out.latest.Store(&proxmox.Snapshot{})
	return out
}

// pveNode is an agent.Proxmox.
type pveNode struct {
	pve    *pve
	node   corosync.Node
	daemon agent.Daemon
	latest atomic.Pointer[proxmox.Snapshot]
}

// Latest implements agent.Proxmox.
func (n *pveNode) Latest() proxmox.Snapshot { return *n.latest.Load() }

// Run implements agent.Proxmox.
func (n *pveNode) Run(ctx context.Context) error {
	ticker := time.NewTicker(pveEvery)
	defer ticker.Stop()
	var seen []proxmox.LRM
	for {
		now, status := time.Now(), n.daemon.Status()
		if status.Quorum.Quorate {
			seen = n.pve.write(n.node.Name, time.Duration(n.node.ID)*2*time.Second, now)
		}
		s := n.snapshot(now, status, seen)
		n.latest.Store(&s)
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// snapshot returns the content of pmxcfs on this node.
func (n *pveNode) snapshot(now time.Time, status corosync.Status, seen []proxmox.LRM) proxmox.Snapshot {
	s := proxmox.Snapshot{
		At: now, View: n.node.Name, Standalone: proxmox.No, ClusterName: "demo",
		Quorate: proxmox.TriOf(status.Quorum.Known && status.Quorum.Quorate),
		HA:      proxmox.HA{State: proxmox.HAArmed, Master: n.pve.nodes[0].Name, LRMs: seen},
	}
	s.Migration.Known, s.Migration.Network = true, n.pve.stage.migration
	if !n.pve.stage.migration.IsValid() {
		s.Migration.Limit = int64(migrationLimit)
	}
	for part := range proxmox.PartCount {
		s.Origins[part] = proxmox.Origin{Source: proxmox.FromFiles, At: now, View: n.node.Name}
	}
	s.Origins[proxmox.PartConf] = proxmox.Origin{}
	s.Views = []proxmox.View{{Source: proxmox.FromFiles, Node: n.node.Name, Quorate: s.Quorate}}
	s.Watchdog = proxmox.Watchdog{Active: proxmox.TriOf(n.pve.stage.guests[n.node.Name] > 0), Mux: proxmox.Yes}
	for _, l := range seen {
		if l.Node == s.HA.Master {
			s.HA.CRMStamp = l.Stamp
		}
	}
	id := 100
	for _, other := range n.pve.nodes {
		online := slices.ContainsFunc(status.Members, func(m corosync.Member) bool { return m.ID == other.ID && m.Joined })
		s.Nodes = append(s.Nodes, proxmox.Node{
			ID: other.ID, Name: other.Name, Local: other.ID == n.node.ID, Online: proxmox.TriOf(online),
			IP: addrOf(other, 0), // Without it, a question about a migration would ask this machine's resolver.
		})
		for i := range n.pve.stage.guests[other.Name] {
			g := proxmox.Guest{ID: id, Kind: proxmox.VM, Node: other.Name, Running: proxmox.Yes}
			s.Guests = append(s.Guests, g)
			if i >= unmanaged {
				s.Services = append(s.Services, proxmox.Service{SID: g.SID(), Node: other.Name, State: "started"})
			}
			id++
		}
	}
	rule, affinity := n.pve.hostsOnly(s.Services)
	s.Rules, s.Inventory = []proxmox.Rule{rule}, inventory
	s.Placement, s.PlacedAt, s.HAVersion = n.pve.placementOf(&s), now, "5.2.0"
	s.Placement.Affinities = []placement.Affinity{affinity}
	return s
}

// placementOf returns the guests of a Snapshot with their sizes, and what the nodes have left.
func (p *pve) placementOf(s *proxmox.Snapshot) *proxmox.Placement {
	c := &proxmox.Placement{Policy: placement.Conditional, Workers: 2}
	for _, n := range s.Nodes {
		c.Nodes = append(c.Nodes, placement.Node{Name: n.Name, Away: n.Online == proxmox.No && s.Quorate == proxmox.Yes})
	}

	var grouper placement.Grouper
	used := map[string]int64{}
	for _, g := range s.Guests {
		sid, situation := g.SID(), placement.Situation{Node: g.Node}
		if slices.ContainsFunc(s.Services, func(v proxmox.Service) bool { return v.SID == sid }) {
			situation.State = placement.Started
		}
		grouper.Add(sid, situation)

		demand := demandOf(g)
		c.Demands = append(c.Demands, demand)
		used[g.Node] += demand.Used
	}
	c.Guests = grouper.Groups

	for _, n := range s.Nodes {
		c.Offers = append(c.Offers, p.offerOf(n.Name, used[n.Name]))
	}

	return c
}
