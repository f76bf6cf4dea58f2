package describe

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// StepIncidents turns the findings of this instant and the peers' bulletins into incidents. entry is the result of EntryKey.
func StepIncidents(f *facts.Facts, prev *incident.State, drafts []checker.Finding, entry string) incident.State {
	e := facts.Evidence(f, prev.Open)
	e.Symptoms, e.Entry = withLastSeen(f, prev.Open, withoutFenced(f, prev, symptoms(f, drafts))), entry

	return prev.Step(e)
}

// Incidents gives the incidents of this Step their figures, their words and their instructions.
func Incidents(f *facts.Facts, prev, next *incident.State, o *outage.Outage) {
	for k := range next.Open { // The text of one incident may depend on the course of another.
		next.Open[k].Course = faultCourse(f, &next.Open[k])
	}

	tell := Describer{f, next.Open}
	for k := range next.Open {
		i := &next.Open[k]
		if !i.Removed.IsZero() {
			describe(i, tell.withResets(i, removedAccount(f, i)))
			instruct(f, i, incident.Instruction{Action: incident.ActionNone})
			continue
		}

		followQueue(f, i)
		noteStall(f, i)
		where := located(f, i, pathsTarget(f, i))
		if ofOtherFault := f.Split != nil && !facts.FaultLasts(f, i); ofOtherFault && i.Fault.Where.Kind != "" {
			where = i.Fault.Where // The present cut says nothing about where this fault was.
		}
		followFigure(f, i, where)
		describe(i, tell.withResets(i, tell.account(i, where)))
		instruct(f, i, tell.step(i, where))
		mute(f, i)
		releasePart(f, o, i, next.Open)
		noteSplit(f, i, next.Open)

		if i.Alarm.Raised() {
			noteOtherSide(f, i, next.Open)
			i.Result.Cost, i.Alarm.Summary = costOf(f, i), allClear(f, o, i)
		}
	}
	describeLasting(f, prev.Past, next.Past)
}

// noteSplit notes when the cut began with which an incident first divided the cluster, there and in the entry of its outage.
func noteSplit(f *facts.Facts, i *checker.Incident, open incident.Open) {
	if !i.Split.IsZero() || len(i.Lost) == 0 || !Divides(f, i) || !f.Split.Happened {
		return
	}

	i.Split = f.Split.Since
	if entry := open.WithKey(i.PartOf); entry != nil {
		entry.Split = cmp.Or(entry.Split, i.Split)
	}
}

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
		if p.State == mesh.Up && !p.KnetDown && len(v.Troubles) == 0 || p.Node == v.Node || f.Node(p.Node) == nil || f.Departed(p.Node) {
			continue
		}
		if p.Node == f.Local.ID && p.Gap+f.Ago(v.At) >= f.Ago(f.Started) { // the peer got no answers before this agent ran
			continue
		}
		s := incident.Symptom{Path: incident.PathOf(v.Node, p.Node, p.Link), Severity: checker.Info, Gap: p.Gap}
		s.Loss = float64(f.LossOf(s.Path).InTenSeconds)
		switch {
		case p.State == mesh.Down:
			s.Cause = incident.Cut
			if p.KnetDown || p.Gap >= 2*f.Token { // otherwise possibly only an agent is silent
				s.Severity = checker.Warning
			}
		case p.State == mesh.Degraded && p.Gap > 0:
			s.Cause = incident.Cut
		case p.State == mesh.Degraded && s.Loss > 0 && p.LossRatio > 0: // A low loss takes a while to be missed.
			s.Cause, s.Severity = incident.Loss, checker.Warning
		case p.KnetDown && p.State == mesh.Unknown: // nothing has passed since that agent started
			s.Cause = incident.Cut
		case p.KnetDown && !mayLackCorosync(f, p.Node):
			s.Cause = incident.Knet
		}
		lastWords := s.Severity < checker.Warning && s.Gap < facts.BulletinLag/2 && silentAfter(f.Peer(v.Node), v)
		if s.Cause != incident.Unknown && !f.LineExplains(s) && !lastWords {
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

// blamePort turns the loss of a peer into a symptom of its full port, if it has one on that link.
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

// silentAfter reports whether a peer has fallen silent since its bulletin. Nobody will learn whether a short gap in that has ended.
func silentAfter(p *facts.Peer, v *checker.PeerView) bool {
	return p != nil && p.Out && p.Gap >= facts.BulletinLag/2 && v.At.Sub(p.Since) < facts.BulletinLag/2
}

// mayLackCorosync reports whether a stopped Corosync on a node would explain that another node's knet has lost it while
// probes pass. Only its own agent can tell, so that also holds for a node that this one cannot hear.
func mayLackCorosync(f *facts.Facts, node uint32) bool {
	if p := f.Peer(node); p != nil {
		return p.Out || !f.Current(p.View) || facts.CorosyncStopped(f, p)
	}

	return f.In.Status.Daemon == corosync.DaemonStopped
}

// IncidentOf returns the key of the incident that a finding belongs to, or "".
func (tell Describer) IncidentOf(found *checker.Finding, e *checker.Entry) string {
	var ring string
	var newest time.Time
	worst := checker.OK
	for k := range tell.Open {
		i := &tell.Open[k]
		if i.Place.Concerns(found.Path) && (i.Severity >= checker.Warning || found.Cause == incident.Unknown || !i.Resting()) {
			return i.Key
		}
		if i.Severity >= checker.Warning && (i.Severity > worst || i.Severity == worst && i.Since.After(newest)) {
			ring, worst, newest = i.Key, i.Severity, i.Since
		}
	}
	if e.Ring || len(tell.Danger.Threats) > 0 && slices.Contains(ofMissingNodes, found.Code) {
		return ring
	}
	return ""
}

// During an alarm, these findings are about its nodes, whichever incident has their paths.
var ofMissingNodes = []string{checker.CodeFence, checker.CodePeerCut, checker.CodeMemberMissing}
