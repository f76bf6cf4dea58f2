package checker

import "time"

// Self is what the agent has found wrong with its own tasks and files.
type Self struct {
	Stuck      []StuckTask
	Unwritable []FileFault // The last write of these files failed.
	SetAside   []FileFault // These files could not be used.

	// Exposure says which addresses on the network it serves without TLS or a login. It is empty if there are none.
	Exposure string

	// Shared says why the agent does not use the present shared settings. It is zero if it does, or if there are none.
	Shared SharedFault

	// NoReceiver says that the agent is meant to send messages, and has nobody to send them to.
	NoReceiver bool

	// Unconfirmed says that the agent has receivers, and that none of them has ever confirmed a message from this node.
	Unconfirmed bool

	// Failed has the receivers that the last message has not reached.
	Failed []FailedDelivery
}

// FailedDelivery is a receiver that the last message has not reached, or not all of its recipients.
type FailedDelivery struct {
	Receiver string
	Since    time.Time // of the first failure after the last success
	Error    string
}

// SharedFault is a problem with the settings that the nodes share in /etc/pve.
type SharedFault struct {
	Text    string // It says what is wrong, and which settings are in force.
	Mistake bool   // The file has a mistake, or its copy is lost. Otherwise /etc/pve cannot be read, which has findings of its own.
}

// StuckTask is a task of the agent that has not finished a piece of work in time.
type StuckTask struct {
	Name  string
	Since time.Time
}

// FileFault is a problem with a stored file.
type FileFault struct {
	File   string
	Reason string
	Kept   string // A file that was set aside has this name now.
}

// Undelivered describes a critical incident that no receiver has accepted.
type Undelivered struct {
	Since time.Time // zero: there is none
	Why   string    // what the receivers answered

	HandedOver bool // no receiver has failed, but none can confirm a delivery
}
