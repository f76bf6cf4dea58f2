package mesh

import (
	"cmp"
	"slices"
	"time"
)

// This file keeps the faults that somebody has acknowledged. It is pure.
//
// Each node has its own List, and repeats it in its bulletins. For each fault the newest Entry counts. A node keeps an
// entry only while it has that fault itself, so no acknowledgement outlives its fault. One that is withdrawn, by a person
// or because the fault got worse, stays for a week: nodes that have missed that would bring it back.
//
// Bulletins do not carry the Scope of an entry. Each node notes what it sees when it learns the entry, and the first one
// that sees more withdraws it.

// Ack is the acknowledgement of one fault.
type Ack struct {
	Key       string `json:"key"`   // of an incident, or of a finding that belongs to none
	Stamp     uint32 `json:"stamp"` // seconds of the clock of the node that made the entry; always above those of earlier ones
	Off       bool   `json:"off,omitempty"`
	Reason    string `json:"reason,omitempty"`
	AckExtent        // It is the most that was accepted. With Off it is zero, unless the fault has outgrown it.

	// missed is since when this node has not had the fault.
	missed time.Time

	// smaller is since when the fault has lacked a part of its Scope.
	smaller time.Time
}

// AckExtent is how bad a fault is.
type AckExtent struct {
	Level uint8 `json:"level"` // a policy.Level
	Harm  uint8 `json:"harm"`  // its alarms, the members that it has cost, and the countdowns that it has started

	// Scope names the nodes, ports and guests that have it. It is nil if that is not known.
	Scope []string `json:"scope,omitzero"`
}

func (e AckExtent) exceeds(o AckExtent) bool {
	return e.Level > o.Level || e.Harm > o.Harm || o.Scope != nil && !within(e.Scope, o.Scope)
}

