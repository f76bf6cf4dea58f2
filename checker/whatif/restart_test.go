package whatif

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/lint"
)

// TestLinkModeRestart: each answer that changes link_mode has the restart, and disarms HA for it. Others have none.
func TestLinkModeRestart(t *testing.T) {
	const restart = "disarm HA; then restart Corosync on one node at a time"

	passive := world{sites: []int{3}, links: 2}.conf()
	rr := bytes.Replace(passive, []byte("link_mode: passive"), []byte("link_mode: rr"), 1)
	read := func(text []byte) Cluster {
		c, err := ReadCluster("corosync.conf", text, nil, "")
		if err != nil {
			t.Fatal(err)
		}
		return c
	}

	if f := Lint("corosync.conf", rr, lint.Input{}); f.Cure == nil || !strings.Contains(f.Cure.Caution, restart) {
		t.Errorf("lint: %+v", f.Cure)
	}

	r, err := Judge(Input{Cluster: read(rr), Failures: true, Propose: true})
	if err != nil || len(r.Proposals) != 1 || !strings.Contains(r.Proposals[0].Caution, restart) {
		t.Errorf("plan: %v, %+v", err, r)
	}

	for edit, needed := range map[string]bool{"totem.link_mode=active": true, "totem.link_mode=": false, "totem.token=5000": false} {
		change := Changes{Set: []string{edit}}
		j := &judge{Cluster: read(passive), Changes: []Changes{change}, Failures: true, HAVersion: "5.2.0"}
		r, err := Judge(j.Input)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.Join(r.Next, "\n"), restart) != needed {
			t.Errorf("plan --set %s: %q", edit, r.Next)
		}

		want := []string{"ha-manager crm-command disarm-ha freeze", "ha-manager crm-command arm-ha"}
		switch {
		case needed:
			want = slices.Insert(want, 1, "systemctl restart corosync")
		case edit == "totem.link_mode=": // That is the mode that runs, so HA stays armed.
			want = nil
		}
		var p Proposal
		j.addRequest(&p, r.Last().cluster, change)
		if got := commandsOf(p, "crm-command|restart"); !slices.Equal(got, want) {
			t.Errorf("the steps for %s: %q", edit, got)
		}
	}
}
