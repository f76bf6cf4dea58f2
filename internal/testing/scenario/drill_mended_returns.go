package scenario

import "time"

// mendedReturns returns the MendedDrills in which an agent was wrong while nodes left one by one, or came back.
func mendedReturns() []Drill {
	three := Cluster{Sites: []int{1, 2}, Links: 1}
	small := Cluster{Sites: []int{2, 1}, Links: 1}
	five := Cluster{Sites: []int{2, 3}, Links: 3, Unnamed: true}
	fiveWithDevice := Cluster{Sites: []int{5}, Links: 1, Device: &Device{"lms", "highest"}}
	threes := Cluster{Sites: []int{3, 3}, Links: 3}
	threesWithDevice := Cluster{Sites: []int{3, 3}, Links: 3, Device: &Device{"lms", "highest"}, Unnamed: true}
	lopsided := Cluster{Sites: []int{1, 5}, Links: 1, Device: &Device{"ffsplit", "highest"}}
	threeSites := Cluster{Sites: []int{2, 2, 2}, Links: 2}

	witness := Cluster{Sites: []int{1, 3}, Links: 1}
	pair := Cluster{Sites: []int{2}, Links: 2, Device: &Device{"ffsplit", "lowest"}, Unnamed: true}
	triangle := Cluster{Sites: []int{2, 1, 1}, Links: 1, Device: &Device{"lms", "lowest"}}
	unnamed := Cluster{Sites: []int{3, 2}, Links: 1, Device: &Device{"lms", "lowest"}, Unnamed: true}
	lossySite := Cluster{Sites: []int{2, 4}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	twoLinks := Cluster{Sites: []int{2, 1}, Links: 2, Unnamed: true}
	six := Cluster{Sites: []int{2, 4}, Links: 1, Unnamed: true}
	pairAndOne := Cluster{Sites: []int{2, 1}, Links: 1, Unnamed: true}
	tied := Cluster{Sites: []int{2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}

	path := func(c Cluster, a, b uint32) Fault { return c.Between([]uint32{a}, []uint32{b}, AllLinks, 1) }
	line := func(c Cluster) Fault { return c.Between(c.site("a"), c.site("b"), AllLinks, 1) }

	return []Drill{
		{
			Name: "a node that answers may yet join", Seed: 300015, Cluster: three, Armed: three.all(), Conduct: Disobeys,
			Steps: []Step{{Fault: line(three)}, {After: 11800 * time.Millisecond, Fault: path(three, 3, 2)}},
		},
		{
			Name: "the all-clear names who is missing", Seed: 300081, Cluster: lopsided, Armed: lopsided.all(), Conduct: Obeys,
			Steps: []Step{{Fault: lopsided.Stop(CorosyncKilled, 4)}, {Fault: lopsided.PowerOff([]uint32{5})}},
		},
		{
			Name: "a returning node widens no cut", Seed: 200060, Cluster: threeSites, Armed: []uint32{2, 5, 6}, Conduct: Disobeys,
			Steps: []Step{
				{Fault: threeSites.Between([]uint32{4}, threeSites.without([]uint32{4}), 1, 1)},
				{After: 6300 * time.Millisecond, Fault: threeSites.Stop(CorosyncStopped, 2)},
				{Fault: path(threeSites, 5, 3)},
			},
		},
		{
			Name: "only the others hear a countdown", Seed: 200090, Cluster: five, Armed: []uint32{1, 2, 4, 5}, Conduct: Disobeys,
			Steps: []Step{{Fault: five.Stop(CorosyncStopped, 4)}, {After: 8900 * time.Millisecond, Fault: path(five, 2, 4)}},
		},
		{
			Name: "countdowns come into sight with the repair", Seed: 300136, Cluster: threes, Armed: []uint32{1, 2, 3, 4, 5}, Conduct: Obeys,
			Steps: []Step{{Fault: path(threes, 2, 1)}},
		},
		{
			Name: "the device votes for one side", Seed: 300190, Cluster: threesWithDevice, Conduct: Obeys,
			Steps: []Step{{Fault: threesWithDevice.PowerOff([]uint32{6})}, {After: 7700 * time.Millisecond, Fault: line(threesWithDevice)}},
		},
		{
			Name: "the last node has lost the others one by one", Seed: 300223, Cluster: small, Conduct: Disobeys,
			Steps: []Step{{Fault: line(small)}, {After: 3500 * time.Millisecond, Fault: small.PowerOff([]uint32{3})}},
		},
		{
			Name: "a clean stop costs one member its quorum", Seed: 300262, Cluster: fiveWithDevice, Conduct: Disobeys,
			Steps: []Step{
				{Fault: fiveWithDevice.CutDevice([]uint32{2})},
				{After: 5900 * time.Millisecond, Fault: fiveWithDevice.Stop(Qdevice, 2)},
				{After: time.Second, Fault: fiveWithDevice.Stop(CorosyncStopped, 3)},
			},
		},
		{
			Name: "the other site has lost its power", Seed: 500150, Cluster: witness, Armed: witness.all(), Conduct: Obeys,
			Steps: []Step{{Fault: witness.PowerOff(witness.site("b"))}},
		},
		{
			Name: "the other node is off, and the device is gone", Seed: 500041, Cluster: pair, Armed: []uint32{1}, Conduct: Obeys,
			Steps: []Step{{Fault: pair.PowerOff([]uint32{1})}, {Fault: pair.CutDevice(pair.all())}},
		},
		{
			Name: "a bystander counts down", Seed: 500107, Cluster: triangle, Armed: triangle.all(), Conduct: Obeys,
			Steps: []Step{{Fault: triangle.Between(triangle.site("c"), triangle.site("a"), AllLinks, 1)}},
		},
		{
			Name: "a loss has ended, and a cut has not", Seed: 500217, Cluster: lossySite, Conduct: Forces,
			Steps: []Step{
				{Fault: lossySite.Isolate(lossySite.site("b"))},
				{After: 3500 * time.Millisecond, Fault: lossySite.Between([]uint32{3}, lossySite.without([]uint32{3}), AllLinks, 0.6)},
			},
		},
		{
			Name: "a node joins without the device", Seed: 500299, Cluster: unnamed, Armed: []uint32{1, 3, 4, 5}, Conduct: Forces,
			Steps: []Step{
				{Fault: unnamed.PowerOff([]uint32{5})},
				{After: 9400 * time.Millisecond, Fault: line(unnamed)},
				{After: 8700 * time.Millisecond, Fault: unnamed.Stop(Qdevice, 4)},
			},
		},
		{
			Name: "nodes that were off have had no quorum", Seed: 600002, Cluster: twoLinks, Conduct: Forces,
			Steps: []Step{
				{Fault: twoLinks.Between([]uint32{1}, []uint32{2, 3}, 0, 1)},
				{After: 17500 * time.Millisecond, Fault: twoLinks.PowerOff([]uint32{1, 2})},
			},
		},
		{
			Name: "no incident has a split that changes", Seed: 600210, Cluster: six, Conduct: Disobeys,
			Steps: []Step{{Fault: path(six, 2, 4)}, {After: 13700 * time.Millisecond, Fault: path(six, 5, 6)}},
		},
		{
			Name: "an unknown site loses its power", Seed: 300383, Cluster: pairAndOne, Conduct: Obeys,
			Steps: []Step{{Fault: line(pairAndOne)}, {Fault: pairAndOne.PowerOff([]uint32{1, 2})}},
		},
		{
			Name: "the vote returns to one node after the other", Seed: 600290, Cluster: tied, Armed: tied.all(), Conduct: Hurries,
			Steps: []Step{{Fault: tied.PowerOff([]uint32{4})}, {After: 7600 * time.Millisecond, Fault: tied.Isolate([]uint32{1, 2})}},
		},
	}
}
