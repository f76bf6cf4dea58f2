package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// gaps records what the input had, and the analysis cannot use.
type gaps struct {
	losses      []*loss
	cut         int // relevant lines whose end is missing, and with it their meaning or their values
	undated     int // lines without a date
	beyondNodes int // lines of hosts beyond maxNodes
	otherLines  int // text that is no log
}

// loss is the lines that one obstacle has cost.
type loss struct {
	why           logs.Obstacle
	count         int
	file, example string // of the first one
}

// GoodLog is the command that makes a log without any obstacle.
const GoodLog = "LC_ALL=C journalctl --no-pager -o short-iso --since TIME > NODE.log"

var obstacleTexts = map[logs.Obstacle]string{
	logs.NoTime:        "the lines have no time, as with journalctl -o cat",
	logs.TimeSinceBoot: "the lines count seconds since boot, as with dmesg and journalctl -o short-monotonic",
	logs.UnknownDate:   "the dates have an unknown language or format",
	logs.UnknownForm:   "the lines have an unknown format",
}

// lose records a line that cannot be used.
func (g *gaps) lose(file, line string, why logs.Obstacle) *loss {
	i := slices.IndexFunc(g.losses, func(o *loss) bool { return o.why == why })
	if i < 0 {
		i = len(g.losses)
		g.losses = append(g.losses, &loss{why: why, file: format.Plain(file), example: format.Clip(line, 160)})
	}
	g.losses[i].count++
	return g.losses[i]
}

// note records what a line lacks.
func (g *gaps) note(e logs.Event) {
	if e.Undated {
		g.undated++
	}
	if !e.Cut || is(e.Kind, ignored) {
		return
	}

	aboutUnit := strings.Contains(e.Text, "corosync.service") || strings.Contains(e.Text, "pve-cluster.service")
	if e.Kind != "" || logs.DaemonOf(e.Program).OfCluster() || aboutUnit {
		g.cut++
	}
}

// unreadable returns the number of log lines that could not be used at all.
func (g *gaps) unreadable() int {
	count := g.beyondNodes
	for _, lost := range g.losses {
		count += lost.count
	}
	return count
}

// obstacles describes what was in the way of reading the logs, and how to make better ones.
func (l *Logs) obstacles() (out []string) {
	g := &l.gaps
	for _, lost := range g.losses {
		text := fmt.Sprintf("%s could not be read: %s", format.Count(lost.count, "line"), obstacleTexts[lost.why])
		if lost.example != "" {
			text += fmt.Sprintf(" (%s: %q)", cmp.Or(lost.file, "-"), lost.example)
		}
		out = append(out, text)
	}
	if g.cut > 0 {
		out = append(out, format.Count(g.cut, "line")+" that may matter "+format.Plural(g.cut, "is", "are")+" truncated, for example by a pager")
	}
	if g.undated > 0 {
		out = append(out, "the lines have no date, so they are assumed to be in order and within one day")
	}

	var nameless []*node
	for _, n := range l.nodes {
		if n.nameless {
			nameless = append(nameless, n)
		}
	}
	if len(nameless) > 0 {
		out = append(out, "the lines name no host, so each file is treated as one node: "+format.List(nodeNames(nameless)))
	}

	if len(out) > 0 {
		out = append(out, "to collect a usable log, run: "+GoodLog)
	}
	if g.beyondNodes > 0 {
		out = append(out, fmt.Sprintf("%s of further hosts were skipped: at most %d hosts are read", format.Count(g.beyondNodes, "line"), maxNodes))
	}
	return out
}

// unknownLines collects the lines of cluster daemons that are not in the catalogue.
type unknownLines struct {
	count   int
	lines   []*unknownLine
	byShape map[shape]*unknownLine
}

// unknownLine stands for all lines of a node that differ only in their numbers.
type unknownLine struct {
	sign
	alarming bool

	// bursts are the first lines of the last times at which an alarming one came after a pause.
	bursts []*sign
}

// addBurst notes a line, unless it follows the previous one closely.
func (u *unknownLine) addBurst(e logs.Event) {
	const most = 16

	if last := len(u.bursts) - 1; last >= 0 && e.At.Sub(u.bursts[last].last).Abs() <= nearby {
		u.bursts[last].At = instants.Earlier(u.bursts[last].At, e.At)
		u.bursts[last].last = e.At
		return
	}
	if len(u.bursts) == most {
		u.bursts = slices.Delete(u.bursts, 0, 1)
	}
	u.bursts = append(u.bursts, &sign{Event: e, row: u.row, node: u.node, last: e.At, count: 1, weight: troubling})
}

type shape struct {
	node *node
	text string
}

// maxShapes limits the unknown lines that are kept. Alarming ones have as much room again.
const maxShapes = 500

func (u *unknownLines) add(n *node, e logs.Event, row *meaning) {
	if !logs.DaemonOf(e.Program).OfCluster() || e.Text == "" {
		return
	}
	u.count++

	withoutDigits := func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}
	key := shape{n, strings.Map(withoutDigits, e.Text)}
	if same := u.byShape[key]; same != nil {
		same.count++
		same.At = instants.Earlier(same.At, e.At)
		same.last = instants.Later(same.last, e.At)
		if same.alarming {
			same.addBurst(e)
		}
		return
	}
	if len(u.lines) >= 2*maxShapes {
		return
	}

	line := &unknownLine{Event: e, row: row, node: n, last: e.At, count: 1, alarming: row != nil || e.Alarming()}
	if line.alarming {
		line.addBurst(e)
	}
	if line.alarming || len(u.lines) < maxShapes {
		if u.byShape == nil {
			u.byShape = map[shape]*unknownLine{}
		}
		u.byShape[key] = line
		u.lines = append(u.lines, line)
	}
}

// worthShowing returns the lines that are or may be warnings: the alarming ones first, then the nearest to a time.
func (u *unknownLines) worthShowing(near time.Time) []*unknownLine {
	out := slices.DeleteFunc(slices.Clone(u.lines), func(line *unknownLine) bool {
		daemon := line.daemon()
		terse := daemon == logs.Corosync || daemon == logs.Device || daemon == logs.WatchdogMux
		return !line.alarming && (!terse || line.Level != "")
	})

	distance := func(line *unknownLine) time.Duration { return max(line.At.Sub(near), near.Sub(line.last), 0) }
	slices.SortStableFunc(out, func(a, b *unknownLine) int {
		switch {
		case a.alarming == b.alarming:
			return cmp.Compare(distance(a), distance(b))
		case a.alarming:
			return -1
		}
		return 1
	})
	return out
}
