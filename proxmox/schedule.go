package proxmox

import "slices"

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

	// Fleecing is Unknown if a backup leaves that to vzdump.conf.
	Fleecing Tri

	// Node is the only node on which a backup runs, or "".
	Node string

	// Listed says that a backup covers only the guests with the numbers in Guests. Otherwise it covers all but these.
	Listed bool
	Guests []int
}

// Covers reports whether a backup includes a guest.
func (j *ScheduledJob) Covers(g *Guest) bool {
	return (j.Node == "" || j.Node == g.Node) && slices.Contains(j.Guests, g.ID) == j.Listed
}
