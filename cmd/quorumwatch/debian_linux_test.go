package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// mollyGuardDir has Debian's package molly-guard, which .ci/deps extracts there. An installation would divert the
// reboot of this machine. MOLLY_GUARD names another directory, for another version.
const mollyGuardDir = "/var/cache/quorumwatch-tests/molly-guard"

// debianHost is a disposable copy of this machine with the scripts of the package.
type debianHost struct {
	// agent answers at web.listen. If it is nil, nothing listens there.
	agent http.Handler

	// conf is its corosync.conf, or "" for a host that is in no cluster.
	conf string

	// mollyGuard is the directory of the extracted package, or "".
	mollyGuard string
}

// needs skips a test that this machine cannot run, except in CI.
func needs(t *testing.T, files ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("it needs root")
	}

	err := exec.Command("unshare", "--mount", "--pid", "--fork", "true").Run()
	for _, file := range files {
		_, missing := os.Stat(file)
		err = errors.Join(err, missing)
	}

	switch {
	case err != nil && os.Getenv("CI") == "true":
		t.Fatal(err)
	case err != nil:
		t.Skipf("'make deps' may help: %v", err)
	}
}

// files returns a directory with the host's configuration, and the scripts that the package puts below /etc.
func (h debianHost) files(t *testing.T) string {
	root := t.TempDir()
	put := func(name, text string, mode os.FileMode) {
		name = filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), mode)); err != nil {
			t.Fatal(err)
		}
	}
	read := func(name string) []byte {
		text, err := os.ReadFile(filepath.Join("../..", name))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}

	var manifest struct {
		Contents []struct {
			Src, Dst string
			Info     struct{ Mode os.FileMode } `yaml:"file_info"`
		}
	}
	if err := yaml.Unmarshal(read("cmd/quorumwatch/debian/nfpm.yaml"), &manifest); err != nil {
		t.Fatal(err)
	}
	for _, file := range manifest.Contents {
		if strings.HasPrefix(file.Dst, "/etc/") {
			put(file.Dst, string(read(file.Src)), file.Info.Mode)
		}
	}

	address := refusing
	if h.agent != nil {
		address = serving(t, h.agent)
	}
	put("/etc/quorumwatch/quorumwatch.yaml", "web: {listen: ['"+address+"']}\ncorosync: {tools_dir: /tmp}\n", 0o640)
	if h.conf != "" {
		put("/etc/corosync/corosync.conf", h.conf, 0o644)
	}

	return root
}

// run returns the output of a shell command on the host.
func (h debianHost) run(t *testing.T, command string) string {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	// The test's own program is quorumwatch when it has that name.
	out, err := exec.CommandContext(ctx, "unshare", "--mount", "--pid", "--fork", "--kill-child",
		"sh", "testdata/debian-host.sh", t.TempDir(), h.files(t), program, h.mollyGuard, command+"\nexit 0").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	return string(out)
}

// What is left of the program after a removal, and after a downgrade to a release without its new commands.
const (
	removed    = "umount /usr/bin/quorumwatch; rm /usr/bin/quorumwatch; "
	downgraded = removed + `printf '#!/bin/sh\necho quorumwatch: unknown >&2; exit 2' > /usr/bin/quorumwatch; chmod 755 /usr/bin/quorumwatch; `
)

// atTerminal returns a command that runs another one at a terminal, and types keys there.
func atTerminal(command, keys string) string {
	return "printf '" + keys + "' | script -qec '" + command + "' /dev/null"
}

