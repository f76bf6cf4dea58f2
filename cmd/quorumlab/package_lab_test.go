//go:build linux

package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// boot starts systemd on a copy of this machine's files, in the namespaces of a lab's node and below the present
// control groups. All its changes disappear with it.
const boot = `exec unshare --mount sh -ec '
umount --lazy /sys
while IFS=: read -r _ c path; do
	d=/sys/fs/cgroup/${c#name=}
	[ -e $d/cgroup.procs ] || d=/sys/fs/cgroup/unified
	mkdir -p $d$path/quorumlab && echo $$ > $d$path/quorumlab/cgroup.procs || true
done < /proc/self/cgroup
mount -t tmpfs tmpfs /mnt
mkdir /mnt/up /mnt/work /mnt/root
mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/up,workdir=/mnt/work /mnt/root
cd /mnt/root
mount -t sysfs sysfs sys
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs tmpfs tmp
rm -rf etc/systemd/system/*.wants usr/sbin/policy-rc.d
for d in dev etc/corosync var/log/corosync; do mount --rbind /$d $d; done
exec unshare --pid --fork --kill-child --mount --cgroup sh -ec "
mount -t proc proc proc
mount --rbind /sys/fs/cgroup sys/fs/cgroup
exec chroot . env -i container=lab PATH=$PATH /lib/systemd/systemd --unit=basic.target"'`

// machine is a node of a lab that runs systemd.
type machine struct {
	*testing.T
	pid string // of systemd
}

func bootOn(t *testing.T, n *lab.Node) machine {
	t.Helper()
	p, err := n.Start(lab.Command{Args: []string{"sh", "-c", boot}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = p.Stop(0)
		_ = exec.Command("find", "/sys/fs/cgroup", "-depth", "-type", "d", "-path", "*/quorumlab*", "-delete").Run()
	})
	children := fmt.Sprintf("/proc/%d/task/%[1]d/children", p.PID())
	for range 1200 {
		time.Sleep(100 * time.Millisecond)
		pid, _ := os.ReadFile(children)
		m := machine{t, strings.TrimSpace(string(pid))}
		if out, _ := m.command("systemctl", "is-system-running").Output(); strings.TrimSpace(string(out)) == "running" {
			return m
		}
	}
	log, _ := os.ReadFile(filepath.Join(n.Dir(), "sh.log"))
	t.Fatalf("systemd does not start:\n%s", log)
	return machine{}
}

func (m machine) command(args ...string) *exec.Cmd {
	return exec.CommandContext(m.Context(), "nsenter", append([]string{"-t", m.pid, "-a", "-r", "-w", "--"}, args...)...)
}

func (m machine) run(args ...string) string {
	m.Helper()
	out, err := m.command(args...).CombinedOutput()
	if err != nil {
		m.Errorf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// install copies a package to the machine, installs it, and returns what that prints.
func (m machine) install(file string) string {
	m.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		m.Fatal(err)
	}
	put := m.command("sh", "-c", "cat > /tmp/package.deb")
	put.Stdin = strings.NewReader(string(data))
	if err := put.Run(); err != nil {
		m.Fatal(err)
	}
	return m.run("dpkg", "--force-confold", "-i", "/tmp/package.deb")
}

// makeDeb builds the packages, and returns that of the agent.
func makeDeb(t *testing.T, version string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "make", "-C", "../..", "deb", "VERSION=v"+version)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make deb: %v\n%s", err, out)
	}
	files, _ := filepath.Glob("../../dist/release/quorumwatch_" + version + "_*.deb")
	if len(files) != 1 {
		t.Fatalf("make deb made %q", files)
	}
	return files[0]
}

