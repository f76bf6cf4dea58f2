package whatif_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const fourNodesTwoLinks = `totem {
  cluster_name: demo
  version: 2
  config_version: 1
  token_coefficient: 125
  interface {
    linknumber: 0
  }
  interface {
    linknumber: 1
  }
}
quorum {
  provider: corosync_votequorum
}
nodelist {
`

func twoSitesOfTwo(t *testing.T) whatif.Cluster {
	text := fourNodesTwoLinks
	for _, n := range []string{"1", "2", "3", "4"} {
		text += strings.ReplaceAll("  node {\n    name: n#\n    nodeid: #\n    ring0_addr: 10.0.0.#\n    ring1_addr: 10.1.0.#\n  }\n", "#", n)
	}

	c, err := whatif.ReadCluster("corosync.conf", []byte(text+"}\n"), map[string]string{"n1": "a", "n2": "a", "n3": "b", "n4": "b"}, "")
	if err != nil {
		t.Fatal(err)
	}

	return c
}

func TestCostOfTheSpareBesideBadLine(t *testing.T) {
	line := []whatif.Pairs{{Link: 0, Node: 1, Peers: []uint32{3, 4}}, {Link: 0, Node: 2, Peers: []uint32{3, 4}}}
	judged := []whatif.WritePause{{Link: 0}}

	const keeps = "all nodes will keep quorum, but only over a link that loses or delays packets"
	for name, tt := range map[string]struct {
		present whatif.Present
		armed   proxmox.Tri
		want    string
	}{
		"too bad":       {whatif.Present{Failing: line, TooBad: line, Pauses: judged}, proxmox.Yes, "all four nodes may be fenced, because the remaining link is too unreliable for HA"},
		"borne":         {whatif.Present{Failing: line, Pauses: judged}, proxmox.Yes, keeps},
		"no answer yet": {whatif.Present{Failing: line}, proxmox.Yes, keeps + "; it is unknown whether HA will tolerate that or fence nodes"},
		"disarmed":      {whatif.Present{Failing: line, TooBad: line, Pauses: judged}, proxmox.No, keeps},
	} {
		c, stake := twoSitesOfTwo(t), whatif.Stake{Armed: tt.armed}
		c.Present = &tt.present

		cost, _, err := whatif.Try(c, map[uint32]whatif.Stake{1: stake, 2: stake, 3: stake, 4: stake}, whatif.Action{Links: []int{1}})
		if err != nil || cost.Text != tt.want || len(cost.MayReset) > 0 != (name == "too bad") {
			t.Errorf("%s: %+v, %v", name, cost, err)
		}
	}
}

// TestProposalsForHA: a bad spare costs no token, and is a weak point all the same. No setting removes it.
func TestProposalsForHA(t *testing.T) {
	const name = "too bad for HA"

	for _, tt := range []struct {
		loss  string
		armed []string
		weak  bool
	}{{"a-b/1=10%", nil, true}, {"a-b/1=1%", nil, false}, {"a-b/1=10%", []string{}, false}} {
		r, err := whatif.Judge(whatif.Input{Cluster: twoSitesOfTwo(t), Network: whatif.Network{Loss: []string{tt.loss}}, Armed: tt.armed, Propose: true, Runs: 2})
		if err != nil {
			t.Fatal(err)
		}

		weak := slices.ContainsFunc(r.Last().Weak, func(w whatif.WeakPoint) bool { return w.Name == name })
		fixed := slices.ContainsFunc(r.Proposals, func(p whatif.Proposal) bool { return slices.Contains(p.Cures, name) })
		if weak != tt.weak || fixed || weak && r.Answer != whatif.Bad {
			t.Errorf("%+v: %s: %s\n%+v", tt, r.Answer, r.Text, r.Last().Weak)
		}
	}
}
