package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file is the one account of the guests that went down with their nodes. The headline, the map, the notifications and the
// post-mortem all count from it.

// Unnamed replaces the name of a guest for a reader who may not see it.
const Unnamed = "a guest"

// Guest is a guest that ran on a node when the countdown of that node began.
type Guest struct {
	ID      int    `json:"id"`
	Name    string `json:"name,omitempty"`
	Managed bool   `json:"managed,omitempty"` // by HA
}

// Downtime is the time in which a guest was down because its node was. Records of release 0.8 and earlier have no ids and no times
// of return, and only the first names.
type Downtime struct {
	ID   int    `json:"id,omitempty"`
	Name string `json:"name,omitempty"`
	Node string `json:"node"` // It went down with this node.

	// From is when it went down. Earliest says that its node only fell silent then, so that the guest may have run for longer.
	From     time.Time `json:"from"`
	Earliest bool      `json:"earliest,omitempty"`

	// BackOn is the node on which it was last seen running since, and is empty if it is still down. Back is when it was started,
	// and is zero if that is unknown.
	BackOn string    `json:"back_on,omitempty"`
	Back   time.Time `json:"back,omitzero"`
}

// Downtimes lists the times in which guests were down, the oldest first.
type Downtimes []Downtime

// DownSince returns when a node went down. If it is not known to have run until its watchdog expired, it may have lost power when it
// fell silent. The result is that earlier time then, and exact is false.
func (r *Reset) DownSince() (at time.Time, exact bool) {
	if r.Fenced() && !r.At.IsZero() && (r.Observed || r.State == ResetHappened) {
		return r.At, true
	}

	return cmp.Or(r.Silent, r.Since), false
}

// downtimes returns those of the guests of one node that went down.
func (r *Reset) downtimes() (all Downtimes) {
	from, exact := r.DownSince()
	add := func(d Downtime) {
		d.Node, d.From, d.Earliest = r.Name, from, !exact
		all = append(all, d)
	}

	names := slices.Clone(r.Names)
	for _, g := range r.Again {
		add(Downtime{ID: g.ID, Name: g.Guest, BackOn: g.Node, Back: g.At})
		if k := slices.Index(names, g.Guest); k >= 0 {
			names = slices.Delete(names, k, k+1)
		}
	}
	for _, g := range r.Down {
		add(Downtime{ID: g.ID, Name: g.Name})
	}

	// A record of an earlier release lacks Down.
	for k := 0; len(all) < min(r.Guests, maxGuests); k++ {
		var name string
		if k < len(names) && len(r.Down) == 0 {
			name = names[k]
		}
		add(Downtime{Name: name})
	}

	return all
}

// maxGuests limits what a damaged count can allocate.
const maxGuests = 10_000

// DowntimesOf returns the downtimes that some resets have caused. A node can be fenced again before its guests have run. Such a guest
// has one downtime, which began with the first reset.
func DowntimesOf(resets []Reset) (all Downtimes) {
	var listed Downtimes
	for k := range resets {
		if r := &resets[k]; r.WentDown() {
			listed = append(listed, r.downtimes()...)
		}
	}
	slices.SortStableFunc(listed, func(a, b Downtime) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.ID, b.ID)) })

	newest := map[int]int{}
	for _, d := range listed {
		k, seen := newest[d.ID]
		switch {
		case !seen || d.ID == 0 || (all[k].BackOn != "" && !all[k].Back.After(d.From)):
			newest[d.ID] = len(all)
			all = append(all, d)
		default:
			all[k].BackOn, all[k].Back = d.BackOn, d.Back
		}
	}

	return all
}

// Latest divides the guests by their newest downtime: those that run again, and those that are still down.
func (all Downtimes) Latest() (running, down Downtimes) {
	newest := map[int]int{}
	for k, d := range all {
		newest[d.ID] = k
	}

	for k, d := range all {
		switch {
		case d.ID != 0 && newest[d.ID] != k:
		case d.BackOn != "":
			running = append(running, d)
		default:
			down = append(down, d)
		}
	}

	return running, down
}

// StillDown returns the guests that have not been seen running again.
func (all Downtimes) StillDown() Downtimes {
	_, down := all.Latest()

	return down
}

// Of returns the downtimes of the guests that went down with a node.
func (all Downtimes) Of(node string) Downtimes {
	return slices.DeleteFunc(slices.Clone(all), func(d Downtime) bool { return d.Node != node })
}

// LastBack returns when the last guest was started again. It is zero if no such time is known.
func (all Downtimes) LastBack() (last time.Time) {
	for _, d := range all {
		if d.Back.After(last) {
			last = d.Back
		}
	}

	return last
}

// Names lists the first guests, or counts them if no name is known. It is empty if there are none.
func (all Downtimes) Names() string {
	const most = 20

	var names []string
	for _, d := range all {
		if d.Name != "" && d.Name != Unnamed && len(names) < most {
			names = append(names, d.Name)
		}
	}
	if len(names) == 0 && len(all) > 0 {
		return format.Count(len(all), "guest")
	}

	return format.AndMore(names, len(all)-len(names))
}

// NodesDown returns the resets of all nodes that went down in an outage, given the resets of its entry: the fenced nodes, and those
// that lost power. The Outage may be nil.
func (o *Outage) NodesDown(resets []Reset) (down []Reset) {
	if o == nil {
		return slices.DeleteFunc(slices.Clone(resets), func(r Reset) bool { return !r.WentDown() })
	}

	for _, r := range resets {
		if r.WentDown() && (o.includes(&r) || slices.ContainsFunc(o.Fences, r.SameAs)) {
			down = append(down, r)
		}
	}
	for _, r := range o.Fences {
		if !slices.ContainsFunc(down, r.SameAs) {
			down = append(down, r)
		}
	}

	return down
}
