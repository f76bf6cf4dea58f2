package pmxcfs

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestReplicaAfterFence loses n1, whose vm:100 is replicated to n2. Its configuration changes an hour before or after a sync.
func TestReplicaAfterFence(t *testing.T) {
	const one, two = "scsi0: tank:vm-100-disk-0\n", "scsi0: tank:vm-100-disk-0\nscsi1: tank:vm-100-disk-1"
	const strict = "node-affinity: r\n\tresources vm:100\n\tnodes n1,n2\n\tstrict 1\n"

	synced := sampleAt.Add(-90 * 24 * time.Hour)

	for _, test := range []struct {
		name, job string
		configs   []string // as the agent reads them
		changed   time.Duration
		failures  uint16
		want      string
	}{
		{"healthy", "", []string{one}, -time.Hour, 0, "restart"},
		{"disabled", "\tdisable\n", []string{one}, -time.Hour, 0, "restart the old replica of a disabled job"},
		{"being removed", "\tremove_job full\n", []string{one}, -time.Hour, 0, "stopped local storage"},
		{"a disk that the job has copied", "", []string{one, two}, -time.Hour, 0, "restart"},
		{"a newer disk", "", []string{one, two}, time.Hour, 0, "stopped its replica on n2 lacks a disk that was added since"},
		{"a change after that", "", []string{one, two, two + "\nlock: backup"}, time.Hour, 0, "stopped its replica on n2 lacks a disk that was added since"},
		{"another change", "", []string{one, one + "cores: 1"}, time.Hour, 1, "restart"},
		{"a change before the agent began", "", []string{two}, time.Hour, 900, "restart whether the replica has all disks"},
	} {
		host := put(offering("qemu", "", strict), map[string]string{pveDir + "/replication.cfg": "local: 100-0\n\ttarget n2\n" + test.job})
		reader, modified := New(host), synced.Add(-time.Hour)

		var s proxmox.Snapshot
		for i, config := range test.configs {
			if i == len(test.configs)-1 || i > 0 {
				modified = synced.Add(test.changed)
			}
			host[pveDir+"/nodes/n1/qemu-server/100.conf"] = &fstest.MapFile{Data: []byte(config), ModTime: modified}
			put(host, map[string]string{pveDir + "/.vmlist": fmt.Sprintf(`{"ids": {"100": {"node": "n1", "type": "qemu", "version": %d}}}`, i+1)})
			s = reader.readPVE(sampleAt.Add(time.Duration(i) * listsEvery))
		}

		state := proxmox.ReplicaState{Guest: 100, Node: "n2", Synced: uint32(synced.Unix()), Failures: test.failures}
		r := proxmox.WithInventories(s.Placement, map[string]*proxmox.Inventory{"n1": {Replicas: []proxmox.ReplicaState{state}}}).Fence([]string{"n1"})[0]

		got := strings.TrimSpace(fmt.Sprint(r.Fate, " ", r.Obstacle))
		for _, gap := range r.Gaps {
			if gap.Fact == placement.DisabledJob || gap.Fact == placement.NewDisk {
				got += " " + gap.Fact.Fact()
			}
		}
		if got != test.want || r.Fate == placement.Restart && !r.Replica.Equal(synced) {
			t.Errorf("%s: got %q from a replica of %v, want %q", test.name, got, r.Replica, test.want)
		}
	}
}
