package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// A smallBuffer holds the packets of b1 only briefly, and drops some.
type smallBuffer struct {
	wait   time.Duration
	drops  float64
	atPort bool
	task   bool // The agent of b1 knows the migration that fills it.
}

// TestSmallBuffer: traffic fills a small buffer on the only link. The first message names the place, a true figure and the
// traffic. Only a page may follow, and then the end.
func TestSmallBuffer(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const lasts = 3 * time.Minute

	for _, seed := range tier.Series(t, 0, 1, 24) {
		rng := rand.New(rand.NewPCG(seed, 37))
		b := smallBuffer{
			wait: time.Duration(25+rng.IntN(110)) * time.Millisecond, drops: 0.006 * math.Pow(12, rng.Float64()),
			atPort: seed%3 == 1, task: seed%3 == 2,
		}
		if b.atPort && seed%2 == 0 { // It is a fast port.
			b.wait /= 6
		}
		if !b.atPort && !b.task { // Lighter loss gets its message only after this course has ended.
			b.drops += 0.015
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, b.prepare, func(w *world) {
				w.setWeather(weatherOf(time.Now(), b.fullFor(lasts)))
				during, after := w.listen(lasts), w.listen(130*time.Second)
				w.t.Logf("%+v\n%v\nthen\n%v", b, during, after)

				if n := len(during.subjects); n == 0 || n > 1+min(during.pages, 1) || len(during.changes) != 1 {
					w.t.Fatalf("want one message, at most one more page, and a steady state\n%s", timelines(w.Report(1)))
				}
				if first := w.Messages()[0].Text; !b.describedBy(first) {
					w.t.Errorf("the first message is wrong: %s", first)
				}
				if len(after.subjects) != 1 || strings.Contains(after.String(), "tolerates") || w.Report(1).Standing.State != checker.Safe {
					w.t.Errorf("want one message about the end, and a safe cluster\n%s", timelines(w.Report(1)))
				}
			})
		})
	}
}

func (b smallBuffer) prepare(n *node) {
	if b.task && n.id == 3 {
		migration := proxmox.Task{Node: "b1", Load: proxmox.Migration, Object: "104", Start: time.Now(), Running: proxmox.Yes}
		n.config.Proxmox = fixedProxmox{proxmox.Snapshot{View: "b1", Tasks: []proxmox.Task{migration}}}
	}
}

// fullFor returns the fault. Its wait rises and falls by a quarter, like a sawtooth.
func (b smallBuffer) fullFor(lasts time.Duration) timedFault {
	const tooth = 1700 * time.Millisecond

	return timedFault{
		until: lasts,
		has:   func(d direction) bool { return d.from == 3 },
		impair: func(since time.Duration, link *simnet.Link) {
			wait := 3*b.wait/4 + since%tooth*b.wait/(4*tooth)
			if b.atPort {
				link.Queue, link.Overflow = wait, b.drops
			} else {
				link.Delay, link.Loss = link.Delay+wait, b.drops
			}
		},
	}
}

var waitInText = regexp.MustCompile(`packets wait ([\d.]+) ms`)

func (b smallBuffer) describedBy(message string) bool {
	words := `line between sites a and b delays and loses.*knet_ping_interval.*stop or limit`
	if b.atPort {
		words = `b1's port is full.*stop or limit`
	} else if b.task {
		words = `line between sites a and b is full.*stop or limit the migration`
	}

	figure := waitInText.FindStringSubmatch(message)
	if figure == nil || !regexp.MustCompile("(?si)"+words).MatchString(message) {
		return false
	}

	said, _ := strconv.ParseFloat(figure[1], 64)
	truth := 1000 * b.wait.Seconds()

	return said <= 1.5*truth && truth <= 1.5*said
}

// TestFewDropsOfSmallBuffer: a backup on the line drops so few packets that its message comes after the survey. That message
// must still name the traffic, and the closing one must not claim a cure.
func TestFewDropsOfSmallBuffer(t *testing.T) {
	tier.Nightly(t)

	const lasts = 12 * time.Minute

	for _, seed := range tier.Series(t, 0, 0, 12) {
		rng := rand.New(rand.NewPCG(seed, 39))
		b := smallBuffer{wait: time.Duration(30+rng.IntN(60)) * time.Millisecond, drops: 0.01 + 0.005*rng.Float64()}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, b.prepare, func(w *world) {
				w.pass(time.Duration(rng.Int64N(int64(time.Minute)))) // All seeds would otherwise lose the same packets first.
				w.setWeather(weatherOf(time.Now(), b.fullFor(lasts)))
				during, after := w.listen(lasts), w.listen(4*time.Minute)
				w.t.Logf("%+v\n%v\nthen\n%v", b, during, after)

				if sent := w.Messages(); len(sent) == 0 || !namesTraffic.MatchString(sent[0].Text) {
					w.t.Errorf("want a first message with the line, the traffic and the wait: %v", sent)
				}
				if len(during.subjects) > 2 || len(after.subjects) > 1 || strings.Contains(after.String(), "tolerates") {
					w.t.Errorf("want at most two messages, and an end without a cure\n%s", timelines(w.Report(1)))
				}
			})
		})
	}
}

var namesTraffic = regexp.MustCompile(`(?si)line between sites a and b.*stop or limit.*wait (of )?\d+ ms`)

// TestSawtoothQueue: TCP fills a queue, halves its rate, and fills it again. The peaks must not pass for harmless jitter.
func TestSawtoothQueue(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 16) {
		rng := rand.New(rand.NewPCG(seed, 38))
		cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1 + rng.IntN(2)}
		peak, tooth := time.Duration(185+rng.IntN(60))*time.Millisecond, time.Duration(4000+rng.IntN(8000))*time.Millisecond

		transfer := timedFault{
			until: 3 * time.Minute,
			has:   func(d direction) bool { return d.from == 3 && d.link == 0 },
			impair: func(since time.Duration, link *simnet.Link) {
				link.Delay += (peak + since%tooth*peak/tooth) / 2
			},
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), transfer))
				during, after := w.listen(transfer.until), w.listen(80*time.Second)
				w.t.Logf("%d links, %v every %v\n%v\nthen\n%v", cluster.Links, peak, tooth, during, after)

				if len(during.subjects) != 1 || len(during.changes) != 1 {
					w.t.Error("want one message, and a steady state")
				}
				if len(after.subjects) != 1 || !strings.Contains(after.subjects[0], "was full") {
					w.t.Error("want one message about the end of the queue")
				}
			})
		})
	}
}
