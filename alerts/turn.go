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

// turn reports whether this node has to send a notification now. There is no leader. The agents that reach each other all compute
// the same order: first the sender of the last notification about the incident, then the others by node id, and last those that are
// impaired or whose last call failed. Across a partition, the side with quorum comes first.
//
// The first agent sends at once. The others take over in turn if the notification is still due,
// and announce that in their bulletins first.
func (l *ledger) turn(now time.Time, m *due, s Input) bool {
	if l.config.Everyone {
		return true
	}

	// A new agent does not know yet what its peers have sent. An end waits until all nodes agree on it.
	justStarted := now.Sub(l.began) < policy.ListenFor
	justEnded := m.Status == Resolved && now.Sub(m.since) < policy.EndAfter
	if justStarted || justEnded {
		return false
	}
	if m.Phase == outage.NoPhase && now.Sub(l.resumedAt) < policy.ListenFor && now.Sub(m.since) < policy.ListenFor {
		// This agent has just resumed after a stall, and a peer may have sent the notification meanwhile. A notification about an
		// outage is too urgent for this wait.
		return false
	}
	waited := now.Sub(m.since)
	if m.Status == Resolved {
		// The first agent in the order has waited for EndAfter too, so its turn began only then.
		waited -= policy.EndAfter
	}

	impaired := s.Report.Alerts.Impaired
	ownFailing := l.failing || slices.Contains(impaired, l.node)
	ahead, aheadAndDue, trying := 0, 0, false
	dueAcross := 0 // The nodes beyond a partition have one turn together, because all of them may have lost their way to the receiver.
	for k := range s.Peers {
		p := &s.Peers[k]
		same := slices.IndexFunc(p.Receivers, func(r mesh.Receiver) bool { return r.ID == l.id })
		across := isAcross(now, s.Report, p) && !m.ownSide
		lacksUpdate := len(m.to) > 0 && !slices.Contains(m.to, p.Node) && !across
		if same < 0 || !(across || takesTurns(now, m, s.Report, p)) || lacksUpdate {
			continue
		}
		failing := p.Receivers[same].Failing || slices.Contains(impaired, p.Node)
		bySide := 0
		if losing := s.Report.Alerts.LoseQuorum; across {
			bySide = falseFirst(slices.Contains(losing, p.Node), slices.Contains(losing, l.node))
		}
		first := cmp.Or(falseFirst(failing, ownFailing), bySide, falseFirst(p.Node != m.by, l.node != m.by), cmp.Compare(p.Node, l.node)) < 0
		if first {
			ahead++
			if m.Status == Resolved || p.HasOpen(m.Incident.Key) || (m.Outage != nil && p.HasPaged()) {
				// The same notification is due on that peer. Waiting a turn for each peer that does not see the fault would only
				// delay the alert.
				if across {
					dueAcross = 1
				} else {
					aheadAndDue++
				}
			}
		}
		if across && m.urgent() && waited >= policy.StepIn {
			// A call from beyond the partition may hang for long. A second page does less harm than a late one.
			continue
		}
		for _, n := range p.Notices {
			// If both nodes have claimed the notification, only the later one in the order gives way.
			trying = trying || (n.Trying && n.Receiver == l.id && n.Incident == m.name && (first || m.claimed.IsZero()))
		}
	}
	switch {
	case !trying:
		m.waitingSince = time.Time{}
	case m.waitingSince.IsZero():
		m.waitingSince = now
	}
	switch {
	case trying && now.Sub(m.waitingSince) < policy.YieldFor:
		// A peer is sending the notification. The wait is limited, because its call may hang.
		m.claimed = time.Time{}
		return false
	case ahead == 0:
		return true
	case waited < time.Duration(max(aheadAndDue+dueAcross, 1))*policy.StepIn:
		// The agents ahead of this one still have time to send.
		return false
	case m.claimed.IsZero():
		// They have not sent. Announce the takeover and wait for ClaimFor, so that two agents do not take over at once.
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

// takesTurns reports whether a peer may send a notification in this node's place. A link with packet loss or high latency also has
// short gaps. If the peer counted as unreachable during such a gap, the agents at both ends would send.
func takesTurns(now time.Time, m *due, r *checker.Report, p *checker.PeerView) bool {
	heardLately := !p.Leaving && now.Sub(p.At) < mesh.CurrentFor

	return present(now, r, p) || (heardLately && m.alert.Intermittent)
}

// isAcross reports whether Corosync's links do not reach a peer, but its agent is heard over the management network.
func isAcross(now time.Time, r *checker.Report, p *checker.PeerView) bool {
	return p.ByManagement && !p.Leaving && now.Sub(p.At) < mesh.CurrentFor && !present(now, r, p)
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

// mayEase reports whether this node may notify of a lower severity. That is left to the sender of the last notification while the
// sender has the incident open. Two nodes that assign different severities would otherwise correct each other endlessly.
func (l *ledger) mayEase(now time.Time, name string, peers []checker.PeerView) bool {
	return l.Sent[name].By == l.node || !l.openAtSender(now, name, peers)
}

// openAtSender reports whether the node that sent the last notification about an incident is reachable, and still has the incident
// open.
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
