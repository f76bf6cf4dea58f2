package explain

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// downtimes finds the losses of contact that no known fault explains, and makes faults of them.
func (l *Logs) downtimes(known []*fault) (out []*fault) {
	var all []down
	for _, n := range l.nodes {
		all = append(all, slices.DeleteFunc(slices.Clone(n.downs), func(d down) bool { return l.explainsDown(known, d) })...)
	}
	slices.SortStableFunc(all, func(a, b down) int { return a.At.Compare(b.At) })

	var group episode
	for _, e := range episodes(all) {
		if len(group.downs) > 0 && !group.continuesWith(e) {
			out = append(out, l.faultsOf(group.downs)...)
			group = episode{}
		}
		group.downs = append(group.downs, e.downs...)
		group.end = instants.Later(group.end, e.end)
		group.episodes++
		group.lasted = e.lasted
	}
	out = append(out, l.faultsOf(group.downs)...)

	for _, f := range out {
		f.carriers = l.carriersAt(f.downs)
	}
	return out
}

// episode is links that were down at the same time, or several such episodes that belong together.
type episode struct {
	downs    []down
	end      time.Time
	lasted   bool // the links stayed down for long; of several episodes, those of the last
	episodes int
}

// episodes groups downs, which are sorted by time, into episodes.
func episodes(all []down) (out []episode) {
	const spread = 15 * time.Second // The nodes notice one failure within this time.

	for _, d := range all {
		if len(out) == 0 || d.At.After(out[len(out)-1].end) && d.At.Sub(out[len(out)-1].downs[0].At) > spread {
			out = append(out, episode{episodes: 1})
		}
		e := &out[len(out)-1]
		e.downs = append(e.downs, d)
		e.lasted = e.lasted || !d.brief()

		// A spare link that stays down does not tie together all that happens meanwhile.
		e.end = instants.Later(e.end, instants.Later(d.At, instants.Earlier(d.up, d.At.Add(nearby))))
		if d.whole {
			e.end = instants.Later(e.end, d.reached)
		}
	}
	return out
}

// continuesWith reports whether the next episode is more of the same fault. Short downtimes that follow each other are one
// fault. A long one stands alone, unless links were flapping just before or after it.
func (e episode) continuesWith(next episode) bool {
	if next.downs[0].At.Sub(e.end) >= quietPeriod {
		return false
	}
	if next.downs[0].At.Sub(e.end) > proxmox.ResetLatest && slices.ContainsFunc(next.downs, down.outlastsWatchdog) {
		return false // What came before was over too long ago to have caused a reset.
	}
	if next.downs[0].At.Sub(e.end) > 2*briefDowntime && (e.cleanCut() || next.cleanCut()) {
		return false
	}
	if !e.lasted && !next.lasted {
		return true
	}
	return e.episodes > 1 || mostDowns(e.downs) > 1 || mostDowns(next.downs) > 1
}

// cleanCut reports whether nodes lost all their links to each other once, at one moment, and for long. Losses take the links
// down one by one.
func (e episode) cleanCut() bool {
	together := e.downs[len(e.downs)-1].At.Sub(e.downs[0].At) <= longerThanAMoment
	long := slices.ContainsFunc(e.downs, func(d down) bool { return d.reached.IsZero() || d.reached.Sub(d.At) >= briefDowntime })
	partial := slices.ContainsFunc(e.downs, func(d down) bool { return !d.whole })
	return together && long && !partial && mostDowns(e.downs) == 1
}

// outlastsWatchdog reports whether contact was lost for so long that HA reset the node, or would have.
func (d down) outlastsWatchdog() bool {
	if e := d.node.endIn(d.At, d.At.Add(2*nearby)); e != nil && e.At.After(d.At) && !d.brief() {
		return e.By == ByWatchdog || e.withoutQuorum != nil
	}
	return d.whole && d.reached.Sub(d.At) >= proxmox.WatchdogTimeout
}

// mostDowns returns how often the worst link went down.
func mostDowns(downs []down) (most int) {
	times := map[downKey]int{}
	for _, d := range downs {
		times[d.key()]++
		most = max(most, times[d.key()])
	}
	return most
}

// divide returns the downs for which a condition holds, and the others.
func divide(downs []down, holds func(down) bool) (with, without []down) {
	for _, d := range downs {
		if holds(d) {
			with = append(with, d)
		} else {
			without = append(without, d)
		}
	}
	return with, without
}

