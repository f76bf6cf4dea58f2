package metrics

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumwatch/quorumwatch/checker"
)

// windows are the windows that are exported.
var windows = []struct {
	length time.Duration
	label  string
}{{10 * time.Second, "10s"}, {time.Minute, "1m"}, {10 * time.Minute, "10m"}}

func (s *sender) paths() {
	for i := range s.r.Paths {
		p := &s.r.Paths[i]
		s.path(p, s.name(p.Peer), strconv.Itoa(p.Link))
	}
}

func (s *sender) path(p *checker.Path, peer, link string) {
	if p.State != checker.PathUnknown {
		s.bool(pathUp, p.State != checker.PathDown, peer, link)
		s.bool(pathDegraded, p.State == checker.PathDegraded, peer, link)
		s.seconds(pathGap, p.Gap, peer, link)
		if s.r.Clustered() {
			s.gauge(pathGapRatio, p.GapShare, peer, link)
		}
	}
	if p.GapDirection == checker.DirectionForward || p.GapDirection == checker.DirectionBackward {
		s.seconds(pathDirectionGap, p.GapForward, peer, link, "forward")
		s.seconds(pathDirectionGap, p.GapBackward, peer, link, "backward")
	}
	if p.Knet != checker.KnetUnknown {
		s.bool(pathKnet, p.Knet == checker.KnetConnected, peer, link)
		s.counter(pathKnetDowns, p.KnetDowns, peer, link)
	}
	c := &p.Total
	s.counter(pathSent, c.Sent, peer, link)
	s.counter(pathReceived, c.Received, peer, link)
	s.counter(pathLost, c.LostForward, peer, link, "forward")
	s.counter(pathLost, c.LostBackward, peer, link, "backward")
	s.counter(pathLost, c.Lost-min(c.Lost, c.LostForward+c.LostBackward), peer, link, "unknown")
	s.counter(pathLate, c.Late, peer, link)
	s.counter(pathReordered, c.Reordered, peer, link)
	s.counter(pathDuplicated, c.Duplicated, peer, link)
	s.counter(pathCorrupt, c.Corrupt, peer, link)
	s.counter(pathHostPaused, c.HostPaused, peer, link)
	if p.RTT.Known {
		if p.State == checker.PathUp || p.State == checker.PathDegraded { // Otherwise it is the latency from before the path failed.
			s.seconds(pathRTTSmoothed, p.RTT.Smoothed, peer, link)
		}
		count, sum, atMost := p.Trips.Buckets()
		s.ch <- prometheus.MustNewConstHistogram(pathRTT, count, sum, atMost, valid([]string{peer, link})...)
	}
	if p.Full.Sent > 0 {
		s.gauge(pathFullSize, float64(p.Full.Received)/float64(p.Full.Sent), peer, link)
	}
	for i := range p.Windows {
		s.window(&p.Windows[i], peer, link)
	}
}

func (s *sender) window(w *checker.Window, peer, link string) {
	for _, k := range windows {
		if w.Length.Duration() != k.length || w.Received+w.Lost == 0 {
			continue
		}
		s.gauge(pathLossRatio, w.LossRatio, peer, link, k.label)
		s.seconds(pathWorstGap, w.WorstGap, peer, link, k.label)
		s.seconds(pathDirectionWorstGap, w.WorstGapForward, peer, link, "forward", k.label)
		s.seconds(pathDirectionWorstGap, w.WorstGapBackward, peer, link, "backward", k.label)
	}
	if w.Length.Duration() == time.Minute && w.RTT.Count > 0 {
		s.seconds(pathJitter, w.Jitter, peer, link)
	}
}

// compatible sends the metrics of ha_cluster_exporter. A ring is a link of this node; it is healthy if knet is connected to
// every peer on it.
func (s *sender) compatible() {
	r := s.r
	if q := r.Quorum; q.Known {
		s.bool(haQuorate, q.Quorate)
		s.gauge(haVotes, float64(q.Expected), "expected_votes")
		s.gauge(haVotes, float64(q.Highest), "highest_expected")
		s.gauge(haVotes, float64(q.Total), "total_votes")
		s.gauge(haVotes, float64(q.Needed), "quorum")
		for _, v := range q.Votes {
			name := v.Name
			if v.ID == 0 {
				name = "Qdevice"
			}
			s.gauge(haMemberVotes, float64(v.Votes), strconv.FormatUint(uint64(v.ID), 10), name, strconv.FormatBool(v.ID != 0 && v.ID == r.Node.ID))
		}
	}
	if r.Corosync.Fresh {
		s.rings()
	}
}

func (s *sender) rings() {
	r := s.r
	faulty, known := 0, false
	for _, l := range r.Cluster.Links {
		address, healthy, seen := "", true, false
		for i := range r.Paths {
			p := &r.Paths[i]
			if p.Link != l.Number || p.Knet == checker.KnetUnknown {
				continue
			}
			address, seen = p.Local.String(), true
			healthy = healthy && p.Knet == checker.KnetConnected
		}
		if !seen {
			continue
		}
		known = true
		if !healthy {
			faulty++
		}
		s.bool(haRings, healthy, r.Corosync.RingID, strconv.FormatUint(uint64(r.Node.ID), 10), strconv.Itoa(l.Number), address)
	}
	if known {
		s.gauge(haRingErrors, float64(faulty))
	}
}
