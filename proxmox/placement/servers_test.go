package placement

import (
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"testing"
)

// nasWorld is a world whose storage nfs has a server: a node, a guest, or a machine of its own at some site.
type nasWorld struct {
	*world
	serverNode, serverGuest, site string

	// routed says that a router lies before the server, and declared that the settings name the site of such a machine.
	routed, declared bool
}

const nasAddress, nasMAC = "192.0.2.200", "bc:24:11:00:00:01"

func withServer(seed uint64, w *world) nasWorld {
	r := rand.New(rand.NewPCG(seed, 113))
	n := nasWorld{world: w, routed: r.IntN(4) == 0}

	switch g := pick(r, w.guests...); {
	case r.IntN(3) == 0:
		n.serverNode = pick(r, w.nodes...).name
	case r.IntN(2) == 0 && g.storage != "nfs" && !g.ha:
		n.serverGuest = g.id
	default:
		n.site, n.declared = pick(r, "sources", "targets", "basement"), r.IntN(2) == 0
	}

	return n
}

// serves reports whether the server still runs without the source nodes, or without their whole site.
func (w nasWorld) serves(site string) bool {
	return !slices.Contains(sources, w.serverNode) && w.serverGuest == "" && (site == "" || w.site != site)
}

// located returns what an agent finds out.
func (w nasWorld) located() *Cluster {
	c := w.told()
	c.Storages = []SharedStorage{{Name: "nfs", Kind: "nfs", Servers: []string{nasAddress}}}

	e := &Evidence{Addresses: map[string][]netip.Addr{}}
	if !w.routed {
		e.Servers = map[string]Sighting{nasAddress: {MACs: []string{nasMAC}}}
	}
	if w.declared {
		e.Sites = map[string]string{"nfs": w.site}
	}

	for _, n := range w.nodes {
		if n.silent {
			continue
		}
		if e.Told = append(e.Told, n.name); n.name == w.serverNode {
			e.Addresses[n.name] = []netip.Addr{netip.MustParseAddr(nasAddress)}
		}
	}
	for i := range c.Demands {
		if c.Demands[i].ID == w.serverGuest {
			c.Demands[i].MACs = []string{nasMAC}
		}
	}
	c.Storages = c.Locate(e)

	return c
}

// TestReserveAgainstServers: no guest is promised a restart on a storage that has failed, none is refused one for a storage
// that runs, and a storage whose place is known changes nothing while it runs.
func TestReserveAgainstServers(t *testing.T) {
	seen := map[string]int{}

	eachWorld(t, func(seed uint64, plain *world, _ bool) {
		w := withServer(seed, plain)
		without := w.told().Reserve(sources).Guests

		for _, site := range []string{"", "sources"} {
			for i, g := range w.located().ReserveAfter(Loss{Nodes: sources, Site: site}).Guests {
				promised := g.Fate == Restart && len(g.Gaps) == 0
				blamed := g.Obstacle.Reason == NoServer || g.Obstacle.Reason == StorageAtSite
				same := reflect.DeepEqual(g, without[i])

				switch lost := w.guest(g.ID).storage == "nfs" && !w.serves(site); {
				case lost && promised, !lost && blamed, !lost && w.declared && !same:
					t.Errorf("seed %d, site %q: %+v, with the server %+v", seed, site, g, w)
				case blamed:
					seen[string(g.Obstacle.Reason)]++
				case !same:
					seen["unchecked"]++
				case promised:
					seen["promised"]++
				}
			}
		}
	})

	t.Log(seen)
	for _, kind := range []string{string(NoServer), string(StorageAtSite), "unchecked", "promised"} {
		if seen[kind] < 20 {
			t.Errorf("the worlds have too few guests of the kind %q", kind)
		}
	}
}

// TestStopAgainstServers: a guest whose storage stops with the nodes is promised no move, unless the place of the storage is
// said to be unknown.
func TestStopAgainstServers(t *testing.T) {
	withdrawn := 0

	eachWorld(t, func(seed uint64, plain *world, _ bool) {
		w := withServer(seed, plain)
		c := w.located()
		storageLosses := c.StorageLosses(Loss{Nodes: sources})

		for _, p := range c.Stop(sources) {
			promised := p.Maintenance.Moves() || p.Reboot.Moves() || p.Remedy.To != "" || p.ByHand != nil && p.ByHand.To != ""
			unchecked := len(storageLosses) > 0 && storageLosses[0].Harm == Unchecked

			switch lost := w.guest(p.ID).storage == "nfs" && !w.serves(""); {
			case lost && promised && !unchecked, !lost && p.Reason == NoServer:
				t.Errorf("seed %d: %+v, with the server %+v", seed, p, w)
			case p.Reason == NoServer:
				withdrawn++
			}
		}
	})

	if withdrawn < 100 {
		t.Errorf("only %d moves were withdrawn", withdrawn)
	}
}

