package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// restlessLine has a short gap or stall on all its links, several times a minute.
type restlessLine struct {
	links         int
	length, every time.Duration
	holds         bool // It delivers the packets at the end.
	oneWay        bool
}

func generateRestless(seed uint64) restlessLine {
	rng := rand.New(rand.NewPCG(seed, 19))
	span := func(least, most float64) time.Duration {
		return time.Duration(least*math.Pow(most/least, rng.Float64())) * time.Millisecond
	}

	return restlessLine{
		links:  1 + rng.IntN(3)/2,
		length: span(300, 1300),
		every:  span(5_000, 25_000),
		holds:  seed%2 == 0,
		oneWay: rng.IntN(4) == 0,
	}
}

func (l restlessLine) String() string {
	return fmt.Sprintf("%d links: %v every %v, holds %v, one way %v", l.links, l.length, l.every, l.holds, l.oneWay)
}

// weather has the first spell at start. The line also loses a share of all packets.
func (l restlessLine) weather(start time.Time, loss float64) func(direction) simnet.Link {
	return func(d direction) simnet.Link {
		if (d.from > 2) == (d.to > 2) {
			return calmWeather(d)
		}

		link := simnet.Link{Delay: oneWay, Loss: loss}
		switch left := l.length - time.Since(start)%l.every; {
		case left <= 0, l.oneWay && d.from <= 2:
		case l.holds:
			link.Delay += left
		default:
			link.Loss = 1
		}
		return link
	}
}

// play demands few messages and changes of state until the line is known, and none afterwards. New loss on the only link
// must then be announced as loss, unless the line has paged already.
func (l restlessLine) play(t *testing.T) {
	const mostMessages, mostChanges = 2, 6

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: l.links}, func(*node) {}, func(w *world) {
		start := time.Now()
		w.setWeather(l.weather(start, 0))

		first := w.listen(max(8*l.every, time.Minute) + time.Minute)
		w.t.Logf("%v\n%v", l, first)

		if len(first.subjects) > mostMessages || len(first.changes) > mostChanges {
			w.t.Errorf("its first minutes are noisy\n%s", timelines(w.Report(1)))
		}
		if later := w.listen(time.Minute); later.String() != "" {
			w.t.Errorf("the known line is noisy:\n%v\n%s", later, timelines(w.Report(1)))
		}
		if l.links > 1 || first.pages > 0 {
			return
		}

		w.setWeather(l.weather(start, 0.06))
		if loss := w.listen(20 * time.Second); len(loss.subjects) != 1 || !strings.Contains(loss.subjects[0], " loses ") {
			w.t.Errorf("want one message about the new loss:\n%v\n%s", loss, timelines(w.Report(1)))
		}
	})
}

func TestFrequentSpells(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 30) {
		t.Run(fmt.Sprint(seed), generateRestless(seed).play)
	}
}

// TestFrequentStalls: each stall comes sooner than knet would recover from a cut.
func TestFrequentStalls(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	restlessLine{links: 1, length: 600 * time.Millisecond, every: 6370 * time.Millisecond, holds: true}.play(t)
}
