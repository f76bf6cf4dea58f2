package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestLightLossOnSeveralLinks: while 0.3 to 1.5 % loss is being counted, the state does not follow each few seconds of it.
func TestLightLossOnSeveralLinks(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 30) {
		rng := rand.New(rand.NewPCG(seed, 6))

		links := 2 + rng.IntN(2)
		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: links}, Links: []int{1, links}[seed%2],
			Loss: 0.003 * math.Pow(5, rng.Float64()), Distance: time.Duration(rng.IntN(5)) * time.Millisecond, Lasts: 3 * time.Minute,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Minute, func(r *slowfault.Result) {
				if len(r.Changes) > 3 {
					t.Error("want at most one alarm, its calm period and its end")
				}
			})
		})
	}
}

// TestQueueOfHours: a queue that grows for two hours stays a fault, although the growth of a minute is then next to nothing.
func TestQueueOfHours(t *testing.T) {
	tier.Nightly(t)

	line := slowfault.Generate(1050043, 2*time.Hour)
	line.Length /= 6

	playLine(t, line, 0, func(r *slowfault.Result) {
		if len(r.Changes) != 1 {
			t.Error("want one change of the state")
		}
	})
}

// TestBurstsAreNoLoss: three bursts that chance has brought together are not announced as loss, and then called over.
func TestBurstsAreNoLoss(t *testing.T) {
	tier.Nightly(t)

	line := slowfault.Generate(1050018, time.Hour).Shifted(1050018)
	line.Lasts = 9 * time.Minute

	playLine(t, line, 2*time.Hour, func(r *slowfault.Result) {
		if len(r.Subjects) != 1 || !strings.Contains(r.Subjects[0], "has gaps") {
			t.Error("want one message about the gaps")
		}
	})
}

// TestCreepingQueue: a queue that took minutes to build up is not taken for a longer route, although it grows by only 1 ms a minute.
func TestCreepingQueue(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	inWorld(t, scenario.Cluster{Sites: []int{1, 1}, Links: 1}, func(*node) {}, func(w *world) {
		start := time.Now()
		w.setWeather(func(direction) simnet.Link {
			return simnet.Link{Delay: oneWay + 73*time.Millisecond + time.Since(start)/120_000}
		})
		w.pass(10 * time.Minute)

		if sent := w.Messages(); len(sent) != 1 || !strings.Contains(sent[0].Text, "is full") {
			w.t.Errorf("sent %v\n%s", sent, timelines(w.Report(1)))
		}
	})
}

// TestRingThatOftenBreaks: 3 to 5 % loss on a short line costs the token several times a minute. The state does not follow that.
func TestRingThatOftenBreaks(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 10) {
		rng := rand.New(rand.NewPCG(seed, 7))

		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1 + int(seed%2)}, Links: 1}, Links: 1,
			Loss: 0.03 + 0.02*rng.Float64(), Distance: time.Millisecond, Lasts: 10 * time.Minute,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Hour, func(r *slowfault.Result) {
				if r.Rings == 0 {
					t.Error("the ring never broke")
				}
			})
		})
	}
}

// TestFirstSecondsOfLoss: 3 to 6 % loss may cost the token before it is counted. Its message still names the loss and the cure.
func TestFirstSecondsOfLoss(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 2, 100) {
		rng := rand.New(rand.NewPCG(seed, 8))

		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1 + int(seed%2)}, Links: 1}, Links: 1,
			Loss: 0.03 + 0.03*rng.Float64(), Distance: oneWay,
		}
		begins := time.Duration(rng.Int64N(int64(30 * time.Second)))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, line.Cluster, func(*node) {}, func(w *world) {
				w.pass(begins)

				start := time.Now()
				(&lineWorld{world: w}).SetLine(line)
				w.pass(20 * time.Second)

				sent := w.Messages()
				if len(sent) != 1 || !countedLoss.MatchString(sent[0].Text) || !strings.Contains(sent[0].Text, "knet_ping_interval") {
					w.t.Fatalf("%v: sent %v\n%s", line, sent, timelines(w.Report(1)))
				}
				w.t.Logf("told after %v", sent[0].At.Sub(start))
			})
		})
	}
}

var countedLoss = regexp.MustCompile(` loses .*\(\d+ of \d+ in `)

// TestTokenAmongFirstPackets: the node that speaks has lost only two probes when the token goes. Its page still has a count.
func TestTokenAmongFirstPackets(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Generate(1141041, 15*time.Second).Shifted(1141041)

	playLine(t, line, 10*time.Minute, func(r *slowfault.Result) {
		if len(r.Subjects) != 1 || !countedLoss.MatchString(r.Subjects[0]) {
			t.Error("want one message with a count")
		}
	})
}

// TestShortQueueThatDrops: the state does not follow each few seconds of a backup that delays little, and loses 1 to 2 %.
func TestShortQueueThatDrops(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		rng := rand.New(rand.NewPCG(seed, 9))

		wait, loss := time.Duration(40+rng.IntN(40))*time.Millisecond, 0.01+0.01*rng.Float64()

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
				w.setWeather(func(d direction) simnet.Link {
					if d.from != 3 {
						return simnet.Link{Delay: oneWay}
					}
					return simnet.Link{Delay: oneWay, Queue: wait, Overflow: loss}
				})

				var changes []string
				state := w.Report(1).Standing.State
				for second := range 90 {
					w.pass(time.Second)
					if now := w.Report(1).Standing; now.State != state {
						state = now.State
						changes = append(changes, fmt.Sprintf("%d s %s: %s", second, now.Word(), now.Headline))
					}
				}

				// Its end takes two more of the six changes that an hour may have.
				if len(changes) == 0 || len(changes) > 4 {
					w.t.Errorf("%v and %.2g %%:\n%s\n%s", wait, 100*loss, strings.Join(changes, "\n"), timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestFirstGapsAreShort: longer gaps follow by chance. The line has not become worse, so the agent pages nobody.
func TestFirstGapsAreShort(t *testing.T) {
	tier.Nightly(t)

	playLine(t, slowfault.Generate(1080026, time.Hour).Shifted(1080026), 20*time.Hour, func(r *slowfault.Result) {
		if all := strings.Join(r.Subjects, "\n"); strings.Contains(all, "[critical]") {
			t.Errorf("sent:\n%s", all)
		}
	})
}

// TestLossOnOneLink: 3 to 7 % on the first of several links causes at most one change of state and one message in 50 s.
func TestLossOnOneLink(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		rng := rand.New(rand.NewPCG(seed, 13))

		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 2 + int(seed%2)}, Links: 1,
			Loss: 0.03 + 0.04*rng.Float64(), Distance: oneWay + time.Duration(rng.IntN(6))*time.Millisecond,
		}
		healthy := func(d direction) simnet.Link { return simnet.Link{Delay: line.Usual(d.from, d.to)} }

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inLineWorld(t, line.Cluster, healthy, func(w *lineWorld) {
				w.pass(time.Duration(rng.Int64N(int64(20 * time.Second))))
				w.SetLine(line)

				if told := w.listen(50 * time.Second); len(told.subjects) > 1 || len(told.changes) > 1 {
					w.t.Errorf("%v:\n%v", line, told)
				}
			})
		})
	}
}
