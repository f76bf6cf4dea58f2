package demo

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// Config configures a Demo.
type Config struct {
	Software  string
	Node      string // the node whose view is shown; "": the first
	Device    bool   // two sites and a quorum device, in place of three sites
	Tour      bool   // three sites with a filled month, messages, a cure and an end
	Room      bool   // that tour with three nodes in one room
	Worsening bool   // a tour in which a line gets worse, until it is too bad for HA
	Listen    []string
	Log       zerolog.Logger // of all agents

	// Listening, if set, is called with each address at which the web page has become available.
	Listening func(net.Addr)
}

// Demo is a simulated cluster. It does nothing until Run.
type Demo struct {
	config  Config
	stage   stage
	cluster *simulation.Cluster
	token   time.Duration // the effective timeout at the beginning
	agents  map[string]*agent.Agent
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

	rules := map[direction]func(time.Duration) simnet.Link{}
	cluster, err := simulation.New(simulation.Config{
		Conf: string(stage.conf), ConfFile: confFile, Seed: 1, Step: 50 * time.Millisecond,
		Daemons: sim.Config{Software: "simulated", Traffic: model.Cluster{}.Traffic().Every, Seed: 1},
		Path: func(from, to uint32, link int, since time.Duration) simnet.Link {
			return rules[direction{from, to, link}](since)
		},
	})
	if err != nil {
		return nil, err
	}

	nodes := cluster.Conf().Nodes
	for _, from := range nodes {
		for _, to := range nodes {
			for link := range from.Addrs {
				rules[direction{from.ID, to.ID, link}] = stage.course.path(from, to, link)
			}
		}
	}

	c.Node = cmp.Or(c.Node, nodes[0].Name)
	d := &Demo{
		config: c, stage: stage, cluster: cluster, token: cluster.Conf().Timeouts().Token,
		agents: map[string]*agent.Agent{}, pve: newPVE(nodes, stage),
	}
	if d.tour() != nil {
		d.dir = filepath.Join(os.TempDir(), "quorumwatch-demo-"+rand.Text())
	}

	for _, n := range cluster.Nodes {
		d.addAgent(n)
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

// direction is one direction of a link.
type direction struct {
	from, to uint32
	link     int
}

func (d *Demo) addAgent(n *simulation.Node) {
	c := &n.Config
	c.Software, c.StateDir, c.Settings.Sites = d.config.Software, d.stateDir(n.Node), d.stage.sites
	c.Proxmox = d.pve.node(n.Node, d.cluster.Driver.Daemon(n.ID))

	// Each link, the device's path and the guests have a port of their own.
	c.Cabling = &checker.Cabling{DeviceKnown: d.config.Device, Users: &checker.LinkUsers{StorageKnown: true}}
	c.Migration = func(f *migrate.Facts) { d.inventWays(f, n.Node) }
	if ring := c.LocalAddrs; d.stage.migration.IsValid() {
		c.LocalAddrs = func() ([]netip.Addr, error) {
			addrs, err := ring()
			return append(addrs, d.stage.migrationAddress(n.Node)), err
		}
	}
	c.Log = d.config.Log.With().Str("node", n.Name).Logger()
	if d.tour() != nil {
		c.Settings.Receivers = []alerts.Config{d.inbox.receiver()}
	}

	n.Agent = agent.New(*c)
	d.agents[n.Name] = n.Agent
}

// Report returns the newest report of the node that is shown.
func (d *Demo) Report() *checker.Report { return d.agents[d.config.Node].Report() }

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
				return fmt.Errorf("filling the month: %w", err)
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
	s.Now, s.Next = d.stage.course.tell(now.Sub(d.cluster.Start))

	if all := d.Messages(); len(all) > 0 {
		s.Message, _, _ = strings.Cut(all[len(all)-1], "\n")
		s.Messages = messagesPath
	}
	return s
}
