// Package measure probes paths for a while, beside a running agent if there is one, and returns the input for package
// whatif.
package measure

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Target is one path to probe.
type Target struct {
	Node   uint32
	Link   int
	Local  netip.Addr
	Remote netip.Addr
}

func (t Target) path() probe.Path { return probe.Path{Local: t.Local, Remote: t.Remote} }

// Config configures a measurement.
type Config struct {
	Network      probe.Network
	NewPacer     func() (probe.Pacer, error)
	Wall         func() time.Time // clock for the timestamps in probes; nil: time.Now
	Rand         *rand.Rand       // nil: random
	Key          stamp.Master     // zero: unauthenticated
	Targets      []Target
	Local        uint32              // nodeid of this node
	Port         uint16              // of the agents and reflectors at the other end
	From         uint16              // local port; not Port, which an agent may use
	PortTo       func(Target) uint16 // replaces Port where Corosync has it; nil: nowhere
	TOS          uint8
	Priority     int
	Interval     time.Duration
	FullSize     int
	FullInterval time.Duration
	For          time.Duration
	Burst        int            // probes of each size to each target, one every Interval; replaces For
	Progress     func(Progress) // called twice a second; nil: no reports

	interim func(whatif.Measured) // gets the results so far every minute, and may forget samples of the trace
}

// portTo returns the port on which a target answers.
func (c *Config) portTo(t Target) uint16 {
	if c.PortTo == nil {
		return c.Port
	}
	return c.PortTo(t)
}

// Progress is the state of a running measurement.
type Progress struct {
	Done, Of        time.Duration
	Answered, Paths int
	Probes, Lost    uint64 // on paths that answer, as far as it is known whether they were lost
}

// maxPaths limits the paths that are probed at the same time in a burst. With two sizes and one probe of each a
// millisecond, eight paths are 16,000 packets a second in each direction, which a busy node still sends in time. With
// more, the result would depend on this host.
const maxPaths = 8

// Run measures until the end of the measurement or until ctx ends. The latter is not an error: the result has the data
// up to then. Its trace has both directions of each path. The caller adds the cluster and the facts about this host.
func Run(ctx context.Context, cfg Config) (whatif.Measured, error) {
	out := whatif.Measured{Local: cfg.Local, Source: "own probes"}
	batches := [][]Target{cfg.Targets}
	if cfg.Burst > 0 { // all links to a peer are in the same batch
		batches = nil
		links := map[uint32][]Target{}
		for _, t := range cfg.Targets {
			links[t.Node] = append(links[t.Node], t)
		}
		for _, node := range slices.Sorted(maps.Keys(links)) {
			if last := len(batches) - 1; last >= 0 && len(batches[last])+len(links[node]) <= maxPaths {
				batches[last] = append(batches[last], links[node]...)
			} else {
				batches = append(batches, links[node])
			}
		}
	}
	if len(batches) > 1 {
		out.Missing = append(out.Missing, fmt.Sprintf("the paths were probed in %d turns: faults that affect several of them at the same time may not be visible",
			len(batches)))
	}
	for i, targets := range batches {
		r := run{Config: cfg}
		r.Targets = targets
		if cfg.Progress != nil {
			r.Progress = func(p Progress) {
				p.Done, p.Of = p.Done+time.Duration(i)*p.Of, p.Of*time.Duration(len(batches))
				cfg.Progress(p)
			}
		}
		m, err := r.run(ctx)
		if err != nil {
			return out, err
		}
		out.Full, out.Pause, out.Stopped = append(out.Full, m.Full...), max(out.Pause, m.Pause), m.Stopped
		if out.Trace == nil {
			out.Trace = m.Trace
		}
		maps.Copy(out.Trace.Paths, m.Trace.Paths) // as if all batches had been recorded at the same time
		if out.Stopped {
			break
		}
	}
	out.At = time.Now()
	return out, nil
}

// run is one batch of a measurement.
type run struct {
	Config
	prober *probe.Prober
	trace  *trace.Trace
	length time.Duration
	pause  time.Duration // longest so far; the prober only reports the last ten seconds
}

// Timing of a run.
const (
	collectEvery  = 200 * time.Millisecond
	progressEvery = 500 * time.Millisecond
	interimEvery  = time.Minute
	burstSlack    = 10 * time.Second // extra time for a burst: probes that this host could not send in time are sent later
	minSettle     = 1200 * time.Millisecond
	maxSettle     = 5500 * time.Millisecond // by then the last probes are answered or lost, whatever the round trip
)

