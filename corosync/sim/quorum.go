package sim

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// synchronized ends a freeze: votequorum has the votes of all members and decides.
func (n *node) synchronized() {
	before := n.result.Quorate
	n.decide()
	switch {
	case n.result.Quorate && !before:
		n.log("notice", "QUORUM", "This node is within the primary component and will provide service.")
	case before && !n.result.Quorate:
		n.log("notice", "QUORUM", "This node is within the non-primary component and will NOT provide any services.")
	}
	n.log("notice", "QUORUM", "Members[%d]:%s", len(n.decided), listed("", n.decided))
	n.log("notice", "MAIN", "Completed service synchronization, ready to provide service.")
}

// decide computes the quorum of the current members.
func (n *node) decide() {
	quorate := func(m *node) bool { return slices.Contains(n.present, m.id) && m.result.Quorate && !m.history.Waiting }
	if slices.ContainsFunc(n.c.nodes, quorate) {
		n.history.Waiting = false // votequorum_exec_nodeinfo: a quorate peer that does not wait clears the flag
	}
	n.result = n.c.votes.Outcome(n.history, n.present, false)
	n.history = n.c.votes.After(n.history, n.present, n.result)
	n.decided, n.decidedRing = n.present, n.ring
}

// flags returns the flags of corosync-quorumtool, in its order (tools/corosync-quorumtool.c display_quorum_data).
func (n *node) flags() []string {
	v := n.c.votes
	flags := []string{}
	add := func(name string, on bool) {
		if on {
			flags = append(flags, name)
		}
	}
	add("2Node", v.TwoNode)
	add("Quorate", n.result.Quorate)
	add("WaitForAll", v.WaitForAll)
	add("LastManStanding", v.LastManStanding)
	add("AutoTieBreaker", v.AutoTieBreaker)
	add("AllowDownscale", v.AllowDownscale)
	add("Qdevice", v.Device != nil)
	return flags
}

// quorumStatus returns the output of corosync-quorumtool -s, for the membership of votequorum's last decision.
func (n *node) quorumStatus() corosync.QuorumStatus {
	v := n.c.votes
	q := corosync.QuorumStatus{
		Known: len(n.decided) > 0, Provider: v.Provider, Quorate: n.result.Quorate,
		Expected: n.result.Expected, HighestExpected: n.result.Expected, Total: n.result.Votes, Quorum: n.result.Needed,
		Flags: n.flags(),
	}
	qdevice := ""
	if v.Device != nil {
		qdevice = "A,NV,NMW" // alive, but it does not vote
	}
	for _, m := range n.c.nodes {
		if slices.Contains(n.decided, m.id) {
			q.Votes = append(q.Votes, corosync.MemberVotes{ID: m.id, Votes: v.NodeVotes[m.id], Qdevice: qdevice, Name: m.name})
		}
	}
	if v.Device != nil {
		q.Votes = append(q.Votes, corosync.MemberVotes{Name: "Qdevice"})
	}
	return q
}
