package simulation

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
)

// Pause stops the agent as SIGSTOP does. The kernel goes on receiving for it. Each call needs one of Continue.
func (n *Node) Pause() {
	n.gate.close()
	n.Host.Stop()
}

// Continue undoes one Pause.
func (n *Node) Continue() {
	if n.gate.release() {
		n.Host.Cont()
	}
}

// Paused reports whether the agent stands still.
func (n *Node) Paused() bool { return n.gate.closed() }

// AwaitContinue waits while the agent stands still. A simulated receiver calls it.
func (n *Node) AwaitContinue(ctx context.Context) { n.gate.pass(ctx) }

// PauseCorosync stops the Corosync of the node for a while.
func (n *Node) PauseCorosync(length time.Duration) {
	n.daemon.stall(length, n.cluster.Conf().Timeouts().SchedulingPause())
	n.cluster.Driver.Do(func(c *sim.Cluster) { c.Pause(n.ID, length) })
}

// noticedAfter is how long corosync/ctl usually takes to find that a daemon hangs: until its next reading, and then
// that reading's deadline. The simulated daemon would say so at once.
const noticedAfter = 5 * time.Second

// stallingDaemon is what an agent sees of a simulated Corosync that may stand still.
type stallingDaemon struct {
	*sim.Daemon
	node *Node

	mu     sync.Mutex
	before corosync.Status  // It is the last one before the newest stall.
	stalls []corosync.Stall // They are those that Corosync counts in stats.schedmiss, newest first.
}

// stall notes that the daemon is about to stand still. It counts that itself if it lasts longer than threshold.
func (d *stallingDaemon) stall(length, threshold time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if s := d.Daemon.Status(); s.Daemon == corosync.DaemonRunning {
		d.before = s
		if length > threshold {
			d.stalls = slices.Insert(slices.Clone(d.stalls[:min(len(d.stalls), 9)]), 0, corosync.Stall{At: time.Now().Add(length), For: length})
		}
	}
}

// Status implements agent.Daemon.
func (d *stallingDaemon) Status() corosync.Status {
	d.mu.Lock()
	defer d.mu.Unlock()

	s, stalls := d.Daemon.Status(), d.stalls
	if s.Daemon == corosync.DaemonHanging && time.Since(s.Since) < noticedAfter {
		s = d.before
	}
	if len(stalls) > 0 && stalls[0].At.After(s.At) {
		stalls = stalls[1:]
	}

	s.Stalls = stalls
	return s
}

// Changed implements agent.Daemon. The judge calls it before each step, so this is where it stands still with its host.
func (d *stallingDaemon) Changed() <-chan struct{} {
	if d.node.Paused() {
		d.node.AwaitContinue(context.Background())
		d.node.TakeTurn("judge")
	}
	return d.Daemon.Changed()
}

// gate holds the tasks of an agent while its host stands still. The zero gate is open.
type gate struct {
	mu     sync.Mutex
	holds  int
	opened chan struct{}
}

func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.holds++; g.holds == 1 {
		g.opened = make(chan struct{})
	}
}

// release undoes one close, and reports whether the gate is open now.
func (g *gate) release() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.holds == 1 {
		close(g.opened)
	}
	g.holds = max(g.holds-1, 0)
	return g.holds == 0
}

// open undoes every close.
func (g *gate) open() {
	for !g.release() {
	}
}

func (g *gate) closed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.holds > 0
}

func (g *gate) pass(ctx context.Context) {
	g.mu.Lock()
	closed, opened := g.holds > 0, g.opened
	g.mu.Unlock()

	if closed {
		select {
		case <-opened:
		case <-ctx.Done():
		}
	}
}