func sum(t *testing.T, file string) string {
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

// TestPackage installs, upgrades, removes and purges the Debian package on a node of a real cluster, with its own
// systemd. So the agent runs with the privileges and limits of its unit.
func TestPackage(t *testing.T) {
	lab.Require(t)
	tier.Nightly(t)
	tier.RealTime(t)
	file := makeDeb(t, "0.0.1")
	first := sum(t, file)
	if makeDeb(t, "0.0.1"); sum(t, file) != first {
		t.Error("two builds of one commit differ")
	}
	if out, err := exec.CommandContext(t.Context(), "lintian", "--allow-root", "--fail-on", "error,warning", file).CombinedOutput(); err != nil {
		t.Errorf("lintian: %v\n%s", err, out)
	}
	checkManual(t, file)
	newer := makeDeb(t, "0.0.2")
	peer, err := filepath.Abs("../../bin/quorumwatch")
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	l, err := lab.New(ctx, lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: 3}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := l.Start(ctx); err != nil {
		t.Fatal(err)
	}
	if err := l.WaitFormed(ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Nodes()[1].Start(lab.Command{Args: []string{peer, "agent"}}); err != nil {
		t.Fatal(err)
	}
	m := bootOn(t, l.Nodes()[0])

	m.install(file)
	m.watches(l.Nodes()[0], "v0.0.1")
	if text := m.run("quorumwatch", "explain"); !strings.Contains(text, "LOGS") { // of the journal
		t.Errorf("quorumwatch explain:\n%s", text)
	}
	m.run("sh", "-c", "echo '# mine' >> /etc/quorumwatch/quorumwatch.yaml")
	m.install(newer)
	m.watches(l.Nodes()[0], "v0.0.2")
	if starts := m.run("journalctl", "-u", "quorumwatch", "-o", "cat", "--grep", "agent started"); strings.Count(starts, "\n") != 1 {
		t.Errorf("installation and upgrade started the agent other than twice:\n%s", starts)
	}
	m.checksSettings(newer)
	m.run("dpkg", "--remove", "quorumwatch")
	m.run("sh", "-c", "! systemctl is-active quorumwatch && grep mine /etc/quorumwatch/quorumwatch.yaml && test -d /var/lib/quorumwatch")
	m.run("dpkg", "--purge", "quorumwatch")
	m.run("sh", "-c", "test ! -e /etc/quorumwatch && test ! -e /var/lib/quorumwatch && ! systemctl cat quorumwatch")
	if links := m.run("find", "/etc/systemd/system", "-name", "quorumwatch*"); links != "" {
		t.Errorf("the purge has left:\n%s", links)
	}
}

// checksSettings installs a package again and again. A service keeps running if the package refuses its settings, wherever
// systemd takes them from. It leaves the hub enabled.
func (m machine) checksSettings(file string) {
	m.Helper()
	const (
		agent, hub = "quorumwatch", "quorumwatch-hub"
		dropIn     = "/etc/systemd/system/quorumwatch.service.d/test.conf"
		options    = "/etc/default/quorumwatch-hub"
		service    = "[Service]\n"
		command    = service + "ExecStart=\nExecStart=/usr/bin/quorumwatch agent "
	)
	m.run("sh", "-c", `mkdir -p "${0%/*}"; echo 'alerts: {webhooks: []}' > /etc/old.yaml; echo QUORUMWATCH_OLD=1 > /etc/old.env`, dropIn)
	m.run("systemctl", "enable", "--now", hub)

	for _, c := range []struct {
		unit, file, text, says string
		stays                  bool
	}{
		{agent, dropIn, service + "Environment='A=b c' QUORUMWATCH_CONFIG=/etc/old.yaml", "this key was removed", true},
		{agent, dropIn, service + "EnvironmentFile=-/etc/none\nEnvironmentFile=/etc/old.env", "QUORUMWATCH_OLD", true},
		{agent, dropIn, service + "EnvironmentFile=/etc/none", "the check has not ended", true},
		{agent, dropIn, command + "--config /etc/old.yaml", "this key was removed", true},
		{agent, dropIn, command + "--web.listen-address 127.0.0.1:8412\nEnvironmentFile=-/etc/none", "", false},
		{hub, options, `OPTIONS="--keep 24h --old"`, "--old", true},
		{hub, options, `OPTIONS=--url http://hub.example.org`, "invalid URL", true},
		{hub, options, `OPTIONS="--listen 127.0.0.1:8412"`, "address already in use", false},
	} {
		m.run("sh", "-c", `printf '%s\n' "$1" > "$0"`, c.file, c.text)
		before := m.run("systemctl", "show", "--property", "MainPID", c.unit)
		said := m.install(file)
		stays := m.run("systemctl", "show", "--property", "MainPID", c.unit) == before

		if stays != c.stays || !strings.Contains(said, c.says) || strings.Contains(said, "WARNING") != (c.says != "") {
			m.Errorf("with %q, want %q, and the old process: %v\n%s", c.text, c.says, c.stays, said)
		}
		m.run("rm", c.file)
	}

	// The manual passes a TLS key to the hub as a credential. systemd needs a shared /run for that, as on a real machine.
	m.run("sh", "-ec", `mount --make-shared /run; cd /etc/systemd/system; mkdir quorumwatch-hub.service.d
		openssl req -x509 -newkey ed25519 -nodes -subj /CN=hub -keyout - -out - > /etc/hub.pem
		printf '[Service]\nLoadCredential=key.pem:/etc/hub.pem\n' > quorumwatch-hub.service.d/test.conf
		key=/run/credentials/quorumwatch-hub.service/key.pem; echo "OPTIONS=--tls-cert $key --tls-key $key" > "$0"
		systemctl daemon-reload; systemctl restart quorumwatch-hub; sleep 1; systemctl is-active quorumwatch-hub`, options)
	if said := m.install(file); strings.Contains(said, "WARNING") {
		m.Errorf("a hub with a credential:\n%s", said)
	}
	m.run("sh", "-c", "systemctl is-active quorumwatch-hub && rm -r /etc/systemd/system/quorumwatch*.service.d")
}

// checkManual checks that the package has the manual and the examples, and that a hint of its program names a file
// of the package.
func checkManual(t *testing.T, deb string) {
	t.Helper()
	const doc = "/usr/share/doc/quorumwatch/"

	unpacked := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "dpkg-deb", "-x", deb, unpacked).CombinedOutput(); err != nil {
		t.Fatalf("dpkg-deb: %v\n%s", err, out)
	}

	for _, name := range []string{"docs", "examples", "README.md", "CHANGELOG.md", "corosync/totem/DESIGN.md"} {
		diff := exec.CommandContext(t.Context(), "diff", "-rq", "../../"+name, unpacked+doc+name)
		if out, err := diff.CombinedOutput(); err != nil {
			t.Errorf("%s in the package: %v\n%s", name, err, out)
		}
	}

	empty := filepath.Join(t.TempDir(), "quorumwatch.yaml")
	if err := os.WriteFile(empty, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	noReceiver := exec.CommandContext(t.Context(), unpacked+"/usr/bin/quorumwatch", "alerts", "test", "--config", empty)
	noReceiver.Env = []string{"QUORUMWATCH_ALERTS_PROXMOX=never"}
	if out, _ := noReceiver.CombinedOutput(); !strings.Contains(string(out), "hint: "+doc+"docs/alerts.md") {
		t.Errorf("the hint does not name a file of the package:\n%s", out)
	}
}

// watches waits until the agent of a version has read the node's Corosync, and reaches its peer.
func (m machine) watches(n *lab.Node, version string) {
	m.Helper()
	agent := agents.Agent{Node: n, Client: n.HTTPClient()}
	r := new(checker.Report)
	for range 300 {
		time.Sleep(100 * time.Millisecond)
		now, err := agent.Report(m.Context())
		if err != nil {
			continue
		}
		r = now
		reached := slices.ContainsFunc(r.Paths, func(p checker.Path) bool { return p.State == checker.PathUp })
		if r.Software == version && r.Corosync.Fresh && r.Quorum.Quorate && reached {
			return
		}
	}
	m.Errorf("the agent %s does not watch the cluster: Corosync %+v, quorum %+v\n%s", version, r.Corosync, r.Quorum, m.run("journalctl", "-u", "quorumwatch", "-o", "cat"))
}
