package proxmox

// Schedule is the backups and replications that run by themselves.
type Schedule struct {
	Jobs []ScheduledJob

	// BackupLimit is the bwlimit in this node's vzdump.conf, in KiB/s, or 0.
	BackupLimit int64
}

// ScheduledJob is a job that is enabled.
type ScheduledJob struct {
	Load    Load
	ID      string
	Storage string // of a backup

	// Limit is in KiB/s, and 0 if there is none. Own says that the job sets it, so that vzdump.conf does not count.
	Limit int64
	Own   bool
}
