package forecast

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Soon predicts the effect of the impaired paths on the ring if they stay as they are; all other paths lose nothing. It uses the record of
// these paths since their trouble began, two seconds to a minute. If trouble lasts, Rate.Every is the time to the next event for a
// complete ring. Equal arguments give equal forecasts.
//
// It takes up to 10 ms of CPU time for five nodes and 50 ms for 32 nodes on three links, or 90 ms with a token timeout of more than 20 s.
func Soon(c model.Cluster, recent *trace.Trace, impaired []trace.Path, seed uint64) Forecast {
	l := newRecentNetwork(&c, recent, impaired)
	out := Forecast{Window: format.Seconds(l.window()), Steady: true, Paths: len(l.impaired)}
	if l.known == 0 {
		return out.fail("not enough data: the paths were not measured", 0)
	}
	rng := rand.New(rand.NewPCG(seed, 0x736f6f6e))
	work := uint64(soonWork * max(1, math.Sqrt(float64(len(c.Nodes)*len(c.Links))/5)))
	var trials []soonTrial
	simulated := time.Duration(0)
	for len(trials) < soonRings || l.packets < work {
		t, err := l.trial(c, rng, work/soonRings)
		if err != nil {
			return out.fail("cannot simulate this cluster: "+err.Error(), 0)
		}
		trials = append(trials, t)
		simulated += t.length
	}
	return out.fill(simulated, func(event int) Rate { return l.rate(trials, event) })
}

// Limits of Soon.
const (
	soonBlock     = 100 * time.Millisecond // losses are counted in blocks of this length
	soonMinWindow = 2 * time.Second        // shortest window
	soonMaxWindow = time.Minute            // longest window
	soonSpan      = time.Minute            // longest trial
	soonWork      = 40_000                 // simulated packets with five nodes on one link: a few milliseconds
	soonRings     = 4                      // minimum number of trials

	// soonPower: the rate of token losses grows with this power of the loss. It is 1 if any lost packet costs the token, 2 if two have to coincide.
	soonPower = 1.5

	// silence: if nothing is known of an impaired path for this long up to the end of the record, its receiver is out of reach, and the packets count as
	// lost.
	silence = 2 * time.Second
)

// soonTrial is the result of one ring, by kind of event.
type soonTrial struct {
	length time.Duration
	events [events]int
	begun  [events]int           // periods of trouble, each with one event or more
	lasted [events]time.Duration // their total length
}

// trial runs a ring for soonSpan, or until it has used its share of the work, because a large ring that keeps re-forming is expensive. It is always
// long enough for a token that is lost at once.
func (l *recentNetwork) trial(c model.Cluster, rng *rand.Rand, work uint64) (t soonTrial, err error) {
	l.rng, l.nextJump = rng, 0
	r, err := model.Start(c, l, model.Settings{Rand: rng})
	if err != nil {
		return t, err
	}
	span, done := max(soonSpan, 4*c.Timeouts.Membership()), l.packets+work
	for t.length < span && (l.packets < done || t.length < c.Timeouts.Token*5/4) {
		t.length += time.Second
		o := r.Run(t.length)
		for i, n := range eventsOf(o) {
			t.events[i] += n
		}
		t.begun[tokenLoss] += len(o.Losses)
		t.lasted[tokenLoss], t.lasted[split], t.lasted[quorumLoss] = t.lasted[tokenLoss]+o.Broken, t.lasted[split]+o.Split, t.lasted[quorumLoss]+o.Stopped
	}
	if !r.Together() {
		t.begun[tokenLoss]++ // this one has not ended
	}
	t.begun[linkFlap], t.begun[split], t.begun[quorumLoss] = t.events[linkFlap], t.events[split], t.events[quorumLoss]
	return t, nil
}

// rate estimates how often an event happens, and how soon after the end of the last trouble. The interval covers the scatter of the trials, the
// uncertainty of the loss, and the error of the model.
func (l *recentNetwork) rate(trials []soonTrial, event int) Rate {
	count, begun, hours, calm := 0.0, 0, 0.0, time.Duration(0)
	for i := range trials {
		t := &trials[i]
		count, begun, hours, calm = count+float64(t.events[event]), begun+t.begun[event], hours+t.length.Hours(), calm+t.length-t.lasted[event]
	}
	if count == 0 { // a short record cannot show that it is rare
		return newRate(0, 0, 3/min(hours, l.window().Hours()), true)
	}
	rate, scatter := count/hours, 0.0
	for i := range trials {
		d := float64(trials[i].events[event]) - rate*trials[i].length.Hours()
		scatter += d * d
	}
	variance := max(scatter, count)/(hours*hours) + rate*rate*(modelError*modelError+soonPower*soonPower*l.lossVariance)
	low, high := gammaInterval(rate, variance)
	out := newRate(rate, low, high, false)
	if next := format.Seconds(calm) / format.Seconds(max(begun, 1)); next > 0 && out.Every > 0 {
		share := float64(next) / float64(out.Every)
		out.Every, out.Least, out.Most = next, format.Seconds(share*float64(out.Least)), format.Seconds(share*float64(out.Most))
	}
	return out
}

