package explain

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Logs collects the relevant messages from the logs of a cluster. The zero value is empty and ready to use.
type Logs struct {
	Config *corosync.Config // maps node ids to names; nil: unknown

	nodes   []*node // sorted by name
	lines   int
	parts   int
	gaps    gaps
	unknown unknownLines
	day     time.Time // the date of all lines that have none

	// holding are the parts that have held lines, and held is the number of these lines.
	holding []*part
	held    int

	// timeless are lines without a time of day. Once the logs are settled, it is empty unless there are no others.
	timeless []timelessLine

	// tasks are from the logs of tasks, which have taskLines lines.
	tasks     []*migration
	taskLines int

	settled bool
	span    stretch // of all logs, set by align
	fenced  []end   // of nodes whose log was not given
}

// Limits on memory use. An incident of an hour has a few hundred signs on each node.
const (
	maxNodes    = 64
	maxSigns    = 10_000 // of one node; the older half is dropped
	maxAllSigns = 50_000
)

// nearby is the time within which two messages count as part of the same event.
const nearby = time.Minute

// Lines returns the number of lines that could be parsed, known messages or not. Lines without a time of day count only
// if there are no others.
func (l *Logs) Lines() int { return cmp.Or(l.lines+l.taskLines, len(l.timeless)) }

// sign is a message, or several with the same text within a minute.
type sign struct {
	logs.Event
	row   *meaning // of the table of meanings, or nil
	node  *node
	last  time.Time // of the newest one
	count int
	part  *part
	line  int // its place among all lines

	// The analysis sets these.
	weight    weight
	proves    []*fault
	nearFault bool // it lies within quietPeriod of a fault
}

// stretch is a period.
type stretch struct{ first, last time.Time }

func (s stretch) length() time.Duration { return s.last.Sub(s.first) }

// include widens the period to a time.
func (s *stretch) include(at time.Time) {
	if s.first.IsZero() || at.Before(s.first) {
		s.first = at
	}
	s.last = instants.Later(s.last, at)
}

// File is one stream of lines: a file, or the output of a command.
type File struct {
	logs  *Logs
	name  string      // stands for the host of lines that have none
	boot  *logs.Event // not nil: a boot lies between the previous line and the next
	parts map[*node]*part

	host string // of the previous line
	node *node  // the node with that name
}

// part is the lines of one node in one File.
type part struct {
	number   int
	node     *node
	previous time.Time // of the previous line
	trend    int       // negative: the newest line comes first
	marker   *marker   // the last one

	// held are the first lines of a boot, which wait for a step of the clock.
	held []numberedLine
}

// marker is a line of journalctl between two boots. Which of its neighbours began a boot depends on the file's order.
type marker struct {
	logs.Event
	part         *part
	above, below time.Time
}

// File begins a stream of lines. The order of streams does not matter, and each may have its newest line first.
func (l *Logs) File() *File { return &File{logs: l, parts: map[*node]*part{}} }

// Add adds the next line.
func (f *File) Add(e logs.Event) { f.add(e, "") }

// add adds a line. source is the file that the line came from, if that is not f.
func (f *File) add(e logs.Event, source string) {
	l := f.logs
	switch {
	case e.Kind == logs.Boot:
		marker := e
		f.boot = &marker
		return
	case e.At.IsZero() && e.Program == journalctl:
		return
	case e.At.IsZero() || e.At.Year() > 9998 || e.At.Year() < 1970: // JSON cannot encode all years
		l.gaps.lose(f.name, e.Text, logs.NoTime)
		return
	}

	n := f.nodeOf(e.Host, source)
	if n == nil {
		l.gaps.beyondNodes++
		return
	}
	l.lines++
	l.gaps.note(e)

	p := f.parts[n]
	if p == nil {
		l.parts++
		p = &part{number: l.parts, node: n}
		f.parts[n] = p
	}
	l.correct(p, numberedLine{e, l.lines, f.boot})
	f.boot = nil
}

// numberedLine is a line with its place among all lines.
type numberedLine struct {
	logs.Event
	number int

	// boot is the line of journalctl right above it, or nil.
	boot *logs.Event
}

