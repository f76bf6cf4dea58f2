package pmxcfs

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

var scheduleFiles = map[string]string{
	"etc/vzdump.conf": "# vzdump default settings\n#bwlimit: KBPS\nbwlimit: 5000\r\nstorage: nas\n",
	pveDir + "/jobs.cfg": "vzdump: nightly\n\tschedule 21:00\n\tenabled 1\n\tstorage pbs\n\n" +
		"vzdump: free\n\tschedule sun\n\tbwlimit 0\n\n" +
		"vzdump: off\n\tenabled 0\n\tstorage pbs\n\n" +
		"realm-sync: users\n\tschedule daily\n",
	pveDir + "/vzdump.cron": "# cluster wide vzdump cron schedule\nPATH=\"/usr/sbin:/usr/bin\"\n" +
		"0 21 * * 6           root vzdump 100 101 --bwlimit 700 --storage pbs\n" +
		"0 22 * * 6           root #vzdump --all 1 --storage pbs\n",
	pveDir + "/user.cfg":        "pool:web::101::\n",
	pveDir + "/replication.cfg": "local: 100-0\n\ttarget n2\n\nlocal: 101-0\n\ttarget n2\n\trate 2\n\nlocal: 102-0\n\ttarget n2\n\tdisable\n",
}

func TestReadSchedule(t *testing.T) {
	want := []proxmox.ScheduledJob{
		{Load: proxmox.Backup, ID: "nightly", Storage: "pbs", Limit: 5000},
		{Load: proxmox.Backup, ID: "free", Storage: "nas", Own: true},
		{Load: proxmox.Backup, ID: "vzdump.cron:3", Storage: "pbs", Limit: 700, Own: true, Listed: true, Guests: []int{100, 101}},
		{Load: proxmox.Replication, ID: "100-0"},
		{Load: proxmox.Replication, ID: "101-0", Limit: 1953, Own: true},
	}

	if got, err := ReadSchedule(put(fstest.MapFS{}, scheduleFiles)); err != nil || got.BackupLimit != 5000 || !reflect.DeepEqual(got.Jobs, want) {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := ReadSchedule(fstest.MapFS{}); err != nil || len(got.Jobs) > 0 {
		t.Errorf("without files: %+v, %v", got, err)
	}
	if _, err := ReadSchedule(put(fstest.MapFS{}, map[string]string{pveDir + "/jobs.cfg/x": ""})); err == nil {
		t.Error("a file that cannot be read counts as one without jobs")
	}
}

func TestBackupCovers(t *testing.T) {
	guests := []proxmox.Guest{{ID: 100, Node: "n1"}, {ID: 101, Node: "n1"}, {ID: 200, Node: "n2"}}

	for keys, want := range map[string]string{
		"all 1": "[100 101 200] unknown", "all 1\n\texclude 101,200": "[100] unknown", "all 1\n\tnode n2": "[200] unknown",
		"pool web": "[101] unknown", "pool empty": "[] unknown", "pool unread": "[100 101 200] unknown",
		"vmid 100,200\n\tfleecing enabled=1,storage=thin": "[100 200] yes", "vmid 100\n\tfleecing 0": "[100] no",
	} {
		s, err := ReadSchedule(put(fstest.MapFS{}, map[string]string{
			pveDir + "/jobs.cfg": "vzdump: nightly\n\t" + keys,
			pveDir + "/user.cfg": "user:web@pve:1:0::::::\npool:web:a comment:101:nas:\npool:empty::::\n",
		}))
		if err != nil {
			t.Fatal(err)
		}

		var covered []int
		for _, g := range guests {
			if s.Jobs[0].Covers(&g) {
				covered = append(covered, g.ID)
			}
		}
		if got := fmt.Sprint(covered, s.Jobs[0].Fleecing); got != want {
			t.Errorf("%q: %s, want %s", keys, got, want)
		}
	}
}

func FuzzReadSchedule(f *testing.F) {
	for _, text := range scheduleFiles {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		files := map[string]string{}
		for name := range scheduleFiles {
			files[name] = text
		}

		s, _ := ReadSchedule(put(fstest.MapFS{}, files))
		if s.BackupLimit < 0 || slices.ContainsFunc(s.Jobs, func(j proxmox.ScheduledJob) bool { return j.Limit < 0 }) {
			t.Errorf("got %+v", s)
		}
	})
}
