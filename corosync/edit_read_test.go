package corosync_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

func TestReadEdits(t *testing.T) {
	const text = "totem {\nversion: 2\ninterface {\nlinknumber: 1\n}\n}\nnodelist {\nnode {\nname: a\nnodeid: 1\nring0_addr: 192.0.2.1\nring1_addr: 192.0.2.2\n}\nnode {\nname: b\nnodeid: 2\n" +
		"ring0_addr: 192.0.2.3\nring1_addr: 192.0.2.4\n}\n}\n"
	c, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	for in, want := range map[string]string{
		"totem.token=3000": "totem.token=3000",
		"totem.token=":     "totem.token=",
		"totem.interface.*.knet_ping_timeout=900": "totem.interface.0.knet_ping_timeout=900 totem.interface.1.knet_ping_timeout=900",
		"nodelist.node.*.ring1_addr=":             "nodelist.node.0.ring1_addr= nodelist.node.1.ring1_addr=",
		"totem.interface.1=":                      "totem.interface.1=",
		"totem.token":                             `"totem.token" is not KEY=VALUE`,
		"totem.tokn=1":                            "unknown key totem.tokn",
		"token=1":                                 "unknown key token",
		"totem.interface.x.knet_ping_timeout=1":   `totem.interface.x.knet_ping_timeout: "x" is not a number`,
		"totem.token=1 totem.token=2":             "totem.token=2",
		"totem.interface.1=5":                     "unknown key totem.interface.1",
		"quorum.device=":                          "quorum.device=",
		"quorum.two_node=1 quorum.wait_for_all=0": "quorum.two_node=1 quorum.wait_for_all=0",
	} {
		edits, err := c.ReadEdits(strings.Fields(in)...)
		var got []string
		for _, e := range edits {
			got = append(got, e.String())
		}
		if err != nil {
			got = []string{err.Error()}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %q", in, got, want)
		}
	}
	// Without its addresses and its section a link is gone.
	edits, _ := c.ReadEdits("nodelist.node.*.ring1_addr=", "totem.interface.1=")
	out, after, err := corosync.Rewrite("corosync.conf", []byte(text), edits)
	if err != nil || len(after.Links) != 1 || slices.Contains(strings.Fields(string(out)), "linknumber:") {
		t.Errorf("%v\n%s", err, out)
	}
}
