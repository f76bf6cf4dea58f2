package margin

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// heldRings are virtual rings that are corrected by what the real daemons report. They give the gap of a Margin; the free rings show what else
// could have happened.
//
// Whether a short downtime hits a knet heartbeat is a matter of chance. It determines whether the link goes down, and so how long the token is missing.
// Probes cannot show that, but the daemons report the result a few seconds later. So these rings run behind by hindsight, and use two sources.
//
// Links, from all nodes (linkLog): a virtual link goes down and comes up when the real one did. While an end reports the link as up, its heartbeats
// arrive; while it reports the link as down, they are lost. Only the token itself is left to chance.
//
// Token, from the local Corosync (tokenLog): a ring is wrong if (1) it loses the token and Corosync did not, and then a new ring replaces it; (2)
// it warns about a late token and Corosync did not, and then it does not count until the gap is over; (3) it does not warn and Corosync did.
//
// The gaps of a wrong ring since the beginning of the downtime are replaced by those of a ring that was right. If all rings were wrong, their gaps
// are cut to the longest one that Corosync would not have reported.
//
// A new ring first finds out which links work. Meanwhile it does not count, and another ring stands in for it. Until the first ring counts, only
// the free rings are used.
//
// With these corrections the gap is within a retransmit interval of the real one in nearly all cases, instead of two thirds
// (corosync/totem/DESIGN.md).
type heldRings struct {
	ringSet
	history *history
	offset  time.Duration // from the time of the trace to the time of the history
	links   linkLog
	token   tokenLog
	formed  []time.Duration // when the real ring re-formed; only times that these rings have not reached yet
	standIn []int           // [ring]: the ring whose gaps count for it; its own number if it counts itself, -1 if there is none
	started bool            // a ring has counted since they began
	limit   time.Duration   // while no ring counts: the longest gap that Corosync has not contradicted; 0: unlimited
}

const (
	maxHeld = 5
	// hindsight is how far the rings run behind. By then all nodes have reported the state of their links: polling takes two seconds, and the bulletins
	// take some time.
	hindsight = 4 * time.Second
	// survived is the longest gap that does not lose the token, as a share of the token timeout: one retransmit less.
	survived = 0.95
)

// begin starts n new rings at a time of the trace.
func (h *heldRings) begin(members model.Cluster, record *model.Recorded, random *rand.Rand, n int, at time.Duration) {
	h.ringSet = ringSet{cluster: members, record: record, random: random, at: at}
	h.network = heldNetwork{record, &h.links}
	h.links, h.formed, h.started, h.limit = newLinkLog(&h.cluster), nil, false, 0
	h.start(n)
	h.standIn = slices.Repeat([]int{-1}, len(h.rings))
}

// heldNetwork is the network for held rings.
type heldNetwork struct {
	*model.Recorded
	links *linkLog
}

// Deliver implements totem.Network.
func (h heldNetwork) Deliver(p totem.Packet) (time.Duration, bool) {
	after, ok := h.Recorded.Deliver(p)
	end, other := p.From, p.To
	switch p.Class {
	case totem.ClassPing:
	case totem.ClassPong:
		end, other = other, end
	default:
		return after, ok
	}
	switch up, known := h.links.end(end, other, p.Link).state(h.Begin + p.At); {
	case !known:
		return after, ok
	case !up:
		return 0, false
	}
	return h.Expected(p), true
}

// follow runs the rings up to a time of the trace, within the work limit of a Step.
func (h *heldRings) follow(until time.Duration) {
	if !h.advance(until, maxWork/2, h.step) {
		h.links.take(until)
		h.renew(every)
	}
}

// step runs the rings over the chunk that ends at h.at, and stores the results.
func (h *heldRings) step() {
	changes := h.links.take(h.at)
	for _, r := range h.rings {
		for _, c := range changes {
			r.SetLink(c.from, c.to, c.link, c.up)
		}
		r.run(h.at)
	}
	h.fold(h.history.at(h.offset + h.at))
	h.refute()
	n := len(h.formed)
	h.formed = slices.DeleteFunc(h.formed, func(at time.Duration) bool { return at <= h.at })
	if len(h.formed) < n {
		h.renew(isSplit)
	}
	h.renew((*ring).broken)
}

