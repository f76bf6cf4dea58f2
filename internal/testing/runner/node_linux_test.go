package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestNotOnANode: the script that guards the make targets refuses hosts of a cluster, and no others.
func TestNotOnANode(t *testing.T) {
	const (
		conf    = "etc/corosync/corosync.conf"
		example = "nodelist {\n\tnode {\n\t\tname: node1\n\t\tring0_addr: 127.0.0.1\n\t\t#ring1_addr: 192.168.1.1\n\t}\n}\n"
	)

	for _, c := range []struct{ file, content, says string }{
		{"etc/hostname", "desk", ""},
		{conf, example, ""},
		{"etc/corosync/qnetd/nssdb/qnetd-cacert.crt", "", ""},

		{"usr/bin/pveversion", "", "a node of Proxmox VE"},
		{"etc/pve/.members", "", "a node of Proxmox VE"},
		{"etc/corosync/authkey", "", "a member of a cluster"},
		{conf, strings.Replace(example, "127.0.0.1", "192.0.2.1", 1), "a member of a cluster"},
		{conf, "nodelist {\n node {\n  name: alpha\n }\n}\n", "a member of a cluster"},
		{conf, "not understood", "a member of a cluster"},
		{"etc/corosync/qnetd/nssdb/cluster-atlas.crt", "", "the QDevice of a cluster"},
	} {
		root := t.TempDir()
		file := filepath.Join(root, c.file)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(c.content), 0o644); err != nil {
			t.Fatal(err)
		}

		out, err := exec.Command("../../../.ci/not-on-a-node", root).CombinedOutput()
		if refused := err != nil; refused != (c.says != "") || !strings.Contains(string(out), c.says) {
			t.Errorf("with %s %q: %v, %q; want %q", c.file, c.content, err, out, c.says)
		}
	}
}
