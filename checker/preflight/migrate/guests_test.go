package migrate

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestGuestsAndLimit: 60 MiB/s did no harm, so all migrations together may have 54 MiB/s.
func TestGuestsAndLimit(t *testing.T) {
	type situation = placement.Situation

	managed := situation{Node: "a1", State: placement.Started}
	replicated := situation{Node: "a1", Needs: &placement.Needs{LocalDisks: true, Unthrottled: true}}

	for _, test := range []struct {
		name       string
		guest      situation
		rebalance  bool
		configured Rate
		verdict    preflight.Verdict
		text       string
	}{
		{"outside of HA", situation{Node: "a1"}, false, 0, preflight.Conditional, "In datacenter.cfg: bwlimit: migration=55296\nOn a1: qm migrate 100 b1 --online --bwlimit 55296"},
		{"HA's guest on the target", situation{Node: "b1", State: placement.Started}, false, 0, preflight.Conditional, "migration=55296"},
		{"in HA", managed, false, 0, preflight.Conditional, "up to 3 migrations at once (max_workers), and they must share the limit. Set the value below, then run this check again.\nIn datacenter.cfg: bwlimit: migration=18432"},
		{"local disks", replicated, false, 0, preflight.Conditional, "--online --with-local-disks --bwlimit 55296"},
		{"replicated", replicated, false, 0, preflight.Conditional, "pvesr update JOB --rate 56"},
		{"a proven limit", managed, false, 50 * MiB, preflight.Yes, "On any node: ha-manager migrate vm:100 b1"},
		{"one that replication ignores", replicated, false, 50 * MiB, preflight.Conditional, "vm:100 first runs a replication job"},
		{"rebalancing", managed, true, 50 * MiB, preflight.Conditional, "ha-auto-rebalance"},
	} {
		s := newScene()
		s.sharePort()
		s.migrated(60*MiB, 60*MiB, 0.9, 0)
		s.Settings.Limit = test.configured
		s.HA.Placement = &placement.Cluster{
			Workers: 3, Rebalance: test.rebalance, Nodes: s.HA.Placement.Nodes,
			Guests: []placement.Group{{Situation: test.guest, IDs: []string{"vm:100"}}},
		}
		checkertest.Equip(s.HA.Placement)

		if a := s.between(t, "a", "b").Ask(); a.Verdict != test.verdict || !strings.Contains(textOf(t, a), test.text) {
			t.Errorf("%s: want %v and %q, got:\n%s", test.name, test.verdict, test.text, textOf(t, a))
		}
	}
}
