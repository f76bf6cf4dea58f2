package agent_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

var (
	lineLasts  = flag.Duration("line-lasts", 0, "how long each generated or recorded line lasts, instead of an hour or twelve")
	recordings = flag.String("recordings", "", "a folder with outputs of ping -D, for TestRecordedLines")
)

// TestLines plays generated lines: 40 of an hour, and 3 of twelve hours.
func TestLines(t *testing.T) {
	tier.Nightly(t)

	var mu sync.Mutex
	var series slowfault.Series
	t.Cleanup(func() {
		figures := series.Figures()
		t.Log(figures)
		for _, v := range figures.Violations() {
			t.Errorf("%s: %s", v.Rule, v.Detail)
		}
	})

	for n, seed := range tier.Series(t, 0, 0, 43) {
		lasts := time.Hour
		if n >= 40 {
			lasts = 12 * time.Hour
		}
		if *lineLasts > 0 {
			lasts = *lineLasts
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, slowfault.Generate(seed, lasts).Shifted(seed), 20*time.Hour, func(r *slowfault.Result) {
				mu.Lock()
				defer mu.Unlock()
				series = append(series, r)
			})
		})
	}
}

// TestRecordedLines plays recordings of real lines, each for an hour.
func TestRecordedLines(t *testing.T) {
	tier.Nightly(t)
	if *recordings == "" {
		t.Skip("the recordings are not in the repository: name a folder with outputs of ping -D in -recordings")
	}

	files, err := os.ReadDir(*recordings)
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range files {
		t.Run(file.Name(), func(t *testing.T) {
			output, err := os.ReadFile(filepath.Join(*recordings, file.Name()))
			if err != nil {
				t.Fatal(err)
			}
			line, err := slowfault.FromPing(file.Name(), output, cmp.Or(*lineLasts, time.Hour))
			if err != nil {
				t.Fatal(err)
			}

			playLine(t, line, 20*time.Hour, func(*slowfault.Result) {})
		})
	}
}

// TestLossyLine: steady loss on the only link sends one message, whose setting cures it.
func TestLossyLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Line{
		Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Loss: 0.02,
		Lasts: tier.Pick(0, time.Minute, time.Hour),
	}
	playLine(t, line, time.Hour, func(r *slowfault.Result) {
		if len(r.Subjects) != 1 || len(r.Cure) == 0 || r.Forecast == nil {
			t.Error("want a message, a cure and a forecast")
		}
	})
}

// TestLossOnAllLinks: loss on each of several links is told within 20 s, in one message with its figure and its cure.
func TestLossOnAllLinks(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 20) {
		rng := rand.New(rand.NewPCG(seed, 2))

		links := 2 + int(seed%2)
		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: links}, Links: links,
			Loss: 0.035 + 0.045*rng.Float64(), Distance: time.Duration(rng.IntN(10)) * time.Millisecond, Lasts: time.Minute,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Hour, func(r *slowfault.Result) {
				if len(r.Subjects) != 1 || r.Told > 20*time.Second || !strings.Contains(r.Subjects[0], "% of its packets") {
					t.Error("want one message with a figure within 20 s")
				}
			})
		})
	}
}

// TestLossThatBegins: the first message does not count the packets from before the loss.
func TestLossThatBegins(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 3, 30) {
		rng := rand.New(rand.NewPCG(seed, 3))

		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1 + int(seed%2)}, Links: 1}, Links: 1,
			Loss: 0.02 + 0.03*rng.Float64(), Distance: time.Duration(rng.IntN(10)) * time.Millisecond, Lasts: 20 * time.Second,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Minute, func(r *slowfault.Result) {
				if len(r.Subjects) == 0 {
					t.Error("want a message")
				}
			})
		})
	}
}

// TestLossBecomesProperty: loss on the only link sends one message, whatever chance does until its line is judged.
func TestLossBecomesProperty(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		rng := rand.New(rand.NewPCG(seed, 4))

		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1 + int(seed%2)}, Links: 1}, Links: 1,
			Loss: 0.012 + 0.023*rng.Float64(), Distance: time.Duration(rng.IntN(3)) * time.Millisecond, Lasts: time.Minute,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Hour, func(*slowfault.Result) {})
		})
	}
}

