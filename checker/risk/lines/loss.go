package lines

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// steadyLoss is the loss of single packets since it last changed.
type steadyLoss struct {
	// count is that of the worst paths. It is zero if no path has lost leastLost packets.
	count period.Count
	shape shape
	pairs map[incident.Path]period.Count

	// uneven is nil unless the loss keeps rising and falling. The other fields then have its mean.
	uneven *unevenLoss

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

// young reports whether the loss has not yet lasted long enough to be a property of its line.
func (l steadyLoss) young() bool { return l.known() && l.count.Over.Duration() < onset.Steady }

// height returns the loss of the peaks, as a multiple of the mean. It is 1 for even loss.
func (l steadyLoss) height() float64 {
	if l.uneven == nil {
		return 1
	}
	return l.uneven.height()
}

// orEnded returns the loss, or that of the analysis before if it has ended since. The gaps of its last seconds belong to it.
func (l steadyLoss) orEnded(before steadyLoss) steadyLoss {
	if !l.known() && before.known() && before.ratio() <= tooMuchLoss {
		l.count, l.perSlot = before.count, before.perSlot
	}
	return l
}

const (
	// Loss counts once one path has lost leastLost. Paths that lose less than a share of their link's worst are sound.
	leastLost  = 8
	soundBelow = 1.0 / 6

	// Losses are counted in blocks of this length.
	block = 2 * time.Second

	// A run of gapRun lost packets is a gap, unless the path loses so much that such runs come by chance.
	gapRun    = 3
	heavyLoss = 0.02
)

// tally counts packets.
type tally struct {
	sent            float64
	single          float64 // These were lost in short runs.
	inGaps          float64
	inInterruptions float64
}

// lost returns the packets that count as loss.
func (t tally) lost() float64 {
	if t.single >= heavyLoss*t.sent {
		return t.single + t.inGaps
	}
	return t.single
}

func (t tally) ratio() float64 { return t.lost() / max(t.sent, 1) }

func sumOf(blocks []tally) tally { return phaseOf(blocks, 0, len(blocks)).tally }

func (t *tally) add(o tally) {
	t.sent, t.single, t.inGaps = t.sent+o.sent, t.single+o.single, t.inGaps+o.inGaps
}

// measureLoss counts the loss of each path since that of any link last changed. What an interruption or a full queue has lost is
// no part of it.
func measureLoss(count counter, c model.Cluster) steadyLoss {
	t := count.record
	first, end := t.Span()
	out := steadyLoss{usual: count.usual}
	width := max(1, t.SlotOf(block))

	paths := count.since(first, c)
	for path, n := range paths {
		if n.single+n.inGaps+n.inInterruptions > 0 {
			out.links |= 1 << path.Link
		}
	}
	if out.links == 0 {
		return out
	}

	blocks, losing := map[int][]tally{}, losingPaths(paths)
	for _, path := range losing {
		if blocks[path.Link] == nil {
			blocks[path.Link] = make([]tally, (end-first)/width+1)
		}
		count.addBlocks(blocks[path.Link], path, first, width)
	}

	since := first
	if out.uneven = count.unevenLoss(losing, blocks, width); out.uneven != nil {
		since += width * out.uneven.whole().from
	} else {
		for _, path := range losing {
			since = max(since, min(count.steadySince(path), end)) // The periods may be newer than the record.
		}
	}
	if since > first {
		paths = count.since(since, c)
	}
	for _, n := range paths {
		out.perSlot += n.ratio()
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
		out.count = period.Count{Lost: uint64(sum.lost()), Sent: uint64(sum.sent), Over: format.Seconds(measured)}
	}

	// Packets that were all lost within a few seconds were lost in an event, and that is over.
	brief := out.uneven == nil && lossyBlocks(blocks, (since-first)/width) < leastLost
	if brief && out.count.Over.Duration() >= onset.Steady {
		out.count, out.shape = period.Count{}, nil
	}
	return out
}

// losingPaths leaves the sound paths out, and sorts the worst first. While those of a line are cut or full, they would show that its loss has ended.
func losingPaths(all map[trace.Path]tally) (losing []trace.Path) {
	most := map[int]float64{}
	for path, n := range all {
		most[path.Link] = max(most[path.Link], n.single)
	}

	for path, n := range all {
		if n.single >= min(leastLost, soundBelow*most[path.Link]) {
			losing = append(losing, path)
		}
	}
	slices.SortFunc(losing, func(a, b trace.Path) int { return cmp.Or(cmp.Compare(all[b].single, all[a].single), a.Compare(b)) })

	return losing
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
