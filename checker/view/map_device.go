package view

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// MapDevice is the quorum device's server on the map.
type MapDevice struct {
	Host    string
	Votes   int
	Unheard bool // no node is known to reach it
}

// addDevice adds the device, and a line from each site to it.
func (m *Map) addDevice(r *checker.Report) {
	reaches := func(n checker.DeviceNode) bool { return n.Reaches == checker.Yes }
	m.Device = &MapDevice{Host: r.Device.Host, Votes: r.Device.Votes, Unheard: !slices.ContainsFunc(r.Device.Nodes, reaches)}

	for i := range m.Sites {
		m.Lines = append(m.Lines, MapLine{A: i, B: len(m.Sites), Wires: []Wire{deviceWire(r, &m.Sites[i])}})
	}
}

// deviceWire returns the state of the paths from a site to the device. It shows the worst problem of its nodes.
func deviceWire(r *checker.Report, site *MapSite) Wire {
	var known []checker.DeviceNode
	var trips []time.Duration
	for _, n := range site.Nodes {
		if d := r.Device.Node(n.ID); d.Reaches != checker.Unknown {
			known = append(known, d)
			trips = append(trips, d.RTT.Duration())
		}
	}
	if len(known) == 0 {
		return Wire{Link: NoLink, Mark: Unknown, State: "unknown"}
	}

	worst := slices.MaxFunc(known, func(a, b checker.DeviceNode) int { return deviceRank(a) - deviceRank(b) })
	w := Wire{Link: NoLink, Mark: Warning, State: deviceLabel(worst), Trip: medianTrip(trips)}
	if deviceRank(worst) == 0 {
		w.Mark = Fine

		return w
	}

	if count(known, func(n checker.DeviceNode) bool { return n.Reaches == checker.No }) == len(known) {
		w.Mark, w.Trip = Critical, ""
	}

	switch alike := count(known, func(n checker.DeviceNode) bool { return deviceRank(n) == deviceRank(worst) }); {
	case alike == 1 && len(known) > 1:
		w.Extent = "at " + worst.Name
	case alike < len(known):
		w.Extent = fmt.Sprintf("at %d of %d nodes", alike, len(known))
	case !worst.Since.IsZero():
		w.Extent = formatAge(r.At.Sub(worst.Since))
	}

	return w
}

// deviceRank ranks what is wrong between a node and the device; 0 is nothing.
func deviceRank(n checker.DeviceNode) int {
	rank := 2 * int(n.Problem)
	if n.Vote == checker.No && n.Problem == checker.DeviceFine {
		rank = 1
	}
	if n.Reaches == checker.No {
		rank += 2 * int(checker.DeviceStopped)
	}

	return rank
}

func deviceLabel(n checker.DeviceNode) string {
	switch n.Problem {
	case checker.DeviceLossy:
		return "has " + format.Percent(n.LossRatio) + " packet loss"
	case checker.DeviceHeuristics:
		return "heuristics fail"
	case checker.DeviceUnreachable:
		return "no answer"
	case checker.DeviceClosed:
		return "port closed"
	case checker.DeviceRefused:
		return "refused"
	case checker.DeviceStopped:
		return "qdevice stopped"
	}

	switch {
	case n.Reaches == checker.No:
		return "not connected"
	case n.Vote == checker.No:
		return "no vote"
	}

	return "up"
}
