package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// NoLink is the Link of a Wire to the quorum device.
const NoLink = -1

// Wire stands for all paths of one link between two places, within a site, or at a node.
type Wire struct {
	Link    int
	Mark    Mark // is Critical only if nothing passes
	Carries bool // Corosync uses it

	// Packets are known to be lost in these directions: from the first place to the second, and back.
	Forward, Backward bool

	State     string // "up", "is down", "has 7 % packet loss"
	Direction string // "from north to south", "both ways"; is empty if unknown
	Extent    string // says which paths have a fault, or else for how long; may be empty
	Trip      string // is the median round trip, with its jitter if that is large; may be empty

	// bare is State without its verb, if that is "is".
	bare string
}

// is sets a state that begins with "is".
func (w *Wire) is(mark Mark, state string) { w.Mark, w.State, w.bare = mark, "is "+state, state }

// ShortWords is Words for a table, where "down" does for "is down".
func (w Wire) ShortWords() string {
	w.State = cmp.Or(w.bare, w.State)

	return w.Words()
}

// Faulty reports whether a fault has been observed.
func (w Wire) Faulty() bool { return w.Mark == Warning || w.Mark == Critical }

// Name returns "link 0", or "" for a wire to the device.
func (w Wire) Name() string {
	if w.Link == NoLink {
		return ""
	}

	return fmt.Sprint("link ", w.Link)
}

// Sentence returns the state of the wire in a clause. where follows its name: "at n1".
func (w Wire) Sentence(where string) string {
	subject := w.Name() + " " + where
	if w.Link == NoLink {
		subject = "the path " + where + ":"
	}

	return subject + " " + w.Words()
}

// Words returns the state with its direction and extent.
func (w Wire) Words() string {
	return strings.Join(strings.Fields(w.State+" "+w.Direction+" "+w.Extent), " ")
}

// Note returns what is worth knowing beside the state.
func (w Wire) Note() string { return cmp.Or(w.Extent, w.Trip) }

// wire returns the state of a link between two sites, or within one.
func (s *linkStates) wire(from, to *MapSite, l int) Wire {
	w := s.bundle(s.pairs(from, to, l), l)

	if from == to { // Its pairs have no common direction.
		w.Forward, w.Backward = false, false
	}
	w.nameDirection("from "+from.Short()+" to "+to.Short(), "from "+to.Short()+" to "+from.Short())

	return w
}

// port returns the state of a node's connection to a link. Forward leads away from the node.
func (s *linkStates) port(node, l int) Wire {
	own := s.ports[node*len(s.Links)+l]

	var pairs []pair
	for other := range s.Nodes {
		p := pair{node, other}
		h := s.at(p, l)
		if own == failing && h == down && s.droppedOnly([]pair{p}, l) {
			h = failing
		}

		if h == works || h == own && !s.gone[other] && own != unobserved {
			pairs = append(pairs, p)
		}
	}

	w := s.bundle(pairs, l)
	w.nameDirection("outbound", "inbound")

	// A path that loses packets elsewhere still shows that the port is there, and may be in use.
	for other := range s.Nodes {
		if p := (pair{node, other}); !w.Faulty() && s.at(p, l) == failing {
			w.Mark, w.State, w.bare = Fine, "up", ""
			w.Carries = w.Carries || s.preferred(p, l)
		}
	}

	// A link that only serves to reach a faulty port is not this node's usual one.
	if w.Mark == Fine {
		w.Carries = w.Carries && 2*count(pairs, func(p pair) bool { return s.preferred(p, l) }) >= len(pairs)
	}

	return w
}

func (w *Wire) nameDirection(forward, backward string) {
	switch {
	case w.Forward && w.Backward:
		w.Direction = "both ways"
	case w.Forward:
		w.Direction = forward
	case w.Backward:
		w.Direction = backward
	}
}

// bundle sums up the paths of a link between some pairs of nodes.
func (s *linkStates) bundle(pairs []pair, l int) Wire {
	w := Wire{Link: s.Links[l], Mark: Fine, State: "up"}

	var by [down + 1][]pair
	for _, p := range pairs {
		by[s.at(p, l)] = append(by[s.at(p, l)], p)
		w.Carries = w.Carries || s.preferred(p, l)
	}
	known := len(pairs) - len(by[unobserved])

	if len(by[failing]) > 0 && s.droppedOnly(by[down], l) {
		by[failing], by[down] = append(by[failing], by[down]...), nil
	}

	switch {
	case known == 0:
		w.is(Unknown, "unknown")
	case len(by[down]) == known:
		w.is(Critical, "down")
		s.describeDowntime(&w, by[down], l)
	case len(by[down]) > 0:
		w.is(Warning, "partly down")
		s.describeDowntime(&w, by[down], l)
		w.Extent = s.part(by[down], known)
	case len(by[failing]) > 0:
		w.Mark = Warning
		s.describeLoss(&w, by[failing], l)
		w.Trip = s.roundTrip(by[failing], l)
		if len(by[failing]) < known {
			w.Extent = s.part(by[failing], known)
		}
	default:
		w.Trip = s.roundTrip(by[works], l)
	}

	return w
}

