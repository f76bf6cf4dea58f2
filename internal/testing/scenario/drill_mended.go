package scenario

import "time"

// MendedDrills returns drills that a series has generated, and in which an agent was wrong. They are written out, so that
// they stay the same when the generator changes. Their Seed only guides the administrator and Proxmox VE.
func MendedDrills() []Drill {
	small := Cluster{Sites: []int{2, 1}, Links: 1}
	six := Cluster{Sites: []int{6}, Links: 2}

	return []Drill{
		{
			Name: "loss is no certain cut", Seed: 7061, Cluster: small, Conduct: Obeys,
			Steps: []Step{{Fault: small.Between(small.site("b"), small.site("a"), AllLinks, 0.2)}},
		},
		{
			Name: "a path dies inside the side that keeps quorum", Seed: 7010, Cluster: six, Conduct: Obeys,
			Steps: []Step{
				{Fault: six.PowerOff([]uint32{6})},
				{After: 2300 * time.Millisecond, Fault: six.Between([]uint32{4}, []uint32{1}, AllLinks, 1)},
			},
		},
	}
}
