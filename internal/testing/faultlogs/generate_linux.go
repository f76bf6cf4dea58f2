package faultlogs

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// Clusters returns the clusters in which faults are played. Their timers are as short as knet allows, whose heartbeat
// thread wakes every 200 ms.
func Clusters() []lab.Spec {
	device := &lab.Qdevice{
		Site:    "q",
		Votes:   1,
		Options: []lab.Option{{Key: "timeout", Value: "1500"}, {Key: "sync_timeout", Value: "3000"}},
		Net:     []lab.Option{{Key: "algorithm", Value: "ffsplit"}},
	}
	specs := []lab.Spec{
		{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 1}}, Links: 1},
		{Sites: []lab.Site{{Name: "a", Nodes: 3}, {Name: "b", Nodes: 2}}, Links: 2},
		{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 2}}, Links: 1, Device: device},
		{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 2}, {Name: "c", Nodes: 1}}, Links: 1},
		{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 1}}, Links: 2},
		{Sites: []lab.Site{{Name: "a", Nodes: 1}, {Name: "b", Nodes: 1}}, Links: 2, Device: device},
	}
	for i := range specs {
		specs[i].Totem = []lab.Option{{Key: "token", Value: "800"}, {Key: "token_coefficient", Value: "0"}}
	}
	return specs
}

// HostClusters returns those of the clusters in which faults of the hosts are played.
func HostClusters() []lab.Spec {
	return slices.DeleteFunc(Clusters(), func(spec lab.Spec) bool { return spec.Device != nil })
}

// generator draws faults for a cluster. It deals the kinds like cards, so that a short series has all of them.
type generator struct {
	random *rand.Rand
	spec   lab.Spec
	nodes  []*lab.Node
	deck   []Kind

	// ofHosts is true if the nodes run pmxcfs. Most faults are then those of a host.
	ofHosts bool
}

// kinds returns the kinds of fault that the cluster can have.
func (g *generator) kinds() []Kind {
	if g.ofHosts {
		return slices.Concat(hostKinds, []Kind{NoStart, CutNode, Pause})
	}

	kinds := []Kind{CutNode, CutOneWay, Loss, Kill, Stop, Pause}
	if len(g.nodes) > 2 {
		kinds = append(kinds, CutPair)
	}
	if len(g.nodes) > 3 {
		kinds = append(kinds, CutSite)
	}
	if g.spec.Links > 1 {
		kinds = append(kinds, CutLink)
	}
	if g.spec.Device != nil {
		kinds = append(kinds, KillServer, CutServer)
	}
	return kinds
}

// next returns the faults of a run: one, or in every fifth run without pmxcfs two that overlap.
func (g *generator) next() []Fault {
	if len(g.deck) == 0 {
		g.deck = shuffled(g.random, g.kinds())
	}
	first := g.fault(g.deck[0])
	g.deck = g.deck[1:]
	if g.ofHosts || g.random.IntN(5) > 0 {
		return []Fault{first}
	}

	for {
		second := g.fault(shuffled(g.random, g.kinds())[0])
		sameDaemon := first.ofDaemon() && second.ofDaemon() && slices.Equal(first.Nodes, second.Nodes)
		if second.Kind != first.Kind && !sameDaemon {
			return []Fault{first, second}
		}
	}
}

func (g *generator) fault(kind Kind) Fault {
	var names, site, elsewhere []string
	nodes := shuffled(g.random, g.nodes)
	for _, n := range nodes {
		names = append(names, n.Name())
		if n.Site() == nodes[0].Site() {
			site = append(site, n.Name())
		} else {
			elsewhere = append(elsewhere, n.Name())
		}
	}

	f := Fault{Kind: kind, Nodes: names[:1], Peers: names[1:]}
	heads := g.random.IntN(2) == 0
	switch kind {
	case CutSite:
		f.Nodes, f.Peers = site, elsewhere
	case CutPair:
		f.Peers = names[1:2]
	case CutOneWay:
		if g.random.IntN(3) == 0 {
			f.Peers = names[1:2]
		}
		if heads {
			f.Nodes, f.Peers = f.Peers, f.Nodes
		}
	case CutLink, Loss:
		if heads {
			f.Nodes, f.Peers = site, elsewhere
		}
		if kind == CutLink {
			f.Links = []int{g.random.IntN(g.spec.Links)}
		} else {
			f.Loss = 0.15 + 0.05*float64(g.random.IntN(4))
		}
	case Kill, Stop, Pause, MemoryCorosync, MemoryPmxcfs, FullDisk:
		f.Peers = nil
	case NoStart:
		f.Peers = nil
		f.Obstacle = shuffled(g.random, slices.Sorted(maps.Keys(obstacles)))[0]
	case PowerLoss:
		f.Nodes, f.Peers = names[:2+g.random.IntN(len(names)-1)], nil
		f.Away = time.Duration(60+g.random.IntN(540)) * time.Second
	case KillServer:
		f.Nodes, f.Peers = nil, nil
	case CutServer:
		f.Peers = []string{lab.QnetdHost}
		if heads {
			f.Nodes = names
		}
	}
	return f
}
