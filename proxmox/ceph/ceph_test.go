package ceph

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// reply is what the fake does for one command.
type reply struct {
	ctl.Output
	err   error
	hangs bool
}

func prints(text string) reply { return reply{Stdout: []byte(text)} }

func fails(status int, text string) reply {
	return reply{Code: status, Stderr: text}
}

// fake is a ceph that fails the test for every command that it has no reply to.
type fake struct {
	ctl.Runner
	t       *testing.T
	replies map[string]reply
}

func (f fake) Run(ctx context.Context, name string, args ...string) (ctl.Output, error) {
	command := strings.TrimPrefix(name+" "+strings.Join(args, " "), "ceph --conf ceph.conf --format json ")

	r, expected := f.replies[command]
	if !expected {
		f.t.Errorf("unexpected command: %s", command)
	}
	if r.hangs {
		<-ctx.Done()

		return ctl.Output{}, fmt.Errorf("ceph: %w", context.Cause(ctx))
	}

	return r.Output, r.err
}

func TestNeedsNoout(t *testing.T) {
	for _, test := range []struct {
		stop string
		dump reply
		want bool
	}{
		{"n1", prints(`{"flags":"sortbitwise,recovery_deletes"}`), true},
		{"n1", prints(`{"flags":"noout,sortbitwise"}`), false},
		{"n1", prints(`{}`), false},
		{"n1", fails(1, "no"), false},
		{"n2", prints(`{"flags":""}`), false},
	} {
		runner := fake{t: t, replies: map[string]reply{"osd metadata": prints(`[{"id":0,"hostname":"n1"}]`), "osd dump": test.dump}}
		if got := NeedsNoout(t.Context(), runner, "ceph.conf", []string{test.stop}); got != test.want {
			t.Errorf("%s with %s: got %v", test.stop, test.dump.Stdout, got)
		}
	}
}

func TestOkToStop(t *testing.T) {
	healthy := map[string]reply{
		"mon metadata": prints(`[{"name":"n1"}, {"name":"b","hostname":"N2.example.org"}, {"name":"c","hostname":"witness"}]`),
		"osd metadata": prints(`[{"id":0,"hostname":"n1"}, {"id":1,"hostname":"n2"}, {"id":2,"hostname":"n1"}, {"id":3}]`),

		"mon ok-to-stop n1":  {},
		"osd ok-to-stop 0 2": {},

		"mds metadata": prints("[]"),
		"mgr metadata": prints(`[{"name":"n1"}, {"name":"n4"}]`),
	}

	// site has the replies for stopping n1 and n2, whose monitors n1 and b are at site a.
	site := func(stretch bool, third string) map[string]reply {
		const status = `{"monmap":{"stretch_mode":%v,"mons":[{"name":"n1","crush_location":"{datacenter=a}"},
			{"name":"b","crush_location":"{datacenter=a}"}, {"name":"c","crush_location":"{datacenter=%s}"}]}}`

		return map[string]reply{"mon ok-to-stop n1 b": {}, "osd ok-to-stop 0 1 2": {}, "quorum_status": prints(fmt.Sprintf(status, stretch, third))}
	}
	oneServer := prints(`[{"name":"fs","hostname":"n3"}]`)

	for _, test := range []struct {
		name, stop string
		replies    map[string]reply
		want       proxmox.Tri
		text       string
	}{
		{"yes", "n1", nil, proxmox.Yes, "allows mon n1 and osd 0 2. Run 'ceph osd set noout' first"},
		{"the only manager", "n1", map[string]reply{"mgr metadata": prints(`[{"name":"n1"}]`)}, proxmox.Yes, "No Ceph manager will remain"},
		{"a spare metadata server", "n3", map[string]reply{"mds metadata": oneServer, "mds ok-to-stop fs": {}}, proxmox.Yes, "no OSD there."},
		{
			"the only metadata server", "n3", map[string]reply{"mds metadata": oneServer, "mds ok-to-stop fs": fails(16, "no standby")},
			proxmox.Unknown, "CephFS may pause without the metadata servers there: no standby",
		},
		{"two nodes", "n1 n2", site(false, "a"), proxmox.Yes, "osd 0 1 2."},
		{"a site in stretch mode", "n1 n2", site(true, "b"), proxmox.Yes, "osd 0 1 2."},
		{"a site that keeps a monitor", "n1 n2", site(true, "a"), proxmox.Unknown, "In stretch mode"},
		{"no daemon on the node", "n3", nil, proxmox.Yes, "no monitor and no OSD"},
		{
			"too few monitors", "n1 n2",
			map[string]reply{"mon ok-to-stop n1 b": fails(16, "a warning\nError EBUSY: not enough monitors\n")},
			proxmox.No, "Ceph refuses: Error EBUSY: not enough monitors",
		},
		{
			"too few OSDs", "n1", map[string]reply{"osd ok-to-stop 0 2": fails(16, "Error EBUSY: unsafe")},
			proxmox.No, "unsafe",
		},
		{
			"Ceph cannot tell", "n1", map[string]reply{"osd ok-to-stop 0 2": fails(11, "Error EAGAIN: unknown state")},
			proxmox.No, "Ceph refuses: Error EAGAIN: unknown state",
		},
		{"no quorum", "n3", map[string]reply{"mon metadata": {hangs: true}}, proxmox.Unknown, "in time about its mon"},
		{"no manager", "n1", map[string]reply{"osd ok-to-stop 0 2": {hangs: true}}, proxmox.Unknown, "in time about its osd"},
		{"no ceph", "n3", map[string]reply{"mon metadata": {err: ctl.ErrAbsent}}, proxmox.Unknown, "not installed"},
		{"no key", "n3", map[string]reply{"mon metadata": fails(13, "denied")}, proxmox.Unknown, "denied"},
		{"no JSON", "n3", map[string]reply{"osd metadata": prints("")}, proxmox.Unknown, "'ceph osd metadata'"},
		{
			"one other host name", "n3", map[string]reply{"osd metadata": prints(`[{"id":0,"hostname":"old-n3"}]`)},
			proxmox.Unknown, "OSDs on old-n3",
		},
		{
			"other host names", "n1",
			map[string]reply{"mon metadata": prints(`[{"name":"a","hostname":"x"}]`), "osd metadata": prints("[]")},
			proxmox.Unknown, "match no node",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				runner := fake{t: t, replies: maps.Clone(healthy)}
				maps.Copy(runner.replies, test.replies)

				start := time.Now()
				got, text := OkToStop(t.Context(), runner, "ceph.conf", strings.Fields(test.stop), []string{"n1", "n2", "n3"})
				if got != test.want || !strings.Contains(text, test.text) {
					t.Errorf("got %v, %q; want %v, %q", got, text, test.want, test.text)
				}
				if took := time.Since(start); took > 10*time.Second {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}

func FuzzParseQuorum(f *testing.F) {
	f.Add([]byte(`{"quorum_names":["a"],"monmap":{"stretch_mode":true,"tiebreaker_mon":"a","mons":[{"name":"a","public_addr":"[::1]:6789/0"}]}}`))
	f.Add([]byte(`{"monmap":{"mons":[]}}`))

	f.Fuzz(func(t *testing.T, text []byte) {
		if q, err := parseQuorum(text); err == nil && (len(q.Monitors) == 0 || len(q.Members) == 0) {
			t.Errorf("a quorum without monitors: %+v", q)
		}
	})
}
