package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// nodeNames has the nodes of a cluster with two of them in its first site.
var nodeNames = map[uint32]string{1: "a1", 2: "a2", 3: "b1", 4: "b2"}

// A timedFault impairs some paths for a while.
type timedFault struct {
	what, where string
	from, until time.Duration
	has         func(direction) bool
	impair      func(since time.Duration, link *simnet.Link)
}

func (f timedFault) String() string {
	return fmt.Sprintf("%s %s from %v to %v", f.what, f.where, f.from, f.until)
}

// randomQueue returns a queue whose wait varies, as a backup makes it. It fills within two seconds.
func randomQueue(rng *rand.Rand) timedFault {
	wait := time.Duration(120+rng.IntN(200)) * time.Millisecond

	return timedFault{what: fmt.Sprint("a queue of ", wait), impair: func(since time.Duration, link *simnet.Link) {
		link.Delay += min(since/6, wait+since%(3*time.Second)/60)
	}}
}

func randomLoss(rng *rand.Rand) timedFault {
	share := 0.015 + 0.035*rng.Float64()

	return timedFault{what: fmt.Sprintf("%.1f %% loss", 100*share), impair: func(_ time.Duration, link *simnet.Link) {
		link.Loss = min(1, link.Loss+share)
	}}
}

func randomGaps(rng *rand.Rand) timedFault {
	gap := time.Duration(400+rng.IntN(700)) * time.Millisecond

	return timedFault{what: fmt.Sprint("gaps of ", gap), impair: func(since time.Duration, link *simnet.Link) {
		if since%(37*time.Second) < gap {
			link.Loss = 1
		}
	}}
}

func cleanCut(*rand.Rand) timedFault {
	return timedFault{what: "a cut", impair: func(_ time.Duration, link *simnet.Link) { link.Loss = 1 }}
}

// placed puts a fault at one of three nodes, on one link or on all.
func (f timedFault) placed(rng *rand.Rand, links int) timedFault {
	node, link := 1+rng.Uint32N(3), rng.IntN(links+1)
	onAll := links == 1 || link == links

	f.where = "at " + nodeNames[node]
	if !onAll {
		f.where += fmt.Sprint(" on link ", link)
	}
	f.has = func(d direction) bool { return d.touches(node) && (onAll || d.link == link) }

	return f
}

// TestOverlappingFaults: a queue or loss lasts, and a second fault comes and goes meanwhile. The rules hold for any such pair.
func TestOverlappingFaults(t *testing.T) {
	tier.Nightly(t)

	kinds := []func(*rand.Rand) timedFault{randomQueue, randomLoss, cleanCut}

	for _, seed := range tier.Series(t, 0, 0, 24) {
		rng := rand.New(rand.NewPCG(seed, 28))
		seconds := func(least, most int) time.Duration { return time.Duration(least+rng.IntN(most-least)) * time.Second }
		links := 1 + rng.IntN(2)

		first := kinds[rng.IntN(2)](rng).placed(rng, links)
		second := kinds[rng.IntN(3)](rng).placed(rng, links)
		second.from = seconds(30, 90)
		second.until = second.from + seconds(20, 50)
		first.until = second.until + 100*time.Second

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: links}, func(*node) {}, func(w *world) {
				w.moreMessages = 12
				w.setWeather(weatherOf(time.Now(), first, second))

				told := w.listen(first.until)
				w.t.Logf("%d links; %v; %v\n%v", links, first, second, told)
				wantPlainCourse(w, told, second.what == "a cut")
			})
		})
	}
}

func weatherOf(start time.Time, faults ...timedFault) func(direction) simnet.Link {
	return func(d direction) simnet.Link {
		link, now := calmWeather(d), time.Since(start)
		for _, f := range faults {
			if f.has(d) && now >= f.from && now < f.until {
				f.impair(now-f.from, &link)
			}
		}
		return link
	}
}

var pageAboutPast = regexp.MustCompile(`\[critical\].* (was full|was down|lost packets|delayed packets|had a problem)`)

// wantPlainCourse checks what people have seen of two faults, of which the first still lasts.
func wantPlainCourse(w *world, told toldOfFault, withCut bool) {
	// Each fault has a message and may become worse, and the second has an end. Both sides of a cut page twice.
	messages, changes := 5, 2
	if withCut {
		messages, changes = 8, 4
	}

	if len(told.subjects) > messages || len(told.changes) > changes {
		w.t.Errorf("want at most %d messages and %d changes of state", messages, changes)
	}
	if pageAboutPast.MatchString(strings.Join(told.subjects, "\n")) {
		w.t.Error("a page is about a fault that has ended")
	}
	if strings.Contains(strings.Join(told.changes, "\n"), "the fault ended") {
		w.t.Error("the state calls the fault ended, although it lasts")
	}
}

// TestCablesOnTwoLinks: one node loses packets on link 0, and later another on link 1. Each keeps its place and its figure.
func TestCablesOnTwoLinks(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 10) {
		rng := rand.New(rand.NewPCG(seed, 30))

		var cables []timedFault
		want := map[string]float64{}

		for link, k := range rng.Perm(4)[:2] {
			node, share := uint32(k+1), 0.015+0.025*rng.Float64()
			want[fmt.Sprintf("the network of %s on link %d", nodeNames[node], link)] = share

			cables = append(cables, timedFault{
				from: time.Duration(link*rng.IntN(100)) * time.Second, until: time.Hour,
				has:    func(d direction) bool { return d.touches(node) && d.link == link },
				impair: func(_ time.Duration, l *simnet.Link) { l.Loss = share },
			})
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 2}, Links: 2}, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), cables...))

				told := w.listen(cables[1].from + 2*time.Minute)
				w.t.Logf("%v, the second after %v\n%v", want, cables[1].from, told)
				if len(told.subjects) > len(cables) || len(told.changes) != 1 {
					w.t.Error("want at most one message for each cable, and one change of state")
				}
				wantLosses(w, want)
			})
		})
	}
}
