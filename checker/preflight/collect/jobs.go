package collect

import (
	"bufio"
	"cmp"
	"io"
	"io/fs"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// tasksDir is where Proxmox VE keeps the record of a node's tasks.
const tasksDir = "var/log/pve/tasks"

const (
	maxLogs    = 200     // Only the logs of the newest migrations are read.
	maxOfKind  = 8       // jobs of each kind of load
	longestLog = 4 << 20 // bytes

	// joinWithin is the pause up to which tasks count as one job.
	joinWithin = 2 * time.Minute

	// shortestRate is the shortest transfer whose rate is evidence.
	shortestRate = 10 * time.Second
)

// readIndex returns the lines of the list of tasks, the oldest first. It returns nil if there is no such list.
func readIndex(root fs.FS) []string {
	newer, errNewer := fs.ReadFile(root, tasksDir+"/index")
	older, errOlder := fs.ReadFile(root, tasksDir+"/index.1")
	if errNewer != nil && errOlder != nil {
		return nil
	}

	return strings.Split(string(older)+string(newer), "\n")
}

// readJobs returns the latest jobs that began after a time, the newest first. It returns nil without an index.
func readJobs(root fs.FS, index []string, since time.Time) []migrate.Job {
	if index == nil {
		return nil
	}

	tasks := readReplications(root)
	logs := 0

	for _, line := range slices.Backward(index) {
		upid, task, ok := parseTask(line)
		if !ok || task.Start.Before(since) {
			continue
		}

		if task.Load == proxmox.Migration {
			if logs++; logs > maxLogs {
				continue
			}
			withLog(root, upid, func(log io.Reader) { parseLog(log, &task) })
		}

		tasks = append(tasks, task)
	}

	tasks = slices.DeleteFunc(tasks, func(t migrate.Job) bool { return t.Start.Before(since) })

	return latest(join(tasks))
}

// parseTask parses a line of the index: "UPID endtime status", with a hexadecimal time. It leaves out tasks that only
// start others.
func parseTask(line string) (upid string, job migrate.Job, ok bool) {
	fields := strings.Fields(line)
	if len(fields) < 2 {
		return "", job, false
	}

	task, ok := proxmox.TaskFrom(fields[0])
	end, err := strconv.ParseUint(fields[1], 16, 36)
	if !ok || err != nil || int64(end) < task.Start.Unix() {
		return "", job, false
	}

	kind := strings.Split(fields[0], ":")[5]
	if slices.Contains([]string{"hamigrate", "migrateall", "bulk-migrate"}, kind) {
		return "", job, false
	}

	return fields[0], migrate.Job{Load: task.Load, Tasks: 1, Start: task.Start, End: time.Unix(int64(end), 0)}, true
}

// withLog passes the log of a task to parse, if there is one. The log lies in the folder of the last digit of its start time.
func withLog(root fs.FS, upid string, parse func(io.Reader)) {
	start := strings.Split(upid, ":")[4]

	f, err := root.Open(tasksDir + "/" + start[len(start)-1:] + "/" + upid)
	if err != nil {
		return
	}
	defer f.Close()

	parse(io.LimitReader(f, longestLog))
}

// Lines of a migration's log. Its "average migration speed" is of no use: it counts empty pages, which are not sent.
var (
	targetLine   = lazyregexp.New(`starting migration of (?:VM|CT) \d+ to node '([^']+)' \((\S+)\)`)
	progressLine = lazyregexp.New(`^(\S+ \S+) migration active, transferred ` + size + ` of `)
	limitLine    = lazyregexp.New(`migration speed limit: ` + size + `/s`)
)

// size matches the number and the prefix of "1.5 GiB".
const size = `(\d{1,4}(?:\.\d+)?) ([KMGT]?)i?B`

// parseLog sets the target of a migration, and the mean rate at which the guest's memory was sent.
func parseLog(log io.Reader, job *migrate.Job) {
	var first, last progress
	var limit float64

	for lines := bufio.NewScanner(log); lines.Scan(); {
		line := lines.Text()

		if p, ok := parseProgress(line); ok {
			last = p
			if first.at.IsZero() {
				first = p
			}
		} else if m := targetLine.FindStringSubmatch(line); m != nil {
			job.Target = m[1]
			job.Address, _ = netip.ParseAddr(m[2]) // Without it, the job is no evidence.
		} else if m := limitLine.FindStringSubmatch(line); m != nil {
			limit, _ = parseSize(m[1], m[2])
		}
	}

	// The log has local times, which jump when summer time begins or ends.
	took := last.at.Sub(first.at)
	if took < shortestRate || took > job.End.Sub(job.Start) {
		return
	}

	// Times are whole seconds and sizes are rounded, so the lowest rate that fits them is the evidence.
	sent := last.bytes - first.bytes - last.rounding - first.rounding
	job.Rate = max(0, migrate.RateOf(int64(sent), took+time.Second))
	job.Limit = migrate.RateOf(int64(limit), time.Second)
}

// progress is how much a migration had sent at a time.
type progress struct {
	at              time.Time
	bytes, rounding float64
}

func parseProgress(line string) (progress, bool) {
	m := progressLine.FindStringSubmatch(line)
	if m == nil {
		return progress{}, false
	}

	at, err := time.Parse(time.DateTime, m[1])
	bytes, rounding := parseSize(m[2], m[3])

	return progress{at: at, bytes: bytes, rounding: rounding}, err == nil
}

// parseSize returns what the pattern size matched, and how far its one decimal may be off.
func parseSize(number, prefix string) (bytes, rounding float64) {
	n, _ := strconv.ParseFloat(number, 64) // The pattern admits only numbers.
	unit := math.Pow(1024, float64(slices.Index([]string{"", "K", "M", "G", "T"}, prefix)))

	return n * unit, 0.05 * unit
}

// readReplications returns the last run of each replication. Proxmox VE keeps no earlier ones, and no task for them.
func readReplications(root fs.FS) (jobs []migrate.Job) {
	data, err := fs.ReadFile(root, proxmox.ReplicationStateFile)
	if err != nil {
		return nil
	}

	runs, _ := proxmox.ParseReplication(data) // A damaged file has no runs.
	for _, run := range runs {
		if run.Took > 0 {
			jobs = append(jobs, migrate.Job{
				Load: proxmox.Replication, Target: strings.TrimPrefix(run.Target, "local/"), Tasks: 1, Start: run.Start, End: run.Start.Add(run.Took),
			})
		}
	}

	return jobs
}

// join makes one job of tasks of the same kind and target that follow each other closely. It returns the oldest first.
func join(tasks []migrate.Job) (jobs []migrate.Job) {
	slices.SortFunc(tasks, func(a, b migrate.Job) int {
		return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.Load, b.Load), cmp.Compare(a.Target, b.Target))
	})

	for _, t := range tasks {
		i := slices.IndexFunc(jobs, func(j migrate.Job) bool {
			return j.Load == t.Load && j.Target == t.Target && j.Address == t.Address && t.Start.Sub(j.End) <= joinWithin
		})
		if i < 0 {
			jobs = append(jobs, t)
			continue
		}

		j := &jobs[i]
		j.Tasks++
		if t.End.After(j.End) {
			j.End = t.End
		}
		if t.Rate > j.Rate {
			j.Rate, j.Limit = t.Rate, t.Limit
		}
	}

	return jobs
}

// latest returns the newest jobs of each kind, the newest first.
func latest(jobs []migrate.Job) []migrate.Job {
	kept := []migrate.Job{}
	count := map[proxmox.Load]int{}

	for _, j := range slices.Backward(jobs) {
		if count[j.Load]++; count[j.Load] <= maxOfKind {
			kept = append(kept, j)
		}
	}

	return kept
}
