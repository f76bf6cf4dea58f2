package scorecard

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// expectState plays a case up to a time, and fails if a running agent shows another state on the way.
func expectState(p *recorder, until func(time.Duration), want checker.Safety, end time.Duration) {
	for p.Now() < end {
		until(p.Now() + time.Second)

		for _, n := range p.Nodes {
			if n.Agent() == nil {
				continue
			}
			if s := n.Agent().Report().Standing; s.State != want {
				p.t.Errorf("after %v %s is %v, want %v: %v", p.Now(), n.Name, s.State, want, s.Headline)
				return
			}
		}
	}
}

// TestFaultsThatLast: a fault does not become the normal state, although it outlasts the hour that the agents remember.
func TestFaultsThatLast(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const begin, toldBy, end = 15 * time.Second, 5 * time.Minute, 75 * time.Minute

	for kind, f := range map[Kind]fault.Fault{
		SteadyLoss: {What: fault.Loses, Loss: 0.01},
		Queue:      {What: fault.Queues, Wait: 250 * time.Millisecond, Shape: fault.Sawtooth},
	} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()

			f.Nodes, f.Link, f.From, f.Until = []uint32{3}, fault.AllLinks, begin, end
			c := Case{Name: "lasting", Seed: 1, Kind: kind, Cluster: threeNodes(1), Distance: 2 * time.Millisecond, Faults: []fault.Fault{f}}

			direct(t, c, func(p *recorder, until func(time.Duration)) {
				until(toldBy)
				expectState(p, until, checker.AtRisk, end-time.Second)

				if sent := p.sent(); len(sent) > 2 || !slices.Equal(open(sent), []string{"3"}) {
					p.t.Errorf("%d messages leave the alerts %q open, want at most two about b1", len(sent), open(sent))
				}
			})
		})
	}
}

// TestQueueThatGrowsForHours: a wait that grows by 3 ms a minute does not come to count as distance.
func TestQueueThatGrowsForHours(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const full, end = time.Hour, 2 * time.Hour

	c := Case{Name: "growing", Seed: 1, Kind: Queue, Cluster: threeNodes(1), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.Queues, Nodes: []uint32{3}, Link: fault.AllLinks, From: 15 * time.Second, Until: end, Wait: 360 * time.Millisecond, Shape: fault.Grows},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		until(full)
		expectState(p, until, checker.AtRisk, end-time.Second)

		if sent := p.sent(); len(sent) > 2 || !slices.Equal(open(sent), []string{"3"}) {
			p.t.Errorf("%d messages leave the alerts %q open, want at most two about b1", len(sent), open(sent))
		}
	})
}

// TestQueueOutOfSight: neither the state nor a message claims the end of a queue that nobody measures.
func TestQueueOutOfSight(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const end = 4 * time.Minute
	b1 := []uint32{3}

	c := Case{Name: "out of sight", Seed: 1, Kind: Queue, Cluster: threeNodes(1), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.Queues, Nodes: b1, Link: fault.AllLinks, From: 15 * time.Second, Until: end + time.Second, Wait: 200 * time.Millisecond, Shape: fault.Sawtooth},
		{What: fault.AgentOff, Nodes: b1, From: 90 * time.Second, Until: end + time.Second},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		until(2 * time.Minute)
		if headline := p.Nodes[0].Agent().Report().Standing.Headline.String(); !strings.Contains(headline, "cannot be measured while no agent answers on b1") {
			p.t.Errorf("a1 says %q, want that the queue is not measured", headline)
		}

		until(end)
		sent := p.sent()
		if len(sent) != 1 || !strings.Contains(sent[0].Subject, "high latency: packets wait") {
			p.t.Errorf("the messages are %+v, want one about a full queue, which stays open", sent)
		}
	})
}

// TestLossWithoutAgent: only Corosync shows the loss on the way to a node without an agent. It is told, and not as a cut.
func TestLossWithoutAgent(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const end = 10 * time.Minute
	b1 := []uint32{3}

	c := Case{Name: "no agent", Seed: 1, Kind: SteadyLoss, Cluster: threeNodes(1), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.Loses, Nodes: b1, Link: fault.AllLinks, From: 30 * time.Second, Until: end + time.Second, Loss: 0.01},
		{What: fault.AgentOff, Nodes: b1, From: 15 * time.Second, Until: end + time.Second},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		until(end)

		sent := p.sent()
		isCut := func(m Message) bool { return m.Kind == "cut" }
		if len(sent) > 2 || len(open(sent)) != 1 || slices.ContainsFunc(sent, isCut) {
			p.t.Errorf("%d messages leave the alerts %q open, want at most two about one fault that is no cut", len(sent), open(sent))
		}
	})
}

