package scorecard

import (
	"math"
	"math/rand/v2"
	"sort"
	"time"
)

// span is the time of one episode.
type span struct{ from, until time.Duration }

func (s span) length() time.Duration { return s.until - s.from }

// longestHold limits the heavy tail of Holds, as a multiple of Fault.For.
const longestHold = 12

// episodes returns when a fault acts. The first episode begins with the fault, and no pause exceeds longestPause.
func (f Fault) episodes(rng *rand.Rand, longestPause time.Duration) (all []span) {
	if f.Every == 0 {
		return []span{{f.From, f.Until}}
	}

	for at := f.From; at < f.Until; {
		length, pause := f.For, f.Every-f.For
		if f.Random {
			length, pause = scaled(length, f.drawLength(rng)), scaled(pause, 0.1+0.9*rng.ExpFloat64())
		}
		if f.Rise > 0 {
			length = max(scaled(length, f.size(at)), time.Millisecond)
		}

		all = append(all, span{at, min(at+length, f.Until)})
		at += length + min(pause, longestPause)
	}
	return all
}

// drawLength returns the length of a random episode, as a multiple of For.
func (f Fault) drawLength(rng *rand.Rand) float64 {
	switch {
	case f.What == Holds:
		return min(math.Pow(1-rng.Float64(), -1/1.3), longestHold)
	case f.What.stalls():
		return 0.25 + 1.5*rng.Float64()
	}
	return 0.75 + rng.Float64()/2
}

func scaled(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

// firstNotOver returns the index of the first episode that has not ended at a time.
func firstNotOver(episodes []span, at time.Duration) int {
	return sort.Search(len(episodes), func(k int) bool { return episodes[k].until > at })
}

// timed is a fault with its episodes.
type timed struct {
	Fault
	episodes []span

	// A fault that Jitters has these delays for the packets that its Nodes send and receive.
	sent, received jitter
}

// noLimit is a time that no case reaches.
const noLimit = time.Duration(math.MaxInt64)

// timeline returns the faults of a case with their episodes. A random stall of several nodes becomes one for each.
func (c Case) timeline() (all []timed) {
	rng := rand.New(rand.NewPCG(c.Seed, 0x74696d65))

	for _, f := range c.Faults {
		if !f.What.stalls() || !f.Random {
			t := timed{Fault: f, episodes: f.episodes(rng, noLimit)}
			if f.What == Jitters {
				t.sent, t.received = f.drawJitter(rng), f.drawJitter(rng)
			}
			all = append(all, t)
			continue
		}

		for k, node := range f.Nodes {
			own := f
			own.Nodes = []uint32{node}
			if k > 0 {
				own.From += scaled(f.Every, rng.Float64())
			}
			all = append(all, timed{Fault: own, episodes: own.episodes(rng, noLimit)})
		}
	}
	return all
}

// noise returns the stalls of busy hosts.
func (c Case) noise() []timed {
	if !c.Busy {
		return nil
	}

	stalls := Fault{
		What: AgentStalls, Nodes: allNodes(c.Cluster), From: 5 * time.Second, Until: c.end() + c.Tail,
		Every: 15 * time.Second, For: 85 * time.Millisecond, Random: true,
	}
	return Case{Seed: ^c.Seed, Faults: []Fault{stalls}}.timeline()
}
