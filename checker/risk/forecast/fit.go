package forecast

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Fitted is the network as it was measured. Digest.Fit returns one.
type Fitted struct {
	Lines   model.Lines   // each path that is not blind is on at least one
	Window  time.Duration // length of the record that was used
	Known   float64       // share of the packets in the window whose outcome is known, on probed and blind paths
	Probed  int           // number of paths with measurements
	Lost    int           // number of lost packets
	Guessed []trace.Path  // paths without measurements that are assumed to be like others between the same sites, or like the opposite direction
	Blind   []trace.Path  // other paths without measurements; they are assumed to lose nothing
	Steady  bool          // the two halves of the window are alike
}

// Fit measures the loss and delay processes in the digest. If the network has changed, it uses only the time afterwards, provided that is long
// enough.
func (d *Digest) Fit(c model.Cluster) Fitted {
	const shortest = 10 * time.Minute
	for from, to := d.oldestSlot(), d.next; ; from += (to - from + 1) / 2 {
		w := newWindow(&c, d, from, to)
		steady := w.steady()
		if !steady && time.Duration((to-from)/2)*d.slot >= shortest {
			continue
		}
		w.findFailures()
		w.findFailures() // again, with a better estimate of independent losses
		out := Fitted{Window: time.Duration(to-from) * d.slot, Probed: len(w.paths), Steady: steady}
		known := 0
		for i := range w.paths {
			k, lost := w.paths[i].deliveries.Count(from, to)
			known, out.Lost = known+k, out.Lost+lost
		}
		m := lineMaker{window: w, c: &c, d: d, out: &out}
		m.run()
		if all := (out.Probed + len(out.Blind)) * (to - from); all > 0 {
			out.Known = float64(known) / float64(all)
		}
		return out
	}
}

// oldestSlot returns the first slot that at least half of the paths reach back to.
func (d *Digest) oldestSlot() int {
	var begins []int
	for _, p := range d.paths {
		begins = append(begins, p.deliveries.First())
	}
	if len(begins) == 0 {
		return d.first
	}
	slices.Sort(begins)
	return max(d.first, begins[len(begins)/2])
}

// steady reports whether the halves of the window are alike: how often there are losses, and how many.
func (w *window) steady() bool {
	const apart = 20 // events are separated by this many slots without loss: a second
	middle := w.from + (w.to-w.from)/2
	var events, lost, known [2]float64
	anyLost := make([]bool, max(0, w.to-w.from))
	for i := range w.paths {
		s := w.paths[i].deliveries
		for half, part := range [2][2]int{{w.from, middle}, {middle, w.to}} {
			k, l := s.Count(part[0], part[1])
			known[half], lost[half] = known[half]+float64(k), lost[half]+float64(l)
		}
		for v := range s.Between(w.from, w.to) {
			for slot := v.From; v.State == trace.Lost && slot < v.Until; slot++ {
				anyLost[slot-w.from] = true
			}
		}
	}

	end := -apart
	for slot := w.from; slot < w.to; slot++ {
		if !anyLost[slot-w.from] {
			continue
		}
		if slot >= end+apart {
			events[btoi(slot >= middle)]++
		}
		end = slot + 1
	}

	if known[0] <= 0 || known[1] <= 0 {
		return true // nothing to compare
	}
	return alike(events[0], known[0], events[1], known[1], 1.5) &&
		(events[0]+events[1] < 20 || alike(lost[0]/4, known[0], lost[1]/4, known[1], 2)) // losses are not independent, so they count for a quarter
}

// alike reports whether a events in time m and b events in time n have rates that differ by less than a factor, or no more than chance explains.
func alike(a, m, b, n, factor float64) bool {
	expected := (a + b) * m / (m + n)
	spread := expected * n / (m + n)
	if d := a - expected; d*d < 16*spread+1 {
		return true
	}
	ratio := (a / m) / max(b/n, 1e-12)
	return ratio < factor && ratio > 1/factor
}
