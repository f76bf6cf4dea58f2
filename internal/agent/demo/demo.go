package demo

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/checker/web"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/agent"
	"github.com/quorumwatch/quorumwatch/internal/agent/server"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"

	_ "embed"
)

// Config configures a Demo.
type Config struct {
	Software string
	Node     string // the node whose view is shown; "": a1
	Device   bool   // two sites and a quorum device, in place of three sites
	Listen   []string
	Log      zerolog.Logger // of all agents

	// Listening, if set, is called with each address at which the web page has become available.
	Listening func(net.Addr)
}

// Demo is a simulated cluster. It does nothing until Run.
type Demo struct {
	config  Config
	conf    []byte
	script  script
	begin   time.Time
	driver  *sim.Driver
	nodes   []corosync.Node
	agents  map[string]*agent.Agent
	network *simnet.Net
	pve     *pve
}

//go:embed corosync.conf
var conf []byte

// confFile names the embedded corosync.conf in messages.
const confFile = "demo:corosync.conf"

// New builds the cluster.
func New(c Config) (*Demo, error) {
	c.Node = cmp.Or(c.Node, "a1")
	text, story := conf, scenes()
	if c.Device {
		text, story = deviceConf, deviceScenes()
	}
	parsed, err := corosync.Parse(confFile, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	d := &Demo{
		config: c, conf: text, script: story, begin: time.Now(), nodes: parsed.Nodes,
		agents: map[string]*agent.Agent{}, network: simnet.New(1), pve: newPVE(parsed.Nodes),
	}
	cluster, err := sim.New(sim.Config{
		Corosync: parsed, Start: d.begin, Path: d.path(parsed), Software: "simulated", Traffic: model.Cluster{}.Traffic().Every, Seed: 1,
	})
	if err != nil {
		return nil, err
	}
	d.network.Polled = true // as on the real network; takes a quarter less CPU
	d.driver = sim.NewDriver(cluster, 50*time.Millisecond)
	d.wire()
	for _, n := range parsed.Nodes {
		if err := d.addAgent(n); err != nil {
			return nil, err
		}
	}
	if d.agents[c.Node] == nil {
		return nil, fmt.Errorf("node %q: want one of %s", c.Node, strings.Join(slices.Sorted(maps.Keys(d.agents)), ", "))
	}
	return d, nil
}

// siteOf returns the site of a node's address, which is its third octet.
func siteOf(addr netip.Addr) int { return int(addr.As4()[2]) }

func addrOf(n corosync.Node, link int) netip.Addr { return netip.MustParseAddr(n.Addrs[link]) }

// path returns the network of the simulated daemons, which has the same rules as that of the probes.
func (d *Demo) path(c *corosync.Config) sim.Path {
	site := map[uint32]int{}
	for _, n := range c.Nodes {
		site[n.ID] = siteOf(addrOf(n, 0))
	}
	random := rand.New(rand.NewPCG(1, 2))
	return func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
		l := d.script.rules(site[from], site[to], link, at.Sub(d.begin))
		if l.Down || random.Float64() < l.Loss {
			return 0, false
		}
		return l.Delay + time.Duration(random.Float64()*float64(l.Jitter)), true
	}
}

// wire sets the rules of the probes' network between all addresses.
func (d *Demo) wire() {
	offset := d.network.Since(d.begin) // the network was started slightly later
	for _, a := range d.nodes {
		for _, b := range d.nodes {
			if a.ID == b.ID {
				continue
			}
			for link := range a.Addrs {
				from, to := addrOf(a, link), addrOf(b, link)
				d.network.Script(from, to, func(since time.Duration) simnet.Link {
					return d.script.rules(siteOf(from), siteOf(to), link, since-offset)
				})
			}
		}
	}
}

func (d *Demo) addAgent(n corosync.Node) error {
	addrs := []netip.Addr{addrOf(n, 0), addrOf(n, 1)}
	host := d.network.Host(n.Name, addrs...)
	key, err := stamp.DeriveKey([]byte("the demo's nodes live in one process and keep no secret"))
	if err != nil {
		return err
	}
	sites := map[string]string{}
	for _, other := range d.nodes {
		sites[other.Name] = other.Name[:1]
	}
	daemon := d.driver.Daemon(n.ID)
	d.agents[n.Name] = agent.New(agent.Config{
		Software: d.config.Software, Hostname: n.Name,
		LocalAddrs: func() ([]netip.Addr, error) { return addrs, nil },
		ReadConf:   func() (string, []byte, error) { return confFile, d.conf, nil },
		Daemon:     daemon,
		Proxmox:    d.pve.node(n, daemon),
		Cabling:    &checker.Cabling{DeviceKnown: d.config.Device}, // Each link and the device's path have a port of their own.
		Probe:      agent.Probe{Network: host, NewPacer: host.NewPacer, Port: probe.DefaultPort, Knock: daemon.Knock},
		Settings: agent.Settings{
			Sites:    sites,
			Interval: probe.DefaultInterval, FullSize: probe.DefaultFullSize, FullSizeInterval: probe.DefaultFullInterval,
			Key: func(*corosync.Config) (stamp.Master, error) { return key, nil },
		},
		Log: d.config.Log.With().Str("node", n.Name).Logger(),
	})
	return nil
}

// Report returns the newest report of the node that is shown.
func (d *Demo) Report() *checker.Report { return d.agents[d.config.Node].Report() }

// Caption describes what the script does at a time.
func (d *Demo) Caption(now time.Time) string {
	s, _ := d.script.at(now.Sub(d.begin))
	return s.text
}

// Run runs the cluster and its script until ctx ends.
func (d *Demo) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return d.driver.Run(ctx) })
	if d.config.Device {
		group.Go(func() error { return d.playDevice(ctx) })
	}
	for _, a := range d.agents {
		group.Go(func() error { return a.Run(ctx) })
	}
	for _, address := range d.config.Listen {
		l, err := net.Listen("tcp", address)
		if err != nil {
			group.Go(func() error { return err }) // This stops the others.
			break
		}

		if d.config.Listening != nil {
			d.config.Listening(l.Addr())
		}
		group.Go(func() error {
			return server.Serve(ctx, l, server.Config{Handler: d.Handler(), Log: d.config.Log})
		})
	}
	return group.Wait()
}

// Handler serves the node that is shown at the root, and each node below /nodes/NAME.
func (d *Demo) Handler() http.Handler {
	mux := http.NewServeMux()
	for name, a := range d.agents {
		prefix := "/nodes/" + name
		mux.Handle(prefix+"/", http.StripPrefix(prefix, a.Handler()))
	}
	mux.Handle("/", d.agents[d.config.Node].Handler())
	return web.Narrated(mux, func() web.Story { return d.story(time.Now()) })
}

// story tells what the script does at a time, and what it does next.
func (d *Demo) story(now time.Time) web.Story {
	since := now.Sub(d.begin)
	scene, next := d.script.at(since)
	following, _ := d.script.at(next)

	return web.Story{
		Now:   scene.text,
		Next:  fmt.Sprintf("In %s: %s.", units.Whole(max(next-since, time.Second)), following.text),
		Nodes: "/nodes/",
	}
}
