package judge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// adviceOf returns the advice of the finding with a code.
func adviceOf(s *scene, code string) string {
	s.t.Helper()

	k := slices.IndexFunc(s.last.Findings, func(f checker.Finding) bool { return f.Code == code })
	if k < 0 {
		s.t.Fatalf("no finding %s:\n%s", code, s.log())
	}

	return s.last.Findings[k].Advice
}

// TestMistakeAwaitsAbsentNode: a node that misses the correction could not join again.
func TestMistakeAwaitsAbsentNode(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	s.in.Warnings = []corosync.Problem{{Line: 3, Key: "totem.tokn", Reason: "unknown key", Hint: "write token"}}

	s.stride(5 * time.Second)
	if got := adviceOf(s, checker.CodeConfigWarning); got != "write token" {
		t.Errorf("with all nodes: %s", got)
	}

	s.node("a3").left = true
	s.stride(5 * time.Second)
	if got := adviceOf(s, checker.CodeConfigWarning); got != "" || s.last.Standing.State != checker.NotSafe {
		t.Errorf("while a3 is lost: %s", got)
	}

	s.node("a3").leaving, s.node("a3").noCorosync = true, true
	s.stride(3 * time.Minute)
	if got := adviceOf(s, checker.CodeConfigWarning); !strings.HasPrefix(got, "bring a3 back first") {
		t.Errorf("without a3: %s (%s)", got, s.last.Standing.Reason)
	}
}

// TestQdeviceStartsWithCorosync: systemd stops corosync-qdevice with Corosync, but does not start it again.
func TestQdeviceStartsWithCorosync(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "b1", "b2")
	withHA(s, proxmox.HAArmed, "a1")
	withDevice(s, func() bool { return true })
	s.stride(15 * time.Second)

	freeze(s)
	change(s, func(in *checker.Input) { in.Status.Daemon, in.Status.Stale = corosync.DaemonStopped, true })
	s.stride(20 * time.Second)

	const both = "`systemctl start corosync; systemctl start corosync-qdevice`"
	for _, advice := range []string{s.last.Standing.Advice.String(), adviceOf(s, checker.CodeFence)} {
		if !strings.Contains(advice, both) {
			t.Error(advice)
		}
	}
}
