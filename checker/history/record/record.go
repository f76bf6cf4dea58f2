package record

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Recorder keeps the record of all directed paths in the cluster: what this node received from the others, and what they
// received from each other according to their bulletins. Only one goroutine may use it. A slot is as long as a probe
// interval, but at least 50 ms.
type Recorder struct {
	keep    time.Duration
	grid    stats.Grid
	record  *trace.Trace
	ready   int // The record is complete before this slot.
	cluster *Cluster
	tracks  map[trace.Path]*track
	own     []ownPath
	peers   map[uint32]*author

	open       troubleSpan
	checkpoint time.Time // The trace of open trouble was last written then.

	// The marks have been made up to this state.
	status     corosync.Status
	severities map[string]checker.Severity
	links      map[linkKey]linkMark

	// These come from the current Report.
	paths    map[linkKey]*checker.Path
	knetWait map[int]time.Duration

	// awayAt has the last time at which each peer was away. Slots are judged some seconds late, when it may be back.
	awayAt map[uint32]time.Time

	// These are the times of the last Resume, Step, fill and trim.
	resumed time.Time
	last    time.Time
	filled  time.Time
	trimmed time.Time

	// The prober appends its slots to these buffers.
	buffer []stats.Slot
	other  []stats.Slot
}

// Cluster is what one version of corosync.conf means for the record. It is immutable.
type Cluster struct {
	Config *corosync.Config
	Text   []byte            // It is the text of Config.
	Local  uint32            // It is the nodeid of this node.
	Sites  map[string]string // The keys are names or nodeids.

	// Incoming has for each path of the prober the directed path from the peer to this node.
	Incoming map[probe.Path]trace.Path
}

// Input is the present state, from which a Recorder takes what is new.
type Input struct {
	Cluster *Cluster
	Prober  *probe.Prober
	Status  corosync.Status
	Report  *checker.Report
	Guests  map[string]int // The keys are names of nodes.
}

// linkKey identifies a link to a peer.
type linkKey struct {
	node uint32
	link int
}

// Config configures the record of the paths.
type Config struct {
	// Keep is the length of the record in memory. With 0 it is an hour.
	Keep time.Duration
	// File holds the whole record, which continues after a restart. With "" it is record.trace in the state directory.
	File string

	// Dir is the folder for traces of incidents. With "" none are written.
	Dir string
	// Files limits the number of these traces. With 0 the limit is 100.
	Files int
	// Size limits their total size in bytes. With 0 the limit is 200 MiB.
	Size int64
}

// Limits of the record.
const (
	recordEvery = 150 * time.Millisecond
	fillEvery   = time.Second
	minSlot     = 50 * time.Millisecond
	defaultKeep = time.Hour
	// longPause is a pause of the agent that is recorded as unknown in one piece.
	longPause = time.Minute
	// giveUp is the age at which a slot without data is final. A bulletin is made up to 150 ms after the slot, waits
	// for 250 ms and for a full-size probe, and one in two may be lost.
	giveUp = 3 * time.Second
	// repeatFor is how much of the past each bulletin repeats, so that a lost one leaves no gap.
	repeatFor = 2 * time.Second
	// maxRuns limits the memory: a run takes eight bytes. An hour of five nodes on two links with 3 % loss has
	// 170,000 runs.
	maxRuns = 500_000
)

// Settled is the age at which a slot is final: the record waits for bulletins, and for the state of links.
const Settled = maxKnetWait + giveUp

// track is the growing record of one path.
type track struct {
	*trace.Series
	usual time.Duration // delay of packets that are not late
}

// New starts a record of probes that are sent at an interval.
func New(begin time.Time, c Config, software string, interval time.Duration) *Recorder {
	slot := max(interval, minSlot)

	return &Recorder{
		keep:       cmp.Or(c.Keep, defaultKeep),
		grid:       stats.Grid{Begin: begin, Slot: slot},
		record:     &trace.Trace{Start: begin, Slot: slot, Software: software, Paths: map[trace.Path]*trace.Series{}},
		tracks:     map[trace.Path]*track{},
		peers:      map[uint32]*author{},
		severities: map[string]checker.Severity{},
		links:      map[linkKey]linkMark{},
		paths:      map[linkKey]*checker.Path{},
		awayAt:     map[uint32]time.Time{},
	}
}

// Trace returns the record, and the slot before which it is complete. It grows with each Step, so other goroutines need a
// Snapshot.
func (r *Recorder) Trace() (t *trace.Trace, ready int) { return r.record, r.ready }

// Snapshot returns a copy of the record that does not change.
func (r *Recorder) Snapshot() *trace.Trace { return r.record.Snapshot() }

// Attended returns those of the paths whose agents have both run for long enough to be in the record. The record of the others
// ends with silence, which says nothing about the network.
func (r *Recorder) Attended(paths []trace.Path, now time.Time) []trace.Path {
	if now.Sub(r.resumed) < Settled {
		return nil
	}

	attends := map[uint32]bool{r.record.Author: true}
	for key, p := range r.paths {
		if !p.LastHeard.IsZero() && now.Sub(r.awayAt[key.node]) >= Settled {
			attends[key.node] = true
		}
	}

	return slices.DeleteFunc(slices.Clone(paths), func(p trace.Path) bool { return !attends[p.From] || !attends[p.To] })
}

