// Package evidence has the evidence about a faulty path that a provider needs: both addresses, the time and direction of each
// downtime, the packets sent and lost each way, and the routers before and during the fault. It is pure.
//
// The record of all paths (package trace) reaches back an hour, and an incident can last for weeks. So a Pair takes the
// record piece by piece, and keeps sums of a fixed size.
package evidence

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// Report is the evidence about one incident, or about a period.
type Report struct {
	Made     time.Time         `json:"made"`
	Software string            `json:"software"`
	Cluster  string            `json:"cluster,omitempty"`
	Node     checker.NodeRef   `json:"node"`               // This node's agent made the sheet.
	Port     uint16            `json:"port"`               // The probes go to this UDP port.
	Incident *checker.Incident `json:"incident,omitempty"` // It is nil on the sheet of a period.
	Pairs    []Pair            `json:"pairs"`              // The sheet shows the first one. A fault of a host has none.
}

// LimitToFault makes the figures of the pairs cover the time of the incident's fault, as the list and the messages have it.
// The pairs reach further, and may have stray losses and the downtimes of other incidents there. all has the incidents that the
// node knows, including that of the report.
func (s *Report) LimitToFault(all []checker.Incident) {

	if i := s.Incident; i.Period.To.IsZero() && !i.Ended.IsZero() { // Release 0.6 has stored only the times of the alert.
		return
	}

	from, to := incident.Span(s.Incident)
	outside := func(o Downtime) bool { return o.To.Before(from) || o.From.After(to) }

	s.Pairs = slices.Clone(s.Pairs)
	for k := range s.Pairs {
		p := &s.Pairs[k]
		*p = p.clone()
		p.faultFrom, p.faultTo = from, to

		for _, w := range p.ways() {
			if w.Downtimes = slices.DeleteFunc(w.Downtimes, outside); outside(w.Run) {
				w.Run = Downtime{}
			}
		}
		for n := range all {
			p.dropOtherFault(s.Incident, &all[n])
		}
		for _, host := range hostsDown(all) {
			p.dropHostDown(host)
		}
	}

	// A pair that was chosen for the downtime of another fault may now show nothing.
	s.Pairs = best(s.Pairs, s.Node.ID, s.Incident.Cause.IsLossOrDelay())
}

// Choice selects pairs by the names, ids or addresses of their ends, and by link. An empty field selects all.
type Choice struct {
	From, Peer string
	Link       string
}

// Matches reports whether c selects a pair.
func (c Choice) Matches(p *Pair) bool {
	onLink := c.Link == "" || c.Link == strconv.Itoa(p.Link)
	straight := p.From.is(c.From) && p.To.is(c.Peer)
	reversed := p.To.is(c.From) && p.From.is(c.Peer)
	return onLink && (straight || reversed)
}

// Show moves the first pair that c selects to the front. It returns false if there is none.
func (s *Report) Show(c Choice) bool {
	if c == (Choice{}) {
		return true
	}

	i := slices.IndexFunc(s.Pairs, func(p Pair) bool { return c.Matches(&p) })
	if i < 0 {
		return false
	}
	s.Pairs = slices.Concat(s.Pairs[i:i+1], s.Pairs[:i], s.Pairs[i+1:])
	return true
}

// maxPairs is the number of pairs on a sheet. More of them would repeat the same downtimes.
const maxPairs = 6

// best returns the pairs that show a fault best, the best first. Of those that lost much, it prefers the pairs of the node
// own, because only they have routes. Loss and delay show in periods: a dead spare beside them has lost more, but is not that fault.
func best(pairs []Pair, own uint32, lossOrDelay bool) []Pair {
	hasPeriods := func(p Pair) bool { return len(p.Periods) > 0 }
	needsPeriods := lossOrDelay && slices.ContainsFunc(pairs, hasPeriods)
	showsFault := func(p *Pair) bool { return !needsPeriods || hasPeriods(*p) }

	most := 0
	for i := range pairs {
		if showsFault(&pairs[i]) {
			most = max(most, pairs[i].lost())
		}
	}

	merit := func(p *Pair) int {
		switch {
		case !showsFault(p):
			return -1
		case 2*p.lost() < most:
			return 0
		case p.From.Node.ID != own:
			return 1
		case p.During == nil:
			return 2
		}
		return 3
	}

	slices.SortStableFunc(pairs, func(a, b Pair) int {
		return cmp.Or(merit(&b)-merit(&a), b.lost()-a.lost())
	})
	return pairs[:min(len(pairs), maxPairs)]
}