// TestAcceptedLoss: a spare link that loses 3 % is a risk by default, but not with a failing_loss_percent above that.
// When the cluster comes to depend on it, people are told all the same.
func TestAcceptedLoss(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s, needed, end = time.Second, 7 * time.Minute, 9 * time.Minute
	b1 := []uint32{3}

	c := Case{Name: "accepted", Seed: 1, Kind: LossySpare, Cluster: threeNodes(2), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.Loses, Nodes: b1, Link: 1, From: 15 * s, Until: end, Loss: 0.03},
		{What: fault.Silent, Nodes: b1, Link: 0, From: needed, Until: end},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		until(90 * s)
		expectState(p, until, checker.AtRisk, 120*s)

		for _, n := range p.Nodes {
			settings := n.Agent().Settings()
			settings.FailingLoss = 0.06
			n.Agent().Reload(settings)
		}
		until(5 * time.Minute)

		told := len(p.sent())
		expectState(p, until, checker.Safe, needed-s)
		if sent := p.sent(); len(sent) > told || len(open(sent)) > 0 {
			p.t.Errorf("the accepted loss has sent %d messages, and left %q open", len(sent)-told, open(sent))
		}

		until(needed + time.Minute)
		asksForRepair := regexp.MustCompile(`(?m)^Repair link 0`)
		if !slices.ContainsFunc(p.sent()[told:], func(m Message) bool { return m.firing() && asksForRepair.MatchString(m.Text) }) {
			p.t.Error("nobody was told to repair the good link")
		}
	})
}

// TestLossAfterAlarm: a line that loses packets is still a risk at the moment at which the incident of its alarm ends.
func TestLossAfterAlarm(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s, cut, end = time.Second, 2 * time.Minute, 7 * time.Minute
	b1 := []uint32{3}

	c := Case{Name: "loss after an alarm", Seed: 1, Kind: SteadyLoss, Cluster: threeNodes(1), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.Loses, Nodes: b1, Link: fault.AllLinks, From: 15 * s, Until: end + s, Loss: 0.018},
		{What: fault.Silent, Nodes: b1, Link: fault.AllLinks, From: cut, Until: cut + 4*s},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		for until(time.Minute); p.Now() < end; until(p.Now() + 50*time.Millisecond) {
			for _, n := range p.Nodes {
				if n.Agent().Report().Standing.State == checker.Safe {
					p.t.Errorf("after %v %s is Safe", p.Now(), n.Name)
					return
				}
			}
		}

		hadAlarm := func(i checker.Incident) bool { return len(i.Alarm.Starts) > 0 }
		if !slices.ContainsFunc(p.Nodes[0].Agent().Report().Past, hadAlarm) {
			p.t.Error("no incident with an alarm has ended")
		}
	})
}

// TestLossOutlastsCut: the repair of a cut is not the end of the loss that came before it.
func TestLossOutlastsCut(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s, cut, repair, end = time.Second, 100 * time.Second, 130 * time.Second, 200 * time.Second
	b1 := []uint32{3}

	for links, link := range map[int]int{1: fault.AllLinks, 2: 1} {
		c := Case{Name: "loss around a cut", Seed: 1, Kind: SteadyLoss, Cluster: threeNodes(links), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
			{What: fault.Loses, Nodes: b1, Link: link, From: 15 * s, Until: end + s, Loss: 0.03},
			{What: fault.Silent, Nodes: b1, Link: link, From: cut, Until: repair},
		}}

		direct(t, c, func(p *recorder, until func(time.Duration)) {
			for until(repair); p.Now() < end; until(p.Now() + s) {
				for _, n := range p.Nodes {
					status := n.Agent().Report().Standing
					if status.State == checker.Safe || status.State == checker.Recovering {
						p.t.Errorf("%d links, after %v: %s is %v: %s", links, p.Now(), n.Name, status.State, status.Headline)
						return
					}
				}
			}

			for _, m := range p.sent() {
				if strings.Contains(m.Subject, "[recovering]") {
					p.t.Errorf("%d links: %s", links, m.Subject)
				}
			}
			if status := p.Nodes[0].Agent().Report().Standing; !incident.AsksForWork(status.Instruction) {
				p.t.Errorf("%d links: %s; %s", links, status.Headline, status.Advice)
			} else {
				p.t.Logf("%s; %s", status.Headline, status.Advice)
			}
		})
	}
}
