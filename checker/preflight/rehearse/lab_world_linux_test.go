package rehearse_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// line is the bottleneck between the sites.
type line struct {
	mbits int64
	queue time.Duration

	// own gives migrations a network of their own with this bottleneck. Otherwise they share Corosync's only link.
	own bool
}

func (l line) String() string { return fmt.Sprintf("%d Mbit, %v", l.mbits, l.queue) }

// rule returns what happens to Corosync's link between the sites.
func (l line) rule() impair.Rule {
	rule := impair.Rule{Name: "line", From: []string{"a"}, To: []string{"b"}, Both: true, Delay: 2 * time.Millisecond}
	if !l.own {
		rule.Rate = l.mbits * 1e6
		rule.Queue = l.queue
	}

	return rule
}

func (l line) rate() migrate.Rate { return migrate.RateOf(l.mbits*1e6/8, time.Second) }

// world is a cluster of a1, a2 and b1 with real Corosync, sshd and agents. The files of Proxmox VE are made up.
type world struct {
	t       *testing.T
	lab     *lab.Lab
	agents  []*agents.Agent
	program string
	target  string // the address of b1 for migrations
	since   time.Time
}

// buildProgram returns quorumwatch: that of REHEARSE_PROGRAM, or a new one.
func buildProgram(t *testing.T) string {
	lab.Require(t)
	tier.RealTime(t)
	if _, err := os.Stat(sshd); err != nil && os.Getenv("CI") != "true" {
		t.Skipf("needs sshd (Debian: apt-get install openssh-server): %v", err)
	}

	if program := os.Getenv("REHEARSE_PROGRAM"); program != "" {
		return program
	}

	file := filepath.Join(t.TempDir(), "quorumwatch")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", file, "../../../cmd/quorumwatch").CombinedOutput()
	if err != nil {
		t.Fatalf("go build: %v: %s", err, out)
	}

	return file
}

const sshd = "/usr/sbin/sshd"

func newWorld(t *testing.T, program string, bottleneck line) *world {
	l, err := lab.New(t.Context(), lab.Spec{
		Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 1}}, Rules: []impair.Rule{bottleneck.rule()}, Load: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })

	w := &world{t: t, lab: l, program: program, target: l.Node("b1").Addr(0).String()}

	datacenter := ""
	if bottleneck.own {
		w.addNetwork(bottleneck)
		w.sh("a1", withoutTasks)
		datacenter = "migration: secure,network=10.70.0.0/24"
	}
	w.startSSH(datacenter)

	w.must(l.Start(t.Context()))
	w.must(l.WaitFormed(t.Context()))

	w.agents, err = agents.Start(l, program)
	w.must(err)
	w.waitSafe()

	w.since = time.Now()
	l.MarkQuality()

	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// sh runs a script in a node.
func (w *world) sh(node, script string, args ...string) string {
	w.t.Helper()

	out, err := w.lab.Node(node).Run(w.t.Context(), append([]string{"sh", "-ec", script, "sh"}, args...)...)
	w.must(err)

	return string(out)
}

// addNetwork connects a1 and b1 by a cable that Corosync does not use.
func (w *world) addNetwork(bottleneck line) {
	pid := func(node string) string { return strconv.Itoa(w.lab.Node(node).HolderPID()) }

	cable := exec.Command("nsenter", "-n", "-t", pid("a1"), "ip", "link", "add", "name", "mig", "type", "veth", "peer", "name", "mig", "netns", pid("b1"))
	if out, err := cable.CombinedOutput(); err != nil {
		w.t.Fatalf("%v: %s", err, out)
	}

	for i, node := range []string{"a1", "b1"} {
		w.sh(node, fmt.Sprintf(`ip address add 10.70.0.%d/24 dev mig; ip link set mig up
			tc qdisc add dev mig root tbf rate %dmbit burst 16k latency %dms`, i+1, bottleneck.mbits, bottleneck.queue.Milliseconds()))
	}

	w.target = "10.70.0.2"
}