func TestStorageLosses(t *testing.T) {
	onN0, onN1 := Server{Node: "n0"}, Server{Node: "n1"}

	for _, test := range []struct {
		name  string
		where Whereabouts
		loss  Loss
		want  Harm
	}{
		{"its node", Whereabouts{Hosts: []Server{onN0}}, Loss{}, Fails},
		{"its node, whatever the settings say", Whereabouts{Hosts: []Server{onN0}, Site: "far"}, Loss{Site: "a"}, Fails},
		{"another node", Whereabouts{Hosts: []Server{onN1}}, Loss{Site: "a"}, Unharmed},
		{"one of two nodes", Whereabouts{Hosts: []Server{onN0, onN1}}, Loss{}, MayFail},
		{"one of two servers", Whereabouts{Hosts: []Server{onN0}, Beyond: true}, Loss{}, MayFail},
		{"a guest of HA", Whereabouts{Hosts: []Server{{"n0", "vm:1"}}}, Loss{}, MayFail},
		{"a guest with its disk on the node's storage", Whereabouts{Hosts: []Server{{"n1", "vm:2"}}}, Loss{}, Fails},
		{"a machine of its own", Whereabouts{Beyond: true}, Loss{}, Unharmed},
		{"that machine, and a site", Whereabouts{Beyond: true}, Loss{Site: "a"}, Unchecked},
		{"behind a router", Whereabouts{Beyond: true, Unsure: true}, Loss{}, Unchecked},
		{"at the site", Whereabouts{Site: "a", Unsure: true}, Loss{Site: "a"}, Fails},
		{"at the site of the node", Whereabouts{Site: "a", Unsure: true}, Loss{}, Unharmed},
		{"Ceph goes on", Whereabouts{Ceph: true}, Loss{Site: "a"}, Unharmed},
		{"Ceph stops", Whereabouts{Ceph: true, Unsure: true}, Loss{Ceph: Fails}, Fails},
		{"Ceph does not answer", Whereabouts{Ceph: true, Unsure: true}, Loss{}, Unchecked},
	} {
		c := &Cluster{
			Guests: []Group{{Situation{Node: "n0", State: Started}, []string{"vm:1"}}, {Situation{Node: "n1"}, []string{"vm:2", "vm:3", "vm:4"}}},
			Demands: []Demand{
				{ID: "vm:2", Volumes: []Volume{{Storage: "below"}}},
				{ID: "vm:3", Volumes: []Volume{{Storage: "nas"}}},
				{ID: "vm:4", Volumes: []Volume{{Storage: "nas", Idle: true}}},
			},
			Storages: []SharedStorage{{Name: "below", Hosts: []Server{onN0}}, {Name: "nas", Whereabouts: test.where}},
		}

		test.loss.Nodes = []string{"n0"}
		got := Unharmed
		for _, o := range c.StorageLosses(test.loss) {
			if slices.Equal(o.Staying, []string{"vm:3"}) {
				got = o.Harm
			}
		}
		if got != test.want {
			t.Errorf("%s: the harm is %d, want %d", test.name, got, test.want)
		}
	}
}

func TestLocate(t *testing.T) {
	own := netip.MustParseAddr("10.0.0.1")
	e := &Evidence{
		Servers:   map[string]Sighting{"files.example.org": {Addresses: []netip.Addr{own}}, "10.0.0.9": {MACs: []string{nasMAC}}},
		Addresses: map[string][]netip.Addr{"n0": {own}}, Told: []string{"n0"}, CephMonitors: []string{"10.0.0.1"}, CephKnown: true,
	}
	onNode := Whereabouts{Hosts: []Server{{Node: "n0"}}}

	for _, test := range []struct {
		kind    string
		servers []string
		want    Whereabouts
	}{
		{"nfs", []string{"10.0.0.1"}, onNode},
		{"cifs", []string{"files.example.org"}, onNode},
		{"iscsi", []string{"N0"}, onNode},
		{"nfs", []string{"10.0.0.9"}, Whereabouts{Beyond: true}},
		{"nfs", []string{"unresolved.example.org"}, Whereabouts{Beyond: true, Unsure: true}},
		{"lvm", nil, Whereabouts{Unsure: true}},
		{"rbd", nil, Whereabouts{Ceph: true}},
		{"rbd", []string{"10.0.0.1"}, Whereabouts{Ceph: true}},
		{"rbd", []string{"10.0.0.9"}, Whereabouts{Beyond: true}},
	} {
		c := &Cluster{Nodes: []Node{{Name: "n0"}}, Storages: []SharedStorage{{Name: "s", Kind: test.kind, Servers: test.servers}}}
		if got := c.Locate(e)[0].Whereabouts; !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s on %v: got %+v, want %+v", test.kind, test.servers, got, test.want)
		}
	}
}