func within(some, all []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

// AckFaults are those that a node has now, by their keys.
type AckFaults map[string]AckExtent

// Acks has at most one entry for each fault, the newest first. Its methods return a new one.
type Acks []Ack

// Limits that keep an Entry within a bulletin.
const (
	MaxAckKey     = 140
	MaxAckReason  = 80
	MaxActiveAcks = 16
)

const (
	maxEntries = 2 * MaxActiveAcks
	keepOff    = 7 * 24 * time.Hour

	// A fault has ended when it has been missing for goneAfter. A new agent needs up to findWithin to find it again.
	goneAfter  = 5 * time.Second
	findWithin = 2 * time.Minute
)

func (l Acks) find(key string) (Ack, bool) {
	if k := slices.IndexFunc(l, func(e Ack) bool { return e.Key == key }); k >= 0 {
		return l[k], true
	}

	return Ack{}, false
}

// Has reports whether the list has an entry for a fault.
func (l Acks) Has(key string) bool {
	_, found := l.find(key)

	return found
}

// Reason returns why a fault is acknowledged, and whether it is.
func (l Acks) Reason(key string, is AckExtent) (string, bool) {
	if e, found := l.find(key); found && !e.Off && !is.exceeds(e.AckExtent) {
		return e.Reason, true
	}

	return "", false
}

// Outgrown returns when the acknowledgement of a fault was withdrawn because that got worse. It is zero if it was not.
func (l Acks) Outgrown(key string) time.Time {
	if e, found := l.find(key); found && e.Off && e.Level > 0 {
		return time.Unix(int64(e.Stamp), 0)
	}

	return time.Time{}
}

// Active returns the entries that are not withdrawn.
func (l Acks) Active() Acks {
	return slices.DeleteFunc(slices.Clone(l), func(e Ack) bool { return e.Off })
}

// Add acknowledges a fault as it is now.
func (l Acks) Add(now time.Time, key string, is AckExtent, reason string) Acks {
	return l.with(Ack{Key: key, Stamp: l.stamp(now), AckExtent: is, Reason: reason})
}

// Withdraw ends the acknowledgement of a fault on all nodes.
func (l Acks) Withdraw(now time.Time, key string) Acks {
	return l.with(Ack{Key: key, Stamp: l.stamp(now), Off: true})
}

// Same reports whether two lists have the same entries.
func (l Acks) Same(o Acks) bool {
	return slices.EqualFunc(l, o, func(a, b Ack) bool {
		return a.Key == b.Key && a.Stamp == b.Stamp && a.Off == b.Off && slices.Equal(a.Scope, b.Scope)
	})
}

func (l Acks) stamp(now time.Time) uint32 {
	if len(l) == 0 {
		return uint32(now.Unix())
	}

	return max(l[0].Stamp+1, uint32(now.Unix()))
}

// with returns the list with an entry in place of that for the same fault. If it is full, a withdrawn entry goes first.
func (l Acks) with(e Ack) Acks {
	next := slices.DeleteFunc(slices.Clone(l), func(o Ack) bool { return o.Key == e.Key })
	next = append(next, e)
	slices.SortFunc(next, func(a, b Ack) int { return cmp.Or(cmp.Compare(b.Stamp, a.Stamp), cmp.Compare(a.Key, b.Key)) })

	for k := len(next) - 1; k >= 0 && len(next) > maxEntries; k-- {
		if next[k].Off {
			next = slices.Delete(next, k, k+1)
		}
	}

	return next[:min(len(next), maxEntries)]
}

// Learn takes over the entry of a peer if that is newer, and concerns this node.
func (l Acks) Learn(e Ack, faults AckFaults) Acks {
	own, known := l.find(e.Key)
	is, present := faults[e.Key]

	switch {
	case known && (e.Stamp < own.Stamp || e.Stamp == own.Stamp && (own.Off || !e.Off)):
		return l
	case e.Off && known:
		return l.with(e)
	case e.Off || !present:
		return l
	}

	// Nodes may judge the same fault differently. That is no rise.
	e.AckExtent = AckExtent{Level: max(e.Level, is.Level), Harm: max(e.Harm, is.Harm), Scope: is.Scope}

	return l.with(e)
}

// Follow drops the entries of faults that have ended, and withdraws those of faults that have got worse.
func (l Acks) Follow(now time.Time, faults AckFaults) Acks {
	var next Acks
	var worse []string

	for _, e := range l {
		is, present := faults[e.Key]

		switch {
		case e.Off:
			if now.Sub(time.Unix(int64(e.Stamp), 0)) >= keepOff {
				continue
			}
		case !present:
			if e.missed = cmp.Or(e.missed, now); now.Sub(e.missed) >= goneAfter {
				continue
			}
		case is.exceeds(e.AckExtent):
			worse = append(worse, e.Key)
		default:
			e.missed = time.Time{}
			if e.Scope == nil { // Release 0.6 has stored it, or this agent had just started.
				e.Scope = is.Scope
			}
		}
		next = append(next, e)
	}

	for _, key := range worse {
		next = next.with(Ack{Key: key, Stamp: next.stamp(now), Off: true, Level: faults[key].Level})
	}

	return next
}

// Narrow takes what was repaired out of each Scope, so that its next fault is news. whole says that this node hears all
// others. Otherwise a part may just be out of sight.
func (l Acks) Narrow(now time.Time, faults AckFaults, whole bool) Acks {
	next := slices.Clone(l)
	for k := range next {
		switch e, is := &next[k], faults[next[k].Key].Scope; {
		case !whole || is == nil || within(e.Scope, is):
			e.smaller = time.Time{}
		case e.smaller.IsZero():
			e.smaller = now
		case now.Sub(e.smaller) >= findWithin:
			e.Scope = slices.DeleteFunc(slices.Clone(e.Scope), func(name string) bool { return !slices.Contains(is, name) })
		}
	}

	return next
}

// Resume returns a stored list for an agent that has just started.
func (l Acks) Resume(now time.Time) (next Acks) {
	for _, e := range l {
		e.missed = now.Add(findWithin - goneAfter)
		next = next.with(e)
	}

	return next
}

// Shared returns the entries for a bulletin: the newest, and each second another one.
func (l Acks) Shared(now time.Time) []Ack {
	if len(l) <= 2 {
		return l
	}

	return []Ack{l[0], l[1+uint64(now.Unix())%uint64(len(l)-1)]}
}
