package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// outcome returns the partitions that the cut creates, and which nodes keep quorum in them; nil if there is only one.
func (j *judge) outcome(c *cut) *Outcome {
	parts, whole := j.partitions(c)
	if len(parts) < 2 || !j.clustered() {
		return nil
	}
	o := &Outcome{Since: c.memo.Since, Transitive: whole, Happened: j.happened(c), Keeps: []NodeRef{}, Loses: []NodeRef{}}
	expected := j.divide(o, c.memo, parts)
	if !o.Happened {
		first := c.memo.Since.Add(j.token - j.in.Cluster.Timeouts.Hold) // an idle token is up to one hold time old when the cut begins
		o.TokenLossIn = Seconds(max(0, first.Sub(j.now())))
		o.MembershipIn = Seconds(max(0, first.Add(j.timers.Consensus).Sub(j.now())))
	}
	when := "if this lasts"
	if o.Happened {
		when = "the cluster has split"
	}
	o.Text = units.Textf("%s: %s", when, sides{*o, expected})
	return o
}

// divide adds the partitions to o, the local one first, with their quorum as votequorum decides it, and returns the expected votes.
func (j *judge) divide(o *Outcome, m *cutMemo, parts [][]uint32) (expected int) {
	cfg := j.in.Cluster.Quorum
	var results []votequorum.Result
	if m.Device {
		results = cfg.Split(m.History, parts)
	} else {
		for _, p := range parts {
			results = append(results, cfg.Outcome(m.History, p, false))
		}
	}
	for i, nodes := range parts {
		r := results[i]
		part := Partition{Local: i == 0, Quorate: r.Quorate, Votes: r.Votes, Needed: r.Needed, Reason: r.Reason}
		switch {
		case r.Decisive && m.Device:
			part.Reason += "; the quorum device decides"
		case r.Decisive:
			part.Reason += "; the quorum device's vote is missing"
		}
		for _, n := range nodes {
			part.Nodes = append(part.Nodes, j.ref(n))
		}
		if r.Quorate {
			o.Keeps = append(o.Keeps, part.Nodes...)
		} else {
			o.Loses = append(o.Loses, part.Nodes...)
		}
		o.Partitions = append(o.Partitions, part)
	}
	return results[0].Expected
}

// deviceVotes reports whether the quorum device gives its votes.
func deviceVotes(votes []corosync.MemberVotes) bool {
	return slices.ContainsFunc(votes, func(v corosync.MemberVotes) bool { return v.ID == 0 && v.Votes > 0 })
}

// happened reports whether Corosync's membership, read after the cut began, has lost all peers of the cut. When its answers are stale, the
// last known membership counts.
func (j *judge) happened(c *cut) bool {
	if j.status.members != nil && j.in.Status.At.Before(c.memo.Since) {
		return false
	}
	for _, p := range c.peers {
		if slices.Contains(c.memo.Members, p.node.ID) && p.member != No && !p.lost() {
			return false
		}
	}
	return true
}

// partitions divides the members before the cut: first the local node with all nodes that it reaches, then the others by their last known
// connections with each other. whole is false if a node on this side still reaches one on the other side.
func (j *judge) partitions(c *cut) (parts [][]uint32, whole bool) {
	gone := map[uint32]bool{}
	for _, p := range c.peers {
		if p.verdict != muted || p.member == No || p.lost() {
			gone[p.node.ID] = true
		}
	}
	var here, there []uint32
	for _, n := range c.memo.Members {
		if gone[n] {
			there = append(there, n)
		} else {
			here = append(here, n)
		}
	}
	if len(there) == 0 || len(here) == 0 {
		return nil, true
	}
	whole = !j.reachesAcross(c, here, there)
	parts = append(parts, here)
	for len(there) > 0 {
		group := []uint32{there[0]}
		there = there[1:]
		for i := 0; i < len(group); i++ {
			there = slices.DeleteFunc(there, func(n uint32) bool {
				joined := j.lastConnected(group[i], n)
				if joined {
					group = append(group, n)
				}
				return joined
			})
		}
		slices.Sort(group)
		parts = append(parts, group)
	}
	slices.SortFunc(parts[1:], func(a, b []uint32) int { return cmp.Compare(a[0], b[0]) })
	return parts, whole
}

// reachesAcross reports whether a peer on this side still receives packets from the other side, in a recent bulletin from at least a
// second after the cut began.
func (j *judge) reachesAcross(c *cut, here, there []uint32) bool {
	for _, v := range j.views {
		if !slices.Contains(here, v.Node) || v.At.Sub(c.memo.Since) < time.Second || j.ago(v.At) > viewFresh {
			continue
		}
		for k := range v.Paths {
			if p := &v.Paths[k]; slices.Contains(there, p.Node) && p.State == mesh.Up && !p.KnetDown && p.Gap == 0 {
				return true
			}
		}
	}
	return false
}

// lastConnected reports whether neither a nor b has lost the other, according to their newest bulletins. Nodes without bulletins stay
// together, because they were members of one ring.
func (j *judge) lastConnected(a, b uint32) bool {
	return !slices.ContainsFunc(j.views, func(v *PeerView) bool {
		return v.Node == a && v.toward(b).lost || v.Node == b && v.toward(a).lost
	})
}

// sides describes the quorum of each partition of an Outcome.
type sides struct {
	Outcome
	expected int // votes
}

func (o sides) String() string {
	var b strings.Builder
	quorate := 0
	for i, p := range o.Partitions {
		if i > 0 {
			b.WriteString("; ")
		}
		b.WriteString(Names(p.Nodes))
		switch {
		case p.Quorate && o.Happened:
			quorate++
			fmt.Fprintf(&b, " %s quorum with %d of %d votes", units.Plural(len(p.Nodes), "has", "have"), p.Votes, o.expected)
		case p.Quorate:
			quorate++
			fmt.Fprintf(&b, " %s quorum with %d of %d votes", units.Plural(len(p.Nodes), "keeps", "keep"), p.Votes, o.expected)
		case o.Happened:
			fmt.Fprintf(&b, " %s none (%d of %d, %d needed)", units.Plural(len(p.Nodes), "has", "have"), p.Votes, o.expected, p.Needed)
		default:
			fmt.Fprintf(&b, " %s quorum (%d of %d, %d needed)", units.Plural(len(p.Nodes), "loses", "lose"), p.Votes, o.expected, p.Needed)
		}
	}
	switch {
	case quorate == 0:
		b.WriteString("; no side has quorum")
	case quorate > 1:
		b.WriteString("; both sides continue independently: only fencing keeps them apart")
	}
	if !o.Transitive {
		b.WriteString("; but some nodes still reach both sides, so the ring cannot agree and will re-form again and again")
	}
	return b.String()
}

// Names joins the names of nodes.
func Names(refs []NodeRef) string {
	s := make([]string, len(refs))
	for i, r := range refs {
		s[i] = r.Name
	}
	return strings.Join(s, " ")
}
