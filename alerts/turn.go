package alerts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Times for the agreement on which agent sends. A bulletin usually reaches the others within 0.8 s.
const (
	stoodStill = 1500 * time.Millisecond // a longer pause between two updates means that the agent did not run
	listenFor  = 3 * time.Second         // after its start or such a pause an agent first receives what others have sent
	stepIn     = 3 * time.Second         // additional wait for each agent that precedes this one
	claimFor   = 1500 * time.Millisecond // an agent that steps in announces its message this long before it sends it
	yieldFor   = 30 * time.Second        // wait for another agent that has announced the message
	endAfter   = 5 * time.Second         // delay before the end of an incident is sent, so that all nodes agree on it
)

// turn reports whether this node has to send a message. Agents that reach each other are ordered: first the one that sent the last message about the
// incident, then by node id, and last those whose last call failed or whose pmxcfs or Corosync is down. The first one sends at once, the others
// step in one after the other if the message is still due.
func (l *ledger) turn(now time.Time, m *due, s Input) bool {
	if l.config.Everyone {
		return true
	}
	if now.Sub(l.began) < listenFor || m.Status == Resolved && now.Sub(m.since) < endAfter {
		return false
	}
	if m.Phase == incident.NoPhase && now.Sub(l.woke) < listenFor && now.Sub(m.since) < listenFor {
		return false
	}
	waited := now.Sub(m.since)
	if m.Status == Resolved { // The first in turn has waited, too.
		waited -= endAfter
	}

	ownFailing := l.failing || withoutPmxcfs(s.Report, l.node) || s.Report.Clustered() && !s.Report.Corosync.Fresh
	ahead, aheadAndDue, trying := 0, 0, false
	for k := range s.Peers {
		p := &s.Peers[k]
		same := slices.IndexFunc(p.Receivers, func(r mesh.Receiver) bool { return r.ID == l.id })
		if same < 0 || !takesTurns(now, m, s.Report, p) || m.Result && !isNewsTo(&m.Incident, p.Node) {
			continue
		}
		failing := p.Receivers[same].Failing || withoutPmxcfs(s.Report, p.Node) || withoutCorosync(s.Report, p)
		first := cmp.Or(compare(failing, ownFailing), compare(p.Node != m.by, l.node != m.by), cmp.Compare(p.Node, l.node)) < 0
		if first {
			ahead++
			if m.Status == Resolved || openAt(p, m.Incident.Key) || m.Outage != nil && slices.ContainsFunc(p.Incidents, critical) { // the same message is due there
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
	case trying && now.Sub(m.yielded) < yieldFor:
		m.claimed = time.Time{}
		return false
	case ahead == 0:
		return true
	case waited < time.Duration(max(aheadAndDue, 1))*stepIn:
		return false
	case m.claimed.IsZero():
		m.claimed = now
		return false
	}
	return now.Sub(m.claimed) >= claimFor
}

func critical(i mesh.Incident) bool { return i.Critical }

// isNewsTo reports whether another node on this side has the result of an incident, too.
func isNewsTo(i *checker.Incident, node uint32) bool {
	return len(i.Result.NewsTo) == 0 || slices.Contains(i.Result.NewsTo, node)
}

// withoutPmxcfs reports whether a node is about to reset because its /etc/pve does not answer. Proxmox VE's notifications
// need that, so such a node should leave the sending to others.
func withoutPmxcfs(r *checker.Report, node uint32) bool {
	i := slices.IndexFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.ID == node })
	if i < 0 || r.HA == nil {
		return false
	}

	return slices.ContainsFunc(r.HA.Nodes, func(n checker.HANode) bool {
		return n.Name == r.Cluster.Nodes[i].Name && n.Cause.OfPmxcfs()
	})
}

// withoutCorosync reports whether a peer's Corosync does not answer, so that its agent cannot say who has quorum.
func withoutCorosync(r *checker.Report, p *checker.PeerView) bool {
	return r.Clustered() && !p.Corosync
}

// compare orders false before true.
func compare(a, b bool) int {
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
	slowFault := m.Incident.Verdict.Kind != policy.Cut && !m.Incident.Traits().Condition && (r.Outcome == nil || r.Outcome.Happened && !m.Incident.Alarm.Divided)

	return present(now, r, p) || heardLately && slowFault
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

// openAt reports whether an incident is open at a peer.
func openAt(p *checker.PeerView, key string) bool {
	for _, i := range p.Incidents {
		if (incident.Place{Side: i.Side, Link: i.Link, Host: i.Host}).Key() == key {
			return true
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
		if openAt(p, name) {
			return true
		}
	}
	return false
}
