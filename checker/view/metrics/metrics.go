// Package metrics exports a checker.Report to Prometheus. Its Collector reads the latest Report at every scrape, so the
// metrics always match the Report. Unknown values have no series, because a zero would be misleading.
//
// In addition to its own metrics it exports the five Corosync metrics of ha_cluster_exporter, so that existing dashboards
// continue to work.
package metrics

import (
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumwatch/quorumwatch/checker"
)

// New returns a Collector for the Report that the given function returns; nil means that there is none yet. The Collector is
// unchecked, because its series depend on the Report.
func New(report func() *checker.Report) prometheus.Collector {
	return collector(report)
}

type collector func() *checker.Report

// Describe sends nothing, which makes the collector unchecked.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect sends the metrics of the latest Report.
func (latest collector) Collect(ch chan<- prometheus.Metric) {
	r := latest()
	if r == nil {
		return
	}
	s := &sender{r: r, ch: ch}
	s.general()
	s.nodes()
	s.paths()
	s.probes()
	if !r.Clustered() {
		return
	}
	s.timeouts()
	s.quorum()
	s.device()
	s.standing()
	s.corosync()
	s.cut()
	s.ha()
	s.compatible()
}

// sender sends the metrics of one Report.
type sender struct {
	r  *checker.Report
	ch chan<- prometheus.Metric
}

func (s *sender) gauge(d *prometheus.Desc, v float64, labels ...string) {
	s.send(d, prometheus.GaugeValue, v, labels)
}

func (s *sender) counter(d *prometheus.Desc, v uint64, labels ...string) {
	s.send(d, prometheus.CounterValue, float64(v), labels)
}

// send sends one sample. It replaces invalid UTF-8 in labels, because names come from files of other programs and would make the scrape fail.
func (s *sender) send(d *prometheus.Desc, kind prometheus.ValueType, v float64, labels []string) {
	m, err := prometheus.NewConstMetric(d, kind, v, valid(labels)...)
	if err != nil {
		m = prometheus.NewInvalidMetric(d, err)
	}
	s.ch <- m
}

func valid(labels []string) []string {
	for i, l := range labels {
		labels[i] = strings.ToValidUTF8(l, "\uFFFD")
	}
	return labels
}

// name returns the name of a node, with its id if another node has the same name.
func (s *sender) name(n checker.NodeRef) string {
	id := strconv.FormatUint(uint64(n.ID), 10)
	if n.Name == "" {
		return id
	}
	for _, other := range s.r.Cluster.Nodes {
		if other.Name == n.Name && other.ID != n.ID {
			return n.Name + "#" + id
		}
	}
	return n.Name
}

func (s *sender) seconds(d *prometheus.Desc, v checker.Seconds, labels ...string) {
	s.gauge(d, v.Duration().Seconds(), labels...)
}

func (s *sender) bool(d *prometheus.Desc, v bool, labels ...string) {
	n := 0.0
	if v {
		n = 1
	}
	s.gauge(d, n, labels...)
}

// tri sends a value unless it is unknown.
func (s *sender) tri(d *prometheus.Desc, v checker.Tri, labels ...string) {
	if v != checker.Unknown {
		s.bool(d, v == checker.Yes, labels...)
	}
}

func (s *sender) general() {
	r := s.r
	s.gauge(buildInfo, 1, r.Software)
	s.gauge(reportTime, float64(r.At.UnixMilli())/1000)
	s.gauge(severity, float64(r.Severity))
	type kind struct{ code, severity string }
	counts := map[kind]int{}
	for _, f := range r.Findings {
		counts[kind{f.Code, f.Severity.String()}]++
	}
	for k, n := range counts {
		s.gauge(findings, float64(n), k.code, k.severity)
	}
	s.alerts()
	s.marginOf(&r.Margin)
	s.forecastOf(r.Forecast)
	s.seconds(hostPause, r.Host.Pause)
	s.seconds(hostWorstPause, r.Host.WorstPause)
}

func (s *sender) timeouts() {
	t := s.r.Timeouts
	if t.Token > 0 {
		s.seconds(token, t.Token)
		s.seconds(consensus, t.Consensus)
		s.seconds(membership, t.Membership)
		s.seconds(safeDowntime, t.SafeDowntime)
		s.seconds(fatalDowntime, t.FatalDowntime)
	}
	if now := s.r.Tolerance; now != nil {
		s.gauge(toleratedLoss, now.Loss, "running")
		s.seconds(toleratedGap, now.Gap, "running")
	}
	if t.TokenWarning > 0 {
		s.seconds(tokenWarning, t.TokenWarning)
	}
	for _, l := range s.r.Cluster.Links {
		s.seconds(linkPingTimeout, l.PingTimeout, strconv.Itoa(l.Number))
		s.seconds(linkPingPeriod, l.PingInterval, strconv.Itoa(l.Number))
	}
}

func (s *sender) quorum() {
	q := s.r.Quorum
	if !q.Known {
		return
	}
	s.bool(quorate, q.Quorate)
	s.gauge(votes, float64(q.Expected), "expected")
	s.gauge(votes, float64(q.Highest), "highest_expected")
	s.gauge(votes, float64(q.Total), "total")
	s.gauge(votes, float64(q.Needed), "needed")
	if q.SpareKnown {
		s.gauge(votes, float64(q.SpareVotes), "spare")
		s.gauge(spareNodes, float64(q.SpareNodes))
	}
}

