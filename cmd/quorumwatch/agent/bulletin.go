package agent

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// bulletinEvery is how often the bulletin is renewed. It is sent with the full-size probes, every 500 ms.
const bulletinEvery = 250 * time.Millisecond

// maxStopDelay limits how long a stopping agent waits for its last bulletin to be sent. Full-size probes are sent at least
// once a second.
const maxStopDelay = 1200 * time.Millisecond

// outbox describes this node's last bulletin.
type outbox struct {
	at       time.Time
	sequence uint32
	leaving  bool
}

// leave makes the judge announce that the agent stops, so that peers do not mistake that for a downtime. It returns the time
// until every node has received the bulletin. Any goroutine may call it.
func (j *judgeTask) leave() time.Duration {
	j.role.leaving.Store(true)
	j.hurry.raise()

	s := j.planner.Settings()
	if s.FullSize == 0 || j.probes.Latest() == nil {
		return 0
	}
	return min(s.FullSizeInterval+2*judgeEvery, maxStopDelay)
}

// renewBulletin renews the bulletin that is sent with the probes, if that is due.
func (j *judgeTask) renewBulletin(rep *checker.Report, status corosync.Status) {
	now := rep.At
	leaving := j.role.leaving.Load()
	if leaving == j.outbox.leaving && now.Sub(j.outbox.at) < bulletinEvery {
		return
	}
	j.outbox.at = now
	j.outbox.leaving = leaving

	prober := j.probes.Latest()
	if prober == nil {
		return
	}
	if j.role.standby.Load() { // One from before the standby would go out when the ports become free.
		prober.SetBulletin(nil)
		j.exchange.send(nil)
		return
	}

	s := j.planner.Settings()
	v := viewOf(rep, status, s.Interval)
	v.Relieved = j.merged.cluster.Relief.Active()
	v.NeedsRestart = slices.Contains(j.merged.cluster.NeedRestart, j.merged.cluster.Local)
	if p, onlyCorosync := j.pauses(now); p.Longest > 0 {
		v.Pause = p.Longest
		v.PauseAgo = now.Sub(p.Ended)
		if onlyCorosync {
			v.Troubles = slices.Insert(v.Troubles, 0, mesh.Trouble{Node: v.Node, Cause: uint8(incident.Stall)})
		}
	}

	losesPackets := func(f checker.Finding) bool { return f.Code == checker.CodePathLoss || f.Code == checker.CodeHostPause }
	if slices.ContainsFunc(rep.Findings, losesPackets) { // The other end of the path loses the same ones.
		v.Counters = j.counters.Latest(now)
	}

	if r := j.recording.recorder; r != nil {
		r.Share(&v, now, prober.Clock())
	}
	if j.ring != nil {
		j.ring.margin.share(&v, now, prober.Clock())
		j.ring.lossAnalyzer.agreed.share(rep, &v)
	}
	j.notifier.share(now, &v)
	j.silences.Latest().share(now, &v)
	v.Acknowledged = j.silences.faults.Latest().Shared(now)

	j.outbox.sequence++
	v.Sequence = j.outbox.sequence
	v.Leaving = leaving
	v.UsesManagement = j.exchange.prober() != nil
	j.capacity.exchange.Share(now, valueOf(&j.capacity.document), &v)
	prober.SetBulletin(mesh.EncodeMax(nil, v, probe.BulletinRoom(s.FullSize-size.IPv6Extra)))
	j.exchange.send(&v)
}

// viewOf returns the bulletin for the other nodes.
func viewOf(rep *checker.Report, status corosync.Status, interval time.Duration) mesh.PeerStatus {
	v := mesh.PeerStatus{
		Node:          rep.Node.ID,
		Interval:      interval,
		Corosync:      status.Daemon == corosync.DaemonRunning && !status.Stale,
		Hangs:         status.Daemon == corosync.DaemonHanging || status.Daemon == corosync.DaemonRunning && status.Stale,
		Quorate:       status.Quorum.Known && status.Quorum.Quorate,
		RingRep:       status.RingID.Rep,
		RingSeq:       status.RingID.Seq,
		Token:         rep.Timeouts.Token.Duration(),
		ConfigVersion: rep.Cluster.ConfigVersion,
	}
	for _, m := range status.Members {
		if m.Joined {
			v.Members++
		}
	}
	if rep.Corosync.Forming { // Quorate is still that of the last ring, and says nothing about these members
		v.Members = 0
	}
	for i := range rep.Paths {
		p := &rep.Paths[i]
		path := mesh.Path{
			Node: p.Peer.ID, Link: p.Link, State: mesh.State(p.State), KnetDown: p.Knet == checker.KnetDisconnected,
			Gap: p.Gap.Duration(), RTT: p.RTT.Smoothed.Duration(),
		}
		if !p.LastHeard.IsZero() {
			path.SilentFor = rep.At.Sub(p.LastHeard)
		}
		for k := range p.Windows {
			switch w := &p.Windows[k]; w.Length.Duration() {
			case 10 * time.Second:
				path.LossRatio = w.LossRatio
			case time.Minute:
				path.WorstGap = w.WorstGap.Duration()
			}
		}
		v.Paths = append(v.Paths, path)
	}
	v.Troubles = rep.Troubles()
	v.Queues = rep.Queues()
	v.Rises = rep.Rises()
	v.Device = rep.DeviceBulletin()
	v.Watchdog = rep.Watchdog()
	v.Cabling = rep.CablingBulletin()
	v.Disk = rep.DiskBulletin()
	faults := faultsOf(rep)
	for i := range faults {
		x := &faults[i]

		// Peers derive these themselves. A new silence needs its key before it is a cut.
		onlyUnusual := x.Verdict.Level == policy.Unusual && x.Cause == incident.Delay && !x.Queue.Full()
		if x.Traits().Condition || onlyUnusual || x.Severity < checker.Warning && x.Cause != incident.Cut {
			continue
		}
		told := mesh.Incident{
			Side: x.Named.Side, Link: x.Named.Link, Host: x.Named.Host, Inside: x.Named.Inside, Cause: uint8(x.Cause),
			CausesTokenTimeouts: x.Steady && x.Verdict.Foreseen,
			Age:                 rep.At.Sub(x.Since), LastEvidence: rep.At.Sub(x.LastEvidence), RecoveryPeriod: x.RecoveryPeriod.Duration(),
		}
		if !x.Paged.IsZero() {
			told.Critical, told.Paged = true, rep.At.Sub(x.Paged)
		}
		v.Incidents = append(v.Incidents, told)
	}
	return v
}