// setUpNode gives a node an /etc and a home of its own, with the files of Proxmox VE that migrations depend on. Reno
// fills queues as Proxmox VE's CUBIC does, and every kernel allows it in a namespace; BBR would keep them short.
const setUpNode = `keys=$1 members=$2 datacenter=$3
	mkdir -p /run/etc/corosync /run/etc/pve /run/home/.ssh /run/sshd /var/lib/pve-cluster
	cp -a /etc/hosts /etc/ld.so.cache /etc/alternatives /run/etc
	mount --bind /etc/corosync /run/etc/corosync
	mount --rbind /run/etc /etc

	printf 'root:*:0:0::/run/home:/bin/sh\nsshd:*:100:65534::/run/sshd:/bin/false\n' >/etc/passwd
	printf '%s: files\n' passwd shadow group hosts >/etc/nsswitch.conf
	printf 'root:x:0:\n' >/etc/group
	cp "$keys/user" /run/home/.ssh/id_ed25519
	cp "$keys/user.pub" /run/home/.ssh/authorized_keys
	printf 'HostKey %s\nPasswordAuthentication no\nKbdInteractiveAuthentication no\n' "$keys/$(hostname)" >/etc/sshd_config

	for node in a1 a2 b1; do
		mkdir -p /etc/pve/nodes/$node
		echo "$node $(cat "$keys/$node.pub")" >/etc/pve/nodes/$node/ssh_known_hosts
	done
	echo "$members" >/etc/pve/.members
	echo "$datacenter" >/etc/pve/datacenter.cfg

	echo reno >/proc/sys/net/ipv4/tcp_congestion_control`

// withoutTasks gives a node the mark of Proxmox VE, and an empty list of running tasks. A yes needs that list.
const withoutTasks = `mkdir -p /run/perl5/PVE /run/log/corosync /run/log/pve/tasks
	touch /run/perl5/PVE/pvecfg.pm /run/log/pve/tasks/active
	mount --bind /run/perl5 /usr/share/perl5
	mount --bind /var/log/corosync /run/log/corosync
	mount --rbind /run/log /var/log`

// startSSH starts an sshd in each node, with keys that exist only for this test.
func (w *world) startSSH(datacenter string) {
	// Without an overlay, the mark of a Proxmox VE node would land on the machine itself.
	w.sh("a1", `grep -q ' /var/lib overlay ' /proc/mounts`)

	keys := w.t.TempDir()
	w.sh("a1", `for name in user a1 a2 b1; do ssh-keygen -q -t ed25519 -N '' -f "$1/$name"; done`, keys)

	// Each login is a session of its own, which a nice value does not follow.
	server := []string{sshd, "-D", "-e", "-f", "/etc/sshd_config"}
	if lab.CheckRealtime() == nil {
		server = append([]string{"chrt", "--rr", "1"}, server...)
	}

	var list []string
	for _, n := range w.lab.Nodes() {
		list = append(list, fmt.Sprintf(`%q: {"id": %d, "online": 1, "ip": "%s"}`, n.Name(), n.ID(), n.Addr(0)))
	}

	for _, n := range w.lab.Nodes() {
		members := fmt.Sprintf(`{"nodename": %q, "version": 1, "cluster": {"name": "lab", "version": 1, "nodes": 3, "quorate": 1}, "nodelist": {%s}}`,
			n.Name(), strings.Join(list, ", "))
		w.sh(n.Name(), setUpNode, keys, members, datacenter)

		_, err := n.Start(lab.Command{Args: server, Nice: loadNice})
		w.must(err)
	}
}

// loadNice keeps other work on the machine from slowing the load.
const loadNice = -15

