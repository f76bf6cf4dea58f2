// Package joblimit finds the backups, replications and migrations that need a bandwidth limit. No timer helps against the
// queue that they build in front of a full line. It is pure.
package joblimit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// share is how much of a line one kind of job may take. The rest is for the guests, and for the error of the measurement.
const share = 2.0 / 3

// Find returns a limit for each kind of job that has filled a line, or that has none and can fill all links. It also says
// what it could not examine, in sentences.
func Find(r *checker.Report, f *migrate.Facts) (limits []whatif.JobLimit, unknown []string) {
	if f.Settings.Origin == migrate.Assumed { // There is no Proxmox VE.
		return nil, nil
	}
	if f.Schedule == nil {
		unknown = append(unknown, "the backups and replications were not checked: the agent does not report their limits")
	}

	c := cluster{r, f, *cmp.Or(f.Schedule, &migrate.Schedule{})}
	if i := c.lastFilledBy(proxmox.Backup); i != nil {
		l := c.measured(i)
		unknown = append(unknown, c.limitBackups(&l)...)
		limits = append(limits, l)
	} else {
		needed, open := c.unmeasuredBackups()
		limits, unknown = needed, append(unknown, open...)
	}

	if i := c.lastFilledBy(proxmox.Replication); i != nil {
		limits = append(limits, c.limitReplications(c.measured(i)))
	} else if jobs := slices.DeleteFunc(c.replicationsAbove(0), c.leavesALink); len(jobs) > 0 {
		limits = append(limits, whatif.JobLimit{
			Load: proxmox.Replication, Jobs: idsOf(jobs), Text: lacksLimit(proxmox.Replication, jobs, ""),
			Step: "set `pvesr update JOB --rate MB/s`: " + fairShare,
		})
	}

	// Migrations that have not filled a line have a finding of lint.
	if i := c.lastFilledBy(proxmox.Migration); i != nil {
		l := c.measured(i)
		l.Set = !exceeds(f.Settings.Limit, migrate.Rate(l.Limit))
		l.Step = fmt.Sprintf("set `migration=%d` in the line `bwlimit` of /etc/pve/datacenter.cfg", l.Limit)
		limits = append(limits, l)
	}

	return limits, unknown
}

type cluster struct {
	report   *checker.Report
	facts    *migrate.Facts
	schedule migrate.Schedule
}

// lastFilledBy returns the newest incident in which a kind of job has filled a line at a known rate, or nil.
func (c cluster) lastFilledBy(load proxmox.Load) (last *checker.Incident) {
	for _, i := range slices.Concat(c.report.Incidents, c.report.Past) {
		if i.Queue.Traffic.Load == load && (last == nil || i.LastEvidence.After(last.LastEvidence)) {
			last = &i
		}
	}

	return last
}

// exceeds reports whether a limit, which is 0 if there is none, allows more than a rate. With a rate of 0, any limit will do.
func exceeds(limit, rate migrate.Rate) bool { return limit == 0 || rate > 0 && limit > rate }

// jobs returns the scheduled jobs of a kind.
func (c cluster) jobs(load proxmox.Load) []migrate.Scheduled {
	return slices.DeleteFunc(slices.Clone(c.schedule.Jobs), func(j migrate.Scheduled) bool { return j.Load != load })
}

// replicationsAbove returns the replication jobs whose limits exceed a rate.
func (c cluster) replicationsAbove(rate migrate.Rate) []migrate.Scheduled {
	return slices.DeleteFunc(c.jobs(proxmox.Replication), func(j migrate.Scheduled) bool { return !exceeds(j.Limit, rate) })
}

// leavesALink reports whether each peer has a link that is not known to share a port with a job.
func (c cluster) leavesALink(j migrate.Scheduled) bool {
	for _, way := range c.facts.Ways {
		switch {
		case j.Load == proxmox.Backup:
		case c.facts.Settings.ReplicationApart:
			j.Via = way.Replication
		default:
			j.Via = way.Migration
		}

		if way.AllLinksShare(j.Via) {
			return false
		}
	}

	return true
}

