package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// stepIncidents turns the findings of this instant and the peers' bulletins into incidents.
func stepIncidents(f *facts, prev *incident.State, drafts []Finding) incident.State {
	next := prev.Step(evidence(f, drafts))

	if i := dividingIncident(f, next.Open); i != nil {
		followResult(f, i, next.Open, f.now.Sub(prev.At))
	}

	// A forced quorum has an incident of its own, and nodes that boot one after the other need no message.
	if i := outageIncident(f, next.Open); i != nil && !forcedQuorum(f) && len(peersWith(f, neverSeen)) == 0 {
		noteFate(f, i, next.Open)
	}

	tell := narrator{f, next.Open}
	for k := range next.Open {
		i := &next.Open[k]
		if !i.Removed.IsZero() {
			describe(i, tell.withResets(i, removedAccount(f, i)))
			instruct(i, incident.Instruction{Action: incident.ActionNone})
			continue
		}

		shareFate(f, i)
		followQueue(f, i)

		countProbes(f, i)
		noteStall(f, i)
		where := located(f, i, pathsTarget(f, i))
		if ofOtherFault := f.split != nil && !lasts(f, i); ofOtherFault && i.Fault.Where.Kind != "" {
			where = i.Fault.Where // The present cut says nothing about where this fault was.
		}
		describe(i, tell.withResets(i, tell.account(i, where)))
		instruct(i, cautious(f, tell.instruction(i, where)))
		noteOtherSide(f, i, next.Open)
		i.Result.Cost = costOf(f, i)
		i.Alarm.Summary = allClear(f, i)
		mute(f, i)
		if i.Split.IsZero() && len(i.Lost) > 0 && divides(f, i) && f.split.Happened {
			i.Split = f.split.Since
		}
	}

	return next
}

// evidence returns the facts as package incident reads them.
func evidence(f *facts, drafts []Finding) incident.Evidence {
	e := incident.Evidence{
		Now:     f.now,
		Local:   f.local.ID,
		Links:   len(f.in.Cluster.Links),
		Quorate: f.daemon.quorate(),
		Settled: ringSettled(f),

		GapPasses:   f.cutAfter,
		Reformed:    f.ring.repeats[0].Equal(f.now),
		Unjoined:    f.daemon.notRunning(),
		UnprobedFor: unprobedFor(f),

		Signs:       signs(f, drafts),
		Costs:       costs(f),
		Changes:     f.routeChanges,
		Peers:       peerIncidents(f),
		Countdowns:  countdowns(f),
		Survey:      f.survey,
		FailingLoss: f.in.FailingLoss,
		LastSpare:   func(i *Incident) bool { return onLastSpare(f, i) },
		FullPorts:   func(link int) []uint32 { return fullPorts(f, link) },

		Name:    f.nodeName,
		Pair:    f.pair,
		Carried: func(p incident.Path) time.Time { return carried(f, p) },
		Absent:  func(node uint32) bool { return absent(f, node) },
		Divides: func(i *Incident) bool { return divides(f, i) },
		Danger:  func(i *Incident, _ []Incident) string { return danger(f, i) },
		Site: func(node uint32) string {
			if n := f.node(node); n != nil {
				return n.Site
			}
			return ""
		},
		Members: func(site string) []uint32 {
			var out []uint32
			for i := range f.nodes {
				if n := &f.nodes[i]; n.Site == site {
					out = append(out, n.ID)
				}
			}
			return out
		},
		Outlook: func(key string) *incident.Outlook {
			expected := f.in.Expected[key]
			if expected == nil || !expected.Enough {
				return nil
			}
			return &incident.Outlook{TokenLoss: expected.TokenLoss, Split: expected.Split, QuorumLoss: expected.QuorumLoss}
		},
	}

	for i := range f.nodes {
		e.Nodes = append(e.Nodes, f.nodes[i].ID)
	}
	for _, link := range f.in.Cluster.Links {
		e.LinkNumbers = append(e.LinkNumbers, link.Number)
	}
	return e
}

