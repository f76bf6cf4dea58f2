package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file predicts the impact of the fencing that follows a network partition.

// maxNames bounds ResetCost.Names.
const maxNames = 20

// addResets adds to an Outcome the nodes that will be fenced, and those that may be.
func (m *haState) addResets(o *checker.Outcome, f *Facts, fences []nodeFence) {
	if len(o.Loses) > 0 {
		mayBeArmed := func(n checker.NodeRef) bool {
			if len(fences) == 0 { // This is a cluster without Proxmox VE, or HA knows no node.
				return !f.In.NoWatchdog
			}
			return !slices.ContainsFunc(fences, func(x nodeFence) bool { return x.out.Node == n.Name && x.out.Armed == checker.No })
		}

		o.ResetCost = m.resetCost(f, fences)
		o.ResetCost.OthersUnarmed = len(o.Undecided) > 0 && !slices.ContainsFunc(o.Undecided, mayBeArmed)
		if len(o.ResetCost.Resets) > 0 {
			o.SetEffect(format.Textf("%s; %s", o.Effect, *o.ResetCost))
		}
	}

	// Nodes whose quorum is undecided have no countdown yet.
	armed := slices.DeleteFunc(slices.Clone(o.Undecided), func(n checker.NodeRef) bool {
		return !slices.ContainsFunc(fences, func(x nodeFence) bool { return x.out.Node == n.Name && x.out.Armed == checker.Yes })
	})
	if len(armed) > 0 {
		o.SetEffect(format.Textf("%s; without quorum, %s would be fenced about a minute after losing contact", o.Effect, checker.ListAllNodes(armed)))
	}
}

// resetCost returns the impact of the present partition: the armed nodes that lose quorum are fenced, their guests go down, and HA
// restarts the services that it can.
func (m *haState) resetCost(f *Facts, fences []nodeFence) *checker.ResetCost {
	o := f.Split
	cost := &checker.ResetCost{Resets: []checker.NodeRef{}}

	var resets proxmox.Span
	for _, n := range fences {
		i := slices.IndexFunc(o.Loses, func(r checker.NodeRef) bool { return r.Name == n.in.Node })
		if i < 0 {
			continue
		}

		fence := n.out
		loss, _ := quorumLossOf(f, n.in.Node)
		if !loss.happened && fence.Armed != checker.No && fence.Counting != checker.Yes {
			fence = n.in.CutAt(cmp.Or(loss.since, o.Since))
		}
		if fence.Armed != checker.Yes {
			continue
		}

		guests := m.guests[n.in.Node]
		cost.Resets = append(cost.Resets, o.Loses[i])
		cost.Guests += len(guests)
		cost.Names = append(cost.Names, guests[:min(len(guests), maxNames-len(cost.Names))]...)
		resets = cover(resets, fence.Reset)
	}
	if len(cost.Resets) == 0 {
		return cost
	}

	// A node without quorum takes over nothing, armed or not.
	m.blast = m.blast.next(f, o.Loses)

	cost.In = until(resets, f.Now)
	cost.Restarts = countGuests(cost, m.blast.blast.Moves)
	cost.Stuck = countGuests(cost, m.blast.blast.Stuck)
	cost.Short = countGuests(cost, m.blast.blast.Short)
	cost.Complete = m.blast.blast.Known

	if len(o.Keeps) == 0 && len(o.Undecided) == 0 { // No node can restart them.
		cost.Stuck += cost.Restarts + cost.Short
		cost.Restarts, cost.Short = 0, 0
		return cost
	}

	cost.Conditional = len(o.Keeps) == 0
	for _, move := range m.blast.blast.Moves {
		if !move.Replica.IsZero() {
			cost.FromReplica++
			cost.ReplicaAge = max(cost.ReplicaAge, checker.Seconds(o.Since.Sub(move.Replica)))
		}
	}
	return cost
}

// countGuests returns the number of moves away from nodes that reset.
func countGuests(t *checker.ResetCost, moves []proxmox.Move) int {
	n := 0
	for _, m := range moves {
		if slices.ContainsFunc(t.Resets, func(r checker.NodeRef) bool { return r.Name == m.From }) {
			n++
		}
	}
	return n
}

// cover returns the range that covers both a and b. Its likely instant is the earlier one.
func cover(a, b proxmox.Span) proxmox.Span {
	pick := instants.Earlier
	if !a.Known() || !b.Known() {
		pick = instants.Later // An unknown span has zero times.
	}

	return proxmox.Span{
		Earliest: pick(a.Earliest, b.Earliest),
		Likely:   pick(a.Likely, b.Likely),
		Latest:   instants.Later(a.Latest, b.Latest),
	}
}

// blastState has what Proxmox VE's HA does when some nodes are lost. That takes longer to compute than the rest of a
// Step, so it is kept until its inputs change.
type blastState struct {
	at    time.Time // The time of the Snapshot.
	loses []checker.NodeRef
	blast proxmox.Blast
}

// next returns the state for these nodes. m may be nil.
func (m *blastState) next(f *Facts, loses []checker.NodeRef) *blastState {
	if m != nil && m.at.Equal(f.In.Proxmox.At) && slices.Equal(m.loses, loses) {
		return m
	}

	names := make([]string, len(loses))
	for i, n := range loses {
		names[i] = n.Name
	}

	s := f.In.Proxmox
	s.Placement = withStalls(f, s.Placement)

	return &blastState{at: s.At, loses: loses, blast: s.BlastRadius(names...)}
}

// noteForeseen records since when the fencing of each node has been predicted. A countdown that was predicted needs no second page
// when it begins.
func (m *haState) noteForeseen(f *Facts) {
	old := m.foreseen
	m.foreseen = nil
	if f.Split == nil || f.Split.ResetCost == nil {
		return
	}

	m.foreseen = map[string]time.Time{}
	for _, n := range f.Split.ResetCost.Resets {
		m.foreseen[n.Name] = cmp.Or(old[n.Name], f.Now)
	}
}

// quorumLoss describes how a node loses its quorum through the present cuts.
type quorumLoss struct {
	since    time.Time // when the cut began that costs it its quorum; zero: this agent did not see that
	happened bool
}

// quorumLossOf returns how a node loses its quorum, and false if it keeps it or that is unknown.
func quorumLossOf(f *Facts, name string) (quorumLoss, bool) {
	if f.Split == nil {
		return quorumLoss{}, false
	}

	for _, p := range f.Split.Partitions {
		i := slices.IndexFunc(p.Nodes, func(n checker.NodeRef) bool { return n.Name == name })
		if i < 0 || p.Quorate || p.Basis == checker.BasisUnknown {
			continue
		}

		loss := quorumLoss{happened: p.Apart || f.Split.Happened}
		c := f.cutOf(p.Nodes[i].ID)
		if c == nil && !p.Apart {
			c = fatalCut(f)
		}
		if c != nil {
			loss.since = c.state.Since
		}
		return loss, true
	}
	return quorumLoss{}, false
}

// fatalCut returns the first cut that left this side with too few votes, or nil.
func fatalCut(f *Facts) *cut {
	for i, c := range f.Cuts {
		keptDevice := i+1 < len(f.Cuts) && f.Cuts[i+1].state.Device
		rest := slices.DeleteFunc(slices.Clone(c.state.Members), func(n uint32) bool { return f.cutOf(n) == c })
		if !f.Voting.Outcome(c.state.History, rest, keptDevice).Quorate {
			return c
		}
	}
	return nil
}
