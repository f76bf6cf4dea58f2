package policy

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Kind is a kind of trouble.
type Kind string

// The five kinds of trouble, and what is more than trouble.
const (
	Loss  Kind = "loss"  // a share of the packets does not arrive
	Gap   Kind = "gap"   // nothing arrives, for less than the token timeout
	Wait  Kind = "wait"  // packets arrive late
	Flap  Kind = "flap"  // knet takes a link down for a moment
	Stall Kind = "stall" // a host, or only its Corosync, does not run for a moment

	Cut Kind = "cut" // a link, a node or a daemon is gone for longer than the token timeout
)

// brief reports whether an episode of this kind is over in a moment, so that nothing shows whether its fault has ended.
func (k Kind) brief() bool { return k == Gap || k == Flap || k == Stall }

// leastCost returns the cost with which detectors note the trouble itself, whatever follows from it.
func (k Kind) leastCost() Cost {
	if k == Cut {
		return Spare
	}

	return Nothing
}

// Cost is what an episode costs the cluster.
type Cost string

// The costs that detectors see.
const (
	Nothing Cost = ""
	Slower  Cost = "slower"  // the latency is unusual for its path
	Spare   Cost = "spare"   // a link, or a part of one, is unusable as a backup
	Hinders Cost = "hinders" // the token meets congestion, or packet loss without a forecast; or a peer expects timeouts
	Token   Cost = "token"   // a token timeout
	Paged   Cost = "paged"   // a peer has found the place urgent
	Member  Cost = "member"  // the cluster is partitioned or about to be, or a fencing countdown runs
)

// The costs that follow from a rate.
const (
	weeklyTokens Cost = "weekly"
	manyTokens   Cost = "many"
)

// level returns the level to which a cost raises a place.
func (c Cost) level() Level {
	switch c {
	case Member, Paged, manyTokens:
		return Urgent
	case Hinders, Token, weeklyTokens:
		return Costly
	case Spare:
		return NoSpare
	case Slower:
		return Unusual
	}

	return Noted
}

// mitigable reports whether other timers can end a cost.
func (c Cost) mitigable() bool { return c.level() >= Costly && c != Member }

// Episode is one time of trouble at a place.
type Episode struct {
	Kind Kind `json:"kind"`
	Span

	// Size is the length of a gap or a stall, or the wait in a queue.
	Size format.Seconds `json:"size,omitempty"`

	Cost Cost `json:"cost,omitempty"`
}

// At returns an episode that is seen at one moment.
func At(t time.Time, kind Kind, cost Cost) Episode {
	return Episode{Kind: kind, Span: Span{t, t}, Cost: cost}
}

// episodes are in the order in which they were first seen.
type episodes []Episode

// add appends an episode, or merges it into an adjoining episode of the same kind and cost. Token timeouts are never merged, because
// they are counted. add may change all in place.
func (all episodes) add(e Episode) episodes {
	oldest, alike := -1, 0
	for k := len(all) - 1; k >= 0; k-- {
		o := &all[k]
		if o.Kind != e.Kind || o.Cost != e.Cost {
			continue
		}
		if e.Cost != Token && o.touches(e.Span) {
			o.Span, o.Size = o.union(e.Span), max(o.Size, e.Size)
			return all
		}
		oldest, alike = k, alike+1
	}

	if alike >= maxSpans {
		all = slices.Delete(all, oldest, oldest+1)
	}

	return append(all, e)
}

// last returns the end of the newest episode that meets a condition, or zero.
func (all episodes) last(meets func(*Episode) bool) (last time.Time) {
	for k := range all {
		if e := &all[k]; e.To.After(last) && meets(e) {
			last = e.To
		}
	}

	return last
}

// duringCut reports whether an episode is only an effect of a cut.
func (all episodes) duringCut(e *Episode) bool {
	return e.Kind == Cut || slices.ContainsFunc(all, func(o Episode) bool {
		return o.Kind == Cut && (o.Cost == Member || o.Cost == Spare) && o.touches(e.Span)
	})
}
