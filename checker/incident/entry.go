package incident

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// One incident, the entry, represents an outage in the history. This file stores the impact of the outage in that incident, and adds
// the changes to its timeline.

// StoreAlarm stores the alarms of an outage in its entry.
func (i *Incident) StoreAlarm(now time.Time, a outage.Alarm) {
	if i.Alarm.Lasts() && !a.Lasts() {
		i.note(now, EventClear, "the danger is over")
	}
	i.Alarm = a
}

// StoreReset stores the present state of a countdown in the entry of its outage.
func (i *Incident) StoreReset(now time.Time, r outage.Reset) {
	old := i.Put(r)
	if old.State == "" {
		i.note(now, EventCountdown, fmt.Sprintf("the watchdog of %s began to count down, because %s", r.Name, r.Why))
	}

	switch {
	case r.State == old.State || r.State == outage.ResetExpected:
	case r.State == outage.ResetCertain:
		i.note(now, EventResetCertain, "the fencing of "+r.Name+" can no longer be prevented")
	default:
		i.note(now, EventResetOutcome, r.Outcome())
	}

	if r.WentDown() && (old.State == "" || !old.WentDown()) && r.Guests > 0 {
		i.noteGuests(now, EventGuestsDown, format.Count(r.Guests, "guest")+" of "+r.Name+" went down", r.GuestNames())
	}
	if len(r.Restarted) > len(old.Restarted) {
		more := r.Restarted[len(old.Restarted):]
		i.noteGuests(now, EventGuestsStarted, "HA started "+format.Count(len(more), "guest")+" of "+r.Name+" elsewhere", outage.Restarts(more))
	}
}

// CorrectEntry returns the incident that should be the entry of an outage, given the present entry, which may be nil. If busy hosts
// already delay some paths, a partition on those paths gets its incident only after the alarm, and the older incident about the
// delays becomes the entry. The partition then takes the outage over, so that the history names the real cause.
func (o Open) CorrectEntry(now time.Time, entry *Incident) *Incident {
	if entry == nil || !entry.Alarm.Lasts() || !entry.onlyStallsOrDelays() || entry.hasFenced(now) {
		return entry
	}

	cut := o.first(func(i *Incident) bool {
		raisedAlarm := entry.Alarm.Starts[0].After(i.Since) && entry.Since.Before(i.Since.Add(-ownWithin))

		return i.PartOf == entry.Key && i.Cause == Cut && len(i.Lost) > 0 && raisedAlarm
	})
	if cut == nil {
		return entry
	}

	for k := range o {
		if o[k].PartOf == entry.Key {
			o[k].PartOf = cut.Key
		}
	}
	cut.Impact, cut.PartOf = entry.Impact, ""
	entry.Impact, entry.FenceCause, entry.Split, entry.PartOf = outage.Impact{}, nil, time.Time{}, cut.Key

	return cut
}

// Holder returns the entry that stores a countdown, or nil.
func (o Open) Holder(r *outage.Reset) *Incident {
	return o.first(func(i *Incident) bool { return i.Has(r) })
}

// Alarmed returns the entry of the outage whose alarms span a given time, or nil.
func (o Open) Alarmed(at time.Time) *Incident {
	return o.first(func(i *Incident) bool {
		return i.Alarm.Raised() && i.Alarm.Starts[0].Before(at) && !i.Alarm.Last.Before(at)
	})
}

// WithKey returns the incident that has a key, or else an incident that formerly had the key, or nil.
func (o Open) WithKey(key string) *Incident {
	if i := o.first(func(i *Incident) bool { return i.Key == key }); i != nil {
		return i
	}

	return o.first(func(i *Incident) bool { return i.HasKey(key) })
}

func (o Open) first(meets func(*Incident) bool) *Incident {
	for k := range o {
		if meets(&o[k]) {
			return &o[k]
		}
	}

	return nil
}

// HasKey reports whether an incident has a key, or has had it.
func (i *Incident) HasKey(key string) bool { return i.Key == key || slices.Contains(i.Former, key) }

// IsPartOf reports whether an incident belongs to the outage of an entry. Keys are reused, so the times must overlap too.
func (i *Incident) IsPartOf(entry Incident) bool {
	overlap := (entry.Ended.IsZero() || i.Opened.Before(entry.Ended)) && (i.Ended.IsZero() || entry.Since.Before(i.Ended))

	return i.PartOf != "" && entry.PartOf == "" && entry.HasKey(i.PartOf) && overlap
}
