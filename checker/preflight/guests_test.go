package preflight

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestGuestWords asks about a1, which has the guest vm:100, in a cluster with a2, b1 and b2.
func TestGuestWords(t *testing.T) {
	type (
		cluster = placement.Cluster
		needs   = placement.Needs
		change  = func(*cluster)
	)

	const enable = "ha-manager crm-command node-maintenance enable a1"

	with := func(n needs) change { return func(c *cluster) { c.Guests[0].Needs = &n } }
	in := func(state placement.State) change { return func(c *cluster) { c.Guests[0].State = state } }
	disarm := func(mode placement.DisarmMode) change { return func(c *cluster) { c.Disarm = mode } }
	only := func(reason placement.Reason, nodes ...string) placement.Reach {
		return placement.Reach{Limit: reason, Nodes: nodes}
	}

	runs := func(node int, manager, ha string) change {
		return func(c *cluster) {
			host := *c.Offers[node].Host
			host.Manager, host.HAManager = manager, ha
			c.Offers[node].Host = &host
		}
	}
	prefersA1 := func(c *cluster) {
		c.Affinities = []placement.Affinity{{Guests: []string{"vm:100"}, Nodes: []placement.Rank{{Node: "a1"}}, FromRules: true}}
	}
	onlyB2 := with(needs{Start: only(placement.Storage, "b2"), Move: only(placement.Storage, "b2")})

	migrates := func(c *cluster) { c.Policy = placement.Migrate }
	maintained := func(c *cluster) { c.Nodes[0].Maintenance = true }
	pinned := with(needs{Start: only(placement.Device), Move: only(placement.Device)})

	for _, test := range []struct {
		name    string
		changes []change

		// want is the verdict, and ignoring the one with IgnoreGuests.
		want, ignoring Verdict
		text           string
	}{
		{"the default policy", nil, Conditional, Yes, "would stop vm:100. Without maintenance mode, HA guests are stopped too (shutdown_policy=conditional)"},
		{"no guest", []change{func(c *cluster) { c.Guests = nil }}, Yes, Yes, "YES  You can stop a1."},
		{"outside of HA", []change{migrates, in(placement.Unmanaged)}, Conditional, Yes, "On a1: qm migrate 100 a2 --online\n"},
		{
			"too large", []change{migrates, func(c *cluster) { c.Demands[0].Memory = 200 * checkertest.GiB }}, Conditional, Conditional,
			"HA may fail to move vm:100 (it needs 200 GiB of memory, and 64 GiB are left on a2)",
		},
		{
			"room on one node", []change{func(c *cluster) {
				c.Demands[0].Memory, c.Offers[2].Memory.Available = 70*checkertest.GiB, 80*checkertest.GiB
			}},
			Conditional, Yes, "Next: ha-manager migrate vm:100 b1 && " + enable,
		},
		{"no bridge", []change{func(c *cluster) { c.Demands[0].Bridges = []string{"vmbr2"} }}, Conditional, Yes, "HA cannot move vm:100 (a2 has no bridge vmbr2)"},
		{"a node without an agent", []change{migrates, func(c *cluster) { c.Offers[3].Host = nil }}, Conditional, Yes, "QEMU version and bridges on b2"},
		{"the policy migrate", []change{migrates}, Yes, Yes, "first wait until HA has moved its guests"},
		{"a device", []change{pinned}, Conditional, Yes, "Next: ha-manager set vm:100 --state stopped && " + enable},
		{"a device, and rebalancing", []change{pinned, func(c *cluster) { c.RebalanceOnStart = true }}, Conditional, Yes, "Add a strict HA rule first"},
		{"a device, and migrate", []change{pinned, migrates}, Conditional, Conditional, "would wait indefinitely for vm:100 (shutdown_policy=migrate)"},
		{"a device, in maintenance", []change{pinned, maintained}, Conditional, Conditional, "Next: ha-manager set vm:100 --state stopped\n"},
		{"not empty yet", []change{maintained}, Conditional, Conditional, "HA is moving vm:100"},
		{"a mapped device", []change{with(needs{Cold: true})}, Conditional, Yes, "Next: ha-manager relocate vm:100 a2 && " + enable},
		{"the storage of some", []change{onlyB2}, Conditional, Yes, "Next: ha-manager migrate vm:100 b2 && " + enable},
		{
			"that, and failback", []change{onlyB2, prefersA1}, Conditional, Yes,
			"Next: ha-manager set vm:100 --failback 0 && ha-manager migrate vm:100 b2 && " + enable +
				"\nAfterwards: ha-manager crm-command node-maintenance disable a1 && sleep 60 && ha-manager set vm:100 --failback 1\n",
		},
		{
			"updated before the others", []change{
				func(c *cluster) { c.Demands[0].Identity = true }, runs(0, "9.3.1", ""), runs(1, "9.2.20", ""), runs(2, "9.2.20", ""), runs(3, "9.2.20", ""),
			},
			Conditional, Yes, "Do this first, then run this check again: update the packages of a2, so that it can take vm:100.",
		},
		{"one replica", []change{migrates, with(needs{Start: only(placement.Disk, "a2")})}, Yes, Yes, "a node on which vm:100 cannot start"},
		{
			"a replicated VM", []change{with(needs{Start: only(placement.Disk, "b1"), LocalDisks: true})}, Conditional, Yes,
			"Next: ha-manager migrate vm:100 b1 && " + enable + "\nAfterwards: ha-manager crm-command node-maintenance disable a1 && sleep 60 && ha-manager migrate vm:100 a1",
		},
		{"replicas on all nodes", []change{migrates, with(needs{LocalDisks: true})}, Yes, Yes, "Next: " + enable},
		{"no replica", []change{with(needs{Start: only(placement.Disk)})}, Conditional, Yes, "must copy the local disks of vm:100"},
		{"a backup", []change{with(needs{Lock: "backup"})}, Conditional, Yes, "may fail to move vm:100 (locked, for example by a backup)"},
		{"one outside of HA", []change{with(needs{Lock: "backup"}), in(placement.Unmanaged)}, Conditional, Yes, "1 guest cannot migrate: vm:100 (locked, for example by a backup)"},
		{"after an update", []change{in(placement.Frozen)}, Conditional, Yes, "1 guest is on a1. HA has frozen vm:100"},
		{"a device, about to thaw", []change{in(placement.Frozen), pinned, migrates}, Conditional, Conditional, "may wait indefinitely"},
		{"a target's LRM is stuck", []change{func(c *cluster) { c.Stalled = []string{"b1"} }}, Conditional, Yes, "may fail to move vm:100 (the HA manager or an LRM"},
		{"its own LRM is stuck", []change{func(c *cluster) { c.Stalled = []string{"a1"} }}, Conditional, Conditional, "Repair HA first"},
		{"no manager", []change{func(c *cluster) { c.NoManager = true }}, Conditional, Conditional, "Repair HA first"},
		{"in error", []change{in(placement.Failed)}, Conditional, Yes, "will not move vm:100 out of the error state"},
		{"disarmed and frozen", []change{in(placement.Frozen), disarm(placement.Freeze)}, Conditional, Yes, "neither move nor shut down vm:100"},
		{"disarmed and ignored", []change{disarm(placement.Ignore)}, Conditional, Conditional, "Next: " + proxmox.ArmHA + " && " + enable},
		{"an LRM that stops all the same", []change{disarm(placement.Ignore), runs(0, "9.3.1", "5.2.3")}, Conditional, Yes, "A reboot now would stop vm:100."},
		{"and afterwards", []change{disarm(placement.Ignore)}, Conditional, Conditional, "disable a1 && sleep 60 && ha-manager crm-command disarm-ha ignore\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := checkertest.Report(now, checkertest.Healthy, 4, 2)
			r.HA.Placement = &cluster{
				Policy: placement.Conditional, Workers: 4,
				Nodes:  []placement.Node{{Name: "a1"}, {Name: "a2"}, {Name: "b1"}, {Name: "b2"}},
				Guests: []placement.Group{{Node: "a1", State: placement.Started, IDs: []string{"vm:100"}}},
			}
			checkertest.Equip(r.HA.Placement)
			for _, change := range test.changes {
				change(r.HA.Placement)
			}

			s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
			if err != nil {
				t.Fatal(err)
			}
			s.Judge = calm

			if a, text := answer(t, s, stop("a1")); a.Verdict != test.want || !strings.Contains(text, test.text) {
				t.Errorf("want %v and %q, got:\n%s", test.want, test.text, text)
			}

			s.IgnoreGuests = true
			if a, text := answer(t, s, stop("a1")); a.Verdict != test.ignoring {
				t.Errorf("want %v if guests are ignored, got:\n%s", test.ignoring, text)
			}
		})
	}
}

