package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// clusterStatus is /cluster/status (pve-manager API2/Cluster.pm get_status): one entry for the cluster, unless the node is in none,
// and one for each node.
type clusterStatus []struct {
	Type    proxmox.Text
	Name    proxmox.Text
	Version proxmox.Int
	Quorate proxmox.Bool
	NodeID  proxmox.Int
	IP      proxmox.Text
	Local   proxmox.Bool
	Online  proxmox.Bool
}

// fill adds the members to s, but not the quorum, which can be wrong in this path (see package proxmox).
func (c clusterStatus) fill(s *proxmox.Snapshot) error {
	s.Standalone = proxmox.Yes
	for _, e := range c {
		switch e.Type {
		case "cluster":
			s.Standalone, s.ClusterName, s.ConfigVersion = proxmox.No, string(e.Name), e.Version.Uint()
			s.StatusQuorate = e.Quorate.Tri
		case "node":
			n := proxmox.Node{ID: uint32(e.NodeID.Uint()), Name: string(e.Name), Local: e.Local.Tri == proxmox.Yes, Online: e.Online.Tri}
			n.IP, _ = netip.ParseAddr(string(e.IP))
			if n.Local {
				s.View = n.Name
			}
			s.Nodes = append(s.Nodes, n)
		}
	}
	if len(s.Nodes) == 0 {
		return errors.New("the answer has no nodes")
	}
	if s.Standalone == proxmox.Yes && len(s.Nodes) > 1 {
		s.Standalone = proxmox.Unknown
	}
	slices.SortFunc(s.Nodes, func(a, b proxmox.Node) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

// haManager is /cluster/ha/status/manager_status (pve-ha-manager API2/HA/Status.pm): the status files of the HA manager and the LRMs, and the quorum.
type haManager struct {
	Manager json.RawMessage            `json:"manager_status"`
	LRM     map[string]json.RawMessage `json:"lrm_status"`
	Quorum  struct {
		Node    proxmox.Text
		Quorate proxmox.Bool
	}
}

// fill adds quorum and HA to s.
func (m haManager) fill(s *proxmox.Snapshot) error {
	s.Quorate, s.View = m.Quorum.Quorate.Tri, cmp.Or(s.View, string(m.Quorum.Node))
	status, err := proxmox.ParseManager(m.Manager)
	if err != nil {
		return err
	}
	lrms := map[string][]byte{}
	for name, file := range m.LRM {
		lrms[name] = file
	}
	status = status.WithLRMs(lrms)
	s.HA, s.Services = status.HA, status.Services
	for i := range s.Nodes {
		s.Nodes[i].HAState = status.Nodes[s.Nodes[i].Name]
	}
	return nil
}

// resources is /cluster/resources.
type resources []struct {
	Type     proxmox.Text
	VMID     proxmox.Int
	Name     proxmox.Text
	Node     proxmox.Text
	Template proxmox.Bool
	Status   proxmox.Text
}

func (r resources) guests() []proxmox.Guest {
	var guests []proxmox.Guest
	for _, e := range r {
		kind := proxmox.GuestKind(e.Type)
		if kind != proxmox.VM && kind != proxmox.Container || !e.VMID.Known {
			continue
		}
		g := proxmox.Guest{
			ID: int(e.VMID.N), Name: string(e.Name), Kind: kind, Node: string(e.Node), Template: e.Template.Tri == proxmox.Yes,
		}
		if e.Status != "" && e.Status != "unknown" {
			g.Running = proxmox.TriOf(e.Status != "stopped")
		}
		guests = append(guests, g)
	}
	slices.SortFunc(guests, func(a, b proxmox.Guest) int { return cmp.Compare(a.ID, b.ID) })
	return guests
}

// joinInfo is /cluster/config/join. It has all data of the paths below /cluster/config, and only it has the digest.
type joinInfo struct {
	Digest proxmox.Text `json:"config_digest"`
	Totem  struct {
		Version proxmox.Int `json:"config_version"`
	}
	Nodes []struct {
		Name  proxmox.Text
		Votes proxmox.Int `json:"quorum_votes"` // absent: no votes
	} `json:"nodelist"`
}

func (j joinInfo) conf() proxmox.Conf {
	c := proxmox.Conf{Digest: string(j.Digest), Version: j.Totem.Version.Uint(), Votes: map[string]int{}}
	for _, n := range j.Nodes {
		c.Votes[string(n.Name)] = int(n.Votes.Uint())
	}
	return c
}

// haRules is /cluster/ha/rules, or /cluster/ha/groups before Proxmox VE 9.
type haRules []map[string]proxmox.Text

func (h haRules) list(groups map[string][]string) []proxmox.Rule {
	var rules []proxmox.Rule
	for _, e := range h {
		keys := map[string]string{}
		for key, text := range e {
			keys[key] = string(text)
		}
		if group := keys["group"]; group != "" {
			rules = append(rules, proxmox.GroupRule(group, keys, groups[group]))
		} else if rule, ok := proxmox.RuleFrom(keys["type"], keys["rule"], keys); ok {
			rules = append(rules, rule)
		}
	}
	return rules
}