func (s *sender) corosync() {
	c := s.r.Corosync
	if c.State == "" || c.State == checker.CorosyncUnknown {
		return
	}
	s.bool(corosyncUp, c.Fresh)
	s.gauge(corosyncInfo, 1, c.Version, c.State)
	if !c.Fresh || c.TokenAge == nil {
		return
	}
	s.counter(tokenLosses, c.TokenLost)
	s.counter(retransmits, c.Retransmits)
	s.seconds(age, *c.TokenAge)
}

func (s *sender) nodes() {
	for _, n := range s.r.Cluster.Nodes {
		id := strconv.FormatUint(uint64(n.ID), 10)
		s.tri(nodeMember, n.Member, n.Name, id)
		if n.Site != "" {
			s.gauge(nodeSite, 1, n.Name, id, n.Site, s.siteSource(n.Site))
		}
		if !n.Local {
			s.gauge(nodeAgent, 1, n.Name, id, n.Agent.String())
		}
		switch n.Reach {
		case checker.ReachUp, checker.ReachDegraded:
			s.gauge(nodeReachable, 1, n.Name, id)
		case checker.ReachDown:
			s.gauge(nodeReachable, 0, n.Name, id)
		}
	}
}

// siteSource returns how a site became known.
func (s *sender) siteSource(name string) string {
	for _, site := range s.r.Cluster.Sites {
		if site.Name == name && site.Found {
			return "round-trips"
		}
	}
	return "configuration"
}

func (s *sender) cut() {
	o := s.r.Outcome
	isCut := slices.ContainsFunc(s.r.Findings, func(f checker.Finding) bool { return f.Code == checker.CodePeerCut })
	if isCut || slices.ContainsFunc(s.r.Paths, func(p checker.Path) bool { return p.State != checker.PathUnknown }) {
		s.bool(cutPresent, isCut)
	}
	if o == nil {
		return
	}
	s.bool(cutHappened, o.Happened)
	s.gauge(cutLosing, float64(len(o.Loses)))
	s.seconds(cutTokenLoss, o.TokenLossIn)
	s.seconds(cutMembership, o.MembershipIn)
}

func (s *sender) probes() {
	s.bool(probesAuthenticated, s.r.Probes.Authenticated)
	for _, d := range s.r.Probes.Drops {
		s.counter(probeDrops, d.Count, d.Reason)
	}
}

// marginOf sends the margin and the basis of its estimate.
func (s *sender) marginOf(m *checker.Margin) {
	if !m.Known {
		return
	}
	s.gauge(margin, m.Now, "now")
	s.gauge(margin, m.Minute, "1m")
	s.gauge(margin, m.TenMin, "10m")
	s.seconds(worstGap, m.WorstGap)
	s.gauge(marginBasis, 1, m.Basis)
	if len(m.Windows) != len(marginWindows) {
		return
	}
	s.gauge(marginCoverage, m.Coverage)
	for i, name := range marginWindows {
		w := &m.Windows[i]
		if i >= 3 {
			s.gauge(margin, w.Margin, name)
		}
		s.seconds(tokenGap, w.Gap, name, "median")
		s.seconds(tokenGap, w.WorstGap, name, "worst")
		s.gauge(virtualLosses, w.Losses, name)
		s.gauge(virtualLinkDowns, w.LinkDowns, name)
	}
}

// marginWindows are the labels of Margin.Windows.
var marginWindows = [...]string{"10s", "1m", "10m", "1h", "24h"}

// forecastOf sends the forecast, without rates if there was not enough data for them.
func (s *sender) forecastOf(f *checker.Forecast) {
	if f == nil {
		return
	}
	s.bool(forecastEnough, f.Enough)
	s.seconds(forecastWindow, f.Window)
	s.gauge(forecastTime, float64(f.At.UnixMilli())/1000)
	if !f.Enough {
		return
	}
	for _, e := range []struct {
		name string
		checker.Rate
	}{{"link-flap", f.LinkFlap}, {"token-loss", f.TokenLoss}, {"split", f.Split}, {"quorum-loss", f.QuorumLoss}} {
		for d, v := range map[*prometheus.Desc]checker.Seconds{forecastEvery: e.Every, forecastLeast: e.Least, forecastMost: e.Most} {
			if v > 0 {
				s.seconds(d, v, e.name)
			}
		}
	}
}

func (s *sender) ha() {
	h := s.r.HA
	if h == nil || !h.Known {
		return
	}
	if h.State != "" {
		s.gauge(haInfo, 1, h.State)
	}
	for _, n := range h.Nodes {
		s.tri(haArmed, n.Armed, n.Name)
		s.tri(fenceCounting, n.Counting, n.Name)
		s.until(fenceReset, n.Reset, n.Name)
		s.until(fenceNoReturn, n.NoReturn, n.Name)
	}
	if o := s.r.Outcome; o != nil && o.ResetCost != nil {
		s.gauge(cutResets, float64(len(o.ResetCost.Resets)))
		if o.ResetCost.Complete { // otherwise the number may be too low
			s.gauge(cutGuests, float64(o.ResetCost.Guests))
		}
	}
}

func (s *sender) until(d *prometheus.Desc, u *checker.Until, node string) {
	if u == nil {
		return
	}
	s.seconds(d, u.Earliest, node, "earliest")
	s.seconds(d, u.Likely, node, "likely")
	s.seconds(d, u.Latest, node, "latest")
}
