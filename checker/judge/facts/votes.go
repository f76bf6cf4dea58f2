package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// This file reads the local votequorum.

// spareState has the last count of the spare votes.
type spareState struct {
	Spare      votequorum.Spare
	spareOf    spareKey
	SpareKnown bool
}

// spareKey identifies the data that the spare votes were counted from.
type spareKey struct {
	total, quorum, expected int
	quorate                 bool
	votes                   *corosync.MemberVotes
	nodes                   *topology.Node
	members                 int
}

// countSpare counts the spare votes again if something that they depend on has changed.
func (d *localDaemon) countSpare(c *topology.Cluster) {
	q := &d.Quorum
	if !q.Known || d.Members == nil || len(c.Quorum.NodeVotes) == 0 || len(q.Votes) == 0 {
		d.SpareKnown = false
		return
	}

	// The membership changes first, the votes a moment later. The last count stays valid until they agree again.
	if !d.VotesAgree() {
		return
	}

	key := spareKey{
		total:    q.Total,
		quorum:   q.Quorum,
		expected: q.Expected,
		quorate:  q.Quorate,
		votes:    SliceIdentity(q.Votes),
		nodes:    SliceIdentity(c.Nodes),
		members:  len(d.Members),
	}
	if d.SpareKnown && key == d.spareOf {
		return
	}

	d.spareState = spareState{spareOf: key, SpareKnown: true}
	if q.Quorate {
		h := votequorum.History{Quorum: q.Quorum, Expected: q.Expected, Members: d.Members}
		d.Spare = c.Quorum.Spare(h, d.Members, deviceVotes(q.Votes))
		d.Spare.Votes = max(0, q.Total-q.Quorum)
	}
}

// shortfall is what a ring lacked when it last had no quorum. It is zero once it has got those votes.
type shortfall struct {
	had, needed int

	// waived says that the ring has quorum now, although no node has joined it.
	waived bool
}

// followShortfall notices a ring that gets quorum without more votes. votequorum lowers the expected votes by itself
// only in a ring that has quorum, or joins one.
func (d *localDaemon) followShortfall() {
	q, s := &d.Quorum, &d.shortfall
	if !q.Known || !d.VotesAgree() {
		return
	}

	switch {
	case !q.Quorate:
		*s = shortfall{had: q.Total, needed: q.Quorum}
	case q.Total >= s.needed, q.Total > s.had && !s.waived:
		*s = shortfall{}
	default:
		s.waived = true
	}
}

// Quorate reports whether the node is known to have quorum.
func (d *localDaemon) Quorate() bool { return d.Quorum.Known && d.Quorum.Quorate }

// WaitingForAll reports whether votequorum gives no quorum until it has seen all votes.
func (d *localDaemon) WaitingForAll() bool {
	q := &d.Quorum
	enoughButNotAll := q.Total >= q.Quorum && q.Total < q.Expected

	return q.Known && !q.Quorate && enoughButNotAll && slices.Contains(q.Flags, "WaitForAll")
}

// VotesAgree reports whether the votes that votequorum counts are those of the known members.
func (d *localDaemon) VotesAgree() bool {
	var nodes, votes int
	for _, v := range d.Quorum.Votes {
		votes += v.Votes
		if v.ID != 0 {
			nodes++
		}
	}
	return nodes == len(d.Members) && votes == d.Quorum.Total
}

// membersVote reports whether votequorum has decided about the present members. The members change first. With a
// quorum device the decision can follow half a minute later. The result is true if either is unknown.
func (d *localDaemon) membersVote() bool {
	q := &d.Quorum
	if !q.Known || len(q.Votes) == 0 || d.Members == nil {
		return true
	}

	voting := 0
	for _, v := range q.Votes {
		if v.ID == 0 {
			continue
		}
		if !slices.Contains(d.Members, v.ID) {
			return false
		}
		voting++
	}
	return voting == len(d.Members)
}

// Decided reports whether votequorum has decided about exactly these members.
func (d *localDaemon) Decided(members []uint32) bool {
	return d.Quorum.Known && slices.Equal(d.Members, members) && d.membersVote()
}

// deviceVotes reports whether the quorum device gives its votes.
func deviceVotes(votes []corosync.MemberVotes) bool {
	return slices.ContainsFunc(votes, func(v corosync.MemberVotes) bool { return v.ID == 0 && v.Votes > 0 })
}
