//go:build linux

package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// cluster describes a healthy cluster on loopback, with the sites a and b. The agent under test is node 1.
type cluster struct {
	Nodes, Links int
	Port         uint16 // The probes go to this port.
	Guests       int    // A node has so many on average. With 0 it has no Proxmox VE.
	Seed         uint64
}

// meshCluster is the cluster of a role whose folder describes no other.
var meshCluster = cluster{Nodes: meshNodes, Links: meshLinks, Port: probe.DefaultPort}

func clusterFile(dir string) string { return filepath.Join(dir, "cluster.json") }

// save describes the cluster to the roles that start in a folder.
func (c cluster) save(t testing.TB, dir string) {
	text, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, clusterFile(dir), text)
}

func loadCluster(dir string) (c cluster, err error) {
	text, err := os.ReadFile(clusterFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return meshCluster, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	return c, err
}

func writeFile(t testing.TB, name string, text []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o750), os.WriteFile(name, text, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// random returns a generator of its own for each kind of input.
func (c cluster) random(kind uint64) *rand.Rand { return rand.New(rand.NewPCG(c.Seed, kind)) }

func (c cluster) site(node int) string { return string("ab"[(node-1)*2/c.Nodes]) }

func (c cluster) name(node int) string { return fmt.Sprint(c.site(node), node) }

func (c cluster) sites() map[string]string {
	sites := map[string]string{}
	for node := 1; node <= c.Nodes; node++ {
		sites[c.name(node)] = c.site(node)
	}
	return sites
}

func (c cluster) addrs() ([]netip.Addr, error) {
	addrs := []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("::1")}
	for link := range c.Links {
		addrs = append(addrs, netip.MustParseAddr(meshAddr(link, 1)))
	}
	return addrs, nil
}

func (c cluster) conf() string {
	file := conftext.Conf{
		Totem: "cluster_name: mesh;config_version: 7;ip_version: ipv4-6;link_mode: passive;secauth: on;token_coefficient: 125",
		Links: c.Links, Interfaces: true, Rest: "logging {;to_syslog: yes;}", Address: meshAddr,
	}
	for node := 1; node <= c.Nodes; node++ {
		file.Nodes = append(file.Nodes, c.name(node))
	}
	return file.String()
}

// token returns the effective token of conf.
func (c cluster) token() time.Duration { return time.Duration(3000+125*(c.Nodes-2)) * time.Millisecond }

// stillProxmox is a healthy Proxmox VE whose guests stay where they are. HA manages two thirds of them.
type stillProxmox struct {
	cluster cluster
	latest  atomic.Pointer[proxmox.Snapshot]
}

func newStillProxmox(c cluster) *stillProxmox {
	p := &stillProxmox{cluster: c}
	p.latest.Store(&proxmox.Snapshot{})
	return p
}

func (p *stillProxmox) Latest() proxmox.Snapshot { return *p.latest.Load() }

// Run renews the times of HA every two seconds and that of the guests every ten, as proxmox/pmxcfs does.
func (p *stillProxmox) Run(ctx context.Context) error {
	s := p.cluster.proxmox()

	for pass := 0; ; pass++ {
		now := time.Now()
		stamp := now.Truncate(time.Second)
		s.At, s.HA.CRMStamp, s.HA.LRMs = now, stamp, slices.Clone(s.HA.LRMs)
		for i := range s.HA.LRMs {
			s.HA.LRMs[i].Stamp, s.HA.LRMs[i].Lock = stamp, stamp
		}
		for part := range proxmox.PartCount {
			s.Origins[part] = proxmox.Origin{Source: proxmox.FromFiles, At: now, View: s.View}
		}
		s.Origins[proxmox.PartConf] = proxmox.Origin{}
		if pass%5 == 0 {
			s.PlacedAt = now
		}
		p.latest.Store(new(s))

		select {
		case <-ctx.Done():
			return nil
		case <-time.After(2 * time.Second):
		}
	}
}

const gib = 1 << 30

// proxmox returns what /etc/pve says, without its times. The guests take about two fifths of the memory.
func (c cluster) proxmox() proxmox.Snapshot {
	self := c.name(1)
	s := proxmox.Snapshot{
		View: self, Standalone: proxmox.No, ClusterName: "mesh", Quorate: proxmox.Yes, HAVersion: "5.2.0",
		HA:        proxmox.HA{State: proxmox.HAArmed, Master: self},
		Views:     []proxmox.View{{Source: proxmox.FromFiles, Node: self, Quorate: proxmox.Yes}},
		Watchdog:  proxmox.Watchdog{Active: proxmox.Yes, Mux: proxmox.Yes},
		Migration: proxmox.MigrationConfig{Known: true},
		Placement: &proxmox.Placement{Policy: placement.Conditional, Workers: 4},
	}
	used := c.addGuests(&s)

	host := &placement.Host{Arch: "x86_64", Vendor: "GenuineIntel", Flags: []string{"aes", "avx2"}, QEMU: "10.0.2", Bridges: []string{"vmbr0"}, BridgesKnown: true}
	total := int64(c.Guests) * 16 * gib
	for node := 1; node <= c.Nodes; node++ {
		name := c.name(node)
		s.Nodes = append(s.Nodes, proxmox.Node{ID: uint32(node), Name: name, Local: node == 1, Online: proxmox.Yes, IP: netip.MustParseAddr(meshAddr(0, node))})
		s.HA.LRMs = append(s.HA.LRMs, proxmox.LRM{Node: name, State: proxmox.LRMActive, Mode: "active"})
		s.Placement.Nodes = append(s.Placement.Nodes, placement.Node{Name: name})
		s.Placement.Offers = append(s.Placement.Offers, placement.Offer{
			Node: name, CPUs: 64, Host: host, Memory: &placement.Memory{Total: total, Available: total - used[name]},
			Storages: []placement.Space{{Name: "local", Total: 2000 * gib, Free: 1000 * gib}, {Name: "shared", Total: 900_000 * gib, Free: 500_000 * gib}},
		})
	}

	s.Settle()
	return s
}

// addGuests adds guests of all sizes, some with a local disk and some that HA keeps apart. It returns their memory by node.
func (c cluster) addGuests(s *proxmox.Snapshot) map[string]int64 {
	random := c.random(1)
	used := map[string]int64{}
	var grouper placement.Grouper

	for n := range c.Nodes * c.Guests {
		g := proxmox.Guest{ID: 100 + n, Name: fmt.Sprint("guest", n), Kind: proxmox.VM, Node: c.name(1 + random.IntN(c.Nodes)), Running: proxmox.Yes}
		memory := int64(gib) << random.IntN(5)
		d := placement.Demand{
			ID: g.SID(), Memory: memory, Used: memory * 3 / 4, CPUs: 1 + random.IntN(8), QEMU: "10.0.2", Bridges: []string{"vmbr0"},
			CPU: placement.CPU{Type: "host", Base: placement.HostCPU}, Volumes: []placement.Volume{{Storage: "shared", Size: 64 * gib}},
		}
		situation := placement.Situation{Node: g.Node}

		if random.IntN(3) == 0 {
			d.Volumes = append(d.Volumes, placement.Volume{Storage: "local", Size: 8 * gib, Local: true})
		} else {
			situation.State = placement.Started
			if k := len(s.Services); k%20 == 1 && s.Services[k-1].Node != g.Node {
				s.Placement.Apart = append(s.Placement.Apart, []string{s.Services[k-1].SID, d.ID})
			}
			s.Services = append(s.Services, proxmox.Service{SID: d.ID, Node: g.Node, State: "started"})
		}

		s.Guests, s.Placement.Demands = append(s.Guests, g), append(s.Placement.Demands, d)
		grouper.Add(d.ID, situation)
		used[g.Node] += d.Used
	}

	s.Placement.Guests = grouper.Groups
	return used
}
