package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

var dead = simnet.Link{Down: true}

// starve stops all agents for a part of each period of the next minutes, as a busy machine does.
func (w *world) starve(stopped, every time.Duration) {
	now := w.Player.Now()
	w.Plan(fault.Timeline(0, fault.Fault{
		What: fault.AgentStalls, Nodes: allFour, From: now + every - stopped, Until: now + 5*time.Minute, Every: every, For: stopped,
	})...)
}

// sentSince returns the messages from a time on.
func (w *world) sentSince(at time.Time) []scenario.Message {
	return slices.DeleteFunc(w.Messages(), func(m scenario.Message) bool { return m.At.Before(at) })
}

// A starvedCut cuts the sites apart, and brings the last link back, while the agents are short of CPU.
type starvedCut struct {
	links          int
	lasts          time.Duration
	stopped, every time.Duration
}

// TestRepairRaisesNoAlarm: a link that is down, or was, is not too bad for HA.
func TestRepairRaisesNoAlarm(t *testing.T) {
	const ms = time.Millisecond

	known := []starvedCut{
		{1, 25 * time.Second, 200 * ms, time.Second}, {2, 20 * time.Second, 100 * ms, 500 * ms}, {1, 6 * time.Second, 208 * ms, 1388 * ms},
		{1, 5 * time.Second, 93280 * time.Microsecond, 583 * ms},
	}
	cuts := tier.Pick(t, known[:1], known, known)
	for _, seed := range tier.Series(t, 0, 0, 20) {
		r := rand.New(rand.NewPCG(seed, 1))
		every := time.Duration(400+r.IntN(1600)) * ms
		cuts = append(cuts, starvedCut{1 + r.IntN(2), time.Duration(5+r.IntN(25)) * time.Second, every * time.Duration(10+r.IntN(20)) / 100, every})
	}

	for _, c := range cuts {
		t.Run(fmt.Sprint(c.links, " links for ", c.lasts, ", stopped for ", c.stopped, " of ", c.every), func(t *testing.T) {
			inBadLineWorld(t, c.links, allFour, func(w badLineWorld) {
				w.starve(c.stopped, c.every)

				after := slices.Repeat([]simnet.Link{dead}, c.links-1)
				w.lines(15*time.Second, after...)
				w.lines(c.lasts, dead, dead)

				repaired := time.Now()
				w.lines(30*time.Second, after...)

				for _, m := range w.sentSince(repaired.Add(2 * time.Second)) {
					if m.Critical && !m.Clear {
						t.Errorf("%v after the repair: %s", m.At.Sub(repaired), m.Text)
					}
				}
				for _, node := range allFour {
					r := w.Report(node)
					if k := slices.IndexFunc(r.Incidents, func(i checker.Incident) bool { return i.Kind == incident.KindHALink }); k >= 0 {
						t.Errorf("node %d: %s", node, r.Incidents[k].Title)
					}
				}
			})
		})
	}
}

// TestNoAllClearOnBadLastLink: the last link suddenly loses much, and goes on doing so.
func TestNoAllClearOnBadLastLink(t *testing.T) {
	tier.Nightly(t)

	for _, loss := range []float64{0.15, 0.2, 0.23, 0.25, 0.27, 0.3, 0.35, 0.4} {
		t.Run(fmt.Sprint(loss), func(t *testing.T) {
			inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
				w.lines(20*time.Second, simnet.Link{}, dead)

				w.setWeather(func(d direction) simnet.Link {
					link := simnet.Link{Delay: oneWay, Down: d.link == 1 && d.from <= 2 != (d.to <= 2)}
					if d.link == 0 && d.from <= 2 && d.to > 2 {
						link.Loss = loss
					}
					return link
				})
				w.idle(35 * time.Second)

				for _, m := range w.Messages() {
					if m.Clear || strings.Contains(m.Text, "did not split") {
						t.Errorf("good news: %s", m.Text)
					}
				}
				if w.sent("may be fenced") == nil {
					t.Error("no message has announced the fence")
				}
			})
		})
	}
}

// TestEndOfLastLinkIsTold: the spare returns beside a link that stays bad.
func TestEndOfLastLinkIsTold(t *testing.T) {
	tier.Nightly(t)

	for _, lasts := range []time.Duration{5 * time.Second, 16 * time.Second, 35 * time.Second} {
		t.Run(lasts.String(), func(t *testing.T) {
			inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
				w.lines(40*time.Second, jittery(0.1))
				w.lines(lasts, jittery(0.1), dead)

				back := time.Now()
				w.lines(40*time.Second, jittery(0.1))

				sent := w.sentSince(back.Add(3 * time.Second))
				if len(sent) != 1 || !sent[0].Clear || sent[0].At.Sub(back) > 25*time.Second {
					t.Fatalf("link 1 is back at %v, and the messages are %v", back, sent)
				}
				if text := sent[0].Text; !strings.Contains(text, "[better]") || !strings.Contains(text, "on link 0") || strings.Contains(text, "cmapctl") {
					t.Errorf("the all-clear is %s", text)
				}
			})
		})
	}
}
