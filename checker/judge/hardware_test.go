package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func hardwareSituations() []situation {
	return []situation{
		{checker.DiagnosisDisk, checker.AtRisk, checker.ReasonHA, incident.ActionFreeSpace, "The system disk of a1 is full", func(s *scene) {
			change(s, func(in *checker.Input) { in.Disk.Fault = checker.DiskFull })
			s.stride(time.Second)
		}},
		{checker.DiagnosisStorage, checker.AtRisk, checker.ReasonHA, incident.ActionRestoreStorage, "a2 reports no status", func(s *scene) {
			ha := newHAScene(s.t)
			ha.change = storageHangs
			ha.pass(130 * time.Second)
			s.last = ha.last
		}},
		{checker.DiagnosisLastPort, checker.AtRisk, checker.ReasonNextFailure, incident.ActionRepairPort, "eno2 of bond0 on a1 is down", func(s *scene) {
			lost := checker.PortFault{Kind: checker.PortDown, Port: "eno2", Bond: "bond0", Links: []int{0, 1}, Working: 1}
			change(s, func(in *checker.Input) { in.Cabling = &checker.Cabling{Faults: []checker.PortFault{lost}} })
			s.stride(time.Second)
		}},
	}
}

// allReport lets each node report, with clocks that are an hour apart.
func allReport(pve *proxmox.Snapshot) {
	now := pve.At.Truncate(10 * time.Second).Unix()
	pve.Reported = map[string]int64{"a1": now, "a2": now - 3600, "a3": now + 3600}
}

func storageHangs(pve *proxmox.Snapshot) {
	allReport(pve)
	pve.Reported["a2"] = longAgo.Unix()
}

func (s *scene) wantStanding(state checker.Safety, words ...string) {
	s.t.Helper()

	got := s.last.Standing
	text := got.Headline.String() + ". " + got.Detail.String() + ". " + got.Advice.String()
	for _, w := range words {
		if !strings.Contains(text, w) {
			s.t.Errorf("%q is not in: %s", w, text)
		}
	}
	if got.State != state {
		s.t.Errorf("the state is %v, want %v: %s", got.State, state, text)
	}
}

func TestHangingStorage(t *testing.T) {
	s := newHAScene(t)
	s.change = allReport
	s.pass(3 * time.Minute)
	s.wantStanding(checker.Safe)

	s.change = together(storageHangs, func(pve *proxmox.Snapshot) { pve.Starting = []string{"vm:100", "vm:102"} })
	s.pass(110 * time.Second)
	s.wantStanding(checker.Safe)
	s.pass(20 * time.Second)
	s.wantStanding(checker.AtRisk, "a2 reports no status", "HA's start of vm:102 has not finished", "`grep /mnt/pve /proc/mounts`")
	if i := s.last.Incidents[0]; i.Kind != incident.KindStorage || i.Severity != checker.Critical {
		t.Errorf("the incident is %s, %v", i.Kind, i.Severity)
	}

	// A shared storage hangs on all nodes, and pmxcfs drops their old reports.
	s.change = func(*proxmox.Snapshot) {}
	s.pass(130 * time.Second)
	s.wantStanding(checker.AtRisk, "a1, a2 and a3 report no status")

	s.change = allReport
	s.pass(2 * time.Minute)
	s.wantStanding(checker.Safe)
}

// TestDiskBelowPmxcfs follows a disk that fills until the node is about to be fenced, and each step of its repair.
func TestDiskBelowPmxcfs(t *testing.T) {
	s := newHAScene(t)

	var disk checker.Disk
	var log proxmox.FenceLog
	change(s.scene, func(in *checker.Input) { in.Disk, in.FenceLog = disk, log })

	disk = checker.Disk{Fault: checker.DiskLow, Free: 900 << 20}
	s.pass(time.Second)
	s.wantStanding(checker.Safe, "free space on the system disk of a1")
	if i := s.last.Incidents[0]; i.Severity != checker.Warning || !strings.Contains(i.Title.String(), "nearly full, with 900 MiB free") {
		t.Errorf("%v: %s", i.Severity, i.Title)
	}

	stopped := s.last.At.Truncate(10 * time.Second)
	disk, log.DiskError = checker.Disk{Fault: checker.DiskFull}, s.last.At
	s.change = func(pve *proxmox.Snapshot) { pve.HA.LRMs[0].Stamp, pve.HA.LRMs[0].Lock = stopped, stopped }
	s.pass(time.Second)
	s.wantStanding(checker.AtRisk, "the system disk of a1 is full", "2. Restart pmxcfs there: `systemctl restart pve-cluster`")
	s.pass(30 * time.Second)
	s.wantStanding(checker.NotSafe, "be fenced", "because its system disk is full", "1. Free space", "within")

	disk = checker.Disk{Fault: checker.DiskFrozen}
	s.pass(time.Second)
	s.wantStanding(checker.NotSafe, "frozen or hangs", "`fsfreeze -u /var/lib`")

	disk = checker.Disk{}
	s.pass(time.Second)
	s.wantStanding(checker.NotSafe, "after a disk error", "restart pmxcfs on a1 within", ": `systemctl restart pve-cluster`")

	// The journal has missed the restart.
	s.change = func(*proxmox.Snapshot) {}
	s.pass(3 * time.Minute)
	s.wantStanding(checker.Safe)
}

// TestNoRestartAfterThaw: pmxcfs needs a moment to answer after the remedy, and does not hang.
func TestNoRestartAfterThaw(t *testing.T) {
	s := newHAScene(t)

	disk := checker.Disk{Fault: checker.DiskFrozen}
	change(s.scene, func(in *checker.Input) { in.Disk = disk })

	stopped := s.last.At.Truncate(10 * time.Second)
	s.change = func(pve *proxmox.Snapshot) {
		pve.HA.LRMs[0].Stamp, pve.HA.LRMs[0].Lock = stopped, stopped
		pve.Faults = []proxmox.Fault{{Source: proxmox.FromFiles, Part: proxmox.PartMembers, Kind: proxmox.Hanging, Where: "/etc/pve", Reason: "a read is blocked"}}
	}
	s.pass(30 * time.Second)
	s.wantStanding(checker.NotSafe, "frozen or hangs")

	disk = checker.Disk{}
	s.pass(2 * time.Second)
	s.wantStanding(checker.NotSafe, "since the repair")

	s.pass(2 * time.Second)
	s.wantStanding(checker.NotSafe, "its pmxcfs hangs")
}

// TestNoRestartOnFrozenDisk: the remedy for an LRM that is stuck would block.
func TestNoRestartOnFrozenDisk(t *testing.T) {
	const frozen = 4 // in a bulletin

	s := newHAScene(t)
	s.change = idleLRMHangs
	change(s.scene, func(in *checker.Input) { in.Views[1].At, in.Views[1].Disk.Fault = in.Now, frozen })
	s.pass(130 * time.Second)

	if len(s.last.Incidents) != 2 {
		t.Fatalf("want the LRM and the disk:\n%s", s.log())
	}
	for _, i := range s.last.Incidents {
		if i.Instruction.Action != incident.ActionThawDisk || !strings.Contains(i.Advice.String(), "on a3") {
			t.Errorf("%s: %s", i.Key, i.Advice)
		}
	}
}
