package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// readOutcome judges who has quorum, and who will have it if the present faults last. The Outcome is nil if the
// membership is not in question. It also returns the members that cannot reach each other.
func readOutcome(f *facts) (*Outcome, []pair) {
	if !f.clustered || f.in.Status.Daemon == corosync.DaemonStopped {
		return nil, nil
	}

	d := divide(f)
	if len(d.far) == 0 && !d.tangled {
		return nil, d.deadPairs
	}

	o := &Outcome{
		Happened:   !d.leaving && !d.tangled,
		Transitive: !d.tangled && !d.mixed,
		Since:      splitSince(f, d),
	}
	o.add(partitions(f, d))

	if !o.Happened {
		// An idle token is up to one hold time old when the cut begins.
		tokenLoss := o.Since.Add(f.token - f.in.Cluster.Timeouts.Hold)
		o.MembershipIn = Seconds(max(0, tokenLoss.Add(f.timers.Consensus).Sub(f.now)))
		if !f.ring.forming {
			o.TokenLossIn = Seconds(max(0, tokenLoss.Sub(f.now)))
		}
	}

	if d.tangled {
		o.setEffect(tangleText(f, d))
	} else {
		o.setEffect(format.Textf("%s", sides{*o, expectedVotes(f)}))
	}
	return o, d.deadPairs
}

// tangleText describes members that cannot agree on a ring.
func tangleText(f *facts, d division) format.Text {
	first := d.deadPairs[0]
	text := format.Textf("%s and %s cannot reach each other", f.nodeName(first[0]), f.nodeName(first[1]))
	if more := len(d.deadPairs) - 1; more > 0 {
		text.Addf(" (nor can %d more %s)", more, format.Plural(more, "pair", "pairs"))
	}
	text.Addf(", but other nodes reach both, so the ring cannot agree: it will re-form again and again, and may expel any of them")
	return text
}

// add sets the partitions, and sorts their nodes by what happens to them.
func (o *Outcome) add(partitions []Partition) {
	o.Partitions = partitions
	o.Keeps = []NodeRef{}
	o.Loses = []NodeRef{}
	for _, p := range partitions {
		switch {
		case p.Basis == BasisUnknown:
			o.Undecided = append(o.Undecided, p.Nodes...)
		case p.Quorate:
			o.Keeps = append(o.Keeps, p.Nodes...)
		default:
			o.Loses = append(o.Loses, p.Nodes...)
		}
	}
}

// splitSince returns when the fault began that changes the membership next or, if none does, that changed it last.
func splitSince(f *facts, d division) time.Time {
	var newest time.Time
	for _, c := range f.cuts {
		if slices.ContainsFunc(c.peers, (*peer).inRing) {
			return c.state.Since
		}
		newest = c.state.Since
	}

	for _, p := range f.peers {
		switch {
		case corosyncStopped(f, p) && p.inRing():
			return p.knetSince
		case p.lost() && len(f.cuts) == 0:
			newest = instants.Later(newest, p.state.leftAt)
		}
	}
	if d.tangled {
		return f.now.Add(-f.pairGap(d.deadPairs[0]))
	}
	return instants.Later(newest, f.started)
}

// partitions returns the quorum of each side, this node's first.
func partitions(f *facts, d division) []Partition {
	certain := divisionCertain(f, d)

	// While such a ring forms, Corosync shows the quorum of the last one, which some members may have left.
	stale := d.mixed && f.ring.forming && f.daemon.quorate()

	var near []Partition
	switch {
	case d.tangled:
		near = []Partition{partitionOf(f, d.here, votingHistory(f, d), false)}
		near[0].Quorate = false
		near[0].Basis = BasisUnknown
		near[0].Reason = "the ring cannot agree on its members"
	case !d.leaving && f.daemon.decided(d.here) && !stale && !losingVote(f):
		near = observedHere(f, d)
		if contradicted(f, near[0]) {
			near = []Partition{predictedHere(f, d, false)}
		}
	default:
		near = []Partition{predictedHere(f, d, certain)}
	}
	near[0].Local = true

	all := near
	for _, s := range d.far {
		p := farPartition(f, d, s, near)

		// Nothing is known of the connections inside of a far side, so only its loss of quorum can be certain.
		p.Certain = certain && !s.apart && p.Basis == BasisPredicted && !p.Quorate && !mayRegroup(f, d, s)
		all = append(all, p)
	}

	// The device votes for one side only, so what is seen of another side corrects a prediction for this one.
	seenQuorate := func(p Partition) bool { return p.Apart && p.Quorate && p.Basis == BasisObserved }
	if f.voting.Device != nil && all[0].Basis == BasisPredicted && slices.ContainsFunc(all[1:], seenQuorate) {
		all[0] = partitionOf(f, d.here, votingHistory(f, d), false)
		all[0].Local = true
	}
	return all
}