// waitSafe waits until each agent calls the cluster Safe, and has seen no loss and no low margin for ten seconds.
func (w *world) waitSafe() {
	w.t.Helper()

	var last *checker.Report
	calm := func(a *agents.Agent) bool {
		r, err := a.Report(w.t.Context())
		if err != nil {
			return false
		}
		last = r

		for _, p := range migrate.Paths(r) {
			if p.State != checker.PathUp || p.LossRatio > 0 {
				return false
			}
		}

		return r.Standing != nil && r.Standing.State == checker.Safe && r.Margin.Known && r.Margin.Now > 0.7 && len(r.Mesh) > 0
	}

	for end := time.Now().Add(4 * time.Minute); !calm(w.agents[0]) || !calm(w.agents[1]); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(end) {
			state, _ := json.Marshal(last)
			w.t.Fatalf("the cluster is not calm: %s", state)
		}
	}
}

// start starts quorumwatch preflight migrate on a node.
func (w *world) start(node string, stdout, stderr io.Writer, args ...string) *lab.Process {
	p, err := w.lab.Node(node).Start(lab.Command{
		Args: append([]string{w.program, "preflight", "migrate"}, args...), Stdout: stdout, Stderr: stderr, Nice: loadNice,
	})
	w.must(err)

	return p
}

// ask runs quorumwatch preflight migrate on a node, and returns its answer.
func (w *world) ask(node string, args ...string) *migrate.Answer {
	w.t.Helper()

	var stdout, stderr bytes.Buffer
	status, _ := lab.ExitStatus(w.start(node, &stdout, &stderr, append(args, "--json")...).Wait(w.t.Context()))

	a := &migrate.Answer{}
	if err := json.Unmarshal(stdout.Bytes(), a); err != nil || status != int(a.Verdict) {
		w.t.Fatalf("exit status %d, %v: %s%s", status, err, &stdout, &stderr)
	}

	var text strings.Builder
	w.must(a.Write(&text))
	w.t.Logf("on %s: %s\n%s", node, strings.Join(args, " "), &text)

	return a
}

// tokenLosses counts the token losses in the daemons' logs since the last call.
func (w *world) tokenLosses() (n int) {
	for _, l := range w.lab.Lines(w.since) {
		if l.Event == logs.TokenLost {
			w.t.Log(l)
			n++
		}
	}
	w.since = time.Now()

	return n
}

// migrateFor sends from a1 to b1 as QEMU would with a limit, or without one for 0. It shares no code with a rehearsal,
// and waits for no confirmation. It returns the rate at which ssh took the bytes.
func (w *world) migrateFor(length time.Duration, limit migrate.Rate) migrate.Rate {
	ctx, cancel := context.WithTimeout(w.t.Context(), length)
	defer cancel()

	input, memory := io.Pipe()
	context.AfterFunc(ctx, func() { _ = memory.Close() })

	ssh, err := w.lab.Node("a1").Start(lab.Command{
		Args: []string{"ssh", "-o", "BatchMode=yes", "-o", "HostKeyAlias=b1", "-o", "UserKnownHostsFile=/etc/pve/nodes/b1/ssh_known_hosts",
			"root@" + w.target, "cat >/dev/null"},
		Stdin: input, Nice: loadNice,
	})
	if err != nil {
		w.t.Error(err)
		return 0
	}
	defer func() { _ = ssh.Stop(time.Second) }()

	period := time.NewTicker(100 * time.Millisecond)
	defer period.Stop()

	burst := make([]byte, limit.Bytes(100*time.Millisecond))
	if limit == 0 {
		burst = make([]byte, 4<<20)
	}

	var sent int64
	for ; ctx.Err() == nil; <-period.C {
		n, _ := memory.Write(burst) // It fails when the time is over.
		sent += int64(n)
	}

	return migrate.RateOf(sent, length)
}

// bytesAtTarget returns how many bytes b1 has received on Corosync's link.
func (w *world) bytesAtTarget() int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(w.sh("b1", "cat /sys/class/net/link0/statistics/rx_bytes")), 10, 64)
	w.must(err)

	return n
}