// take adds a line to its node.
func (l *Logs) take(p *part, line numberedLine) {
	n, e := p.node, line.Event
	if line.boot != nil {
		n.mark(*line.boot, p, e.At)
	}
	if !p.previous.IsZero() {
		p.trend += e.At.Compare(p.previous)
	}
	n.seconds.add(e.At, p.previous, maxBlocks/len(l.nodes))
	p.previous = e.At

	row := meaningOf(e)
	if row != nil {
		e.Kind = row.kind
	}

	n.learn(e)
	switch {
	case e.Kind == "" || e.Kind == leftOut:
		l.unknown.add(n, e, row)
	case !is(e.Kind, ignored):
		n.add(sign{Event: e, row: row, node: n, last: e.At, count: 1, part: p, line: line.number}, l.signLimit())
	}
}

// signLimit returns how many signs each node may keep.
func (l *Logs) signLimit() int { return min(maxSigns, maxAllSigns/len(l.nodes)) }

// journalctl is the program of the lines that journalctl adds.
const journalctl = "journalctl"

// nodeOf returns the node of a line, or nil if there are too many. A line without a host, or of "localhost", belongs to
// the only host of its file, or else to a node that is named after the file.
func (f *File) nodeOf(host, source string) *node {
	if host != "" && shortName(host) != "localhost" {
		if host != f.host {
			f.host = host
			f.node = f.logs.node(host)
		}
		return f.node
	}
	if source == "" && len(f.parts) == 1 {
		for n := range f.parts {
			return n
		}
	}

	n := f.logs.node(nodeOfFile(cmp.Or(source, f.name)))
	if n != nil && n.span.first.IsZero() {
		n.nameless = true
	}
	return n
}

// node returns the node with a host name, or nil if there are too many nodes.
func (l *Logs) node(host string) *node {
	name := shortName(host)
	i, ok := slices.BinarySearchFunc(l.nodes, name, func(n *node, name string) int { return strings.Compare(n.name, name) })
	if ok {
		return l.nodes[i]
	}
	if len(l.nodes) == maxNodes {
		return nil
	}
	n := newNode(strings.Clone(name))
	l.nodes = slices.Insert(l.nodes, i, n)
	return n
}

// shortName returns a host's name without its domain.
func shortName(host string) string {
	name, _, hasDot := strings.Cut(host, ".")
	if !hasDot { // This runs for each line, and an address that does not parse costs an allocation.
		return host
	}
	if _, err := netip.ParseAddr(host); err == nil || name == "" {
		return host
	}
	return name
}

// mark records a line between two boots. next is the time of the line below it.
func (n *node) mark(e logs.Event, p *part, next time.Time) {
	// Merged journals and extracts that were put together repeat the line within one boot.
	if m := p.marker; m != nil && e.Value("id") != "" && e.Value("id") == m.Value("id") {
		m.below = instants.Earlier(m.below, next)
		return
	}
	if len(n.markers) < maxSigns {
		p.marker = &marker{Event: e, part: p, above: p.previous, below: next}
		n.markers = append(n.markers, p.marker)
	}
}

// add keeps a message, or counts it if the same message came just before. The node keeps at most limit signs.
func (n *node) add(s sign, limit int) {
	if s.At.Before(n.keptFrom) {
		return
	}

	key := ""
	if is(s.Kind, repeats) {
		key = s.Text
	}
	if s.Kind == logs.NotReady { // Each line names another client.
		key = string(logs.NotReady)
	}
	if s.Kind == logs.Retransmit { // the first number shows whether it is always the same message
		key, _, _ = strings.Cut(s.Value("messages"), " ")
	}
	if same := n.newest[key]; same != nil && s.At.After(same.At.Add(-nearby)) && s.At.Before(same.last.Add(nearby)) {
		same.count++
		same.At = instants.Earlier(same.At, s.At)
		same.last = instants.Later(same.last, s.At)
		return
	}

	if len(n.signs) >= limit {
		n.makeRoom(limit / 2)
	}
	kept := s
	n.signs = append(n.signs, &kept)
	if key != "" {
		n.newest[key] = &kept
	}
}

