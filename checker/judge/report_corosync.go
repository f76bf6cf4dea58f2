package judge

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// daemonNames has all values of Corosync.State.
var daemonNames = []string{
	corosync.DaemonUnknown:  checker.CorosyncUnknown,
	corosync.DaemonRunning:  checker.CorosyncRunning,
	corosync.DaemonStarting: "starting",
	corosync.DaemonStopped:  "stopped",
	corosync.DaemonHanging:  "hanging",
	corosync.DaemonAbsent:   "absent",
	corosync.DaemonDenied:   "denied",
	corosync.DaemonNone:     checker.WithoutCorosync,
}

func buildCorosync(f *facts.Facts) checker.Corosync {
	s := &f.In.Status
	c := checker.Corosync{
		State:       format.Word(daemonNames, int(s.Daemon)),
		Reason:      s.Reason,
		Since:       s.Since,
		Version:     s.Software,
		At:          s.At,
		Fresh:       f.Daemon.Fresh,
		Members:     f.Daemon.Members,
		TokenLost:   s.SRP.OperationalTokenLost,
		Retransmits: s.SRP.McastRetx,
		LastLoss:    f.Daemon.LostAt,
		Forming:     f.Ring.Forming,
		Unsettled:   f.Ring.Unsettled,
	}

	if c.Fresh && s.RingID.Rep != 0 {
		c.RingID = s.RingID.String()
	}
	if c.Fresh && s.SRP.Known {
		c.TokenAge = new(checker.Seconds(s.SRP.TimeSinceToken))
	}
	return c
}

func buildTimeouts(f *facts.Facts) checker.Timeouts {
	if !f.Clustered {
		return checker.Timeouts{}
	}

	links := make([]totem.LinkTimeouts, len(f.In.Cluster.Links))
	for k, l := range f.In.Cluster.Links {
		links[k] = l.Timers
	}

	timeouts := model.TimeoutsOf(f.In.Cluster.Timeouts, links...)
	timeouts.From = f.In.Cluster.TimeoutsFrom

	return timeouts
}

func buildQuorum(f *facts.Facts) checker.Quorum {
	s, configured := &f.Daemon.Quorum, &f.Voting
	if !s.Known {
		return checker.Quorum{Provider: configured.Provider, TwoNode: configured.TwoNode, WaitForAll: configured.WaitForAll}
	}

	q := checker.Quorum{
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
		WaitingForAll: f.Daemon.WaitingForAll(),
		Votes:         slices.Clone(s.Votes),
	}

	for i, v := range q.Votes {
		if n := f.Node(v.ID); n != nil {
			q.Votes[i].Name = n.Name
		}
	}

	if f.Daemon.SpareKnown {
		q.SpareKnown = true
		q.SpareVotes = f.Daemon.Spare.Votes
		q.SpareNodes = f.Daemon.Spare.Nodes
	}
	return q
}