// carried returns when a probe on a path was last answered, according to the running agent at either end. It is zero if
// neither has had an answer.
func carried(f *facts, p incident.Path) time.Time {
	var newest time.Time
	note := func(at time.Time) {
		if at.After(newest) {
			newest = at
		}
	}

	for _, path := range f.paths {
		if path.obs.Summary.EverHeard && f.edge(path) == p {
			note(f.now.Add(-path.gap))
		}
	}

	for _, v := range f.views {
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

// signs returns all present faults: the findings about paths and hosts here, and what the peers report of theirs.
func signs(f *facts, drafts []Finding) []incident.Sign {
	var out []incident.Sign
	for i := range drafts {
		d := &drafts[i]
		if d.Cause == incident.Unknown {
			continue
		}
		s := incident.Sign{Cause: d.Cause, Severity: d.Severity, Path: d.Path, Gap: d.Gap, Loss: d.Loss, Reason: d.Reason}
		if d.Path.Link != incident.AllLinks || d.Cause.Own() {
			out = append(out, s)
			continue
		}
		for _, l := range f.in.Cluster.Links {
			s.Path.Link = l.Number
			out = append(out, s)
		}
	}
	for _, v := range f.views {
		if f.current(v) && !v.Leaving && !f.departed(v.Node) {
			out = peerSigns(f, out, v)
		}
	}
	return out
}

// peerSigns adds the faults in a peer's bulletin.
func peerSigns(f *facts, out []incident.Sign, v *PeerView) []incident.Sign {
	if v.Pause > 0 && v.PauseAgo+f.ago(v.At) < recent {
		out = append(out, incident.Sign{
			Cause: incident.Stall, Severity: finding.Grade(v.Pause >= f.share(policy.Stalled)), Path: own(v.Node), Gap: v.Pause,
			Reason: stallReason(f, v.Node, v.Pause, v.Counters),
		})
	}
	for k := range v.Paths {
		p := &v.Paths[k]
		if p.State == mesh.Up && !p.KnetDown && len(v.Troubles) == 0 || p.Node == v.Node || f.node(p.Node) == nil || f.departed(p.Node) {
			continue
		}
		if p.Node == f.local.ID && p.Gap+f.ago(v.At) >= f.ago(f.started) { // the peer got no answers before this agent ran
			continue
		}
		s := incident.Sign{Path: incident.PathOf(v.Node, p.Node, p.Link), Loss: p.LossRatio, Severity: Info, Gap: p.Gap}
		switch {
		case p.State == mesh.Down:
			s.Cause = incident.Cut
			if p.KnetDown || p.Gap >= 2*f.token { // otherwise possibly only an agent is silent
				s.Severity = Warning
			}
		case p.State == mesh.Degraded && p.Gap > 0:
			s.Cause = incident.Cut
		case p.State == mesh.Degraded && p.WorstGap >= f.token && (f.onLine(s.Path) || len(v.Queues) > 0):
			// Its loss may include that cut. The peer judges it.
		case p.State == mesh.Degraded && p.LossRatio > 0: // Without loss, the first answers after an outage have just arrived.
			s.Cause, s.Severity = incident.Loss, Warning
		case p.KnetDown && p.State == mesh.Unknown: // nothing has passed since that agent started
			s.Cause = incident.Cut
		case p.KnetDown && !mayLackCorosync(f, p.Node):
			s.Cause = incident.Knet
		}
		lastWords := s.Severity < Warning && s.Gap < bulletinLag/2 && f.peer(v.Node).silentAfter(v)
		if s.Cause != incident.Unknown && !f.lineExplains(s) && !lastWords {
			out = append(out, blamePort(s, v))
		}
		for _, t := range v.Troubles {
			if trouble := troubleSign(t, s.Path, p); t.Node == p.Node && t.Link == p.Link && !f.lineExplains(trouble) {
				out = append(out, trouble)
			}
		}
	}
	return out
}

// blamePort turns the loss of a peer into a sign of its full port, if it has one on that link.
func blamePort(s incident.Sign, v *PeerView) incident.Sign {
	full := func(q mesh.Queue) bool { return q.Own && q.Link == s.Path.Link }
	if s.Cause == incident.Loss && slices.ContainsFunc(v.Queues, full) {
		s.Cause = incident.Delay
	}
	return s
}

// troubleSign returns the sign for a peer's finding about one of its paths. Without an agent at the other end, all probes are lost,
// so they do not measure the loss of the path.
func troubleSign(t mesh.Trouble, path incident.Path, p *mesh.Path) incident.Sign {
	s := incident.Sign{Cause: incident.CauseOf(t.Cause), Severity: Warning, Path: path}
	if p.State != mesh.Unknown || s.Cause != incident.Loss {
		s.Gap, s.Loss = p.Gap, p.LossRatio
	}
	return s
}

// silentAfter reports whether a peer has fallen silent since its bulletin. Nobody will learn whether a short gap in that has ended.
func (p *peer) silentAfter(v *PeerView) bool {
	return p != nil && p.out && p.gap >= bulletinLag/2 && v.At.Sub(p.since) < bulletinLag/2
}

// mayLackCorosync reports whether a stopped Corosync on a node would explain that another node's knet has lost it while
// probes pass. Only its own agent can tell, so that also holds for a node that this one cannot hear.
func mayLackCorosync(f *facts, node uint32) bool {
	if p := f.peer(node); p != nil {
		return p.out || !f.current(p.view) || corosyncStopped(f, p)
	}

	return f.in.Status.Daemon == corosync.DaemonStopped
}

// absent reports whether a node is not in the membership. Until a running Corosync has answered, the last known state counts.
func absent(f *facts, node uint32) bool {
	if member := f.daemon.member(node); member != Unknown {
		return member == No
	}
	switch f.in.Status.Daemon {
	case corosync.DaemonUnknown, corosync.DaemonStarting, corosync.DaemonRunning:
		return slices.ContainsFunc(f.peers, func(p *peer) bool { return p.node.ID == node && p.state.Member == No })
	}
	return false
}

// costs returns what the ring has lost since the last Step.
func costs(f *facts) []incident.Cost {
	var out []incident.Cost
	if f.daemon.tokenLost {
		out = append(out, incident.Cost{At: f.daemon.lostAt})
	} else if f.ring.lostSince.Equal(f.now) && f.daemon.seenBefore && len(nonMembers(f)) == 0 { // The token also rests while a node joins.
		out = append(out, incident.Cost{At: f.now})
	}
	for _, p := range f.peers {
		if p.justLost || p.lostEarlier && p.lost() {
			out = append(out, incident.Cost{At: f.now, Node: p.node.ID})
		}
	}
	if f.shutdown.faultAt.Equal(f.now) {
		out = append(out, incident.Cost{At: f.shutdown.lostAt, Quorum: true})
	}
	if f.ring.stuck {
		out = append(out, incident.Cost{At: f.now, Unsettled: true})
	}
	return out
}

// incidentOf returns the key of the incident that a finding belongs to, or "".
func (tell narrator) incidentOf(found *Finding, e *Entry) string {
	var ring string
	var newest time.Time
	worst := OK
	for k := range tell.open {
		i := &tell.open[k]
		if i.Place.Concerns(found.Path) && (i.Severity >= Warning || found.Cause == incident.Unknown || !i.Resting()) {
			return i.Key
		}
		if i.Severity >= Warning && (i.Severity > worst || i.Severity == worst && i.Since.After(newest)) {
			ring, worst, newest = i.Key, i.Severity, i.Since
		}
	}
	if e.ring {
		return ring
	}
	return ""
}
