package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The values of Corosync.State that views treat specially.
const (
	CorosyncUnknown = "unknown"
	CorosyncRunning = "running"
)

// daemonNames has all values of Corosync.State.
var daemonNames = []string{
	corosync.DaemonUnknown:  CorosyncUnknown,
	corosync.DaemonRunning:  CorosyncRunning,
	corosync.DaemonStarting: "starting",
	corosync.DaemonStopped:  "stopped",
	corosync.DaemonHanging:  "hanging",
	corosync.DaemonAbsent:   "absent",
	corosync.DaemonDenied:   "denied",
	corosync.DaemonNone:     withoutCorosync,
}

func buildCorosync(f *facts) Corosync {
	s := &f.in.Status
	c := Corosync{
		State:       format.Word(daemonNames, int(s.Daemon)),
		Reason:      s.Reason,
		Since:       s.Since,
		Version:     s.Software,
		At:          s.At,
		Fresh:       f.daemon.fresh,
		Members:     f.daemon.members,
		TokenLost:   s.SRP.OperationalTokenLost,
		Retransmits: s.SRP.McastRetx,
		LastLoss:    f.daemon.lostAt,
		Forming:     f.ring.forming,
		Unsettled:   f.ring.unsettled,
	}

	if c.Fresh && s.RingID.Rep != 0 {
		c.RingID = s.RingID.String()
	}
	if c.Fresh && s.SRP.Known {
		c.TokenAge = new(Seconds(s.SRP.TimeSinceToken))
	}
	return c
}

func buildTimeouts(f *facts) Timeouts {
	if !f.clustered {
		return Timeouts{}
	}

	timeouts := model.TimeoutsOf(f.in.Cluster.Timeouts)
	timeouts.From = f.in.Cluster.TimeoutsFrom

	return timeouts
}

func buildQuorum(f *facts) Quorum {
	s, configured := &f.daemon.quorum, &f.voting
	if !s.Known {
		return Quorum{Provider: configured.Provider, TwoNode: configured.TwoNode, WaitForAll: configured.WaitForAll}
	}

	q := Quorum{
		Known:         true,
		Quorate:       s.Quorate,
		Provider:      cmp.Or(s.Provider, configured.Provider),
		Expected:      s.Expected,
		Highest:       s.HighestExpected,
		Total:         s.Total,
		Needed:        s.Quorum,
		Flags:         slices.Clone(s.Flags),
		TwoNode:       configured.TwoNode || slices.Contains(s.Flags, "2Node"),
		WaitForAll:    configured.WaitForAll || slices.Contains(s.Flags, "WaitForAll"),
		WaitingForAll: f.daemon.waitingForAll(),
		Votes:         slices.Clone(s.Votes),
	}

	for i, v := range q.Votes {
		if n := f.node(v.ID); n != nil {
			q.Votes[i].Name = n.Name
		}
	}

	if f.daemon.spareKnown {
		q.SpareKnown = true
		q.SpareVotes = f.daemon.spare.Votes
		q.SpareNodes = f.daemon.spare.Nodes
	}
	return q
}
