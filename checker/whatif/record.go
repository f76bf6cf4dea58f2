package whatif

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Record summarizes the trace of a cluster's network. All instants in a Report are seconds since Start.
type Record struct {
	Source    string         `json:"source"` // file, or URL of an agent
	Author    string         `json:"author"` // node that recorded it
	Start     time.Time      `json:"start"`
	Length    format.Seconds `json:"length"`
	Lost      float64        `json:"lost"`          // ratio of the packets whose fate is known
	Unknown   float64        `json:"unknown"`       // ratio of all packets
	Links     []Loss         `json:"links"`         // the worst path of each link
	Stall     Stall          `json:"longest_stall"` // without downtimes
	Downtimes []Stall        `json:"outages"`       // stalls that last longer than the token, oldest first
	Logged    []Mark         `json:"logged"`        // log lines of Corosync in that time
}

// describe returns a rate of the model on this record in words, with the downtimes that it leaves out.
func (r *Record) describe(rate forecast.Rate) string {
	if len(r.Downtimes) == 0 {
		return rate.String()
	}
	return rate.String() + ", not counting " + format.Count(len(r.Outages()), "network partition")
}

// Loss is how much a path lost.
type Loss struct {
	From string  `json:"from"`
	To   string  `json:"to"`
	Link int     `json:"link"`
	Loss float64 `json:"loss"` // ratio of the packets whose fate is known
}

// Stall is a time in which nothing that one node sent arrived at another, on any link.
type Stall struct {
	From   string         `json:"from"`
	To     string         `json:"to"`
	At     format.Seconds `json:"at"`
	Length format.Seconds `json:"length"`
}

// Mark is a line of a log.
type Mark struct {
	At   format.Seconds `json:"at"`
	Kind string         `json:"kind"` // see package trace
	Text string         `json:"text"`
}

// Errors for a record and a configuration that do not match.
var (
	ErrOtherPaths = errors.New("the trace and the configuration have no path in common: nodeids or links differ")
	ErrOtherNodes = errors.New("the trace is not from the nodes in the configuration")
)

// record is a trace prepared for the model. Packets of unknown fate count as arrived, except in the middle of a downtime, because a stalled
// host does not repair a link.
type record struct {
	Record
	cluster  *Cluster
	trace    *trace.Trace // of the cluster's paths; longer than Length if it is repeated
	slots    trace.Stretch
	seed     uint64          // of the timers' phases
	busy     []trace.Stretch // in which packets were lost or late: only these are simulated
	measured time.Duration   // the part of Length in which the author's agent ran
	usual    paths           // median delay of each path, without loss

	// onlyGaps says that the links lose packets only in occasional short outages, and next to none in between.
	onlyGaps bool

	// checkpoint is called during and after each simulation of a part of the trace.
	checkpoint func() error
	parallel   Parallel

	// periods are those of the trace that newRecord got, if it has had to find them.
	periods *period.Account
}

func newRecord(c *Cluster, source string, t *trace.Trace) (*record, error) {
	if len(c.Nodes) < 2 {
		return nil, refuse("", "a cluster of one node has no paths")
	}
	copied := *t
	r := &record{cluster: c, trace: &copied, usual: paths{}, checkpoint: func() error { return nil }}
	r.slots.From, r.slots.Until = t.Span()
	r.Record = Record{
		Source: source, Author: r.cluster.Name(t.Author), Start: t.Start.UTC(), Length: format.Seconds(t.At(r.slots.Len())),
		Downtimes: []Stall{}, Logged: []Mark{},
	}
	for _, m := range t.Marks {
		r.Logged = append(r.Logged, Mark{format.Seconds(m.At), m.Kind, m.Text})
	}
	copied.Paths = map[trace.Path]*trace.Series{}
	lost, known, all, worst := 0, 0, c.Paths(), map[int]Loss{}
	for _, p := range all {
		s := t.Paths[p]
		if s == nil || s.First() >= s.Next() {
			continue
		}
		s = s.With(unknownAmidLosses(s, int(3*time.Second/t.Slot)))
		copied.Paths[p] = s
		k, l := s.Count(r.slots.From, r.slots.Until)
		lost, known = lost+l, known+k
		if loss := float64(l) / float64(max(k, 1)); worst[p.Link].From == "" || loss > worst[p.Link].Loss {
			worst[p.Link] = Loss{r.cluster.Name(p.From), r.cluster.Name(p.To), p.Link, loss}
		}
		r.usual[p] = model.Process{Delay: model.Delay{Usual: delayQuantile(s, 0.5)}}
	}
	if len(copied.Paths) == 0 {
		return nil, ErrOtherPaths
	}
	r.Lost, r.Unknown = float64(lost)/float64(max(known, 1)), 1-float64(known)/float64(len(all)*r.slots.Len())
	r.measured = t.At(r.slots.Len() - unattended(&copied, r.slots))
	for _, l := range c.Links {
		r.Links = append(r.Links, worst[l.Number])
	}
	r.busy = r.disturbances()

	rare := !slices.ContainsFunc(r.Links, func(l Loss) bool { return l.Loss >= hopelessLoss })
	if rare && r.forbidsLongerToken() {
		periods := period.Of(&copied)
		r.onlyGaps = !losesBetweenGaps(periods)
		if maps.Equal(copied.Paths, t.Paths) {
			r.periods = periods
		}
	}

	return r, nil
}