// mayRegroup reports whether nodes that are leaving this ring could have quorum with those that are outside it already.
// A dead path to this node may be all that has kept them apart.
func mayRegroup(f *facts, d division, leaving side) bool {
	nodes := slices.Clone(leaving.nodes)
	for _, s := range d.far {
		if s.apart {
			nodes = append(nodes, s.nodes...)
		}
	}
	slices.Sort(nodes)

	return len(nodes) > len(leaving.nodes) && f.voting.Outcome(votingHistory(f, d), nodes, f.voting.Device != nil).Quorate
}

// contradicted reports whether another node of a partition says the opposite about its quorum. Each node decides by itself:
// while packets are lost that can take seconds, and some may expect fewer votes than others.
func contradicted(f *facts, here Partition) bool {
	denies := func(n NodeRef) bool {
		p := f.peer(n.ID)
		if p == nil || !f.current(p.view) || !p.view.Corosync || p.view.Quorate == here.Quorate {
			return false
		}

		// Any other member that still has quorum is about to lose it, with the last ring or with the vote of the device.
		inThisRing := p.view.RingSeq == f.in.Status.RingID.Seq && p.view.Members == len(f.daemon.members)

		return here.Quorate || f.voting.Device == nil && inThisRing && f.ago(f.daemon.membersAt) >= 2*bulletinLag
	}

	return slices.ContainsFunc(here.Nodes, denies)
}

// losingVote reports whether this node still counts the vote of a device that it has lost, and that has cost another member
// its quorum already. Each corosync-qdevice notices the loss at its own heartbeat.
func losingVote(f *facts) bool {
	if !f.daemon.quorate() || !f.device.Node(f.local.ID).Lost() {
		return false
	}

	return len(peersWith(f, memberWithoutQuorum)) > 0
}

// votingHistory returns the state from which votequorum decides about the sides.
func votingHistory(f *facts, d division) votequorum.History {
	h := votequorum.History{Members: slices.Clone(d.here)}
	for _, s := range d.far {
		h.Members = append(h.Members, s.nodes...)
	}
	slices.Sort(h.Members)

	switch q := &f.in.Status.Quorum; {
	case f.daemon.fresh && q.Known:
		h.Quorum = q.Quorum
		h.Expected = q.Expected
		h.Waiting = f.daemon.waitingForAll()
	case len(f.cuts) > 0:
		old := f.cuts[len(f.cuts)-1].state.History
		h.Quorum = old.Quorum
		h.Expected = old.Expected
		h.Waiting = old.Waiting
	}
	return h
}

// expectedVotes returns the expected votes of the daemon, or else those of the file.
func expectedVotes(f *facts) int {
	return f.voting.Outcome(votingHistory(f, division{}), nil, false).Expected
}

// partitionOf returns what votequorum's rules give for a set of nodes.
func partitionOf(f *facts, nodes []uint32, h votequorum.History, device bool) Partition {
	r := f.voting.Outcome(h, nodes, device)
	p := Partition{Nodes: f.refs(nodes), Quorate: r.Quorate, Votes: r.Votes, Needed: r.Needed, Reason: r.Reason}

	switch {
	case r.Decisive && device:
		p.Reason += "; the QDevice's vote is among them"
	case r.Decisive:
		p.Reason += "; the QDevice's vote is missing"
	}
	return p
}