// makeRoom reduces the signs to a number. It thins out floods before it drops the oldest signs.
func (n *node) makeRoom(keep int) {
	clear(n.newest)
	n.sortSigns()

	previous := map[logs.Kind]time.Time{}
	n.signs = slices.DeleteFunc(n.signs, func(s *sign) bool {
		if is(s.Kind, repeats) && s.count < stuckRetransmits && s.At.Sub(previous[s.Kind]) < nearby {
			return true
		}
		previous[s.Kind] = s.At
		return false
	})

	if len(n.signs) > keep {
		n.signs = slices.Delete(n.signs, 0, len(n.signs)-keep)
		n.keptFrom = n.signs[0].At
	}
}

// sortSigns puts the signs in the order in which they were logged.
func (n *node) sortSigns() {
	slices.SortFunc(n.signs, func(a, b *sign) int {
		if c := a.At.Compare(b.At); c != 0 {
			return c
		}
		if a.part != b.part {
			return cmp.Compare(a.part.number, b.part.number)
		}
		if a.part.trend < 0 {
			return cmp.Compare(b.line, a.line)
		}
		return cmp.Compare(a.line, b.line)
	})
}

// settle ends the collection: it orders the signs, and finds the nodes' ids and the differences of their clocks.
func (l *Logs) settle() {
	if l.settled {
		return
	}
	l.settled = true
	l.releaseAll()
	l.adoptTimeless()

	// Text around a log, and other hosts in a central log, can look like nodes.
	anyMember := slices.ContainsFunc(l.nodes, (*node).relevant)
	l.nodes = slices.DeleteFunc(l.nodes, func(n *node) bool { return n.span.first.IsZero() || anyMember && !n.relevant() })

	for _, n := range l.nodes {
		n.placeMarkers()
		n.sortSigns()
		n.dropCopies()
		n.dropJournalRestarts()
		n.dropGuestMemory()
		l.rename(n)
	}
	l.sortNodes()
	l.identify()
	l.align()
}

func (l *Logs) sortNodes() {
	slices.SortFunc(l.nodes, func(a, b *node) int { return strings.Compare(a.name, b.name) })
}

// placeMarkers turns the lines between boots into signs, each at the first line of its boot.
func (n *node) placeMarkers() {
	slices.SortStableFunc(n.markers, func(a, b *marker) int { return a.below.Compare(b.below) })
	seen := map[string]bool{}
	for _, m := range n.markers {
		e := m.Event
		e.At = m.below
		id := e.Value("id")
		if m.part.trend < 0 { // the id is that of either boot, depending on how the file was turned round
			e.At = m.above
			id = ""
		}
		if e.At.IsZero() || e.At.Before(n.keptFrom) || seen[id] {
			continue
		}
		seen[id] = id != ""
		n.signs = append(n.signs, &sign{Event: e, node: n, last: e.At, count: 1, part: m.part})
	}
	n.markers = nil
}

// dropCopies removes the messages that were given twice, as in a journal and a syslog file of the same time.
func (n *node) dropCopies() {
	previous := map[string]*sign{}
	n.signs = slices.DeleteFunc(n.signs, func(s *sign) bool {
		key := s.Tag + s.Text
		if same := previous[key]; same != nil && !is(s.Kind, toggles) && s.At.Sub(same.At) < time.Second {
			same.count = max(same.count, s.count)
			same.last = instants.Later(same.last, s.last)
			return true
		}
		previous[key] = s
		return false
	})
}

// dropJournalRestarts removes the last lines of a journald that started again in the same boot. They show no shutdown.
func (n *node) dropJournalRestarts() {
	restarts := slices.DeleteFunc(n.between(time.Time{}, n.until(), logs.Shutdown), func(s *sign) bool {
		soon := s.At.Add(clockNoise)
		return s.Program != journald || !n.has(s.At, soon, journalStarts) || n.has(s.At.Add(1), soon, logs.Boot, logs.KernelStart)
	})
	n.signs = slices.DeleteFunc(n.signs, func(s *sign) bool { return slices.Contains(restarts, s) })
}
