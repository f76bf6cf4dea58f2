package joblimit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file decides whether the limit of a backup holds: on every node, for containers, and for the writes of VMs.

// containerLimitSince is the first version of pve-container that applies bwlimit to a backup to a Proxmox Backup Server
// (VZDump/LXC.pm archive).
const containerLimitSince = "6.1.19"

// host returns what the agent of a node has told about it. Everything is unknown if it has told nothing.
func (c cluster) host(node string) *placement.Host {
	if ha := c.report.HA; ha != nil && ha.Placement != nil {
		if h := ha.Placement.Offer(node).Host; h != nil {
			return h
		}
	}

	return &placement.Host{}
}

// nodesOf returns the nodes on which a backup can run. A node without guests counts, because guests can move there.
func (c cluster) nodesOf(j migrate.Scheduled) []string {
	if j.Node != "" {
		return []string{j.Node}
	}

	nodes := []string{c.facts.Node}
	for _, n := range c.report.Cluster.Nodes {
		nodes = append(nodes, n.Name)
	}

	return distinct(nodes)
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// nodesAbove returns the nodes on which the limit of a backup exceeds a rate, and those on which that is unknown.
func (c cluster) nodesAbove(j migrate.Scheduled, rate migrate.Rate) (above, unknown []string) {
	for _, node := range c.nodesOf(j) {
		limit := j.Limit

		switch defaults := c.host(node).Backup; {
		case j.Own, node == c.facts.Node:
		case defaults == nil:
			unknown = append(unknown, node)
			continue
		default:
			limit = migrate.Rate(defaults.Limit)
		}

		if exceeds(limit, rate) {
			above = append(above, node)
		}
	}

	return above, unknown
}

// containersAbove returns the nodes whose containers ignore the limit of a backup, and those on which that is unknown.
func (c cluster) containersAbove(j migrate.Scheduled) (above, unknown []string) {
	if !j.PBS {
		return nil, nil
	}

	for _, node := range j.WithContainers {
		if version := c.host(node).Container; version == "" {
			unknown = append(unknown, node)
		} else if placement.Older(version, containerLimitSince) {
			above = append(above, node)
		}
	}

	return above, unknown
}

// lacksFleecing reports whether a backup is known to save a VM without fleecing. Each first write to a block then sends
// the old content to the backup storage at once, outside the limit (QEMU, block/copy-before-write.c).
func (c cluster) lacksFleecing(j migrate.Scheduled) bool {
	return slices.ContainsFunc(j.WithVMs, func(node string) bool {
		defaults := c.host(node).Backup

		return j.Fleecing == proxmox.No || j.Fleecing == proxmox.Unknown && defaults != nil && !defaults.Fleecing
	})
}

// backupFaults is what keeps some backup jobs from staying below a rate.
type backupFaults struct {
	// unlimited has the jobs whose limit is missing or too high on some node, or unknown there. nodes has the nodes on
	// which that is certain, and everywhere says that these are all on which the jobs run.
	unlimited  []migrate.Scheduled
	nodes      []string
	everywhere bool

	// ignored has the jobs whose containers ignore any limit, on the nodes in oldNodes.
	ignored  []migrate.Scheduled
	oldNodes []string

	unfleeced []migrate.Scheduled

	// untold has the nodes whose vzdump.conf would decide, and unversioned those whose version of pve-container would.
	untold, unversioned []string
}

func (c cluster) faultsOf(jobs []migrate.Scheduled, rate migrate.Rate) backupFaults {
	f := backupFaults{everywhere: true}

	for _, j := range jobs {
		above, untold := c.nodesAbove(j, rate)
		if len(above) > 0 || rate > 0 && len(untold) > 0 {
			f.unlimited = append(f.unlimited, j)
			f.everywhere = f.everywhere && len(above)+len(untold) == len(c.nodesOf(j))
		}

		old, unversioned := c.containersAbove(j)
		if len(old) > 0 {
			f.ignored = append(f.ignored, j)
		}
		if c.lacksFleecing(j) {
			f.unfleeced = append(f.unfleeced, j)
		}

		f.nodes, f.oldNodes = distinct(append(f.nodes, above...)), distinct(append(f.oldNodes, old...))
		f.unversioned = distinct(append(f.unversioned, unversioned...))
		if len(above) == 0 {
			f.untold = distinct(append(f.untold, untold...))
		}
	}

	return f
}

// unknown returns a sentence for each fact that is missing.
func (f *backupFaults) unknown() (sentences []string) {
	if len(f.untold) > 0 {
		sentences = append(sentences, "it is unknown whether backups have a limit on "+format.Few(f.untold)+
			": no agent there has reported its /etc/vzdump.conf")
	}
	if len(f.unversioned) > 0 {
		sentences = append(sentences, "it is unknown whether backups of containers respect a limit on "+format.Few(f.unversioned)+
			": no agent there has reported the version of pve-container")
	}

	return sentences
}

// steps returns what to do, beginning with the step that sets the limit if a job needs that.
func (f *backupFaults) steps(setLimit string) string {
	var steps []string
	if len(f.unlimited) > 0 {
		steps = append(steps, setLimit)
	}
	if len(f.ignored) > 0 {
		steps = append(steps, fmt.Sprintf("update pve-container on %s to %s or later (Proxmox VE 9), or add a rule under Traffic Control "+
			"on the Proxmox Backup Server: older versions back up containers to it without any limit", format.Few(f.oldNodes), containerLimitSince))
	}
	if len(f.unfleeced) > 0 {
		steps = append(steps, "enable fleecing on a local storage in "+named(proxmox.Backup, f.unfleeced)+
			": without it, each write of a VM first sends the old data to the backup storage, outside the limit")
	}

	return strings.Join(steps, ". Also ")
}

// jobIDs returns the ids of the jobs that do not keep to a limit.
func (f *backupFaults) jobIDs() []string {
	return distinct(idsOf(slices.Concat(f.unlimited, f.ignored)))
}

// jobSettings is where the web interface has the limit of a job. That limit holds on every node, also on one that joins later.
const jobSettings = "(Datacenter, Backup, Edit, Advanced)"

// limitBackups completes the limit for backups after one has filled a line, and returns what is unknown about it.
func (c cluster) limitBackups(l *whatif.JobLimit) (unknown []string) {
	jobs := c.jobs(proxmox.Backup)
	setLimit := fmt.Sprintf("on every node, put `bwlimit: %d` into /etc/vzdump.conf", l.Limit)

	if len(jobs) == 0 { // A backup that is started by hand has only the limit of its node.
		f := c.faultsOf([]migrate.Scheduled{{Limit: c.schedule.BackupLimit}}, migrate.Rate(l.Limit))
		l.Set, l.Step = c.facts.Schedule != nil && len(f.unlimited) == 0, setLimit

		return f.unknown()
	}

	f := c.faultsOf(jobs, migrate.Rate(l.Limit))
	l.Jobs = f.jobIDs()
	l.Step = f.steps(fmt.Sprintf("set the bandwidth limit of %s to %d KiB/s %s", named(proxmox.Backup, f.unlimited), l.Limit, jobSettings))

	// The jobs of vzdump.cron have only the ids that pmxcfs.ReadSchedule gives them.
	inCron := func(j migrate.Scheduled) bool { return strings.HasPrefix(j.ID, "vzdump.cron:") }
	if len(f.unlimited) > 0 && !slices.ContainsFunc(f.unlimited, inCron) {
		l.Command = fmt.Sprintf("for job in %s; do pvesh set /cluster/backup/$job --bwlimit %d; done", shellWords(idsOf(f.unlimited)), l.Limit)
	}

	switch {
	case len(f.unlimited) > 0:
	case l.Step != "":
		l.Text += ". The jobs already have that limit, but it does not cover all their traffic"
	case len(f.unversioned) > 0:
		l.Step = fmt.Sprintf("check that pve-container on %s is %s or later", format.Few(f.unversioned), containerLimitSince)
	default:
		l.Set, l.Step = true, setLimit
	}

	return f.unknown()
}

// unmeasuredBackups returns the advice for backups that can fill all links, if they need one, and what is unknown about them.
func (c cluster) unmeasuredBackups() (limits []whatif.JobLimit, unknown []string) {
	var routeless, sharing []migrate.Scheduled
	for _, j := range c.jobs(proxmox.Backup) {
		if j.Via.Name == "" {
			routeless = append(routeless, j)
		} else if !c.leavesALink(j) {
			sharing = append(sharing, j)
		}
	}

	f, unrouted := c.faultsOf(sharing, 0), c.faultsOf(routeless, 0)
	if unknown = f.unknown(); len(unrouted.jobIDs())+len(unrouted.unknown()) > 0 {
		unknown = append(unknown, "a backup may have no limit, and the route to its storage is unknown")
	}

	jobs, where := f.unlimited, ""
	switch {
	case len(f.jobIDs()) == 0:
		return nil, unknown
	case len(jobs) == 0:
		jobs, where = f.ignored, " for the containers on "+format.Few(f.oldNodes)
	case !f.everywhere:
		where = " on " + format.Few(f.nodes)
	}

	return []whatif.JobLimit{{
		Load: proxmox.Backup, Jobs: f.jobIDs(), Text: lacksLimit(proxmox.Backup, jobs, where),
		Step: f.steps("set the bandwidth limit of the job " + jobSettings + ": " + fairShare),
	}}, unknown
}
