package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// StepIncidents turns the findings of this instant and the peers' bulletins into incidents.
func StepIncidents(f *facts.Facts, prev *incident.State, drafts []checker.Finding) incident.State {
	e := evidence(f, drafts)
	e.Symptoms = withoutFenced(f, prev, e.Symptoms)
	next := prev.Step(e)

	if i := DividingIncident(f, next.Open); i != nil {
		followResult(f, i, next.Open, f.Now.Sub(prev.At))
	}

	// A forced quorum has an incident of its own, and nodes that boot one after the other need no message.
	if i := OutageIncident(f, next.Open); i != nil && !facts.ForcedQuorum(f) && len(facts.PeersWith(f, NeverSeen)) == 0 {
		noteSideResult(f, i, next.Open)
	}

	tell := Describer{f, next.Open}
	for k := range next.Open {
		i := &next.Open[k]
		if !i.Removed.IsZero() {
			describe(i, tell.withResets(i, removedAccount(f, i)))
			instruct(i, incident.Instruction{Action: incident.ActionNone})
			continue
		}

		shareSideResult(f, i)
		followQueue(f, i)

		noteStall(f, i)
		where := located(f, i, pathsTarget(f, i))
		if ofOtherFault := f.Split != nil && !facts.FaultLasts(f, i); ofOtherFault && i.Fault.Where.Kind != "" {
			where = i.Fault.Where // The present cut says nothing about where this fault was.
		}
		followFigure(f, i, where)
		describe(i, tell.withResets(i, tell.account(i, where)))
		instruct(i, withDeadLinks(f, Cautious(f, tell.instruction(i, where)), next.Open))
		noteOtherSide(f, i, next.Open)
		i.Result.Cost = costOf(f, i)
		i.Alarm.Summary = allClear(f, i)
		mute(f, i)
		notePart(f, i, next.Open)
		if i.Split.IsZero() && len(i.Lost) > 0 && Divides(f, i) && f.Split.Happened {
			i.Split = f.Split.Since
		}
	}
	describeLasting(prev.Lasting, next.Lasting)

	return next
}

// evidence returns the facts as package incident reads them.
func evidence(f *facts.Facts, drafts []checker.Finding) incident.Evidence {
	e := incident.Evidence{
		Now:     f.Now,
		Local:   f.Local.ID,
		Links:   len(f.In.Cluster.Links),
		Quorate: f.Daemon.Quorate(),
		Settled: ringSettled(f),

		GapPasses:   f.CutAfter,
		Reformed:    f.Ring.Repeats[0].Equal(f.Now),
		BadLine:     f.Unrest.Line,
		Unjoined:    f.Daemon.NotRunning(),
		UnprobedFor: facts.UnprobedFor(f),

		Symptoms:     symptoms(f, drafts),
		Costs:        costs(f),
		Changes:      f.RouteChanges,
		Peers:        facts.PeerIncidents(f),
		Countdowns:   facts.Countdowns(f),
		LossAnalysis: f.LossAnalysis,
		Periods:      f.In.Periods,
		Raised:       f.Raised,
		FailingLoss:  f.In.FailingLoss,
		LastSpare:    func(i *checker.Incident) bool { return facts.OnLastSpare(f, i) },
		TooBadForHA:  func(i *checker.Incident) bool { return len(tooBadOf(f, i)) > 0 },
		FullPorts:    func(link int) []uint32 { return fullPorts(f, link) },

		Name:    f.NodeName,
		Pair:    f.Pair,
		Carried: func(p incident.Path) time.Time { return carried(f, p) },
		Absent:  func(node uint32) bool { return absent(f, node) },
		Divides: func(i *checker.Incident) bool { return Divides(f, i) },
		Danger:  func(i *checker.Incident, _ []checker.Incident) string { return danger(f, i) },
		Site: func(node uint32) string {
			if n := f.Node(node); n != nil {
				return n.Site
			}
			return ""
		},
		Members: func(site string) []uint32 {
			var out []uint32
			for i := range f.Nodes {
				if n := &f.Nodes[i]; n.Site == site {
					out = append(out, n.ID)
				}
			}
			return out
		},
		Outlook: func(key string) *incident.Outlook {
			expected := f.In.Expected[key]
			if expected == nil || !expected.Enough {
				return nil
			}
			return &incident.Outlook{TokenLoss: expected.TokenLoss, Split: expected.Split, QuorumLoss: expected.QuorumLoss}
		},
	}

	for i := range f.Nodes {
		e.Nodes = append(e.Nodes, f.Nodes[i].ID)
	}
	for _, link := range f.In.Cluster.Links {
		e.LinkNumbers = append(e.LinkNumbers, link.Number)
	}
	return e
}

// carried returns when a probe on a path was last answered, according to the running agent at either end. It is zero if
// neither has had an answer.
func carried(f *facts.Facts, p incident.Path) time.Time {
	var newest time.Time
	note := func(at time.Time) {
		if at.After(newest) {
			newest = at
		}
	}

	for _, path := range f.Paths {
		if path.Obs.Summary.EverHeard && f.Edge(path) == p {
			note(f.Now.Add(-path.Gap))
		}
	}

	for _, v := range f.Views {
		if v.Node != p.A && v.Node != p.B {
			continue
		}
		for k := range v.Paths {
			theirs := &v.Paths[k]
			heard := theirs.State != mesh.Unknown && (theirs.Gap == 0 || theirs.SilentFor > 0)
			if heard && incident.PathOf(v.Node, theirs.Node, theirs.Link) == p {
				note(v.At.Add(-theirs.Gap))
			}
		}
	}
	return newest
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

// absent reports whether a node is not in the membership. Until a running Corosync has answered, the last known state counts.
func absent(f *facts.Facts, node uint32) bool {
	if member := f.Daemon.Member(node); member != checker.Unknown {
		return member == checker.No
	}
	switch f.In.Status.Daemon {
	case corosync.DaemonUnknown, corosync.DaemonStarting, corosync.DaemonRunning:
		return slices.ContainsFunc(f.Peers, func(p *facts.Peer) bool { return p.Node.ID == node && p.State.Member == checker.No })
	}
	return false
}

// costs returns what the ring has lost since the last Step.
func costs(f *facts.Facts) []incident.Cost {
	var out []incident.Cost
	if f.Daemon.TokenLost {
		out = append(out, incident.Cost{At: f.Daemon.LostAt})
	} else if f.Ring.LostSince.Equal(f.Now) && f.Daemon.SeenBefore && len(facts.NonMembers(f)) == 0 { // The token also rests while a node joins.
		out = append(out, incident.Cost{At: f.Now})
	}
	for _, p := range f.Peers {
		if p.JustLost || p.LostEarlier && p.Lost() {
			out = append(out, incident.Cost{At: f.Now, Node: p.Node.ID})
		}
	}
	if f.Shutdown.FaultAt.Equal(f.Now) {
		out = append(out, incident.Cost{At: f.Shutdown.LostAt, Quorum: true})
	}
	if f.Ring.Stuck {
		out = append(out, incident.Cost{At: f.Now, Unsettled: true})
	}
	return out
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
	if e.Ring {
		return ring
	}
	return ""
}
