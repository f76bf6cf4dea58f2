package urgency

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/base/ack"
)

// CanWait reports whether an incident can be acknowledged. A lost quorum, a forced one and a countdown cannot.
func CanWait(i *incident.Incident) bool {
	countsDown := slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return r.Running() })

	return i.Traits().Muting != incident.MutedNever && !i.NoQuorum && !i.Forced() && !countsDown
}

// Extent returns how bad an incident is.
func Extent(i *incident.Incident) ack.Extent {
	return ack.Extent{
		Level: max(ExtentOf(i.Severity).Level, uint8(i.Verdict.Level)),
		Harm:  uint8(min(len(i.Alarm.Starts)+len(i.Lost)+len(i.Resets), 255)),
		Scope: scope(i),
	}
}

// scope names the nodes, ports and guests that have the fault of an incident. It is never nil.
func scope(i *incident.Incident) []string {
	names := append([]string{}, i.Parts...)
	for _, node := range i.Place.Side {
		names = append(names, fmt.Sprint("node ", node))
	}

	// The place of a dead link can be a whole site. Light loss shows its ends only one by one, so these say nothing.
	if i.Cause == incident.Cut {
		for _, node := range i.Ends {
			names = append(names, fmt.Sprint("end ", node))
		}
	}

	return names
}

// ExtentOf returns how bad a fault is that only has a severity.
func ExtentOf(s incident.Severity) ack.Extent {
	switch s {
	case incident.Critical:
		return ack.Extent{Level: uint8(policy.Urgent)}
	case incident.Warning:
		return ack.Extent{Level: uint8(policy.NoSpare)}
	}

	return ack.Extent{}
}