// TestSteadyBackup: a full queue that drops a few packets has bad seconds by chance. They send no further message.
func TestSteadyBackup(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 10) {
		rng := rand.New(rand.NewPCG(seed, 5))

		cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}
		wait, loss := time.Duration(120+rng.IntN(100))*time.Millisecond, 0.005+0.005*rng.Float64()

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.setWeather(func(d direction) simnet.Link {
					if d.from != 3 && d.to != 3 {
						return simnet.Link{Delay: oneWay}
					}
					return simnet.Link{Delay: oneWay + wait, Loss: loss}
				})
				w.pass(2 * time.Minute)

				if sent := w.Messages(); len(sent) != 1 || !strings.Contains(sent[0].Text, "is full") {
					w.t.Errorf("%v and %.2g %%: sent %v\n%s", wait, 100*loss, sent, timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestSlowlyGrowingQueue: a queue that grows by 7 ms a minute is not taken for a longer route, and so is not called over.
func TestSlowlyGrowingQueue(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{1, 1}, Links: 1}

	inWorld(t, cluster, func(*node) {}, func(w *world) {
		start := time.Now()
		w.setWeather(func(direction) simnet.Link {
			return simnet.Link{Delay: oneWay + 85*time.Millisecond + time.Since(start)*35/600_000}
		})
		w.pass(5 * time.Minute)

		if sent := w.Messages(); len(sent) != 1 || !strings.Contains(sent[0].Text, "is full") {
			w.t.Errorf("sent %v\n%s", sent, timelines(w.Report(1)))
		}
	})
}

// TestHarmlessLine: the link flaps of a line that Corosync tolerates leave the cluster Safe.
func TestHarmlessLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Line{
		Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 2}, Links: 1, Loss: 0.001,
		Lasts: tier.Pick(0, 5*time.Minute, time.Hour),
	}
	playLine(t, line, 2*time.Hour, func(r *slowfault.Result) {
		if !r.Harmless() {
			t.Error("the line is not harmless")
		}
	})
}

// TestLongestStallSoFar: a harmless line with jitter stays Safe when it stalls for longer than before.
func TestLongestStallSoFar(t *testing.T) {
	tier.Nightly(t)

	playLine(t, slowfault.Generate(1091006, 14*time.Minute).Shifted(1091006), time.Minute, func(r *slowfault.Result) {
		if len(r.Changes) > 0 {
			t.Error("the state has changed")
		}
	})
}

// TestVagueForecast: the forecast from a single gap does not put the cluster at risk.
func TestVagueForecast(t *testing.T) {
	tier.Nightly(t)

	playLine(t, slowfault.Generate(1141015, time.Hour).Shifted(1141015), time.Hour, func(r *slowfault.Result) {
		if strings.Contains(strings.Join(r.Changes, "\n"), "At risk: if the network stays") {
			t.Error("the forecast has changed the state")
		}
	})
}

// TestLossThatPauses: the first signs of this cable end just before they have lasted long enough. No member is called lost.
func TestLossThatPauses(t *testing.T) {
	tier.Nightly(t)

	playLine(t, slowfault.Generate(1111034, time.Hour).Shifted(1111034), time.Minute, func(r *slowfault.Result) {
		if len(r.Subjects) != 1 || strings.Contains(strings.Join(r.Changes, "\n"), "the ring has lost") {
			t.Error("want one message, and no lost member")
		}
	})
}

// TestPlaceOfLightLoss: the only message about a line that loses about 1 % names the line, and has a count.
func TestPlaceOfLightLoss(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		rng := rand.New(rand.NewPCG(seed, 6))

		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1,
			Loss: 0.007 + 0.008*rng.Float64(), Distance: time.Duration(rng.IntN(5)) * time.Millisecond, Lasts: 3 * time.Minute,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Hour, func(r *slowfault.Result) {
				if len(r.Subjects) != 1 || !countedLine.MatchString(r.Subjects[0]) {
					t.Error("want one message with the line and its count")
				}
			})
		})
	}
}

var countedLine = regexp.MustCompile(`the line between sites a and b loses .*\(\d+ of \d+ in `)

// TestChanceLossPagesNobody: a line that loses less than 1 % does three times that in some ten seconds. That is a warning.
func TestChanceLossPagesNobody(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	playLine(t, slowfault.Generate(970022, 40*time.Second), time.Minute, func(r *slowfault.Result) {
		if len(r.Subjects) != 1 || !strings.Contains(r.Subjects[0], "[warning]") || r.Told > 20*time.Second {
			t.Error("want one warning within 20 s")
		}
	})
}