// divideByPair is like divide, but keeps the downs of a pair together: the condition has to hold for one of them.
func divideByPair(downs []down, holds func(down) bool) (with, without []down) {
	pairs := map[incident.Path]bool{}
	for _, d := range downs {
		pairs[d.pair()] = pairs[d.pair()] || holds(d)
	}
	return divide(downs, func(d down) bool { return pairs[d.pair()] })
}

// faultsOf makes faults of the losses of one period. They can have several causes, so each pair of nodes is judged by
// its own lines: its peer did not run, its links flapped, one of its links failed, or it was cut.
func (l *Logs) faultsOf(downs []down) (out []*fault) {
	for _, id := range peersOf(downs) {
		anew := l.startedAnew(id, downs)
		if ended := func(d down) bool { return d.peer == id && (anew || l.peerEnded(d)) }; slices.ContainsFunc(downs, ended) {
			own, others := divide(downs, ended)
			out = append(out, l.absence(l.endOfCorosync(id, own[0].At), id, own))
			downs = others
		}
	}

	lasting, brief := divideByPair(downs, func(d down) bool { return !d.brief() })
	if flaps(lasting) || !slices.ContainsFunc(lasting, down.endured) {
		lasting, brief = downs, nil
	}
	for _, part := range [][]down{lasting, brief} {
		if confidence := l.showsLoss(part); confidence != None {
			out = append(out, l.packetLoss(part, confidence))
			continue
		}

		whole, spare := divideByPair(part, func(d down) bool { return !l.hadOtherLink(d) })
		out = append(out, l.cuts(whole)...)
		for len(spare) > 0 {
			var same []down
			link := spare[0].link
			same, spare = divide(spare, func(d down) bool { return d.link == link })
			out = append(out, l.linkFailure(same))
		}
	}
	return l.joinAbsences(out)
}

// joinAbsences makes one fault of a node that the others lost at one moment, also if it was back sooner for some.
func (l *Logs) joinAbsences(all []*fault) (out []*fault) {
	isAbsence := func(f *fault) bool { return f.cause == absent || f.cause == unheard }

	for _, f := range all {
		i := slices.IndexFunc(out, func(o *fault) bool {
			return isAbsence(f) && isAbsence(o) && f.ids[0] == o.ids[0] && f.from.Sub(o.from).Abs() <= longerThanAMoment
		})
		if i < 0 {
			out = append(out, f)
			continue
		}

		downs := slices.Concat(out[i].downs, f.downs)
		slices.SortStableFunc(downs, func(a, b down) int { return a.At.Compare(b.At) })
		out[i] = l.absence(absenceOf(downs), f.ids[0], downs)
	}
	return out
}

// peersOf returns the nodes that were lost.
func peersOf(downs []down) (ids []uint32) {
	for _, d := range downs {
		ids = appendNew(ids, d.peer)
	}
	return ids
}

// witnessesOf returns the nodes that logged the losses.
func witnessesOf(downs []down) (nodes []*node) {
	for _, d := range downs {
		nodes = appendNew(nodes, d.node)
	}
	return nodes
}

// startedAnew reports whether Corosync started on a node while the others had lost it, and had logged no trouble before.
// downs are all losses of the period.
func (l *Logs) startedAnew(id uint32, downs []down) bool {
	var own []down
	for _, d := range downs {
		if d.peer == id {
			own = append(own, d)
		}
	}

	n := l.byID(id)
	if n == nil || n.guessed || flaps(own) {
		return false
	}
	from := own[0].At
	until := n.until()
	if back := own[len(own)-1].reached; !back.IsZero() {
		until = back.Add(clockNoise)
	}

	start := n.first(from.Add(-clockNoise), until, logs.CorosyncStart)
	if start == nil || n.endIn(from, start.At) != nil || n.has(from, start.At, logs.CorosyncStops, logs.CorosyncStop) {
		return false
	}
	before, _ := divide(downs, func(d down) bool { return d.peer != id && d.At.Before(start.At) })
	return !answers(n, own, before) && !l.ranOn(id, own)
}

