package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// firewallRules are the parts of Proxmox VE's firewalls that concern UDP. The arguments are the rules that are built in
// for input and for output, and the policy for output. The chains in and out get the rules of cluster.fw.
const firewallRules = `table inet pve {
	chain in {}
	chain out {}
	chain input {
		type filter hook input priority filter; policy drop;
		iifname lo accept
		ct state established,related accept
		icmp type { destination-unreachable, time-exceeded } accept
		jump in
		%s
	}
	chain output {
		type filter hook output priority filter; policy %[3]s;
		oifname lo accept
		ct state established,related accept
		jump out
		%[2]s
	}
}`

// TestFirewall runs two agents in network namespaces behind each firewall of Proxmox VE. The agent, mtu and check must
// print the same rules, and everything must work with them.
func TestFirewall(t *testing.T) {
	tier.Nightly(t)
	tier.RealTime(t)
	const (
		iptables = "udp dport 5404-5405 accept"
		nftables = "udp dport 5405-5412 accept"
		nodes    = "10.88.0.1,10.88.0.2"
	)

	for name, test := range map[string]struct {
		in, out, policy string
		corosyncPort    int
		ports           string // of the rules; "": none are needed
	}{
		"pve-firewall":                        {iptables, iptables, "accept", 5405, "5411,5412"},
		"pve-firewall, output dropped":        {iptables, iptables, "drop", 5405, "5411,5412"},
		"proxmox-firewall":                    {nftables, "", "accept", 5405, ""},
		"proxmox-firewall, output dropped":    {nftables, "", "drop", 5405, "5411,5412"},
		"proxmox-firewall, Corosync has 5412": {nftables, "", "accept", 5412, "5411,5420"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pair := newWalledPair(t, fmt.Sprintf(firewallRules, test.in, test.out, test.policy), test.corosyncPort)
			one := pair[0]
			if test.ports == "" {
				one.awaitProbes(t)
				return
			}

			in := "IN ACCEPT -source " + nodes + " -p udp -dport " + test.ports
			out := "OUT ACCEPT -dest " + nodes + " -p udp -dport " + test.ports
			for _, command := range [][]string{{"mtu", "n2"}, {"check", "--own", "--for", "2s"}} {
				text, err := one.quorumwatch(command...).CombinedOutput()
				if err == nil || !strings.Contains(string(text), "\n  "+in+"\n") || !strings.Contains(string(text), "\n  "+out+"\n") {
					t.Fatalf("%s: error %v\n%s", command[0], err, text)
				}
			}

			// Without Corosync the agent cannot know that only its own packets are refused.
			needed := []string{in, out}
			if test.policy == "accept" {
				needed = needed[:1]
				one.await(t, "the agent prints the rule", func(r *checker.Report) bool {
					return slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return strings.Contains(f.Advice, in) })
				})
			}

			for _, node := range pair {
				for _, rule := range needed {
					node.run(t, "nft", asNftables(rule))
				}
			}
			one.awaitProbes(t)

			log, _ := os.ReadFile(filepath.Join(one.dir, "log"))
			if test.policy == "accept" && strings.Count(string(log), in) != 1 {
				t.Errorf("the log does not have the rule once:\n%s", log)
			}
		})
	}
}

// asNftables translates a rule of cluster.fw.
func asNftables(rule string) string {
	m := regexp.MustCompile(`^(IN|OUT) ACCEPT -(s|d)(?:ource|est) (\S+) -p udp -dport (\S+)$`).FindStringSubmatch(rule)
	return fmt.Sprintf("add rule inet pve %s ip %saddr { %s } udp dport { %s } accept", strings.ToLower(m[1]), m[2], m[3], m[4])
}

// walledNode is a node in a network namespace of its own.
type walledNode struct {
	pid string // of a process in the namespace
	dir string
}

