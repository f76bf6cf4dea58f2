package track

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// symptoms returns all present faults: the findings about paths and hosts here, and what the peers report of theirs.
func symptoms(f *facts.Facts, drafts []checker.Finding) []incident.Symptom {
	var out []incident.Symptom
	for i := range drafts {
		d := &drafts[i]
		if d.Cause == incident.Unknown {
			continue
		}
		s := incident.Symptom{Cause: d.Cause, Severity: d.Severity, Path: d.Path, Gap: d.Gap, Loss: d.Loss, Reason: d.Reason, Last: d.Last}
		if d.Path.Link != incident.AllLinks || d.Cause.IsLocal() {
			out = append(out, s)
			continue
		}
		for _, l := range f.In.Cluster.Links {
			s.Path.Link = l.Number
			out = append(out, s)
		}
	}
	for _, v := range f.Views {
		if f.Current(v) && !v.Leaving && !f.Departed(v.Node) {
			out = peerSymptoms(f, out, v)
		}
	}
	return out
}

// peerSymptoms adds the faults in a peer's bulletin.
func peerSymptoms(f *facts.Facts, out []incident.Symptom, v *checker.PeerView) []incident.Symptom {
	if v.Pause > 0 && v.PauseAgo+f.Ago(v.At) < facts.EvidenceFor {
		out = append(out, incident.Symptom{
			Cause: incident.Stall, Severity: finding.Grade(v.Pause >= f.Share(policy.Stalled)), Path: rules.PathOfNode(v.Node), Gap: v.Pause,
			Reason: rules.StallReason(f, v.Node, v.Pause, v.Counters),
		})
	}
	for k := range v.Paths {
		p := &v.Paths[k]
		if (p.State == mesh.Up && !p.KnetDown && len(v.Troubles) == 0) || p.Node == v.Node || f.Node(p.Node) == nil || f.Departed(p.Node) {
			// The path is healthy, or does not lead to another configured node that should be running.
			continue
		}
		if p.Node == f.Local.ID && p.Gap+f.Ago(v.At) >= f.Ago(f.Started) {
			// The gap began before this agent started, so it only shows that no agent answered here.
			continue
		}
		s := incident.Symptom{Path: incident.PathOf(v.Node, p.Node, p.Link), Severity: checker.Info, Gap: p.Gap}
		s.Loss = float64(f.LossOf(s.Path).InTenSeconds)
		switch {
		case p.State == mesh.Down:
			s.Cause = incident.Cut
			if p.KnetDown || p.Gap >= 2*f.Token {
				// Without confirmation by knet, a short gap may only mean that an agent has stopped.
				s.Severity = checker.Warning
			}
		case p.State == mesh.Degraded && p.Gap > 0:
			s.Cause = incident.Cut
		case p.State == mesh.Degraded && s.Loss > 0 && p.LossRatio > 0:
			// Require loss in both the bulletin and the statistics, because each takes a while to show that a low loss has ended.
			s.Cause, s.Severity = incident.Loss, checker.Warning
		case p.KnetDown && p.State == mesh.Unknown:
			// No probe has been answered since the peer's agent started, so knet is the only evidence.
			s.Cause = incident.Cut
		case p.KnetDown && !mayLackCorosync(f, p.Node):
			// Probes pass, but Corosync's packets do not. A stopped Corosync at the other end would look the same, and has its own
			// incident.
			s.Cause = incident.Knet
		}
		// A peer that is being cut off reports short gaps in its last bulletin. No later bulletin will end them, so they would linger
		// as symptoms.
		unconfirmedGap := s.Severity < checker.Warning && s.Gap < facts.BulletinLag/2 && silentAfter(f.Peer(v.Node), v)
		if s.Cause != incident.Unknown && !f.LineExplains(s) && !unconfirmedGap {
			out = append(out, blamePort(s, v))
		}
		for _, t := range v.Troubles {
			if trouble := troubleSymptom(t, s, p); t.Node == p.Node && t.Link == p.Link && !f.LineExplains(trouble) {
				out = append(out, trouble)
			}
		}
	}
	return out
}

// blamePort reclassifies a peer's packet loss as congestion if the peer reports a congested port on that link.
func blamePort(s incident.Symptom, v *checker.PeerView) incident.Symptom {
	full := func(q mesh.Queue) bool { return q.Own && q.Link == s.Path.Link }
	if s.Cause == incident.Loss && slices.ContainsFunc(v.Queues, full) {
		s.Cause = incident.Delay
	}
	return s
}

