package pmxcfs

import (
	"maps"
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/proxmoxtest"
)

// TestHangingStorage reads files of Proxmox VE 9.2 from the time when a storage had not answered on pve2 for 160 s.
func TestHangingStorage(t *testing.T) {
	state := proxmoxtest.Load("healthy")
	files := state.Files()
	for name, recorded := range map[string]string{".rrd": "dot-rrd", "ha/manager_status": "manager_status"} {
		data, err := os.ReadFile("testdata/storage-hang/" + recorded)
		if err != nil {
			t.Fatal(err)
		}
		files["etc/pve/"+name] = &fstest.MapFile{Data: data}
	}

	s := proxmox.Merge(New(files).Read(t.Context()))
	if want := map[string]int64{"pve1": 1798329026, "pve2": 1798328867, "pve3": 1798329032}; !maps.Equal(s.Reported, want) {
		t.Errorf("the nodes have reported at %v", s.Reported)
	}
	if !slices.Equal(s.Starting, []string{"vm:108"}) {
		t.Errorf("%v are starting", s.Starting)
	}
}

// TestReportedWithoutStorages: a dead metric server aborts all reports of pvestatd but that of the node.
func TestReportedWithoutStorages(t *testing.T) {
	if got := new(parseRRD("pve2-node/a:2601::17:2\n")).times(); !maps.Equal(got, map[string]int64{"a": 17}) {
		t.Errorf("the nodes have reported at %v", got)
	}
}

func FuzzReported(f *testing.F) {
	const version8 = "pve2-node/a:2601::17:2\npve2-storage/a/local:16:1:1\npve2-node/b:5:c:19:2\n\x00"
	if got := new(parseRRD(version8)).times(); !maps.Equal(got, map[string]int64{"a": 17, "b": 19}) {
		f.Errorf("Proxmox VE 8 gives %v", got)
	}

	f.Add(version8)
	f.Fuzz(func(t *testing.T, text string) {
		for node, at := range new(parseRRD(text)).times() {
			if at < 0 {
				t.Errorf("%q has reported at %d", node, at)
			}
		}
	})
}
