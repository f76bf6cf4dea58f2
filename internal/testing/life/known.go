package life

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Known returns the short lives in which a released version has mixed up faults, or has paged planned work.
func Known() []Life {
	three := scenario.Cluster{Sites: []int{3}, Links: 1}
	pair := scenario.Cluster{Sites: []int{2}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	four := scenario.Cluster{Sites: []int{4}, Links: 1}
	five := scenario.Cluster{Sites: []int{3, 2}, Links: 1, Unnamed: true}
	first, last := []uint32{1}, []uint32{3}

	fault := func(f scenario.Fault, lasts, pause time.Duration) Step {
		return Step{Fault: f, Lasts: lasts, Pause: pause}
	}
	work := func(w Work, node uint32) Step { return Step{Work: w, Node: node, Pause: 20 * time.Second} }
	removal := Step{Fault: three.PowerOff(last), Lasts: observeFor, Work: Removal, Node: 3, Pause: 20 * time.Second}

	cutAfterBoot := Generate(650002, 3)
	cutAfterBoot.Name = "a node that was off sees the cut of another"

	return []Life{
		{Name: "a second cut in the calm period", Setup: Setup{Cluster: three, HA: true}, Stalls: true, Steps: []Step{
			fault(three.Isolate(first), observeFor, 25*time.Second),
			fault(three.Isolate(first), observeFor, 20*time.Second),
		}},
		{Name: "a removed node, a reboot and the whole shutdown", Setup: Setup{Cluster: three}, Steps: []Step{
			removal, work(Reboot, 2), work(ShutdownAll, 1),
		}},
		{Name: "another node is fenced in the calm period", Setup: Setup{Cluster: three, HA: true}, Steps: []Step{
			fault(three.Isolate(first), observeFor, 20*time.Second),
			fault(three.Isolate(last), 85*time.Second, 20*time.Second),
			work(Reboot, 2),
		}},
		{Name: "the split does not come", Setup: Setup{Cluster: three}, Steps: []Step{
			fault(three.Isolate(first), 2500*time.Millisecond, 20*time.Second),
			fault(three.Stop(scenario.CorosyncKilled, 1), observeFor, 20*time.Second),
		}},
		{Name: "a node loses the QDevice with each cut", Setup: Setup{Cluster: pair}, Steps: []Step{
			fault(pair.Isolate(first), observeFor, 30*time.Second),
			fault(pair.Isolate(first), observeFor, 20*time.Second),
		}},
		{Name: "Corosync is killed twice", Setup: Setup{Cluster: four}, Steps: []Step{
			fault(four.Stop(scenario.CorosyncKilled, 2), observeFor, 30*time.Second),
			fault(four.Stop(scenario.CorosyncKilled, 2), observeFor, 20*time.Second),
		}},
		{Name: "a site without agents", Setup: Setup{Cluster: five, NoAgent: []uint32{4, 5}}, Steps: []Step{
			fault(five.Isolate([]uint32{4, 5}), observeFor, 20*time.Second),
		}},
		cutAfterBoot,
	}
}