func (r *run) run(ctx context.Context) (m whatif.Measured, err error) {
	r.prober, err = probe.New(probe.Config{Network: r.Network, NewPacer: r.NewPacer, Wall: r.Wall, Rand: r.Rand, Key: r.Key, Port: r.Port})
	if err != nil {
		return m, err
	}
	var targets []probe.Target
	for _, t := range r.Targets {
		x := probe.Target{
			Path: t.path(), Port: r.portTo(t), From: r.From, TOS: r.TOS, Priority: r.Priority,
			Interval: r.Interval, FullSize: size.Payload(r.FullSize, t.Remote), FullInterval: r.FullInterval, Burst: r.Burst,
		}
		if r.Burst > 0 {
			x.FullInterval = r.Interval
		}
		targets = append(targets, x)
	}
	r.prober.SetTargets(targets)
	begin, most := time.Now(), r.For
	if r.length = r.For; r.Burst > 0 {
		r.length = time.Duration(r.Burst) * r.Interval
		most = r.length + burstSlack
	}
	r.trace = &trace.Trace{Start: begin, Slot: min(r.Interval, probe.DefaultInterval), Author: r.Local, Paths: map[trace.Path]*trace.Series{}}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- r.prober.Run(running) }()

	tick := time.NewTicker(collectEvery)
	defer tick.Stop()
	nextInterim := begin.Add(interimEvery)
	for reported := begin; time.Since(begin) < most && !r.sent(time.Now()) && ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case err := <-ended:
			return m, err
		case <-tick.C:
			r.collect(time.Now())
			if r.Progress != nil && time.Since(reported) >= progressEvery {
				reported = time.Now()
				r.Progress(r.progress(reported.Sub(begin)))
			}
			if now := time.Now(); r.interim != nil && now.After(nextInterim) {
				nextInterim = now.Add(interimEvery)
				r.interim(whatif.Measured{At: now, Trace: r.trace, Pause: r.pause, Full: r.full(now)})
			}
		}
	}
	m.Stopped = time.Since(begin) < r.length-progressEvery
	r.length = min(r.length, time.Since(begin))
	r.prober.StopSending()
	stopped := time.Now()
	for time.Since(stopped) < minSettle || !r.decided(time.Now()) && time.Since(stopped) < maxSettle {
		time.Sleep(collectEvery)
	}
	r.collect(time.Now())
	m.Trace, m.Pause, m.Full = r.trace, r.pause, r.full(time.Now())
	stop()
	return m, <-ended
}

// sent reports whether all probes of a burst have been sent.
func (r *run) sent(now time.Time) bool {
	return r.Burst > 0 && !slices.ContainsFunc(r.prober.Observations(now), func(o probe.Observation) bool {
		return o.Summary.Total.Sent < uint64(r.Burst) || r.FullSize > 0 && o.Full.Total.Sent < uint64(r.Burst)
	})
}

// decided reports whether every probe is answered or lost.
func (r *run) decided(now time.Time) bool {
	open := func(n stats.Counters) bool { return n.Received+n.Lost+n.HostPaused < n.Sent }
	return !slices.ContainsFunc(r.prober.Observations(now), func(o probe.Observation) bool { return open(o.Summary.Total) || open(o.Full.Total) })
}

// collect adds the newest samples to the trace.
func (r *run) collect(now time.Time) {
	r.pause = max(r.pause, r.prober.Pauses().Longest)
	series := func(from, to uint32, link int) *trace.Series {
		p := trace.Path{From: from, To: to, Link: link}
		if r.trace.Paths[p] == nil {
			r.trace.Paths[p] = &trace.Series{}
		}
		return r.trace.Paths[p]
	}
	for _, t := range r.Targets {
		there, back := series(r.Local, t.Node, t.Link), series(t.Node, r.Local, t.Link)
		out, home := r.prober.RoundTrips(t.path(), nil, nil, stats.Grid{Begin: r.trace.Start, Slot: r.trace.Slot}, there.Next(), now)
		for i := range min(len(out), r.trace.SlotOf(r.length)-there.Next()) {
			there.Append(1, sample(out[i]))
			back.Append(1, sample(home[i]))
		}
	}
}

