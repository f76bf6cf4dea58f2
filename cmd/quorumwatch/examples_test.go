package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coreos/go-systemd/v22/unit"
)

// TestUnits: each systemd unit starts a command that exists, with valid flags, and systemd accepts it.
func TestUnits(t *testing.T) {
	for _, name := range []string{"quorumwatch.service", "quorumwatch-hub.service"} {
		t.Run(name, func(t *testing.T) { checkUnit(t, name) })
	}
}

func checkUnit(t *testing.T, name string) {
	text, err := os.ReadFile("../../examples/" + name)
	if err != nil {
		t.Fatal(err)
	}
	options, err := unit.DeserializeOptions(strings.NewReader(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{}
	for _, o := range options {
		values[o.Section+"."+o.Name] = o.Value
	}
	line := strings.Fields(values["Service.ExecStart"])
	if len(line) < 2 || line[0] != "/usr/bin/quorumwatch" {
		t.Fatalf("ExecStart=%q: want the program of the package", values["Service.ExecStart"])
	}
	cmd, args, err := newRootCommand(&process{}).Find(line[1:])
	if err != nil || cmd.Name() != line[1] {
		t.Fatalf("ExecStart=%q: no such command: %v", line, err)
	}
	if err := cmd.ParseFlags(args); err != nil {
		t.Errorf("ExecStart=%q: %v", line, err)
	}
	verify(t, name, strings.ReplaceAll(string(text), "/usr/bin/quorumwatch", "/bin/true"))
}

// verify checks the unit with systemd-analyze if it is installed. The program of the unit has to exist for that.
func verify(t *testing.T, name, text string) {
	t.Helper()
	path, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Log("no systemd-analyze here: only the syntax was checked")
		return
	}
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	out, _ := exec.CommandContext(t.Context(), path, "verify", "--man=no", file).CombinedOutput()
	for line := range strings.Lines(string(out)) { // it also checks the units of other packages, and fails because of them
		if strings.Contains(line, name) {
			t.Errorf("systemd-analyze verify: %s", line)
		}
	}
	exposure := "19" // tenths of 10
	if name == "quorumwatch.service" {
		exposure = "23" // as docs/security.md promises; systemd counts adjtimex three times, although it can only read
	}
	if out, err := exec.CommandContext(t.Context(), path, "security", "--no-pager", "--offline=true", "--threshold="+exposure, file).CombinedOutput(); err != nil {
		t.Errorf("systemd-analyze security: %v\n%s", err, out)
	}
}

// TestUnitHidesSecrets checks the paths that the unit of the agent hides, and those that it must not.
func TestUnitHidesSecrets(t *testing.T) {
	text, err := os.ReadFile("../../examples/quorumwatch.service")
	if err != nil {
		t.Fatal(err)
	}

	var hidden []string
	for line := range strings.Lines(string(text)) {
		if paths, ok := strings.CutPrefix(line, "InaccessiblePaths="); ok {
			hidden = append(hidden, strings.Fields(paths)...)
		}
	}

	for _, path := range hidden {
		if !strings.HasPrefix(path, "-/") || strings.HasPrefix(path, "-/etc/pve") {
			t.Errorf("%s: systemd would not start the agent if that path is missing or hangs", path)
		}
	}

	for path, want := range map[string]bool{
		"/etc/shadow": true, "/etc/ssh/ssh_host_ed25519_key": true, "/var/lib/pve-cluster/config.db": true,
		"/etc/ceph/ceph.client.admin.keyring": true, "/run/systemd/private": true, "/run/dbus/system_bus_socket": true,

		"/etc/corosync/authkey": false, "/etc/corosync/corosync.conf": false, "/etc/ssl/private/web.key": false,
		"/run/corosync-qdevice/corosync-qdevice.sock": false, "/run/watchdog-mux.sock": false, "/run/systemd/notify": false,
		"/run/quorumwatch-notify.sock": false, "/var/log/pve/tasks": false, "/etc/default/pveproxy": false,
	} {
		covers := func(h string) bool { return strings.HasPrefix("-"+path+"/", h+"/") }
		if got := slices.ContainsFunc(hidden, covers); got != want {
			t.Errorf("%s: hidden is %v", path, got)
		}
	}
}