// peerEnded reports whether one loss of contact lasted until Corosync started anew on the peer, which had logged nothing
// meanwhile, and had not lost this node. It tells the end of a daemon from other trouble at the same time.
func (l *Logs) peerEnded(d down) bool {
	n := l.byID(d.peer)
	if n == nil || n.guessed || d.node.guessed || d.up.IsZero() {
		return false
	}
	start := n.first(d.At, d.up, logs.CorosyncStart)
	if start == nil || n.endIn(d.At, start.At) != nil || n.has(d.At.Add(-briefDowntime), start.At, logs.CorosyncStops, logs.CorosyncStop) {
		return false
	}

	spoke := slices.ContainsFunc(n.between(d.At.Add(time.Second), start.At.Add(-1)), func(s *sign) bool { return s.daemon() == logs.Corosync })
	lostIt := slices.ContainsFunc(n.downs, func(o down) bool {
		downAtStart := o.At.Before(start.At) && (o.up.IsZero() || !o.up.Before(start.At))
		return o.peer == d.node.id && downAtStart && o.At.After(d.At.Add(-nearby))
	})
	return !spoke && !lostIt
}

// answers reports whether a node logged the loss of one of the nodes that lost it. own are the losses of that node.
func answers(n *node, own, others []down) bool {
	return slices.ContainsFunc(others, func(d down) bool {
		return d.node == n && slices.ContainsFunc(own, func(o down) bool { return o.node.id == d.peer || o.node.guessed || n.guessed })
	})
}

// ranOn reports whether a node that logged no link as down was running Corosync while the others had lost it.
func (l *Logs) ranOn(id uint32, downs []down) bool {
	n := l.byID(id)
	first := slices.IndexFunc(downs, func(d down) bool { return d.peer == id })
	if n == nil || n.guessed || first < 0 {
		return false
	}

	d := downs[first]
	from, until := d.At.Add(clockNoise), d.At.Add(nearby)
	if !d.ofLink() { // The node logs its own ring at the same time, and a node that stalled would log it later.
		from = d.At.Add(-clockNoise)
	}
	if !d.reached.IsZero() {
		until = instants.Earlier(until, d.reached.Add(-clockNoise))
	}
	if start := n.first(d.At.Add(-clockNoise), until, logs.CorosyncStart); start != nil {
		until = start.At.Add(-time.Second)
	}
	return n.has(from, until, logs.TokenLate, logs.TokenLost, logs.NoLinks, logs.QuorumLost, logs.LeaveMissing) ||
		n.has(from, until, logs.PmxcfsNoQuorum) && !n.has(d.At.Add(-nearby), until, logs.PmxcfsNoCorosync)
}

// flaps reports whether the same links went down again and again.
func flaps(downs []down) bool {
	keys := map[downKey]bool{}
	for _, d := range downs {
		keys[d.key()] = true
	}
	most := mostDowns(downs)
	return most >= 3 || most > 1 && len(downs) >= 2*len(keys)
}

// showsLoss returns how sure it is that links went down because they lost some packets. In a cut both ends lose a link,
// and all links are down at the same time. With losses each end of each link fails by itself, and is back at once.
func (l *Logs) showsLoss(downs []down) Confidence {
	if len(downs) == 0 {
		return None
	}
	if flaps(downs) {
		switch {
		case bothEnds(downs, func(a, b down) bool { return true }):
			return Certain
		case len(peersOf(downs)) > 1:
			return Likely
		}
		return Possible // One node may have stalled again and again.
	}
	if slices.ContainsFunc(downs, func(d down) bool { return !d.ofLink() || !d.brief() && d.endured() }) {
		return None
	}

	resent := l.resent(downs)
	for _, a := range downs {
		for _, b := range downs {
			if pause := b.At.Sub(a.up); !a.up.IsZero() && (pause > clockNoise || pause > 0 && resent) {
				return Possible
			}
		}
		if resent && a.brief() && l.unanswered(a, downs) {
			return Possible
		}
	}
	return None
}

// resent reports whether a node asked for lost messages around the time of the losses.
func (l *Logs) resent(downs []down) bool {
	from, to := downs[0].At.Add(-briefDowntime), downs[len(downs)-1].At.Add(briefDowntime)
	return slices.ContainsFunc(l.nodes, func(n *node) bool { return n.has(from, to, logs.Retransmit) })
}

// unanswered reports whether the Corosync at the other end of a link logged at that time, and did not lose the link.
func (l *Logs) unanswered(d down, all []down) bool {
	other := l.byID(d.peer)
	if other == nil || !other.has(d.At.Add(-briefDowntime), d.up.Add(briefDowntime), logs.Retransmit, logs.TokenLate, logs.LinkDown) {
		return false
	}
	return !slices.ContainsFunc(all, func(o down) bool { return o.node == other && o.peer == d.node.id && o.link == d.link })
}

