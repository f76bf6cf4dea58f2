package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Event is an entry of the timeline.
type Event struct {
	At     time.Time `json:"at"`              // by the clock that most nodes agree on
	Logged time.Time `json:"logged,omitzero"` // by the node's own clock, if it differs
	Node   string    `json:"node"`            // "all": every node whose log was given
	Event  string    `json:"event"`           // stable identifier, the same in all versions
	Text   string    `json:"text"`
	Peers  []string  `json:"peers,omitempty"` // other nodes that the event concerns
	Count  int       `json:"count,omitempty"` // number of occurrences, if more than one
	Until  time.Time `json:"until,omitzero"`  // time of the last occurrence, if Count is set

	nodes  []*node
	peers  []uint32
	paths  []incident.Path // of links
	links  []int
	always bool
	sign   *sign // has the values for Text; nil: it needs none
}

// timeline returns the events around the given faults, and important events before and after them up to the next other incident.
func (l *Logs) timeline(faults, known []*fault) []Event {
	var after, before time.Time
	for _, o := range known {
		switch {
		case o.severity < serious || slices.Contains(faults, o):
		case o.before(faults[0]):
			after = instants.Later(after, instants.Earlier(o.over().Add(quietPeriod), faults[0].from.Add(-10*time.Second)))
		case faults[len(faults)-1].before(o) && (before.IsZero() || o.from.Before(before)):
			before = o.from
		}
	}

	var all []Event
	add := func(events ...Event) {
		for _, e := range events {
			betweenOthers := e.At.After(after) && (before.IsZero() || e.At.Before(before))
			if betweenOthers && (e.always || near(faults, e.At)) {
				all = append(all, e)
			}
		}
	}
	for _, n := range l.nodes {
		for _, s := range n.signs {
			add(s.events()...)
		}
		for _, e := range n.ends {
			add(Event{At: e.At, Event: eventLogEnds, Text: "the log of {nodes} ends", nodes: []*node{n}, always: true})
			if !e.Back.IsZero() {
				add(Event{At: e.Back, Event: eventBoot, Text: "{nodes} started again", nodes: []*node{n}, always: true})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Event) int { return a.At.Compare(b.At) })
	out := merge(all)
	out = append(out, l.keptEvents(out)...)
	for i := range out {
		switch e := &out[i]; {
		case e.Event == eventLinksDown && e.Count > 1:
			e.Event, e.Text = eventLinkFlap, "{one} repeatedly lost contact with {other}"
		case e.Event == eventLinkUp: // only the last return of the link counts
			e.At, e.Count = e.Until, 1
		}
	}
	slices.SortStableFunc(out, func(a, b Event) int { return a.At.Compare(b.At) })
	out = shorten(merge(out), faults)
	for i := range out {
		l.finish(&out[i])
	}
	return out
}

// keptEvents returns events for the nodes that kept quorum when others lost it.
func (l *Logs) keptEvents(all []Event) (out []Event) {
	for _, e := range all {
		if e.Event != eventQuorumLost {
			continue
		}
		kept := Event{At: e.At, Until: e.At, Event: "quorum-kept", Text: "{nodes} kept quorum"}
		for _, n := range l.nodes {
			if l.keptQuorum(n, e.At.Add(-clockNoise), e.At.Add(clockNoise)) != nil {
				kept.nodes = append(kept.nodes, n)
			}
		}
		if len(kept.nodes) > 0 {
			out = append(out, kept)
		}
	}
	return out
}

// near reports whether a time is close to the beginning or end of a fault, or within a short one.
func near(faults []*fault, at time.Time) bool {
	const around = 10 * time.Minute
	return len(faults) == 0 || slices.ContainsFunc(faults, func(f *fault) bool {
		withinShortOne := f.to.Sub(f.from) < time.Hour && at.After(f.from) && at.Before(f.to)
		return at.Sub(f.from).Abs() < around || at.Sub(f.to).Abs() < around || withinShortOne
	})
}

// merge combines equal events: those of several nodes at the same moment, and repetitions within a minute.
func merge(all []Event) (out []Event) {
	for _, e := range all {
		if !mergeInto(out, e) {
			out = append(out, e)
		}
	}
	return out
}

// mergeInto adds e to an equal event in out, and reports whether there is one.
func mergeInto(out []Event, e Event) bool {
	for i := len(out) - 1; i >= 0 && e.At.Sub(out[i].At) < quietPeriod; i-- {
		o := &out[i]
		if o.Event != e.Event || e.Event == eventLogEnds || e.Event == eventBoot || e.differsFrom(o) {
			continue
		}
		same := slices.Contains(o.nodes, e.nodes[0])
		flap := e.Event == eventLinksDown || e.Event == eventLinkUp
		switch {
		case e.At.Sub(o.At) <= clockNoise:
			o.nodes = appendNew(o.nodes, e.nodes...)
		case same && (flap || e.At.Sub(o.Until) < nearby) && o.repeatedBy(e):
			sameLink := e.sign != nil && o.sign != nil && e.sign.Value("link") == o.sign.Value("link")
			echo := !flap && e.sign != nil && o.sign != nil && e.sign.Kind != o.sign.Kind // Corosync and pmxcfs both log a loss of quorum.
			if !echo && e.nodes[0] == o.nodes[0] && (!flap || sameLink && slices.Equal(e.peers, o.peers[:min(1, len(o.peers))])) {
				o.Count++
			}
		default:
			continue
		}
		o.peers = appendNew(o.peers, e.peers...)
		o.paths = appendNew(o.paths, e.paths...)
		o.links = appendNew(o.links, e.links...)
		o.Until = instants.Later(o.Until, e.Until)
		o.always = o.always || e.always
		return true
	}
	return false
}

// differsFrom reports whether two events of one kind are about different guests or fenced nodes.
func (e *Event) differsFrom(o *Event) bool {
	if e.sign == nil || o.sign == nil {
		return false
	}
	ofHA := e.sign.Kind == logs.HANode || e.sign.Kind == logs.HATakeover
	return e.sign.Value("target") != o.sign.Value("target") || ofHA && e.sign.away() != o.sign.away()
}

// repeatedBy reports whether a later event is the same one again, and not one about other nodes.
func (e *Event) repeatedBy(later Event) bool {
	if len(later.paths) > 0 {
		return !slices.ContainsFunc(later.paths, func(p incident.Path) bool { return !slices.Contains(e.paths, p) })
	}
	return !slices.ContainsFunc(later.peers, func(id uint32) bool { return !slices.Contains(e.peers, id) })
}

// maxEvents limits the length of a timeline, so that people can read it.
const maxEvents = 40

// shorten keeps the most important events, and of these the closest to the last fault.
func shorten(all []Event, faults []*fault) []Event {
	if len(all) <= maxEvents || len(faults) == 0 {
		return all[max(0, len(all)-maxEvents):]
	}
	distance := func(e Event) time.Duration {
		const far = 100 * 365 * 24 * time.Hour
		d := e.At.Sub(faults[len(faults)-1].from).Abs()
		if !e.always {
			d = far + min(d, far)
		}
		return d
	}
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(distance(a), distance(b)) })
	all = all[:maxEvents]
	slices.SortStableFunc(all, func(a, b Event) int { return a.At.Compare(b.At) })
	return all
}

