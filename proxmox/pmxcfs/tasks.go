package pmxcfs

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// parseActive parses /var/log/pve/tasks/active, this node's running and latest tasks: "UPID saved [endtime status]", with a hexadecimal time.
func parseActive(text string) []proxmox.Task {
	var tasks []proxmox.Task
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 2 {
			continue
		}
		if t, ok := proxmox.TaskFrom(f[0]); ok {
			if t.Running = proxmox.TriOf(len(f) == 2); t.Running == proxmox.No {
				end, _ := strconv.ParseInt(f[2], 16, 64)
				t.End = time.Unix(end, 0)
			}
			tasks = append(tasks, t)
		}
	}
	return tasks
}

// replicationTasks returns the replication jobs that are running.
func replicationTasks(runs []proxmox.ReplicationRun) []proxmox.Task {
	var tasks []proxmox.Task
	for _, run := range runs {
		if run.Running {
			tasks = append(tasks, proxmox.Task{
				Load: proxmox.Replication, Object: run.Guest + " to " + run.Target, Start: run.Start, Running: proxmox.Yes,
			})
		}
	}
	return tasks
}