// losesBetweenGaps reports whether a path has had a high packet loss outside of its outages.
func losesBetweenGaps(periods *period.Account) bool {
	return slices.ContainsFunc(periods.Courses, func(c *period.Course) bool {
		return slices.ContainsFunc(c.Periods(), func(p period.Period) bool { return p.Condition.Is(period.Lossy) && p.Loss().Ratio() >= highLoss/2 })
	})
}

// unattended counts the slots in which no path is known, as while the author of the trace reboots.
func unattended(t *trace.Trace, slots trace.Stretch) (n int) {
	blank := []trace.Stretch{slots}
	for _, s := range t.Paths {
		blank = s.Where(trace.Unknown, blank)
	}
	for _, b := range blank {
		n += b.Len()
	}
	return n
}

// unmeasured returns the links and nodes of a cluster that have no path in a trace: "link 1", "node pve4".
func unmeasured(c *Cluster, t *trace.Trace) (names []string) {
	links, nodes := map[int]bool{}, map[uint32]bool{}
	for p, s := range t.Paths {
		if s.First() < s.Next() {
			links[p.Link], nodes[p.From], nodes[p.To] = true, true, true
		}
	}
	for _, l := range c.Links {
		if !links[l.Number] {
			names = append(names, fmt.Sprint("link ", l.Number))
		}
	}
	for _, n := range c.Nodes {
		if !nodes[n.ID] {
			names = append(names, "node "+n.Name)
		}
	}
	return names
}

// delayQuantile returns a quantile below 1 of a few hundred samples spread over a series.
func delayQuantile(s *trace.Series, q float64) time.Duration {
	delays := []time.Duration{}
	for slot := s.First(); slot < s.Next(); slot += max(1, (s.Next()-s.First())/500) {
		if v := s.At(slot); v.State == trace.Arrived {
			delays = append(delays, v.Delay)
		}
	}
	if len(delays) == 0 {
		return withinSite / 2
	}
	slices.Sort(delays)
	return delays[int(q*float64(len(delays)))]
}

// unknownAmidLosses returns the unknown stretches of up to most slots that lie between losses of three slots or more, as lost ones.
func unknownAmidLosses(s *trace.Series, most int) (out []trace.Stretch) {
	const minRun = 3
	before := 0 // slots in a row that were lost
	for v := range s.Between(s.First(), s.Next()) {
		if v.State == trace.Unknown && v.Len() <= most && before >= minRun {
			if next, end := s.Run(v.Until); next.State == trace.Lost && end-v.Until >= minRun {
				v.State = trace.Lost
				out = append(out, v)
			}
		}
		if before += v.Until - v.From; v.State != trace.Lost {
			before = 0
		}
	}
	return out
}

// withoutDowntimes returns the record without the stalls that last longer than the token timeout: their packets count as arrived. No setting
// cures a cut, and it would hide the problems that settings do cure.
func (r *record) withoutDowntimes() *record {
	out, copied := *r, *r.trace
	out.trace, copied.Paths = &copied, map[trace.Path]*trace.Series{}
	out.Stall, out.Downtimes = Stall{}, []Stall{}
	for i, a := range r.cluster.Nodes {
		for k, b := range r.cluster.Nodes {
			if i == k {
				continue
			}
			var downtimes []trace.Stretch
			for s := range r.stalls(a.ID, b.ID) {
				stall := Stall{a.Name, b.Name, format.Seconds(r.trace.At(s.From)), format.Seconds(r.trace.At(s.Len()))}
				if stall.Length > format.Seconds(r.cluster.Timeouts.Token) {
					downtimes = append(downtimes, trace.Stretch{From: s.From, Until: s.Until})
					out.Downtimes = append(out.Downtimes, stall)
				} else if stall.Length > out.Stall.Length {
					out.Stall = stall
				}
			}
			for _, l := range r.cluster.Links {
				p := trace.Path{From: a.ID, To: b.ID, Link: l.Number}
				if s := r.trace.Paths[p]; s != nil {
					copied.Paths[p] = s.With(downtimes)
				}
			}
		}
	}
	slices.SortStableFunc(out.Downtimes, func(a, b Stall) int { return cmp.Compare(a.At, b.At) })
	if len(out.Downtimes) > 0 {
		out.busy = out.disturbances()
	}
	return &out
}

