package agent_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// badLineWorld is two sites of two nodes with a QDevice and a simulated HA.
type badLineWorld struct{ *world }

func inBadLineWorld(t *testing.T, links int, armed []uint32, body func(badLineWorld)) {
	tier.NoRace(t)

	layout := scenario.Cluster{Sites: []int{2, 2}, Links: links, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	c := scenario.HAScenario{Cluster: layout, Armed: armed}
	if len(armed) > 0 {
		c.Manager = armed[0]
	}

	inHAWorld(t, c, interval, func(w *world, _ *pvesim.Cluster) {
		world := badLineWorld{w}
		world.lines(15 * time.Second)
		body(world)

		for _, m := range w.Messages() {
			t.Logf("%s from %d: %s", m.At.Format(time.TimeOnly), m.From, m.Text)
		}
	})
}

// lines lets some time pass in which the links between the sites are like these. The others are sound.
func (w badLineWorld) lines(lasts time.Duration, links ...simnet.Link) {
	w.setWeather(func(d direction) simnet.Link {
		var link simnet.Link
		if d.link < len(links) && d.from <= 2 != (d.to <= 2) {
			link = links[d.link]
		}
		link.Delay = oneWay

		return link
	})
	w.idle(lasts)
}

// idle lets some time pass, in which the links stay as they are. HA's writes take no time, so that no node is fenced by chance.
func (w badLineWorld) idle(lasts time.Duration) {
	for end := time.Now().Add(lasts); time.Now().Before(end); w.Sleep(250 * time.Millisecond) {
		w.Proxmox.Step(time.Now(), func(node uint32) pvesim.Ring { return w.Daemon(node).Ring(false) })
	}
}

// everyNodeHas checks the state of all nodes, and a part of their headlines.
func (w badLineWorld) everyNodeHas(state checker.Safety, words string) {
	w.t.Helper()

	for node := uint32(1); node <= 4; node++ {
		s := w.Report(node).Standing
		if text := s.Headline.String() + "; " + s.Detail.String(); s.State != state || !strings.Contains(text, words) {
			w.t.Errorf("node %d is %v: %s\nwant %v: %s", node, s.State, text, state, words)
		}
	}
}

// sent returns the first message that has some words, or nil.
func (w badLineWorld) sent(words string) *scenario.Message {
	all := w.Messages()
	if k := slices.IndexFunc(all, func(m scenario.Message) bool { return strings.Contains(m.Text, words) }); k >= 0 {
		return &all[k]
	}

	return nil
}

var allFour = []uint32{1, 2, 3, 4}

func jittery(loss float64) simnet.Link {
	return simnet.Link{Jitter: 140 * time.Millisecond, Loss: loss}
}

// TestSpareDiesBesideBadLine plays what has fenced all nodes of a real cluster: link 0 gets worse, and then link 1 fails.
func TestSpareDiesBesideBadLine(t *testing.T) {
	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		w.lines(10*time.Second, jittery(0))
		w.lines(30*time.Second, jittery(0.02))
		w.everyNodeHas(checker.AtRisk, "if link 1 fails, all nodes will keep quorum")

		w.lines(30*time.Second, jittery(0.06))
		w.lines(25*time.Second, jittery(0.12))

		const foreseen = "if link 1 fails, all four nodes may be fenced"
		w.everyNodeHas(checker.AtRisk, foreseen)
		if m := w.sent(format.Capital(foreseen)); m == nil || m.Critical || !strings.Contains(m.Text, "disarm HA while the other link works") {
			t.Errorf("the warning is %+v", m)
		}
		if a, text := w.ask(1, preflight.Question{Link: "1"}); a.Verdict != preflight.No || !strings.Contains(text, "may be fenced") {
			t.Errorf("preflight link 1: %s", text)
		}

		const paged = "all four nodes may be fenced: link 1 is down, and link 0 between sites a and b is too unreliable for HA"
		w.lines(6*time.Second, jittery(0.12), simnet.Link{Down: true})
		w.everyNodeHas(checker.NotSafe, paged)
		if m := w.sent("All four nodes may be fenced\nLink 1 is down, and link 0 between sites a and b is too unreliable for HA."); m == nil || !m.Critical || !strings.Contains(m.Text, "Immediately repair link 1") || strings.Contains(m.Text, "cmapctl") {
			t.Errorf("the page is %+v", m)
		}

		w.lines(20 * time.Second)
		if s := w.Report(1).Standing; s.State == checker.NotSafe || s.Instruction.Action == incident.ActionRelieveRing {
			t.Errorf("after the repair: %s; %s", s.Headline, s.Advice)
		}
	})
}

func TestBadSpare(t *testing.T) {
	tier.Nightly(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		const foreseen = "if link 0 fails, all four nodes may be fenced"

		w.lines(50*time.Second, simnet.Link{}, simnet.Link{Loss: 0.12})
		w.everyNodeHas(checker.AtRisk, foreseen)
		if m := w.sent("If link 0 fails, all four nodes may be fenced"); m == nil || m.Critical {
			t.Errorf("the warning is %+v", m)
		}
	})
}

func TestBadOnlyLink(t *testing.T) {
	tier.Nightly(t)

	for name, tt := range map[string]struct {
		armed []uint32
		loss  float64
		lasts time.Duration
		pages bool
	}{
		"too bad":    {allFour, 0.12, 16 * time.Second, true},
		"borne":      {allFour, 0.02, time.Minute, false},
		"without HA": {nil, 0.12, 30 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBadLineWorld(t, 1, tt.armed, func(w badLineWorld) {
				w.lines(tt.lasts, jittery(tt.loss))
				if m := w.sent("may be fenced"); m != nil != tt.pages || tt.pages && !m.Critical {
					t.Errorf("the page is %+v", m)
				}
			})
		})
	}
}

// Loss beside some jitter has either cause by chance. After the repair its incident must still tell of the loss, and must not take
// the runs of lost packets for delays.
func TestRepairedLossStaysLoss(t *testing.T) {
	tier.Nightly(t)

	for _, jitter := range []time.Duration{70, 85} {
		t.Run(fmt.Sprint(jitter*time.Millisecond), func(t *testing.T) {
			inBadLineWorld(t, 2, nil, func(w badLineWorld) {
				bad := simnet.Link{Loss: 0.12, Jitter: jitter * time.Millisecond}
				w.lines(50*time.Second, bad)
				w.lines(30*time.Second, bad, simnet.Link{Loss: 1})
				w.lines(15 * time.Second)

				for node := uint32(1); node <= 4; node++ {
					for _, i := range w.Report(node).Incidents {
						if text := i.Fault.Text.String(); i.Place.Link == 0 && strings.Contains(text, "packets by up to") {
							t.Errorf("node %d says %q", node, text)
						}
					}
				}

				w.lines(2 * time.Minute)
				tellsLoss := func(i checker.Incident) bool { return strings.Contains(i.Fault.Past.String(), "% of its packets") }
				if r := w.Report(1); !slices.ContainsFunc(slices.Concat(r.Incidents, r.Past), tellsLoss) {
					t.Error("no incident has the figure of the loss")
				}
			})
		})
	}
}
