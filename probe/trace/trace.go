package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Trace is a record of all paths of a cluster, from the view of one agent.
type Trace struct {
	Start    time.Time     // of slot 0
	Slot     time.Duration // length of a slot: the probe interval
	Software string        // quorumwatch version
	Author   uint32        // the node whose agent recorded it
	Libknet  string        // version, "" if unknown
	Config   []byte        // corosync.conf in force, without totem.key; nil if unknown
	Nodes    []Node        // ascending by ID
	Paths    map[Path]*Series
	Marks    []Mark // ascending by At
}

// Path is one direction of one link.
type Path struct {
	From, To uint32 // nodeids
	Link     int
}

// Compare orders paths by sender, receiver and link.
func (p Path) Compare(o Path) int {
	return cmp.Or(cmp.Compare(p.From, o.From), cmp.Compare(p.To, o.To), cmp.Compare(p.Link, o.Link))
}

// Node is a node of the recorded cluster.
type Node struct {
	ID     uint32
	Name   string
	Site   string // "" if unknown
	Guests int    // number of running guests; 0 if unknown
}

// String returns the name, or "node 3" without one.
func (n Node) String() string {
	if n.Name == "" {
		return fmt.Sprintf("node %d", n.ID)
	}
	return n.Name
}

// Mark is an event during the recording, such as a log message of Corosync. Marks are shown to people and compared with
// the model.
type Mark struct {
	At   time.Duration // since Start
	Node uint32        // where; 0: in the whole cluster
	Kind string        // one of the Kind constants, or another string
	Text string
}

// Kinds of marks.
const (
	KindTokenWarning = "token-warning" // Corosync: no token for token_warning percent of the timeout
	KindTokenLost    = "token-lost"    // Corosync: the token timed out
	KindMembership   = "membership"    // Corosync: the membership changed
	KindLinkDown     = "link-down"     // knet took a link down
	KindLinkUp       = "link-up"
	KindReload       = "reload"    // corosync.conf changed
	KindFinding      = "finding"   // quorumwatch reported a finding of severity warning or above
	KindCleared      = "cleared"   // that finding ended
	KindTruncated    = "truncated" // samples before this were dropped because there were too many
)

// At returns when a slot begins, since Start.
func (t *Trace) At(slot int) time.Duration { return time.Duration(slot) * t.Slot }

// SlotOf returns the slot that contains an instant since Start.
func (t *Trace) SlotOf(at time.Duration) int {
	slot := int(at / t.Slot)
	if at%t.Slot < 0 { // Round down without subtracting from at, which is the smallest Duration for the zero time.
		slot--
	}
	return slot
}

// Span returns the first slot with samples and the end (exclusive) of the last one. Both are 0 if there are no samples.
func (t *Trace) Span() (first, next int) {
	begun := false
	for _, s := range t.Paths {
		if s.next == s.first {
			continue
		}
		if !begun || s.first < first {
			first = s.first
		}
		next, begun = max(next, s.next), true
	}
	return first, next
}

// Runs returns the number of runs of equal samples in all paths, which determines the size of the trace in memory and
// on disk.
func (t *Trace) Runs() int {
	n := 0
	for _, s := range t.Paths {
		n += len(s.runs)
	}
	return n
}

// Forget drops samples and marks before a slot.
func (t *Trace) Forget(before int) {
	for _, s := range t.Paths {
		s.Forget(before)
	}
	at := t.At(before)
	i := 0
	for i < len(t.Marks) && t.Marks[i].At < at {
		i++
	}
	t.Marks = t.Marks[i:]
}

// Snapshot returns a copy that can be read while the Trace grows. It is cheap, because samples are shared.
func (t *Trace) Snapshot() *Trace {
	out := *t
	out.Nodes, out.Marks = slices.Clone(t.Nodes), slices.Clone(t.Marks)
	out.Paths = make(map[Path]*Series, len(t.Paths))
	all := make([]Series, 0, len(t.Paths))
	for p, s := range t.Paths {
		all = append(all, *s)
		out.Paths[p] = &all[len(all)-1]
	}
	return &out
}

// Cut returns a copy of the slots between from and to (exclusive). Slot from becomes slot 0.
func (t *Trace) Cut(from, to int) *Trace {
	out := *t
	out.Start = t.Start.Add(t.At(from))
	out.Nodes, out.Marks = slices.Clone(t.Nodes), nil
	out.Paths = make(map[Path]*Series, len(t.Paths))
	for p, s := range t.Paths {
		out.Paths[p] = s.cut(from, to)
	}
	for _, m := range t.Marks {
		if m.At >= t.At(from) && m.At < t.At(to) {
			m.At -= t.At(from)
			out.Marks = append(out.Marks, m)
		}
	}
	return &out
}

// Extend replaces the end of t with a later Cut of the same recording, which must begin within t or at its end. It reports
// whether the cut fits.
func (t *Trace) Extend(later *Trace) bool {
	_, next := t.Span()
	offset := later.Start.Sub(t.Start).Round(t.Slot)
	if later.Slot != t.Slot || offset < 0 || offset > t.At(next) {
		return false
	}
	shift := t.SlotOf(offset)

	for p, s := range later.Paths {
		own := cmp.Or(t.Paths[p], &Series{}).cut(0, shift)
		for v := range s.Between(0, s.Next()) {
			own.Append(v.Len(), v.Sample)
		}
		t.Paths[p] = own
	}

	t.Marks = slices.DeleteFunc(t.Marks, func(m Mark) bool { return m.At >= offset })
	for _, m := range later.Marks {
		m.At += offset
		t.Marks = append(t.Marks, m)
	}
	t.Config, t.Nodes = later.Config, later.Nodes
	return true
}

// sorted returns the paths in order.
func (t *Trace) sorted() []Path { return slices.SortedFunc(maps.Keys(t.Paths), Path.Compare) }