// TestMendedLines plays lines that a series has generated, and on which an agent was wrong.
func TestMendedLines(t *testing.T) {
	tier.Nightly(t)

	for name, line := range map[string]slowfault.Line{
		"gaps cost the token before they are a line": slowfault.Generate(970020, time.Hour),
		"the outlook of a backup comes and goes":     slowfault.Generate(980033, time.Hour),
		"an announced line has a bad minute":         slowfault.Generate(980037, time.Hour),
		"only the longest bursts cost the token":     slowfault.Generate(1010011, time.Hour),
		"only the longest stalls cost the token":     slowfault.Generate(1010002, time.Hour),
		"a backup fills a short queue":               slowfault.Generate(1010030, time.Hour),
		"a long and a short burst come together":     slowfault.Generate(1091004, time.Hour).Shifted(1091004),
		"only a peer finds that the line hurts":      slowfault.Generate(1101023, time.Hour).Shifted(1101023),
		"two long stalls come together":              slowfault.Generate(1111026, time.Hour).Shifted(1111026),
		"the longest gap is not in the message":      slowfault.Generate(1121034, time.Hour).Shifted(1121034),
		"two costly gaps get no message":             slowfault.Generate(1141026, time.Hour).Shifted(1141026),
		"jitter makes a short line seem long":        slowfault.Generate(1171020, time.Hour).Shifted(1171020),
		"a vague outlook sends a warning":            slowfault.Generate(1195007, 40*time.Second).Shifted(1195007),
		"a backup is called tolerated":               slowfault.Generate(1141018, time.Hour).Shifted(1141018),
		"a backup fills a small buffer":              slowfault.Generate(1276010, time.Hour).Shifted(1276010),
		"three bursts are called loss":               slowfault.Generate(1276035, time.Hour).Shifted(1276035),
		"the last drops of a port are called loss":   slowfault.Generate(1290002, time.Hour).Shifted(1290002),
		"an ended backup is called tolerated":        slowfault.Generate(1311001, time.Hour).Shifted(1311001),
		"a rough estimate raises a false alarm":      slowfault.Generate(1290006, time.Hour).Shifted(1290006),
	} {
		t.Run(name, func(t *testing.T) {
			playLine(t, line, 20*time.Hour, func(*slowfault.Result) {})
		})
	}
}

// TestOpenLines plays the lines that a series has found, and that are not mended yet. It fails until they are.
func TestOpenLines(t *testing.T) {
	tier.Nightly(t)

	for name, line := range map[string]slowfault.Line{
		"the only gap of an hour gets no message": slowfault.Generate(1010027, time.Hour),
		"three short gaps get no message":         slowfault.Generate(1121017, time.Hour).Shifted(1121017),
		"a harmless lossy link is not Safe":       slowfault.Generate(1080041, time.Hour).Shifted(1080041),
		"a gap that is yet to come is overrated":  slowfault.Generate(1040041, 12*time.Hour).Shifted(1040041),
		"two long links lose a little":            slowfault.Generate(1111036, time.Hour).Shifted(1111036),
		"a rerouted line is paged as a cut":       slowfault.Generate(1223031, time.Hour).Shifted(1223031),
		"one long stall is overrated":             slowfault.Generate(1121025, time.Hour).Shifted(1121025),
	} {
		t.Run(name, func(t *testing.T) {
			playLine(t, line, 20*time.Hour, func(*slowfault.Result) {})
		})
	}
}

// TestDisputedLine: one agent finds a line harmless, and another does not. The state of the first stays steady.
func TestDisputedLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Generate(910030, 2*time.Minute)
	line.Distance = oneWay

	playLine(t, line, 10*time.Minute, func(*slowfault.Result) {})
}

// TestLongLine: 0.5 % loss on a line of 20 ms gets no forecast and no cure in two minutes.
func TestLongLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Line{
		Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Loss: 0.005,
		Distance: 20 * time.Millisecond, Lasts: 2 * time.Minute,
	}
	playLine(t, line, time.Hour, func(r *slowfault.Result) {
		if r.Forecast != nil || len(r.Cure) > 0 {
			t.Errorf("the forecast is %+v, and the cure %q", r.Forecast, r.Cure)
		}
	})
}

// TestCutOfLossyLine: a cut is told as a cut, although its paths have a steady incident.
func TestCutOfLossyLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}

	for _, x := range []struct {
		node, others string
		loss         float64
	}{
		{"b1", "a1 a2", 0.005},
		{"a2", "a1 b1", 0.005},
		{"b1", "a1 a2", 0.04}, // This line has paged already.
	} {
		lossy := slowfault.Line{Kind: slowfault.Steady, Cluster: cluster, Links: 1, Loss: x.loss, Distance: oneWay}

		t.Run(fmt.Sprint(x.node, "/", x.loss), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				(&lineWorld{world: w}).SetLine(lossy)
				w.pass(125 * time.Second)
				if open := w.Report(1).Incidents; len(open) != 1 || !open[0].Steady {
					w.t.Fatalf("no steady incident:\n%s", timelines(w.Report(1)))
				}

				w.cut(x.others, x.node, 0, true)
				w.expectMessage(3*time.Second, x.node+" lost contact with")
				w.expectMessage(10*time.Second, x.node+" has no quorum")
				w.cut(x.others, x.node, 0, false)
				w.expectMessage(100*time.Second, "[over]")
			})
		})
	}
}