// renew replaces some rings with new ones.
func (h *heldRings) renew(which func(*ring) bool) {
	if h.ringSet.renew(h.at, which) && h.another(nil) < 0 {
		h.started, h.limit = false, 0
	}
}

// fold adds the gaps of the rings to a bucket.
func (h *heldRings) fold(b *bucket) {
	for i, r := range h.rings {
		if r.counts() {
			g := r.longest()
			b.held[i] = max(b.held[i], g.Length)
			b.note(r, g, h.offset)
			h.started, h.limit = true, 0
		}
		r.ResetGaps()
	}
	if h.started {
		b.heldSeen = len(h.rings)
	}
	for i, r := range h.rings {
		switch k := h.standIn[i]; {
		case r.counts():
			h.standIn[i] = i
		case k < 0 || !h.rings[k].counts():
			h.standIn[i] = h.another(nil)
			b.held[i] = max(b.held[i], h.limit)
		default:
			b.held[i] = max(b.held[i], b.held[k])
		}
	}
}

// another returns a ring that counts and is not in except, or -1.
func (h *heldRings) another(except []int) int {
	for i, r := range h.rings {
		if r.counts() && !slices.Contains(except, i) {
			return i
		}
	}
	return -1
}

// refute finds the rings that Corosync has just contradicted, and replaces their results.
func (h *heldRings) refute() {
	t := h.cluster.Timeouts
	// Two warnings belong to one gap if they are no further apart than slack: logs may have whole seconds, and rings differ in where the token was when
	// the gap began. With a long token timeout the rings are past the warning before it is known.
	slack := time.Second + t.Token/4
	known := slack < hindsight-time.Second/2
	warned, due := time.Duration(0), false
	if known {
		warned, due = h.token.due(h.at - slack)
	}
	var lost, late, early []int // wrong rings: lost the token, warned, or did not warn, unlike Corosync
	for i, r := range h.rings {
		s := r.Stats()
		isLost, isLate := s.Disruptions > r.stats.Disruptions, s.Warnings > r.stats.Warnings
		r.stats = s
		if isLate {
			r.warned = appendRecent(r.warned, h.at)
		}
		switch {
		case isLost && h.token.kept(h.at, t.Token):
			lost = append(lost, i)
		case isLate && known && h.token.quiet(h.at, slack):
			late = append(late, i)
		case due && r.counts() && !around(r.warned, warned, slack):
			early = append(early, i)
		}
	}
	wrong := slices.Concat(lost, late, early)
	h.replace(lost, wrong, h.at-t.Token, time.Duration(survived*float64(t.Token)))
	h.replace(late, wrong, h.at-t.TokenWarning, t.TokenWarning)
	if h.another(wrong) >= 0 { // otherwise the gap that Corosync reported has to suffice
		h.replace(early, wrong, warned-t.TokenWarning, 0)
	}
	for _, i := range late {
		h.rings[i].doubted = h.rings[i].Now() + t.Token
	}
	for _, i := range lost {
		h.restore(i)
	}
}

// replace overwrites the gaps of rings after since with those of a ring that is not wrong. If all are wrong, their gaps are capped at limit until a ring counts.
func (h *heldRings) replace(rings, wrong []int, since, limit time.Duration) {
	other := h.another(wrong)

	// New rings are often late while they find out which links work, as after a join. That says nothing about the real one.
	if other < 0 && h.started && len(rings) > 0 && (h.limit == 0 || limit < h.limit) {
		h.limit = limit
	}
	for _, i := range rings {
		if !h.rings[i].counts() {
			continue
		}
		for k, r := range h.rings {
			if k == i || h.standIn[k] == i && !r.counts() {
				h.history.correct(k, other, h.offset+since-time.Second, limit)
				h.standIn[k] = other
			}
		}
	}
}

// restore replaces a ring that lost its token with an intact one, like the real ring, whose links have the reported state. It counts as soon as it could
// have lost its first token.
func (h *heldRings) restore(i int) {
	old, r := h.rings[i], h.newRing(h.at)
	if r == nil {
		return
	}
	r.settled, r.warned = max(h.cluster.Timeouts.Token, old.settled-old.Now()), old.warned
	for _, c := range h.links.down(h.at) {
		r.SetLink(c.from, c.to, c.link, false)
	}
	r.Run(0) // discards the events of these links
	h.rings[i] = r
}
