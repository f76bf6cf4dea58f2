package forecast

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// lineMaker makes the lines of a window: one for each scope that failed, and others for the remaining losses.
type lineMaker struct {
	*window
	c     *model.Cluster
	d     *Digest
	out   *Fitted
	known map[trace.Path]*pathFit
}

// pathFit is the loss and delay of a path alone.
type pathFit struct {
	path    trace.Path
	packets float64 // outside of bursts
	lost    float64 // of these
	kinds   []model.Burst
	delay   model.Delay
}

func (m *lineMaker) run() {
	for i := range m.scopes {
		m.scopeLine(&m.scopes[i])
	}
	// limits for the runs of one path and of all paths, because fitting bursts is slow
	const one, all = 3000, 12 * 3000
	most := max(500, min(one, all/max(1, len(m.paths))))
	m.known = map[trace.Path]*pathFit{}
	for i := range m.paths {
		p := &m.paths[i]
		f := &pathFit{path: p.path, delay: m.d.paths[p.path].delays.delay(m.d.slot)}
		f.fit(m.own(p), m.from, m.to, most, m.d.slot)
		m.known[p.path] = f
	}
	// Paths from one site to another on one link are treated together. Without sites each path is separate.
	type group struct {
		from, to string
		path     trace.Path
		link     int
	}
	groups := map[group][]trace.Path{}
	var order []group
	for _, p := range m.c.Paths() {
		g := group{from: m.site(p.From), to: m.site(p.To), link: p.Link}
		if g.from == "" || g.to == "" {
			g = group{path: p, link: p.Link}
		}
		if groups[g] == nil {
			order = append(order, g)
		}
		groups[g] = append(groups[g], p)
	}
	for _, g := range order {
		m.add(groups[g])
	}
}

func (m *lineMaker) site(node uint32) string { return m.c.Nodes[m.c.Index(node)].Site }

// scopeLine adds a line for the failures of a scope, if there are any.
func (m *lineMaker) scopeLine(s *scopeState) {
	// longestAbsence limits failures of all paths of a node: if they last longer the node was off, and the network is not to blame.
	const longestAbsence = 20 * time.Second
	bursts := s.bursts()
	if s.kind == scopeNodeAll {
		bursts = slices.DeleteFunc(bursts, func(f failure) bool { return time.Duration(f.length())*m.d.slot > longestAbsence })
	}
	if len(bursts) == 0 {
		return
	}
	var known []int
	for _, i := range s.members {
		known = append(known, m.paths[i].known)
	}
	slices.Sort(known)
	l := model.Line{Name: s.String(), Process: model.Process{Bursts: kindsOf(bursts, known[len(known)-2], m.d.slot)}} // a failure needs two paths
	for _, p := range m.c.Paths() {
		if slices.Contains(scopesOf(m.c, p), s.scope) {
			l.Paths = append(l.Paths, p)
		}
	}
	m.out.Lines = append(m.out.Lines, l)
}

// add adds the lines of all paths between two sites on one link. Paths without measurements are assumed to be like the others.
func (m *lineMaker) add(paths []trace.Path) {
	var known []*pathFit
	var others []trace.Path
	for _, p := range paths {
		if f := m.known[p]; f != nil {
			known = append(known, f)
		} else {
			others = append(others, p)
		}
	}
	if len(known) == 0 {
		m.guess(others)
		return
	}
	m.out.Guessed = append(m.out.Guessed, others...)
	m.losses(known, paths, others)
	for _, f := range known {
		if len(f.kinds) == 0 {
			continue
		}
		shared := []trace.Path{f.path}
		if len(known) == 1 && m.site(f.path.From) != m.site(f.path.To) { // if only one path between two sites is probed, its bursts are assumed to affect all
			shared = paths
		}
		m.line(shared, 0, 0, model.Process{Bursts: f.kinds})
	}
	usual := known[len(known)/2].delay
	for _, f := range known {
		m.delay(f.path, f.delay)
	}
	for _, p := range others {
		m.delay(p, usual)
	}
}

