package whatif

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// maxLayouts limits the search for an order. Any 12 nodes are within it, and far more if they are alike.
const maxLayouts = 1 << 12

// route finds the best order for some moves.
//
// A state is the set of moves that are done, with a bit for each. All states share one layout, which has every site
// of the way, so that a failure has the same index in all of them.
type route struct {
	*layout
	moves []move
	homes []int    // the first site of each node
	after []uint64 // by move: the earlier moves that are like it; it is tried only after them

	all      []Failure
	placed   []int  // the indexes of the failures whose result can depend on the sites of the nodes
	accepted []harm // by failure: the worse of its results in the first and in the last layout

	best map[uint64]choice // by state
}

// harm ranks the results of a failure. Values between none and stops are those of CephQuorum.harm.
type harm int

const (
	harmNone  harm = 0
	harmStops harm = 3
	harmSplit harm = 4
)

// choice is the best next move in a state, and the risks from there to the end.
type choice struct {
	move int
	risk risk
}

// risk counts the failures that may not happen on a way. Those of the layouts decide whether it is safe.
type risk struct{ layouts, travels int }

func (a risk) less(b risk) bool {
	return a.layouts < b.layouts || (a.layouts == b.layouts && a.travels < b.travels)
}

func newRoute(c Cluster, moves []move) (*route, error) {
	places := c.sites()
	for _, m := range moves {
		if !slices.Contains(places, m.to) {
			places = append(places, m.to)
		}
	}
	if c.DeviceSite == "" && c.Present != nil && slices.Contains(places, c.Present.DeviceNear) {
		c.DeviceSite = c.Present.DeviceNear
	}

	l, err := layoutOf(&c, places)
	if err != nil {
		return nil, err
	}

	r := &route{layout: l, moves: moves, homes: slices.Clone(l.site), all: l.failures(), best: map[uint64]choice{}}
	if r.groupMoves() > maxLayouts {
		return nil, refuse("plan the move in parts of at most 12 nodes", "--move: these %d nodes have too many orders", len(moves))
	}

	r.accepted = make([]harm, len(r.all))
	for _, state := range []uint64{0, r.last()} {
		r.arrange(state)
		for i := range r.all {
			r.accepted[i] = max(r.accepted[i], r.harmOf(i, 0))
		}
	}

	for i, f := range r.all {
		if slices.Contains([]FailureKind{SiteDown, SiteCutOff, PathCut, PathOnLink}, f.Kind) {
			r.placed = append(r.placed, i)
		}
	}

	return r, nil
}

// last returns the state in which all moves are done.
func (r *route) last() uint64 { return 1<<len(r.moves) - 1 }

// groupMoves finds the moves that can stand in for each other, and returns how many different layouts are left.
func (r *route) groupMoves() (layouts float64) {
	type kind struct {
		from, votes, monitors int
		to                    string
		only                  uint32 // the id of a node that is like no other
	}

	groups := map[kind]uint64{}
	for i, m := range r.moves {
		n := r.Nodes[m.node]
		k := kind{from: r.homes[m.node], to: m.to, votes: r.quorum.NodeVotes[n.ID], monitors: r.monitorsOn(n.Name)}
		if r.singular(m.node) {
			k.only = n.ID
		}

		r.after = append(r.after, groups[k])
		groups[k] |= 1 << i
	}

	layouts = 1
	for _, group := range groups {
		layouts *= float64(bits.OnesCount64(group) + 1)
	}

	return layouts
}

// monitorsOn counts the running monitors of a node.
func (r *route) monitorsOn(node string) (count int) {
	if !r.Ceph.examined() {
		return 0
	}

	for _, m := range r.Ceph.Monitors {
		if m.Node == node && !m.Down {
			count++
		}
	}

	return count
}

// singular reports whether a node may matter for more than its votes: through a fault, or by breaking a tie.
func (r *route) singular(node int) bool {
	faulty := r.whole.down | r.whole.noDevice | r.faults.heuristicsFail
	for link := range r.Links {
		if r.faults.down[link][node] != 0 {
			return true
		}
	}
	if faulty>>node&1 != 0 {
		return true
	}

	named := r.quorum.AutoTieBreakerNode
	switch {
	case r.quorum.Device != nil:
		named = r.quorum.Device.TieBreaker
	case !r.quorum.AutoTieBreaker:
		return false
	}

	// Ties are broken among those that are left, so any node may be the lowest one while others are faulty.
	id := r.Nodes[node].ID
	ids := r.ids(r.running(&r.whole) &^ faulty)

	return id == slices.Min(ids) || id == slices.Max(ids) || slices.Contains(strings.Fields(named), strconv.Itoa(int(id)))
}

