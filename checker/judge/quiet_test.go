package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestPlannedWork checks that an incident of a node that Proxmox VE has in maintenance, shuts down or reboots is muted until it costs this
// node its quorum.
func TestPlannedWork(t *testing.T) {
	tier.Long(t)

	for mode, muted := range map[string]bool{"active": false, "maintenance": true, "shutdown": true, "reboot": true} {
		s := newScene(t, 3*time.Second, 1, "a1", "a2", "b1")
		withHA(s, proxmox.HAArmed, "")
		ha := s.edit
		s.edit = func(in *checker.Input) {
			ha(in)
			for i := range in.Proxmox.HA.LRMs {
				if in.Proxmox.HA.LRMs[i].Node == "b1" {
					in.Proxmox.HA.LRMs[i].Mode = mode
				}
			}
			in.Proxmox.Guests, in.Proxmox.Services = in.Proxmox.Guests[:4], in.Proxmox.Services[:2] // b1 is empty.
		}
		s.run(30 * time.Second)
		s.isolate("b1", true)
		s.run(10 * time.Second)
		if all := s.last.Incidents; len(all) != 1 || (all[0].Muted != "") != muted || muted && !strings.Contains(all[0].Muted, "b1") {
			t.Errorf("%s: %+v\n%s", mode, all, s.log())
		}
		s.cut("a2")
		s.run(15 * time.Second)
		notified := false
		for _, i := range s.last.Incidents {
			notified = notified || i.NoQuorum && i.Muted == ""
		}
		if !notified {
			t.Errorf("%s: the loss of quorum is muted: %+v\n%s", mode, s.last.Incidents, s.log())
		}
	}
}
