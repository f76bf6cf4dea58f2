package pmxcfs

import (
	"fmt"
	"testing"
	"testing/fstest"
)

const (
	lvmBackup = "description = \"Created *after* executing '/sbin/lvremove -f pve/vm-7-cloudinit'\"\n\npve {\n\tlogical_volumes {\n\n" +
		"\t\tvm-100-disk-0 {\n\t\t}\n\n\t\tvm-100-cloudinit {\n\t\t}\n\t}\n}\n"
	zfsObjset = "41 1 0x01 7 2160 5 6\nname                            type data\ndataset_name                    7    rpool/data/vm-101-cloudinit\n"
)

func TestCloudInits(t *testing.T) {
	host := fstest.MapFS{}
	for _, step := range []struct{ name, text, want string }{
		{"etc/hostname", "", "map[]"},
		{"etc/lvm/backup/pve", lvmBackup, "map[lvm:[100]]"},
		{"proc/spl/kstat/zfs/rpool/objset-0x36", "dataset_name 7 rpool\n", "map[lvm:[100] zfs:[]]"},
		{"proc/spl/kstat/zfs/rpool/objset-0x85", zfsObjset, "map[lvm:[100] zfs:[101]]"},
		{"etc/lvm/backup/unreadable/file", "", "map[zfs:[101]]"},
	} {
		if got := fmt.Sprint(readCloudInits(put(host, map[string]string{step.name: step.text}))); got != step.want {
			t.Errorf("with %s: got %s, want %s", step.name, got, step.want)
		}
	}
}

func FuzzCloudInits(f *testing.F) {
	f.Add(lvmBackup)
	f.Add(zfsObjset)

	f.Fuzz(func(t *testing.T, text string) {
		if guests := readCloudInits(put(fstest.MapFS{}, map[string]string{"etc/lvm/backup/pve": text}))["lvm"]; len(guests) > 0 && guests[0] < 0 {
			t.Errorf("got %v", guests)
		}
	})
}
