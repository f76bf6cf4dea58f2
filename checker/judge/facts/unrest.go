package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// After each new ring pmxcfs synchronizes, and until then every write to /etc/pve waits. On a ring that keeps re-forming, pmxcfs,
// the LRM and the manager therefore all seem to hang, and a restart helps none of them. This file recognizes that situation, so that
// the link is blamed instead.

// unrest follows a ring that does not settle.
type unrest struct {
	// Explains says that the ring is unsettled, or was within the time of a watchdog. It then explains services that hang.
	Explains bool

	// Joining says that a watchdog counts down while pmxcfs probably sends its database to a new member.
	Joining bool

	// Line is the key of the incident whose packet loss or latency unsettles the ring, or has caused an alarm that lasts. It may be
	// "".
	Line string

	until time.Time // when Explains ends
}

// blocksWrites reports whether a service that writes nothing may only be waiting for the cluster.
func (u unrest) blocksWrites() bool { return u.Explains || u.Joining }

// readUnrest determines whether the ring explains hanging services. prev is the State of the last Step.
func readUnrest(f *Facts, prev *State) unrest {
	u := unrest{until: prev.unrest.until, Joining: stalledByJoin(prev.HA.Resets)}

	line := worstLine(f, prev.unrest.Line, prev.writes.Endangering(), prev.Incidents.Open)
	// With the emergency timers, writes can wait without any token timeout.
	onLastLink := len(prev.writes.Last) > 0 || (f.FaultyLastLink && len(f.Relieved) > 0)
	lostToken := f.Ring.Forming || f.Ring.Repeats[0].Equal(f.Now)

	switch {
	case onLastLink, lostToken && f.Ring.Unsettled:
		u.until = f.Now.Add(proxmox.WatchdogTimeout)
	case len(prev.writes.InUse) > 0: // Once the traffic has moved, the writes go on at once.
		u.until = instants.Later(u.until, f.Now.Add(resuming))
	case lostToken && line != nil && f.Split == nil: // One new ring holds up a renewal only for a moment.
		u.until = instants.Later(u.until, f.Now.Add(resuming))
	}
	u.Explains = f.Now.Before(u.until)

	// A clean partition next to a degraded link is a separate fault, and is not blamed on that link.
	unsettles := u.Explains && (onLastLink || f.Ring.Unsettled || f.Split == nil)
	if line != nil && (unsettles || line.Alarm.Lasts()) {
		u.Line = line.Key
	}

	return u
}

// withBadLink returns the unrest with the incident of the paths that endanger HA in this Step.
func (u unrest) withBadLink(f *Facts, open []checker.Incident) unrest {
	paths := f.Writes.Endangering()
	if len(paths) == 0 {
		return u
	}
	if line := worstLine(f, u.Line, paths, open); line != nil {
		u.Line = line.Key
	}

	return u
}

// worstLine returns the incident of a degraded link that causes token timeouts, or nil. It prefers the incident with the key known,
// or one on the paths that endanger HA, and then the oldest.
func worstLine(f *Facts, known string, endangering []incident.Path, open []checker.Incident) (found *checker.Incident) {
	for k := range open {
		i := &open[k]
		if (i.Key == known && i.Alarm.Lasts()) || (i.Slow() && slices.ContainsFunc(endangering, i.Place.Concerns)) {
			return i
		}

		costly := i.Slow() && i.Verdict.ActiveLevel >= policy.Costly && i.TokenLosses > 0 && FaultLasts(f, i)
		if costly && (found == nil || i.Since.Before(found.Since)) {
			found = i
		}
	}

	return found
}