// troubleSymptom returns the symptom for a peer's finding about one of its paths, given that of the path itself. Without an agent at the
// other end, the path has no answers, and that does not count as a gap.
func troubleSymptom(t mesh.Trouble, ofPath incident.Symptom, p *mesh.Path) incident.Symptom {
	s := incident.Symptom{Cause: incident.CauseOf(t.Cause), Severity: checker.Warning, Path: ofPath.Path}
	if p.State != mesh.Unknown || s.Cause != incident.Loss {
		s.Gap, s.Loss = p.Gap, ofPath.Loss
	}
	return s
}

// silentAfter reports whether a peer became unreachable right after it sent a bulletin.
func silentAfter(p *facts.Peer, v *checker.PeerView) bool {
	return p != nil && p.Out && p.Gap >= facts.BulletinLag/2 && v.At.Sub(p.Since) < facts.BulletinLag/2
}

// mayLackCorosync reports whether a stopped Corosync on a node could explain why another node's knet has lost it although probes pass.
// Only the node's own agent knows that, so it is also true for a node that this one cannot reach.
func mayLackCorosync(f *facts.Facts, node uint32) bool {
	if p := f.Peer(node); p != nil {
		return p.Out || !f.Current(p.View) || facts.CorosyncStopped(f, p)
	}

	return f.In.Status.Daemon == corosync.DaemonStopped
}

// withoutFenced removes the symptoms that only show that a fenced node is rebooting. This applies to nodes that were fenced because of
// a degraded link, and to those on a side of a network partition that this node hears. Their symptoms would otherwise open a second
// incident for the same fault.
func withoutFenced(f *facts.Facts, prev *incident.State, symptoms []incident.Symptom) []incident.Symptom {
	symptoms = slices.DeleteFunc(symptoms, func(x incident.Symptom) bool { return x.Cause <= incident.Cut && f.Reboots(x.Path) })

	// The nodes of a side are fenced some seconds apart, and the last one reports the silence of the first over the management network.
	heardAcross := func(p incident.Path) bool {
		return facts.HeardAcross(f, f.Peer(p.A)) || facts.HeardAcross(f, f.Peer(p.B))
	}

	for k := range f.Resets {
		r := &f.Resets[k]
		cut := prev.Open.Holder(&r.Reset)
		if cut == nil || r.Node == f.Local.ID || !r.Silenced(f.Now) {
			continue
		}

		onThisSide := cut.Cause == incident.Cut && !f.Daemon.Quorate() && !cut.Place.Separates(f.Local.ID, r.Node)
		symptoms = slices.DeleteFunc(symptoms, func(x incident.Symptom) bool {
			heardThere := cut.Cause == incident.Cut && cut.Place.Separates(f.Local.ID, r.Node) && heardAcross(x.Path)
			isEffect := (onThisSide || heardThere) && !cut.Place.Separates(x.Path.A, x.Path.B)

			return isEffect && x.Cause <= incident.Cut && (x.Path.A == r.Node || x.Path.B == r.Node)
		})
	}

	return symptoms
}

// withLastSeen adds a symptom for each path whose last measurement had a fault, unless the path has a symptom of its own now.
// While paths cannot be measured, as when an agent has stopped, the missing symptoms would otherwise look like a repair.
func withLastSeen(f *facts.Facts, open incident.Open, present []incident.Symptom) []incident.Symptom {
	var shown map[incident.Path]bool

	for k := range f.LastSeen {
		l := &f.LastSeen[k]

		// After a partition, its incident reports the older fault until that has been measured again: see describe.LossOutlastsCut.
		if !l.Outdated() || (!l.Unmeasured && l.HadPartition(open)) {
			continue
		}

		if shown == nil {
			shown = map[incident.Path]bool{}
			for _, x := range present {
				shown[x.Path] = shown[x.Path] || (x.Severity >= checker.Warning && x.Cause != incident.Knet)
			}
		}
		for _, p := range l.Paths {
			if !shown[p] {
				past := &incident.PastVerdict{Kind: l.Kind, Level: l.Level}
				present = append(present, incident.Symptom{Cause: l.Cause, Severity: checker.Warning, Path: p, Loss: l.Loss, Past: past})
			}
		}
	}

	return slices.Clip(present)
}
