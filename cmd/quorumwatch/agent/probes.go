package agent

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// windowsAge is how old the statistics of a path may be. Only its present state is new in each step.
const windowsAge = time.Second

// probes runs the prober: none until there is a plan, and a new one after each change of the key.
type probes struct {
	config Probe
	avoid  func([]probe.Target) []probe.Target // It moves targets off Corosync's ports.

	prober  atomic.Pointer[keyedProber]
	targets atomic.Pointer[[]probe.Target] // These are probed now. They still have the configured ports.
	rekeyed signal
}

// keyedProber is a prober with its key. A new key needs a new prober.
type keyedProber struct {
	*probe.Prober
	key stamp.Master
}

func newProbes(c Probe, avoid func([]probe.Target) []probe.Target) *probes {
	return &probes{config: c, avoid: avoid, rekeyed: newSignal()}
}

// Latest returns the current prober, or nil.
func (p *probes) Latest() *keyedProber { return p.prober.Load() }

// setTargets passes the targets to the prober. If the key has changed, it makes a new prober, which tune may adapt.
func (p *probes) setTargets(key stamp.Master, targets []probe.Target, tune func(*probe.Config)) error {
	p.targets.Store(&targets)
	if old := p.Latest(); old != nil && old.key == key {
		p.retarget()
		return nil
	}

	c := probe.Config{
		Network:    p.config.Network,
		NewPacer:   p.config.NewPacer,
		Key:        key,
		Port:       p.config.Port,
		Flows:      probe.Flows,
		Allow:      p.config.Allow,
		Priority:   corosync.SocketPriority,
		TOS:        corosync.DefaultTOS,
		Wall:       p.config.Wall,
		WindowsAge: windowsAge,
		Doze:       true,
	}
	if p.config.besideAgent() { // That agent may use the ports of the other flows.
		c.Flows = 1
	}
	if p.config.Seed != 0 {
		c.Rand = rand.New(rand.NewPCG(p.config.Seed, uint64(time.Now().UnixNano()))) // Each start has other numbers.
	}
	tune(&c)

	prober, err := probe.New(c)
	if err != nil {
		return err
	}
	prober.SetTargets(p.avoid(targets))

	p.prober.Store(&keyedProber{prober, key})
	p.rekeyed.raise()
	return nil
}

// retarget gives the targets to the prober again, on the ports that are free now.
func (p *probes) retarget() {
	if prober := p.Latest(); prober != nil {
		prober.SetTargets(p.avoid(valueOf(&p.targets)))
	}
}

func (p *probes) run(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := p.runUntilRekeyed(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *probes) runUntilRekeyed(ctx context.Context) error {
	running, stop := context.WithCancel(ctx)
	defer stop()

	var ended chan error // It blocks without a prober.
	prober := p.Latest()
	if prober != nil {
		ended = make(chan error, 1)
		go func() { ended <- prober.Run(running) }()
	}

	for {
		select {
		case err := <-ended:
			return err
		case <-p.rekeyed:
			if p.Latest() == prober {
				continue // The signal was for the prober that already runs.
			}
		case <-ctx.Done():
		}

		stop()
		if prober == nil {
			return nil
		}
		return <-ended // The next prober needs the same sockets.
	}
}

// progress gives the prober a liveness: it works while it has paths, and each probe is a piece of work.
func (p *probes) progress() (pieces uint64, working bool) {
	prober := p.Latest()
	if prober == nil || len(valueOf(&p.targets)) == 0 {
		return 0, false
	}
	return prober.Counters().Sent, true
}

// probing returns the packet counters of prober and reflector.
func (p *probes) probing(now time.Time) checker.Probing {
	prober := p.Latest()
	if prober == nil {
		return checker.Probing{}
	}

	out := checker.Probing{Unauthenticated: !prober.key.Authenticated(), Flooded: prober.Flooded(now)}
	dropped := prober.Counters().Dropped
	for _, reason := range slices.Sorted(maps.Keys(dropped)) {
		if dropped[reason] > 0 {
			out.Drops = append(out.Drops, checker.Drop{Reason: reason.String(), Count: dropped[reason]})
		}
	}
	return out
}
