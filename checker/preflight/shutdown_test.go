package preflight

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestStepsFitHA asks about all nodes. a1 has vm:100 in HA.
func TestStepsFitHA(t *testing.T) {
	type change = func(*placement.Cluster)

	const (
		disarming = "systemctl stop pve-ha-lrm; ha-manager crm-command disarm-ha ignore; systemctl stop pve-ha-crm; pvenode stopall; "
		stopping  = awaitStopped + "; systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm; pvenode stopall; "
		power     = "poweroff; pvecm status; "
		restart   = "ha-manager set vm:100 --state started"
	)

	plain := func(*placement.Cluster) {}
	in := func(state placement.State, mode placement.DisarmMode) change {
		return func(c *placement.Cluster) { c.Guests[0].State, c.Disarm = state, mode }
	}
	locked := func(c *placement.Cluster) { c.Guests[0].Needs = &placement.Needs{Lock: "backup"} }

	for _, test := range []struct {
		version string
		change  change
		want    string
	}{
		{"5.2.5", plain, disarming + power + proxmox.ArmHA},
		{"5.1.3", plain, disarming + power + proxmox.ArmHA},
		{"5.10.0~test1", plain, disarming + power + proxmox.ArmHA},
		{"", plain, checkDisarm + "; " + disarming + power + proxmox.ArmHA},
		{"next", plain, checkDisarm + "; " + disarming + power + proxmox.ArmHA},

		{"5.1.2", plain, "ha-manager set vm:100 --state stopped; " + stopping + power + restart},
		{"4.0.7", plain, "ha-manager set vm:100 --state stopped; " + stopping + power + restart},
		{"4.0.7", locked, "ha-manager set vm:100 --state ignored; " + stopping + power + restart},
		{"4.0.7", in(placement.Failed, ""), "ha-manager set vm:100 --state disabled; " + stopping + power + restart},
		{"4.0.7", in(placement.Frozen, ""), "systemctl start pve-ha-lrm"},

		{"5.2.0", in(placement.Frozen, placement.Freeze), proxmox.ArmHA + "; ha-manager crm-command disarm-ha freeze"},
		{"", in(placement.Started, placement.Ignore), proxmox.ArmHA + "; ha-manager crm-command disarm-ha ignore"},
		{"", in(placement.Frozen, placement.Ignore), "systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm; pvenode stopall; " + power + "ha-manager status"},
	} {
		r := checkertest.Report(now, checkertest.Healthy, 3, 2)
		r.Proxmox = &checker.ProxmoxView{HAVersion: test.version}
		r.HA.Placement.Guests = []placement.Group{{Node: "a1", State: placement.Started, IDs: []string{"vm:100"}}}
		test.change(r.HA.Placement)

		s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
		if err != nil {
			t.Fatal(err)
		}

		if a, text := answer(t, s, stop("a1", "a2", "b1")); strings.Join(stepCommands(a), "; ") != test.want || a.HAVersion != test.version {
			t.Errorf("version %q: want %s, got:\n%s", test.version, test.want, text)
		}
	}
}

// TestStepsReadStatus runs the commands that read the output of ha-manager status, in a shell whose sleep ends it.
func TestStepsReadStatus(t *testing.T) {
	for _, test := range []struct {
		command, status string
		passes          bool
	}{
		{checkDisarm, "fencing armed (CRM watchdog active)", true},
		{checkDisarm, "fencing standby (CRM watchdog standby)", true},
		{checkDisarm, "fencing disarmed, resource mode: freeze (CRM watchdog released)", false},
		{checkDisarm, "lrm n1 (active, Tue Nov 10 08:30:07 2026)", false},
		{awaitStopped, "service vm:100 (n1, stopped)\nservice vm:101 (started1, ignored)\nservice ct:102 (n2, disabled)", true},
		{awaitStopped, "service vm:100 (n1, stopped)\nservice vm:101 (n1, stopping)", false},
		{awaitStopped, "service vm:100 (n1, request_stop)", false},
		{awaitStopped, "service vm:100 (n1, started)", false},
		{awaitStopped, "service vm:100 (n1, clearing error flag)", false},
	} {
		tools := t.TempDir()
		if err := os.WriteFile(filepath.Join(tools, "ha-manager"), []byte("#!/bin/sh\necho 'quorum OK\n"+test.status+"'\n"), 0o700); err != nil {
			t.Fatal(err)
		}

		shell := exec.Command("sh", "-c", `PATH="$0:$PATH"; sleep() { exit 1; }; `+test.command, tools)
		if err := shell.Run(); (err == nil) != test.passes {
			t.Errorf("%s: %v, after:\n%s", test.command, err, test.status)
		}
	}
}
