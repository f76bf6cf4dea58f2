package forecast

import (
	"cmp"
	"math"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// window is a part of a record that is searched for paths that failed together.
//
// Paths that share something lose packets in the same slots. For each time in which several paths lose packets, a sweep over the window finds the
// scope that explains it best. If a failure of that scope is much likelier than independent losses, the scope failed. All other losses belong to
// single paths (lines.go).
type window struct {
	from, to   int // slots
	paths      []probedPath
	scopes     []scopeState
	lost       []int    // paths that lose packets at this point of the sweep
	options    []option // scopes that may explain that
	generation int      // incremented each time options is filled
}

// probedPath is a path with measurements.
type probedPath struct {
	path       trace.Path
	deliveries *trace.Series // without delays
	scopes     []int         // in order of preference
	known      int           // number of slots with known packets
	loss       float64       // estimated share of independent losses
	chance     chance        // computed from loss
	now        trace.State   // at this point of the sweep
}

// scopeState is the state of a scope during a sweep.
type scopeState struct {
	scope
	members    []int   // indices of window.paths, ascending
	chance     float64 // mean independent loss of the members
	now        packets
	generation int       // window.generation when it last became an option
	failures   []failure // found slot by slot
	partial    []failure // with partial loss: see partial.go

	masks []trace.Stretch // These slots say nothing about a single member.
}

// failure is a period in which a scope failed.
type failure struct {
	from, until int // slots
	known, lost int // packets
	fewest      int // minimum number of paths that lost packets
	most        int // largest number of paths with known packets
}

func (f failure) length() int { return f.until - f.from }

// newWindow returns the window [from, to) of a digest.
func newWindow(c *model.Cluster, d *Digest, from, to int) *window {
	w := &window{from: from, to: to}
	index := map[scope]int{}
	for _, path := range c.Paths() {
		digest := d.paths[path]
		if digest == nil {
			continue
		}
		p := probedPath{path: path, deliveries: &digest.deliveries}
		if p.count(from, to); p.known == 0 {
			continue
		}
		for _, s := range scopesOf(c, path) {
			i, ok := index[s]
			if !ok {
				i = len(w.scopes)
				index[s] = i
				w.scopes = append(w.scopes, scopeState{scope: s})
			}
			w.scopes[i].members = append(w.scopes[i].members, len(w.paths))
			p.scopes = append(p.scopes, i)
		}
		w.paths = append(w.paths, p)
	}
	return w
}

// count counts the known packets, and makes a first estimate of the independent loss from single lost packets: with an independent loss p, a share
// p(1-p)² of the packets is lost between two that arrive. Above a loss of 25 % that does not work, and all losses count.
func (p *probedPath) count(from, to int) {
	lost, alone := 0, 0
	if p.known, lost = p.deliveries.Count(from, to); p.known == 0 {
		return
	}
	for v := range p.deliveries.Between(from, to) {
		alone += btoi(v.State == trace.Lost && v.Len() == 1)
	}
	all, share := float64(lost)/float64(p.known), float64(alone)/float64(p.known)
	if p.loss = all; all <= 0.25 {
		p.loss = share
		for range 20 {
			p.loss = min(share/((1-p.loss)*(1-p.loss)), all)
		}
	}
}

// findFailures sweeps over the window. Then it estimates the independent losses again, so that a second call is more exact.
func (w *window) findFailures() {
	for i := range w.paths {
		p := &w.paths[i]
		p.chance, p.now = chanceOf(p.loss), trace.Arrived
	}
	for i := range w.scopes {
		s := &w.scopes[i]
		s.failures, s.partial, s.now, s.chance = nil, nil, packets{}, 0
		for _, m := range s.members {
			s.chance += w.paths[m].loss / float64(len(s.members))
			s.now.add(w.paths[m].chance, 1, 0)
		}
	}
	w.lost = w.lost[:0]
	transitions := w.transitions()
	for i := 0; i < len(transitions); {
		offset, next := transitions[i].offset, w.to
		for ; i < len(transitions) && transitions[i].offset == offset; i++ {
			w.transition(int(transitions[i].path), transitions[i].now)
		}
		if i < len(transitions) {
			next = w.from + int(transitions[i].offset)
		}
		if len(w.lost) > 1 {
			w.attribute(w.from+int(offset), next)
		}
	}
	w.findPartial()
	for i := range w.scopes {
		s := &w.scopes[i]
		s.dropChance(w.to - w.from)
		s.masks = w.masksOf(s)
	}
	for i := range w.paths {
		p := &w.paths[i]
		known, lost := w.own(p).Count(w.from, w.to) // outside of the failures of its scopes
		if r := float64(lost) / float64(known); known > 0 && (r < p.loss || p.loss == 0) {
			p.loss = r
		}
	}
}

// transition is a point at which the outcome of a path's packets changes. It is small, because there can be a million.
type transition struct {
	offset int32 // slots since the beginning of the window
	path   int32
	now    trace.State
}

func (w *window) transitions() []transition {
	out := make([]transition, 0, w.stretches())
	for i := range w.paths {
		for v := range w.paths[i].deliveries.Between(w.from, w.to) {
			out = append(out, transition{int32(v.From - w.from), int32(i), v.State})
		}
	}
	slices.SortFunc(out, func(a, b transition) int { return int(cmp.Or(a.offset-b.offset, a.path-b.path)) })
	return out
}

// stretches returns the number of stretches on all paths. The list of transitions is allocated once with it, which saves memory.
func (w *window) stretches() (count int) {
	for i := range w.paths {
		for range w.paths[i].deliveries.Between(w.from, w.to) {
			count++
		}
	}
	return count
}

// transition sets the state of a path, and updates the counts of its scopes.
func (w *window) transition(path int, now trace.State) {
	p := &w.paths[path]
	lost, known := btoi(now == trace.Lost)-btoi(p.now == trace.Lost), btoi(now != trace.Unknown)-btoi(p.now != trace.Unknown)
	p.now = now
	for _, s := range p.scopes {
		w.scopes[s].now.add(p.chance, known, lost)
	}
	switch {
	case lost > 0:
		w.lost = append(w.lost, path)
	case lost < 0:
		w.lost = slices.DeleteFunc(w.lost, func(i int) bool { return i == path })
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// enoughEvidence is the logarithm of the minimum likelihood ratio between a failed scope and independent losses.
const enoughEvidence = 7

// attribute adds the slots [from, until) to the failures of the scopes that explain them.
func (w *window) attribute(from, until int) {
	w.options = w.options[:0]
	w.generation++
	for _, p := range w.lost {
		for _, i := range w.paths[p].scopes {
			if s := &w.scopes[i]; s.generation != w.generation && s.now.lost > 0 {
				s.generation = w.generation
				w.options = append(w.options, option{i, s.now.lost == len(w.lost) && s.now.lost == s.now.known, s.now.evidence(whole)})
			}
		}
	}
	n := until - from
	for _, i := range w.explain(enoughEvidence) {
		if s := &w.scopes[i]; s.now.lost > 1 {
			s.failures = append(s.failures, failure{from, until, n * s.now.known, n * s.now.lost, s.now.lost, s.now.known})
		}
	}
}

// dropChance drops the failures of the scope if chance alone would produce as many.
func (s *scopeState) dropChance(slots int) {
	if len(s.failures) == 0 {
		return
	}
	found, fewest, most := 0, math.MaxInt, 0
	for _, f := range s.failures {
		found += f.length()
		fewest, most = min(fewest, f.fewest), max(most, f.most)
	}
	expected := float64(slots) * atLeast(fewest, most, s.chance)
	if n := float64(found); n < 4*expected || n < 3 && expected > 0.01 || n-expected < 4*math.Sqrt(expected) {
		s.failures = nil
	}
}

// atLeast returns the probability that at least k of n paths lose a packet, if each does with probability p.
func atLeast(k, n int, p float64) float64 {
	sum, term := 0.0, math.Pow(1-p, float64(n))
	for i := range n {
		if i >= k {
			sum += term
		}
		term *= float64(n-i) / float64(i+1) * p / (1 - p)
	}
	return min(1, sum+term)
}

// bursts returns all failures of the scope. It joins those that are close to each other, because a few packets may pass during a burst.
func (s *scopeState) bursts() []failure {
	const maxGap = 2 // slots
	all := slices.Concat(s.failures, s.partial)
	slices.SortFunc(all, func(a, b failure) int { return cmp.Compare(a.from, b.from) })
	var out []failure
	for _, f := range all {
		if n := len(out); n > 0 && f.from-out[n-1].until <= maxGap {
			b := &out[n-1]
			gap := max(0, f.from-b.until) * f.most
			b.until, b.known, b.lost = max(b.until, f.until), b.known+f.known+gap, b.lost+f.lost
			continue
		}
		out = append(out, f)
	}
	return out
}

// packets counts packets of a scope, with the probability of their outcomes if all losses are independent.
type packets struct {
	known, lost int
	byChance    float64 // logarithm of the probability that all lost packets were lost
	passing     float64 // logarithm of the probability that all others arrived
}

// chance has the logarithms of the probabilities that a path loses a packet independently, and that it does not.
type chance struct{ lost, passed float64 }

func chanceOf(loss float64) chance {
	loss = clamp(loss, 1e-4, 0.999)
	return chance{math.Log(loss), math.Log(1 - loss)}
}

// add adds packets of a path. Negative numbers remove them.
func (c *packets) add(path chance, known, lost int) {
	c.known += known
	c.lost += lost
	c.byChance += float64(lost) * path.lost
	c.passing += float64(known-lost) * path.passed
}

// whole is the share of packets that a failed scope loses.
const whole = 0.98

// evidence returns the logarithm of the likelihood ratio between a failed scope that loses a share of its packets, and independent losses.
func (c *packets) evidence(share float64) float64 {
	return float64(c.lost)*math.Log(share) - c.byChance + float64(c.known-c.lost)*math.Log(1-share) - c.passing
}

// option is a scope that may explain losses.
type option struct {
	scope    int
	whole    bool // it explains all losses, and all its paths lose packets
	evidence float64
}

// explain returns the scope that explains the losses best. If it does not explain all of them, explain returns two scopes if these are better: two
// failed lines must not be taken for a partial failure of a wider one. It returns none if the evidence is not above least.
func (w *window) explain(least float64) []int {
	const (
		equal = 1e-9 // for rounding errors
		many  = 96   // with more options pairs are not tried
	)
	w.options = slices.DeleteFunc(w.options, func(o option) bool { return o.evidence <= 0 })
	slices.SortStableFunc(w.options, func(a, b option) int { return cmp.Compare(w.scopes[a.scope].kind, w.scopes[b.scope].kind) })
	var best option
	most := least
	for _, o := range w.options {
		if o.evidence > most+equal {
			best, most = o, o.evidence
		}
	}
	if most == least {
		return nil
	}
	out := []int{best.scope}
	if best.whole || len(w.options) > many {
		return out
	}
	most += enoughEvidence // a second cause is less likely
	for i, a := range w.options {
		for _, b := range w.options[i+1:] {
			if sum := a.evidence + b.evidence; sum > most+equal && !w.overlap(a, b) {
				out, most = []int{a.scope, b.scope}, sum
			}
		}
	}
	return out
}

// overlap reports whether two scopes have a path in common.
func (w *window) overlap(a, b option) bool {
	return slices.ContainsFunc(w.scopes[a.scope].members, func(path int) bool {
		_, found := slices.BinarySearch(w.scopes[b.scope].members, path)
		return found
	})
}
