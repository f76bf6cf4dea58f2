package sim

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// synchronized ends a freeze: votequorum has the votes of all members and decides.
func (n *node) synchronized() {
	n.held = n.awaitsDevice()
	if n.held {
		return
	}

	n.servesSince = n.c.now
	n.startWindow()
	n.adoptExpected()
	n.recount()
	n.log("notice", "QUORUM", "Members[%d]:%s", len(n.decided), listed("", n.decided))
	n.log("notice", "MAIN", "Completed service synchronization, ready to provide service.")
}

// recount decides, and logs if quorum comes or goes.
func (n *node) recount() {
	before := n.result.Quorate
	n.decide()
	switch {
	case n.result.Quorate && !before:
		n.log("notice", "QUORUM", "This node is within the primary component and will provide service.")
	case before && !n.result.Quorate:
		n.log("notice", "QUORUM", "This node is within the non-primary component and will NOT provide any services.")
	}
}

// decide computes the quorum of the current members.
func (n *node) decide() {
	quorate := func(m *node) bool { return slices.Contains(n.present, m.id) && m.result.Quorate && !m.history.Waiting }
	if slices.ContainsFunc(n.c.nodes, quorate) {
		n.history.Waiting = false // votequorum_exec_nodeinfo: a quorate peer that does not wait clears the flag
	}
	n.result = n.c.votes.Outcome(n.history, n.present, n.deviceVotes())
	n.history = n.c.votes.After(n.history, n.present, n.result)
	n.decided, n.decidedRing = n.present, n.ring

	for _, m := range n.c.nodes {
		if m.qdevice != nil {
			n.deviceFlags[m.index] = m.qdevice.flags
		}
	}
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
	add("Qdevice", n.deviceFlags[n.index].registered)
	return flags
}

// quorumStatus returns the output of corosync-quorumtool -s, for the membership of votequorum's last decision.
func (n *node) quorumStatus() corosync.QuorumStatus {
	v := n.c.votes
	q := corosync.QuorumStatus{
		Known: len(n.decided) > 0, Provider: v.Provider, Quorate: n.result.Quorate,
		Expected: n.result.Expected, HighestExpected: max(n.result.Expected, n.highestExpected),
		Total: n.result.Votes, Quorum: n.result.Needed, Flags: n.flags(),
	}

	registered := n.deviceRegistered()
	for _, m := range n.c.nodes {
		if !slices.Contains(n.decided, m.id) {
			continue
		}

		row := corosync.MemberVotes{ID: m.id, Votes: v.NodeVotes[m.id], Name: m.name}
		if registered {
			row.Qdevice = n.deviceFlags[m.index].String()
		}
		q.Votes = append(q.Votes, row)
	}

	if registered {
		row := corosync.MemberVotes{Name: "Qdevice"}
		if n.result.Device {
			row.Votes = v.DeviceVotes()
		}
		q.Votes = append(q.Votes, row)
	}

	return q
}
