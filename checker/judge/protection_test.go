package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestHAStopped: versions without disarm-ha switch HA off by stopping every LRM. One that restarts is no such case.
func TestHAStopped(t *testing.T) {
	for stopped, want := range map[int]bool{1: false, 3: true} {
		s := newHAScene(t)
		s.change = func(pve *proxmox.Snapshot) {
			for k := range stopped {
				pve.HA.LRMs[k] = proxmox.LRM{Node: pve.HA.LRMs[k].Node, State: "wait_for_agent_lock", Mode: proxmox.LRMRestart, Stamp: longAgo}
			}
		}
		s.pass(5 * time.Second)

		if title := view.New(&s.last).Headline.Title(); strings.Contains(title, "HA is stopped") != want {
			t.Errorf("with %d stopped LRMs the headline is %q", stopped, title)
		}
	}
}

// TestDisarmedBesideFaults: the headline of another fault names disarmed HA, and never asks to arm it.
func TestDisarmedBesideFaults(t *testing.T) {
	for name, fault := range map[string]func(*scene){
		"a dead link": func(s *scene) { s.cut("b1 b2", 1) },
		"a cut":       func(s *scene) { s.cutSite() },
		"no Corosync": func(s *scene) {
			change(s, func(in *checker.Input) { in.Status = corosync.Status{Daemon: corosync.DaemonDenied} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, 3*time.Second, 2, stretched...)
			withHA(s, proxmox.HADisarmed, "")
			s.stride(12 * time.Second)
			s.now += time.Hour
			s.stride(12 * time.Second)

			fault(s)
			for range 80 {
				s.stride(250 * time.Millisecond)

				a, got := view.New(&s.last).Headline, s.last.Standing
				if got.Diagnosis != checker.DiagnosisDisarmed && got.Instruction.Action == incident.ActionArmHA {
					t.Fatalf("%s %s", a.Title(), a.Detail())
				}
				if whole := a.Title() + strings.Join(a.Lapses(), " "); strings.Count(whole, "HA has been disarmed") != 1 {
					t.Fatal(whole)
				}
			}
			if s.last.Standing.Diagnosis == checker.DiagnosisDisarmed {
				t.Error("the fault has not shown")
			}
		})
	}
}
