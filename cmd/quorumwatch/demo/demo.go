package demo

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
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
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// Config configures a Demo.
type Config struct {
	Software  string
	Node      string // the node whose view is shown; "": the first
	Device    bool   // two sites and a quorum device, in place of three sites
	Tour      bool   // three sites with a filled month, messages, a cure and an end
	Room      bool   // that tour with three nodes in one room
	Worsening bool   // a tour in which a line gets worse, until it is too unreliable for HA
	Night     bool   // a tour of one bad night, first with HA armed and then with HA disarmed in time
	Listen    []string
	Log       zerolog.Logger // of all agents

	// Receivers get the messages of all agents.
	Receivers []alerts.Config

	// Listening, if set, is called with each address at which the web page has become available.
	Listening func(net.Addr)

	// Turn is for tests: see simulation.Config.
	Turn func(node uint32, task string)
}

// Demo is a simulated cluster. It does nothing until Run.
type Demo struct {
	config  Config
	stage   stage
	cluster *simulation.Cluster
	token   time.Duration // the effective timeout at the beginning
	shown   *simulation.Node
	newest  atomic.Pointer[checker.Report]

	// Only a tour uses these.
	inbox inbox
	dir   string // has the state_dir of each node while it runs
}

// confFile names the embedded corosync.conf in messages.
const confFile = "demo:corosync.conf"

// New builds the cluster.
func New(c Config) (*Demo, error) {
	stage := newStage(c)

	conf, err := corosync.Parse(confFile, bytes.NewReader(stage.conf))
	if err != nil {
		return nil, err
	}

	rules := map[direction]func(time.Duration) simnet.Link{}
	cluster, err := simulation.New(simulation.Config{
		Conf: string(stage.conf), ConfFile: confFile, Seed: 1, Turn: c.Turn, Step: 50 * time.Millisecond,
		Proxmox: newProxmox(conf.Nodes, &stage), BootAfter: bootTime,
		Daemons: sim.Config{Software: "simulated", Traffic: model.Cluster{}.Traffic().Every, Seed: 1},
		Path: func(from, to uint32, link int, since time.Duration) simnet.Link {
			return rules[direction{from, to, link}](since)
		},
	})
	if err != nil {
		return nil, err
	}

	nodes := conf.Nodes
	for _, from := range nodes {
		for _, to := range nodes {
			for link := range from.Addrs {
				rules[direction{from.ID, to.ID, link}] = stage.course.path(from, to, link)
			}
		}
	}

	c.Node = cmp.Or(c.Node, nodes[0].Name)
	d := &Demo{config: c, stage: stage, cluster: cluster, token: conf.Timeouts().Token}
	if d.tour() != nil {
		d.dir = filepath.Join(os.TempDir(), "quorumwatch-demo-"+rand.Text())
	}

	var names []string
	for _, n := range cluster.Nodes {
		d.configure(n)
		if names = append(names, n.Name); n.Name == c.Node {
			d.shown = n
		}
	}
	if d.shown == nil {
		return nil, fmt.Errorf("node %q: want one of %s", c.Node, strings.Join(names, ", "))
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

// direction is one direction of a link.
type direction struct {
	from, to uint32
	link     int
}

// configure gives the agents of a node their settings.
func (d *Demo) configure(n *simulation.Node) {
	c := &n.Config
	c.Software, c.StateDir, c.Settings.Sites = d.config.Software, d.stateDir(n.Node), d.stage.sites
	c.Settings.DeviceSite = "c" // Only the scenes with a QDevice use it.
	n.Prepare = func(c *agent.Config) {
		c.SkipTolerance, c.SkipImprovements = n != d.shown, n != d.shown
		files := pmxcfs.New(d.cluster.Proxmox.Host(n.ID))
		c.Proxmox = n.Follow(&pve{files, d.cluster.Conf().Nodes, &d.stage})
	}

	// Each link, the device's path and the guests have a port of their own.
	c.Cabling = &checker.Cabling{DeviceKnown: d.config.Device, Users: &checker.LinkUsers{StorageKnown: true}}
	c.Cabling.LinkPorts = map[int]string{0: "eno0", 1: "eno1"}
	c.Migration = func(f *migrate.Facts) { d.inventWays(f, n.Node) }
	if ring := c.LocalAddrs; d.stage.migration.IsValid() {
		c.LocalAddrs = func() ([]netip.Addr, error) {
			addrs, err := ring()
			return append(addrs, d.stage.migrationAddress(n.Node)), err
		}
	}
	c.Log = d.config.Log.With().Str("node", n.Name).Logger()
	if c.Settings.Receivers = slices.Clone(d.config.Receivers); d.tour() != nil {
		c.Settings.Receivers = append(c.Settings.Receivers, d.inbox.receiver())
	}
}

// Report returns the newest report of the node that is shown, or nil before the first. It gets old while that node is off.
func (d *Demo) Report() *checker.Report {
	if r := reportOf(d.shown); r != nil {
		d.newest.Store(r)
	}
	return d.newest.Load()
}

func reportOf(n *simulation.Node) *checker.Report {
	if a := n.Agent(); a != nil {
		return a.Report()
	}
	return nil
}

// Caption describes what the script does at a time.
func (d *Demo) Caption(now time.Time) string {
	text, _ := d.stage.course.tell(now.Sub(d.cluster.Start))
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
	}
	if d.stage.month {
		for _, n := range d.cluster.Conf().Nodes {
			if err := d.inventMonth(n); err != nil {
				return fmt.Errorf("generating the 30-day history: %w", err)
			}
		}
	}

	group, ctx := errgroup.WithContext(ctx)
	if d.config.Device {
		d.setDevicePaths() // The first probe of an agent must not come before that.
		group.Go(func() error { return d.playDevice(ctx) })
	}
	if t := d.tour(); t != nil {
		group.Go(func() error { return t.play(ctx, d) })
	}
	group.Go(func() error { return d.cluster.Run(ctx) })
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
