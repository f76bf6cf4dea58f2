package checker

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// ruleDelay reports slow and uneven paths.
func ruleDelay(j *judge) {
	for p, l := range j.links {
		if l.excused != notExcused || !l.heard {
			continue
		}
		w := j.clean(l, 10*time.Second)
		severity, what := j.slowness(w)
		if s, text := j.bySize(l, w); s > severity || s == severity && s > OK {
			severity, what = s, text
		}
		d := Finding{Code: CodePathDelay, Severity: severity, Subject: subject(p, l), Path: j.edge(l)}
		minute := j.clean(l, time.Minute)
		if severity == Warning { // the delay continues
			d.Cause = incident.Delay
		} else if s, text := j.slowness(minute); s > severity {
			w, d.Severity, what = minute, s, text
		}
		if d.Severity == OK {
			continue
		}
		d.Title = units.Textf("%s link %d: %s", p.node.Name, l.obs.Link, what)
		d.Evidence = units.Values{
			"p50": w.RTT.P50, "p99": w.RTT.P99, "max": w.RTT.Max, "jitter": w.Jitter,
			"share_of_token": j.tokenShare(w.RTT.P99),
		}
		if large := l.obs.Summary.Full.RTT; large > 0 {
			d.Evidence["large"] = large
		}
		j.add(d)
	}
}

// Limits of delay. In measurements, a constant delay of 50 ms each way lost no token with T of 1650 ms or more. Delays close to the token's
// retransmit timer, or that vary by a share of T, did.
const (
	spreadSome    = 0.05 // P99 - P50 as a share of T
	spreadMatters = 0.15
)

// ruleDistance reports links whose round trip exceeds what Proxmox documents, in one finding for all peers on a link.
func ruleDistance(j *judge) {
	if len(j.in.Cluster.Nodes) <= proxmox.SmallCluster {
		return
	}
	for _, link := range j.in.Cluster.Links {
		var far []string
		worst := time.Duration(0)
		for _, l := range j.paths {
			if l.obs.Link != link.Number || l.out || j.node(l.obs.Node) == nil {
				continue
			}
			if w := j.clean(l, time.Minute); w != nil && w.RTT.P50 >= proxmox.UnstableRTT {
				far = append(far, j.node(l.obs.Node).Name)
				worst = max(worst, w.RTT.P50)
			}
		}
		if len(far) > 0 {
			j.add(Finding{
				Code: CodePathDelay, Severity: Info, Subject: finding.LinkSubject(link.Number),
				Title: units.Textf("link %d: a round trip takes up to %s; Proxmox documents %d ms, and considers %d ms unlikely to be stable with more than three nodes",
					link.Number, worst, proxmox.SupportedRTT.Milliseconds(), proxmox.UnstableRTT.Milliseconds()),
				Evidence: units.Values{"peers": strings.Join(far, " "), "p50": worst},
			})
		}
	}
}

// lateMany is the number of late answers within ten seconds that indicates a queue rather than loss. An answer is late if its probe has
// already been counted as lost.
const lateMany = 5

// slowness returns the severity of a window's round-trip times, and its description.
func (j *judge) slowness(w *stats.Window) (Severity, units.Text) {
	if w == nil {
		return OK, units.Text{}
	}
	spread := w.RTT.P99 - w.RTT.P50
	switch {
	case w.Length <= 10*time.Second && w.Late >= lateMany && 4*w.Late >= w.Lost:
		return Warning, units.Textf("%d answers in %s came too late to count", w.Late, w.Length)
	case w.RTT.Count < 50:
		return OK, units.Text{}
	case j.clustered() && w.RTT.P99 >= j.timers.TokenRetransmit:
		return Warning, units.Textf("one round trip in a hundred takes %s or more, as long as the token's retransmit timer (%s)",
			w.RTT.P99, j.timers.TokenRetransmit)
	case spread >= j.share(spreadMatters):
		return Warning, units.Textf("round trips vary between %s and %s", w.RTT.P50, w.RTT.P99)
	case spread >= max(20*time.Millisecond, j.share(spreadSome)):
		return Info, units.Textf("round trips vary between %s and %s", w.RTT.P50, w.RTT.P99)
	}
	return OK, units.Text{}
}

// bySize returns the severity of an additional delay of full-size packets, and its description.
func (j *judge) bySize(l *path, w *stats.Window) (Severity, units.Text) {
	f := l.obs.Summary.Full
	if w == nil || w.RTT.Count < 50 || f.RTT == 0 || f.Received == 0 {
		return OK, units.Text{}
	}
	more := f.RTT - w.RTT.P50
	if more < max(20*time.Millisecond, j.share(spreadSome)) {
		return OK, units.Text{}
	}
	text := units.Textf("packets of %d bytes take %s longer than small ones: a device delays packets by size, such as a traffic shaper; the MTU is not the cause",
		f.Size, more)
	if more < j.share(spreadMatters) {
		return Info, text
	}
	return Warning, text
}
