//go:build linux

package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Lab is a running set of nodes and their network.
type Lab struct {
	layout   *layout
	dir      string
	key      []byte
	conf     string
	lock     *os.File
	spawner  *spawner
	hubProc  *helper
	hub      *Hub
	nodes    []*Node
	qnetd    *Qnetd
	load     string
	mu       sync.Mutex // guards record
	record   Record
	closed   sync.Once
	closeErr error
	since    atomic.Pointer[mark] // start of the period that Quality covers
}

// runs counts the laboratories of this program, for their names.
var runs atomic.Int64

// New creates the nodes and the network between them. It does not start Corosync: see Start. ctx only limits New
// itself.
func New(ctx context.Context, spec Spec) (*Lab, error) {
	lay, err := spec.layout()
	if err != nil {
		return nil, err
	}
	if lay.Dir, err = filepath.Abs(lay.Dir); err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	if lay.Name == "" {
		lay.Name = fmt.Sprintf("%s-%d-%d", filepath.Base(os.Args[0]), os.Getpid(), runs.Add(1))
	}
	how := unix.LOCK_EX
	if lay.Shared {
		how = unix.LOCK_SH
	}
	lock, err := lockLabs(ctx, how, !lay.NoWait, fmt.Sprintf("%s, process %d", lay.Name, os.Getpid()))
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	l := &Lab{layout: lay, dir: filepath.Join(lay.Dir, lay.Name), key: newKey(), conf: lay.conf(), lock: lock, spawner: newSpawner()}
	if err := l.build(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("lab %s: %w", lay.Name, err), l.Close())
	}
	return l, nil
}

func (l *Lab) build(ctx context.Context) error {
	if err := os.MkdirAll(l.layout.Dir, 0o755); err != nil {
		l.dir = ""
		return err
	}
	if err := os.Mkdir(l.dir, 0o755); err != nil {
		if errors.Is(err, os.ErrExist) {
			l.dir = "" // it belongs to another run
			return fmt.Errorf("%w: a crashed run? quorumlab clean removes it", err)
		}
		return err
	}
	self, err := processID(os.Getpid())
	if err != nil {
		return err
	}
	l.record = Record{Name: l.layout.Name, Dir: l.dir, Started: time.Now(), Lab: self}
	if err := l.record.write(); err != nil {
		return err
	}
	for i := range l.layout.nodes {
		if err := ctx.Err(); err != nil {
			return err
		}
		n, err := l.newNode(i)
		if err != nil {
			return fmt.Errorf("node %s: %w", l.layout.nodes[i].name, err)
		}
		l.nodes = append(l.nodes, n)
		l.record.Nodes = append(l.record.Nodes, n.entry())
	}
	if l.layout.Device != nil {
		if err := l.newQnetd(); err != nil {
			return fmt.Errorf("qnetd: %w", err)
		}
	}
	if err := l.startHub(); err != nil {
		return err
	}
	return l.record.write()
}

// startHub starts the hub, which creates the devices, and sets their addresses.
func (l *Lab) startHub() error {
	first := hubInit{Topology: l.layout.topology(), Seed: l.layout.Seed, MTU: l.layout.MTU, Rules: l.layout.Rules}
	for i, n := range l.nodes {
		for link := range l.layout.Links {
			first.Ports = append(first.Ports, hubPort{
				Holder: n.holder.id.PID, Node: i, Link: link,
				Addrs: []netip.Addr{n.place.addr4[link], n.place.addr6[link]},
			})
		}
	}
	if l.layout.Device.onHub() {
		first.Ports = append(first.Ports, l.qnetdHubPort())
	}
	h, err := startHelper(l.spawner, roleHub, 0, first)
	if err != nil {
		return err
	}
	l.hubProc, l.record.Hub = h, h.id
	l.hub = &Hub{clock: newClock(), enc: json.NewEncoder(h.control), dec: h.in, rules: l.layout.Rules}
	for _, n := range l.nodes {
		for link := range l.layout.Links {
			if err := n.configureLink(link); err != nil {
				return fmt.Errorf("node %s: %w", n.Name(), err)
			}
		}
	}
	if l.layout.Device.onHub() {
		return l.qnetd.configureLink(l.layout.MTU)
	}
	return nil
}

