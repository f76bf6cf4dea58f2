package facts

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// readOutcome determines which nodes have quorum, and which will have it if the present faults last. The Outcome is nil if the
// membership is not in question. It also returns the pairs of members that cannot reach each other.
func readOutcome(f *Facts) (*checker.Outcome, []Pair) {
	if !f.Clustered || f.In.Status.Daemon == corosync.DaemonStopped {
		return nil, nil
	}

	d := divide(f)
	if len(d.Far) == 0 && !d.tangled {
		return nil, d.deadPairs
	}

	o := &checker.Outcome{
		Happened:   !d.leaving && !d.tangled,
		Transitive: !d.tangled && !d.mixed,
		Since:      splitSince(f, d),
	}
	AddPartitions(o, partitions(f, d))

	if !o.Happened {
		// An idle token is up to one hold time old when the cut begins.
		tokenLoss := o.Since.Add(f.Token - f.In.Cluster.Timeouts.Hold)
		o.MembershipIn = checker.Seconds(max(0, tokenLoss.Add(f.Timers.Consensus).Sub(f.Now)))
		if !f.Ring.Forming {
			o.TokenLossIn = checker.Seconds(max(0, tokenLoss.Sub(f.Now)))
		}
	}

	if d.tangled {
		o.SetEffect(tangleText(f, d))
	} else {
		o.SetEffect(format.Textf("%s", checker.SidesText{Outcome: *o, Expected: ExpectedVotes(f)}))
	}
	return o, d.deadPairs
}

// tangleText describes members that cannot agree on a ring.
func tangleText(f *Facts, d Division) format.Text {
	first := d.deadPairs[0]
	text := format.Textf("%s and %s cannot reach each other", f.NodeName(first[0]), f.NodeName(first[1]))
	if more := len(d.deadPairs) - 1; more > 0 {
		text.Addf(" (nor can %d more %s)", more, format.Plural(more, "pair", "pairs"))
	}
	text.Addf(", but other nodes reach both, so they cannot agree on a membership: the ring will keep re-forming, and may exclude any of them")
	return text
}

// AddPartitions sets the partitions, and sorts their nodes by what happens to them.
func AddPartitions(o *checker.Outcome, partitions []checker.Partition) {
	o.Partitions = partitions
	o.Keeps = []checker.NodeRef{}
	o.Loses = []checker.NodeRef{}
	for _, p := range partitions {
		switch {
		case p.Basis == checker.BasisUnknown:
			o.Undecided = append(o.Undecided, p.Nodes...)
		case p.Quorate:
			o.Keeps = append(o.Keeps, p.Nodes...)
		default:
			o.Loses = append(o.Loses, p.Nodes...)
		}
	}
}

// splitSince returns when the fault began that changes the membership next or, if none does, that changed it last.
func splitSince(f *Facts, d Division) time.Time {
	var newest time.Time
	for _, c := range f.Cuts {
		if slices.ContainsFunc(c.Peers, (*Peer).InRing) {
			return c.state.Since
		}
		newest = c.state.Since
	}

	for _, p := range f.Peers {
		switch {
		case CorosyncStopped(f, p) && p.InRing():
			return p.KnetSince
		case p.Lost() && len(f.Cuts) == 0:
			newest = instants.Later(newest, p.State.LeftAt)
		}
	}
	if d.tangled {
		return f.Now.Add(-f.pairGap(d.deadPairs[0]))
	}
	return instants.Later(newest, f.Started)
}

