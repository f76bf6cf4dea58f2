package scorecard

import (
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// jitterCase returns a case with a line of 8 ms, whose paths from node 3 to some others jitter. The added delay of each
// direction has a Pareto tail and the given mean, and is drawn anew every 200 ms.
func jitterCase(cluster scenario.Cluster, across []uint32, lasts time.Duration, mean func(at time.Duration) time.Duration) Case {
	const step, longest = 200 * time.Millisecond, 30

	script := func(l *simnet.Link, from, to uint32, _ int, now time.Duration) {
		if from == 3 && slices.Contains(across, to) || to == 3 && slices.Contains(across, from) {
			draw := rand.New(rand.NewPCG(uint64(now/step), uint64(from))).Float64()
			l.Delay += fault.Scaled(mean(now), min(math.Pow(1-draw, -0.5)-1, longest))
		}
	}

	return Case{Name: "unusual", Seed: 1, Kind: Jitter, Cluster: cluster, Distance: 4 * time.Millisecond, Script: script, ScriptEnds: lasts}
}

// neverCalm plays a case up to a time, and fails if an agent shows Safe or Recovering.
func neverCalm(p *recorder, until func(time.Duration), end time.Duration) {
	for p.Now() < end {
		until(p.Now() + tick)

		for _, n := range p.Nodes {
			if s := n.Agent().Report().Standing; s.State == checker.Safe || s.State == checker.Recovering {
				p.t.Errorf("after %v %s is %v: %v", p.Now(), n.Name, s.State, s.Headline)
				return
			}
		}
	}
}

// firstMessage plays a case until somebody is told, and at most up to a time.
func firstMessage(p *recorder, until func(time.Duration), latest time.Duration) Message {
	for len(p.sent()) == 0 {
		if until(p.Now() + time.Second); p.Now() > latest {
			p.t.Fatalf("nobody was told within %v", latest)
		}
	}

	return p.sent()[0]
}

// TestLinesThatGetWorse plays courses that were measured beside real Corosync. Each is told early, and never reads as ended.
func TestLinesThatGetWorse(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s, ms = time.Second, time.Millisecond

	jitter := func(begin time.Duration, speed float64, lasts time.Duration) Case {
		return jitterCase(threeNodes(1), []uint32{1, 2}, lasts, func(at time.Duration) time.Duration {
			return fault.Scaled(13*ms, math.Pow(speed*max(at-begin, 0).Seconds()/160, 1.3))
		})
	}
	loss := Case{Name: "loss", Seed: 1, Kind: UnevenLoss, Cluster: threeNodes(1), Distance: 4 * ms, ScriptEnds: 480 * s}
	loss.Script = func(l *simnet.Link, from, to uint32, _ int, now time.Duration) {
		if from == 3 || to == 3 {
			l.Loss = 0.02*max(now-20*s, 0).Seconds()/240 + 0.08*max(now-260*s, 0).Seconds()/220
		}
	}

	// Gaps grow until they split the cluster.
	gaps := Case{Name: "gaps", Seed: 1, Kind: Gaps, Cluster: threeNodes(1), Distance: 4 * ms, ScriptEnds: 400 * s}
	for k, length := range []time.Duration{500 * ms, 900 * ms, 2600 * ms, 2700 * ms, 2800 * ms, 5 * s} {
		from := time.Duration(k+1) * 30 * s
		gaps.Faults = append(gaps.Faults, fault.Fault{What: fault.Silent, Nodes: []uint32{3}, Link: fault.AllLinks, From: from, Until: from + length})
	}

	for name, c := range map[string]struct {
		Case
		toldBy time.Duration
		says   string
	}{
		"jitter grows slowly": {jitter(60*s, 1, 900*s), 259 * s, `is getting worse: round-trip time .* to .*, usually 8.* ms`},
		"jitter grows":        {jitter(60*s, 6, 260*s), 180 * s, `round[ -]trip`},
		"gaps grow":           {gaps, 160 * s, `was interrupted for|has interruptions`},
		"loss grows":          {loss, 150 * s, `loses`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			direct(t, c.Case, func(p *recorder, until func(time.Duration)) {
				if m := firstMessage(p, until, c.toldBy); m.Key != "3" || !regexp.MustCompile(c.says).MatchString(m.Subject) {
					p.t.Errorf("the first message is %q about %s", m.Subject, m.Key)
				}
				neverCalm(p, until, c.ScriptEnds)

				ends := func(m Message) bool { return !m.firing() && m.Key == "3" }
				opens := func(m Message) bool { return m.Reason == "new" && m.Key == "3" }
				if sent := p.sent(); slices.ContainsFunc(sent, ends) || slices.ContainsFunc(sent[1:], opens) {
					p.t.Error("the line has more than one alert")
				}
			})
		})
	}
}

