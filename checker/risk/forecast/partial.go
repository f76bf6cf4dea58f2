package forecast

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// blockLoss is the loss of a path or scope in a block.
type blockLoss struct {
	block       int
	owner       int // index of the path or scope
	lost        int
	most        int // largest loss of a single path
	first, last int // first and last slot with a loss
}

// block is the number of slots in a block.
//
// If a failing scope loses only a part of its packets (congestion), single slots do not show which scope it is: half of six packets lost look like
// all packets of a narrower scope. So blocks of half a second are examined as well. Failures found in them replace those found slot by slot.
const block = 10

// findPartial finds the blocks in which scopes lost a part of their packets, and drops the failures that were found there slot by slot.
func (w *window) findPartial() {
	for _, b := range w.blocks() {
		s := &w.scopes[b.owner]
		f := failure{b.first, b.last + 1, 0, b.lost, 2, len(s.members)}
		f.known = w.count(s, f.from, f.until).known
		if n := len(s.partial); n > 0 && f.from-s.partial[n-1].until <= block {
			f.from, f.lost = s.partial[n-1].from, f.lost+s.partial[n-1].lost
			f.known = w.count(s, f.from, f.until).known
			s.partial = s.partial[:n-1]
		}
		s.partial = append(s.partial, f)
	}
	var all []failure
	for i := range w.scopes {
		s := &w.scopes[i]
		s.partial = slices.DeleteFunc(s.partial, func(f failure) bool { return s.kind == scopePath || f.length() < 2 || 2*s.lostWhole(f) >= f.lost })
		all = append(all, s.partial...)
	}
	slices.SortFunc(all, func(a, b failure) int { return cmp.Compare(a.from, b.from) })
	for i := range w.scopes {
		s := &w.scopes[i]
		s.failures = slices.DeleteFunc(s.failures, func(f failure) bool {
			return slices.ContainsFunc(all, func(p failure) bool { return f.from >= p.from-block && f.from < p.until+block })
		})
	}
}

// lostWhole counts the packets of a failure that were lost in slots with nearly total loss. There single slots are more exact.
func (s *scopeState) lostWhole(f failure) int {
	const nearly = 0.8
	lost := 0
	i, _ := slices.BinarySearchFunc(s.failures, f.from, func(a failure, slot int) int { return cmp.Compare(a.from, slot) })
	for ; i < len(s.failures) && s.failures[i].from < f.until; i++ {
		if a := s.failures[i]; float64(a.lost) >= nearly*float64(a.known) {
			lost += a.lost
		}
	}
	return lost
}

// count counts the packets of a scope in [from, until).
func (w *window) count(s *scopeState, from, until int) packets {
	var c packets
	for _, m := range s.members {
		known, lost := w.paths[m].deliveries.Count(from, until)
		c.add(w.paths[m].chance, known, lost)
	}
	return c
}

// blocks returns the losses of the scopes that explain best why several paths lost packets in one block.
func (w *window) blocks() (out []blockLoss) {
	const atOnce = 600 * block // The losses of a whole hour would take many megabytes in a large cluster.

	var losses []blockLoss
	for from := w.from; from < w.to; from += atOnce {
		losses = w.appendBlockLosses(losses[:0], from, min(from+atOnce, w.to))
		out = append(out, w.explainBlocks(losses)...)
	}
	return out
}

// explainBlocks turns losses of paths, in the order of blocks, into those of scopes.
func (w *window) explainBlocks(losses []blockLoss) []blockLoss {
	const evidence = 14 // higher than for slots, because there are many scopes that chance could select
	sums := make([]blockLoss, len(w.scopes))
	var touched []int
	var out []blockLoss
	for i := 0; i < len(losses); {
		now, first := losses[i].block, losses[i].owner
		touched = touched[:0]
		several, total := false, 0
		for ; i < len(losses) && losses[i].block == now; i++ {
			l := losses[i]
			several = several || l.owner != first
			total += l.lost
			for _, s := range w.paths[l.owner].scopes {
				sum := &sums[s]
				if sum.block != now+1 { // left from an earlier block; the zero value belongs to none
					*sum = blockLoss{block: now + 1, owner: s, first: l.first, last: l.last}
					touched = append(touched, s)
				}
				sum.lost += l.lost
				sum.most = max(sum.most, l.lost)
				sum.first, sum.last = min(sum.first, l.first), max(sum.last, l.last)
			}
		}
		if !several {
			continue
		}
		w.options = w.options[:0]
		for _, k := range touched {
			s, sum := &w.scopes[k], &sums[k]
			onePath := 4*sum.most > 3*sum.lost // nearly all is lost on one path, so the scope is not the cause
			if sum.lost < 2 || sum.lost < len(s.members) || onePath && s.kind != scopePath {
				continue
			}
			c := w.count(s, w.from+now*block, min(w.to, w.from+(now+1)*block))
			e := max(c.evidence(whole), c.evidence(0.6), c.evidence(0.3))
			w.options = append(w.options, option{k, sum.lost == total && sum.lost == c.known, e})
		}
		for _, k := range w.explain(evidence) {
			out = append(out, sums[k])
		}
	}
	return out
}

// appendBlockLosses appends the losses of each path in each block of [begin, end), in the order of blocks.
func (w *window) appendBlockLosses(out []blockLoss, begin, end int) []blockLoss {
	for i := range w.paths {
		mine := len(out)
		for v := range w.paths[i].deliveries.Between(begin, end) {
			if v.State != trace.Lost {
				continue
			}
			for from := v.From; from < v.Until; {
				b := (from - w.from) / block
				until := min(v.Until, w.from+(b+1)*block)
				if n := len(out); n > mine && out[n-1].block == b {
					out[n-1].lost, out[n-1].last = out[n-1].lost+until-from, until-1
				} else {
					out = append(out, blockLoss{block: b, owner: i, lost: until - from, first: from, last: until - 1})
				}
				from = until
			}
		}
	}
	slices.SortStableFunc(out, func(a, b blockLoss) int { return cmp.Compare(a.block, b.block) })
	return out
}
