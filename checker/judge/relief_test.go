package judge_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// relieve lets this node run with the timers of the emergency step.
func relieve(s *scene) {
	set := []corosync.Edit{{Key: "totem.miss_count_const", Value: "1"}}
	change(s, func(in *checker.Input) {
		in.Cluster.Relief = corosync.Relief{Apply: set, Set: set, Undo: []corosync.Edit{{Key: "totem.miss_count_const"}}, Before: s.token}
	})
}

func TestForgottenEmergencyStep(t *testing.T) {
	const undo = "undo the emergency step. To get the command for that, run this on a1: `quorumwatch status`"

	s := newHAScene(t)
	relieve(s.scene)
	s.pass(5 * time.Second)
	if f, _ := s.finding("emergency-timers:corosync"); !strings.Contains(f.Advice, undo) || !strings.Contains(s.title(), "emergency timers are set on a1") {
		t.Errorf("%s: %+v", s.title(), f)
	}
	if e := s.last.Standing.Emergency; e == nil || !regexp.MustCompile(`^for n in a1=\S+; do ssh .* 'corosync-cmapctl -d totem.miss_count_const' &`).MatchString(e.Command) {
		t.Errorf("the way back is %+v", e)
	}

	s.leap(time.Hour)
	if i := s.open(incident.KindRelief); i == nil || !strings.Contains(i.Advice.String(), undo) {
		t.Errorf("after an hour: %+v", s.last.Incidents)
	}
}

// TestNoReloadOnLastLink: another difference between file and daemon must not cost the step.
func TestNoReloadOnLastLink(t *testing.T) {
	s := newScene(t, 3*time.Second, 2, stretched...)
	withHA(s, proxmox.HAArmed, "a1 b1")
	change(s, func(in *checker.Input) {
		in.Disagreements = []checker.Finding{{Code: topology.RuntimeDrift, Severity: checker.Warning, Subject: "totem.join", Title: format.TextOf("differs")}}
	})
	advice := func() string {
		s.stride(24 * time.Second)
		f, _ := s.finding("runtime-drift:totem.join")
		return f.Advice
	}

	if got := advice(); !strings.Contains(got, "cfgtool -R") {
		t.Errorf("on a sound link: %s", got)
	}

	tooBadForHA(s, 4)
	relieve(s)
	if got := advice(); got != "" { // The cluster is not safe, and has one step.
		t.Errorf("on the last link: %s", got)
	}
}
