package joblimit

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestBackupOnAllNodes asks on a1, whose vzdump.conf has a limit. Each case describes the job, and the other node b1.
func TestBackupOnAllNodes(t *testing.T) {
	const closed, low = "", 1000

	onB1 := []string{"b1"}
	host := func(container string, limit int64, fleecing bool) *placement.Host {
		return &placement.Host{Container: container, Backup: &placement.BackupDefaults{Limit: limit, Fleecing: fleecing}}
	}

	for _, test := range []struct {
		name string
		job  migrate.Scheduled
		b1   *placement.Host

		// before and after are in the advice before and after a backup has filled the line.
		before, after string
	}{
		{"limits on all nodes", migrate.Scheduled{}, host("", low, false), closed, closed},
		{"a node without one", migrate.Scheduled{}, host("", 0, false), "has no bandwidth limit on b1", "pvesh set /cluster/backup/$job --bwlimit 33000"},
		{"a node with a high one", migrate.Scheduled{}, host("", 90_000, false), closed, "nightly to 33000 KiB/s"},
		{"a node without an agent", migrate.Scheduled{}, nil, "unknown whether backups have a limit on b1", "nightly to 33000 KiB/s"},
		{"the job's own", migrate.Scheduled{Own: true}, nil, closed, closed},
		{"a job of this node", migrate.Scheduled{Node: "a1"}, host("", 0, false), closed, closed},

		{"old containers", migrate.Scheduled{Own: true, PBS: true, WithContainers: onB1}, host("5.3.3", 0, false), "no bandwidth limit for the containers on b1", "update pve-container on b1"},
		{"new containers", migrate.Scheduled{Own: true, PBS: true, WithContainers: onB1}, host("6.1.19", 0, false), closed, closed},
		{"old containers to NFS", migrate.Scheduled{Own: true, WithContainers: onB1}, host("6.1.2", 0, false), closed, closed},
		{"unknown containers", migrate.Scheduled{Own: true, PBS: true, WithContainers: onB1}, nil, "the version of pve-container", "check that pve-container on b1"},

		{"no fleecing", migrate.Scheduled{Own: true, WithVMs: onB1}, host("", 0, false), closed, "enable fleecing"},
		{"neither that nor a limit", migrate.Scheduled{WithVMs: onB1}, host("", 0, false), "enable fleecing", "enable fleecing"},
		{"fleecing of the node", migrate.Scheduled{Own: true, WithVMs: onB1}, host("", 0, true), closed, closed},
		{"fleecing of the job", migrate.Scheduled{Own: true, WithVMs: onB1, Fleecing: proxmox.Yes}, host("", 0, false), closed, closed},
		{"a job that turns it off", migrate.Scheduled{Own: true, WithVMs: onB1, Fleecing: proxmox.No}, host("", 0, true), closed, "enable fleecing"},
	} {
		job := test.job
		job.Load, job.ID, job.Limit, job.Via = proxmox.Backup, "nightly", low, port("eno1")
		f := factsWith([]string{"eno1"}, job)
		f.Node = "a1"

		r := &checker.Report{HA: &checker.HA{Placement: &proxmox.Placement{Offers: []placement.Offer{{Node: "b1", Host: test.b1}}}}}
		r.Cluster.Nodes = []checker.Node{{ID: 1, Name: "a1"}, {ID: 2, Name: "b1"}}

		for _, want := range []string{test.before, test.after} {
			limits, open := Find(r, f)
			for _, l := range limits {
				if !l.Set {
					open = append(open, l.Text, l.Step, l.Command)
				}
			}
			if got := strings.Join(open, "\n"); !strings.Contains(got, want) || want == closed && got != "" {
				t.Errorf("%s: want %q in:\n%s", test.name, want, got)
			}

			r.Past = []checker.Incident{{LastEvidence: time.Now(), Queue: incident.Queue{Traffic: incident.Traffic{Load: proxmox.Backup, Node: 1, Rate: 100_000}}}}
		}
	}
}
