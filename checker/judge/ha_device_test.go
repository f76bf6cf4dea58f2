package judge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// withDevice adds a quorum device with one vote to a scene of four nodes that withHA has set up. votes reports whether this node has the
// device's vote; the daemon's quorum status follows from it.
func withDevice(s *scene, votes func() bool) {
	s.in.Cluster.Quorum.Device = &votequorum.Device{Model: "net", Host: "10.9.9.9", Algorithm: "ffsplit", Votes: 1}
	change(s, func(in *checker.Input) {
		q := &in.Status.Quorum
		q.Expected, q.HighestExpected, q.Quorum = 5, 5, 3
		row := corosync.MemberVotes{Name: "Qdevice"}
		flags := "A,NV,NMW"
		if votes() {
			row.Votes, flags = 1, "A,V,NMW"
			q.Total++
		}
		q.Votes = slices.Clone(q.Votes)
		for i := range q.Votes {
			q.Votes[i].Qdevice = flags
		}
		q.Votes = append(q.Votes, row)
		q.Quorate = q.Total >= q.Quorum
		in.Proxmox.Quorate = proxmox.TriOf(q.Quorate)
	})
}

// cutHalf cuts all paths between the nodes near and far. The first node of the scene is one of near.
func cutHalf(s *scene, near, far string) {
	s.cut(far)
	for name := range strings.FieldsSeq(near) {
		if n := s.node(name); n.id != 1 {
			for other := range strings.FieldsSeq(far) {
				n.others[s.node(other).id] = 3 // down
			}
		}
	}
}

// TestDeviceInCut checks that the quorum device decides which nodes reset in a cut into halves: with its vote one side keeps quorum,
// without it neither does.
func TestDeviceInCut(t *testing.T) {
	tier.Long(t)

	for _, tt := range []struct {
		name     string
		nodes    string // the local one first
		tie      string // the side that the device favours
		votes    bool
		spare    int    // votes that may still be lost before the cut
		keeps    string // as this side knows it after the split
		resets   string
		text     string
		counting string // for the local node, after the split
	}{
		{"the device votes for this side", "a1 a2 b1 b2", "lowest", true, 2, "a1 a2", "b1 b2",
			"the QDevice decides about a1 and a2: quorum with its vote (3 of 5), none without it (2 of 5); ", ""},
		{"the device is lost", "a1 a2 b1 b2", "lowest", false, 1, "", "a1 a2 b1 b2", "no side would have quorum; a1, a2, b1 and b2 will be fenced in ", "fence-countdown:a1"},
		{"the device votes for the other side", "b1 b2 a1 a2", "highest", true, 2, "", "b1 b2",
			"the QDevice decides about b1 and b2: quorum with its vote (3 of 5), none without it (2 of 5); ", "fence-countdown:b1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			names := strings.Fields(tt.nodes)
			s := newScene(t, 3*time.Second, 1, names...)
			withHA(s, proxmox.HAArmed, tt.nodes)
			change(s, func(in *checker.Input) { in.Proxmox.View = names[0] })
			split := false
			withDevice(s, func() bool { return tt.votes && (!split || tt.keeps != "") })
			s.in.Cluster.Quorum.Device.TieBreaker = tt.tie
			s.run(30 * time.Second)
			if q := s.last.Quorum; !q.Quorate || !q.SpareKnown || q.SpareVotes != tt.spare {
				t.Errorf("before the cut: %+v", q)
			}
			cutHalf(s, names[0]+" "+names[1], names[2]+" "+names[3])
			s.run(3500 * time.Millisecond)
			o := s.last.Outcome
			if o == nil || o.Happened {
				t.Fatalf("%+v\n%s", o, s.log())
			}
			if undecided := len(o.Undecided) == 4; undecided != tt.votes || len(o.Keeps) > 0 || !strings.Contains(o.Text.String(), tt.text) {
				t.Errorf("before the decision: %+v", o)
			}

			split = true
			s.run(20 * time.Second)
			o = s.last.Outcome
			if o == nil || o.Partitions[0].Basis != checker.BasisObserved || o.ResetCost == nil {
				t.Fatalf("%+v\n%s", o, s.log())
			}
			if refs(o.Keeps) != tt.keeps || refs(o.ResetCost.Resets) != tt.resets {
				t.Errorf("keeps %q, resets %q: %s", refs(o.Keeps), refs(o.ResetCost.Resets), o.Text)
			}
			if _, ok := s.finding("fence-countdown:" + names[0]); ok != (tt.counting != "") {
				t.Errorf("a countdown for %s: %v\n%s", names[0], ok, s.log())
			}
		})
	}
}

func refs(of []checker.NodeRef) string {
	var all []string
	for _, n := range of {
		all = append(all, n.Name)
	}
	return strings.Join(all, " ")
}