// recentNetwork is a network on which the impaired paths behave as they did in a window of a record. It replays random parts of the window
// one after another, so that the window's length does not resonate with the timers of the ring.
type recentNetwork struct {
	nodes, links int
	slot         time.Duration
	slots        int       // length of the window
	share        []float64 // by slot of the window: its loss divided by the mean loss
	impaired     []impairedPath
	paths        []*impairedPath // [(from*nodes+to)*links+link]; nil: loses nothing
	known        float64         // packets whose outcome is known
	lossVariance float64         // relative variance of the loss

	rng      *rand.Rand
	offset   int           // slot of the window at ring time 0
	nextJump time.Duration // when to choose a new offset
	packets  uint64
}

func (l *recentNetwork) window() time.Duration { return time.Duration(l.slots) * l.slot }

// impairedPath is an impaired path in the window.
type impairedPath struct {
	series *trace.Series
	loss   float64
	usual  time.Duration   // shortest delay
	slow   time.Duration   // a delay matters if it exceeds usual by more than this
	delays []time.Duration // by slot of the window; nil: always usual
}

func (p *impairedPath) isSlow(v trace.Stretch) bool {
	return v.State == trace.Arrived && v.Delay > p.usual+p.slow
}

// Deliver implements totem.Network.
func (l *recentNetwork) Deliver(p totem.Packet) (time.Duration, bool) {
	l.packets++
	path := l.paths[(p.From*l.nodes+p.To)*l.links+p.Link]
	if path == nil {
		return totem.DefaultHandling, true
	}
	if p.At >= l.nextJump {
		l.offset = l.rng.IntN(l.slots) + l.slots - int(p.At/l.slot)%l.slots
		l.nextJump = p.At + time.Duration(1+l.rng.IntN(l.slots))*l.slot
	}
	slot := (l.offset + int(p.At/l.slot)) % l.slots
	if loss := path.loss * l.share[slot]; loss >= 1 || loss > 0 && l.rng.Float64() < loss {
		return 0, false
	}
	if path.delays != nil {
		return path.delays[slot], true
	}
	return max(path.usual, totem.DefaultHandling), true
}

// newRecentNetwork finds when the trouble of the impaired paths began, and measures them since then.
func newRecentNetwork(c *model.Cluster, t *trace.Trace, impaired []trace.Path) *recentNetwork {
	l := &recentNetwork{nodes: len(c.Nodes), links: len(c.Links), slot: t.Slot, impaired: make([]impairedPath, 0, len(impaired))}
	l.paths = make([]*impairedPath, l.nodes*l.nodes*l.links)
	end := 0
	for _, p := range impaired {
		s, i := t.Paths[p], c.PathNumber(p)
		if s == nil || i < 0 {
			continue
		}
		var last trace.Stretch
		for last = range s.Between(max(s.First(), s.Next()-t.SlotOf(soonMaxWindow)), s.Next()) {
		}
		if last.State == trace.Unknown && last.Len() >= t.SlotOf(silence) {
			last.State = trace.Lost
			s = s.With([]trace.Stretch{last})
		}
		l.impaired = append(l.impaired, impairedPath{series: s, slow: c.Timeouts.TokenRetransmit / slowShare})
		l.paths[i] = &l.impaired[len(l.impaired)-1]
		end = max(end, s.Next())
	}
	width := max(1, int(soonBlock/t.Slot))
	all := make([]lossCount, max(1, int(soonMaxWindow/t.Slot)/width))
	first := end - len(all)*width
	late := make([]lossCount, len(all)) // like all, but slow packets count as lost: trouble may begin with delay
	for i := range l.impaired {
		p := &l.impaired[i]
		for v := range p.series.Between(first, end) {
			if v.State == trace.Arrived && (p.usual == 0 || v.Delay < p.usual) {
				p.usual = v.Delay
			}
		}
		for v := range p.series.Between(first, end) {
			for from := v.From; from < v.Until && v.State != trace.Unknown; {
				b := (from - first) / width
				next := min(v.Until, first+(b+1)*width)
				all[b].add(next-from, v.State == trace.Lost)
				late[b].add(next-from, v.State == trace.Lost || p.isSlow(v))
				from = next
			}
		}
	}
	began := onset(late, int(soonMinWindow/t.Slot)/width)
	l.learn(all[began:], first+began*width, end)
	return l
}

// lossCount counts packets whose outcome is known.
type lossCount struct{ known, lost float64 }

