package pmxcfs

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestSharedStorages(t *testing.T) {
	host := put(offering("qemu", "", ""), map[string]string{"etc/pve/storage.cfg": `
nfs: nas
	server fd00::5

iscsi: san
	portal [fd00::6]:3260

lvm: vg
	base san:0.0.1.scsi-1
	shared 1

rbd: far
	monhost 10.0.0.1:6789;10.0.0.2 mon.example

rbd: own

nvmeof: fabric
	portals 10.0.0.3:4421,[fd00::7]

lvmthin: thin
`})

	got := New(host).readPVE(time.Now()).Placement.Storages
	want := "[{fabric nvmeof [10.0.0.3 fd00::7]} {far rbd [10.0.0.1 10.0.0.2 mon.example]} {nas nfs [fd00::5]} {own rbd []} {san iscsi [fd00::6]} {vg lvm [fd00::6]}]"
	var rows []string
	for _, s := range got {
		rows = append(rows, fmt.Sprintf("{%s %s %v}", s.Name, s.Kind, s.Servers))
	}
	if fmt.Sprint(rows) != want {
		t.Errorf("got  %v\nwant %s", rows, want)
	}
	if data, _ := json.Marshal(got); strings.Contains(string(data), "fd00") {
		t.Errorf("the servers are published: %s", data)
	}
}
