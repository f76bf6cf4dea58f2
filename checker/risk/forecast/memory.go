package forecast

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// inherit takes over the results of an earlier ensemble if cluster and network are still alike. The network is compared with the one that the
// results began with, so that slow changes are noticed as well. Guests may differ: they change often, and have little effect.
func (e *ensemble) inherit(old *ensemble) {
	if !reflect.DeepEqual(e.c.WithGuests(nil), old.c.WithGuests(nil)) || !e.network.like(old.network, e.c.Timeouts.TokenRetransmit/slowShare) {
		return
	}
	e.network = old.network
	e.usual = old.usual.faded()
	for i := range e.rare {
		r := &e.rare[i]
		for _, o := range old.rare {
			a, b := &e.lines[r.line], &old.lines[o.line]
			sameLine := a.Name == b.Name && slices.Equal(a.Paths, b.Paths)
			// The rate of a burst does not affect its trials.
			sameEffect := withinFactor(float64(r.burst.Mean), float64(o.burst.Mean), alikeBy) && withinFactor(lossIn(r.burst), lossIn(o.burst), alikeBy)
			if r.n == 0 && sameLine && sameEffect {
				r.burst, r.stratum = o.burst, o.faded()
			}
		}
	}
	e.simulated = time.Duration(fading * float64(old.simulated))
}

// fading is the weight that earlier results keep with each forecast: in the long run they weigh as much as twenty new ones.
const fading = 0.95

func (s stratum) faded() stratum {
	s.n *= fading
	s.time *= fading
	for i := range events {
		s.sum[i] *= fading
		s.sum2[i] *= fading
		s.both[i] *= fading
		s.count[i] *= fading
	}
	return s
}

// Two measurements of one network differ by less than alikeBy, or by what chance explains.
const (
	alikeBy  = 1.25
	alikeMax = 2 // limit for how often bursts come and how long they last, however few were seen, and for the longest delay
	byChance = 3 // standard deviations, for single losses
	inBursts = 2 // standard deviations, for bursts
)

// usualNetwork is the network without its rare bursts.
type usualNetwork map[lineKey]usualLine

// lineKey identifies a line. Several lines can have one name, but not the same paths.
type lineKey struct {
	name        string
	first, last trace.Path
	paths       int
}

type usualLine struct {
	loss, packets, lost float64
	bursts              []model.Burst
	delay               model.Delay
}

// usualNetwork merges the lines of the same name and paths: one has the losses, another the bursts or the delay.
func (e *ensemble) usualNetwork() usualNetwork {
	out := usualNetwork{}
	for i, l := range e.lines {
		if len(l.Paths) == 0 {
			continue
		}
		key := lineKey{l.Name, l.Paths[0], l.Paths[len(l.Paths)-1], len(l.Paths)}
		u := out[key]
		u.loss = 1 - (1-u.loss)*(1-l.Process.Loss)
		u.packets, u.lost = max(u.packets, l.Packets), max(u.lost, l.Lost)
		if l.Process.Delay.Usual > 0 {
			u.delay = l.Process.Delay
		}
		for k, b := range l.Process.Bursts {
			rare := slices.ContainsFunc(e.rare, func(r rareBurst) bool { return r.line == i && r.kind == k })
			if b.Every > 0 && b.Mean > 0 && !rare {
				u.bursts = append(u.bursts, b)
			}
		}
		out[key] = u
	}
	return out
}

// like reports whether two networks do the same to every path, within the measurement error. Delays that differ by less than short are equal.
func (n usualNetwork) like(o usualNetwork, short time.Duration) bool {
	for key, u := range n {
		if !u.like(o[key], short) {
			return false
		}
	}
	for key, u := range o {
		if _, both := n[key]; !both && !u.like(usualLine{}, short) {
			return false
		}
	}
	return true
}

func (u usualLine) like(o usualLine, short time.Duration) bool {
	if !withinFactor(u.loss, o.loss, alikeBy) { // single losses vary a lot by chance if there are few
		m, n := cmp.Or(u.packets, o.packets), cmp.Or(o.packets, u.packets) // a missing line was measured for as long as the other
		if m == 0 || math.Abs(u.loss-o.loss) > byChance*math.Sqrt((u.lost+0.5)/(m*m)+(o.lost+0.5)/(n*n)) {
			return false
		}
	}
	// The longest delay may be that of a single packet.
	for _, q := range [...]struct{ q, by float64 }{{0.5, alikeBy}, {0.99, alikeBy}, {0.999, alikeBy}, {1, alikeMax}} {
		a, b := u.delay.Quantile(q.q), o.delay.Quantile(q.q)
		if (a-b).Abs() > short && !withinFactor(float64(a), float64(b), q.by) {
			return false
		}
	}
	return slices.EqualFunc(u.bursts, o.bursts, func(a, b model.Burst) bool { // as frequent, as long, and with the same loss
		by := alikeBy
		if a.Seen > 0 && b.Seen > 0 {
			by = clamp(math.Exp(inBursts*math.Sqrt(1/a.Seen+1/b.Seen)), alikeBy, alikeMax)
		}
		return withinFactor(float64(a.Every), float64(b.Every), by) && withinFactor(float64(a.Mean), float64(b.Mean), by) && withinFactor(lossIn(a), lossIn(b), alikeBy)
	})
}

// withinFactor reports whether two figures are equal within a factor.
func withinFactor(a, b, by float64) bool { return a <= by*b && b <= by*a }

// lossIn is the share of packets that a burst loses.
func lossIn(b model.Burst) float64 { return cmp.Or(b.Loss, 1) }
