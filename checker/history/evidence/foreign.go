package evidence

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// The packets of a pair are also lost while one of its hosts is down, and when a fault at another place cuts the same path.
// A provider must not be blamed for either, so this file takes those downtimes out of the report of an incident.

const (
	// beginsWith is how far apart a downtime and its incident may be dated.
	beginsWith = 2 * time.Second

	// resetWithin is how much earlier than at its most likely time a watchdog may have reset its host.
	resetWithin = proxmox.LRMRound
)

// hostDown is a host that went down.
type hostDown struct {
	node uint32
	at   time.Time
}

// hostsDown returns the fences and failures of hosts in some incidents. Only the entry of an outage has them.
func hostsDown(incidents []checker.Incident) (all []hostDown) {
	for k := range incidents {
		for _, r := range incidents[k].Resets {
			if at := downAt(&r); r.WentDown() && !at.IsZero() {
				all = append(all, hostDown{r.Node, at})
			}
		}
	}

	return all
}

// downAt returns when a host went down, or zero if that is unknown. One that has probably lost power did so when it fell silent.
func downAt(r *outage.Reset) time.Time {
	if r.State == outage.ResetOff && !r.Observed {
		at, _ := r.DownSince()
		return at
	}

	return r.At
}

// editDowntimes replaces each downtime of a pair with what edit returns. An empty one is removed.
func (p *Pair) editDowntimes(edit func(w *Way, o Downtime) Downtime) {
	for _, w := range p.ways() {
		var kept []Downtime
		for _, o := range w.downtimes() {
			if o = edit(w, o); o.long() {
				kept = append(kept, o)
			}
		}
		if w.Downtimes = kept; w.Run.long() {
			w.Run = Downtime{}
		}
	}
}

// dropHostDown removes the downtimes from when an end of the pair went down until its packets arrived again. A downtime that
// had begun before is the link's, and ends there as a lower bound.
func (p *Pair) dropHostDown(host hostDown) {
	if host.node != p.From.Node.ID && host.node != p.To.Node.ID {
		return
	}

	p.editDowntimes(func(w *Way, o Downtime) Downtime {
		switch {
		case o.From.Before(host.at.Add(-resetWithin)):
			return o.until(host.at)
		case o.To.Before(host.at) && !o.EndUnseen, p.arrivedBetween(w, host.at.Add(resetWithin), o.From):
			return o
		}

		return Downtime{}
	})
}

// arrivedBetween reports whether packets arrived on a way in the bins that lie wholly between two instants.
func (p *Pair) arrivedBetween(w *Way, from, to time.Time) bool {
	between := w.Sum(p.BinOf(from)+1, p.BinOf(to))

	return between.Sent > between.Lost
}

// until returns the part of a downtime before an instant.
func (o Downtime) until(end time.Time) Downtime {
	if o.To.After(end) {
		o.Lost = int(float64(o.Lost) * float64(end.Sub(o.From)) / float64(o.length()))
		o.To, o.EndUnseen = end, true
	}

	return o
}

// dropOtherFault removes the downtimes that began with another incident, at another place on the pair's path.
func (p *Pair) dropOtherFault(own, other *checker.Incident) {
	silences := other.Cause == incident.Cut || other.Cause == incident.Interface
	onPath := other.Place.Concerns(incident.PathOf(p.From.Node.ID, p.To.Node.ID, p.Link))
	if !silences || !onPath || other.Place.Key() == own.Place.Key() {
		return
	}

	p.editDowntimes(func(_ *Way, o Downtime) Downtime {
		if o.beganWith(other) && !o.beganWith(own) {
			return Downtime{}
		}
		return o
	})
}

// beganWith reports whether a downtime began with the fault of an incident, or with its return.
func (o Downtime) beganWith(i *checker.Incident) bool {
	from, _ := incident.Span(i)

	return slices.ContainsFunc([]time.Time{from, i.Began()}, func(at time.Time) bool { return at.Sub(o.From).Abs() <= beginsWith })
}
