package agent_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// pulsingQueue fills and drains several times a minute, as under a backup that reads and sends by turns.
type pulsingQueue struct {
	links, link        int
	wait               time.Duration // at its fullest
	fills, stays, idle time.Duration
}

func generatePulsing(seed uint64) pulsingQueue {
	rng := rand.New(rand.NewPCG(seed, 23))
	span := func(least, most int) time.Duration {
		return time.Duration(least+rng.IntN(most-least)) * time.Millisecond
	}

	q := pulsingQueue{
		links: 1 + rng.IntN(2),
		wait:  span(250, 1400),
		fills: span(1500, 8000),
		stays: span(500, 12_000),
		idle:  span(500, 12_000),
	}
	q.link = rng.IntN(q.links)

	return q
}

func (q pulsingQueue) String() string {
	return fmt.Sprintf("link %d of %d fills to %v in %v, stays for %v, is empty for %v", q.link, q.links, q.wait, q.fills, q.stays, q.idle)
}

// weather has the queue for the packets of b1.
func (q pulsingQueue) weather(start time.Time) func(direction) simnet.Link {
	emptyAt := q.fills + q.stays + q.wait

	return func(d direction) simnet.Link {
		if d.from != 3 || d.link != q.link {
			return calmWeather(d)
		}

		at := time.Since(start) % (emptyAt + q.idle)
		rising := time.Duration(float64(q.wait) * float64(at) / float64(q.fills))

		return simnet.Link{Delay: oneWay + max(0, min(rising, q.wait, emptyAt-at))}
	}
}

// play demands that the agents ignore the queue or treat it as one fault. They must not ignore one that holds the token
// for a second. On the spare link, a warning waits for longer than this course.
func (q pulsingQueue) play(t *testing.T) {
	const mostChanges, deep = 3, time.Second

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: q.links}, func(*node) {}, func(w *world) {
		w.setWeather(q.weather(time.Now()))
		during := w.listen(4 * time.Minute)
		standing := w.Report(1).Standing

		// Delays that keep costing the token are a property of the line, which ends after ten minutes without them.
		endsWithin := 3 * time.Minute
		if open := w.Report(1).Incidents; len(open) > 0 && open[0].Steady {
			endsWithin += 10 * time.Minute
		}

		w.setWeather(calmWeather)
		after := w.listen(endsWithin)
		w.t.Logf("%v\n%v\nat last %s: %s\n%v", q, during, standing.Word(), standing.Headline, after)

		announced, inUse := len(during.subjects) > 0, q.link == 0
		switch {
		case len(during.subjects) > 1+min(during.pages, 1) || len(during.changes) > mostChanges:
			w.t.Error("the queue is noisy")
		case inUse && !announced && q.wait >= deep:
			w.t.Error("the queue got no message")
		case inUse && announced != (standing.State == checker.AtRisk):
			w.t.Error("the state contradicts the messages")
		case announced && !strings.Contains(after.String(), "[over]"), w.Report(1).Standing.State != checker.Safe:
			w.t.Error("the queue does not end")
		}
	})
}

func TestPulsingQueues(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 24) {
		t.Run(fmt.Sprint(seed), generatePulsing(seed).play)
	}
}

// TestBackupOnSpareLink is one course of that kind.
func TestBackupOnSpareLink(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	q := pulsingQueue{links: 2, link: 1, wait: 900 * time.Millisecond, fills: time.Second, stays: 6 * time.Second, idle: 6 * time.Second}

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: q.links}, func(*node) {}, func(w *world) {
		w.setWeather(q.weather(time.Now()))

		if told := w.listen(55 * time.Second); len(told.changes) > 3 || w.Report(1).Standing.State != checker.AtRisk {
			w.t.Errorf("want At risk from the second queue on:\n%v", told)
		}
	})
}
