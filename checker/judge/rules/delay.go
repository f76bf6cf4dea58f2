package rules

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Limits of jitter, as shares of the token timeout T by which P99 may exceed P50. In measurements, a constant delay of
// 50 ms each way lost no token with T of 1650 ms or more. Delays close to the token's retransmit timer, or that vary by
// a share of T, did.
const (
	spreadSome    = whatif.MostJitter
	spreadMatters = 0.15
)

// lateMany is the number of late answers within ten seconds that indicates a queue rather than loss. An answer is late
// if its probe has already been counted as lost.
const lateMany = 5

// ruleDelay reports paths with high latency or jitter.
func ruleDelay(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for peer, path := range f.PeerPaths {
		if path.Queue.Full() {
			all = append(all, queueFinding(f, peer, path))
			continue
		}
		if !path.Measured() {
			continue
		}

		w := path.Ten
		var details []format.Text
		severity, what := slowness(f, w)
		if s, text := slownessBySize(f, path); s > checker.OK && s >= severity {
			severity, what, details = s, text, []format.Text{format.TextOf("the MTU is not the cause")}
		}

		cause := incident.Unknown
		if severity == checker.Warning && !path.QueuePasses(f) && !path.QueueDrained(f) {
			// Only a delay that continues is a symptom. A queue that has drained stays in the statistics for ten seconds, and would
			// prolong its incident.
			cause = incident.Delay
		} else if s, text := slowness(f, path.Minute); s > severity {
			w = path.Minute
			severity, what, details = s, text, nil
		}
		if severity == checker.OK {
			continue
		}

		all = append(all, checker.Finding{
			Code:     checker.CodePathDelay,
			Severity: severity,
			Subject:  subject(peer, path),
			Title:    format.Textf("%s link %d: %s", peer.Node.Name, path.Obs.Link, what),
			Details:  details,
			Path:     f.Edge(path),
			Cause:    cause,
			Evidence: delayEvidence(f, path, w),
		})
	}
	return all
}

// queueFinding describes a congested path, on which every packet is delayed.
func queueFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	q := path.Queue

	var full string
	switch {
	case q.AtPort():
		full = strings.TrimSpace("this node's port "+q.Port) + " is congested, and "
	case q.Loaded():
		full = "a queue is full, and "
	}

	found := checker.Finding{
		Code:     checker.CodePathDelay,
		Severity: checker.Warning,
		Subject:  subject(peer, path),
		Title:    format.Textf("%s link %d: %spackets wait %s", peer.Node.Name, path.Obs.Link, full, format.RoundWait(q.Wait)),
		Path:     f.Edge(path),
		Cause:    incident.Delay,
		Evidence: format.Values{},
	}
	if w := facts.SummaryWindow(&path.Obs.Summary, 10*time.Second); w != nil {
		found.Evidence = delayEvidence(f, path, w)
	}
	found.Evidence["wait"] = q.Wait.Duration()
	if path.QueuePasses(f) {
		found.Cause = incident.Unknown
	}

	return found
}

func delayEvidence(f *facts.Facts, path *facts.Path, w *stats.Window) format.Values {
	evidence := format.Values{
		"p50":            w.RTT.P50,
		"p99":            w.RTT.P99,
		"max":            w.RTT.Max,
		"jitter":         w.Jitter,
		"share_of_token": f.TokenShare(w.RTT.P99),
	}
	if large := path.Obs.Summary.Full.RTT; large > 0 {
		evidence["large"] = large
	}
	return evidence
}