// stalls yields the stretches in which all links lost what one node sent to another.
func (r *record) stalls(from, to uint32) iter.Seq[trace.Stretch] {
	all := slices.Values([]trace.Stretch{r.slots})
	for _, l := range r.cluster.Links {
		s, within := r.trace.Paths[trace.Path{From: from, To: to, Link: l.Number}], all
		if s == nil {
			return slices.Values([]trace.Stretch{})
		}
		all = func(yield func(trace.Stretch) bool) {
			for w := range within {
				for v := range s.Between(w.From, w.Until) {
					if v.State == trace.Lost && !yield(v) {
						return
					}
				}
			}
		}
	}
	return all
}

// disturbances returns the stretches in which packets were lost or late. Each begins five seconds earlier and ends when knet and Totem have
// recovered.
func (r *record) disturbances() (out []trace.Stretch) {
	token := r.cluster.Timeouts.Token
	before, after := r.trace.SlotOf(5*time.Second), r.trace.SlotOf(15*time.Second+3*token)
	var found []trace.Stretch
	for _, s := range r.trace.Paths {
		var own []trace.Stretch // A lossy path has thousands of losses, but few stretches.
		for v := range s.Between(s.First(), s.Next()) {
			if v.State == trace.Lost || v.Delay > token/20 {
				own = joined(own, trace.Stretch{From: max(r.slots.From, v.From-before), Until: min(r.slots.Until, v.Until+after)})
			}
		}
		found = append(found, own...)
	}
	slices.SortFunc(found, func(a, b trace.Stretch) int { return cmp.Compare(a.From, b.From) })
	for _, f := range found {
		out = joined(out, f)
	}
	return out
}

// joined adds a stretch that begins no earlier than the others. It extends the last one if they touch.
func joined(all []trace.Stretch, s trace.Stretch) []trace.Stretch {
	if n := len(all) - 1; n >= 0 && s.From <= all[n].Until {
		all[n].Until = max(all[n].Until, s.Until)
		return all
	}
	return append(all, s)
}

// Adopt renumbers the nodes of a trace that was recorded before the cluster existed, matching them by name or address.
// It returns any other trace unchanged.
func (c *Cluster) Adopt(t *trace.Trace) *trace.Trace {
	ids := map[uint32]uint32{}
	for _, n := range c.Conf.Nodes {
		names := append(slices.Collect(maps.Values(n.Addrs)), n.Name)
		for _, x := range t.Nodes {
			if x.ID == n.ID {
				return t
			}
			if x.Name != "" && slices.Contains(names, x.Name) {
				ids[x.ID] = n.ID
			}
		}
	}
	if len(ids) < 2 {
		return t
	}
	out := *t
	out.Author, out.Nodes, out.Paths = ids[t.Author], nil, map[trace.Path]*trace.Series{}
	for p, s := range t.Paths {
		if ids[p.From] != 0 && ids[p.To] != 0 {
			out.Paths[trace.Path{From: ids[p.From], To: ids[p.To], Link: p.Link}] = s
		}
	}
	for _, n := range t.Nodes {
		if n.ID = ids[n.ID]; n.ID != 0 {
			out.Nodes = append(out.Nodes, n)
		}
	}
	return &out
}

// SitesOf returns the sites of the nodes in a trace, by nodeid.
func SitesOf(t *trace.Trace) map[string]string {
	sites := map[string]string{}
	for _, n := range t.Nodes {
		sites[fmt.Sprint(n.ID)] = n.Site
	}

	return sites
}

// On returns the cluster with the guests of a trace, and the trace with the nodeids of the cluster.
func (c Cluster) On(t *trace.Trace) (Cluster, *trace.Trace) {
	// The agents judge packets that were only held up as late. As lost ones, they would rule out the setting that the agents propose.
	t = c.Adopt(t).WithHeldPackets(c.Timeouts.Token)

	guests := map[string]int{}
	for _, n := range t.Nodes {
		guests[c.Name(n.ID)] = n.Guests
	}
	c.Cluster = c.WithGuests(guests)

	return c, t
}
