package scenario

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// World is a running, healthy cluster with an agent on each node.
type World interface {
	Now() time.Time
	Sleep(d time.Duration)

	// SetNetwork makes the paths and the paths to the device as these faults say, and all others healthy.
	SetNetwork(faults []Fault)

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