// sample converts a slot to a sample of the trace. Delays are rounded to an eighth, or to a quarter of a millisecond if
// they are below two milliseconds. The ring is not sensitive to smaller differences, and a day fits into memory.
func sample(s stats.Slot) trace.Sample {
	switch s.State {
	case stats.SlotLost:
		return trace.Sample{State: trace.Lost}
	case stats.SlotArrived:
		step := 250 * time.Microsecond
		for step*16 < s.Delay {
			step *= 2
		}
		return trace.Sample{State: trace.Arrived, Delay: max(s.Delay.Round(step), 100*time.Microsecond)}
	}
	return trace.Sample{}
}

// full returns the results of the full-size probes.
func (r *run) full(now time.Time) (out []whatif.FullSize) {
	for _, o := range r.prober.Observations(now) {
		i := slices.IndexFunc(r.Targets, func(t Target) bool { return t.path() == o.Path })
		if i < 0 || o.Summary.Full.Size == 0 {
			continue
		}
		t := r.Targets[i]
		f := whatif.FullSize{Node: t.Node, Link: t.Link, Bytes: o.Summary.Full.Size + size.Headers(t.Remote), Error: o.FullErr}
		f.Sent, f.Received = o.Summary.Full.AllSent, o.Summary.Full.AllReceived
		if n := o.Full.Total; n.Sent > 0 { // set only for a burst
			f.Sent, f.Received, f.LostThere, f.LostBack, f.Burst = n.Received+n.Lost, n.Received, n.LostForward, n.LostBackward, o.Full.LongestLoss
		}
		if n := len(o.Full.Windows); n > 0 {
			w := &o.Full.Windows[n-1]
			f.Gap = format.Seconds(w.WorstGap)
			f.P50, f.P99, f.P999, f.Max = format.Seconds(w.RTT.P50), format.Seconds(w.RTT.P99), format.Seconds(w.RTT.P999), format.Seconds(w.RTT.Max)
		}
		out = append(out, f)
	}
	return out
}

func (r *run) progress(done time.Duration) Progress {
	out := Progress{Done: min(done, r.length), Of: r.length, Paths: len(r.Targets)}
	for _, o := range r.prober.Observations(time.Now()) {
		if o.Summary.Total.Received == 0 {
			continue
		}
		out.Answered++
		for _, n := range []stats.Counters{o.Summary.Total, o.Full.Total} {
			out.Probes, out.Lost = out.Probes+n.Received+n.Lost, out.Lost+n.Lost
		}
	}
	return out
}

const (
	maxSize      = 9 << 10 // larger than any network carries in one packet
	searchEvery  = 100 * time.Millisecond
	answerWithin = 5 * time.Second
	foundWithin  = 20 * time.Second
)

// Largest finds the largest UDP payload that passes unfragmented to a target, and back. It probes with packets
// that are too large for any network, so the prober looks for the largest one that passes, as it does for an agent. The
// result is in Observation.Largest.
func Largest(ctx context.Context, c Config, t Target) (o probe.Observation, err error) {
	p, err := probe.New(probe.Config{Network: c.Network, NewPacer: c.NewPacer, Wall: c.Wall, Rand: c.Rand, Key: c.Key, Port: c.Port})
	if err != nil {
		return o, err
	}
	p.SetTargets([]probe.Target{{
		Path: t.path(), Port: c.portTo(t), From: c.From, FullInterval: searchEvery, FullSize: maxSize, TOS: c.TOS, Priority: c.Priority,
	}})
	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	defer func() {
		stop()
		<-ended
	}()
	for begin := time.Now(); time.Since(begin) < foundWithin; {
		select {
		case <-ctx.Done():
			return o, ctx.Err()
		case <-time.After(searchEvery):
		}
		o = p.Observations(time.Now())[0]
		switch {
		case o.Largest.Both > 0:
			return o, nil
		case o.Summary.Full.AllReceived > 0:
			o.Largest = size.Result{Out: maxSize, Both: maxSize, Most: maxSize}
			return o, nil
		case o.Summary.Total.Received > 0:
		case o.Err != "" && time.Since(begin) > time.Second:
			return o, fmt.Errorf("%s: %s", t.Remote, o.Err)
		case time.Since(begin) > answerWithin:
			return o, fmt.Errorf("%s does not answer", t.Remote)
		}
	}
	return o, fmt.Errorf("%s: the path loses too many packets to find the largest that passes", t.Remote)
}
