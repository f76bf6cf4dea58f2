package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// Corosync's packets need not take the same member of a bond as the probes. Then only knet shows their loss: it takes the link
// down for a lost heartbeat, and has it back a moment later. This file remembers such flaps.

// A pastFlap is a flap that has ended by itself.
type pastFlap struct {
	path incident.Path
	end  time.Time
}

const (
	// The probes may need flapsKeptFor to find a faulty member. The flaps of that time belong to it.
	flapsKeptFor  = 5 * time.Minute
	mostFlapsKept = 32

	// Flaps that end within sameFlapWithin may have one cause, such as a short gap on all paths of a line.
	sameFlapWithin = 3 * time.Second

	// A member that loses heavyFlowLoss of its round trips is far above onset.MostLoss, even by the few probes of its flows.
	heavyFlowLoss = 0.3
)

// readPastFlaps returns the newest flaps of all nodes that have ended, oldest first. It leaves out long ones, and those that
// a start or stop of Corosync explains.
func readPastFlaps(f *facts, prev *lineState, present []flap) []pastFlap {
	past := prev.pastFlaps
	for len(past) > 0 && f.ago(past[0].end) > flapsKeptFor {
		past = past[1:]
	}

	for _, x := range prev.flaps {
		goesOn := slices.ContainsFunc(present, x.sameLink)
		if !goesOn && f.ago(x.since) < knetSlow && staysLinked(f, x.path.A) && staysLinked(f, x.path.B) {
			past = append(slices.Clip(past), pastFlap{x.path, f.now})
		}
	}

	return past[max(0, len(past)-mostFlapsKept):]
}

// staysLinked reports whether a node is a member that answers, and has not just joined.
func staysLinked(f *facts, node uint32) bool {
	p := f.peer(node)
	if p == nil {
		return !f.within(f.daemon.runningAt, knetSlow)
	}

	return p.member == Yes && !p.out && !f.within(p.state.joinedAt, knetSlow)
}

// flapsOn counts the recent flaps of a path.
func flapsOn(f *facts, p incident.Path) (count int) {
	for _, x := range f.line.pastFlaps {
		if x.path == p {
			count++
		}
	}
	return count
}

// countMemberFlaps adds the new flaps to the incident of a faulty member.
func countMemberFlaps(f *facts, i *Incident) {
	if i.Cause != incident.Flows {
		return
	}

	for _, x := range f.line.pastFlaps {
		if i.Place.Concerns(x.path) && x.end.Sub(i.Flaps.Last) >= sameFlapWithin {
			i.Flaps.Count++
			i.Flaps.Last = x.end
		}
	}

	i.Flaps.Heavy = slices.ContainsFunc(f.paths, func(p *path) bool {
		return p.obs.Flows.Loss >= heavyFlowLoss && i.Place.Concerns(f.edge(p))
	})
}

// losesHeartbeats reports whether the links of an incident only go down for moments while probes pass. A filter would keep
// them down.
func losesHeartbeats(f *facts, i *Incident) bool {
	returned := func(x pastFlap) bool { return i.Place.Concerns(x.path) && x.end.After(i.Since) }
	staysDown := func(x flap) bool { return i.Place.Concerns(x.path) && f.ago(x.since) >= knetSlow }

	brief := i.WorstGap.Duration() < knetSlow && i.Split.IsZero() && !slices.ContainsFunc(f.line.flaps, staysDown)

	return i.Cause == incident.Knet && brief && slices.ContainsFunc(f.line.pastFlaps, returned)
}