func TestReturns(t *testing.T) {
	got := returnCommands([]placement.Move{
		{ID: "vm:100", Node: "a1", To: "a2", LocalDisks: true}, {ID: "vm:101", Node: "a1", To: "a2", Managed: true}, {ID: "ct:102", Node: "a1", To: "b1"},
	})

	want := []NodeCommand{{"a2", "qm migrate 100 a1 --online --with-local-disks"}, {"b1", "pct migrate 102 a1 --restart"}}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// TestOneVerdict: the commands that empty a node obey what preflight migrate says.
func TestOneVerdict(t *testing.T) {
	for _, test := range []struct {
		ring             Verdict
		policy           placement.Policy
		ignore           bool
		want             Verdict
		next, firstAsked bool
	}{
		{Yes, placement.Migrate, false, Yes, true, false},
		{Conditional, placement.Migrate, false, Conditional, true, true},
		{Unknown, placement.Migrate, true, Conditional, true, true},
		{No, placement.Migrate, true, Conditional, false, false},
		{Conditional, placement.Conditional, false, Conditional, true, true},
		{Conditional, placement.Conditional, true, Yes, false, false},
	} {
		r := movable(checkertest.Report(now, checkertest.Healthy, 4, 2))
		r.HA.Placement.Policy = test.policy

		s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
		if err != nil {
			t.Fatal(err)
		}
		s.IgnoreGuests = test.ignore
		s.Judge = func(traffic Traffic) Passage {
			if got := fmt.Sprint(traffic.From, traffic.To, len(traffic.Moves)); got != "[a1] [a2 b1 b2] 4" {
				t.Errorf("the traffic is %s", got)
			}

			return Passage{Verdict: test.ring, Text: "So it is.", First: "rehearse"}
		}

		a, text := answer(t, s, stop("a1"))
		if a.Verdict != test.want || (a.Next != "") != test.next || (a.First != "") != test.firstAsked || (len(a.Stays) == 0) != test.next {
			t.Errorf("%+v:\n%s", test, text)
		}
	}
}

// TestCapturedRules reads the files of a real cluster whose node pve2 is in maintenance. Its HA moved neither of the two
// guests that were left there, and the reboot did not end.
func TestCapturedRules(t *testing.T) {
	files := os.DirFS("testdata/pve-9.2-maintenance")
	c := recorded{Nodes: []string{"pve1", "pve2", "pve3", "pve4"}, Stop: []string{"pve2"}, Files: map[string]string{}}
	c.Stopped = []string{"vm:201", "vm:204"}

	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		text, err := fs.ReadFile(files, name)
		c.Files[name] = string(text)

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	pve := read(t, c.host(t))
	_, text := answer(t, c.stateOf(t, &pve), stop("pve2"))
	for _, want := range []string{
		"2 guests are on pve2. HA cannot move vm:203 (HA rule). HA may fail to move vm:205 (storage that other nodes lack).",
		"A shutdown would wait indefinitely for vm:203",
		"ha-manager set vm:205 --state stopped",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q, got:\n%s", want, text)
		}
	}

	// After a loss of power, vm:205 ended in the state error, and vm:203 found no node.
	if blast := pve.BlastRadius("pve2"); len(blast.Moves) != 0 || len(blast.Stuck) != 1 || blast.Known {
		t.Errorf("after a fence: %+v", blast)
	}
}

