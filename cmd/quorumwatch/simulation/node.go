package simulation

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// Node is one host of a Cluster. Only one goroutine at a time may start or stop its agent, or switch its power.
type Node struct {
	corosync.Node
	Host *simnet.Host

	// Config connects the next agent to the host and its daemon, with the default settings. The user adds the rest.
	Config agent.Config

	// Prepare may change the configuration of each agent, which has its readers of Proxmox VE by then. It may be nil.
	Prepare func(*agent.Config)

	NoAgent bool // StartAgent does nothing.

	cluster *Cluster
	addrs   map[int]netip.Addr // by link
	daemon  *stallingDaemon
	gate    gate
	filter  atomic.Pointer[Filter]

	agent   atomic.Pointer[agent.Agent]
	stop    context.CancelFunc
	ended   <-chan struct{}
	running sync.WaitGroup

	off    atomic.Bool
	device sim.DevicePath // The lock of the Driver guards it.

	bootsAt, startsHAAt time.Time // They are zero unless that is yet to come.
}

// Agent returns the agent of the node, or nil while it has none.
func (n *Node) Agent() *agent.Agent { return n.agent.Load() }

// StartAgent starts a new agent, once the last one has ended.
func (n *Node) StartAgent() {
	n.StopAgent()
	if n.AwaitAgent(); n.NoAgent {
		return
	}

	config := n.Config
	if pve := n.cluster.Proxmox; pve != nil {
		host := pve.Host(n.ID)
		config.Proxmox, config.Journal = n.Follow(pmxcfs.New(host)), host
	}
	if n.Prepare != nil {
		n.Prepare(&config)
	}

	a, ended := agent.New(config), make(chan struct{})
	ctx, stop := context.WithCancel(context.Background())
	n.stop, n.ended = stop, ended
	n.agent.Store(a)

	n.running.Go(func() {
		defer close(ended)
		n.TakeTurn("start")
		n.keepError(a.Run(ctx))
	})
}

// keepError keeps the first error for the end of the cluster.
func (n *Node) keepError(err error) {
	if err != nil {
		select {
		case n.cluster.failed <- fmt.Errorf("%s: %w", n.Name, err):
		default:
		}
	}
}

// StopAgent tells the agent to end, as systemd does. One that stands still continues for that.
func (n *Node) StopAgent() {
	if n.agent.Swap(nil) != nil {
		n.stop()
		n.gate.open()
		n.Host.Cont()
	}
}

// AwaitAgent waits until an agent that was stopped has ended.
func (n *Node) AwaitAgent() { n.running.Wait() }

// RereadConf tells the agent that corosync.conf has changed.
func (n *Node) RereadConf() {
	if a := n.Agent(); a != nil {
		a.Reload(a.Settings())
	}
}

// HasPower reports whether the node is on.
func (n *Node) HasPower() bool { return !n.off.Load() }

// PowerOff ends all that runs on the node. Its agent stores nothing more, and nobody hears its last words.
func (n *Node) PowerOff() {
	n.bootsAt, n.startsHAAt = time.Time{}, time.Time{}
	if n.off.Swap(true) {
		return
	}

	n.cluster.Driver.Do(func(c *sim.Cluster) {
		c.PowerOff(n.ID)
		n.connectDevice(c)
	})
	if pve := n.cluster.Proxmox; pve != nil {
		pve.PowerOff(n.ID)
	}
	n.killAgent()
}

// killAgent stops the agent, which then writes its state. So it puts the files back as they were before.
func (n *Node) killAgent() {
	if n.Agent() == nil {
		return
	}

	ended := n.ended
	files, err := readDisk(n.Config.StateDir, n.Config.Trace.Dir)
	n.StopAgent()
	n.running.Go(func() {
		<-ended
		n.keepError(errors.Join(err, files.restore()))
	})
}

// PowerOn starts the node with its agent. Corosync and the services of Proxmox VE are left to the caller: see Boot.
func (n *Node) PowerOn() {
	n.StopAgent()
	n.AwaitAgent()

	n.off.Store(false)
	n.cluster.Driver.Do(n.connectDevice)
	n.StartAgent()
}

// SetDevicePath sets the path to the quorum device, which works only while the node has power.
func (n *Node) SetDevicePath(path sim.DevicePath) {
	n.cluster.Driver.Do(func(c *sim.Cluster) {
		n.device = path
		n.connectDevice(c)
	})
}

// DevicePath returns what SetDevicePath has set.
func (n *Node) DevicePath() (path sim.DevicePath) {
	n.cluster.Driver.Look(func(*sim.Cluster) { path = n.device })
	return path
}

func (n *Node) connectDevice(c *sim.Cluster) {
	path := n.device
	path.Down = path.Down || !n.HasPower()
	c.SetDevicePath(n.ID, path)
}

// A Filter is a firewall for the packets of Corosync that arrive at a node. It reports whether one passes.
type Filter func(from uint32, link int, at time.Time) bool

// SetFilter replaces the firewall of the node, which the probes do not notice.
func (n *Node) SetFilter(f Filter) { n.filter.Store(&f) }
