package totem

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Ring models a cluster's Totem ring and its knet links. It has no clock: time is the duration since its start and
// advances with Run. It is not safe for concurrent use. Equal Configs, networks and calls produce equal
// events.
type Ring struct {
	cfg   Config
	now   int64 // nanoseconds since the start, as all internal times
	limit int64 // end of the current Run
	procs []proc
	peers []peer // [from*Nodes+to]
	links []link // [(from*Nodes+to)*len(cfg.Links)+link]
	knet  []knetParams
	t     timing

	common [3]float64 // common phase of pings, heartbeats and traffic, for Config.Spread
	net    Network
	calm   Calm // nil: the network does not implement Calm

	ord     uint32
	slots   [2]event // [which]: the earliest event, when full; keeps the token out of the heap
	which   int
	full    bool
	current event // the event being handled, if it came from a heap
	queue   eventHeap
	ticks   tickQueue // knet's heartbeats, kept separately so that they do not limit the skipping of calm rotations

	joins   pool[join]
	commits pool[commitToken]
	batches pool[batch]
	groups  []group // buffer of spread
	asked   []int32 // buffer of retransmitMissing
	lists   rtrLists

	out     []Event
	drained bool // out was returned to the caller
	stats   Stats
	work    uint64
}

// timing is Timeouts in nanoseconds.
type timing struct {
	token, warning, retransmit, hold, join, consensus, merge, handling int64
	every, until                                                       int64
}

// Config configures a Ring. Processors are numbered from 0 to Nodes-1 in ascending order of nodeid, since only the
// order matters to Totem.
type Config struct {
	Nodes      int
	Timeouts   Timeouts
	Links      []Link // in order of number; at least one
	Mode       LinkMode
	FastDataUp bool // libknet 1.27 and later: data forces a link up; see FastDataUp
	Traffic    Traffic
	Handling   time.Duration // processing time of a packet: receive, decrypt and handle it; zero: DefaultHandling
	Network    Network
	Rand       *rand.Rand    // phases of heartbeats and traffic; nil: all phases zero
	Spread     time.Duration // maximum difference between the phases of processors, for daemons started together; zero: unlimited
	Cold       bool          // no processor runs; use Start. Otherwise the ring starts with all processors and all links up
	Tokens     bool          // also report every accepted token as an Event; slows down long runs
}

// MaxProcessors is the maximum number of processors of a Ring, so that a Set fits into a machine word.
const MaxProcessors = 64

// MaxLinks is knet's maximum number of links (libknet/libknet.h, KNET_MAX_LINK).
const MaxLinks = 8

// DefaultHandling is the default of Config.Handling. Measured: the token of an idle ring of three nodes over veth took
// hold + 0.7 ms per rotation, including the network.
const DefaultHandling = 100 * time.Microsecond

// LinkMode determines how knet uses several links to a peer (totem.link_mode).
type LinkMode uint8

// The link modes (libknet/host.c, _host_dstcache_update_sync; libknet/threads_tx.c, _dispatch_to_links).
const (
	Passive    LinkMode = iota // only the usable link with the highest priority, or else the lowest number
	Active                     // every packet on every usable link; the receiver drops duplicates
	RoundRobin                 // the usable links in turn
)

// Link is the configuration of a knet link, which is the same on all processors.
type Link struct {
	Timeouts LinkTimeouts
	Priority int // knet_link_priority: the highest is used in Passive mode
}

// Traffic is the multicast traffic of the services, on Proxmox mainly pmxcfs.
type Traffic struct {
	Every time.Duration // per processor; zero: none, so that the ring becomes idle
	Until time.Duration // since the start; zero: unlimited

	// Once in each Period, processor i sends Burst[i] more messages at once. Period is a multiple of Every. Burst may be nil.
	Burst  []int
	Period time.Duration
}

// validate returns the errors in c.
func (c *Config) validate() error {
	var errs []error
	if c.Nodes < 1 || c.Nodes > MaxProcessors {
		errs = append(errs, fmt.Errorf("totem: ring: %d processors, want 1 to %d", c.Nodes, MaxProcessors))
	}
	if len(c.Links) < 1 || len(c.Links) > MaxLinks {
		errs = append(errs, fmt.Errorf("totem: ring: %d links, want 1 to %d", len(c.Links), MaxLinks))
	}
	if c.Network == nil {
		errs = append(errs, errors.New("totem: ring: no network"))
	}
	t := c.Timeouts
	if t.Token <= 0 || t.TokenRetransmit <= 0 || t.Join <= 0 || t.Consensus <= 0 || t.Merge <= 0 {
		errs = append(errs, errors.New("totem: ring: token, token_retransmit, join, consensus and merge must be above zero"))
	}
	if t.Hold < 0 || t.TokenWarning < 0 || c.Traffic.Every < 0 || c.Handling < 0 || c.Spread < 0 {
		errs = append(errs, errors.New("totem: ring: hold, token warning, traffic, handling and spread must not be negative"))
	}
	if b := c.Traffic.Burst; len(b) > 0 && (len(b) != c.Nodes || slices.Min(b) < 0 || c.Traffic.Period <= 0) {
		errs = append(errs, errors.New("totem: ring: bursts need a period, and a size of zero or more for each processor"))
	}
	for i, l := range c.Links {
		if l.Timeouts.PingInterval <= 0 || l.Timeouts.PingTimeout <= 0 {
			errs = append(errs, fmt.Errorf("totem: ring: link %d: ping interval and timeout must be above zero", i))
		}
	}
	return errors.Join(errs...)
}

