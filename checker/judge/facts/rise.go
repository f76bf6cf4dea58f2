package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// This file compares the latency of each path with its baseline. Package policy has the rule.

// readRises updates the baselines of this node's paths. It returns the raised paths of all nodes.
func readRises(f *Facts) (all []incident.RaisedPath) {
	if !f.Clustered {
		return nil
	}

	for peer, p := range f.PeerPaths {
		p.followBaseline(f, peer)
		if b := p.State.Baseline; b != nil && b.Rise.Raised && !b.Stale(f.Now) {
			p.Rise = b.Rise
			if usual := p.Course.Present.RoundTrip.Usual; usual > 0 { // The baseline has the worst minute of a usual day.
				p.Rise.Usual.Mean = min(p.Rise.Usual.Mean, usual)
			}
			all = append(all, incident.RaisedPath{Path: f.Edge(p), Rise: p.Rise})
		}
	}

	for _, v := range f.Views {
		if f.Ago(v.At) > policy.WarnAfter { // A bad line loses many bulletins, and a rise changes slowly.
			continue
		}
		for _, r := range v.Rises {
			for _, node := range r.Nodes {
				if node != v.Node && f.Node(node) != nil && f.Node(v.Node) != nil {
					all = append(all, incident.RaisedPath{Path: incident.PathOf(v.Node, node, r.Link), Rise: reportedRise(v, r)})
				}
			}
		}
	}

	return all
}

func reportedRise(v *checker.PeerView, r mesh.Rise) policy.Rise {
	return policy.Rise{
		Since:    v.At.Add(-r.Age),
		GrownFor: checker.Seconds(r.GrownFor),
		Trips:    policy.Trips{Mean: checker.Seconds(r.Mean), Spread: checker.Seconds(r.Spread), Shortest: checker.Seconds(r.Shortest)},
		Usual:    policy.Trips{Mean: checker.Seconds(r.UsualMean), Spread: checker.Seconds(r.UsualSpread)},
		Raised:   true, Unusual: r.Unusual, Jitters: r.Jitters, Growing: r.Growing, Lasting: r.Lasting,
	}
}

// followBaseline gives the baseline of a path its next sample, if that is due. States share a baseline, so it makes a new one.
func (p *Path) followBaseline(f *Facts, peer *Peer) {
	const fewAnswers = 20

	if p.Ten == nil || p.Ten.RTT.Count < fewAnswers || !p.Measured() {
		return
	}

	trips, limit := p.Ten.RTT, f.In.UnusualDelay
	sample := policy.Trips{Mean: checker.Seconds(trips.Mean), Spread: checker.Seconds(trips.P90 - trips.Min), Shortest: checker.Seconds(trips.Min)}

	switch b := p.State.Baseline; {
	case b == nil:
		p.State.Baseline = new(policy.Baseline{}.Add(f.Now, sample, limit, false))
	case p.State.Distance.reroutedAt.Equal(f.Now):
		// The latency was reported as congestion, and has turned out to be a longer route. Do not report it a second time.
		p.State.Baseline = new(b.Accepted())
	case f.Ago(b.Sampled) >= policy.SampleEvery && !stallExplains(f, peer, trips):
		p.State.Baseline = new(b.Add(f.Now, sample, limit, p.inUse(f, peer)))
	case b.Rise.Raised && (p.QueueDrained(f) || p.justResumed(f)):
		if next, ok := b.Returned(sample, limit); ok {
			p.State.Baseline = &next
		}
	}
}

// justResumed reports whether the path has been measured for less than a minute since a start of this agent or a downtime.
// Its rise then is based on older samples, and may have been repaired meanwhile.
func (p *Path) justResumed(f *Facts) bool {
	return f.Within(f.Started, time.Minute) || f.Within(p.State.Recovered, time.Minute)
}

// stallExplains reports whether a stall of a host at either end explains the slow round trips, so that they must not count as
// latency of the path.
func stallExplains(f *Facts, peer *Peer, trips stats.Quantiles) bool {
	stall := f.In.Host.Pause
	if f.Current(peer.View) {
		stall = max(stall, peer.View.Pause)
	}

	slow := max(trips.P90, trips.Mean) - trips.Min
	limit := cmp.Or(f.In.UnusualDelay, policy.UnusualDelay)
	typicalIsFast := trips.P50-trips.Min < limit/4

	return slow >= limit/4 && stall >= slow && (typicalIsFast || stall >= time.Second)
}

// inUse reports whether knet, in passive mode, sends on a path: it has no connected link to the peer that ranks higher.
func (p *Path) inUse(f *Facts, peer *Peer) bool {
	own, _ := f.In.Cluster.Link(p.Obs.Link)

	return !slices.ContainsFunc(peer.Paths, func(o *Path) bool {
		other, _ := f.In.Cluster.Link(o.Obs.Link)

		return o.Knet != checker.KnetDisconnected && other.Outranks(own)
	})
}
