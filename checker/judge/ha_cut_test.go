package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// change adds f to the edits of every Input, after those of withHA.
func change(s *scene, f func(in *checker.Input)) {
	earlier := s.edit
	s.edit = func(in *checker.Input) {
		if earlier != nil {
			earlier(in)
		}
		f(in)
	}
}

// freeze stops all updates of the local node's /etc/pve, as a loss of quorum does.
func freeze(s *scene) {
	var kept *proxmox.Snapshot
	change(s, func(in *checker.Input) {
		if kept == nil {
			snap := in.Proxmox
			snap.Quorate = proxmox.No
			for i := range snap.Nodes {
				if snap.Nodes[i].Name != snap.View {
					snap.Nodes[i].Online = proxmox.No
				}
			}
			kept = &snap
		}
		in.Proxmox = *kept
		in.Proxmox.At = in.Now
	})
}

func haNode(t *testing.T, s *scene, name string) checker.HANode {
	t.Helper()
	if s.last.HA != nil {
		for _, n := range s.last.HA.Nodes {
			if n.Name == name {
				return n
			}
		}
	}
	t.Fatalf("no HA node %s in %+v", name, s.last.HA)
	return checker.HANode{}
}

// TestMinority checks that a node without quorum reports its own countdown, and none for the nodes of the other side, of which it has only
// old data.
func TestMinority(t *testing.T) {
	tier.Long(t)

	s := newScene(t, 3*time.Second, 1, "b1", "b2", "a1", "a2", "a3")
	withHA(s, proxmox.HAArmed, "b1 a1")
	change(s, func(in *checker.Input) { in.Proxmox.View = "b1" })
	s.run(30 * time.Second)
	s.cut("a1 a2 a3")
	for id := uint32(3); id <= 5; id++ { // for b2 as well
		s.node("b2").others[id] = mesh.Down
	}
	freeze(s)
	s.run(20 * time.Second)
	f, ok := s.finding("fence-countdown:b1")
	if !ok || f.Incident != "1,2" || f.Severity != checker.Critical {
		t.Fatalf("%+v\n%s", f, s.log())
	}
	if left := haNode(t, s, "b1").Reset.Likely.Duration(); left < 35*time.Second || left > 52*time.Second {
		t.Errorf("20 s after the cut it resets in %v", left)
	}
	s.run(2 * time.Minute)
	if n := haNode(t, s, "a1"); n.Counting != checker.Unknown || strings.Contains(n.Reason, "fenced") {
		t.Errorf("a1 may have quorum on the other side: %+v", n)
	}
	if _, ok := s.finding("fence-countdown:a1"); ok {
		t.Error("a countdown for a node that may have quorum")
	}
}

// TestFrozen checks the countdown of an isolated node whose /etc/pve hangs: it follows from the watchdog, the daemon's quorum status and
// the last known state of the lock.
func TestFrozen(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	withHA(s, proxmox.HAArmed, "a1")
	s.run(30 * time.Second)
	s.cut("a2 a3 b1 b2")
	freeze(s)
	change(s, func(in *checker.Input) {
		p := &in.Proxmox
		p.Quorate, p.Origins[proxmox.PartQuorum], p.Origins[proxmox.PartMembers] = proxmox.Unknown, proxmox.Origin{}, proxmox.Origin{}
		p.Watchdog = proxmox.Watchdog{Active: proxmox.Yes, Mux: proxmox.Yes}
		p.Faults = []proxmox.Fault{{Source: proxmox.FromFiles, Kind: proxmox.Hanging, Where: "/etc/pve", Reason: "a read is blocked"}}
	})
	s.run(30 * time.Second)
	f, ok := s.finding("fence-countdown:a1")
	if !ok || f.Incident != "1" || f.Evidence.Strings()["basis"] != "lock" {
		t.Fatalf("%+v\n%s", f, s.log())
	}
	if left := haNode(t, s, "a1").Reset.Likely.Duration(); left < 28*time.Second || left > 42*time.Second {
		t.Errorf("30 s after the cut it resets in %v", left)
	}
}

// TestRestarted checks that an agent started while pmxcfs is down computes the countdown from the watchdog's files and the log alone.
func TestRestarted(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	s.knetOff, s.in.Status.Daemon = true, corosync.DaemonStopped
	logged := s.start.Add(-25 * time.Second)
	s.edit = func(in *checker.Input) {
		in.Proxmox = proxmox.Snapshot{At: in.Now, Watchdog: proxmox.Watchdog{Active: proxmox.Yes, Mux: proxmox.Yes}}
		in.Proxmox.Origins[proxmox.PartWatchdog] = proxmox.Origin{Source: proxmox.FromFiles, At: in.Now, View: "a1"}
		in.FenceLog = proxmox.FenceLog{LostQuorum: logged.Add(-400 * time.Millisecond), LostLock: logged}
	}
	s.run(time.Second)
	n := haNode(t, s, "a1")
	if n.Armed != checker.Yes || n.Counting != checker.Yes || n.Basis != "log" || n.Reset == nil {
		t.Fatalf("%+v", n)
	}
	if r := n.Reset; r.Earliest.Duration() < 24*time.Second || r.Latest.Duration() > 38*time.Second {
		t.Errorf("26 s after the lock was lost, which was due 10 s after the last renewal: reset in %+v", r)
	}
	if f, ok := s.finding("fence-countdown:a1"); !ok || f.Incident != "1" {
		t.Errorf("%+v", f)
	}

	logged = logged.Add(-26 * time.Second) // the logged warning narrows the countdown to a few seconds
	warned := s.start.Add(s.now)
	change(s, func(in *checker.Input) { in.FenceLog.Warned = warned })
	s.run(time.Second)
	if r := haNode(t, s, "a1").Reset; r == nil || (r.Latest-r.Earliest).Duration() > 6*time.Second || (r.Likely.Duration()-18*time.Second).Abs() > 2*time.Second {
		t.Errorf("after the warning: %+v", r)
	}
	change(s, func(in *checker.Input) { in.FenceLog = proxmox.FenceLog{} })
	s.run(time.Second)
	if f, ok := s.finding("fence-countdown:a1"); ok {
		t.Errorf("counts without any evidence: %+v", f)
	}
}