// TestYoungLossIsNotRecovering: the first estimates of a loss that grows come and go. No node takes that for its end.
func TestYoungLossIsNotRecovering(t *testing.T) {
	c := Case{Name: "young loss", Seed: 8, Kind: UnevenLoss, Cluster: scenario.Cluster{Sites: []int{1, 1, 1}, Links: 1}, Distance: 700 * time.Microsecond}
	c.Faults = []fault.Fault{{What: fault.Loses, Nodes: []uint32{3}, Link: fault.AllLinks, From: 17 * time.Second, Until: 257 * time.Second, Loss: 0.0466, Shape: fault.Grows}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		for until(10 * time.Second); p.Now() < 100*time.Second; until(p.Now() + tick) {
			for _, n := range p.Nodes {
				if s := n.Agent().Report().Standing; s.State == checker.Recovering {
					p.t.Fatalf("after %v %s is recovering: %v", p.Now(), n.Name, s.Headline)
				}
			}
		}
	})
}

// TestUnusualLine: the line between two of three sites begins to jitter, and stays so. All nodes have one incident, also
// the one whose paths do not cross it, and also after a restart of all agents.
func TestUnusualLine(t *testing.T) { playUnusualLine(t, false) }

// TestUnusualLineBecomesSteady: that line then leaves the cluster Safe and yellow, and sends only its end.
func TestUnusualLineBecomesSteady(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	playUnusualLine(t, true)
}

func playUnusualLine(t *testing.T, toItsEnd bool) {
	const begin, restart, steady, end = 70 * time.Second, 4 * time.Minute, 14 * time.Minute, 15 * time.Minute

	c := jitterCase(scenario.Cluster{Sites: []int{1, 1, 1}, Links: 1}, []uint32{2}, end, func(at time.Duration) time.Duration {
		if at < begin || at > end {
			return 0
		}
		return 10 * time.Millisecond
	})
	c.Busy = true
	c.Faults = []fault.Fault{{What: fault.AgentOff, Nodes: []uint32{1, 2, 3}, From: restart, Until: restart + 3*time.Second}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		expectIncident := func(state checker.Safety, says string) {
			for _, n := range p.Nodes {
				r := n.Agent().Report()
				if len(r.Incidents) != 1 || r.Incidents[0].Key != "3" || r.Standing.State != state || r.Severity != checker.Warning || !strings.Contains(statusOf(t, r), says) {
					p.t.Errorf("after %v %s has %d incidents, and says %s", p.Now(), n.Name, len(r.Incidents), statusOf(t, r))
				}
			}
		}

		firstMessage(p, until, begin+2*time.Minute)
		expectIncident(checker.AtRisk, "has high jitter: round-trip time")
		if until(restart + 15*time.Second); t.Failed() {
			return
		}
		expectIncident(checker.AtRisk, "usually 8")
		if !toItsEnd {
			return
		}

		until(steady)
		expectIncident(checker.Safe, "is stable")

		until(end + 3*time.Minute)
		if sent := p.sent(); len(sent) != 2 || sent[1].firing() || !strings.Contains(sent[1].Subject, "had high jitter") {
			p.t.Errorf("%d messages, want a warning and its end", len(sent))
		}
	})
}

// TestBusyHostIsNoUnusualLine: a host that stands still for a quarter of the time leaves its line as usual.
func TestBusyHostIsNoUnusualLine(t *testing.T) {
	tier.Long(t)

	const begin, end = 70 * time.Second, 5 * time.Minute

	c := Case{Name: "busy host", Seed: 1, Kind: Overloaded, Cluster: threeNodes(1), Distance: 4 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.HostStalls, Nodes: []uint32{3}, From: begin, Until: end, Every: 1200 * time.Millisecond, For: 300 * time.Millisecond},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		until(end)

		for _, n := range p.Nodes {
			if slices.ContainsFunc(n.Agent().Report().Paths, func(x checker.Path) bool { return x.Rise.Raised }) {
				p.t.Errorf("%s has a raised path: %s", n.Name, statusOf(t, n.Agent().Report()))
			}
		}
	})
}

// TestLossNearTheLimit: the agent does not say "Corosync tolerates" about a line that may cost a token a week.
func TestLossNearTheLimit(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	c := Case{Name: "near the limit", Seed: 3, Cluster: threeNodes(1), ScriptEnds: 2 * time.Minute}
	c.Script = func(l *simnet.Link, from, to uint32, _ int, now time.Duration) {
		if now > 20*time.Second && (from == 3 || to == 3) {
			l.Loss, l.Delay = 0.005, l.Delay+25*time.Millisecond
		}
	}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		near := 0
		for p.Now() < c.ScriptEnds {
			until(p.Now() + time.Second)

			for _, i := range p.Node(1).Agent().Report().Noted {
				if !i.Tolerated || i.Line.Tolerated() {
					continue
				}
				if near++; strings.Contains(i.Title.String(), "tolerates") {
					p.t.Fatalf("%s, at a token loss %s", i.Title, i.Line.TokenLoss.Text())
				}
			}
		}
		if near == 0 {
			p.t.Error("the line never was near the limit")
		}
	})
}