// losses adds the independent loss: one line for all paths, unless they differ.
func (m *lineMaker) losses(known []*pathFit, paths, others []trace.Path) {
	packets, lost := 0.0, 0.0
	for _, f := range known {
		packets += f.packets
		lost += f.lost
	}
	if sameLoss(known, packets, lost) {
		m.line(paths, packets, lost, model.Process{})
		return
	}
	for _, f := range known {
		m.line([]trace.Path{f.path}, f.packets, f.lost, model.Process{})
	}
	if len(others) > 0 {
		m.line(others, packets, lost, model.Process{})
	}
}

// sameLoss reports whether the paths may have the same loss (chi-square, four standard deviations).
func sameLoss(known []*pathFit, packets, lost float64) bool {
	if lost == 0 {
		return true
	}
	chi := 0.0
	for _, f := range known {
		if expected := f.packets * lost / packets; expected > 0 {
			chi += (f.lost - expected) * (f.lost - expected) / (expected * (1 - min(lost/packets, 0.99)))
		}
	}
	n := float64(len(known) - 1)
	return chi <= n+4*max(1, n/2)+6
}

// line adds a line for some paths, which lost some of their packets.
func (m *lineMaker) line(paths []trace.Path, packets, lost float64, p model.Process) {
	p.Loss = lost / max(packets, 1)
	m.out.Lines = append(m.out.Lines, model.Line{Name: m.name(paths), Paths: paths, Process: p, Packets: packets, Lost: lost})
}

// name returns a name for what the paths have in common.
func (m *lineMaker) name(paths []trace.Path) string {
	kind := scopePath
	if len(paths) > 1 {
		kind = scopeSites
	}
	for _, s := range scopesOf(m.c, paths[0]) {
		if s.kind == kind {
			return s.String()
		}
	}
	return fmt.Sprintf("within %s, link %d", m.site(paths[0].From), paths[0].Link)
}

func (m *lineMaker) delay(p trace.Path, d model.Delay) {
	if d.Usual > 0 {
		m.line([]trace.Path{p}, 0, 0, model.Process{Delay: d})
	}
}

// guess assumes that paths without measurements are like their opposite direction. Without one they are blind.
func (m *lineMaker) guess(paths []trace.Path) {
	for _, p := range paths {
		like := m.like(p)
		if like == nil {
			m.out.Blind = append(m.out.Blind, p)
			continue
		}
		m.out.Guessed = append(m.out.Guessed, p)
		m.line([]trace.Path{p}, like.packets, like.lost, model.Process{Delay: like.delay})
	}
}

// like returns the opposite direction of a path, or another path in the opposite direction between the same sites; nil if neither was measured.
func (m *lineMaker) like(p trace.Path) *pathFit {
	if f := m.known[trace.Path{From: p.To, To: p.From, Link: p.Link}]; f != nil {
		return f
	}
	if m.site(p.From) == "" || m.site(p.To) == "" {
		return nil
	}
	for _, o := range m.c.Paths() {
		if f := m.known[o]; f != nil && o.Link == p.Link && m.site(o.From) == m.site(p.To) && m.site(o.To) == m.site(p.From) {
			return f
		}
	}
	return nil
}

// fit measures the path alone. If a stretch is too long for the bursts found, it is an outage: fit removes it, and starts again.
func (f *pathFit) fit(deliveries *trace.Series, from, to, most int, slot time.Duration) {
	var outages []failure
	for {
		s := seriesOf(deliveries, from, to, most)
		known, lost := s.count()
		f.packets, f.lost = float64(known), float64(lost)
		g, bursty := fitBursts(s)
		var longest trace.Stretch
		for v := range deliveries.Between(from, to) {
			if v.State == trace.Lost && v.Len() > longest.Len() {
				longest = v
			}
		}
		if bursty && len(outages) < 8 && g.outage(longest.Len(), known) {
			outages = append(outages, failure{longest.From, longest.Until, longest.Len(), longest.Len(), 1, 1})
			deliveries = deliveries.With([]trace.Stretch{{From: longest.From, Until: longest.Until}})
			continue
		}
		f.kinds = kindsOf(outages, known, slot)
		if bursty {
			f.kinds = append(f.kinds, model.Burst{
				Every: time.Duration(g.every * float64(slot)), Mean: time.Duration(g.mean * float64(slot)), Loss: g.q, Seen: max(1, float64(known)/(g.every+g.mean)),
			})
			f.packets *= g.every / (g.every + g.mean)
			f.lost = g.p * f.packets
		}
		return
	}
}

