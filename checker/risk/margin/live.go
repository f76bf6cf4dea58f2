package margin

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Live simulates virtual rings beside a real cluster, on the network that the probes measure. It is not safe for concurrent use. A Step does a
// bounded amount of work. NewLive returns one.
//
// The rings follow the real cluster: their nodes are its members, and the membership, rings and token losses that Corosync reports correct them. Up
// to sixteen rings run freely, each with different phases of heartbeats and token, because the real phases are unknown. The worst of them shows what
// could have happened, and warnings are based on it. A few more rings are corrected by what the daemons report: see heldRings.
type Live struct {
	random  *rand.Rand
	cluster model.Cluster // without nodes: there is no ring
	daemon  daemon
	free    ringSet
	held    heldRings
	history history
	start   time.Time // Trace.Start of the current trace
	origin  time.Time // zero of the history's time
	skipped int       // how often the free rings fell too far behind

	dead     []trace.Path  // Input.Dead without nodes that are not members
	cutUntil time.Duration // end of the last cut in the time of the trace; 0: none

	mayRest bool
	resting bool // The free rings take turns in this Step.

	coverage  float64
	coveredAt time.Duration // when coverage was last computed
}

// Input is everything besides the trace that the margin depends on. It takes precedence over the trace.
type Input struct {
	Now    time.Time
	Status corosync.Status      // of the local Corosync
	Silent map[uint32]time.Time // running nodes whose agents do not answer, and since when: from then on their losses in the trace are ignored
	Dead   []trace.Path         // sorted paths that knet has long reported as down although probes pass: something blocks Corosync's packets only
	Links  []LinkReport         // of all nodes, since the last Step, which does not keep the slice
	Cut    bool                 // a node is unreachable. That is reported as critical by itself, so its effects do not count as a trend
}

// Limits of Live.
const (
	chunk     = 50 * time.Millisecond       // the rings advance in steps of this length, side by side
	maxFree   = 16                          // number of free rings
	ringWork  = 7000                        // links of all rings together; the number of rings follows from it
	maxWork   = 10000                       // packets per Step: about 5 ms
	maxLag    = 5 * time.Second             // rings that are further behind the trace skip the time in between
	farLag    = recentFor / 2 * time.Second // rings that are further behind do not catch up, because the history has moved on
	settleFor = totem.BackOff               // a new ring needs this long until its links are as usual
)

// NewLive returns a Live without a cluster. seed determines the phases of the rings.
func NewLive(seed uint64) *Live {
	return &Live{random: rand.New(rand.NewPCG(seed, 0x746f6b656e)), history: newHistory()}
}

// Configure sets the cluster. One without nodes has no ring over knet. The rings restart if nodes, links or timers have changed. They
// continue with other guests, because a migration can be the very load that delays the token.
func (l *Live) Configure(c model.Cluster) {
	old := &l.cluster
	if !slices.Equal(c.WithGuests(nil).Nodes, old.WithGuests(nil).Nodes) || !slices.Equal(c.Links, old.Links) ||
		c.Timeouts != old.Timeouts || c.Mode != old.Mode || c.FastDataUp != old.FastDataUp {
		l.free.rings = nil
	}
	l.cluster = c
	l.free.setGuests(c.Guests())
	l.held.setGuests(c.Guests())
}

// Step runs the rings over the trace up to the slot known, and returns the margin.
func (l *Live) Step(t *trace.Trace, known int, in Input) Margin {
	until := t.At(known)
	if !t.Start.Equal(l.start) || until < l.free.at {
		l.start, l.free.rings, l.cutUntil, l.held.token = t.Start, nil, 0, tokenLog{}
		if l.origin.IsZero() {
			l.origin = t.Start.Add(-recallFor)
		}
	}
	n := l.daemon.read(&in.Status)
	if in.Cut {
		l.cutUntil = in.Now.Sub(l.start)
	}
	members := l.members()
	if reason := l.whyNoRings(members); reason != "" {
		l.free.rings, l.free.at, l.coverage = nil, until, 0
		l.note(until, n)
		return Margin{Basis: VirtualToken, Reason: reason}
	}
	if l.free.rings == nil || n.members || l.free.record.Trace != t {
		l.begin(members, t, until)
	}
	l.note(until, n)
	l.excuse(in.Silent)
	l.setDead(in.Dead)
	if n.ring {
		l.free.renew(until, isSplit)
		l.held.formed = append(l.held.formed, until)
	}
	l.held.token.add(in.Now, l.start, &in.Status, n)
	for i := range in.Links {
		l.held.links.add(&in.Links[i], in.Links[i].At.Sub(l.start))
	}
	l.resting = l.steady(t, known, &in)
	if !l.free.advance(until, maxWork, l.step) {
		l.skipped++
		l.free.renew(until, every)
	}
	l.held.follow(min(until, in.Now.Add(-hindsight).Sub(l.start)))
	if l.free.at-l.coveredAt >= coverageWindow {
		l.coveredAt, l.coverage = l.free.at, l.covers(t, known, in.Silent)
	}
	m := l.margin()
	switch {
	case len(l.free.rings) == 0:
		m.Reason = "the configuration does not allow a ring"
	case m.Windows[TenMinutes].Covered > 0:
		m.Known = true
	case l.skipped > 0:
		m.Reason = "the simulation could not keep up"
	default:
		m.Reason = "the simulation has just started"
	}
	return m
}