// scatteredTexts are the texts of events whose pairs of nodes make no two sides. {one} stands for the pairs.
var scatteredTexts = map[string]string{
	eventLinksDown: "contact was lost between {one}",
	eventLinkFlap:  "contact was repeatedly lost between {one}",
	eventLinkUp:    "contact was restored between {one}",
	eventNodeLeft:  "the cluster split between {one}",
}

// finish writes the final text of an event.
func (l *Logs) finish(e *Event) {
	slices.SortFunc(e.nodes, func(a, b *node) int { return strings.Compare(a.name, b.name) })
	names := nodeNames(e.nodes)
	e.Node = format.List(names)
	if len(e.nodes) == len(l.nodes) && len(e.nodes) > 1 {
		e.Node = "all"
		names = []string{"all nodes"}
	}
	if len(e.nodes) == 1 && e.nodes[0].ahead != 0 {
		e.Logged = e.nodes[0].own(e.At)
	}
	e.Peers = l.names(e.peers)
	one, other := "all nodes", "each other"
	a, b := sides(e.paths)
	scattered := a == nil && len(e.paths) > 0 && !l.everyPair(e.paths)
	if a != nil {
		if slices.ContainsFunc(e.nodes, func(n *node) bool { return slices.Contains(b, n.id) }) {
			a, b = b, a
		}
		one, other = format.List(l.names(a)), format.List(l.names(b))
		if !slices.ContainsFunc(e.nodes, func(n *node) bool { return slices.Contains(b, n.id) }) { // only one side logged it
			one = format.List(names)
		}
	}
	if len(e.nodes) > 1 && slices.ContainsFunc(e.nodes, func(n *node) bool { return slices.Contains(e.peers, n.id) }) {
		switch e.Event {
		case eventNodeLeft:
			if e.Text = "the cluster split in two: {one} on one side, {other} on the other"; other == "each other" {
				e.Text = "the cluster split completely: each node was on its own"
			}
		case eventNodeJoined:
			e.Text = "the nodes formed one cluster again"
		}
	}
	if text, ok := scatteredTexts[e.Event]; ok && scattered {
		e.Text = text
		one = l.between(e.paths)
	}
	if e.sign != nil && e.sign.Value("link") != "" && l.links() > 1 && len(e.links) == 1 {
		e.Text += " on link {link}"
	}

	words := map[string]string{"nodes": format.List(names), "peers": format.List(e.Peers), "one": one, "other": other}
	e.Text = l.expand(e.Text, e.sign, func(name string) (string, bool) {
		word, ok := words[name]
		return word, ok
	})
	if slices.Contains([]string{eventShutdown, eventDisarmed, eventCorosyncStopped}, e.Event) || e.Count < 2 || e.Until.Sub(e.At) < clockNoise {
		e.Count, e.Until = 0, time.Time{}
	}
}
