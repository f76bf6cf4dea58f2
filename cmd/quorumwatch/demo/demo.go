package demo

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// Config configures a Demo.
type Config struct {
	Software string
	Node     string // the node whose view is shown; "": the first
	Device   bool   // two sites and a quorum device, in place of three sites
	Tour     bool   // three sites with a filled month, messages, a cure and an end
	Room     bool   // that tour with three nodes in one room
	Listen   []string
	Log      zerolog.Logger // of all agents

	// Listening, if set, is called with each address at which the web page has become available.
	Listening func(net.Addr)
}

// Demo is a simulated cluster. It does nothing until Run.
type Demo struct {
	config  Config
	stage   stage
	conf    atomic.Pointer[[]byte] // the present corosync.conf
	token   time.Duration          // the effective timeout at the beginning
	begin   time.Time
	driver  *sim.Driver
	nodes   []corosync.Node
	agents  map[string]*agent.Agent
	network *simnet.Net
	pve     *pve

	// Only a tour uses these.
	inbox inbox
	dir   string // has the state_dir of each node while it runs
}

// confFile names the embedded corosync.conf in messages.
const confFile = "demo:corosync.conf"

// New builds the cluster.
func New(c Config) (*Demo, error) {
	stage := newStage(c)
	parsed, err := corosync.Parse(confFile, bytes.NewReader(stage.conf))
	if err != nil {
		return nil, err
	}
	c.Node = cmp.Or(c.Node, parsed.Nodes[0].Name)

	d := &Demo{
		config: c, stage: stage, token: parsed.Timeouts().Token, begin: time.Now(), nodes: parsed.Nodes,
		agents: map[string]*agent.Agent{}, network: simnet.New(1), pve: newPVE(parsed.Nodes, stage),
	}
	d.conf.Store(&stage.conf)
	if d.tour() != nil {
		d.dir = filepath.Join(os.TempDir(), "quorumwatch-demo-"+rand.Text())
	}

	cluster, err := d.newDaemons(parsed, d.begin)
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

// tour returns the course if it is a tour, or nil.
func (d *Demo) tour() *tour {
	t, _ := d.stage.course.(*tour)
	return t
}

// stateDir returns the state_dir of a node, or "".
func (d *Demo) stateDir(n corosync.Node) string {
	if d.dir == "" {
		return ""
	}
	return filepath.Join(d.dir, n.Name)
}

// newDaemons returns the simulated daemons for a corosync.conf.
func (d *Demo) newDaemons(c *corosync.Config, start time.Time) (*sim.Cluster, error) {
	return sim.New(sim.Config{
		Corosync: c, Start: start, Path: d.path(), Software: "simulated", Traffic: model.Cluster{}.Traffic().Every, Seed: 1,
	})
}

// direction is one direction of a link.
type direction struct {
	from, to uint32
	link     int
}

// path returns the network of the simulated daemons, which has the same rules as that of the probes.
func (d *Demo) path() sim.Path {
	rules := map[direction]func(time.Duration) simnet.Link{}
	d.eachDirection(func(from, to corosync.Node, link int) {
		rules[direction{from.ID, to.ID, link}] = d.stage.course.path(from, to, link)
	})

	random := mathrand.New(mathrand.NewPCG(1, 2))
	return func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
		l := rules[direction{from, to, link}](at.Sub(d.begin))
		if l.Down || random.Float64() < l.Loss {
			return 0, false
		}
		return l.Delay + time.Duration(random.Float64()*float64(l.Jitter)), true
	}
}

// wire sets the rules of the probes' network between all addresses.
func (d *Demo) wire() {
	offset := d.network.Since(d.begin) // the network was started slightly later
	d.eachDirection(func(from, to corosync.Node, link int) {
		rules := d.stage.course.path(from, to, link)
		d.network.Script(addrOf(from, link), addrOf(to, link), func(since time.Duration) simnet.Link { return rules(since - offset) })
	})
}

// eachDirection visits both directions of each link between any two nodes.
func (d *Demo) eachDirection(visit func(from, to corosync.Node, link int)) {
	for _, from := range d.nodes {
		for _, to := range d.nodes {
			for link := range from.Addrs {
				if from.ID != to.ID {
					visit(from, to, link)
				}
			}
		}
	}
}

func (d *Demo) addAgent(n corosync.Node) error {
	var addrs []netip.Addr
	for link := range len(n.Addrs) {
		addrs = append(addrs, addrOf(n, link))
	}
	host := d.network.Host(n.Name, addrs...)
	key, err := stamp.DeriveKey([]byte("the demo's nodes live in one process and keep no secret"))
	if err != nil {
		return err
	}
	var receivers []alerts.Config
	if d.tour() != nil {
		receivers = append(receivers, d.inbox.receiver())
	}
	daemon := d.driver.Daemon(n.ID)
	d.agents[n.Name] = agent.New(agent.Config{
		Software: d.config.Software, Hostname: n.Name,
		LocalAddrs: func() ([]netip.Addr, error) { return addrs, nil },
		ReadConf:   func() (string, []byte, error) { return confFile, *d.conf.Load(), nil },
		Daemon:     daemon,
		StateDir:   d.stateDir(n),
		Proxmox:    d.pve.node(n, daemon),
		Cabling:    &checker.Cabling{DeviceKnown: d.config.Device}, // Each link and the device's path have a port of their own.
		Probe:      agent.Probe{Network: host, NewPacer: host.NewPacer, Port: probe.DefaultPort, Knock: daemon.Knock},
		Settings: agent.Settings{
			Sites: d.stage.sites, Receivers: receivers,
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
	text, _ := d.stage.course.tell(now.Sub(d.begin))
	return text
}

// Messages returns the messages that the agents of a tour have sent, the oldest first. The first line of each has its
// time and its subject.
func (d *Demo) Messages() []string { return d.inbox.all() }

// Run runs the cluster and its script until ctx ends.
func (d *Demo) Run(ctx context.Context) error {
	if d.dir != "" {
		if err := os.Mkdir(d.dir, 0o700); err != nil {
			return err
		}
		defer os.RemoveAll(d.dir)

		for _, n := range d.nodes {
			if err := d.inventMonth(n); err != nil {
				return fmt.Errorf("filling the month: %w", err)
			}
		}
	}

	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return d.driver.Run(ctx) })
	if d.config.Device {
		d.setDevicePaths() // The first probe of an agent must not come before that.
		group.Go(func() error { return d.playDevice(ctx) })
	}
	if t := d.tour(); t != nil {
		group.Go(func() error { return t.play(ctx, d) })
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

// messagesPath is where a tour serves its messages.
const messagesPath = "/messages"

// Handler serves the node that is shown at the root, and each node below /nodes/NAME.
func (d *Demo) Handler() http.Handler {
	mux := http.NewServeMux()
	for name, a := range d.agents {
		prefix := "/nodes/" + name
		mux.Handle(prefix+"/", http.StripPrefix(prefix, a.Handler()))
	}
	if d.tour() != nil {
		mux.Handle("GET "+messagesPath, &d.inbox)
	}
	mux.Handle("/", d.agents[d.config.Node].Handler())
	return web.Narrated(mux, func() web.Story { return d.story(time.Now()) })
}

// story tells what the script does at a time, and what it does next.
func (d *Demo) story(now time.Time) web.Story {
	s := web.Story{Nodes: "/nodes/"}
	s.Now, s.Next = d.stage.course.tell(now.Sub(d.begin))

	if all := d.Messages(); len(all) > 0 {
		s.Message, _, _ = strings.Cut(all[len(all)-1], "\n")
		s.Messages = messagesPath
	}
	return s
}
