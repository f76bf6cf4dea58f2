//go:build linux

package agents_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// shell runs a command line on a node, with the program in its PATH.
func shell(t *testing.T, n *lab.Node, program, line string) ([]byte, error) {
	return n.Run(t.Context(), "sh", "-c", fmt.Sprintf("PATH=%s:$PATH; %s", filepath.Dir(program), line))
}

// installConf replaces the corosync.conf of a node.
func installConf(t *testing.T, n *lab.Node, text []byte) {
	if err := os.WriteFile(filepath.Join(n.Dir(), "etc/corosync.conf"), text, 0o644); err != nil {
		t.Fatal(err)
	}
}

// startReflect starts reflect on a node, and returns the command that it prints for the other end.
func startReflect(t *testing.T, n *lab.Node, program string) string {
	if _, err := n.Start(lab.Command{Args: []string{program, "reflect", "--listen", n.Addr(0).String(), "--listen", n.Addr(1).String()}}); err != nil {
		t.Fatal(err)
	}

	for range 200 {
		out, _ := os.ReadFile(filepath.Join(n.Dir(), "quorumwatch.log"))
		if m := regexp.MustCompile(`(?m)^  (quorumwatch check .*)\n`).FindSubmatch(out); m != nil {
			return string(m[1])
		}
		time.Sleep(50 * time.Millisecond)
	}

	t.Fatal("reflect printed no command on", n.Name())
	return ""
}

