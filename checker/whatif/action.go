package whatif

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Action is something that an operator takes out of service. All its parts happen at once.
type Action struct {
	Stop   []uint32 // nodes that stop
	Site   string   // a site that loses power: its nodes stop, and the device's server if it is there
	Links  []int    // links that go down
	At     uint32   // the node at which Links go down; 0: all nodes
	Device bool     // the quorum device's server stops

	DevicePath bool // the nodes at which Links go down also lose their path to the quorum device

	Also []Unplugged // what single nodes lose with Links, because it shares their ports
}

// Unplugged is what one node loses with a port.
type Unplugged struct {
	Node       uint32
	Links      []int
	DevicePath bool
}

// Try returns the cost of an action from c.Present, and the cost of each failure that could follow while it lasts.
// There are no such failures unless all remaining members certainly keep quorum. The arguments are as for Stand.
func Try(c Cluster, stakes map[uint32]Stake, a Action) (Cost, []NextFailure, error) {
	now, err := c.standingLayout(stakes)
	if err != nil {
		return Cost{}, nil, err
	}

	if a.Site != "" && !slices.Contains(now.places, a.Site) {
		return Cost{}, nil, fmt.Errorf("site %q is not among the sites that can be examined (at most %d)", a.Site, MaxSites)
	}

	cost := now.cost(now.predict(now.during(a)), stakes)
	if cost.MayFail != proxmox.Yes {
		return cost, nil, nil
	}

	c.Present = now.presentDuring(a)
	meanwhile, err := Stand(c, stakes)

	return cost, meanwhile.Next, err
}

// during returns what works while an action lasts.
func (l *layout) during(a Action) connectivity {
	w := l.whole
	w.down |= l.bits(a.Stop)
	w.device = w.device && !a.Device

	if a.Site != "" {
		l.failSite(&w, slices.Index(l.places, a.Site))
	}

	if a.At == 0 {
		l.failShared(&w, Shared{Links: a.Links})
	} else {
		l.failPort(&w, Port{Node: a.At, Links: a.Links})
	}

	for _, u := range a.Also {
		l.failPort(&w, Port{Node: u.Node, Links: u.Links})
		if u.DevicePath {
			w.noDevice |= l.bits([]uint32{u.Node})
		}
	}

	switch {
	case !a.DevicePath:
	case a.At == 0:
		w.noDevice |= l.running(&w)
	default:
		w.noDevice |= l.bits([]uint32{a.At})
	}

	return w
}

// presentDuring returns the present state with the effects of an action.
func (l *layout) presentDuring(a Action) *Present {
	var p Present
	if l.Present != nil {
		p = *l.Present
	}

	during := l.during(a)
	members := l.ids(l.running(&l.whole))
	p.Absent = l.ids(during.down)
	p.NoDevice = l.ids(during.noDevice)

	switch {
	case l.whole.device && !l.deviceRuns(&during):
		p.NoDevice = members
	case during.nearDevice:
		p.DeviceUnknown = members
	}

	p.Down = slices.Clone(p.Down)
	for _, link := range a.Links {
		for _, node := range members {
			if a.At == 0 || a.At == node {
				p.Down = append(p.Down, Pairs{Link: link, Node: node, Peers: members})
			}
		}
	}
	for _, u := range a.Also {
		for _, link := range u.Links {
			p.Down = append(p.Down, Pairs{Link: link, Node: u.Node, Peers: members})
		}
	}

	return &p
}
