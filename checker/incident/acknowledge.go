package incident

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// CanWait reports whether an incident can be acknowledged. That is impossible while quorum is lost or forced, or a fencing countdown
// runs.
func CanWait(i *Incident) bool {
	return i.Traits().Muting != MutedNever && !i.NoQuorum && !i.Forced() && !i.Counting()
}

// Extent returns how bad an incident is. An acknowledgement stores the extent, and ends when the incident exceeds it.
func Extent(i *Incident) mesh.AckExtent {
	return mesh.AckExtent{
		Level: max(ExtentOf(i.Severity).Level, ackLevel(i.Verdict.Level)),
		Harm:  uint8(min(len(i.Alarm.Starts)+len(i.Lost)+len(i.Resets), 255)),
		Scope: scope(i),
	}
}

// ackLevel returns the number of a level in bulletins and stored acknowledgements, where NoSpare is 1.
func ackLevel(l policy.Level) uint8 { return uint8(max(l-policy.NoSpare+1, 0)) }

// scope names the nodes, ports and guests that have the fault of an incident. It is never nil.
func scope(i *Incident) []string {
	names := append([]string{}, i.Parts...)
	for _, node := range i.Place.Side {
		names = append(names, fmt.Sprint("node ", node))
	}

	// The place of a dead link can be a whole site, so list the affected nodes too. For light packet loss the ends appear one by
	// one, and each would wrongly count as a worsening.
	if i.Cause == Cut {
		for _, node := range i.Ends {
			names = append(names, fmt.Sprint("end ", node))
		}
	}

	return names
}

// ExtentOf returns how bad a fault is that only has a severity.
func ExtentOf(s Severity) mesh.AckExtent {
	switch s {
	case Critical:
		return mesh.AckExtent{Level: ackLevel(policy.Urgent)}
	case Warning:
		return mesh.AckExtent{Level: ackLevel(policy.NoSpare)}
	}

	return mesh.AckExtent{}
}