// arrange puts the nodes where they are in a state.
func (r *route) arrange(state uint64) {
	copy(r.site, r.homes)
	for i := range each(state) {
		r.site[r.moves[i].node] = slices.Index(r.places, r.moves[i].to)
	}

	clear(r.nodes)
	for node, site := range r.site {
		r.nodes[site] |= 1 << node
	}
}

// harmOf returns the result of a failure in the arranged layout, while some nodes are off.
func (r *route) harmOf(failure int, off uint64) harm {
	w := r.whole
	w.down |= off
	r.all[failure].fail(&w)

	parts := r.partitions(&w)
	switch impact := quorumImpact(parts); {
	case impact == SplitBrain:
		return harmSplit
	case impact == Stopped, impact == Unstable && len(r.Links) == 1: // as for weak points
		return harmStops
	}

	return harm(r.cephAfter(&w, keepersOf(parts)).quorum.harm())
}

// exposed counts the failures of sites and paths that cost more than is accepted, in a state with some nodes off.
func (r *route) exposed(state, off uint64) (count int) {
	r.arrange(state)
	for _, i := range r.placed {
		if r.harmOf(i, off) > r.accepted[i] {
			count++
		}
	}

	return count
}

// choose returns the best next move. Of equally good ones it takes the first.
func (r *route) choose(state uint64) choice {
	if best, known := r.best[state]; known || state == r.last() {
		return best
	}

	best := choice{move: -1}
	for i := range each(r.last() &^ state) {
		if r.after[i]&^state != 0 {
			continue
		}

		next := choice{i, r.choose(state | 1<<i).risk}
		if best.move >= 0 && !next.risk.less(best.risk) {
			continue
		}

		next.risk.travels += r.exposed(state, 1<<r.moves[i].node)
		if best.move < 0 || next.risk.less(best.risk) {
			best = next
		}
	}

	best.risk.layouts += r.exposed(state, 0)
	r.best[state] = best

	return best
}

// way returns the best order.
func (r *route) way() *Way {
	way := &Way{Safe: true}

	for state := uint64(0); state != r.last(); {
		i := r.choose(state).move
		step := r.step(state, i)

		way.Safe = way.Safe && !step.Blocked && len(step.Exposed) == 0
		way.Steps = append(way.Steps, step)
		state |= 1 << i
	}

	for _, state := range []uint64{0, r.last()} {
		r.arrange(state)
		for _, name := range r.namesOf(0, make([]harm, len(r.all))) {
			if !slices.Contains(way.Accepted, name) {
				way.Accepted = append(way.Accepted, name)
			}
		}
	}

	return way
}

// step describes one move from a state.
func (r *route) step(state uint64, i int) Step {
	m := r.moves[i]
	step := Step{Node: r.Nodes[m.node].Name, From: r.places[r.homes[m.node]], To: m.to, Layout: map[string]int{}}

	r.arrange(state)
	w := r.whole
	w.down |= 1 << m.node
	travel := r.cost(r.predict(w), nil)

	step.Travel = travel.Text
	step.Blocked = travel.MayFail != proxmox.Yes || travel.Ceph.AtStake()
	if !step.Blocked {
		step.MustHold = r.namesOf(1<<m.node, r.accepted)
	}

	r.arrange(state | 1<<i)
	step.Exposed = r.namesOf(0, r.accepted)
	for site, nodes := range r.nodes {
		if nodes != 0 {
			step.Layout[r.places[site]] = bits.OnesCount64(nodes)
		}
	}

	return step
}

// namesOf names the failures that do more than some harm to the arranged layout, while some nodes are off.
func (r *route) namesOf(off uint64, limits []harm) (names []string) {
	var nodes []string // that may not fail
	cutOff := map[string]bool{}

	for i, f := range r.all {
		harm := r.harmOf(i, off)
		if harm <= limits[i] {
			continue
		}

		note := ""
		if harm < harmStops {
			note = " (for Ceph)"
		}
		name := f.Name + note

		// To be cut off is named only if it costs more than to fail.
		cutOff[f.Name+" cut off"+note] = true
		switch {
		case cutOff[name]:
		case f.Kind == NodeDown && harm >= harmStops:
			nodes = append(nodes, name)
		default:
			names = append(names, name)
		}
	}

	if running := bits.OnesCount64(r.running(&r.whole) &^ off); len(nodes) > 1 && len(nodes) >= running {
		nodes = []string{fmt.Sprint("any ", NodeDown)}
	}

	return append(names, nodes...)
}

// acceptsMoreThan reports whether some failure does more harm to the first or last layout of r than to those of other.
func (r *route) acceptsMoreThan(other *route) bool {
	for i, f := range r.all {
		limit := harmNone
		if k := slices.IndexFunc(other.all, func(o Failure) bool { return o.Name == f.Name }); k >= 0 {
			limit = other.accepted[k]
		}

		if r.accepted[i] > limit {
			return true
		}
	}

	return false
}