// New returns a ring at time zero.
func New(cfg Config) (*Ring, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Handling == 0 {
		cfg.Handling = DefaultHandling
	}
	cfg.Traffic.Burst = slices.Clone(cfg.Traffic.Burst)
	n, l := cfg.Nodes, len(cfg.Links)
	r := &Ring{
		cfg:   cfg,
		net:   cfg.Network,
		procs: make([]proc, n),
		peers: make([]peer, n*n),
		links: make([]link, n*n*l),
		knet:  knetParamsOf(cfg.Links),
		t:     timingOf(&cfg),
	}
	r.calm, _ = cfg.Network.(Calm)
	if cfg.Rand != nil {
		r.common = [3]float64{cfg.Rand.Float64(), cfg.Rand.Float64(), cfg.Rand.Float64()}
	}
	for i := range r.procs {
		r.procs[i].reset(i)
	}
	if !cfg.Cold {
		r.warmStart()
	}
	return r, nil
}

// SetTimeouts changes Totem's timers on all processors. A timer that runs keeps its old length.
func (r *Ring) SetTimeouts(t Timeouts) {
	r.cfg.Timeouts = t
	r.t = timingOf(&r.cfg)
}

// SetLinks changes the timers and priorities of all links, whose number must stay.
func (r *Ring) SetLinks(links []Link) {
	r.cfg.Links, r.knet = links, knetParamsOf(links)
	for i := range r.procs {
		r.procs[i].linksDue = r.now
		r.chooseAll(i)
	}
}

func timingOf(cfg *Config) timing {
	t := cfg.Timeouts
	return timing{
		token: int64(t.Token), warning: int64(t.TokenWarning), retransmit: int64(t.TokenRetransmit), hold: int64(t.Hold),
		join: int64(t.Join), consensus: int64(t.Consensus), merge: int64(t.Merge), handling: int64(cfg.Handling),
		every: int64(cfg.Traffic.Every), until: int64(cfg.Traffic.Until),
	}
}

// warmStart sets up a long-established ring of all processors. The representative has just received the token.
func (r *Ring) warmStart() {
	all := setOf(r.cfg.Nodes)
	id := ringOf(0, 4)
	for i := range r.procs {
		p := &r.procs[i]
		p.alive, p.hostUp, p.state = true, true, StateOperational
		p.ring, p.oldRing, p.tokenRingSeq = id, id, id.Seq()
		p.members, p.newMembers, p.transMembers, p.procList = all, all, all, all
		p.next = all.after(i)
		p.receivedFlag, p.served, p.transAck = true, true, false
		p.sent = token{ring: id, tokenSeq: -1}
		r.warmLinks(i)
		r.startTick(i)
		r.startTraffic(i)
		r.resetTokenTimers(p)
		r.resetRetransmit(p)
	}
	last := &r.procs[r.cfg.Nodes-1]
	last.sent.tokenSeq = 0
	r.push(event{at: 0, kind: kindToken, from: uint8(last.index), idx: last.sentNo})
}

// Now returns the ring's time: that of the last event or the end of the last Run.
func (r *Ring) Now() time.Duration { return time.Duration(r.now) }

// Run handles all internal events up to and including until, and returns the resulting events, oldest first. The slice
// is valid until the next call of Run.
func (r *Ring) Run(until time.Duration) []Event {
	r.drain()
	r.limit = int64(until)
	for {
		ev := r.pop(int64(until))
		if ev == nil {
			break
		}
		r.dispatch(ev)
	}
	r.now = max(r.now, int64(until))
	r.drained = true
	return r.out
}

// drain removes the events that were already returned.
func (r *Ring) drain() {
	if r.drained {
		r.out, r.drained = r.out[:0], false
	}
}

func (r *Ring) emit(e Event) {
	r.drain() // events of a change between two runs are returned by the next run
	e.At = time.Duration(r.now)
	r.out = append(r.out, e)
}

// random returns a number in [0, below).
func (r *Ring) random(below int64) int64 {
	if r.cfg.Rand == nil || below <= 0 {
		return 0
	}
	return r.cfg.Rand.Int64N(below)
}

// phase returns a processor's phase in a cycle: any phase, or with Config.Spread one close to common, which is in [0, 1).
func (r *Ring) phase(cycle int64, common float64) int64 {
	spread := int64(r.cfg.Spread)
	if spread == 0 || spread >= cycle {
		return r.random(cycle)
	}
	return (int64(common*float64(cycle)) + r.random(spread)) % cycle
}
