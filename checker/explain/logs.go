package explain

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Logs collects the relevant messages from the logs of a cluster. The zero value is empty and ready to use.
type Logs struct {
	Config *corosync.Config // maps node ids to names; nil: unknown

	nodes []*node // sorted by name
	lines int
	span  stretch // of all logs, set by align
}

// Limits on memory use. An incident of an hour has a few hundred signs on each node.
const (
	maxNodes = 64
	maxSigns = 10_000 // per node; the older half is dropped
)

// nearby is the time within which two messages count as part of the same event.
const nearby = time.Minute

// Lines returns the number of lines that could be parsed, known messages or not.
func (l *Logs) Lines() int { return l.lines }

// sign is a message, or several with the same text within a minute.
type sign struct {
	logs.Event
	node  *node
	last  time.Time // of the newest one
	count int
}

// File is one stream of lines: a file, or the output of a command.
type File struct {
	logs *Logs
	boot *logs.Event        // not nil: the next line is the first of this boot
	runs map[*node]*stretch // lines of each node since the last boot
}

// stretch is a period, such as the part of a node's log that comes from one boot.
type stretch struct{ first, last time.Time }

// File begins a stream of lines. The order of streams does not matter.
func (l *Logs) File() *File { return &File{logs: l, runs: map[*node]*stretch{}} }

// Add adds the next line.
func (f *File) Add(e logs.Event) {
	f.logs.lines++
	if e.Kind == logs.Boot {
		f.boot = &e
		clear(f.runs)
		return
	}
	if e.At.IsZero() || e.At.Year() > 9999 || e.Host == "" { // JSON cannot encode later years
		return
	}
	n := f.logs.node(e.Host)
	if n == nil {
		return
	}
	switch {
	case f.boot != nil:
		f.boot.At = e.At
		n.add(*f.boot)
		f.boot = nil
	case e.Kind == logs.KernelStart: // syslog files do not mark boots
		delete(f.runs, n)
		n.add(e)
	}
	if e.Kind == logs.CorosyncStart { // the only sign of a boot in a log of Corosync alone
		delete(f.runs, n)
	}
	run := f.runs[n]
	if run == nil || e.At.Before(run.last.Add(-nearby)) { // another extract follows, or the clock was set back
		run = &stretch{e.At, e.At}
		f.runs[n] = run
		n.runs = append(n.runs, run)
	}
	if e.At.Before(run.first) {
		run.first = e.At
	}
	run.last = maxTime(e.At, run.last)
	n.learn(e)
	if e.Kind != "" && e.Kind != logs.Routine && e.Kind != logs.KernelStart {
		n.add(e)
	}
}

// node returns the node with a host name, or nil if there are too many nodes.
func (l *Logs) node(host string) *node {
	name, _, _ := strings.Cut(host, ".")
	i, ok := slices.BinarySearchFunc(l.nodes, name, func(n *node, name string) int { return strings.Compare(n.name, name) })
	if ok {
		return l.nodes[i]
	}
	if len(l.nodes) == maxNodes {
		return nil
	}
	n := &node{name: name, programs: map[string]bool{}, peers: map[uint32]bool{}, newest: map[string]*sign{}}
	l.nodes = slices.Insert(l.nodes, i, n)
	return n
}

// add keeps a message, or counts it if the same message came just before.
func (n *node) add(e logs.Event) {
	key := e.Text
	switch e.Kind {
	case logs.LinkDown, logs.LinkUp, logs.QuorumLost, logs.QuorumGained, logs.PmxcfsNoQuorum, logs.PmxcfsQuorum, logs.Boot:
		key = "" // never combined
	case logs.Retransmit:
		key, _, _ = strings.Cut(e.Value("messages"), " ") // the first number shows whether it is always the same message
	}
	if s := n.newest[key]; s != nil && key != "" && e.At.Sub(s.last).Abs() < nearby {
		s.count++
		s.last = maxTime(e.At, s.last)
		return
	}
	if len(n.signs) == maxSigns {
		n.signs = slices.Clone(n.signs[maxSigns/2:])
		n.keptFrom = n.signs[0].At
		clear(n.newest)
	}
	s := &sign{Event: e, node: n, last: e.At, count: 1}
	n.signs = append(n.signs, s)
	if key != "" {
		n.newest[key] = s
	}
}

// AddTrace adds the measurements of agents: periods without packets that are long enough for Corosync to mark a link as down, and token losses.
func (l *Logs) AddTrace(t *trace.Trace) {
	var conf corosync.Config // without one, Corosync's defaults apply
	if c, err := corosync.Parse("corosync.conf", bytes.NewReader(t.Config)); err == nil && len(t.Config) > 0 {
		l.Config, conf = c, *c
	}
	names := map[uint32]string{}
	for _, n := range t.Nodes {
		names[n.ID] = n.Name
		if known := l.node(n.Name); known != nil {
			known.id = n.ID
		}
	}
	var events []logs.Event
	add := func(at time.Duration, node uint32, format string, args ...any) {
		events = append(events, logs.New(t.Start.Add(at), names[node], "quorumwatch", fmt.Sprintf(format, args...)))
	}
	for path, series := range t.Paths {
		link, _ := conf.Link(path.Link)
		silence := link.Params.Timeouts(conf.Timeouts().Token).PingTimeout
		blackout := series.First()
		for v := range series.Between(blackout, series.Next()) {
			if v.State != trace.Lost {
				if lasted := t.At(v.From) - t.At(blackout); lasted >= silence {
					add(t.At(blackout)+silence, path.To, "no packet from node %d arrives on link %d", path.From, path.Link)
					add(t.At(v.From), path.To, "packets from node %d arrive again on link %d", path.From, path.Link)
				}
				blackout = v.Until
			}
		}
		if t.At(series.Next())-t.At(blackout) >= silence {
			add(t.At(blackout)+silence, path.To, "no packet from node %d arrives on link %d", path.From, path.Link)
		}
	}
	for _, m := range t.Marks {
		add(m.At, m.Node, "%s", m.Text)
	}
	slices.SortStableFunc(events, func(a, b logs.Event) int { return a.At.Compare(b.At) })
	f := l.File()
	down, links := map[[2]string]int{}, map[int]bool{}
	for path := range t.Paths {
		links[path.Link] = true
	}
	for _, e := range events {
		f.Add(e)
		pair := [2]string{e.Host, e.Value("node")}
		switch e.Kind {
		case logs.LinkUp:
			down[pair]--
		case logs.LinkDown:
			if down[pair]++; down[pair] == len(links) {
				f.Add(logs.New(e.At, e.Host, "quorumwatch", "no packet from node "+pair[1]+" arrives on any link"))
			}
		}
	}
}