func TestNoout(t *testing.T) {
	r := checkertest.Report(now, checkertest.Healthy, 3, 2)

	s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}
	s.Ceph = &Ceph{OK: checker.Yes, NeedsNoout: true}

	a, text := answer(t, s, stop("a1"))
	if a.Next != "ceph osd set noout && "+maintenance("enable", "a1") || a.Afterwards != maintenance("disable", "a1")+" && ceph osd unset noout" {
		t.Error(text)
	}
}

// TestStepsWithCeph: the longest list of steps keeps to its lines, and minds Ceph on both ways.
func TestStepsWithCeph(t *testing.T) {
	r := checkertest.Report(now, checkertest.Healthy, 4, 2)
	r.HA.Placement = &placement.Cluster{
		Guests: []placement.Group{{Node: "a1", Target: "a2", State: placement.Started, IDs: []string{"vm:100"}}},
	}

	s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}
	s.HasCeph = true

	a, text := answer(t, s, stop("a1", "a2", "b1", "b2"))

	var commands []string
	for _, step := range a.Steps {
		commands = append(commands, step.Command)
	}

	const want = "pvenode stopall; ceph osd set noout; poweroff; pvecm status; ceph osd unset noout; " + proxmox.ArmHA
	if !strings.Contains(strings.Join(commands, "; "), want) || !strings.Contains(text, "QDevice") {
		t.Errorf("got:\n%s", text)
	}

	if a, _ := answer(t, s, stop("a1", "a2", "b1")); a.Steps != nil {
		t.Errorf("steps although a node remains: %v", a.Steps)
	}
}