// partitions returns the quorum of each side, this node's first.
func partitions(f *Facts, d Division) []checker.Partition {
	certain := divisionCertain(f, d)

	// While a ring with partial connectivity forms, Corosync still shows the quorum of the last ring, which some members may have
	// left.
	stale := d.mixed && f.Ring.Forming && f.Daemon.Quorate()

	var near []checker.Partition
	switch {
	case d.tangled:
		near = []checker.Partition{partitionOf(f, d.Here, VotingHistory(f, d), false)}
		near[0].Quorate = false
		near[0].Basis = checker.BasisUnknown
		near[0].Reason = "the ring cannot agree on its members"
	case !d.leaving && f.Daemon.Decided(d.Here) && !stale && !losingVote(f):
		// Corosync has decided, so report its result instead of a prediction.
		near = LocalPartitions(f, d)
		if contradicted(f, near[0]) {
			near = []checker.Partition{predictedHere(f, d, false)}
		}
	default:
		near = []checker.Partition{predictedHere(f, d, certain)}
	}
	near[0].Local = true

	all := near
	for _, s := range d.Far {
		p := farPartition(f, d, s, near)

		// Nothing is known of the connections inside of a far side, so only its loss of quorum can be certain.
		p.Certain = certain && !s.apart && p.Basis == checker.BasisPredicted && !p.Quorate && !mayRegroup(f, d, s)
		all = append(all, p)
	}

	// The device votes for one side only, so what is seen of another side corrects a prediction for this one.
	seenQuorate := func(p checker.Partition) bool { return p.Apart && p.Quorate && p.Basis == checker.BasisObserved }
	if f.Voting.Device != nil && all[0].Basis == checker.BasisPredicted && slices.ContainsFunc(all[1:], seenQuorate) {
		all[0] = partitionOf(f, d.Here, VotingHistory(f, d), false)
		all[0].Local = true
	}
	return all
}

// mayRegroup reports whether nodes that are leaving this ring could have quorum with those that are outside it already.
// A dead path to this node may be all that has kept them apart.
func mayRegroup(f *Facts, d Division, leaving Side) bool {
	nodes := slices.Clone(leaving.Nodes)
	for _, s := range d.Far {
		if s.apart {
			nodes = append(nodes, s.Nodes...)
		}
	}
	slices.Sort(nodes)

	return len(nodes) > len(leaving.Nodes) && f.Voting.Outcome(VotingHistory(f, d), nodes, f.Voting.Device != nil).Quorate
}

// contradicted reports whether this node has quorum, while another node of its partition reports none, or has just joined and is not
// heard yet. Each node decides by itself, and with packet loss that can take seconds. The quorum is then not an observed fact yet.
func contradicted(f *Facts, here checker.Partition) bool {
	denies := func(n checker.NodeRef) bool {
		switch p := f.Peer(n.ID); {
		case p == nil:
			return false
		case f.Current(p.View):
			return p.View.Corosync && !p.View.Quorate
		default:
			return f.Within(p.State.JoinedAt, f.Token+f.Timers.Consensus)
		}
	}

	return here.Quorate && slices.ContainsFunc(here.Nodes, denies)
}

// keepsQuorumAlone reports whether a member of this ring has a lasting quorum that this node lacks. It may expect fewer
// votes, or the server of the device may have refused this node when it came back.
func keepsQuorumAlone(f *Facts, node uint32) bool {
	p := f.Peer(node)
	if p == nil || !f.Current(p.View) || !p.View.Corosync || !p.View.Quorate || f.Daemon.Quorate() {
		return false
	}

	// Otherwise the member is about to lose its quorum, with the last ring or with the vote of the device.
	inThisRing := p.View.RingSeq == f.In.Status.RingID.Seq && p.View.Members == len(f.Daemon.Members)
	changed := instants.Later(f.Daemon.membersAt, f.Daemon.quorateAt)

	return inThisRing && !f.Device.Node(f.Local.ID).Lost() && f.Ago(changed) >= 2*BulletinLag && p.View.At.After(changed)
}

// losingVote reports whether this node still counts the vote of a device that it has lost, and that has cost another member
// its quorum already. Each corosync-qdevice notices the loss at its own heartbeat.
func losingVote(f *Facts) bool {
	if !f.Daemon.Quorate() || !f.Device.Node(f.Local.ID).Lost() {
		return false
	}

	return len(PeersWith(f, MemberWithoutQuorum)) > 0
}

// VotingHistory returns the state from which votequorum decides about the sides.
func VotingHistory(f *Facts, d Division) votequorum.History {
	h := votequorum.History{Members: slices.Clone(d.Here)}
	for _, s := range d.Far {
		h.Members = append(h.Members, s.Nodes...)
	}
	slices.Sort(h.Members)

	switch q := &f.In.Status.Quorum; {
	case f.Daemon.Fresh && q.Known:
		h.Quorum = q.Quorum
		h.Expected = q.Expected
		h.Waiting = f.Daemon.WaitingForAll()
	case len(f.Cuts) > 0:
		old := f.Cuts[len(f.Cuts)-1].state.History
		h.Quorum = old.Quorum
		h.Expected = old.Expected
		h.Waiting = old.Waiting
	}
	return h
}

