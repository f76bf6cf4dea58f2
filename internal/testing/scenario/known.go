package scenario

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Known returns the scenarios in which a released version said the opposite of what real daemons did.
func Known() []Scenario {
	halves := Cluster{Sites: []int{2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	a, b := halves.site("a"), halves.site("b")
	five := Cluster{Sites: []int{5}, Links: 1}
	uneven := Cluster{Sites: []int{3, 2}, Links: 1}
	twoLinks := Cluster{Sites: []int{3, 2}, Links: 2}
	threeSites := Cluster{Sites: []int{2, 2, 1}, Links: 1}
	small := Cluster{Sites: []int{2, 1}, Links: 1}

	one := func(c Cluster, f Failure) Scenario { return Scenario{Cluster: c, Faults: []Failure{f}} }
	two := func(c Cluster, first Failure, apart time.Duration, second Failure) Scenario {
		return Scenario{Cluster: c, Faults: []Failure{first, second}, Apart: apart}
	}

	deviceGone := one(halves, halves.CutDevice(halves.all()))
	deviceGone.Trial = true

	return []Scenario{
		one(halves, halves.Isolate(a)),
		one(five, five.Between([]uint32{2}, []uint32{3}, AllLinks, 1)),
		deviceGone,
		two(halves, halves.CutDevice(a), 50*time.Second, halves.Between(a, b, AllLinks, 1)),
		two(uneven, uneven.Between(uneven.site("a"), uneven.site("b"), AllLinks, 1), 13*time.Second, uneven.Stop(fault.CorosyncKilled, 3)),
		two(twoLinks, twoLinks.Between(twoLinks.site("a"), twoLinks.site("b"), 0, 0.2), 40*time.Second, twoLinks.Isolate(twoLinks.site("b"))),
		one(threeSites, threeSites.Between(threeSites.site("a"), threeSites.site("b"), AllLinks, 0.2)),
		one(small, small.Between(small.site("a"), small.site("b"), AllLinks, 0.6)),

		// Two incidents had one key.
		two(threeSites, threeSites.PowerOff([]uint32{4}), 0, threeSites.Between(threeSites.site("c"), threeSites.site("b"), AllLinks, 0.6)),
	}
}