// newWalledPair runs the agents of two nodes that have the same rules of nftables.
func newWalledPair(t *testing.T, rules string, corosyncPort int) [2]walledNode {
	t.Helper()
	alertstest.Find(t, "nft")
	if err := exec.Command("unshare", "--net", "true").Run(); err != nil {
		if os.Getenv("CI") == "true" && os.Geteuid() == 0 {
			t.Fatal(err)
		}
		t.Skip("needs root to make network namespaces")
	}

	pair := [2]walledNode{newWalledNode(t, 1, corosyncPort), newWalledNode(t, 2, corosyncPort)}
	pair[0].run(t, "ip", "link", "add", "ring", "type", "veth", "peer", "name", "ring", "netns", pair[1].pid)

	for i, node := range pair {
		node.run(t, "ip", "address", "add", fmt.Sprintf("10.88.0.%d/24", i+1), "dev", "ring")
		node.run(t, "ip", "link", "set", "ring", "up")
		node.run(t, "ip", "link", "set", "lo", "up")
		node.run(t, "nft", rules)
	}

	for _, node := range pair {
		log, err := os.Create(filepath.Join(node.dir, "log"))
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()

		agent := node.quorumwatch("agent")
		agent.Stderr = log
		keepRunning(t, agent)
	}
	return pair
}

func newWalledNode(t *testing.T, id, corosyncPort int) walledNode {
	t.Helper()

	// The process prints a line when it is in the new namespace.
	holder := exec.Command("unshare", "--net", "sh", "-c", "echo; exec sleep 600")
	ready, err := holder.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	keepRunning(t, holder)
	if _, err := ready.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	node := walledNode{pid: strconv.Itoa(holder.Process.Pid), dir: t.TempDir()}

	conf := filepath.Join(node.dir, "corosync.conf")
	writeConf(t, conf, 1)
	text, err := os.ReadFile(conf)
	if err != nil {
		t.Fatal(err)
	}
	link := fmt.Sprintf("secauth: on\n  interface {\n    linknumber: 0\n    mcastport: %d\n  }", corosyncPort)
	settings := "corosync: {config: %[1]q, authkey: %[2]q, tools_dir: %[3]q, node: n%[4]d}\nstate_dir: %[3]q\n"

	for name, content := range map[string]string{
		"corosync.conf":    strings.NewReplacer("127.88.", "10.88.", "secauth: on", link).Replace(string(text)),
		"authkey":          strings.Repeat("k", 128),
		"quorumwatch.yaml": fmt.Sprintf(settings, conf, filepath.Join(node.dir, "authkey"), node.dir, id),
	} {
		if err := os.WriteFile(filepath.Join(node.dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return node
}

// keepRunning runs a process until the test ends.
func keepRunning(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}

func (n walledNode) command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--net", "--target", n.pid}, args...)...)
}

func (n walledNode) run(t *testing.T, args ...string) {
	t.Helper()
	if out, err := n.command(args...).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
}

func (n walledNode) quorumwatch(args ...string) *exec.Cmd {
	cmd := n.command(append([]string{"quorumwatch"}, args...)...)
	cmd.Env = append(os.Environ(), "QUORUMWATCH_CONFIG="+filepath.Join(n.dir, "quorumwatch.yaml"))
	return cmd
}

// await polls until the agent's report fulfils a condition, for up to a minute because the machine may be busy.
func (n walledNode) await(t *testing.T, what string, ok func(*checker.Report) bool) {
	t.Helper()

	var last checker.Report
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		last = checker.Report{}
		out, _ := n.quorumwatch("status", "--json").Output() // the exit status is that of the cluster
		if json.Unmarshal(out, &last) == nil && ok(&last) {
			return
		}
	}
	log, _ := os.ReadFile(filepath.Join(n.dir, "log"))
	t.Fatalf("not within the time limit: %s\nfindings: %+v\npaths: %+v\n%s", what, last.Findings, last.Paths, log)
}

// awaitProbes checks that all flows of the agent pass, and that mtu and check get answers.
func (n walledNode) awaitProbes(t *testing.T) {
	t.Helper()
	n.await(t, "all flows pass", func(r *checker.Report) bool {
		p := path(r)
		return p.State == checker.PathUp && p.Flows.Of == 8 && p.Flows.Faulty == 0 && !finding(r, checker.CodeFirewall)
	})

	if out, err := n.quorumwatch("mtu", "n2").CombinedOutput(); err != nil || !strings.Contains(string(out), "1500") {
		t.Errorf("mtu: %v\n%s", err, out)
	}
	out, _ := n.quorumwatch("check", "--own", "--for", "2s", "--all").CombinedOutput()
	if text := string(out); !strings.Contains(text, "n2 link 0") || strings.Contains(text, "no peer answered") || strings.Contains(text, "IN ACCEPT") {
		t.Errorf("check:\n%s", out)
	}
}
