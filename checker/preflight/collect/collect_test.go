package collect

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

var now = time.Date(2026, 12, 17, 16, 30, 0, 0, time.UTC)

// files are the logs of a node's tasks, in the format of Proxmox VE's sources.
type files struct{ fstest.MapFS }

// task adds a task that began some time ago.
func (f files) task(kind string, ago, length time.Duration, log string) {
	start := now.Add(-ago).Unix()
	upid := fmt.Sprintf("UPID:a1:000000E6:00002DA4:%08X:%s:100:root@pam:", start, kind)

	index := f.MapFS[tasksDir+"/index"]
	if index == nil {
		index = &fstest.MapFile{}
		f.MapFS[tasksDir+"/index"] = index
	}
	index.Data = fmt.Appendf(index.Data, "%s %08X OK\n", upid, start+int64(length.Seconds()))

	f.MapFS[fmt.Sprintf("%s/%X/%s", tasksDir, start%16, upid)] = &fstest.MapFile{Data: []byte(log)}
}

// migrationLog sends 60 MiB/s for a minute. Its own figures count empty pages.
const migrationLog = `2026-12-17 15:00:00 starting migration of VM 100 to node 'b1' (10.9.0.3)
2026-12-17 15:00:02 migration speed limit: 60.0 MiB/s
2026-12-17 15:00:03 migration active, transferred 60.2 MiB of 16.0 GiB VM-state, 1.2 GiB/s
2026-12-17 15:01:03 migration active, transferred 3.6 GiB of 16.0 GiB VM-state, 900.1 MiB/s
2026-12-17 15:01:04 average migration speed: 264.6 MiB/s - downtime 44 ms
TASK OK
`

// newNode returns a1 with three hours of history. During the trouble, the margin is 40 % and link 0 to b1 is slow.
func newNode(f files, troubleFrom, troubleTo time.Time) Node {
	h := history.New("")

	for at := now.Add(-3 * time.Hour); at.Before(now); at = at.Add(history.Step) {
		gap, rtt := 300*time.Millisecond, 4*time.Millisecond
		if !at.Before(troubleFrom) && at.Before(troubleTo) {
			gap, rtt = 1800*time.Millisecond, 500*time.Millisecond
		}

		h.Add(history.Series{}, history.Point{
			At: at, Length: checker.Seconds(history.Step), Token: checker.Seconds(3 * time.Second), WorstGap: checker.Seconds(gap),
		})

		for link, rtt := range []time.Duration{rtt, 4 * time.Millisecond} {
			var trips stats.Histogram
			trips.Add(rtt)
			h.Add(history.Series{Peer: 3, Link: link}, history.NewPath(at, stats.Window{Covered: history.Step}, trips))
		}
	}

	pve := &proxmox.Snapshot{Migration: proxmox.MigrationConfig{Known: true, Limit: 1000}}
	for i, name := range []string{"a1", "a2", "b1"} {
		pve.Nodes = append(pve.Nodes, proxmox.Node{Name: name, IP: netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})})
	}

	return Node{Report: checkertest.Report(now, checkertest.Healthy, 3, 2), History: h, Proxmox: pve, Root: f}
}

func TestJobs(t *testing.T) {
	f := files{fstest.MapFS{proxmox.ReplicationStateFile: {
		Data: fmt.Appendf(nil, `{"100": {"local/a2": {"last_try": %d, "duration": 42.5}, "local/b1": {}}}`, now.Add(-10*time.Minute).Unix()),
	}}}
	f.task("qmigrate", 40*24*time.Hour, time.Minute, migrationLog)
	f.task("vzdump", 5*time.Hour, time.Hour, "")
	f.task("qmigrate", 2*time.Hour+time.Second, 70*time.Second, migrationLog)
	f.task("qmstart", 90*time.Minute, time.Second, "")
	f.task("migrateall", time.Hour, 4*time.Minute, "")
	f.task("qmigrate", time.Hour, 70*time.Second, migrationLog)
	f.task("vzmigrate", 58*time.Minute, time.Minute, "2026-12-17 15:32:00 starting migration of CT 101 to node 'b1' (10.9.0.3)\n")

	facts := newNode(f, now.Add(-time.Hour), now.Add(-59*time.Minute)).Facts(t.Context())

	var got []string
	for _, j := range facts.Jobs {
		text := fmt.Sprintf("%d %s to %q, %v of %v", j.Tasks, j.Load, j.Target, j.Rate, j.Limit)
		if e := j.Effect; e != nil {
			text += fmt.Sprintf(", margin %.1f after %.1f, %d links, harm %t", e.Margin, e.Before, len(e.Links), j.Harmed())
		}
		got = append(got, text)
	}

	const want = `1 replication to "a2", 0 KiB/s of 0 KiB/s, margin 0.9 after 0.9, 0 links, harm false
2 migration to "b1", 58 MiB/s of 60 MiB/s, margin 0.4 after 0.9, 2 links, harm true
1 migration to "b1", 58 MiB/s of 60 MiB/s, margin 0.9 after 0.9, 2 links, harm false
1 backup to "", 0 KiB/s of 0 KiB/s`
	if got := strings.Join(got, "\n"); got != want {
		t.Fatalf("got\n%s", got)
	}

	if links := facts.Jobs[1].Effect.Links; links[0].Delay.Duration() < 400*time.Millisecond || links[1].Delay != 0 {
		t.Errorf("only link 0 was delayed: %+v", links)
	}
}