// Start starts Corosync on all nodes, and the load if the Spec requests it. It does not wait for a membership.
func (l *Lab) Start(ctx context.Context) error {
	var errs []error
	for _, n := range l.nodes {
		errs = append(errs, n.Corosync().Start(ctx))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	l.load = "off: not requested"
	if l.layout.Load {
		l.load = l.startLoad(ctx)
	}
	l.MarkQuality()
	return nil
}

// Name returns the name of the run.
func (l *Lab) Name() string { return l.layout.Name }

// Dir returns the run's directory, which contains the logs of all nodes.
func (l *Lab) Dir() string { return l.dir }

// Hub returns the network.
func (l *Lab) Hub() *Hub { return l.hub }

// Nodes returns all nodes, in order of their nodeids.
func (l *Lab) Nodes() []*Node { return l.nodes }

// Node returns the node with the given name, or nil.
func (l *Lab) Node(name string) *Node {
	for _, n := range l.nodes {
		if n.Name() == name {
			return n
		}
	}
	return nil
}

// Conf returns the corosync.conf of all nodes.
func (l *Lab) Conf() string { return l.conf }

// SetReport adds the URL of the report of a node's agent to the record of the run.
func (l *Lab) SetReport(node, url string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.record.Nodes {
		if l.record.Nodes[i].Name == node {
			l.record.Nodes[i].Report = url
		}
	}
	return l.record.write()
}

// WaitFormed waits until all nodes show the same quorate membership of all nodes. If ctx ends first, the error contains
// the membership of each node.
func (l *Lab) WaitFormed(ctx context.Context) error {
	return l.WaitMembers(ctx, l.nodes...)
}

// WaitMembers waits until each of the given nodes shows a quorate membership of exactly these nodes.
func (l *Lab) WaitMembers(ctx context.Context, nodes ...*Node) error {
	for {
		var pending []error
		for _, n := range nodes {
			m, err := n.Membership(ctx)
			switch {
			case err != nil:
				pending = append(pending, fmt.Errorf("%s: %w", n.Name(), err))
			case !m.Quorate || !slices.EqualFunc(m.Members, nodes, func(id uint32, n *Node) bool { return id == n.ID() }):
				pending = append(pending, fmt.Errorf("%s: %v", n.Name(), m))
			}
		}
		if len(pending) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("lab %s: no common membership: %w", l.Name(), errors.Join(append(pending, ctx.Err())...))
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// settleTime is how long knet detects the failure of a link more slowly than usual after the link was configured or
// went down: its back-off starts at 10 and decreases by one per second (libknet/threads_heartbeat.c, links.c).
const settleTime = 11 * time.Second

// WaitSettled is like WaitFormed, but also waits until knet detects failures of links at its normal speed, as in a
// cluster that has run for months.
func (l *Lab) WaitSettled(ctx context.Context) error {
	if err := l.WaitFormed(ctx); err != nil {
		return err
	}
	for {
		last := l.lastLinkEvent()
		wait := time.Until(last.Add(settleTime))
		if wait <= 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("lab %s: not settled: %w", l.Name(), ctx.Err())
		case <-time.After(wait):
		}
	}
}

// lastLinkEvent returns when a daemon was last started or a link of any node last changed.
func (l *Lab) lastLinkEvent() time.Time {
	last := l.record.Started
	for _, n := range l.nodes {
		for _, line := range n.log.Lines(0) {
			switch line.Event {
			case logs.CorosyncStart, logs.LinkUp, logs.LinkDown:
				if line.At.After(last) {
					last = line.At
				}
			}
		}
	}
	return last
}

// Close stops everything and removes the run's directory. It may be called more than once.
func (l *Lab) Close() error {
	l.closed.Do(func() { l.closeErr = l.close(true) })
	return l.closeErr
}

// CloseKeep is like Close, but keeps the run's directory with the logs. The next Clean removes it.
func (l *Lab) CloseKeep() error {
	l.closed.Do(func() { l.closeErr = l.close(false) })
	return l.closeErr
}

func (l *Lab) close(remove bool) error {
	var errs []error
	for _, n := range l.nodes {
		n.close()
	}
	if l.qnetd != nil {
		l.qnetd.close()
	}
	if l.hubProc != nil {
		l.hubProc.kill()
	}
	if l.spawner != nil {
		l.spawner.close()
	}
	if remove && l.dir != "" {
		errs = append(errs, os.RemoveAll(l.dir))
	}
	if l.lock != nil {
		errs = append(errs, l.lock.Close())
	}
	return errors.Join(errs...)
}
