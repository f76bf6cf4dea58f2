package ceph

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// stretched returns the answers of Ceph 16.2 in stretch mode, with OSDs on a1, a2, b1 and b2, and the monitors a1, b1 and tie.
// A write hung in the state stretch-without-osds, in which only the OSDs of site b had stopped, although ok-to-stop had
// allowed that. It succeeded in stretch-without-site, after the monitor b1 had stopped too.
func stretched(t testing.TB, state string) map[string]reply {
	replies := recorded(t, state)
	for _, command := range []string{"quorum_status", "osd tree"} {
		text, err := os.ReadFile(answerFile(state, command))
		if err != nil {
			t.Fatal(err)
		}
		replies[command] = prints(string(text))
	}

	return replies
}

func edit(t *testing.T, replies map[string]reply, command, from, to string) {
	if !strings.Contains(string(replies[command].Stdout), from) {
		t.Fatalf("%s lacks %s", command, from)
	}
	replies[command] = prints(strings.ReplaceAll(string(replies[command].Stdout), from, to))
}

func TestStretchRules(t *testing.T) {
	// b3 is a node at site b without OSDs. c1 and c2 keep Corosync's quorum.
	nodes := []string{"a1", "a2", "b1", "b2", "b3", "c1", "c2"}

	monitorOnB3 := func(t *testing.T, r map[string]reply) { edit(t, r, "quorum_status", `"b1"`, `"b3"`) }
	onlyThePool := func(t *testing.T, r map[string]reply) {
		edit(t, r, "osd dump", `"stretch_mode_enabled":true`, `"stretch_mode_enabled":false`)
	}
	recovering := func(t *testing.T, r map[string]reply) {
		edit(t, r, "osd dump", `"degraded_stretch_mode":0`, `"degraded_stretch_mode":1`)
		edit(t, r, "osd dump", `"peering_crush_bucket_count":2`, `"peering_crush_bucket_count":1`)
		edit(t, r, "osd dump", `"peering_crush_bucket_mandatory_member":2147483647`, `"peering_crush_bucket_mandatory_member":-6`)
	}

	for _, test := range []struct {
		name, state string
		change      func(*testing.T, map[string]reply)
		stop        string
		want        whatif.CephQuorum
	}{
		{"nothing fails", "stretch", nil, "", whatif.CephKept},
		{"a node without a monitor", "stretch", nil, "b2", whatif.CephKept},
		{"a whole site", "stretch", nil, "b1 b2", whatif.CephKept},
		{"a whole site and one more node", "stretch", nil, "a2 b1 b2", whatif.CephKept},
		{"the only monitor of a site", "stretch", nil, "b1", whatif.CephUndecided},
		{"the OSDs of a site, but not its monitor", "stretch", monitorOnB3, "b1 b2", whatif.CephBlocked},
		{"these OSDs and that monitor", "stretch", monitorOnB3, "b1 b2 b3", whatif.CephKept},
		{"a site of a stretched pool without stretch mode", "stretch", onlyThePool, "b1 b2", whatif.CephBlocked},
		{"the site that has gone on alone, during the recovery", "stretch", recovering, "a1 a2", whatif.CephBlocked},
		{"the other site, during the recovery", "stretch", recovering, "b1 b2", whatif.CephKept},
		{"blocked already", "stretch-without-osds", nil, "", whatif.CephBlocked},
		{"one site goes on alone", "stretch-without-site", nil, "", whatif.CephKept},
		{"one copy is enough then", "stretch-without-site", nil, "a2", whatif.CephKept},
		{"a second monitor", "stretch-without-site", nil, "a1", whatif.CephLost},
	} {
		t.Run(test.name, func(t *testing.T) {
			replies := stretched(t, test.state)
			if test.change != nil {
				test.change(t, replies)
			}
			data := readFrom(t, replies)

			c, err := whatif.NewCluster(nodes, nil, 1, "")
			if err != nil || data.Unknown != "" {
				t.Fatal(data.Unknown, err)
			}
			c.Ceph = whatif.PlaceQuorum(data.Quorum, c.Hosts(), "")
			c.Ceph.PlaceData(data, c.Hosts())

			var action whatif.Action
			for node := range strings.FieldsSeq(test.stop) {
				action.Stop = append(action.Stop, uint32(slices.Index(nodes, node)+1))
			}
			if cost, _, err := whatif.Try(c, nil, action); err != nil || cost.Ceph != test.want {
				t.Errorf("got %q, want %q: %s (%v)", cost.Ceph, test.want, cost.Text, err)
			}
		})
	}
}

func TestSiteOfOSDUnknown(t *testing.T) {
	replies := stretched(t, "stretch")
	replies["osd tree"] = prints(`{"nodes": []}`)

	if got := readFrom(t, replies); !strings.Contains(got.Unknown, "the site of osd.") {
		t.Errorf("got %+v", got)
	}
}

// TestMonitorStaysDown: when a second monitor fails, Ceph no longer answers. That must not bring the first one back.
func TestMonitorStaysDown(t *testing.T) {
	p := &Pools{Runner: fake{t: t, replies: stretched(t, "stretch-without-site")}, Conf: "ceph.conf"}
	p.Read(t.Context())

	p.Runner = fake{t: t, replies: map[string]reply{"quorum_status": fails(1, "timed out")}}
	if got := p.Read(t.Context()); got.Unknown == "" || got.Quorum == nil || got.Quorum.Complete() {
		t.Errorf("got %+v", got)
	}
}

func FuzzStretch(f *testing.F) {
	replies := stretched(f, "stretch")
	f.Add(replies["osd dump"].Stdout, replies["osd tree"].Stdout)
	f.Add(replies["osd dump"].Stdout, []byte(`{"nodes": [{"id": -6, "type_id": 8, "children": [-6, 0, 1, 2, 3]}]}`))

	f.Fuzz(func(t *testing.T, osdMap, tree []byte) {
		var a answers
		for into, text := range map[any][]byte{
			&a.osdMap: osdMap, &a.tree: tree, &a.hosts: replies["node ls osd"].Stdout, &a.groups: replies["pg dump pgs_brief"].Stdout,
		} {
			if json.Unmarshal(text, into) != nil {
				return
			}
		}

		data, _ := a.data() // The sites must be valid after an error, too.
		for _, s := range withMonitors(a.stretchSites(), &proxmox.CephQuorum{}) {
			if slices.Max(s.Hosts) >= len(data.Hosts) {
				t.Errorf("%+v names a host beyond %v", s, data.Hosts)
			}
		}
	})
}
