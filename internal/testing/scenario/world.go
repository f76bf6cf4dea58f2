package scenario

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// World is a running, healthy cluster with an agent on each node.
type World interface {
	Now() time.Time
	Sleep(d time.Duration)

	// SetNetwork makes the paths and the paths to the device as these faults say, and all others healthy.
	SetNetwork(faults []Failure)

	// Stop stops a process or a node. Start starts it again, with whatever ended with it.
	Stop(s Stoppage)
	Start(s Stoppage)

	// SetExpected runs `corosync-quorumtool -e` on a node.
	SetExpected(node uint32, votes int) error

	// Daemon returns the truth about a node.
	Daemon(node uint32) Daemon

	// Report returns the present report of a node's agent, or nil if that does not run.
	Report(node uint32) *checker.Report

	// Messages returns all messages that agents have sent, oldest first.
	Messages() []Message
}

// Daemon is the state of a node's Corosync, as the daemon itself has it.
type Daemon struct {
	Running  bool
	Forming  bool     // it has lost the token, and has no new ring yet
	Deciding bool     // it has a new ring, and votequorum has not decided about it yet
	Members  []uint32 // of its newest ring
	Quorate  bool     // votequorum's last decision

	// Lost says when its ring last lost a member that had not left; zero: never.
	Lost time.Time

	// Joins counts how often nodes have joined its ring. It is zero in the laboratory.
	Joins int
}

// DaemonOf returns the state of a simulated Corosync that has this token timeout.
func DaemonOf(s corosync.Status, token time.Duration) Daemon {
	d := Daemon{Running: s.Daemon == corosync.DaemonRunning, Quorate: s.Quorum.Quorate, Forming: s.SRP.TimeSinceToken > token}

	for _, m := range s.Members {
		d.Joins += int(m.JoinCount)
		if m.Joined {
			d.Members = append(d.Members, m.ID)
		}
	}
	for _, left := range s.Departures {
		if left.Failed && left.At.After(d.Lost) {
			d.Lost = left.At
		}
	}

	voters := slices.DeleteFunc(slices.Clone(s.Quorum.Votes), func(v corosync.MemberVotes) bool { return v.ID == 0 })
	d.Deciding = !slices.EqualFunc(voters, d.Members, func(v corosync.MemberVotes, id uint32) bool { return v.ID == id })
	return d
}

// Message is a notification.
type Message struct {
	At       time.Time
	From     uint32
	Key      string
	Critical bool
	Resolved bool
	Text     string

	// Clear says that it is an all-clear.
	Clear bool

	// Incident may be nil in the laboratory.
	Incident *checker.Incident
}
