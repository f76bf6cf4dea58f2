package view

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// DeviceLine is the state of the quorum device for some nodes.
type DeviceLine struct {
	Mark Mark
	Text string
}

// Device returns one line for each state that nodes have with the quorum device; none without a device.
func Device(r *checker.Report) []DeviceLine {
	if r.Device == nil {
		return nil
	}

	var lines []DeviceLine
	var groups [][]checker.NodeRef
	for _, n := range r.Device.Nodes {
		line := deviceState(n)
		i := slices.Index(lines, line)
		if i < 0 {
			i = len(lines)
			lines = append(lines, line)
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], n.NodeRef)
	}

	own := r.Device.Node(r.Node.ID)
	for i := range lines {
		who := Names(groups[i])
		if len(lines) == 1 && len(groups[i]) > 1 {
			who = "all nodes"
		}
		lines[i].Text = fmt.Sprintf("QDevice %s for %s: %s", r.Device.Host, who, lines[i].Text)

		answers := own.Path == checker.PathUp || own.Path == checker.PathDegraded
		if answers && slices.Contains(groups[i], own.NodeRef) {
			lines[i].Text += fmt.Sprintf(" (round-trip time %s from this node, %s of the probes lost)", format.Time(own.RTT.Duration()), format.Percent(own.LossRatio))
		}
	}

	return lines
}

var deviceProblems = map[checker.DeviceProblem]string{
	checker.DeviceLossy:       "the path loses packets",
	checker.DeviceHeuristics:  "the heuristics fail",
	checker.DeviceUnreachable: "unreachable",
	checker.DeviceClosed:      "its port is closed",
	checker.DeviceRefused:     "refused",
	checker.DeviceStopped:     "corosync-qdevice is not running",
}

func deviceState(n checker.DeviceNode) DeviceLine {
	switch {
	case n.Reaches == checker.Unknown:
		return DeviceLine{Unknown, "unknown"}
	case n.Problem != checker.DeviceFine:
		return DeviceLine{Warning, cmp.Or(deviceProblems[n.Problem], "a fault that this version does not know")}
	case n.Reaches == checker.No:
		return DeviceLine{Warning, "not connected"}
	case n.Vote == checker.Yes:
		return DeviceLine{Fine, "connected, with its vote"}
	}

	return DeviceLine{Warning, "connected, without its vote"}
}