// outage reports whether a stretch is too long for the bursts of g. There must be other bursts.
func (g gilbert) outage(length, known int) bool {
	n := float64(known) / (g.every + g.mean)
	if n < 2 || length < 3 {
		return false
	}
	others := max((n*g.mean-float64(length))/(n-1), 0.2) // mean length of the others
	return tooLong(float64(length), others, n)
}

// kindsOf divides bursts into kinds: usual bursts, whose lengths fit an exponential distribution, and outages, which are too long for it. known is
// the number of known slots.
func kindsOf(bursts []failure, known int, slot time.Duration) []model.Burst {
	bursts = slices.Clone(bursts)
	slices.SortFunc(bursts, func(a, b failure) int { return cmp.Compare(a.length(), b.length()) })
	usual, sum := len(bursts), 0
	for _, b := range bursts {
		sum += b.length()
	}
	for ; usual > 1; usual-- {
		longest := bursts[usual-1].length()
		if sum -= longest; !tooLong(float64(longest), float64(sum)/float64(usual-1), float64(usual)) {
			break
		}
	}
	if len(bursts)-usual > usual { // mostly outages: there is only one kind
		usual = len(bursts)
	}
	var out []model.Burst
	for _, b := range [][]failure{bursts[:usual], bursts[usual:]} {
		if len(b) > 0 {
			out = append(out, kindOf(b, known, slot))
		}
	}
	return out
}

// tooLong reports whether the longest of n exponential lengths reaches longest with a probability below 0.1 %.
func tooLong(longest, mean, n float64) bool {
	return 1-math.Pow(1-math.Exp(-longest/mean), n) < 1e-3
}

// kindOf returns the process behind bursts. There is one packet per slot, so lengths in slots are geometric, with r = exp(-slot/mean), and bursts
// between two packets are not seen. The share of bad slots equals the share of bad time.
func kindOf(bursts []failure, known int, slot time.Duration) model.Burst {
	n, slots, packets, lost, longest := float64(len(bursts)), 0.0, 0, 0, 0
	for _, b := range bursts {
		slots += float64(b.length())
		packets += b.known
		lost += b.lost
		longest = max(longest, b.length())
	}
	r := (slots - n + 0.25) / (slots + 0.5)
	mean := -float64(slot) / math.Log(r)
	every := mean * (float64(known)/slots - 1)
	return model.Burst{
		Every: max(time.Duration(every), 1), Mean: time.Duration(mean), Loss: float64(lost) / float64(packets), Seen: n, Longest: time.Duration(longest) * slot,
	}
}

// own returns the outcomes of a path's packets without the masks of its scopes, which count as unknown.
func (w *window) own(p *probedPath) *trace.Series {
	var masks []trace.Stretch
	for _, i := range p.scopes {
		masks = append(masks, w.scopes[i].masks...)
	}
	slices.SortFunc(masks, func(a, b trace.Stretch) int { return a.From - b.From })
	return p.deliveries.With(masks)
}

// masksOf returns the failures of a scope. If it has any, it adds the slots in which only one of its paths is known, because the cause of a loss
// cannot be determined there.
func (w *window) masksOf(s *scopeState) (masks []trace.Stretch) {
	bursts := s.bursts()
	if len(bursts) == 0 {
		return nil
	}

	// So many of the members so far are known in these slots.
	none, one := []trace.Stretch{{From: w.from, Until: w.to}}, []trace.Stretch(nil)
	for _, m := range s.members {
		d := w.paths[m].deliveries
		one = slices.Concat(d.Where(trace.Unknown, one), d.Where(trace.Arrived, none), d.Where(trace.Lost, none))
		none = d.Where(trace.Unknown, none)
	}

	for _, b := range bursts {
		masks = append(masks, trace.Stretch{From: b.from, Until: b.until})
	}
	for _, v := range one {
		masks = append(masks, trace.Stretch{From: v.From, Until: v.Until})
	}
	return masks
}
