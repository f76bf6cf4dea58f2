package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// steadyLoss is the loss of single packets since it last changed.
type steadyLoss struct {
	// count is that of the worst paths. It is zero if no path has lost leastLost packets.
	count incident.Count
	shape shape
	pairs map[incident.Path]incident.Count

	// total is the sum of the losses of the shape's links.
	total float64

	// perSlot is the number of packets that all paths together lose in a slot.
	perSlot float64

	// links has a bit for each link that has lost a packet.
	links uint16

	// usual has the shortest delay of each path in the whole record.
	usual map[trace.Path]time.Duration
}

func (l steadyLoss) known() bool    { return l.count.Lost > 0 }
func (l steadyLoss) ratio() float64 { return l.count.Ratio() }

const (
	// Loss counts once one path has lost leastLost. Paths that lose less than a share of their link's worst are sound.
	leastLost  = 8
	soundBelow = 1.0 / 6

	// A queue is full, and has an incident of its own, if a round trip waits for this share of the token timeout.
	fullShare = 20

	// Losses are counted in blocks of this length.
	block = 2 * time.Second

	// A run of gapRun lost packets is a gap, unless the path loses so much that such runs come by chance.
	gapRun    = 3
	heavyLoss = 0.02
)

// tally counts packets.
type tally struct {
	sent     float64
	single   float64 // These were lost in short runs.
	inGaps   float64
	inSpells float64
}

// lost returns the packets that count as loss.
func (t tally) lost() float64 {
	if t.single >= heavyLoss*t.sent {
		return t.single + t.inGaps
	}
	return t.single
}

func (t tally) ratio() float64 { return t.lost() / max(t.sent, 1) }

func (t *tally) add(o tally) {
	t.sent, t.single, t.inGaps = t.sent+o.sent, t.single+o.single, t.inGaps+o.inGaps
}

// measureLoss counts the loss of each path since that of any link last changed. What a spell or a full queue has lost is
// no part of it.
func measureLoss(t *trace.Trace, c model.Cluster, inSpell func(slot int) bool) steadyLoss {
	first, end := t.Span()
	out := steadyLoss{usual: map[trace.Path]time.Duration{}}
	width := max(1, t.SlotOf(block))
	for path, s := range t.Paths {
		out.usual[path] = shortestDelay(s)
	}
	count := counter{record: t, usual: out.usual, longest: t.SlotOf(c.Timeouts.Token), full: c.Timeouts.Token / fullShare, inSpell: inSpell}

	blocks := map[int][]tally{}
	for path := range t.Paths {
		if blocks[path.Link] == nil {
			blocks[path.Link] = make([]tally, (end-first)/width+1)
		}
		count.addBlocks(blocks[path.Link], path, first, width)
	}

	since := first
	for link, all := range blocks {
		since = max(since, first+width*lastChange(all))
		if slices.ContainsFunc(all, func(b tally) bool { return b.single+b.inGaps+b.inSpells > 0 }) {
			out.links |= 1 << link
		}
	}
	if out.links == 0 {
		return out
	}

	paths := map[trace.Path]tally{}
	for path := range t.Paths {
		if c.PathNumber(path) >= 0 {
			whole := make([]tally, 1)
			count.addBlocks(whole, path, since, end-since+1)
			paths[path] = whole[0]
			out.perSlot += whole[0].ratio()
		}
	}

	out.shape = shapeOf(paths)
	out.total = out.shape.totalLoss(paths)
	out.pairs = countPairs(paths, out.shape)

	var sum tally
	worst := out.shape.worstPaths()
	for _, p := range worst {
		sum.add(paths[p])
	}
	if len(worst) > 0 {
		measured := t.At(int(sum.sent) / len(worst))
		out.count = incident.Count{Lost: uint64(sum.lost()), Sent: uint64(sum.sent), Over: units.Seconds(measured)}
	}

	// Packets that were all lost within a few seconds were lost in an event, and that is over.
	if out.count.Over.Duration() >= onset.Steady && lossyBlocks(blocks, (since-first)/width) < leastLost {
		out.count, out.shape = incident.Count{}, nil
	}
	return out
}

// lossyBlocks returns in how many blocks, from one on, the worst link has lost packets.
func lossyBlocks(links map[int][]tally, from int) (most int) {
	for _, blocks := range links {
		count := 0
		for _, b := range blocks[from:] {
			if b.single > 0 {
				count++
			}
		}
		most = max(most, count)
	}
	return most
}

// A counter sorts the packets of a record.
type counter struct {
	record  *trace.Trace
	usual   map[trace.Path]time.Duration
	longest int           // A longer run of lost packets is an outage.
	full    time.Duration // If round trips take this much longer than usual, a full queue drops the packets between them.
	inSpell func(slot int) bool
}

// addBlocks adds the packets of a path from slot first on to blocks of a width. It leaves out the outages, and runs of lost
// packets whose length is unknown.
func (c counter) addBlocks(blocks []tally, path trace.Path, first, width int) {
	s := c.record.Paths[path]
	for v := range s.Between(max(first, s.First()), s.Next()) {
		if v.State != trace.Arrived && !isLoss(s, v, c.longest) {
			continue
		}

		for from := v.From; from < v.Until; {
			b := (from - first) / width
			next := min(v.Until, first+(b+1)*width)
			n := float64(next - from)
			from = next

			blocks[b].sent += n
			switch {
			case v.State == trace.Arrived:
			case c.queued(path, v.From), c.inSpell(v.From):
				blocks[b].inSpells += n
			case v.Len() < gapRun:
				blocks[b].single += n
			default:
				blocks[b].inGaps += n
			}
		}
	}
}

// queued reports whether a path and its way back had a full queue before a slot.
func (c counter) queued(path trace.Path, slot int) bool {
	back := trace.Path{From: path.To, To: path.From, Link: path.Link}

	return c.waitBefore(path, slot)+c.waitBefore(back, slot) >= c.full
}

// waitBefore returns how much longer than usual the last packet took that arrived shortly before a slot.
func (c counter) waitBefore(path trace.Path, slot int) time.Duration {
	s := c.record.Paths[path]
	for before := slot - 1; s != nil && before >= max(slot-c.longest, s.First()); before-- {
		if v := s.At(before); v.State == trace.Arrived {
			return max(0, v.Delay-c.usual[path])
		}
	}
	return 0
}

// shortestDelay returns the shortest known delay of a path, or 0.
func shortestDelay(s *trace.Series) (shortest time.Duration) {
	for v := range s.Between(s.First(), s.Next()) {
		if v.State == trace.Arrived && v.Delay > 0 && (shortest == 0 || v.Delay < shortest) {
			shortest = v.Delay
		}
	}
	return shortest
}

// isLoss reports whether a stretch is a run of at most longest lost packets, between two that arrived.
func isLoss(s *trace.Series, v trace.Stretch, longest int) bool {
	return v.State == trace.Lost && v.Len() <= longest && s.At(v.From-1).State == trace.Arrived && s.At(v.Until).State == trace.Arrived
}