// TestMollyGuard types reboot and its like, with Debian's real molly-guard and a stand-in for the real commands.
func TestMollyGuard(t *testing.T) {
	tier.RealTime(t)
	molly := cmp.Or(os.Getenv("MOLLY_GUARD"), mollyGuardDir)
	needs(t, molly, "/usr/bin/script", "/usr/bin/ps")

	// The agent runs on a1, whose guest cannot start elsewhere.
	agents := preflightAgents()
	withGuest := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/healthy" + r.URL.Path
		agents.ServeHTTP(w, r)
	})
	onA2 := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		report := reportFrom(t, withGuest)
		report.Node = checker.NodeRef{ID: 2, Name: "a2"}
		report.HA.GuestGroups, report.HA.Placement.Guests = nil, nil
		_ = json.NewEncoder(w).Encode(report) // The client reports a failure.
	})
	unasked := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a shutdown has waited for the agent") })

	// molly-guard 0.8 sets CONFIGURATION_MANAGEMENT from the message. The case for Ansible sets it too, for 0.7.
	for name, c := range map[string]struct {
		agent       http.Handler
		conf        string
		command     string
		shows       string
		asks, stops bool
	}{
		"plain yes":   {onA2, preflightConf, atTerminal("reboot", ""), "YES  ", false, true},
		"declined":    {withGuest, preflightConf, atTerminal("reboot", `no\n`), "vm:104", true, false},
		"confirmed":   {withGuest, preflightConf, atTerminal("poweroff", `yes\n`), "vm:104", true, true},
		"only enter":  {withGuest, preflightConf, atTerminal("shutdown -h now", `\n`), "vm:104", true, false},
		"Ctrl-D":      {withGuest, preflightConf, atTerminal("halt", `\004`), "vm:104", true, false},
		"redirected":  {withGuest, preflightConf, atTerminal("reboot >/dev/null 2>&1", `no\n`), "vm:104", true, false},
		"no agent":    {nil, preflightConf, atTerminal("reboot", `no\n`), "unknown", true, false},
		"broken file": {withGuest, "totem {", atTerminal("reboot", `yes\n`), "unknown", true, true},

		"no terminal": {unasked, preflightConf, "poweroff </dev/null", "", false, true},
		"a pipe":      {unasked, preflightConf, atTerminal("echo | poweroff", ""), "", false, true},
		"background":  {unasked, preflightConf, atTerminal("set -m; reboot & wait", ""), "", false, true},
		"Ansible":     {unasked, preflightConf, atTerminal("CONFIGURATION_MANAGEMENT=1 shutdown -r 0 Ansible", ""), "", false, true},
		"cancel":      {unasked, preflightConf, atTerminal("shutdown -c", ""), "", false, true},
		"no cluster":  {unasked, "", atTerminal("reboot", ""), "", false, true},
		"removed":     {unasked, preflightConf, removed + atTerminal("reboot", ""), "", false, true},
		"downgraded":  {unasked, preflightConf, downgraded + atTerminal("reboot", ""), "", false, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out := debianHost{agent: c.agent, conf: c.conf, mollyGuard: molly}.run(t, c.command)

			asks, stops := strings.Contains(out, `Type "yes"`), strings.Contains(out, "the stand-in has run")
			if asks != c.asks || stops != c.stops || !strings.Contains(out, c.shows) || c.shows == "" && strings.Contains(out, "quorumwatch") {
				t.Errorf("want %q, a question: %v, a shutdown: %v\n%s", c.shows, c.asks, c.stops, out)
			}
		})
	}
}

// reportFrom returns the report that an agent serves.
func reportFrom(t *testing.T, agent http.Handler) (report checker.Report) {
	w := httptest.NewRecorder()
	agent.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/api/v1/report", nil))
	if err := json.Unmarshal(w.Body.Bytes(), &report); err != nil {
		t.Error(err)
	}

	return report
}

// TestBanner logs in with the real login and sshd, and this machine's configuration of PAM.
func TestBanner(t *testing.T) {
	tier.RealTime(t)
	needs(t, "/usr/bin/script", "/usr/bin/login", "/usr/sbin/sshd", "/usr/bin/ssh")

	// The shell says that the login has worked, and ends it.
	const profile = "echo 'echo logged in; exit' > /root/.profile; "

	// The web shell of Proxmox VE runs this command on its own node, and ssh for other nodes.
	login := profile + atTerminal("login -f root", "")

	// This sshd listens nowhere: it talks to the client through a pipe.
	const ssh = `mkdir /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /root/key; ssh -F none -i /root/key -o StrictHostKeyChecking=no \
		-o 'ProxyCommand=/usr/sbin/sshd -i -f /dev/null -h /root/key -o AuthorizedKeysFile=key.pub -o UsePAM=yes -o PrintMotd=no' `

	split := reporting(checkertest.Split, 0)

	for name, c := range map[string]struct {
		agent   http.Handler
		conf    string
		command string
		lines   int
	}{
		"login":       {split, preflightConf, login, 1},
		"ssh":         {split, preflightConf, profile + ssh + "-tt root@localhost", 1},
		"ssh command": {split, preflightConf, ssh + "root@localhost echo logged in", 0},
		"hung agent":  {hanging, preflightConf, login, 1},
		"removed":     {split, preflightConf, removed + login, 0},
		"downgraded":  {split, preflightConf, downgraded + login, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out := debianHost{agent: c.agent, conf: c.conf}.run(t, c.command+"; test -e /run/motd.dynamic && echo renewed")

			if strings.Count(out, "quorumwatch: ") != c.lines || !strings.Contains(out, "logged in") || !strings.Contains(out, "renewed") {
				t.Errorf("want a login with %d lines of quorumwatch:\n%s", c.lines, out)
			}
		})
	}
}