// whyNoRings returns why there are no rings for these members, or "".
func (l *Live) whyNoRings(members model.Cluster) string {
	switch {
	case len(l.cluster.Nodes) == 0:
		return "there is no corosync.conf with a ring over knet"
	case l.daemon.stopped:
		return "Corosync is not running on this node"
	case l.daemon.members == nil:
		return "the membership is still unknown"
	case len(members.Nodes) < 2:
		return "this node is the only member"
	}
	return ""
}

// members returns the cluster without nodes that are not in the membership.
func (l *Live) members() model.Cluster {
	c := l.cluster
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(n model.Node) bool { return !slices.Contains(l.daemon.members, n.ID) })
	return c
}

// begin starts new rings.
func (l *Live) begin(members model.Cluster, t *trace.Trace, at time.Duration) {
	record := func() *model.Recorded {
		r := model.NewRecorded(members, t)
		r.Kill(l.dead)
		return r
	}
	n := len(members.Nodes)
	all := min(maxFree+maxHeld, max(2, ringWork/(n*n*len(members.Links))))
	held := min(maxHeld, (all+1)/3)
	free := record()
	l.free = ringSet{cluster: members, record: free, network: free, random: l.random, at: at}
	l.free.start(all - held)
	l.held.history, l.held.offset = &l.history, l.when(0)
	l.held.begin(members, record(), l.random, held, at)
	l.coveredAt = -time.Hour
}

// recallFor is how far back Recall reaches: a day, and the hour in which it begins.
const recallFor = 25 * time.Hour

// Recall adds the result of an earlier run for a stretch of time: the longest gap, that of the worst ring, and the token losses that Corosync
// reported. Windows of ten minutes and longer include it. It may be called after the first Step.
func (l *Live) Recall(from time.Time, length, gap, worstGap time.Duration, losses int) {
	at := from.Sub(l.origin)
	if at < 0 {
		return
	}
	past := bucket{covered: length, heldSeen: maxHeld, worst: worst{gap: worstGap, at: at}, reported: reported{losses: losses}}
	for i := range past.gaps {
		past.gaps[i] = gap
	}
	for i := range past.held {
		past.held[i] = gap
	}
	for i := range l.history.older {
		level := &l.history.older[i]
		index := int64(at / level.width)
		if level.buckets[index%int64(len(level.buckets))].index <= index { // otherwise it holds a newer one
			level.at(at).merge(&past)
		}
	}
}

// when converts the time of the trace to the time of the history.
func (l *Live) when(at time.Duration) time.Duration { return l.start.Sub(l.origin) + at }

// note stores what Corosync reported.
func (l *Live) note(at time.Duration, n changes) {
	switch t := l.cluster.Timeouts; { // the gap was at least as long
	case n.losses > 0 || n.again:
		n.gap = max(n.gap, t.Token)
	case n.warnings > 0:
		n.gap = max(n.gap, t.TokenWarning)
	case n.gap == 0:
		return
	}
	r := &l.history.at(l.when(at)).reported
	r.losses += n.losses
	r.warnings += n.warnings
	r.gap = max(r.gap, n.gap)
}

// excuse sets the nodes whose losses in the trace are ignored, and deletes the consequences that these losses had.
func (l *Live) excuse(silent map[uint32]time.Time) {
	fresh := false
	for i, n := range l.free.cluster.Nodes {
		since, is := silent[n.ID]
		if is && !l.free.record.Excused[i] {
			l.history.discardSince(since.Sub(l.origin))
			fresh = true
		}
		l.free.record.Excused[i], l.held.record.Excused[i] = is, is
	}
	if fresh {
		l.renewAll()
	}
}

// setDead sets the paths that knet cannot use although probes can. The rings restart on the others, as the real ring did long ago.
func (l *Live) setDead(dead []trace.Path) {
	dead = slices.DeleteFunc(slices.Clone(dead), func(p trace.Path) bool { return l.free.cluster.PathNumber(p) < 0 }) // a node without Corosync is not a member
	if !slices.Equal(dead, l.dead) {
		l.dead = dead
		l.free.record.Kill(dead)
		l.held.record.Kill(dead)
		l.renewAll()
	}
}

func (l *Live) renewAll() {
	l.free.renew(l.free.at, every)
	l.held.renew(every)
}

