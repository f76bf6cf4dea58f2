package lines

import (
	"maps"
	"math"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A shape says which paths lose packets, and how much: for each link, as a share of the loss of the worst link.
type shape map[int]linkShape

type linkShape struct {
	paths []trace.Path // They are sorted.
	share float64
}

// shapeOf returns the shape of the paths that lose packets.
func shapeOf(tallies map[trace.Path]tally) shape {
	most, mostOfAll := map[int]float64{}, 0.0
	for p, t := range tallies {
		most[p.Link], mostOfAll = max(most[p.Link], t.lost()), max(mostOfAll, t.lost())
	}
	if mostOfAll < leastLost {
		return shape{}
	}

	// Of two links with the same loss, one is the first to show it. The other must not pass for a sound one meanwhile.
	enough := min(leastLost, mostOfAll/2)

	sums := map[int]tally{}
	paths := map[int][]trace.Path{}
	for _, p := range slices.SortedFunc(maps.Keys(tallies), trace.Path.Compare) {
		if t := tallies[p]; most[p.Link] >= enough && t.lost() >= soundBelow*most[p.Link] {
			sum := sums[p.Link]
			sum.add(t)
			sums[p.Link], paths[p.Link] = sum, append(paths[p.Link], p)
		}
	}

	var worst tally
	for _, link := range slices.Sorted(maps.Keys(sums)) {
		if sums[link].ratio() > worst.ratio() {
			worst = sums[link]
		}
	}

	out := shape{}
	for link, sum := range sums {
		out[link] = linkShape{paths[link], sum.shareOf(worst)}
	}
	return out
}

// shareOf returns its loss as a share of a greater one. It is 1 while chance explains the difference, because the model has to
// run again for each new shape.
func (t tally) shareOf(worst tally) float64 {
	const deviations = 3

	share := t.ratio() / worst.ratio()
	if -math.Log(share) <= deviations*math.Sqrt(1/t.lost()+1/worst.lost()) {
		return 1
	}
	return share
}

// totalLoss adds up the loss of each link of the shape.
func (s shape) totalLoss(tallies map[trace.Path]tally) (total float64) {
	for _, link := range slices.Sorted(maps.Keys(s)) {
		var sum tally
		for _, p := range s[link].paths {
			sum.add(tallies[p])
		}
		total += sum.ratio()
	}
	return total
}

// worstLoss returns the part of a total loss that falls to the worst link.
func (s shape) worstLoss(total float64) float64 {
	shares := 0.0
	for _, link := range slices.Sorted(maps.Keys(s)) {
		shares += s[link].share
	}
	return total / shares
}

// evenShape returns the shape of paths that all lose the same.
func evenShape(paths []trace.Path) shape {
	out := shape{}
	for _, p := range paths {
		out[p.Link] = linkShape{append(out[p.Link].paths, p), 1}
	}
	return out
}

// worstPaths returns the paths of the links that lose about as much as the worst one.
func (s shape) worstPaths() (paths []trace.Path) {
	for _, link := range slices.Sorted(maps.Keys(s)) {
		if s[link].share >= soundBelow {
			paths = append(paths, s[link].paths...)
		}
	}
	return paths
}

// like reports whether two shapes do about the same to the ring.
func (s shape) like(o shape) bool {
	near := func(a, b float64) bool { return a < changeBy*b && b < changeBy*a }

	return maps.EqualFunc(s, o, func(a, b linkShape) bool {
		return near(a.share, b.share) && near(float64(len(a.paths)), float64(len(b.paths)))
	})
}

// network returns the lines of this shape whose worst link has that loss.
func (s shape) network(loss float64) (lines model.Lines) {
	for _, link := range slices.Sorted(maps.Keys(s)) {
		lines = append(lines, model.Line{Paths: s[link].paths, Process: model.Process{Loss: loss * s[link].share}})
	}
	return lines
}
