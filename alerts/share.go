package alerts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file exchanges the entries of the ledger with the other agents, as notices in the bulletins, so that only one agent sends
// each notification.

// learn records the notifications that other nodes have sent. For each alert the highest stamp wins, and among equal stamps the
// lowest node id, so that all ledgers converge.
func (l *ledger) learn(now time.Time, peers []checker.PeerView) {
	if l.config.Everyone {
		return
	}
	l.behind = map[string]bool{}
	for k := range peers {
		p := &peers[k]
		for _, n := range p.Notices {
			e := l.Sent[n.Incident]
			if n.Receiver == l.id && n.Stamp < e.Stamp {
				l.behind[n.Incident] = true
			}
			sameMessage := n.Receiver == l.id && n.Stamp == e.Stamp && n.By == e.By
			if sameMessage && e.Thread == "" && n.Thread != "" {
				// The thread id did not fit into the earlier bulletin that brought this notice.
				e.Thread = n.Thread
				l.keep(n.Incident, e)
			}

			onlyClaim := n.By == 0
			notNewer := n.Stamp < e.Stamp || (n.Stamp == e.Stamp && n.By >= e.By)
			farInFuture := n.Stamp > uint32(now.Add(policy.MissedFor).Unix()) // It would win against all later notifications.
			if n.Receiver != l.id || onlyClaim || notNewer || farInFuture {
				continue
			}
			if e.Over {
				e.Thread = ""
			}
			if e.Over && !n.Over {
				// The peer has opened a new alert, whose incident this node may not have. An empty title marks the entry as known
				// only from peers, which keeps this node from closing it.
				e.Title = format.Text{}
			}
			e.Thread = cmp.Or(n.Thread, e.Thread)
			e.HandedOver = n.HandedOver
			e.Phase = outage.Phase(n.Phase)
			e.Lingers = false
			e.Severity, e.Over, e.By, e.Stamp, e.At = min(checker.Severity(n.Severity), checker.Critical), n.Over, n.By, n.Stamp, p.At.Add(-n.Ago)
			if e.Over {
				e.Severity = checker.Critical
			}
			if now.Sub(e.At) < policy.Window && !e.Phase.Bad() {
				// The rate limit is shared by all agents. Notifications about a present danger do not count against it.
				l.Budget = l.Budget.After(e.At)
			}
			l.keep(n.Incident, e)
		}
	}
}

// notices returns the entries that the other nodes need for this receiver: claims first, and then the newest first.
func (l *ledger) notices(now time.Time) []mesh.Notice {
	var out []mesh.Notice
	for name, e := range l.Sent {
		if e.Over && now.Sub(e.At) > time.Hour && !l.behind[name] {
			// Old closed entries only take space in the bulletin, unless a peer still has an older state of the alert.
			continue
		}
		n := mesh.Notice{
			Receiver: l.id, Incident: name, Severity: uint8(e.Severity), Over: e.Over, Stands: l.open[name],
			By: e.By, Stamp: e.Stamp, Ago: now.Sub(e.At), HandedOver: e.HandedOver,
			Phase: uint8(e.Phase),
		}
		if !e.Over {
			n.Thread = e.Thread
		}
		if m := l.due[name]; m != nil {
			n.Trying = !m.claimed.IsZero()
		}
		out = append(out, n)
	}
	for name, m := range l.due {
		if _, sent := l.Sent[name]; !sent && !m.claimed.IsZero() {
			out = append(out, mesh.Notice{Receiver: l.id, Incident: name, Stands: l.open[name], Trying: true})
		}
	}
	age := func(n mesh.Notice) time.Duration {
		if n.Trying {
			return -1
		}
		return n.Ago
	}
	slices.SortFunc(out, func(a, b mesh.Notice) int {
		return cmp.Or(cmp.Compare(age(a), age(b)), cmp.Compare(a.Incident, b.Incident))
	})
	return out
}
