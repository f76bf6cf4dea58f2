package forecast

import (
	"cmp"
	"math"
	"slices"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// gilbert is the loss process of a single path: a hidden Markov chain with a good and a bad state. Each slot shows the state through one packet,
// which is lost with probability p in the good state and 1-(1-p)(1-q) in the bad one (Gilbert 1960, Elliott 1963).
type gilbert struct {
	p, q        float64 // probability of independent loss, and of loss in a burst
	every, mean float64 // mean slots between bursts, and in a burst
}

// fitBursts finds the independent loss and the bursts of a path by maximum likelihood. It reports no bursts unless they are much likelier than
// independent loss alone.
func fitBursts(s series) (g gilbert, found bool) {
	const evident = 16.3 // chi-square with three parameters, 0.1 %
	known, lost := s.count()
	if lost == 0 || lost == known || !s.clustered() {
		return gilbert{}, false
	}
	var table [3]powers
	ratio := float64(lost) / float64(known)
	value := func(v vector) float64 { return -v.gilbert().likelihood(s, &table) }
	best, least := vector{}, math.Inf(1)
	for _, mean := range [...]float64{1.5, 8, 60, 600} {
		for _, q := range [...]float64{0.95, 0.3} {
			for _, share := range [...]float64{0.9, 0.3} {
				inBursts := min(ratio*share/q, 0.5)
				v := gilbert{p: max(ratio*(1-share), 1e-6), q: q, mean: mean, every: mean * (1/inBursts - 1)}.vector()
				if x := value(v); x < least {
					best, least = v, x
				}
			}
		}
	}
	best, least = simplex(best, least, value)
	return best.gilbert(), 2*(-least-independent(known, lost)) > evident
}

// likelihood returns the logarithm of the likelihood of s. It takes each stretch at once, with the powers of a matrix.
func (g gilbert) likelihood(s series, table *[3]powers) float64 {
	bad := g.mean / (g.mean + g.every)
	stay := math.Exp(-1/g.mean - 1/g.every)
	toBad, toGood := bad*(1-stay), (1-bad)*(1-stay)
	lostGood, lostBad := g.p, 1-(1-g.p)*(1-g.q)
	for state, e := range [3][2]float64{trace.Unknown: {1, 1}, trace.Arrived: {1 - lostGood, 1 - lostBad}, trace.Lost: {lostGood, lostBad}} {
		powersOf(matrix{(1 - toBad) * e[0], toBad * e[1], toGood * e[0], (1 - toGood) * e[1]}, &table[state])
	}
	a, b, sum := 1-bad, bad, 0.0
	for _, v := range s {
		a, b = table[v.State].apply(a, b, v.Len())
		scale := a + b
		if !(scale > 1e-300) {
			return math.Inf(-1)
		}
		sum += math.Log(scale)
		a, b = a/scale, b/scale
	}
	return sum
}

// independent returns the logarithm of the likelihood of lost packets out of known ones, if losses are independent.
func independent(known, lost int) float64 {
	k, n := float64(lost), float64(known)
	if lost == 0 || lost == known {
		return 0
	}
	return k*math.Log(k/n) + (n-k)*math.Log(1-k/n)
}

// vector is a gilbert in unbounded coordinates, for the simplex.
type vector [4]float64

func (g gilbert) vector() vector {
	return vector{logit(g.p), logit(g.q), math.Log(g.every), math.Log(g.mean)}
}

func (v vector) gilbert() gilbert {
	return gilbert{
		p: clamp(1/(1+math.Exp(-v[0])), 1e-7, 0.999), q: clamp(1/(1+math.Exp(-v[1])), 0.05, 0.9999),
		every: clamp(math.Exp(v[2]), 1, 1e8), mean: clamp(math.Exp(v[3]), 0.2, 1e5),
	}
}

func clamp(x, low, high float64) float64 { return max(low, min(high, x)) }

func logit(p float64) float64 {
	p = clamp(p, 1e-6, 1-1e-6)
	return math.Log(p / (1 - p))
}

// series records which of a path's packets arrived.
type series []trace.Stretch

// seriesOf returns the stretches in [from, to). If more than most/2 of them are lost or unknown, it drops the oldest.
func seriesOf(s *trace.Series, from, to, most int) series {
	out := slices.Collect(s.Between(from, to))
	bad, first := 0, 0
	for i, v := range slices.Backward(out) {
		if v.State == trace.Arrived {
			continue
		}
		if bad == most/2 {
			return out[first:]
		}
		bad, first = bad+1, i
	}
	return out
}

// count returns the number of known and lost packets.
func (s series) count() (known, lost int) {
	for _, v := range s {
		if v.State != trace.Unknown {
			known += v.Len()
		}
		if v.State == trace.Lost {
			lost += v.Len()
		}
	}
	return known, lost
}

// clustered reports whether there may be bursts: losses follow others within ten packets more often than by chance. It is a quick check that avoids
// most useless fits.
func (s series) clustered() bool {
	const near = 10
	known, lost := s.count()
	if lost < 2 {
		return false
	}
	pairs := 0
	var recent []int
	for _, v := range s {
		if v.State != trace.Lost {
			continue
		}
		for slot := v.From; slot < min(v.Until, v.From+200); slot++ {
			for len(recent) > 0 && recent[0] < slot-near {
				recent = recent[1:]
			}
			pairs += len(recent)
			recent = append(recent, slot)
		}
	}
	expected := float64(near) * float64(lost) * float64(lost) / float64(known)
	return float64(pairs) > expected+3*math.Sqrt(expected)+1
}

// matrix is a 2x2 matrix by rows. The first state is good, the second bad.
type matrix [4]float64

func (a matrix) times(b matrix) matrix {
	return matrix{a[0]*b[0] + a[1]*b[2], a[0]*b[1] + a[1]*b[3], a[2]*b[0] + a[3]*b[2], a[2]*b[1] + a[3]*b[3]}
}

// powers are the powers of a matrix, by digits of the exponent in base 64.
type powers [4][64]matrix

func powersOf(m matrix, out *powers) {
	for i := range out {
		out[i][0] = matrix{1, 0, 0, 1}
		for k := 1; k < 64; k++ {
			out[i][k] = out[i][k-1].times(m)
		}
		m = out[i][63].times(m)
	}
}

// apply returns the row vector (a, b) times the nth power.
func (p *powers) apply(a, b float64, n int) (float64, float64) {
	n = min(n, 1<<24-1)
	for i := 0; n > 0; i, n = i+1, n>>6 {
		if d := n & 63; d > 0 {
			m := &p[i][d]
			a, b = a*m[0]+b*m[2], a*m[1]+b*m[3]
		}
	}
	return a, b
}

// simplex finds a minimum of f near start, where f has this value (Nelder and Mead 1965).
func simplex(start vector, value float64, f func(vector) float64) (vector, float64) {
	type corner struct {
		at    vector
		value float64
	}
	corners := [len(start) + 1]corner{{start, value}}
	for i := range start {
		at := start
		at[i] += 0.7
		corners[i+1] = corner{at, f(at)}
	}
	for steps := 0; ; steps++ {
		slices.SortStableFunc(corners[:], func(a, b corner) int { return cmp.Compare(a.value, b.value) })
		best, second, worst := corners[0], corners[len(start)-1], corners[len(start)]
		if steps == 160 || worst.value-best.value < 1e-3 {
			return best.at, best.value
		}
		var middle vector // of the others
		for _, c := range corners[:len(start)] {
			for k, x := range c.at {
				middle[k] += x / float64(len(start))
			}
		}
		along := func(by float64) corner { // on the line from the middle (0) to the worst corner (1)
			at := middle
			for k := range at {
				at[k] += by * (worst.at[k] - middle[k])
			}
			return corner{at, f(at)}
		}
		next := along(-1)
		switch {
		case next.value < best.value:
			if further := along(-2); further.value < next.value {
				next = further
			}
		case next.value >= second.value:
			next = along(0.5)
		}
		if next.value < worst.value {
			corners[len(start)] = next
			continue
		}
		for i := range corners[1:] { // no point on the line is better: all move towards the best one
			c := &corners[i+1]
			for k := range c.at {
				c.at[k] = (c.at[k] + best.at[k]) / 2
			}
			c.value = f(c.at)
		}
	}
}