func (n *lossCount) add(packets int, lost bool) {
	n.known += float64(packets)
	if lost {
		n.lost += float64(packets)
	}
}

// ratio is the share that was lost; 0 without packets.
func (n lossCount) ratio() float64 { return n.lost / max(n.known, 1) }

// blockSum is a sum of blocks.
type blockSum struct {
	lossCount
	square float64 // sum of lost²/known
	blocks float64 // number of blocks with known packets
}

func (s *blockSum) add(n lossCount, sign float64) {
	if n.known > 0 {
		s.known, s.lost = s.known+sign*n.known, s.lost+sign*n.lost
		s.square, s.blocks = s.square+sign*n.lost*n.lost/n.known, s.blocks+sign
	}
}

// likelihood is the logarithm of the likelihood of the losses, if they are independent.
func (s *blockSum) likelihood() float64 { return independent(int(s.known), int(s.lost)) }

// scatter returns Pearson's chi-square of the blocks and its degrees of freedom. Bursts increase it.
func (s *blockSum) scatter() (chi, freedom float64) {
	r := s.ratio()
	if s.blocks < 2 || r <= 0 || r >= 1 {
		return 0, 0
	}
	return (s.square - s.lost*r) / (r * (1 - r)), s.blocks - 1
}

// onset returns the block in which the loss changed most clearly, no later than minBlocks before the end. Recurring
// bursts count as one period.
func onset(all []lossCount, minBlocks int) int {
	const evidence = 3 // low, because the paths are known to be impaired
	var before, after blockSum
	for _, n := range all {
		before.add(n, 1)
	}
	whole := before.likelihood()
	best, most := 0, float64(evidence)
	for i := len(all) - 1; i > 0; i-- {
		before.add(all[i], -1)
		after.add(all[i], 1)
		if len(all)-i < minBlocks || before.known < 1 {
			continue
		}
		chi, freedom := before.scatter()
		chi2, freedom2 := after.scatter()
		burst := max(1, (chi+chi2)/max(1, freedom+freedom2))
		if e := (before.likelihood() + after.likelihood() - whole) / burst; e > most {
			best, most = i, e
		}
	}
	return best
}

// learn measures loss and delays in the window [first, end).
func (l *recentNetwork) learn(blocks []lossCount, first, end int) {
	l.slots = end - first
	var sum blockSum
	for _, n := range blocks {
		sum.add(n, 1)
	}
	l.known = sum.known
	mean, events := sum.ratio(), sum.lost
	burst := 1.0 // packets that are lost together
	if chi, freedom := sum.scatter(); chi > freedom+4*math.Sqrt(2*freedom) {
		burst = chi / freedom
		if events /= burst; burst > 2 {
			events = bursts(blocks, int(time.Second/l.slot)*len(blocks)/l.slots)
		}
	}
	l.lossVariance = (1 - mean) / max(events, 0.5)
	// The more packets are lost together, the more the block's own loss counts, and the less the mean (beta-binomial).
	size, others := sum.known/max(sum.blocks, 1), 0.0
	if burst > 1 {
		others = max(0, (size-1)/(burst-1)-1)
	}
	l.share = make([]float64, l.slots)
	for i := range l.share {
		l.share[i] = 1
		if n := blocks[i*len(blocks)/l.slots]; burst > 1 && n.known > 0 {
			l.share[i] = (n.lost + others*mean) / (n.known + others) / mean
		}
	}
	for i := range l.impaired {
		l.impaired[i].learn(l, first, end, mean)
	}
}

// bursts counts the periods of loss that are at least apart blocks from each other.
func bursts(blocks []lossCount, apart int) (n float64) {
	last := -apart
	for i, b := range blocks {
		if b.lost > 0 {
			if i-last >= apart {
				n++
			}
			last = i
		}
	}
	return n
}

// learn measures the delays of the path and its loss: the mean of all paths, unless it clearly differs.
func (p *impairedPath) learn(l *recentNetwork, first, end int, mean float64) {
	k, lost := p.series.Count(first, end)
	known, steady := float64(k), true
	p.loss = mean
	if d := float64(lost) - known*mean; d*d > 9*known*mean*(1-mean)+1 {
		p.loss = float64(lost) / known
	}
	for v := range p.series.Between(first, end) {
		steady = steady && !p.isSlow(v)
	}
	if steady {
		return
	}
	p.delays = make([]time.Duration, l.slots)
	for v := range p.series.Between(first, end) {
		for slot := v.From; slot < v.Until; slot++ {
			p.delays[slot-first] = v.Delay
		}
	}
	for i, last := 0, p.usual; i < len(p.delays); i++ {
		if p.delays[i] == 0 {
			p.delays[i] = last
		}
		last = p.delays[i]
	}
}