// TestAlreadyReset checks that the countdown of a node ends when its time has run out, and that the outcome reports the reset.
func TestAlreadyReset(t *testing.T) {
	tier.Long(t)

	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	withHA(s, proxmox.HAArmed, "b1 b2")
	s.run(30 * time.Second)
	s.cutSite()
	s.run(75 * time.Second)
	if o := s.last.Outcome; o == nil || !strings.Contains(o.Text.String(), "b1 and b2 were probably fenced") {
		t.Errorf("outcome %+v", o)
	}
	s.run(15 * time.Second)
	if f, ok := s.finding("fence-countdown:b1"); ok {
		t.Errorf("%+v", f)
	}
	if n := haNode(t, s, "b1"); n.Counting != checker.No || !strings.Contains(n.Reason, "was fenced, or is off") {
		t.Errorf("%+v", n)
	}
}

// TestNoSideLeft checks that all armed nodes reset if no side keeps quorum, and that no service starts elsewhere.
func TestNoSideLeft(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "b1", "b2")
	withHA(s, proxmox.HAArmed, "a1 a2 b1 b2")
	s.run(30 * time.Second)
	cutHalf(s, "a1 a2", "b1 b2")
	s.run(4 * time.Second)
	o := s.last.Outcome
	if o == nil || o.ResetCost == nil || len(o.ResetCost.Resets) != 4 || o.ResetCost.Restarts != 0 || o.ResetCost.Stuck != 4 || o.ResetCost.Guests != 8 {
		t.Fatalf("%+v", o)
	}
	if !strings.Contains(o.Text.String(), "no side would have quorum; a1, a2, b1 and b2 will be fenced in ") || !strings.Contains(o.Text.String(), "4 cannot start on any node") {
		t.Errorf("%q", o.Text)
	}
}

// TestNoTakeover checks that services do not start on a node that loses quorum too, even if it is not armed, and that stopped guests are
// not counted.
func TestNoTakeover(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	withHA(s, proxmox.HAArmed, "b1")
	change(s, func(in *checker.Input) {
		p := &in.Proxmox
		p.Rules = []proxmox.Rule{{ID: "home", Kind: proxmox.NodeAffinity, Strict: true, Services: []string{"vm:106"}, Nodes: map[string]int{"b1": 1, "b2": 1}}}
		p.Guests[7].Running = proxmox.No
	})
	s.run(30 * time.Second)
	s.cutSite()
	s.run(4 * time.Second)
	if o := s.last.Outcome; o == nil || o.ResetCost == nil || o.ResetCost.Guests != 1 || o.ResetCost.Restarts != 0 || o.ResetCost.Stuck != 1 {
		t.Errorf("%+v", o)
	}
}

// TestOnlyAPI checks the countdown from the API alone, which shows neither locks nor watchdogs: its range is wider and contains the right
// value.
func TestOnlyAPI(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	withHA(s, proxmox.HAArmed, "b1")
	change(s, func(in *checker.Input) {
		for p := range proxmox.PartCount {
			in.Proxmox.Origins[p] = proxmox.Origin{Source: proxmox.FromAPI, At: in.Now, View: "a2"}
		}
		in.Proxmox.View, in.Proxmox.Origins[proxmox.PartWatchdog] = "a2", proxmox.Origin{}
		for i := range in.Proxmox.HA.LRMs {
			in.Proxmox.HA.LRMs[i].Lock = time.Time{}
		}
	})
	s.run(36 * time.Second) // the last round of the LRM was six seconds before the cut
	s.cutSite()
	s.run(20 * time.Second)
	n := haNode(t, s, "b1")
	if n.Basis != "lrm_status" || n.Counting != checker.Yes || n.Reset == nil {
		t.Fatalf("%+v", n)
	}
	if off := n.Reset.Likely.Duration() - 44*time.Second; off.Abs() > 3*time.Second || n.Reset.Earliest.Duration() > 44*time.Second || n.Reset.Latest.Duration() < 44*time.Second {
		t.Errorf("reset in %+v, want 44 s", n.Reset)
	}
}

// TestDisarmedCut checks that no node resets while HA is disarmed.
func TestDisarmedCut(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	withHA(s, proxmox.HADisarmed, "")
	change(s, func(in *checker.Input) {
		for i := range in.Proxmox.HA.LRMs {
			in.Proxmox.HA.LRMs[i].Mode = "disarm"
		}
	})
	s.run(30 * time.Second)
	s.cutSite()
	s.run(20 * time.Second)
	if o := s.last.Outcome; o == nil || o.ResetCost == nil || len(o.ResetCost.Resets) != 0 || strings.Contains(o.Text.String(), "fenced") {
		t.Errorf("%+v", o)
	}
	if n := haNode(t, s, "b1"); n.Armed != checker.No || n.Reason != "HA is disarmed" {
		t.Errorf("%+v", n)
	}
}
