package judge_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// TestFaultOutlastsItsAgent: only the agent of a node sees these faults, so its silence must not end them.
func TestFaultOutlastsItsAgent(t *testing.T) {
	device := func(problem checker.DeviceProblem, path checker.PathState) mesh.Device {
		return mesh.Device{Known: true, Reaches: uint8(checker.Yes), Vote: uint8(checker.Yes), Path: uint8(path), LossRatio: 0.2, Problem: uint8(problem)}
	}
	lostPort := mesh.Cabling{Known: true, Faults: []mesh.PortFault{{Port: "eno2", Bond: "bond0", Links: 3, Working: 1}}}

	for key, report := range map[string]func(*checker.PeerView){
		incident.KindDisk.Traits().Key: func(v *checker.PeerView) { v.Disk.Fault = checker.NumberOf(checker.DiskFaults, checker.DiskFull) },
		incident.KindPort.Traits().Key: func(v *checker.PeerView) { v.Cabling = lostPort },
		"device":                       func(v *checker.PeerView) { v.Device = device(checker.DeviceLossy, checker.PathDegraded) },
	} {
		t.Run(key, func(t *testing.T) {
			s := newScene(t, 3*time.Second, 2, "a1", "a2", "a3", "a4")
			withDevice(s, func() bool { return true })

			repaired := false
			change(s, func(in *checker.Input) {
				for k := range in.Views {
					if v := &in.Views[k]; v.Node == 2 && !repaired {
						report(v)
					} else {
						v.Device, v.Cabling = device(checker.DeviceFine, checker.PathUp), mesh.Cabling{Known: true}
					}
				}
			})
			expect := func(when string, open bool) {
				t.Helper()

				if (incident.Open(s.last.Incidents).WithKey(key) != nil) != open || open && s.last.Standing.State != checker.AtRisk {
					t.Fatalf("%s: the state is %v, and the incident should be open: %v\n%s", when, s.last.Standing.State, open, s.log())
				}
			}
			leap := func(d time.Duration) {
				for end := s.now + d; s.now < end; s.step() {
					s.now += 4 * time.Second
				}
			}

			s.stride(5 * time.Second)
			expect("at first", true)

			s.stop("a2", true)
			leap(12 * time.Minute)
			expect("without the agent of a2", true)

			repaired, s.node("a2").agentDead, s.node("a2").leaving = true, -1, false
			leap(2 * time.Minute)
			expect("after the repair", false)
		})
	}
}