// TestSiteVerdicts runs the command that reflect prints, from a cluster of two nodes to four sites at the same time.
// Nothing fences these nodes, so two minutes are enough for GO.
func TestSiteVerdicts(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)
	program := confinedProgram(t)

	l, err := lab.New(t.Context(), lab.Spec{
		Sites: []lab.Site{{Name: "a", Nodes: 1}, {Name: "good", Nodes: 1}, {Name: "slow", Nodes: 1}, {Name: "lossy", Nodes: 1}, {Name: "narrow", Nodes: 1}},
		Links: 2, Shared: true, Device: &lab.Qdevice{Votes: 1, Site: "q"},
		Rules: []impair.Rule{
			{Name: "far", To: []string{"q"}, Both: true, Delay: 10 * time.Millisecond},
			{Name: "near", To: []string{"good", "lossy", "narrow"}, Both: true, Delay: time.Millisecond},
			{Name: "slow", To: []string{"slow"}, Both: true, Delay: 20 * time.Millisecond},
			{Name: "lossy", To: []string{"lossy"}, Both: true, Links: []int{1}, Loss: 0.01},
			{Name: "narrow", To: []string{"narrow"}, Both: true, Links: []int{0}, MTU: 1400},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := l.StartDevice(t.Context()); err != nil { // Its clients exit without Corosync, and only the server is needed.
		t.Fatal(err)
	}

	a1 := l.Node("a1")
	installConf(t, a1, conftext.Conf{
		Totem: "cluster_name: c;config_version: 1;secauth: on;token_coefficient: 125", Nodes: []string{"a1", "a2"}, Links: 2, Interfaces: true,
		Address: func(link, id int) string { return fmt.Sprintf("10.%d.1.%d", 50+link, id) },
	}.Bytes())

	commands := map[string]string{}
	for _, n := range l.Nodes()[1:] {
		commands[n.Site()] = startReflect(t, n, program) + " --add-node b1:south --add-node b2:south --json"
	}

	const device = " --qdevice 10.50.250.1"
	var all sync.WaitGroup
	for _, c := range []struct{ name, command, fails, says string }{
		{"a good link", commands["good"] + device, "", "all 11 criteria are met"},
		{"40 ms", commands["slow"] + device, whatif.CriterionLatency, `link 0 to slow1: 4[0-4] ms`},
		{"1 % loss", commands["lossy"] + device, whatif.CriterionLoss, `link 1 to lossy1: [12]\.\d %`},
		{"a smaller MTU", commands["narrow"] + device, whatif.CriterionMTU, "link 0 to narrow1: 1400 bytes pass, and 1500 are needed"},
		{"no QDevice", commands["good"], whatif.CriterionVotes, "add a QDevice at a separate site"},
	} {
		all.Go(func() {
			out, err := shell(t, a1, program, c.command)
			var r whatif.Report
			if json.Unmarshal(out, &r) != nil || r.Site == nil {
				t.Errorf("%s: %v: %s", c.name, err, out)
				return
			}

			var unmet []string
			for _, criterion := range r.Site.Criteria {
				t.Logf("%s: [%s] %s: %s", c.name, criterion.Status, criterion.Name, strings.Join(criterion.Measured, "; "))
				if criterion.Status != whatif.Pass {
					unmet = append(unmet, criterion.Name)
				}
			}

			want := whatif.NoGo
			if c.fails == "" {
				want = whatif.Go
			}
			if r.Site.Verdict != want || (err == nil) != (want == whatif.Go) || strings.Join(unmet, ", ") != c.fails || !strings.HasSuffix(r.Text, c.fails) {
				t.Errorf("%s: %s (%v): %s; not met: %q", c.name, r.Site.Verdict, err, r.Text, unmet)
			}
			if !regexp.MustCompile(c.says).Match(out) {
				t.Errorf("%s: the answer lacks %q", c.name, c.says)
			}
		})
	}
	all.Wait()
}

// linkLab is a running cluster of three nodes with one link. Its nodes have the interfaces for a second one.
type linkLab struct {
	*lab.Lab
	t       *testing.T
	program string
}

// on runs a command line on a node, and returns its output. The exit status is ignored.
func (l *linkLab) on(n *lab.Node, line string) []byte {
	out, _ := shell(l.t, n, l.program, "{ "+line+"\n} 2>&1")
	return out
}

// follow carries out steps on the nodes that their texts name, and reports whether a command has printed STOP.
func (l *linkLab) follow(steps []manual.Step) (stopped bool) {
	for _, step := range steps {
		for i, command := range step.Commands {
			nodes := l.Nodes()[:1]
			switch {
			case strings.HasPrefix(step.Text, "on each node, run its own"):
				nodes = l.Nodes()[i : i+1]
			case strings.HasPrefix(step.Text, "on every node"):
				nodes = l.Nodes()
			}

			for _, n := range nodes {
				stopped = bytes.Contains(l.on(n, command), []byte("STOP")) || stopped
			}
		}
	}

	return stopped
}

// connected counts the paths of link 1 that Corosync shows as connected, and returns -1 if no node has that link.
func (l *linkLab) connected() (paths int) {
	configured := false
	for _, n := range l.Nodes() {
		_, link, found := strings.Cut(string(l.on(n, "corosync-cfgtool -s")), "LINK ID 1")
		configured = configured || found
		paths += len(regexp.MustCompile(`\sconnected`).FindAllString(link, -1))
	}
	if !configured {
		return -1
	}

	return paths
}

// rings returns the ring of each node. Each new membership changes it.
func (l *linkLab) rings() (ids []string) {
	for _, n := range l.Nodes() {
		ids = append(ids, string(regexp.MustCompile(`Ring ID:.*\nQuorate: +Yes`).Find(l.on(n, "corosync-quorumtool -s"))))
	}

	return ids
}

// TestAddLinkOnRealDaemons follows the steps of plan --add-link and its rollback, also past a check that says STOP. Doing
// nothing would keep the membership, so no mistake may change it.
func TestAddLinkOnRealDaemons(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.Needs(t, "/usr/bin/ping")
	tier.RealTime(t)
	program := confinedProgram(t)

	created, err := lab.New(t.Context(), lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: 3}}, Links: 2, Shared: true, Totem: []lab.Option{{Key: "ip_version"}}})
	if err != nil {
		t.Fatal(err)
	}
	defer created.Close()

	l := &linkLab{created, t, program}
	first := l.Nodes()[0]
	oneLink := l.on(first, "quorumwatch plan /etc/corosync/corosync.conf --set 'nodelist.node.*.ring1_addr=' --set totem.interface.1= --print-conf")
	for _, n := range l.Nodes() {
		installConf(t, n, oneLink)
	}
	if err := errors.Join(l.Start(t.Context()), l.WaitFormed(t.Context())); err != nil {
		t.Fatal(err)
	}

	rings := l.rings()
	if slices.Contains(rings, "") {
		t.Fatalf("no quorum: %q", rings)
	}

	for _, c := range []struct {
		name, third string
		fault       impair.Rule
		stops       bool
		connected   int
	}{
		{"a wrong address", "10.51.1.9", impair.Rule{}, true, 2},
		{"a blocked port", "10.51.1.3", impair.Rule{Ports: []uint16{5406}, Blackout: true}, false, 0},
		{"a smaller MTU", "10.51.1.3", impair.Rule{MTU: 1400}, true, 6},
		{"no fault", "10.51.1.3", impair.Rule{}, false, 6},
	} {
		c.fault.Name, c.fault.Inside, c.fault.Links = c.name, true, []int{1}
		if err := l.Hub().Set(c.fault); err != nil {
			t.Fatal(err)
		}

		var r whatif.Report
		out := l.on(first, "quorumwatch plan --json --add-link a1=10.51.1.1,a2=10.51.1.2,a3="+c.third)
		if err := json.Unmarshal(out, &r); err != nil || r.Procedure == nil {
			t.Fatalf("%s: %v: %s", c.name, err, out)
		}

		if stopped := l.follow(r.Procedure.Steps); stopped != c.stops {
			t.Errorf("%s: STOP was printed: %v", c.name, stopped)
		}
		for begin := time.Now(); l.connected() != c.connected && time.Since(begin) < 10*time.Second; {
			time.Sleep(500 * time.Millisecond)
		}
		if got := l.connected(); got != c.connected {
			t.Errorf("%s: %d paths of link 1 are connected, want %d", c.name, got, c.connected)
		}

		if l.follow(r.Procedure.Request.WayBack) || l.connected() >= 0 {
			t.Errorf("%s: the rollback has not removed the link: %s", c.name, l.on(first, "corosync-cfgtool -s"))
		}
		if now := l.rings(); !slices.Equal(now, rings) {
			t.Fatalf("%s: the membership has changed from %q to %q", c.name, rings, now)
		}
	}
}