// ExpectedVotes returns the expected votes of the daemon, or else those of the file.
func ExpectedVotes(f *Facts) int {
	return f.Voting.Outcome(VotingHistory(f, Division{}), nil, false).Expected
}

// partitionOf returns what votequorum's rules give for a set of nodes.
func partitionOf(f *Facts, nodes []uint32, h votequorum.History, device bool) checker.Partition {
	r := f.Voting.Outcome(h, nodes, device)
	p := checker.Partition{Nodes: f.Refs(nodes), Quorate: r.Quorate, Votes: r.Votes, Needed: r.Needed, Reason: r.Reason}

	switch {
	case r.Decisive && device:
		p.Reason += "; the QDevice's vote is among them"
	case r.Decisive:
		p.Reason += "; the QDevice's vote is missing"
	}
	return p
}

// LocalPartitions returns the decision of the local votequorum. Members with another result are a second partition, as
// when only some have the vote of the quorum device. So are those that may have it.
func LocalPartitions(f *Facts, d Division) []checker.Partition {
	q := &f.In.Status.Quorum
	h := VotingHistory(f, d)
	device := deviceVotes(q.Votes)

	var alike, others, open []uint32
	decisive := f.Voting.Outcome(h, d.Here, device).Decisive
	for _, n := range d.Here {
		vote := f.Device.Node(n).Vote
		differs := vote != checker.Unknown && (vote == checker.Yes) != device

		switch {
		case keepsQuorumAlone(f, n):
			others = append(others, n)
		case !decisive, n == f.Local.ID:
			alike = append(alike, n)
		case differs && mayDiffer(f, n):
			others = append(others, n)
		case !device && vote != checker.No && onlyHereLost(f, n):
			open = append(open, n)
		default:
			alike = append(alike, n)
		}
	}

	own := partitionOf(f, d.Here, h, device)
	if own.Quorate != q.Quorate || own.Votes != q.Total || own.Needed != q.Quorum {
		own.Reason = fmt.Sprintf("%d of %d votes, %d needed", q.Total, q.Expected, q.Quorum)
	}
	own.Nodes = f.Refs(alike)
	own.Basis = checker.BasisObserved
	own.Quorate = q.Quorate
	own.Votes = q.Total
	own.Needed = q.Quorum

	all := []checker.Partition{own}
	if len(others) > 0 {
		other := partitionOf(f, d.Here, h, !device)
		other.Nodes = f.Refs(others)
		if !other.Quorate && !own.Quorate {
			other.Quorate, other.Reason = true, "they expect fewer votes than this node"
		}
		if !slices.ContainsFunc(others, func(n uint32) bool { return f.Peer(n).View.Quorate != other.Quorate }) {
			other.Basis = checker.BasisObserved
		}
		all = append(all, other)
	}
	if len(open) > 0 {
		undecided := WithDeviceVote(f, d.Here, h, checker.Unknown)
		undecided.Nodes = f.Refs(open)
		all = append(all, undecided)
	}

	return all
}

// onlyHereLost reports whether this node has lost the device, and a member is not known to have.
func onlyHereLost(f *Facts, node uint32) bool {
	return f.Device.Node(f.Local.ID).Lost() && !f.Device.Node(node).Lost()
}

// mayDiffer reports whether a member can really have another quorum result than this node: exactly one of the two has lost the
// QDevice, and the member's bulletin is from the present ring. Any other difference comes from an outdated bulletin.
func mayDiffer(f *Facts, node uint32) bool {
	p := f.Peer(node)

	if p == nil || !f.Current(p.View) || (f.Ring.Young && p.View.RingSeq != f.In.Status.RingID.Seq) {
		return false
	}

	return f.Device.Node(node).Lost() != f.Device.Node(f.Local.ID).Lost()
}