// droppedOnly reports whether probes still pass on paths that are down. knet takes a lossy path down for a moment now and
// then. That belongs to the loss.
func (s *linkStates) droppedOnly(pairs []pair, l int) bool {
	return s.longestSilence(pairs, l) < time.Second
}

// part says which of the known paths have a fault.
func (s *linkStates) part(bad []pair, known int) string {
	if len(bad) == 1 {
		return "only between " + s.Nodes[bad[0].a].Name + " and " + s.Nodes[bad[0].b].Name
	}

	text := fmt.Sprintf("on %d of %d paths", len(bad), known)
	for _, node := range []int{bad[0].a, bad[0].b} {
		if count(bad, func(p pair) bool { return p.a == node || p.b == node }) == len(bad) {
			return text + ", all at " + s.Nodes[node].Name
		}
	}

	return text
}

// each calls visit with the measurements of both ends of each pair. reversed says that the second node has made them.
func (s *linkStates) each(pairs []pair, l int, visit func(p *Path, reversed bool)) {
	for _, p := range pairs {
		visit(&s.Between(p.a, p.b)[l], false)
		visit(&s.Between(p.b, p.a)[l], true)
	}
}

// roundTrip returns the median round trip, or "" if none is known. It adds the worst jitter, if a healthy line has far less.
func (s *linkStates) roundTrip(pairs []pair, l int) string {
	const largeJitter = 10 * time.Millisecond

	var trips []time.Duration
	var jitter time.Duration
	s.each(pairs, l, func(p *Path, _ bool) { trips, jitter = append(trips, p.RTT), max(jitter, p.Jitter) })

	if jitter >= largeJitter {
		return medianTrip(trips) + ", jitter " + format.Time(jitter)
	}
	return medianTrip(trips)
}

// medianTrip formats the median of the round trips that are known.
func medianTrip(trips []time.Duration) string {
	trips = slices.DeleteFunc(trips, func(d time.Duration) bool { return d <= 0 })
	if len(trips) == 0 {
		return ""
	}

	slices.Sort(trips)

	return format.Time(trips[len(trips)/2])
}

func (s *linkStates) longestSilence(pairs []pair, l int) (longest time.Duration) {
	s.each(pairs, l, func(p *Path, _ bool) { longest = max(longest, p.Silent) })

	return longest
}

// describeDowntime notes how long paths have been down, and their direction if only one is.
func (s *linkStates) describeDowntime(w *Wire, pairs []pair, l int) {
	var directions [2]bool
	oneWay := true

	s.each(pairs, l, func(p *Path, reversed bool) {
		if p.Own == nil {
			return
		}

		switch d := p.Own.GapDirection; d {
		case checker.DirectionForward, checker.DirectionBackward:
			directions[index((d == checker.DirectionBackward) != reversed)] = true
		default:
			oneWay = false
		}
	})

	if oneWay && directions[0] != directions[1] {
		w.Forward, w.Backward = directions[0], directions[1]
	}
	w.Extent = formatAge(s.longestSilence(pairs, l))
}

// index returns 0 for forward and 1 for backward.
func index(backward bool) int {
	if backward {
		return 1
	}

	return 0
}

// describeLoss notes what the worst of some paths does to packets, and in which directions they are lost.
func (s *linkStates) describeLoss(w *Wire, pairs []pair, l int) {
	var worst *Path
	s.each(pairs, l, func(p *Path, reversed bool) {
		if p.Line == nil {
			return
		}
		if worst == nil || p.Loss > worst.Loss {
			worst = p
		}
		if s.r.Lines != nil && p.Loss > 0 && p.Line.LossOf(p.From.ID, p.To.ID) > 0 { // An older Report has no directions.
			w.Forward, w.Backward = w.Forward || !reversed, w.Backward || reversed
		}
	})

	if w.State = s.slowState(pairs, l); w.State == "" && worst != nil {
		w.State = lineState(worst.Line, worst.Loss)
	}
	if w.State == "" {
		w.State, w.bare = "is degraded", "degraded"
	}
}
