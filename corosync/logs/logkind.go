package logs

// This file names the kinds of log messages that only corosync/logs and checker/explain have to agree on. They are
// values of logs.Kind, and the catalogue has their meanings.

// The kinds of messages.
const (
	Oops          = "oops"
	KernelWarning = "kernel-warning"
	DiskError     = "disk-error"
	SBDNoDisk     = "sbd-no-disk"
	NoWatchdog    = "no-watchdog"
	NotReady      = "not-ready"
	StopFailed    = "stop-failed"

	PmxcfsUnstopped = "pmxcfs-unstopped"
	CorosyncKilled  = "corosync-killed"
)
