package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file reads the course of an incident. Readers ask it about the incidents of the last Step.

// recent is how long a sign counts as evidence after its end.
const recent = 3 * time.Second

// lasts reports whether there is present evidence of an incident's fault. If not, it is in its calm period.
func lasts(f *facts, i *Incident) bool {
	// Light loss gives a sign only now and then.
	lossGoesOn := i.Cause == incident.Loss && (i.Tolerated || i.Verdict.Stands > policy.Noted && !i.Verdict.Expected(f.now))

	return f.now.Sub(i.Warned) < recent || lossGoesOn || queueUnmeasured(f, i)
}

// expectedBack reports whether the fault of an incident is likely to return: it recurs, or it is over in a moment and has
// lately cost the token.
func expectedBack(f *facts, i *Incident) bool {
	v := &i.Verdict

	return v.Expected(f.now) || v.Stands >= policy.Costly && v.Kind != policy.Cut
}

// failsItsLink reports whether the level of an incident keeps its paths from counting as a link that works.
func failsItsLink(f *facts, i *Incident) bool {
	v := &i.Verdict

	switch {
	case v.Stands == policy.Noted, i.Cause.Own(), i.Cause == incident.MTU:
		return false
	case v.Kind == policy.Cut, i.Cause == incident.Cut && i.Place.Link != incident.AllLinks: // A link that is down now is more than failing.
		return i.Place.Link != incident.AllLinks && v.Expected(f.now)
	case i.Cause == incident.Flows:
		return v.Stands >= policy.Costly && i.Place.Link != incident.AllLinks
	case i.Place.Link == incident.AllLinks: // A line that only costs tokens has its own diagnosis.
		return v.TooLossy || v.Stands == policy.Urgent || i.Queue.Full()
	}

	return true
}

// queueUnmeasured reports whether the agent has restarted during the queue of an incident, and has yet to measure it.
func queueUnmeasured(f *facts, i *Incident) bool {
	return i.Queue.Longest > 0 && slices.ContainsFunc(f.paths, func(p *path) bool {
		return p.fullBeforeStart(f) && i.Place.Concerns(f.edge(p))
	})
}

// shown returns the incidents that are more than noted, and the others.
func shown(all []Incident) (open, noted []Incident) {
	for _, i := range all {
		if i.Severity >= Warning {
			open = append(open, i)
		} else {
			noted = append(noted, i)
		}
	}

	return open, noted
}

// peerIncidents returns the incidents in the peers' current bulletins.
func peerIncidents(f *facts) []incident.PeerIncident {
	var out []incident.PeerIncident
	for _, v := range f.views {
		if !f.current(v) {
			continue
		}
		for _, i := range v.Incidents {
			ago := func(d time.Duration) time.Time { return v.At.Add(-d) }
			t := incident.PeerIncident{
				By: v.Node, Named: incident.Place{Side: i.Side, Link: i.Link, Host: i.Host, Inside: i.Inside},
				Cause: incident.CauseOf(i.Cause), Since: ago(i.Age), Warned: ago(i.Warned), Calm: i.Calm, Hurts: i.Hurts,
			}
			if i.Critical {
				t.Paged = ago(i.Paged)
			}
			out = append(out, t)
		}
	}
	return out
}

// joinsEnds reports whether a path runs between the nodes at which an incident has had its signs.
func joinsEnds(i *Incident, p incident.Path) bool {
	joins := func(near, far uint32) bool { return slices.Contains(i.Ends, near) && slices.Contains(i.Across, far) }

	return joins(p.A, p.B) || joins(p.B, p.A)
}

// showsOn reports whether a path belongs to the place of an incident, and is not known to be spared.
func showsOn(i *Incident, p incident.Path) bool {
	return i.Place.Concerns(p) && (len(i.Ends) == 0 || i.Place.Inside || joinsEnds(i, p))
}
