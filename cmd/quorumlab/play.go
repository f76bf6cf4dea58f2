//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
)

// play is a running timeline.
type play struct {
	lab      *lab.Lab
	scenario *scenario.Scenario
	agents   []*agents.Agent
	stay     bool
	table    table
	events   *os.File
	names    map[uint32]string
	read     []int // number of lines of each node's log that were read
	entries  chan []entry
	w        io.Writer
}

const (
	leadIn       = time.Second            // before the timeline starts, so that all its rules are set
	collectEvery = 100 * time.Millisecond // interval at which logs are read and entries printed
	agentPoll    = 250 * time.Millisecond // interval at which reports are requested
	fastPoll     = 40 * time.Millisecond  // the same just after a step has started or ended
	fastPollFor  = 2500 * time.Millisecond
	runTimeout   = 30 * time.Second
)

func newPlay(w io.Writer, l *lab.Lab, s *scenario.Scenario, a []*agents.Agent, o upOptions) (*play, error) {
	p := &play{
		lab: l, scenario: s, agents: a, stay: !o.exit, w: w, names: map[uint32]string{},
		read: make([]int, len(l.Nodes())), entries: make(chan []entry, 64),
	}
	for i, n := range l.Nodes() {
		p.names[n.ID()] = n.Name()
		p.read[i] = len(n.Log().Lines(0)) // the start is not part of the timeline
	}
	p.table.w = w
	if o.events != "" {
		f, err := os.Create(o.events)
		if err != nil {
			return nil, err
		}
		p.events, p.table.json = f, f
	}
	return p, nil
}

// run runs the timeline and prints the summary. If requested, it then waits until ctx ends.
func (p *play) run(ctx context.Context) error {
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	defer wg.Wait()
	defer cancel()
	hub := p.lab.Hub()
	t0 := hub.Now() + impair.Instant(leadIn)
	p.table.t0 = hub.Time(t0)
	if err := hub.Add(p.scenario.Rules(t0)...); err != nil {
		return err
	}
	p.lab.MarkQuality()
	fmt.Fprintf(p.w, "timeline of %v starts\n", p.scenario.Duration)
	fmt.Fprintf(p.w, "\n%9s  %-4s %-*s %s\n", "TIME", "NODE", columnWidth, "COROSYNC", "QUORUMWATCH")
	for _, a := range p.agents {
		wg.Go(func() { p.watch(ctx, a) })
	}
	wg.Go(func() { p.act(ctx) })
	err := p.collect(ctx, p.table.t0.Add(p.scenario.Duration))
	p.printSummary()
	if err != nil || !p.stay {
		return err
	}
	fmt.Fprint(p.w, "\nthe lab stays up until you press Ctrl-C\n") // scripts wait for this line
	err = p.collect(ctx, time.Time{})
	p.table.flush(time.Now())
	fmt.Fprintln(p.w, "\n"+p.lab.Quality().String())
	return err
}

// collect adds entries to the table until end (unless zero) or until ctx ends.
func (p *play) collect(ctx context.Context, end time.Time) error {
	ticker := time.NewTicker(collectEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			p.readLogs()
			p.table.flush(time.Now())
			return ctx.Err()
		case list := <-p.entries:
			p.table.add(list...)
		case now := <-ticker.C:
			p.readLogs()
			p.table.flush(now.Add(-reorderWindow))
			if !end.IsZero() && now.After(end.Add(reorderWindow)) {
				p.table.flush(end)
				return nil
			}
		}
	}
}

// readLogs reads the new lines of all logs.
func (p *play) readLogs() {
	for i, n := range p.lab.Nodes() {
		lines := n.Log().Lines(p.read[i])
		p.read[i] += len(lines)
		for _, line := range lines {
			if e, ok := corosyncEntry(line, p.names); ok {
				p.table.add(e)
			}
		}
	}
}

// watch polls one agent.
func (p *play) watch(ctx context.Context, a *agents.Agent) {
	t := tracker{node: a.Node.Name()}
	moments := p.moments()
	for {
		r, err := a.Report(ctx)
		var list []entry
		if err != nil {
			list = t.silent(time.Now(), err)
		} else {
			list = t.step(time.Now(), r)
		}
		if len(list) > 0 && !p.send(ctx, list...) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollEvery(moments, time.Now())):
		}
	}
}

// pollEvery returns a short interval if one of the moments has just passed.
func pollEvery(moments []moment, now time.Time) time.Duration {
	for _, m := range moments {
		if d := now.Sub(m.at); d > -agentPoll && d < fastPollFor {
			return fastPoll
		}
	}
	return agentPoll
}

func (p *play) send(ctx context.Context, list ...entry) bool {
	select {
	case p.entries <- list:
		return true
	case <-ctx.Done():
		return false
	}
}

// act announces each step at its time, and executes those that the hub does not.
func (p *play) act(ctx context.Context) {
	for _, m := range p.moments() {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(m.at)):
		}
		e := entry{At: m.at, Source: sourceLab, Text: m.text}
		if m.step != nil {
			if err := p.do(ctx, m.step); err != nil {
				e.Text += ": " + oneLine(err)
			}
		}
		if !p.send(ctx, e) {
			return
		}
	}
}

// do executes a step.
func (p *play) do(ctx context.Context, s *scenario.Step) error {
	switch {
	case s.Daemon != nil:
		return doCorosync(ctx, p.lab.Node(s.Daemon.Node).Corosync(), s.Daemon.Do)
	case s.Agent != nil:
		i := slices.IndexFunc(p.agents, func(a *agents.Agent) bool { return a.Node.Name() == s.Agent.Node })
		if i < 0 {
			return errors.New("this lab has no agents")
		}
		return p.agents[i].Do(s.Agent.Do)
	case s.Interface != nil && s.Interface.Up:
		return p.lab.Node(s.Interface.Node).LinkUp(s.Interface.Link)
	case s.Interface != nil:
		return p.lab.Node(s.Interface.Node).LinkDown(s.Interface.Link)
	case s.Qdevice != nil, s.Qnetd != "":
		return s.DoDevice(p.lab)
	case s.Run != nil:
		ctx, cancel := context.WithTimeout(ctx, runTimeout)
		defer cancel()
		_, err := p.lab.Node(s.Run.Node).Run(ctx, s.Run.Command...)
		return err
	}
	return nil
}

func doCorosync(ctx context.Context, d *lab.Daemon, verb scenario.Verb) error {
	switch verb {
	case scenario.Start:
		return d.Start(ctx)
	case scenario.Stop:
		return d.Stop()
	case scenario.Restart:
		return errors.Join(d.Stop(), d.Start(ctx))
	case scenario.Kill:
		return d.Kill()
	case scenario.Pause:
		return d.Pause()
	case scenario.Resume:
		return d.Resume()
	}
	return fmt.Errorf("do: invalid action %q", verb)
}
