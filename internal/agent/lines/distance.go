package lines

import (
	"maps"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// knet waits longer for a pong on a longer line. On a short one a single lost ping takes the link down, and on a long one it
// does not, so the same loss costs far fewer tokens there. The model needs the distance of each path.

// distances has the usual delay of each path.
type distances map[trace.Path]time.Duration

// measureDistances returns the mean delays of the last minutes, without the late packets. shortest has the shortest ones.
func measureDistances(t *trace.Trace, c model.Cluster, shortest map[trace.Path]time.Duration) distances {
	const over = 15 * time.Minute

	all := distances{}
	for path, s := range t.Paths {
		var sum, packets time.Duration
		for v := range s.Between(max(s.First(), s.Next()-t.SlotOf(over)), s.Next()) {
			if v.State == trace.Arrived && v.Delay > 0 && v.Delay-shortest[path] < c.Timeouts.Token/lateShare {
				sum += v.Delay * time.Duration(v.Len())
				packets += time.Duration(v.Len())
			}
		}

		all[path] = shortest[path]
		if packets > 0 {
			all[path] = sum / packets
		}
	}
	return all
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
