package faultlogs

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Record starts a cluster, and plays generated faults in it until the given time has passed. It hands each run to keep.
// With the path of a pmxcfs, the nodes run that, too, and have faults of the host.
func Record(ctx context.Context, spec lab.Spec, seed uint64, pmxcfs string, period time.Duration, keep func(Run) error) (err error) {
	end := time.Now().Add(period)
	p, err := newPlayer(ctx, spec, seed, pmxcfs)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.close()) }()

	g := &generator{random: p.random, spec: spec, nodes: p.lab.Nodes(), ofHosts: pmxcfs != ""}
	for i := 1; time.Now().Before(end); i++ {
		run, err := p.play(ctx, g.next())
		if err != nil {
			return fmt.Errorf("%+v: %w", run.Faults, err)
		}
		run.Name = fmt.Sprintf("%d-%02d", seed, i)
		if err := keep(run); err != nil {
			return err
		}
	}
	return nil
}

// player plays faults in a laboratory.
type player struct {
	lab     *lab.Lab
	random  *rand.Rand
	journal *journal

	pmxcfs  string // "": the nodes run none
	running map[*lab.Node]*lab.Process
}

// newPlayer returns a cluster that is whole.
func newPlayer(ctx context.Context, spec lab.Spec, seed uint64, pmxcfs string) (*player, error) {
	spec.Seed, spec.Load = seed, true
	l, err := lab.New(ctx, spec)
	if err != nil {
		return nil, err
	}

	p := &player{
		lab: l, random: rand.New(rand.NewPCG(seed, 0)), journal: followDaemons(l),
		pmxcfs: pmxcfs, running: map[*lab.Node]*lab.Process{},
	}
	if err := p.start(ctx, spec); err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

func (p *player) close() error {
	p.journal.close()
	return p.lab.Close()
}

func (p *player) start(ctx context.Context, spec lab.Spec) error {
	if err := p.lab.Start(ctx); err != nil {
		return err
	}
	if err := p.lab.WaitFormed(ctx); err != nil {
		return err
	}
	if spec.Device != nil {
		if err := p.lab.StartDevice(ctx); err != nil {
			return err
		}
	}
	if p.pmxcfs != "" {
		if err := p.installPmxcfs(ctx); err != nil {
			return err
		}
	}
	return p.recover(ctx)
}

// play begins the faults one after the other, ends them, and waits until the cluster is whole again.
func (p *player) play(ctx context.Context, faults []Fault) (Run, error) {
	run := Run{Conf: p.lab.Conf(), Faults: faults}
	p.journal.take()
	p.lab.MarkQuality()
	for n := range p.running { // The journal of a host has lines before its fault.
		p.write(n, "CRON", "info", "pam_unix(cron:session): session closed for user root")
	}

	for i := range faults {
		faults[i].From = time.Now()
		if err := p.begin(ctx, faults[i]); err != nil {
			return run, err
		}
		p.hold(faults[i])
	}
	for i := range faults {
		faults[i].Repaired = time.Now().Truncate(time.Millisecond)
		if err := p.end(ctx, faults[i]); err != nil {
			return run, err
		}
		faults[i].To = time.Now()
	}
	if err := p.recover(ctx); err != nil {
		return run, err
	}

	const harmlessDelay = 150 * time.Millisecond
	run.Logs = p.journal.take()
	if q := p.lab.Quality(); len(q.Stalls) > 0 || q.Worst > harmlessDelay {
		run.Doubt = q.String()
	}
	return run, nil
}

func (p *player) begin(ctx context.Context, f Fault) error {
	if f.ofHost() {
		return p.beginOnHost(ctx, f)
	}

	switch f.Kind {
	case Kill:
		return p.lab.Node(f.Nodes[0]).Corosync().Kill()
	case Stop:
		n := p.lab.Node(f.Nodes[0])
		if q := n.Qdevice(); q != nil { // systemd stops what depends on Corosync first.
			_ = q.Signal(syscall.SIGTERM) // It fails only if the process has ended.
		}
		return n.Corosync().Stop()
	case Pause:
		return p.lab.Node(f.Nodes[0]).Corosync().Pause()
	case KillServer:
		return p.lab.Qnetd().Process().Signal(syscall.SIGKILL)
	}
	return p.lab.Hub().Add(impair.Rule{
		Name: string(f.Kind), From: f.Nodes, To: f.Peers, Both: f.Kind != CutOneWay, Links: f.Links, Blackout: f.Loss == 0, Loss: f.Loss,
	})
}

func (p *player) end(ctx context.Context, f Fault) error {
	if f.ofHost() {
		return p.endOnHost(ctx, f)
	}

	switch f.Kind {
	case Kill, Stop:
		return p.lab.Node(f.Nodes[0]).Corosync().Start(ctx)
	case Pause:
		return p.lab.Node(f.Nodes[0]).Corosync().Resume()
	case KillServer:
		return p.lab.Qnetd().Start()
	}
	return p.lab.Hub().Remove(string(f.Kind))
}

// hold waits until the daemons have noticed a fault, and a moment longer.
func (p *player) hold(f Fault) {
	const (
		longest    = 4500 * time.Millisecond // knet is ten times as patient with a link that has just failed.
		membership = 2 * time.Second         // The token and the consensus expire in this time.
		manyLinks  = 5
	)

	switch {
	case f.Kind == Loss:
		waitFor(2*longest, func() bool { return p.linksLost(f.From) >= manyLinks })
	case f.Kind == Stop, f.Kind == KillServer:
	case f.Kind == CutServer:
		time.Sleep(3 * time.Second)
	case f.ofDaemon(), f.Kind == MemoryCorosync, f.Kind == PowerLoss:
		time.Sleep(membership)
	case f.ofHost():
	default:
		if f.Kind != CutLink {
			time.Sleep(membership)
		}
		waitFor(time.Until(f.From.Add(longest)), func() bool { return p.noticed(f) })
	}
	time.Sleep(time.Duration(100+p.random.IntN(600)) * time.Millisecond)
}

// noticed reports whether knet on each node that is cut off has taken a link to each of its peers down.
func (p *player) noticed(f Fault) bool {
	for _, name := range f.Nodes {
		for _, peer := range f.Peers {
			a, b := p.lab.Node(name), p.lab.Node(peer)
			if !slices.Contains(peersDown(a), b.ID()) || !slices.Contains(peersDown(b), a.ID()) {
				return false
			}
		}
	}
	return true
}

// linksLost returns how often a link has gone down since a time.
func (p *player) linksLost(since time.Time) int {
	return len(slices.DeleteFunc(p.lab.Lines(since), func(line lab.Line) bool { return line.Event != logs.LinkDown }))
}

// peersDown returns the nodes to which a link is down, according to a node's log.
func peersDown(n *lab.Node) (peers []uint32) {
	type path struct {
		peer uint32
		link int
	}
	down := map[path]bool{}
	for _, line := range n.Log().Lines(0) {
		switch line.Event {
		case logs.CorosyncStart:
			clear(down)
		case logs.LinkDown:
			down[path{line.Peer, line.Link}] = true
		case logs.LinkUp:
			delete(down, path{line.Peer, line.Link})
		}
	}
	for p := range down {
		peers = append(peers, p.peer)
	}
	return peers
}

// recover waits until all nodes are members, have the vote of the quorum device, and log nothing more.
func (p *player) recover(ctx context.Context) error {
	const calm = 450 * time.Millisecond

	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()

	waitFor(2*time.Second, func() bool {
		return !slices.ContainsFunc(p.lab.Nodes(), func(n *lab.Node) bool { return len(peersDown(n)) > 0 })
	})
	if err := p.lab.WaitFormed(ctx); err != nil {
		return err
	}
	if p.lab.Qnetd() != nil {
		for _, n := range p.lab.Nodes() {
			if !n.Qdevice().Running() {
				if err := n.StartQdevice(); err != nil {
					return err
				}
			}
		}
		if err := p.lab.WaitDevice(ctx); err != nil {
			return err
		}
	}
	if p.pmxcfs != "" {
		if err := p.waitWritable(ctx, keptItsFiles); err != nil {
			return err
		}
	}

	since := time.Now()
	waitFor(5*time.Second, func() bool { return time.Since(since) > calm/2 && p.journal.silence() > calm })
	return p.lab.WaitFormed(ctx)
}

// waitFor waits until a condition holds, or the time has passed.
func waitFor(longest time.Duration, holds func() bool) {
	for end := time.Now().Add(longest); time.Now().Before(end) && !holds(); {
		time.Sleep(25 * time.Millisecond)
	}
}