// slowness returns the severity of a window's round-trip times, and its description.
func slowness(f *facts.Facts, w *stats.Window) (checker.Severity, format.Text) {
	if w == nil {
		return checker.OK, format.Text{}
	}

	queued := w.Length <= 10*time.Second && w.Late >= lateMany && 4*w.Late >= w.Lost
	switch {
	case queued:
		return checker.Warning, format.Textf("%d answers in %s came too late to count", w.Late, w.Length)
	case w.RTT.Count < 50:
		return checker.OK, format.Text{}
	case f.Clustered && w.RTT.P99 >= f.Timers.TokenRetransmit:
		return checker.Warning, format.Textf("the 99th percentile of the round-trip time is %s, which reaches the token's retransmit timer (%s)",
			w.RTT.P99, f.Timers.TokenRetransmit)
	}

	spread := w.RTT.P99 - w.RTT.P50
	matters := spread >= f.Share(spreadMatters)
	if !matters && spread < leastSpread(f) {
		return checker.OK, format.Text{}
	}
	return finding.Grade(matters), format.Textf("the round-trip time varies between %s and %s", w.RTT.P50, w.RTT.P99)
}

// leastSpread returns the least difference between round trips that is reported.
func leastSpread(f *facts.Facts) time.Duration { return max(20*time.Millisecond, f.Share(spreadSome)) }

// slownessBySize returns the severity of an additional delay of full-size packets, and its description.
func slownessBySize(f *facts.Facts, path *facts.Path) (checker.Severity, format.Text) {
	full, small := &path.Obs.Summary.Full, path.Ten
	if small == nil || small.RTT.Count < 50 || full.RTT == 0 || full.Received == 0 {
		return checker.OK, format.Text{}
	}

	more := full.RTT - small.RTT.P50
	if more < leastSpread(f) {
		return checker.OK, format.Text{}
	}

	text := format.Textf("packets of %d bytes take %s longer than small ones: "+
		"a device delays packets by size, such as a traffic shaper", full.Size, more)
	return finding.Grade(more >= f.Share(spreadMatters)), text
}

// ruleUnusual reports latency that is well above the baseline of its path. These findings have no Cause, because package incident
// reads the measurement itself.
func ruleUnusual(f *facts.Facts) (all []checker.Finding) {
	for peer, path := range f.PeerPaths {
		r := path.Rise
		if !r.Unusual {
			continue
		}

		all = append(all, checker.Finding{
			Code:     checker.CodePathUnusual,
			Severity: checker.Warning,
			Subject:  subject(peer, path),
			Title:    format.Textf("%s link %d: the round-trip time is %s", peer.Node.Name, path.Obs.Link, checker.RiseText(r)),
			Path:     f.Edge(path),
			Since:    r.Since,
			Evidence: format.Values{
				"mean": r.Trips.Mean.Duration(), "spread": r.Trips.Spread.Duration(),
				"usual_mean": r.Usual.Mean.Duration(), "usual_spread": r.Usual.Spread.Duration(),
			},
		})
	}
	return all
}

// ruleDistance reports links whose round trip exceeds what Proxmox documents, in one finding for all peers on a link.
func ruleDistance(f *facts.Facts) []checker.Finding {
	if len(f.Nodes) <= proxmox.SmallCluster {
		return nil
	}

	var all []checker.Finding
	for _, link := range f.In.Cluster.Links {
		var far []string
		var worst time.Duration
		for peer, path := range f.PeerPaths {
			slow := path.Minute != nil && path.Minute.RTT.P50 >= proxmox.UnstableRTT
			if slow && path.Obs.Link == link.Number && !path.Out {
				far = append(far, peer.Node.Name)
				worst = max(worst, path.Minute.RTT.P50)
			}
		}
		if len(far) == 0 {
			continue
		}

		all = append(all, checker.Finding{
			Code:     checker.CodePathDelay,
			Severity: checker.Info,
			Subject:  finding.LinkSubject(link.Number),
			Title:    format.Textf("link %d: the round-trip time is up to %s", link.Number, worst),
			Details: []format.Text{format.Textf(
				"Proxmox requires a latency below %d ms, and considers %d ms unlikely to be stable with more than three nodes",
				proxmox.SupportedRTT.Milliseconds(), proxmox.UnstableRTT.Milliseconds())},
			Evidence: format.Values{"peers": strings.Join(far, " "), "p50": worst},
		})
	}
	return all
}
