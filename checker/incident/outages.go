package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/instants"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// A loose plug or a dying transceiver takes one of several links down for some seconds, again and again. Each outage is too
// short for a message. This file counts them, and keeps one incident open while the link flaps.

const (
	// The first outages of a series follow each other within outagesApart.
	outagesApart = 15 * time.Minute

	// A link counts as dead after an outage of downForGood, which gets a warning of its own.
	downForGood = 10 * time.Minute
)

// flapping reports whether the link has gone down at least onset.Flapping times.
func (r Recurrence) flapping() bool { return r.Count >= onset.Flapping }

// includes reports whether an outage that began then continues the series.
func (r Recurrence) includes(began time.Time) bool {
	apart := outagesApart
	if r.flapping() {
		apart = mostCalm
	}

	return r.Count > 0 && began.Sub(r.Last) < apart
}

// withOutage returns the series with an outage that lasts now. A long one ends the series.
func (r Recurrence) withOutage(began, now time.Time) Recurrence {
	switch dead := now.Sub(began) >= downForGood; {
	case dead && r.flapping():
		return Recurrence{Changed: now}
	case dead:
		return Recurrence{Changed: r.Changed}
	case !r.includes(began):
		return Recurrence{Count: 1, First: began, Began: began, Last: now}
	case began.After(r.Last):
		return r.withBout(began, now)
	}

	r.Last = now
	return r
}

// followOutages counts the outages of an incident's link, and adapts its calm period to their pauses. If they divide the
// cluster, its Alarm counts them instead.
func (s *State) followOutages(now time.Time, i *Incident) {
	onlyOtherFault := i.Outages.flapping() && now.Sub(i.Outages.Last) > i.Outages.calm()+leastCalm
	divides := len(i.Alarm.Starts) > 0 && i.Alarm.Clear.IsZero()
	if i.Place.Link == AllLinks || divides || onlyOtherFault {
		i.Outages = Recurrence{}
		return
	}

	if i.inOutage(now) {
		s.recallOutages(i)
		i.Outages = i.Outages.withOutage(s.outageBegan(i), now)
	}
	if i.Outages.flapping() {
		i.Calm = max(i.Calm, units.Seconds(i.Outages.calm()))
	}
}

// outageBegan returns when the present outage of an incident began. A restarted agent cannot tell whether the link has
// worked meanwhile, so it counts no new outage.
func (s *State) outageBegan(i *Incident) time.Time {
	if s.atStart(i.cut.began) && i.Outages.Count > 0 {
		return instants.Earlier(i.cut.began, i.Outages.Last)
	}
	return i.cut.began
}

// inOutage reports whether a path of the incident has been silent for longer than a blip, and still is.
func (i *Incident) inOutage(now time.Time) bool {
	return i.onPaths() && i.cut.newest.Equal(now) && i.cut.length >= longestBlip
}

// recallOutages continues the series of an incident that has ended at the same place. It tries throughout the first outage,
// because the key may change.
func (s *State) recallOutages(i *Incident) {
	first := i.Outages.Count == 0 || i.Outages.First.Equal(i.cut.began)
	if !first || !i.Outages.Changed.IsZero() {
		return
	}

	k := slices.IndexFunc(s.Past, func(p Incident) bool { return p.Key == i.Key && p.Outages.includes(i.cut.began) })
	if k >= 0 {
		i.Outages = s.Past[k].Outages
	}
}
