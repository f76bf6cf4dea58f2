package sim

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// Driver runs a Cluster in real time. Its methods are safe for concurrent use.
type Driver struct {
	mu      sync.Mutex
	cluster *Cluster
	daemons []*Daemon
	step    time.Duration
}

// DefaultStep is the default interval at which a Driver advances its cluster, and so the maximum delay of a Status.
const DefaultStep = 20 * time.Millisecond

// refreshEvery is the interval at which a Status is updated without events, because counters change.
const refreshEvery = 500 * time.Millisecond

// NewDriver returns a driver of c, which the caller must not use directly any more. The cluster's Start should be the
// current time. A step of 0 means DefaultStep.
func NewDriver(c *Cluster, step time.Duration) *Driver {
	if step <= 0 {
		step = DefaultStep
	}
	d := &Driver{cluster: c, step: step}
	for _, n := range c.nodes {
		daemon := &Daemon{driver: d, node: n.id}
		daemon.changed.Store(new(make(chan struct{})))
		daemon.status.Store(new(c.Status(n.id)))
		d.daemons = append(d.daemons, daemon)
	}
	return d
}

// Run advances the cluster until ctx ends, and then returns nil.
func (d *Driver) Run(ctx context.Context) error {
	tick := time.NewTicker(d.step)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
			d.advance(nil)
		}
	}
}

// Do advances the cluster to the current time and calls f to change it, for example to stop a daemon or pause a node.
func (d *Driver) Do(f func(c *Cluster)) { d.advance(f) }

// Look calls f with the cluster as of its last step. f must not change it.
func (d *Driver) Look(f func(c *Cluster)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f(d.cluster)
}

// advance advances the cluster and publishes the changed states.
func (d *Driver) advance(f func(c *Cluster)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	for _, e := range d.cluster.Step(now) {
		d.Daemon(e.Node).logged = true
	}
	if f != nil {
		f(d.cluster)
	}
	for _, daemon := range d.daemons {
		if f != nil || daemon.logged || now.Sub(daemon.published) >= refreshEvery {
			daemon.logged, daemon.published = false, now
			daemon.status.Store(new(d.cluster.Status(daemon.node)))
			close(*daemon.changed.Swap(new(make(chan struct{}))))
		}
	}
}

// Daemon returns a node's daemon, or nil if the node does not exist.
func (d *Driver) Daemon(node uint32) *Daemon {
	i := slices.IndexFunc(d.daemons, func(daemon *Daemon) bool { return daemon.node == node })
	if i < 0 {
		return nil
	}
	return d.daemons[i]
}

// Daemon is one node's daemon, with the methods that ctl.Follower has for a real one.
type Daemon struct {
	driver  *Driver
	node    uint32
	status  atomic.Pointer[corosync.Status]
	changed atomic.Pointer[chan struct{}]

	logged    bool      // it has logged something; used by the driver
	published time.Time // when its Status was published; used by the driver
}

// Run waits until ctx ends; the Driver does the work.
func (d *Daemon) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Status returns the current state of the daemon.
func (d *Daemon) Status() corosync.Status { return *d.status.Load() }

// Changed returns a channel that is closed at the next change of Status.
func (d *Daemon) Changed() <-chan struct{} { return *d.changed.Load() }

// Hurry does nothing: the Status is never older than a step.
func (d *Daemon) Hurry() {}