// observedHere returns the decision of the local votequorum. If the vote of the quorum device decides, and only some
// members have it, the others are a second partition. So are those that may have it.
func observedHere(f *facts, d division) []Partition {
	q := &f.in.Status.Quorum
	h := votingHistory(f, d)
	device := deviceVotes(q.Votes)

	var alike, others, open []uint32
	decisive := f.voting.Outcome(h, d.here, device).Decisive
	for _, n := range d.here {
		vote := f.device.Node(n).Vote
		differs := vote != Unknown && (vote == Yes) != device

		switch {
		case !decisive, n == f.local.ID:
			alike = append(alike, n)
		case differs && mayDiffer(f, n):
			others = append(others, n)
		case !device && vote != No && onlyHereLost(f, n):
			open = append(open, n)
		default:
			alike = append(alike, n)
		}
	}

	own := partitionOf(f, d.here, h, device)
	if own.Quorate != q.Quorate || own.Votes != q.Total || own.Needed != q.Quorum {
		own.Reason = fmt.Sprintf("%d of %d votes, %d needed", q.Total, q.Expected, q.Quorum)
	}
	own.Nodes = f.refs(alike)
	own.Basis = BasisObserved
	own.Quorate = q.Quorate
	own.Votes = q.Total
	own.Needed = q.Quorum

	all := []Partition{own}
	if len(others) > 0 {
		other := partitionOf(f, d.here, h, !device)
		other.Nodes = f.refs(others)
		if !slices.ContainsFunc(others, func(n uint32) bool { return f.peer(n).view.Quorate != other.Quorate }) {
			other.Basis = BasisObserved
		}
		all = append(all, other)
	}
	if len(open) > 0 {
		undecided := withDeviceVote(f, d.here, h, Unknown)
		undecided.Nodes = f.refs(open)
		all = append(all, undecided)
	}

	return all
}

// onlyHereLost reports whether this node has lost the device, and a member is not known to have.
func onlyHereLost(f *facts, node uint32) bool {
	return f.device.Node(f.local.ID).Lost() && !f.device.Node(node).Lost()
}

// mayDiffer reports whether a member can have another fate than this node: just one of the two has lost the device, and the
// member has spoken since the ring got these members. Any other difference is that of a bulletin from before the vote came or went.
func mayDiffer(f *facts, node uint32) bool {
	p := f.peer(node)

	if p == nil || !f.current(p.view) || f.ring.young && p.view.RingSeq != f.in.Status.RingID.Seq {
		return false
	}

	return f.device.Node(node).Lost() != f.device.Node(f.local.ID).Lost()
}

// predictedHere returns the quorum that this side will have.
func predictedHere(f *facts, d division, certain bool) Partition {
	h := votingHistory(f, d)
	if f.daemon.members != nil && f.voting.Device == nil && d.leaving {
		h.Members = f.daemon.members // auto_tie_breaker looks at the membership before this change
	}

	p := withDeviceVote(f, d.here, h, voteHere(f, d, h))
	p.Certain = certain && p.Basis == BasisPredicted
	return p
}

// farPartition returns the quorum of a side that this node is cut off from.
func farPartition(f *facts, d division, s side, near []Partition) Partition {
	h := votingHistory(f, d)
	h.Waiting = false
	if c := f.cutOf(s.nodes[0]); c != nil && f.voting.Device == nil {
		h = c.state.History
	}

	p := withDeviceVote(f, s.nodes, h, voteThere(f, d, s, near))
	if v := speaksFor(f, s, h); v != nil {
		if p.Basis == BasisUnknown || p.Quorate != v.Quorate {
			p = partitionOf(f, s.nodes, h, v.Quorate)
		}
		p.Quorate = v.Quorate
		p.Basis = BasisObserved
	}
	p.Apart = s.apart
	return p
}

// speaksFor returns a bulletin that shows the quorum of a far side: a new one, from a ring of exactly its nodes. There
// can be one if only one direction or only some pairs are cut.
func speaksFor(f *facts, s side, h votequorum.History) *PeerView {
	var views []*PeerView
	for _, v := range f.views {
		ownRing := v.Corosync && v.Members == len(s.nodes) && v.RingRep == s.nodes[0]
		if s.apart && ownRing && slices.Contains(s.nodes, v.Node) && f.ago(v.At) <= bulletinLag {
			views = append(views, v)
		}
	}
	if len(views) == 0 || slices.ContainsFunc(views, func(v *PeerView) bool { return v.Quorate != views[0].Quorate }) {
		return nil
	}

	// A ring counts the vote of a node that has gone for some seconds more.
	loses := func(v *PeerView) bool {
		return slices.ContainsFunc(s.nodes, func(node uint32) bool { return v.missesLong(node) })
	}
	if views[0].Quorate && slices.ContainsFunc(views, loses) {
		return nil
	}

	// Each node gets the vote of the device by itself, so where that vote decides, no node speaks for another.
	byDevice := f.voting.Outcome(h, s.nodes, false).Decisive
	if byDevice && len(views) < len(s.nodes) {
		return nil
	}

	// The device votes for one side. The other counts that vote until its timeout, which is no lasting quorum.
	countsVote := func(node uint32) bool { return f.device.Node(node).Vote == Yes }
	if byDevice && views[0].Quorate && countsVote(f.local.ID) && slices.ContainsFunc(s.nodes, countsVote) {
		return nil
	}
	return views[0]
}