func TestSettings(t *testing.T) {
	n := newNode(files{fstest.MapFS{}}, now, now)
	n.Proxmox.Tasks = []proxmox.Task{{Load: proxmox.Backup, Running: proxmox.Yes}, {Load: proxmox.Copy, Running: proxmox.No}}

	f := n.Facts(t.Context())
	if f.Settings != (migrate.Settings{Origin: migrate.Read, Limit: 1000}) || f.Jobs != nil || fmt.Sprint(f.Running) != "[backup]" {
		t.Errorf("%+v", f)
	}

	n.Proxmox.Migration.Known = false
	if got := n.settings().Origin; got != migrate.Unread {
		t.Errorf("without datacenter.cfg: %s", got)
	}

	n.Proxmox = nil
	if got := n.settings().Origin; got != migrate.Assumed {
		t.Errorf("without Proxmox VE: %s", got)
	}

	n.Root = fstest.MapFS{"var/lib/pve-cluster/config.db": {}}
	if got := n.settings().Origin; got != migrate.Unread {
		t.Errorf("on a node whose files the agent does not read: %s", got)
	}
}

func TestBackupGuests(t *testing.T) {
	n := newNode(files{}, now, now)
	n.Root = fstest.MapFS{"etc/pve/jobs.cfg": {Data: []byte("vzdump: nightly\n\tall 1\n\texclude 102\n\tstorage backup\n")}}
	n.Proxmox.Origins[proxmox.PartGuests] = proxmox.Origin{Source: proxmox.FromFiles, At: now}
	n.Proxmox.Placement = &proxmox.Placement{Storages: []placement.SharedStorage{{Name: "backup", Kind: "pbs"}}}
	n.Proxmox.Guests = []proxmox.Guest{
		{ID: 100, Kind: proxmox.VM, Node: "a1"}, {ID: 101, Kind: proxmox.Container, Node: "a2"}, {ID: 102, Kind: proxmox.Container, Node: "b1"},
	}

	if j := n.schedule(t.Context(), nil).Jobs[0]; !j.PBS || fmt.Sprint(j.WithVMs, j.WithContainers) != "[a1] [a2]" {
		t.Errorf("got %+v", j)
	}
}

func TestShortTransferHasNoRate(t *testing.T) {
	for _, end := range []string{"15:00:08", "16:01:03"} { // The second is summer time.
		job := migrate.Job{Start: now, End: now.Add(2 * time.Minute)}
		parseLog(strings.NewReader(strings.Replace(migrationLog, "15:01:03", end, 1)), &job)

		if job.Rate != 0 || job.Target != "b1" || job.Address.String() != "10.9.0.3" {
			t.Errorf("%s: %+v", end, job)
		}
	}
}

func FuzzJobs(f *testing.F) {
	const upid = "UPID:a1:000000E6:00002DA4:6B2EE63B:qmigrate:100:root@pam:"
	f.Add(upid+" 6B2EE6FF OK\n", migrationLog, `{"100": {"local/a2": {"last_try": 1798000000, "duration": 1.5}}}`)

	f.Fuzz(func(t *testing.T, index, log, replications string) {
		root := fstest.MapFS{
			tasksDir + "/index":          {Data: []byte(index)},
			tasksDir + "/B/" + upid:      {Data: []byte(log)},
			proxmox.ReplicationStateFile: {Data: []byte(replications)},
		}

		for _, j := range readJobs(root, readIndex(root), time.Unix(0, 0)) {
			if j.End.Before(j.Start) || j.Rate < 0 || j.Limit < 0 || j.Tasks < 1 {
				t.Errorf("%+v", j)
			}
		}
	})
}