// atOnce returns how many jobs of the kind in an incident may share its queue. Each node runs one backup and one
// replication at a time, and HA several migrations.
func (c cluster) atOnce(i *checker.Incident) (jobs int) {
	nodes := c.report.Cluster.Nodes
	k := slices.IndexFunc(nodes, func(n checker.Node) bool { return n.ID == i.Queue.Traffic.Node })

	for _, n := range nodes {
		if k < 0 || n.Site == nodes[k].Site {
			jobs++
		}
	}
	if i.Queue.Node.ID == i.Queue.Traffic.Node { // It was the sender's own port.
		jobs = 1
	}
	if ha := c.report.HA; i.Queue.Traffic.Load == proxmox.Migration && ha != nil && ha.Placement != nil {
		jobs *= ha.Placement.Workers
	}

	return max(jobs, 1)
}

// measured returns the limit for the kind of job that has filled the line of an incident, without its step.
func (c cluster) measured(i *checker.Incident) whatif.JobLimit {
	load, carried, atOnce := i.Queue.Traffic.Load, migrate.Rate(i.Queue.Traffic.Rate), c.atOnce(i)

	limit := roundDown(max(migrate.Rate(share*float64(carried))/migrate.Rate(atOnce), 1))
	if load == proxmox.Replication {
		limit = max(limit, megabyte)
	}

	l := whatif.JobLimit{Load: load, Limit: int64(limit), Filled: i.LastEvidence}

	l.Text = fmt.Sprintf("a %s saturated %s at %s UTC, with %s. Limit each %s to %s",
		load, checker.QueuePlace(i.Queue, i.Fault.Where), i.Since.UTC().Format("2006-01-02 15:04"), carried, load, limit)
	if atOnce > 1 {
		l.Text += fmt.Sprintf(", because %d may run at once", atOnce)
	}

	return l
}

// limitReplications completes the limit for replications after one has filled a line.
func (c cluster) limitReplications(l whatif.JobLimit) whatif.JobLimit {
	l.Jobs = idsOf(c.replicationsAbove(migrate.Rate(l.Limit)))
	l.Set = c.facts.Schedule != nil && len(l.Jobs) == 0

	rate := l.Limit / int64(megabyte)
	l.Step = fmt.Sprintf("give each job `--rate %d`, which is in MB/s", rate)
	if len(l.Jobs) > 0 {
		l.Command = fmt.Sprintf("for job in %s; do pvesr update $job --rate %d; done", shellWords(l.Jobs), rate)
	}

	return l
}

// megabyte is the unit of a replication's rate, rounded up. It is also its least value.
const megabyte migrate.Rate = 977

// roundDown leaves two digits of a rate, so that all agents name about the same one.
func roundDown(r migrate.Rate) migrate.Rate {
	if r < 100 {
		return r
	}

	return roundDown(r/10) * 10
}

// fairShare says how to choose a limit while the capacity of the line is unknown.
const fairShare = "two thirds of the bandwidth of the slowest link on the route, divided by the number of nodes that share it"

// lacksLimit says that some jobs can fill all links. where is empty, or begins with a space.
func lacksLimit(load proxmox.Load, jobs []migrate.Scheduled, where string) string {
	return fmt.Sprintf("%s %s no bandwidth limit%s, and can saturate the port of every link", named(load, jobs), format.Plural(len(jobs), "has", "have"), where)
}

// named returns "the backup job nightly", or "12 replication jobs".
func named(load proxmox.Load, jobs []migrate.Scheduled) string {
	if len(jobs) > format.MaxNames {
		return fmt.Sprintf("%d %s jobs", len(jobs), load)
	}

	return fmt.Sprintf("the %s %s %s", load, format.Plural(len(jobs), "job", "jobs"), format.List(idsOf(jobs)))
}

func idsOf(jobs []migrate.Scheduled) (ids []string) {
	for _, j := range jobs {
		ids = append(ids, j.ID)
	}

	return ids
}

func shellWords(words []string) string {
	quoted := make([]string, len(words))
	for k, word := range words {
		quoted[k] = input.ShellWord(word)
	}

	return strings.Join(quoted, " ")
}
