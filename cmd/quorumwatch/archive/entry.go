package archive

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// entry is an incident with its evidence.
type entry struct {
	head
	Pairs []evidence.Pair `json:"pairs,omitempty"`

	file     string    // It is relative to state_dir, and empty until the first write or a recall.
	onDisk   bool      // Only the file has the pairs.
	unsaved  bool      // The file is out of date.
	saved    time.Time // The file was written at this time.
	recalled bool      // An earlier run of the agent has had the incident.
	absorbed bool      // Another incident has taken this one in with all its packets, so it is to be removed.

	// After the clock was set back, the Reports have earlier times for the incident. A final entry keeps its own.
	opened time.Time     // The incident opened then, according to the Reports.
	shift  time.Duration // The times of the pairs in the file must be moved by this, to agree with the head.
}

// head is the part of an entry that is always in memory.
type head struct {
	Incident checker.Incident `json:"incident"`
	Final    bool             `json:"final,omitempty"` // The incident has ended, and all its packets are counted.
}

// hasKey reports whether an incident has a key, or had it.
func hasKey(i *checker.Incident, key string) bool {
	return i.Key == key || slices.Contains(i.Former, key)
}

// is reports whether a reported incident is that of the entry. Its key and its first sign can change, but not when it opened.
func (e *entry) is(i *checker.Incident) bool {
	return e.opened.Equal(i.Opened.Round(0)) && hasKey(i, e.Incident.Key)
}

// set gives the entry a newer state of its incident.
func (e *entry) set(i *checker.Incident) {
	if e.onDisk && e.is(i) {
		e.shift += e.opened.Sub(e.Incident.Opened)
	}
	e.head, e.opened, e.unsaved = head{Incident: *i}, i.Opened.Round(0), true
}

// moved returns a copy of the entries that knows when their incidents opened according to the Reports.
func moved(old []entry, moves instants.Moves) []entry {
	entries := slices.Clone(old)
	for n := range entries {
		entries[n].opened = moves.Of(entries[n].Incident.Opened).Round(0)
	}
	return entries
}

// merge returns the entries with the incidents of a Report, in the order in which they became known. It does not change old.
func merge(old []entry, r *checker.Report, moves instants.Moves) []entry {
	entries := moved(old, moves)
	reported := slices.Concat(r.Record())
	slices.SortStableFunc(reported, func(a, b checker.Incident) int { return a.Opened.Compare(b.Opened) })

	present := map[int]bool{}
	for k := range reported {
		i := &reported[k]
		n := continuedBy(entries, i, reported)
		if n < 0 {
			n = indexOf(entries, i)
		}
		if n < 0 {
			n = len(entries)
			entries = append(entries, entry{})
		}

		present[n] = true
		if e := &entries[n]; !e.Final || i.Ended.IsZero() {
			e.set(i)
		}
	}

	for n := range entries {
		if e := &entries[n]; !present[n] && e.Incident.Ended.IsZero() {
			e.vanish(reported)
		}
	}
	return entries
}

// recall returns the entries with the incidents that the previous run has stored as open. Their files may be older or
// missing, and the first Report may already lack them. It does not change old.
func recall(old []entry, open []checker.Incident, moves instants.Moves) []entry {
	entries := moved(old, moves)

	for _, i := range open {
		n := indexOf(entries, &i)
		if n < 0 {
			n = len(entries)
			entries = append(entries, entry{file: fileName(&i)})
		}
		entries[n].set(&i)
		entries[n].recalled = true
	}
	return entries
}

// indexOf returns the position of an incident's entry, or -1. That is not the entry of a part that it has taken in.
func indexOf(entries []entry, i *checker.Incident) int {
	for n := len(entries) - 1; n >= 0; n-- {
		if e := &entries[n]; e.is(i) && (e.Incident.Key == i.Key || !e.merged()) {
			return n
		}
	}
	return -1
}

// continuedBy returns the position of the entry whose key an incident has taken over together with its fault, or -1. Links
// cannot tell the two apart, so the incident continues that entry, which has the earlier packets.
func continuedBy(entries []entry, i *checker.Incident, reported []checker.Incident) int {
	for n := range entries {
		old := &entries[n].Incident
		endedBefore := !i.Ended.IsZero() && i.Ended.Before(old.Opened) // It has an entry of its own, and would be listed twice.
		if old.Key != i.Key || !old.Ended.IsZero() || endedBefore || !tookIn(i, old) {
			continue
		}
		if !slices.ContainsFunc(reported, func(o checker.Incident) bool { return entries[n].is(&o) }) {
			return n
		}
	}
	return -1
}

