package proxmox

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Placement is all that decides where HA takes the guests of a node that stops. placement/DESIGN.md describes it.
type Placement = placement.Cluster

// GuestGroup is the guests of one node that may run, and could start on the same other nodes for the same reason.
type GuestGroup struct {
	Node      string   `json:"node"`
	Managed   bool     `json:"managed"`             // HA manages them
	Tie       Tie      `json:"tie,omitempty"`       // "": they could start on any node
	Elsewhere []string `json:"elsewhere,omitempty"` // with a Tie: the other nodes on which they could start
	Count     int      `json:"count"`
	First     []string `json:"first"` // the SIDs of the first few
}

// Tie is what limits the nodes on which a guest can start: device, disk, storage, rule or unread.
type Tie string

// ForbiddenNodes returns, by SID, the nodes that HA's rules forbid for a service while the other services stay where they are.
func (s *Snapshot) ForbiddenNodes() map[string][]string {
	rules := s.rulesInForce()
	forbidden := map[string][]string{}

	for _, r := range rules.node {
		for _, n := range s.Nodes {
			if _, named := r.Nodes[n.Name]; named || !r.Strict {
				continue
			}
			for _, sid := range r.Services {
				forbidden[sid] = append(forbidden[sid], n.Name)
			}
		}
	}

	for _, r := range rules.apart {
		for _, v := range s.Services {
			if !v.Countable() || !slices.Contains(r.Services, v.SID) {
				continue
			}
			for _, sid := range r.Services {
				if sid != v.SID {
					forbidden[sid] = append(forbidden[sid], v.Node)
				}
			}
		}
	}

	return forbidden
}

// defaultWorkers applies without max_workers in datacenter.cfg (HA/Env/PVE2.pm get_max_workers).
const defaultWorkers = 4

// placement returns s.Placement with the present nodes, services and rules. Without one, guests count as needing nothing.
func (s *Snapshot) placement() *Placement {
	var c Placement
	if s.Placement != nil {
		c = *s.Placement
	}

	if s.HA.State == HADisarmed || s.HA.State == HADisarming {
		c.Disarm = cmp.Or(c.Disarm, placement.Freeze)
	} else {
		c.Disarm = ""
	}

	c.Workers = cmp.Or(c.Workers, defaultWorkers)
	c.Nodes = s.placeNodes(&c)
	c.Guests = s.placeGuests(c.Guests)

	rules := s.rulesInForce()
	c.Affinities, c.Together, c.Apart = nil, rules.bundles, rules.separate
	for _, r := range rules.node {
		affinity := placement.Affinity{Guests: r.Services, Strict: r.Strict, FromRules: !r.Group, NoFailback: r.NoFailback}
		for _, n := range s.Nodes {
			if priority, named := r.Nodes[n.Name]; named {
				affinity.Nodes = append(affinity.Nodes, placement.Rank{Node: n.Name, Priority: priority})
			}
		}
		c.Affinities = append(c.Affinities, affinity)
	}

	return &c
}

// placeNodes returns the nodes as HA sees them. Only requested knows of maintenance that has not begun.
func (s *Snapshot) placeNodes(requested *Placement) []placement.Node {
	nodes := make([]placement.Node, len(s.Nodes))
	for i, n := range s.Nodes {
		lrm, _ := s.HA.LRM(n.Name)
		offline := n.Online == No && s.Quorate == Yes // Without quorum it is unknown which other nodes are online.

		nodes[i] = placement.Node{
			Name:        n.Name,
			Maintenance: n.HAState == LRMMaintenance || lrm.Mode == LRMMaintenance || requested.Node(n.Name).Maintenance,
			Away:        offline || !slices.Contains([]string{"", "online", LRMMaintenance}, n.HAState),
		}
	}

	return nodes
}

// placeGuests groups the guests that may run and those that HA's rules count. earlier has their needs.
func (s *Snapshot) placeGuests(earlier []placement.Group) []placement.Group {
	known := map[string]*placement.Needs{}
	for _, group := range earlier {
		for _, sid := range group.IDs {
			known[sid] = group.Needs
		}
	}

	unread := &placement.Needs{Start: placement.Reach{Doubt: placement.Unread}, Move: placement.Reach{Doubt: placement.Unread}}
	needsOf := func(sid string) *placement.Needs {
		if needs, read := known[sid]; read || s.Placement == nil {
			return needs
		}

		return unread
	}

	sids := make([]string, len(s.Guests))
	stopped := map[string]bool{}
	for i := range s.Guests {
		if sids[i] = s.Guests[i].SID(); !s.Guests[i].MayRun() {
			stopped[sids[i]] = true
		}
	}

	grouper := placement.Grouper{Groups: []placement.Group{}}
	managed := map[string]bool{}
	for _, v := range s.Services {
		managed[v.SID] = true
		if state, counts := v.placed(stopped[v.SID]); counts {
			grouper.Add(v.SID, placement.Situation{Node: v.Node, Target: v.Target, State: state, Needs: needsOf(v.SID)})
		}
	}

	for i, sid := range sids {
		if !managed[sid] && !stopped[sid] {
			grouper.Add(sid, placement.Situation{Node: s.Guests[i].Node, Needs: needsOf(sid)})
		}
	}

	return grouper.Groups
}

// placed returns the state of a service for its placement, and false if it plays no part there.
func (v Service) placed(stopped bool) (placement.State, bool) {
	switch {
	case v.Fenced():
		return placement.Recovering, !stopped // The manager fences stopped services, too.
	case v.State == "freeze" && !stopped:
		return placement.Frozen, true
	case v.State == "error" && !stopped:
		return placement.Failed, true
	case v.State == "freeze", v.State == "error":
		return placement.Down, true
	}

	return placement.Started, v.Countable() && v.State != "request_stop"
}
