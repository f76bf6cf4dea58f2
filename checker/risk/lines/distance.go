package lines

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// knet waits longer for a pong on a longer line. On a short one a single lost ping takes the link down, and on a long one it
// does not, so the same loss costs far fewer tokens there. The model needs the distance of each path.

// distances has the usual delay of each path.
type distances map[trace.Path]time.Duration

// measureDistances returns the median delays of the last minutes, without the late packets. shortest has the shortest ones.
// A mean would make a line with jitter several times longer, because the record's delays stay high for a moment after a stall.
func measureDistances(t *trace.Trace, c model.Cluster, shortest map[trace.Path]time.Duration) distances {
	const over = 15 * time.Minute

	all := distances{}
	for path, s := range t.Paths {
		packets := map[time.Duration]int{}
		for v := range s.Between(max(s.First(), s.Next()-t.SlotOf(over)), s.Next()) {
			if v.State == trace.Arrived && v.Delay > 0 && v.Delay-shortest[path] < c.Timeouts.Token/lateShare {
				packets[v.Delay] += v.Len()
			}
		}

		all[path] = max(shortest[path], medianDelay(packets))
	}
	return all
}

// medianDelay takes the number of packets for each delay. It returns 0 if there are none.
func medianDelay(packets map[time.Duration]int) time.Duration {
	total := 0
	for _, n := range packets {
		total += n
	}

	counted := 0
	for _, delay := range slices.Sorted(maps.Keys(packets)) {
		if counted += packets[delay]; 2*counted >= total {
			return delay
		}
	}
	return 0
}

// like reports whether the model would do about the same with both. On a real line one of many paths is always off by a
// quarter, so that counts only for all of them together.
func (d distances) like(o distances) bool {
	lessThanDouble := func(a, b time.Duration) bool { return (a - b).Abs() <= max(2*time.Millisecond, min(a, b)) }
	a, b := d.mean(), o.mean()

	return maps.EqualFunc(d, o, lessThanDouble) && (a-b).Abs() <= max(time.Millisecond, min(a, b)/4)
}

func (d distances) mean() (mean time.Duration) {
	for _, delay := range d {
		mean += delay / time.Duration(len(d))
	}
	return mean
}

// lines returns a network with these delays, and without loss.
func (d distances) lines() (all model.Lines) {
	for path, delay := range d {
		all = append(all, model.Line{Paths: []trace.Path{path}, Process: model.Process{Delay: model.Delay{Usual: delay}}})
	}
	return all
}