// step runs the free rings over a chunk, and stores the results. For trouble that began in a cut only the gap is stored.
func (l *Live) step() {
	// A gap of this share of the token timeout leaves less than a retransmit interval (0.238). A failover to a second link usually takes 0.7,
	// at worst 0.95.
	const tight = 0.85
	at, token := l.free.at, l.cluster.Timeouts.Token
	b, counts := l.history.at(l.when(at)), false
	for i, r := range l.free.rings {
		if l.rest(i, at) {
			continue
		}

		r.run(at)
		s := r.Stats()
		if r.counts() {
			counts = true
			if at > l.cutUntil {
				b.losses[i] += uint32(s.Disruptions - r.stats.Disruptions)
			}
			b.downs[i] += uint32(s.LinkDowns - r.stats.LinkDowns)
			g := r.longest()
			b.gaps[i] = max(b.gaps[i], g.Length)
			b.note(r, g, l.when(0))
			if begin := g.End - g.Length; g.Length >= time.Duration(tight*float64(token)) && r.begin+begin > l.cutUntil {
				l.history.countPeriod(b, l.when(at), settleFor+l.cluster.Timeouts.Membership())
				if begin > r.counted {
					r.counted = g.End
					b.tight[i]++
				}
			}
		}
		r.stats = s
		r.ResetGaps()
	}
	if counts {
		b.covered += chunk
	}
	l.free.renew(at, (*ring).broken)
}

// coverageWindow is the time in which a path must have known packets to count as covered.
const coverageWindow = time.Second

// covers returns the share of the paths between members with new data in the trace. Paths of silent nodes have none.
func (l *Live) covers(t *trace.Trace, known int, silent map[uint32]time.Time) float64 {
	paths, seen := l.free.cluster.Paths(), 0
	for _, p := range paths {
		_, from := silent[p.From]
		_, to := silent[p.To]
		s := t.Paths[p]
		if from || to || s == nil {
			continue
		}
		for v := range s.Between(max(0, known-t.SlotOf(coverageWindow)), known) {
			if v.State != trace.Unknown {
				seen++
				break
			}
		}
	}
	return float64(seen) / float64(max(len(paths), 1))
}

// margin returns the margin of the whole history.
func (l *Live) margin() Margin {
	m := Margin{
		Basis: VirtualToken, Coverage: l.coverage, Rings: len(l.free.rings), At: l.start.Add(l.free.at), Unlinked: l.unlinked(),
		Trend: l.history.trend(l.when(l.free.at), len(l.free.rings), l.cluster.Timeouts.Token),
	}
	lengths := [...]time.Duration{TenSeconds: 10 * time.Second, Minute: time.Minute, TenMinutes: 10 * time.Minute, Hour: time.Hour, Day: 24 * time.Hour}
	m.Windows = make([]Window, len(lengths))
	for i, length := range lengths {
		m.Windows[i] = l.window(length)
	}
	ten, minute, now := &m.Windows[TenMinutes], &m.Windows[Minute], &m.Windows[TenSeconds]
	if minute.Covered == 0 { // new rings have not counted yet, so only older results exist
		minute = ten
	}
	if now.Covered == 0 {
		now = minute
	}
	m.Now, m.Minute, m.TenMin, m.WorstGap = now.Margin, minute.Margin, ten.Margin, ten.Gap
	return m
}

// window returns the Window of this length that ends now.
func (l *Live) window(length time.Duration) Window {
	b, rings, token := l.history.sum(length, l.when(l.free.at)), len(l.free.rings), l.cluster.Timeouts.Token
	gap, worst := max(b.median(rings), b.reported.gap), max(b.worst.gap, b.reported.gap)
	w := Window{
		Length: format.Seconds(length), Covered: format.Seconds(min(length, b.covered)),
		Gap: format.Seconds(gap), WorstGap: format.Seconds(worst), Cause: cmp.Or(b.worst.cause, none),
		Link: b.worst.path.Link, Spells: b.periods, TokenLosses: b.reported.losses, TokenWarnings: b.reported.warnings,
	}
	if b.reported.losses == 0 {
		w.Margin, w.Low = left(gap, token), left(worst, token)
	}
	if b.worst.gap > 0 {
		w.At = l.origin.Add(b.worst.at)
	}
	if b.worst.cause != "" {
		from, to := b.worst.path.From, b.worst.path.To
		w.From, w.To = model.NodeRef{ID: from, Name: l.cluster.Name(from)}, model.NodeRef{ID: to, Name: l.cluster.Name(to)}
	}
	for i := range rings {
		w.LinkDowns += float64(b.downs[i]) / float64(rings)
		w.Losses += float64(b.losses[i]) / float64(rings)
		w.Near += float64(b.tight[i]) / float64(rings)
		if b.losses[i] > 0 {
			w.LossShare += 1 / float64(rings)
		}
	}
	return w
}

// unlinked returns the pairs of nodes without a usable link in at least one direction, in at least half of the free rings.
func (l *Live) unlinked() []Pair {
	var out []Pair
	nodes := l.free.cluster.Nodes
	for a := range nodes {
		for b := a + 1; b < len(nodes); b++ {
			n := 0
			for _, r := range l.free.rings {
				there, back := false, false
				for link := range r.cluster.Links {
					there, back = there || r.Usable(a, b, link), back || r.Usable(b, a, link)
				}
				if !there || !back {
					n++
				}
			}
			if n > 0 && 2*n >= len(l.free.rings) {
				out = append(out, Pair{nodes[a].ID, nodes[b].ID})
			}
		}
	}
	return out
}
