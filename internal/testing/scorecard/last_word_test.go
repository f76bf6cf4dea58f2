package scorecard

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// silence returns a fault that lets nothing pass to and from a node, between two seconds.
func silence(node uint32, link int, from, until time.Duration) fault.Fault {
	return fault.Fault{What: fault.Silent, Nodes: []uint32{node}, Link: link, From: from * time.Second, Until: until * time.Second}
}

// TestQuorumLostAgain: short cuts have spent the budget and made the cluster unstable. Each long cut still pages.
func TestQuorumLostAgain(t *testing.T) {
	tier.Long(t)

	const s = time.Second

	short := []fault.Fault{silence(3, fault.AllLinks, 15, 25), silence(3, fault.AllLinks, 45, 55), silence(3, fault.AllLinks, 75, 85)}
	killed := []fault.Fault{{What: fault.CorosyncKilled, Nodes: []uint32{2}, From: 100 * s, Until: 400 * s}}
	long := []fault.Fault{silence(3, fault.AllLinks, 135, 170), silence(3, fault.AllLinks, 190, 225), silence(3, fault.AllLinks, 245, 305)}

	c := Case{Name: "lost again", Seed: 1, Kind: Cut, Cluster: threeNodes(1), Distance: time.Millisecond, Faults: slices.Concat(short, killed, long)}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		for k, cut := range long {
			until(cut.Until)

			for _, node := range []uint32{1, 3} {
				told := 0
				for _, m := range p.sent() {
					if m.From == node && m.At > cut.From && m.pages() && m.Reason != "update" && strings.Contains(m.Subject, "no quorum") {
						told++
						if late := m.At - cut.From; k > 0 && late > 10*s {
							p.t.Errorf("the cut at %v follows a long one, but node %d has paged after %v", cut.From, node, late)
						}
					}
				}
				if told != 1 {
					p.t.Errorf("the cut at %v: node %d has paged %d times about its quorum", cut.From, node, told)
				}
			}
		}
	})
}

// TestFaultBesideAcknowledgedLink: link 1 of node 3 is dead. A fault elsewhere has nothing to do with that.
func TestFaultBesideAcknowledgedLink(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s = time.Second

	on := func(what fault.What, node uint32) fault.Fault {
		return fault.Fault{What: what, Nodes: []uint32{node}, From: 45 * s, Until: 57 * s}
	}
	lossy := fault.Fault{What: fault.Loses, Nodes: []uint32{3}, Link: 1, From: 13 * s, Until: 200 * s, Loss: 0.1}
	dead := silence(3, 1, 13, 200)

	for name, faults := range map[string][]fault.Fault{
		"cut of node 1":     {dead, silence(1, fault.AllLinks, 45, 57)},
		"cut of node 2":     {dead, silence(2, fault.AllLinks, 45, 57)},
		"long cut":          {dead, silence(2, fault.AllLinks, 45, 80)},
		"the link is lossy": {lossy, silence(2, fault.AllLinks, 45, 57)},
		"Corosync killed":   {dead, on(fault.CorosyncKilled, 2)},
		"power off":         {dead, on(fault.PowerOff, 2)},
		"stall":             {dead, on(fault.HostStalls, 2)},
		"reboot":            {dead, on(fault.Reboots, 2)},
	} {
		for _, armed := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", armed ", armed), func(t *testing.T) {
				c := Case{Name: name, Seed: 1, Kind: Cut, Armed: armed, Cluster: threeNodes(2), Distance: time.Millisecond, Faults: faults}

				direct(t, c, func(p *recorder, until func(time.Duration)) {
					until(35 * s)
					if err := p.Node(1).Agent().Acknowledge("3@1", "ticket-1"); err != nil {
						p.t.Fatal(err)
					}

					until(110 * s)
					if slices.ContainsFunc(p.sent(), func(m Message) bool { return m.Key == "3@1" }) {
						p.t.Error("a message has the key of the link")
					}
					if len(p.sent()) == 0 && faults[1].What != fault.Reboots {
						p.t.Error("the other fault has no message")
					}
					for _, n := range p.Nodes {
						if status := statusOf(p.t, n.Agent().Report()); !strings.Contains(status, "acknowledged: ticket-1") {
							p.t.Errorf("%s: %s", n.Name, status)
						}
					}
				})
			})
		}
	}
}

// TestFurtherNodeOnAcknowledgedLink: the link of a second node dies, in the same site or in the other.
func TestFurtherNodeOnAcknowledgedLink(t *testing.T) {
	tier.Long(t)

	const s = time.Second

	for _, node := range []uint32{1, 3} {
		c := Case{Name: "further node", Seed: 1, Kind: Cut, Cluster: scenario.Cluster{Sites: []int{2, 2}, Links: 2}, Distance: time.Millisecond}
		c.Faults = []fault.Fault{silence(4, 1, 13, 200), silence(node, 1, 45, 200)}

		direct(t, c, func(p *recorder, until func(time.Duration)) {
			until(35 * s)
			if err := p.Node(1).Agent().Acknowledge("4@1", "ticket-1"); err != nil {
				p.t.Fatal(err)
			}

			until(70 * s)
			for _, n := range p.Nodes {
				reported := func(i checker.Incident) bool { return i.Muted == "" && i.Place.Separates(node, 2) }
				if r := n.Agent().Report(); !slices.ContainsFunc(r.Incidents, reported) {
					p.t.Errorf("the link of node %d: %s", node, statusOf(p.t, r))
				}
			}
		})
	}
}

// TestNoGoodNewsDuringCountdown: with HA armed, countdowns come and go under several keys.
func TestNoGoodNewsDuringCountdown(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s = time.Second

	for name, faults := range map[string][]fault.Fault{
		"two cuts": {silence(3, fault.AllLinks, 15, 30), silence(2, fault.AllLinks, 70, 115)},
		"bad line": { // It is repaired during the countdown, which would end with the fence of all nodes.
			{What: fault.Loses, Nodes: []uint32{3}, Link: 0, From: 15 * s, Until: 90 * s, Loss: 0.2},
			{What: fault.Queues, Nodes: []uint32{3}, Link: 0, From: 15 * s, Until: 90 * s, Wait: 140 * time.Millisecond, Shape: fault.Sawtooth},
			silence(3, 1, 40, 90),
		},
	} {
		c := Case{Name: name, Seed: 1, Kind: Fence, Armed: true, Cluster: threeNodes(2), Distance: 3 * time.Millisecond, Faults: faults}

		direct(t, c, func(p *recorder, until func(time.Duration)) {
			read, good := 0, 0
			for p.Now() < 260*s {
				until(p.Now() + tick)

				for _, m := range p.sent()[read:] {
					if read++; m.firing() && !m.Clear {
						continue
					}
					good++

					r := p.Node(m.From).Agent().Report()
					counts := func(i checker.Incident) bool { return i.Counting() }
					if slices.ContainsFunc(r.Incidents, counts) || r.Corosync.Unsettled {
						p.t.Errorf("%v: %q, while its sender says: %s", m.At, m.Subject, r.Standing.Headline)
					}
				}
			}
			if good == 0 {
				p.t.Error("no good news has come")
			}
		})
	}
}