// bothEnds reports whether two nodes lost each other at the same time, and a condition holds for these two losses.
func bothEnds(downs []down, holds func(a, b down) bool) bool {
	for i, a := range downs {
		for _, b := range downs[i+1:] {
			if b.At.Sub(a.At) > clockNoise+time.Second {
				break
			}
			if a.peer == b.node.id && b.peer == a.node.id && holds(a, b) {
				return true
			}
		}
	}
	return false
}

// hadOtherLink reports whether another link exists, and nothing shows that contact with the peer was lost.
func (l *Logs) hadOtherLink(d down) bool {
	if d.whole || d.link == 0 && l.links() < 2 {
		return false
	}

	until := d.At.Add(briefDowntime)
	if !d.up.IsZero() {
		until = instants.Earlier(until, d.up.Add(-1))
	}
	changedOver, left := false, false
	for _, s := range d.node.between(d.At, until) {
		otherLink := s.ID("node") == d.peer && s.Int("link") != d.link
		switch s.Kind {
		case logs.LinkDown:
			if otherLink {
				return false
			}
		case bestLink:
			changedOver = changedOver || otherLink
		case logs.LeaveMissing:
			left = left || slices.Contains(s.IDs("failed"), d.peer)
		case logs.QuorumLost, logs.PmxcfsNoQuorum:
			left = left || !s.around(time.Second, logs.NewMembership)
		}
	}
	return changedOver || !left
}

// links returns how many links the cluster is known to have.
func (l *Logs) links() int {
	numbers := map[int]bool{}
	for _, n := range l.nodes {
		maps.Copy(numbers, n.links)
	}
	if l.Config != nil {
		return max(len(numbers), len(l.Config.Links))
	}
	if len(numbers) == 1 && !numbers[0] { // numbers begin with 0 in nearly all clusters
		return 2
	}
	return len(numbers)
}

// configuredWithOneLink reports whether corosync.conf has only one link. Older lines of the logs may name others.
func (l *Logs) configuredWithOneLink() bool { return l.Config != nil && len(l.Config.Links) == 1 }

// newNetworkFault returns a fault with the nodes, the pairs and the times of some losses.
func newNetworkFault(c *cause, downs []down) *fault {
	type pairLink struct {
		pair incident.Path
		link int
	}
	up := map[pairLink]bool{}
	reached := map[incident.Path]bool{}

	f := newFault(c, downs[0].At)
	f.downs = downs
	for _, d := range downs {
		f.signs = append(f.signs, d.sign)
		f.addNode(d.node)
		f.ids = appendNew(f.ids, d.peer)
		f.pairs = appendNew(f.pairs, d.pair())
		f.to = instants.Later(f.to, instants.Later(d.At, d.up))
		if d.whole {
			f.blackout.include(d.At)
			f.blackout.last = instants.Later(f.blackout.last, d.reached)
			reached[d.pair()] = reached[d.pair()] || !d.reached.IsZero()
		}

		// The line of one end shows that a link is back, unless the link failed again afterwards.
		key := pairLink{d.pair(), d.link}
		up[key] = !d.up.IsZero() || up[key] && d.At.Before(f.to)
	}
	slices.Sort(f.ids)

	f.healed = !slices.Contains(slices.Collect(maps.Values(up)), false)
	f.reconnected = len(reached) > 0 && !slices.Contains(slices.Collect(maps.Values(reached)), false)
	f.sides[0], f.sides[1] = sides(f.pairs)
	return f
}

// absence returns the fault of a node that the others lost, and that logged no loss itself.
func (l *Logs) absence(c *cause, id uint32, downs []down) *fault {
	f := newNetworkFault(c, downs)
	f.ids = []uint32{id}
	return f
}

// absenceOf returns what the losses of a silent node show: that it was gone, or only that its links were down.
func absenceOf(downs []down) *cause {
	gone := func(d down) bool {
		until := d.At.Add(2 * nearby)
		if !d.up.IsZero() {
			until = instants.Earlier(until, d.up.Add(clockNoise))
		}
		left := slices.ContainsFunc(d.node.between(d.At.Add(-longerThanAMoment), until), func(s *sign) bool {
			return slices.Contains(s.IDs("left"), d.peer) || slices.Contains(s.IDs("failed"), d.peer) || slices.Contains(quorumLosses, s.Kind)
		})
		return left || d.up.Sub(d.At) >= briefDowntime
	}

	if slices.ContainsFunc(downs, gone) {
		return absent
	}
	return unheard
}

