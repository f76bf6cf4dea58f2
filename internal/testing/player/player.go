// Package player plays faults to a simulated cluster with a whole agent on each node, in the virtual time of
// testing/synctest, and keeps what the agents send. It judges nothing: the packages scenario, life, scorecard, agree and
// playback have the oracles.
package player

import (
	"cmp"
	"context"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/turns"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// Config describes a healthy cluster.
type Config struct {
	Conf     string // It is the text of corosync.conf.
	Corosync string // It is the version of the daemons, and may be empty.
	Seed     uint64

	Sites map[string]string                   // They are by node, as the agents are told.
	Delay func(from, to uint32) time.Duration // It is that of a healthy path.

	// Proxmox returns the Proxmox VE of the cluster at its start. Both may be nil.
	Proxmox   func(time.Time) *pvesim.Cluster
	BootAfter time.Duration // See simulation.Config.

	// These describe the management network, as in simulation.Config. Both may be nil.
	Management     func(from uint32, to netip.Addr) simulation.ManagementPath
	ManagementAddr func(node uint32) netip.Addr

	// Prepare changes the settings of a node before its first agent starts. Its only receiver is the Inbox. It may be nil.
	Prepare func(*simulation.Node)
}

// Player is a running cluster. Its time passes only in Sleep.
type Player struct {
	*simulation.Cluster
	Inbox

	config  Config
	turns   *turns.Order
	network atomic.Pointer[fault.Network]
	planned []fault.Timed
	agenda  agenda
	confs   sync.Map // A node may have its own corosync.conf.
}

const (
	confFile        = "/etc/corosync/corosync.conf"
	defaultCorosync = "3.1.10-pve3"
)

// Play starts a cluster, and runs body beside it. It returns why the cluster could not start, or an agent has ended.
func Play(t *testing.T, c Config, body func(*testing.T, *Player)) (err error) {
	synctest.Test(t, func(t *testing.T) {
		p := &Player{config: c, turns: turns.Start(t)}
		if err = p.build(t.TempDir()); err != nil {
			return
		}

		ctx, stop := context.WithCancel(context.Background())
		var driving sync.WaitGroup
		defer driving.Wait()
		defer stop()
		defer func() { err = p.Close() }() // Also after Fatal: a bubble does not end while anything runs in it.

		driving.Go(func() { _ = p.Driver.Run(ctx) })
		for _, n := range p.Nodes {
			n.StartAgent()
		}
		body(t, p)
	})
	return err
}

func (p *Player) build(dir string) (err error) {
	c := p.config

	config := simulation.Config{
		Conf: c.Conf, ConfFile: confFile, Seed: c.Seed, Turn: p.turns.Take, BootAfter: c.BootAfter,
		Management: c.Management, ManagementAddr: c.ManagementAddr,
		Daemons: sim.Config{Software: cmp.Or(c.Corosync, defaultCorosync), Traffic: time.Second, Seed: c.Seed},
		Path: func(from, to uint32, link int, now time.Duration) simnet.Link {
			return p.network.Load().At(from, to, link, now)
		},
	}
	if c.Proxmox != nil {
		config.Proxmox = c.Proxmox(time.Now())
	}
	if p.Cluster, err = simulation.New(config); err != nil {
		return err
	}
	p.Repair()

	for _, n := range p.Nodes {
		n.Config.Software, n.Config.StateDir, n.Config.ReadConf = "test", filepath.Join(dir, n.Name), p.confOf(n.ID)
		n.Config.Settings.Sites, n.Config.Settings.Receivers = c.Sites, []alerts.Config{p.Receiver(n)}
		if c.Prepare != nil {
			c.Prepare(n)
		}
	}
	return nil
}

// Now returns the time since the start.
func (p *Player) Now() time.Duration { return time.Since(p.Start) }

// Sleep lets time pass, and does what is planned for it. All agents have done their work when it returns.
func (p *Player) Sleep(d time.Duration) {
	until := p.Now() + d
	for len(p.agenda) > 0 && p.agenda[0].at <= until {
		next := p.agenda[0]
		p.agenda = p.agenda[1:]

		p.sleepUntil(next.at)
		next.do()
	}
	p.sleepUntil(until)
}

func (p *Player) sleepUntil(at time.Duration) {
	time.Sleep(at - p.Now())
	p.turns.Settle()
}

// Report returns the newest report of a node, or nil.
func (p *Player) Report(node uint32) *checker.Report {
	if a := p.Node(node).Agent(); a != nil {
		return a.Report()
	}
	return nil
}

// StopAgent stops the agent of a node as systemd does.
func (p *Player) StopAgent(node uint32) {
	p.Node(node).StopAgent()
	p.turns.Settle()
}

// StartAgent starts a new agent, with what the last one has stored.
func (p *Player) StartAgent(node uint32) { p.Node(node).StartAgent() }

// Reinstall stops the agent of a node, and removes all that it has stored.
func (p *Player) Reinstall(node uint32) {
	n := p.Node(node)
	n.StopAgent()
	n.AwaitAgent()

	if err := os.RemoveAll(n.Config.StateDir); err != nil {
		panic(err)
	}
}

// SetConf gives the agent of one node another corosync.conf. Without a text, the node is installed anew.
func (p *Player) SetConf(node uint32, text string) {
	if p.confs.Store(node, text); text == "" {
		p.Reinstall(node)
	}
	p.Node(node).RereadConf()
}

func (p *Player) confOf(node uint32) func() (string, []byte, error) {
	return func() (string, []byte, error) {
		switch text, own := p.confs.Load(node); {
		case !own:
			return confFile, []byte(p.Text()), nil
		case text == "":
			return confFile, nil, fs.ErrNotExist
		default:
			return confFile, []byte(text.(string)), nil
		}
	}
}
