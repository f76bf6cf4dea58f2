package judge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// standingInputs is all that the standing can lack, with the words in which a standing that is Safe names it. Without
// words, it must not be Safe in place of something worse.
var standingInputs = []struct {
	name  string
	lose  func(*checker.Input)
	names string
}{
	{"Corosync", func(in *checker.Input) { in.Status = corosync.Status{} }, ""},
	{"a fresh status", func(in *checker.Input) { in.Status.Stale = true }, ""},
	{"the votes", func(in *checker.Input) { in.Status.Quorum = corosync.QuorumStatus{} }, ""},
	{"knet's links", func(in *checker.Input) { in.Status.Links = nil }, ""},
	{"probes, with their bulletins", func(in *checker.Input) { in.Paths, in.Views = nil, nil }, ""},
	{"the other agents", func(in *checker.Input) { in.Views = nil }, ""},
	{"the ports", func(in *checker.Input) { in.Cabling = &checker.Cabling{UnknownLinks: []int{1}} }, "port of link 1 is unknown"},
	{"Proxmox VE", func(in *checker.Input) { in.Proxmox = proxmox.Snapshot{} }, "not read Proxmox VE yet"},
	{"the right to read it", func(in *checker.Input) { in.Proxmox, in.FollowsProxmox = proxmox.Snapshot{}, false }, "does not read Proxmox VE"},
	{"HA's status", func(in *checker.Input) { in.Proxmox.Origins[proxmox.PartHA] = proxmox.Origin{} }, "HA's status was not read"},
	{"a new one", func(in *checker.Input) { in.Proxmox.Origins[proxmox.PartHA].At = longAgo }, "HA's status is out of date"},
	{"the guests", func(in *checker.Input) { in.Proxmox.Origins[proxmox.PartGuests] = proxmox.Origin{} }, "guests was not read"},
}

// standingAfter returns the standing of three nodes with HA and two links after a fault, if the agent lacks an input.
func standingAfter(t *testing.T, fault func(*haScene), lose func(*checker.Input)) *checker.ClusterStatus {
	s := &haScene{scene: newScene(t, 3*time.Second, 2, "a1", "a2", "a3"), change: func(*proxmox.Snapshot) {}}
	withHA(s.scene, proxmox.HAArmed, "a1 a2")

	healthy := s.edit
	s.edit = func(in *checker.Input) {
		healthy(in)
		in.OnProxmox, in.FollowsProxmox = true, true
		in.Proxmox.At = in.Now
		for part := range proxmox.PartCount {
			in.Proxmox.Origins[part] = proxmox.Origin{Source: proxmox.FromFiles, At: in.Now}
		}
		s.change(&in.Proxmox)
		lose(in)
	}

	s.now += 100 * time.Millisecond // Bulletins arrive shortly after each full second.
	s.pass(5 * time.Second)
	fault(s)
	s.pass(15 * time.Second)

	return s.last.Standing
}

// TestStandingWithoutInput takes each input away from a healthy cluster, and from clusters with a fault.
func TestStandingWithoutInput(t *testing.T) {
	faults := map[string]func(*haScene){
		"none":            func(*haScene) {},
		"a link":          func(s *haScene) { s.cut("a2 a3", 0) },
		"a node":          func(s *haScene) { s.cut("a3") },
		"a link of peers": func(s *haScene) { s.node("a2").others[3], s.node("a3").others[2] = mesh.Down, mesh.Down },
		"an LRM":          func(s *haScene) { s.change = idleLRMHangs; s.pass(2 * time.Minute) },
	}

	for name, fault := range faults {
		whole := standingAfter(t, fault, func(*checker.Input) {})
		if plain := whole.State == checker.Safe && whole.Detail.String() == ""; plain != (name == "none") {
			t.Errorf("%s: %v: %v; %v", name, whole.State, whole.Reason, whole.Detail)
		}

		for _, input := range standingInputs {
			s := standingAfter(t, fault, input.lose)
			said := fmt.Sprint(s.Reason, "; ", s.Detail)

			if s.State == checker.Safe && (!strings.Contains(said, input.names) || input.names == "" && whole.State != checker.Safe) {
				t.Errorf("%s, without %s: Safe: %s", name, input.name, said)
			}
		}
	}
}

// TestOldStatusAtStart: an agent that has not watched a dead LRM for long enough does not take it to work.
func TestOldStatusAtStart(t *testing.T) {
	s := standingAfter(t, func(s *haScene) { s.change = idleLRMHangs }, func(*checker.Input) {})
	if !strings.Contains(s.Detail.String(), "the status of an HA daemon is outdated") {
		t.Errorf("%v: %v; %v", s.State, s.Reason, s.Detail)
	}
}
