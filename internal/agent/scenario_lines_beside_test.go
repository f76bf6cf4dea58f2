package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestNodeFailsDuringSlowFault: a node is cut off while the line has a queue or new loss. As on a clean line, each side must
// page twice about that node, and one message must announce its return.
func TestNodeFailsDuringSlowFault(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 24) {
		rng := rand.New(rand.NewPCG(seed, 27))

		bad := simnet.Link{Delay: oneWay, Loss: 0.01 + 0.04*rng.Float64()}
		if seed%2 == 0 {
			bad = simnet.Link{Delay: time.Duration(100+rng.IntN(350)) * time.Millisecond}
		}

		before := time.Duration(28+rng.IntN(30)) * time.Second
		failing := 1 + rng.Uint32N(4)
		name := nodeNames[failing]

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, twoAndTwo, func(*node) {}, func(w *world) {
				badLine := onLine(func() simnet.Link { return bad })
				w.setWeather(badLine)
				w.t.Logf("%v, %.1f %% loss; %s fails after %v\n%v", bad.Delay, 100*bad.Loss, name, before, w.listen(before))

				w.pullCable(failing, badLine, bad.Delay)
				during := w.listen(25 * time.Second)

				offTopic := func(s string) bool { return !strings.Contains(s, ": "+name+" ") }
				if during.pages < 2 || during.pages > 4 || during.first > 4*time.Second || slices.ContainsFunc(during.subjects, offTopic) {
					w.t.Errorf("want up to four prompt pages about %s:\n%v", name, during)
				}

				for _, m := range w.Messages()[during.earlier:] {
					if !strings.Contains(m.Text, "epair the network of "+name) {
						w.t.Errorf("a page asks for another repair: %.300q", m.Text)
					}
				}

				w.setWeather(badLine)
				after := w.listen(45 * time.Second)

				if len(after.subjects) != 1 || !strings.Contains(after.subjects[0], "whole again") {
					w.t.Errorf("want one message that %s is back:\n%v", name, after)
				}
			})
		})
	}
}

// pullCable cuts a node off. The network decides about a packet when it is sent, so the packets that would arrive after the cut
// must be dropped earlier.
func (w *world) pullCable(node uint32, weather func(direction) simnet.Link, longestDelay time.Duration) {
	dropping := func(drops func(direction) bool) func(direction) simnet.Link {
		return func(d direction) simnet.Link {
			if drops(d) {
				return simnet.Link{Loss: 1}
			}
			return weather(d)
		}
	}

	w.setWeather(dropping(func(d direction) bool { return d.to == node && weather(d).Delay == longestDelay }))
	w.pass(longestDelay)
	w.setWeather(dropping(func(d direction) bool { return d.touches(node) }))
}

// TestSlowFaultWhileNodeIsDown: a node has failed, and waits for its repair. A slow fault of the line must still get one message
// with its cure, and no message may take it for news about that node.
func TestSlowFaultWhileNodeIsDown(t *testing.T) {
	tier.Nightly(t)

	kinds := []struct {
		random func(*rand.Rand) timedFault
		cure   string // It is empty if the fault needs no message.
	}{{randomQueue, "stop or limit"}, {randomLoss, "knet_ping_interval"}, {randomGaps, ""}}

	for _, seed := range tier.Series(t, 0, 0, 18) {
		rng := rand.New(rand.NewPCG(seed, 31))
		kind, down := kinds[seed%3], 1+rng.Uint32N(4)

		dead := cleanCut(rng)
		dead.until, dead.has = time.Hour, func(d direction) bool { return d.touches(down) }

		slow := kind.random(rng)
		slow.from = time.Duration(45+rng.IntN(45)) * time.Second
		slow.until, slow.has = slow.from+150*time.Second, func(d direction) bool { return (d.from > 2) != (d.to > 2) }

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, twoAndTwo, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), dead, slow))
				w.pass(slow.from)

				during, after := w.listen(slow.until-slow.from), w.listen(100*time.Second)
				w.t.Logf("%s is down; %v\n%v\nthen\n%v", nodeNames[down], slow, during, after)

				hasCure := len(during.subjects) > 0 && strings.Contains(w.Messages()[during.earlier].Text, kind.cure)
				if len(during.subjects) > 1 || len(after.subjects) > 1 || kind.cure != "" && !hasCure {
					w.t.Errorf("want one message with %q, and at most its end\n%s", kind.cure, timelines(w.Report(1+down%4)))
				}

				elsewhere := func(s string) bool { return !strings.Contains(s, "the line between sites a and b") }
				if slices.ContainsFunc(slices.Concat(during.subjects, after.subjects), elsewhere) {
					w.t.Error("a subject does not name the line")
				}
			})
		})
	}
}