// predictedHere returns the quorum that this side will have.
func predictedHere(f *Facts, d Division, certain bool) checker.Partition {
	h := VotingHistory(f, d)
	if f.Daemon.Members != nil && f.Voting.Device == nil && d.leaving {
		h.Members = f.Daemon.Members // auto_tie_breaker looks at the membership before this change
	}

	p := WithDeviceVote(f, d.Here, h, voteHere(f, d, h))

	// The server does not always give its vote to a node that has none when it joins a side.
	lacksVote := func(n uint32) bool { return f.Device.Node(n).Vote == checker.No }
	needsVote := p.Quorate && !f.Voting.Outcome(h, d.Here, false).Quorate

	p.Certain = certain && p.Basis == checker.BasisPredicted && !(needsVote && slices.ContainsFunc(d.Here, lacksVote))
	return p
}

// farPartition returns the quorum of a side that this node is cut off from.
func farPartition(f *Facts, d Division, s Side, near []checker.Partition) checker.Partition {
	h := VotingHistory(f, d)
	h.Waiting = false
	if c := f.cutOf(s.Nodes[0]); c != nil && f.Voting.Device == nil {
		h = c.state.History
	}

	p := WithDeviceVote(f, s.Nodes, h, voteThere(f, d, s, near))
	if v := speaksFor(f, s, h); v != nil {
		if p.Basis == checker.BasisUnknown || p.Quorate != v.Quorate {
			p = partitionOf(f, s.Nodes, h, v.Quorate)
		}
		p.Quorate = v.Quorate
		p.Basis = checker.BasisObserved
	} else if hearsNobody(f, d) && len(s.Nodes) > 1 && p.Quorate && !seenTogether(f, s.Nodes) {
		// A dead switch looks the same from here as a fault of this node's own cable, and then no node has quorum.
		p.Basis, p.Quorate = checker.BasisUnknown, false
		p.Reason = "this node reaches no other node, so it cannot tell whether they still reach each other"
	}
	p.Apart = s.apart
	return p
}

// hearsNobody reports whether this node is alone on its side, and gets no packets from any other agent.
func hearsNobody(f *Facts, d Division) bool {
	heard := func(p *Peer) bool { return (p.Heard && !p.Out) || p.Direction() == checker.DirectionForward }

	return len(d.Here) == 1 && !slices.ContainsFunc(f.Peers, heard)
}

// speaksFor returns a bulletin that shows the quorum of a far side, or nil. The bulletin must be recent, and from a ring of exactly
// the nodes of that side. Such a bulletin arrives over the management network, or if only one direction or only some pairs are cut.
func speaksFor(f *Facts, s Side, h votequorum.History) *checker.PeerView {
	var views []*checker.PeerView
	for _, v := range f.Views {
		ownRing := v.Corosync && v.Members == len(s.Nodes) && v.RingRep == s.Nodes[0]
		if s.apart && ownRing && slices.Contains(s.Nodes, v.Node) && f.Ago(v.At) <= BulletinLag {
			views = append(views, v)
		}
	}
	if len(views) == 0 || slices.ContainsFunc(views, func(v *checker.PeerView) bool { return v.Quorate != views[0].Quorate }) {
		return nil
	}

	// A node that has just joined has no quorum until the ring has synchronized, and its bulletin may be an older one.
	lacks := func(v *checker.PeerView) bool { return slices.Contains(s.Nodes, v.Node) && f.Current(v) && !v.Quorate }
	if views[0].Quorate && slices.ContainsFunc(f.Views, lacks) {
		return nil
	}

	// A ring keeps counting the vote of a failed node for some seconds, so this quorum may be about to end.
	loses := func(v *checker.PeerView) bool {
		return slices.ContainsFunc(s.Nodes, func(node uint32) bool { return missesLong(v, node) })
	}
	if views[0].Quorate && slices.ContainsFunc(views, loses) {
		return nil
	}

	// Each node gets the vote of the device by itself, so where that vote decides, no node speaks for another.
	byDevice := f.Voting.Outcome(h, s.Nodes, false).Decisive
	if byDevice && len(views) < len(s.Nodes) {
		return nil
	}

	// The device votes for one side. The other counts that vote until its timeout, which is no lasting quorum.
	countsVote := func(node uint32) bool { return f.Device.Node(node).Vote == checker.Yes }
	if byDevice && views[0].Quorate && countsVote(f.Local.ID) && slices.ContainsFunc(s.Nodes, countsVote) {
		return nil
	}
	return views[0]
}