// expectMessage lets some time pass, in which a message with these words must be sent.
func (w *world) expectMessage(within time.Duration, words string) {
	before := len(w.Messages())
	w.pass(within)

	says := func(m scenario.Message) bool { return strings.Contains(m.Text, words) }
	if sent := w.Messages()[before:]; !slices.ContainsFunc(sent, says) {
		w.t.Errorf("no message says %q within %v: %v\n%s", words, within, sent, timelines(w.Report(1)))
	}
}

// playLine plays a line, reports its violations, and passes its result on.
func playLine(t *testing.T, line slowfault.Line, truthFor time.Duration, done func(*slowfault.Result)) {
	healthy := func(d direction) simnet.Link { return simnet.Link{Delay: line.Usual(d.from, d.to)} }

	inLineWorld(t, line.Cluster, healthy, func(w *lineWorld) {
		r := slowfault.Play(w, line, truthFor)
		if after := tier.Pick(0, 0, 3*time.Minute); after > 0 && len(r.Cure) > 0 {
			r.Linger(w, after)
		}

		t.Log(r)
		for _, v := range r.Violations {
			t.Errorf("%s: %s", v.Rule, v.Detail)
		}
		if t.Failed() {
			for _, n := range line.Cluster.Nodes() {
				t.Logf("%s:\n%s", n.Name, timelines(w.Report(n.ID)))
			}
		}
		done(r)
	})
}

// inLineWorld is inWorldWith for a cluster whose corosync.conf can be reloaded.
func inLineWorld(t *testing.T, cluster scenario.Cluster, healthy func(direction) simnet.Link, body func(*lineWorld)) {
	w := &lineWorld{daemons: map[uint32]*reloadedDaemon{}}
	prepare := func(n *node) {
		d := &reloadedDaemon{}
		d.Store(n.config.Daemon.(*sim.Daemon))
		w.daemons[n.id], n.config.Daemon = d, d
	}

	inWorldWith(t, cluster, healthy, prepare, func(world *world) {
		w.world = world
		var stop context.CancelFunc
		w.ctx, stop = context.WithCancel(w.t.Context())
		defer w.drivers.Wait()
		defer stop()

		body(w)
	})
}

// lineWorld is a simulated cluster in which lines are played.
type lineWorld struct {
	*world
	daemons map[uint32]*reloadedDaemon
	ctx     context.Context
	drivers sync.WaitGroup
}

func (w *lineWorld) SetLine(l slowfault.Line) {
	start := time.Now()

	w.setWeather(func(d direction) simnet.Link {
		usual := l.Usual(d.from, d.to)
		if !l.Has(d.from, d.to, d.link) {
			return simnet.Link{Delay: usual}
		}

		s := l.At(time.Since(start))
		if l.AtSender {
			return simnet.Link{Delay: usual, Queue: s.Delay, Overflow: s.Loss}
		}
		return simnet.Link{Delay: usual + s.Delay, Loss: s.Loss}
	})
}

func (w *lineWorld) Conf() string { return w.layout.Conf() }

func (w *lineWorld) Libknet() string { return "" }

func (w *lineWorld) Ring() uint64 { return w.daemons[1].Status().RingID.Seq }

// Reload replaces the simulated daemons, which cannot change their timers while they run.
func (w *lineWorld) Reload(text string) {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		w.t.Fatal(err)
	}

	random := rand.New(rand.NewPCG(7, 8))
	simulated, err := sim.New(sim.Config{
		Software: "3.1.10-pve3", Corosync: conf, Start: time.Now(), Traffic: time.Second,
		Path: func(from, to uint32, link int, _ time.Time) (time.Duration, bool) {
			l := w.link(direction{from, to, link})
			return l.Queue + l.Delay, random.Float64() >= l.Loss+l.Overflow
		},
	})
	if err != nil {
		w.t.Fatal(err)
	}

	driver := sim.NewDriver(simulated, 0)
	w.drivers.Go(func() { _ = driver.Run(w.ctx) })
	for id, d := range w.daemons {
		d.Store(driver.Daemon(id))
		w.node(id).setConf(text, nil)
	}
}

// reloadedDaemon is the present daemon of a node.
type reloadedDaemon struct{ atomic.Pointer[sim.Daemon] }

func (d *reloadedDaemon) Run(ctx context.Context) error { return d.Load().Run(ctx) }
func (d *reloadedDaemon) Status() corosync.Status       { return d.Load().Status() }
func (d *reloadedDaemon) Changed() <-chan struct{}      { return d.Load().Changed() }
func (d *reloadedDaemon) Hurry()                        {}