// Resume continues the record of an earlier run, if there is one. What happened in between is unknown.
func (r *Recorder) Resume(t *trace.Trace, now time.Time) {
	if t == nil || t.Slot != r.grid.Slot {
		return
	}

	_, next := t.Span()
	age := now.Round(0).Sub(t.Start)
	clockSetBack := age < t.At(next-1) // The last slot may have only just begun.
	tooOld := age-t.At(next) > r.keep
	if clockSetBack || tooOld {
		return
	}

	t.Start = now.Add(-age) // This gives it a reading of the monotonic clock.
	t.Software = r.record.Software
	r.record, r.resumed = t, now
	r.grid.Begin = t.Start
	r.ready = r.SlotOf(now)

	for path, s := range t.Paths {
		s.AppendTo(r.ready, trace.Sample{})
		r.tracks[path] = &track{Series: s}
	}
}

// SlotOf returns the slot of an instant.
func (r *Recorder) SlotOf(at time.Time) int { return r.record.SlotOf(at.Sub(r.grid.Begin)) }

// track returns the record of a path, and creates it if needed; nil if the cluster has no such path.
func (r *Recorder) track(p trace.Path) *track {
	if k := r.tracks[p]; k != nil {
		return k
	}
	if p.From == p.To || !r.cluster.has(p.From, p.Link) || !r.cluster.has(p.To, p.Link) {
		return nil
	}

	k := &track{Series: &trace.Series{}}
	r.tracks[p] = k
	r.record.Paths[p] = k.Series
	return k
}

// has reports whether a node has an address on a link.
func (c *Cluster) has(node uint32, link int) bool {
	return slices.ContainsFunc(c.Config.Nodes, func(n corosync.Node) bool { return n.ID == node && n.Addrs[link] != "" })
}

// Step adds what is new. It does so a few times a second, however often it is called.
func (r *Recorder) Step(now time.Time, in Input) {
	if now.Sub(r.last) < recordEvery {
		return
	}
	paused := !r.last.IsZero() && now.Sub(r.last) > longPause
	r.last = now

	r.follow(in.Cluster, now)
	r.record.Libknet = in.Status.Libknet
	for i, n := range r.record.Nodes {
		r.record.Nodes[i].Guests = in.Guests[n.Name]
	}

	if paused {
		r.fill(now) // The prober would return the pause slot by slot.
	}
	r.mark(now, in.Status, in.Report)
	r.readReport(now, in.Report)

	complete := r.receiveAll(now, in.Prober)
	for _, a := range r.peers { // The record waits for the nodes that still send bulletins.
		if a.complete > 0 && now.Sub(a.at) < giveUp {
			complete = min(complete, a.complete)
		}
	}

	if now.Sub(r.filled) >= fillEvery {
		r.filled = now
		r.fill(now)

		if now.Sub(r.trimmed) >= trimEvery {
			r.trimmed = now
			r.trim(now)
		}
	}

	r.ready = max(r.ready, min(complete, r.SlotOf(now)), r.SlotOf(now.Add(-giveUp-fillEvery)))
}

// readReport keeps what decides the fate of slots without packets.
func (r *Recorder) readReport(now time.Time, rep *checker.Report) {
	r.knetWait = knetWaits(rep)
	for node := range awayNodes(rep) {
		r.awayAt[node] = now
	}

	clear(r.paths)
	for i := range rep.Paths {
		p := &rep.Paths[i]
		r.paths[linkKey{p.Peer.ID, p.Link}] = p
	}
}

// Outdated reports whether a new record is needed: the probes have another interval, or the agent has paused for longer than
// the record reaches back.
func (r *Recorder) Outdated(now time.Time, interval time.Duration) bool {
	paused := !r.last.IsZero() && now.Sub(r.last) > max(r.keep, longPause)
	return paused || r.grid.Slot != max(interval, minSlot)
}

// follow adapts nodes and paths to corosync.conf.
func (r *Recorder) follow(c *Cluster, now time.Time) {
	if c == r.cluster {
		return
	}
	first := r.cluster == nil
	r.cluster = c
	r.own = ownPaths(c)

	t := r.record
	t.Author = c.Local
	t.Config = trace.Redact(c.Text)
	t.Nodes = recordNodes(c)

	for path := range r.tracks {
		if !c.has(path.From, path.Link) || !c.has(path.To, path.Link) {
			delete(r.tracks, path)
			delete(t.Paths, path)
		}
	}

	if !first {
		text := fmt.Sprintf("corosync.conf with config_version %d in force, effective token %v",
			c.Config.Version, c.Config.Timeouts().Token)
		r.addMark(trace.Mark{At: now.Sub(r.grid.Begin), Node: c.Local, Kind: trace.KindReload, Text: text})
	}
}

// fill marks slots without data as unknown after some time. Paths to this node may have to wait for knet.
func (r *Recorder) fill(now time.Time) {
	late := r.SlotOf(now.Add(-giveUp))
	own := r.SlotOf(now.Add(-maxKnetWait))

	for p, k := range r.tracks {
		if p.To == r.cluster.Local {
			k.AppendTo(own, trace.Sample{})
		} else {
			k.AppendTo(late, trace.Sample{})
		}
	}
}

// trimEvery is how often the record is cut to its length. If it is still too large, it is cut by another trimStep.
const (
	trimEvery = 10 * time.Second
	trimStep  = time.Minute
	maxMarks  = 20_000
)

// trim keeps the record within its limits.
func (r *Recorder) trim(now time.Time) {
	t := r.record
	from := r.SlotOf(now.Add(-r.keep))
	t.Forget(from)

	for t.Runs() > maxRuns {
		first, next := t.Span()
		from = min(first+int(trimStep/t.Slot), next)
		t.Forget(from)
		r.addMark(trace.Mark{At: t.At(from), Kind: trace.KindTruncated, Text: "the recording is full: older data was dropped"})
	}

	if n := len(t.Marks) - maxMarks; n > 0 {
		t.Marks = t.Marks[n:]
	}
}