// endOfCorosync returns the cause for a node whose Corosync started anew after the others had lost it.
func (l *Logs) endOfCorosync(id uint32, lost time.Time) *cause {
	n := l.byID(id)
	if n == nil {
		return ended
	}

	kill := n.first(lost.Add(clockNoise), lost.Add(quietPeriod), logs.CorosyncKilled)
	if kill == nil || n.has(lost.Add(-nearby), kill.At, logs.LinkDown, logs.CorosyncStart) {
		return ended
	}
	return killedLate
}

func (l *Logs) packetLoss(downs []down, confidence Confidence) *fault {
	f := newNetworkFault(lossy, downs)
	f.confidence = confidence
	f.bypassed = !slices.ContainsFunc(downs, func(d down) bool { return !l.hadOtherLink(d) })
	if f.bypassed && flaps(downs) && !slices.ContainsFunc(downs, func(d down) bool { return d.link != downs[0].link }) {
		f.link = downs[0].link
	}

	soonBack := func(d down) bool { return !d.up.IsZero() && d.up.Sub(d.At) < harmlessLoss }
	if !l.surelyPlaced(f) || !slices.ContainsFunc(downs, soonBack) || !soonAgain(downs) {
		f.confidence = atMost(f.confidence, Likely)
	}
	if !slices.ContainsFunc(downs, func(d down) bool { return !d.hidesLinks() }) { // Members come and go for many reasons.
		f.confidence = Possible
	}
	return f
}

// soonAgain reports whether a link went down twice within minutes. Where lines are missing, downtimes that were hours apart
// can seem to follow each other.
func soonAgain(downs []down) bool {
	previous := map[downKey]time.Time{}
	for _, d := range downs {
		if d.At.Sub(previous[d.key()]) < 2*quietPeriod {
			return true
		}
		previous[d.key()] = d.At
	}
	return false
}

// linkFailure returns the fault of one of several links.
func (l *Logs) linkFailure(downs []down) *fault {
	f := newNetworkFault(oneLink, downs)
	f.link = downs[0].link
	switch {
	case f.healed && l.provesCut(f):
		f.confidence = Certain
	case slices.ContainsFunc(downs, down.endured):
		f.confidence = Likely
	default: // Losses take a link down for a moment, too, and the other links may follow where the log ends.
		f.confidence = Possible
	}
	return f
}

// cuts returns the faults of pairs that had no contact. A node that all witnesses lost may as well have stopped, unless
// its own log shows it running, or it went in one stroke with nodes that did run.
func (l *Logs) cuts(downs []down) (out []*fault) {
	ofPeer := func(id uint32) (own, others []down) { return divide(downs, func(d down) bool { return d.peer == id }) }
	silent := slices.DeleteFunc(peersOf(downs), func(id uint32) bool {
		own, others := ofPeer(id)
		return answers(l.byID(id), own, others) || l.ranOn(id, downs) || slices.ContainsFunc(own, down.keptOut) || l.portExplains(id, downs)
	})
	if len(silent) > 1 && len(silent) == len(peersOf(downs)) {
		return []*fault{l.oneSidedCut(downs)}
	}

	for _, id := range silent {
		own, others := ofPeer(id)
		keptBySome := slices.ContainsFunc(witnessesOf(others), func(n *node) bool { return n.id != id && !slices.Contains(witnessesOf(own), n) })
		if len(others) == 0 || !keptBySome && !inOneStroke(downs) {
			out = append(out, l.absence(absenceOf(own), id, own))
			downs = others
		}
	}
	if len(downs) == 0 {
		return out
	}

	f := newNetworkFault(cut, downs)
	guessed := slices.ContainsFunc(l.nodes, func(n *node) bool { return n.guessed && f.concerns(n) })
	switch {
	case !l.firm(downs), guessed && len(l.carriersAt(downs)) == 0 && !bothEnds(downs, func(a, b down) bool { return true }):
		f.confidence = Possible
	case l.provesCut(f):
		f.confidence = Certain
	default:
		f.confidence = Likely
	}
	return append(out, f)
}

// oneSidedCut returns the fault of several nodes that were lost, and whose logs are missing. If one node lost all others
// at once, its network most likely failed. If a group lost a group, that one may as well have lost its power. So may
// nodes whose logs are given and show no loss, or that have restarted meanwhile.
func (l *Logs) oneSidedCut(downs []down) *fault {
	f := newNetworkFault(cut, downs)
	f.confidence = Possible

	restarted, _ := l.restarted(f)
	if l.onlyWitness(f) && len(restarted) < len(peersOf(downs)) && inOneStroke(downs) && l.firm(downs) {
		f.confidence = Likely
	}
	return f
}

