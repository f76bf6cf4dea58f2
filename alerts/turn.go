package alerts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// turn reports whether this node has to send a message. Agents that reach each other are ordered: first the one that sent the last message about the
// incident, then by node id, and last those whose last call failed or that the judge calls impaired. The first one sends at once, the others
// step in one after the other if the message is still due.
func (l *ledger) turn(now time.Time, m *due, s Input) bool {
	if l.config.Everyone {
		return true
	}
	if now.Sub(l.began) < policy.ListenFor || m.Status == Resolved && now.Sub(m.since) < policy.EndAfter {
		return false
	}
	if m.Phase == outage.NoPhase && now.Sub(l.woke) < policy.ListenFor && now.Sub(m.since) < policy.ListenFor {
		return false
	}
	waited := now.Sub(m.since)
	if m.Status == Resolved { // The first in turn has waited, too.
		waited -= policy.EndAfter
	}

	impaired := s.Report.Alerts.Impaired
	ownFailing := l.failing || slices.Contains(impaired, l.node)
	ahead, aheadAndDue, trying := 0, 0, false
	for k := range s.Peers {
		p := &s.Peers[k]
		same := slices.IndexFunc(p.Receivers, func(r mesh.Receiver) bool { return r.ID == l.id })
		if same < 0 || !takesTurns(now, m, s.Report, p) || len(m.to) > 0 && !slices.Contains(m.to, p.Node) {
			continue
		}
		failing := p.Receivers[same].Failing || slices.Contains(impaired, p.Node)
		first := cmp.Or(falseFirst(failing, ownFailing), falseFirst(p.Node != m.by, l.node != m.by), cmp.Compare(p.Node, l.node)) < 0
		if first {
			ahead++
			if m.Status == Resolved || p.HasOpen(m.Incident.Key) || m.Outage != nil && p.HasPaged() { // the same message is due there
				aheadAndDue++
			}
		}
		for _, n := range p.Notices {
			trying = trying || n.Trying && n.Receiver == l.id && n.Incident == m.name && (first || m.claimed.IsZero())
		}
	}
	switch {
	case !trying:
		m.yielded = time.Time{}
	case m.yielded.IsZero():
		m.yielded = now
	}
	switch {
	case trying && now.Sub(m.yielded) < policy.YieldFor:
		m.claimed = time.Time{}
		return false
	case ahead == 0:
		return true
	case waited < time.Duration(max(aheadAndDue, 1))*policy.StepIn:
		return false
	case m.claimed.IsZero():
		m.claimed = now
		return false
	}
	return now.Sub(m.claimed) >= policy.ClaimFor
}

// falseFirst orders false before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// takesTurns reports whether a peer may send a message in this node's place. A line that loses or delays packets also has
// short silences, and both of its ends would send during one of them.
func takesTurns(now time.Time, m *due, r *checker.Report, p *checker.PeerView) bool {
	heardLately := !p.Leaving && now.Sub(p.At) < mesh.CurrentFor

	return present(now, r, p) || heardLately && m.alert.Intermittent
}

// present reports whether a peer's agent runs and can be reached.
func present(now time.Time, r *checker.Report, p *checker.PeerView) bool {
	if p.Leaving || now.Sub(p.At) >= mesh.CurrentFor {
		return false
	}
	for i := range r.Cluster.Nodes {
		if n := &r.Cluster.Nodes[i]; n.ID == p.Node {
			return n.Reach != checker.ReachDown
		}
	}
	return false
}

// mayEase reports whether this node may call an incident better than its last message did. That is left to the sender
// while it has the incident open. Two nodes that grade an incident differently would otherwise answer each other without end.
func (l *ledger) mayEase(now time.Time, name string, peers []checker.PeerView) bool {
	return l.Sent[name].By == l.node || !l.openAtSender(now, name, peers)
}

// openAtSender reports whether the node that sent the last message about an incident can be reached, and has it open.
func (l *ledger) openAtSender(now time.Time, name string, peers []checker.PeerView) bool {
	k := slices.IndexFunc(peers, func(p checker.PeerView) bool { return p.Node == l.Sent[name].By })

	return k >= 0 && l.openElsewhere(now, name, peers[k:k+1])
}

// openElsewhere reports whether another node that can be reached still has an incident open.
func (l *ledger) openElsewhere(now time.Time, name string, peers []checker.PeerView) bool {
	for k := range peers {
		p := &peers[k]
		if p.Leaving || now.Sub(p.At) >= mesh.CurrentFor {
			continue
		}
		for _, n := range p.Notices {
			if n.Stands && n.Incident == name && n.Receiver == l.id {
				return true
			}
		}
		if p.HasOpen(name) {
			return true
		}
	}
	return false
}