// tookIn reports whether an incident has taken in another one, given that the Report no longer has that.
func tookIn(whole, part *checker.Incident) bool {
	overlaps := !whole.Since.After(part.LastEvidence) && !whole.LastEvidence.Before(part.Since)
	return overlaps && hasKey(whole, part.Key)
}

// merged reports whether another incident has taken this one in.
func (e *entry) merged() bool {
	events := e.Incident.Timeline
	return len(events) > 0 && events[len(events)-1].Kind == incident.EventMerged
}

// vanish closes an open incident that the Report no longer has. Either another one took it in, or the agent has lost its
// state.
func (e *entry) vanish(reported []checker.Incident) {
	i := &e.Incident
	i.Ended, i.Severity, i.Period.Lasts = i.LastEvidence, checker.OK, false
	i.Advice, i.Instruction = format.Text{}, incident.Instruction{}
	e.unsaved = true

	k := slices.IndexFunc(reported, func(o checker.Incident) bool { return tookIn(&o, i) })
	if k < 0 {
		return
	}
	at := i.Ended
	for _, event := range i.Timeline {
		at = instants.Later(at, event.At)
	}
	event := incident.Event{At: at, Kind: incident.EventMerged, What: "it continues as incident " + reported[k].Key}
	i.Timeline = append(slices.Clip(i.Timeline), event)

	// The other incident finds the packets of a young part in the record. Earlier ones are only in the part's file.
	e.absorbed = !e.recalled && i.LastEvidence.Sub(i.Opened) < young
}

// setPairs replaces the pairs, which are in memory from then on.
func (e *entry) setPairs(pairs []evidence.Pair) {
	e.Pairs, e.onDisk, e.shift, e.unsaved = pairs, false, 0, true
}

// update counts the newest packets, given the pairs so far.
func (e *entry) update(source evidence.Source, pairs []evidence.Pair) {
	e.setPairs(source.Follow(&e.Incident, pairs))

	ended := e.Incident.Ended
	e.Final = !ended.IsZero() && source.Report.At.Sub(ended).Abs() >= evidence.Settled
	if e.Final { // The record may not reach back to an incident of an earlier version.
		e.Pairs = slices.DeleteFunc(e.Pairs, func(p evidence.Pair) bool {
			first, end := p.Measured()
			return first == end
		})
	}
}

// Newest is the key that stands for the newest incident, or for the bad line that has caused it.
const Newest = "last"

// nearEnough is how far an instant may lie outside of an incident. The first sign differs from node to node, as do the clocks.
const nearEnough = 10 * time.Minute

// find returns the incident that has or had a key: the one nearest to an instant, or with the zero time the newest. It
// returns nil if there is none.
func find(entries []entry, key string, at time.Time) *entry {
	found := findKey(entries, key, at)
	if key != Newest || found == nil {
		return found
	}

	// The newest incident is often an effect of a bad line, which has opened earlier.
	for n := range slices.Backward(entries) {
		if e := &entries[n]; !e.absorbed && explains(&e.Incident, &found.Incident) {
			return e
		}
	}

	return found
}

// explains reports whether an incident is the fault of a line, and another one is its effect.
func explains(line, effect *checker.Incident) bool {
	overlaps := !line.Since.After(effect.Since) && (line.Ended.IsZero() || line.Ended.After(effect.Since))
	sameLink := line.Place.Link == effect.Fault.Where.Link || line.Place.Link == incident.AllLinks
	lastLink := effect.Kind == incident.KindHALink && line.Cause.IsLossOrDelay() && sameLink

	return overlaps && (lastLink || effect.PartOf != "" && hasKey(line, effect.PartOf))
}

func findKey(entries []entry, key string, at time.Time) *entry {
	var found *entry
	nearest := nearEnough

	for n := range entries {
		e := &entries[n]
		i := &e.Incident
		if e.absorbed || key != Newest && !hasKey(i, key) {
			continue
		}

		// Links have whole seconds. Those in a Report have its times.
		from := func(at time.Time) time.Duration { return max(i.Since.Sub(at)-time.Second, at.Sub(i.LastEvidence), 0) }
		distance := min(from(at), from(at.Add(i.Opened.Sub(e.opened))))
		// An incident that took another one in has its key and its time, too.
		secondBest := found != nil && distance == nearest && found.Incident.Key == key && i.Key != key

		// The first second of a stall can look like the fault of a link, and leaves that key behind.
		leftBehind := key != Newest && i.Key != key && i.Cause.IsLocal()
		if leftBehind && found != nil && !found.Incident.Cause.IsLocal() {
			continue
		}
		if at.IsZero() || distance <= nearest && !secondBest {
			found = e
			nearest = distance
		}
	}
	return found
}