// onlyWitness reports whether one node lost all others, and no other member's log is given.
func (l *Logs) onlyWitness(f *fault) bool {
	otherMember := func(n *node) bool { return n != f.nodes[0] && !n.deviceServer() }
	return len(peersOf(f.downs)) >= len(l.allIDs())-1 && !slices.ContainsFunc(l.nodes, otherMember)
}

// inOneStroke reports whether each witness lost all its peers at once: within moments, and with the same new ring.
func inOneStroke(downs []down) bool {
	for _, n := range witnessesOf(downs) {
		own, _ := divide(downs, func(d down) bool { return d.node == n })
		first, lost := own[0], peersOf(own)
		if len(lost) < 2 || own[len(own)-1].At.Sub(first.At) > longerThanAMoment {
			return false
		}

		for _, ring := range n.between(first.At.Add(-longerThanAMoment), first.At.Add(nearby), logs.NewMembership) {
			if left := ring.IDs("left"); len(left) > 0 {
				if slices.ContainsFunc(lost, func(id uint32) bool { return !slices.Contains(left, id) }) {
					return false
				}
				break
			}
		}
	}
	return true
}

// firm reports whether the lines rule out what else takes links down: a stall of the node that logged them, and losses.
func (l *Logs) firm(downs []down) bool {
	if len(l.carriersAt(downs)) > 0 {
		return true
	}

	for _, n := range witnessesOf(downs) {
		if !slices.ContainsFunc(downs, func(d down) bool { return d.node == n && d.noStall() && !d.hidesLinks() }) {
			return false
		}
	}
	if slices.ContainsFunc(downs, down.endured) {
		return true
	}
	return !l.resent(downs) && !slices.ContainsFunc(downs, func(d down) bool { return !d.outlastedRing() })
}

// surelyPlaced reports whether no guess of an id decides which nodes a fault of the network names.
func (l *Logs) surelyPlaced(f *fault) bool {
	return l.surelyNamed(f.sides[0]) && l.surelyNamed(f.sides[1]) && l.surelyNamed(f.ids)
}

// provesCut reports whether the lines leave no cause but a cut. A node that stalls logs its links as down, too, but only
// when it continues. And lines that were left out can make a cut of losses, or of a loop.
func (l *Logs) provesCut(f *fault) bool {
	if !l.surelyPlaced(f) || mostDowns(f.downs) > 1 || slices.ContainsFunc(f.nodes, func(n *node) bool { return n.hasHoles(f) }) {
		return false
	}

	// Links that were down in turn, and hardly ever together, may have lost packets.
	if p := f.period(); (f.healed || f.reconnected) && p.last.Sub(p.first) < time.Second {
		return false
	}
	return bothEnds(f.downs, func(a, b down) bool { return a.endured() && b.endured() })
}

// hasHoles reports whether the node's lines around a cut show more trouble than one cut: a link that came up without
// having gone down, a peer that was lost without that, or messages that were lost while the links were up.
func (n *node) hasHoles(f *fault) bool {
	isDown := map[downKey]bool{}
	var settled time.Time // links come up after a start
	for _, s := range n.between(f.from.Add(-nearby), f.to.Add(nearby/2)) {
		key := downKey{peer: s.ID("node"), link: s.Int("link")}
		switch s.Kind {
		case logs.LinkDown:
			isDown[key] = true
		case logs.CorosyncStart:
			settled = f.to.Add(nearby)
		case logs.LinkUp:
			if !isDown[key] && s.At.After(settled) && s.At.After(f.from) {
				return true
			}
			isDown[key] = false
		case logs.LinkReset: // It comes with the line about a link that is up again.
			if _, wasDown := isDown[key]; !wasDown && s.At.After(settled) && s.At.After(f.from) {
				return true
			}
		case logs.NoLinks:
			during := s.At.After(f.from) && s.At.After(settled)
			if during && !s.around(clockNoise, logs.LinkDown, logs.CorosyncStop, logs.ConfigReload) && !s.around(time.Second, logs.LinkUp, logs.LinkReset) {
				return true
			}
		case logs.Retransmit:
			if s.At.Before(f.from.Add(-5*time.Second)) || s.At.After(f.to.Add(10*time.Second)) {
				return true
			}
		}
	}
	return false
}

// loggedBy reports whether the node with this id logged the fault.
func (f *fault) loggedBy(id uint32) bool {
	return slices.ContainsFunc(f.nodes, func(n *node) bool { return n.id == id })
}
