package whatif

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// votes returns a corosync.conf of nodes n1, n2, ... with these votes and more lines for quorum{}.
func votes(quorum string, of ...int) []byte {
	text := NewConf()
	for i, v := range of {
		name := fmt.Sprint("n", i+1)
		text = corosync.AddNode(text, corosync.Node{ID: uint32(i + 1), Name: name, Votes: v, Addrs: map[int]string{0: fmt.Sprint("192.0.2.", i+1), 1: fmt.Sprint("198.51.100.", i+1)}})
	}
	return []byte(strings.Replace(string(text), "provider:", quorum+"provider:", 1))
}

// TestAdvice checks the proposals for votes and options, the smallest first. The effect of the options was measured with Corosync 3.1.7
// (corosync/votequorum, TestVotequorum/blackout).
func TestAdvice(t *testing.T) {
	for _, tt := range []struct {
		name string
		text []byte
		edit func(*Cluster)
		weak string // names
		want string // the first proposal
	}{
		{"a healthy cluster", votes("", 1, 1, 1), nil, "", ""},
		{"expected_votes defeats wait_for_all", votes("two_node: 1\n  expected_votes: 1\n  ", 1, 1), nil, "quorum.expected_votes, any node cut off, start without network", "--set quorum.expected_votes="},
		{"two_node beside weights", votes("two_node: 1\n  wait_for_all: 0\n  ", 2, 1), nil, "any node cut off, start without network", "--set quorum.two_node="},
		{"two_node as it is meant", votes("two_node: 1\n  ", 1, 1), nil, "any node cut off", "--qdevice HOST --set quorum.two_node="},
		{"a misspelled key", votes("wait_for_al: 1\n  ", 1, 1, 1), nil, "quorum.wait_for_al", "--set quorum.wait_for_al= --set quorum.wait_for_all=1"},
		{"a node that is gone", votes("", 1, 1, 1, 1), func(c *Cluster) { c.Down = []string{"198.51.100.4"} }, "any node", "--remove-node n4"},
		{"no quorum today", votes("", 1, 1, 1, 1), func(c *Cluster) { c.Down = []string{"3", "n4"} }, "present quorum", "--remove-node n3"},
		{"links that share a switch", votes("", 1, 1, 1), func(c *Cluster) { c.Shared = []Shared{{Name: "switch1", Links: []int{0, 1}}} }, "switch1", "--links 3"},
		{"SBD does not wait for the device", votes("device {\n    model: net\n    votes: 1\n    net {\n      host: 192.0.2.9\n      algorithm: ffsplit\n    }\n  }\n  ", 1, 1),
			func(c *Cluster) { c.Watchdog = 5 * time.Second }, "SBD", "--set quorum.device.sync_timeout=5000"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, err := ReadCluster("c", tt.text, nil, "")
			if err != nil {
				t.Fatal(err)
			}
			if tt.edit != nil {
				tt.edit(&c)
			}
			r, err := Judge(Input{Cluster: c, Failures: true, Propose: true})
			if err != nil {
				t.Fatal(err)
			}
			var names []string
			for _, w := range r.Last().Weak {
				names = append(names, w.Name)
			}
			first := ""
			if len(r.Proposals) > 0 {
				first = r.Proposals[0].Change
			}
			if got := strings.Join(names, ", "); got != tt.weak || first != tt.want {
				t.Errorf("%q, %q; want %q, %q", got, first, tt.weak, tt.want)
			}
		})
	}
}

// TestVotesWithoutKnet checks that failures of a cluster with another transport are judged by votes, too.
func TestVotesWithoutKnet(t *testing.T) {
	c, err := ReadCluster("c", []byte(udpu), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Judge(Input{Cluster: c, Failures: true, Propose: true})
	if err != nil || r.Last().Layout.Needed != 2 || r.Last().Layout.SpareNodes != 1 {
		t.Errorf("%v %+v", err, r)
	}
}

// TestAbsent checks that corosync-quorumtool shows which nodes are down, or at least how many.
func TestAbsent(t *testing.T) {
	c, err := ReadCluster("c", votes("", 1, 1, 1, 1), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string][]string{
		"Nodes: 2\nExpected votes: 4\nTotal votes: 2\nQuorum: 3 Activity blocked\n":                                                                {"n3", "n4"},
		"Nodes: 2\nQuorum: 3 Activity blocked\n\nMembership information\n    Nodeid      Votes Name\n0x00000001  1 n1\n0x00000004  1 n4 (local)\n": {"n2", "n3"},
	} {
		s, err := corosync.ParseQuorumTool([]byte(text))
		if got := c.Absent(s); err != nil || s.Quorum.Quorate || !slices.Equal(got, want) {
			t.Errorf("%v, want %v: %v", got, want, err)
		}
	}
}

// TestLint checks the result for a file, and the edit that cures it.
func TestLint(t *testing.T) {
	good := string(votes("", 1, 1, 1))
	for _, tt := range []struct {
		name, text string
		answer     Answer
		first      string // finding
		cure       string
	}{
		{"good", good, Good, "", ""},
		{"a provider that does not exist", strings.Replace(good, "corosync_v", "corosync.v", 1), Bad, "quorum.provider", "--set quorum.provider=corosync_votequorum"},
		{"no provider", strings.Replace(good, "  provider: corosync_votequorum\n", "", 1), Change, "quorum.provider", "--set quorum.provider=corosync_votequorum"},
		{"a value out of range", strings.Replace(good, "  version", "  token: 20\n  version", 1), Bad, "totem.token", "--set totem.token="},
		{"a syntax error", "totem {", Bad, "totem", ""},
		{"pinned timers", strings.Replace(good, "  version", "  token: 60000\n  interface {\n    linknumber: 0\n    knet_ping_timeout: 30000\n  }\n  version", 1), Change, "totem.token",
			"--set totem.interface.0.knet_ping_timeout= --set totem.token="},
		{"a ping interval above the timeout", strings.Replace(good, "  version", "  interface {\n    linknumber: 0\n    knet_ping_interval: 3000\n  }\n  version", 1), Change,
			"totem.interface.0.knet_ping_interval", "--set totem.interface.0.knet_ping_interval="},
		{"an option that excludes another", string(votes("two_node: 1\n  auto_tie_breaker: 1\n  ", 1, 1)), Change, "quorum.two_node", "--set quorum.two_node="},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := Lint("c", []byte(tt.text), lint.Input{})
			first, cure := "", ""
			if len(f.Findings) > 0 && f.Findings[0].Serious() {
				first = f.Findings[0].Subject
			}
			if f.Cure != nil {
				cure = f.Cure.Change
				if again := Lint("c", f.Cure.After, lint.Input{}); again.Answer != Good {
					t.Errorf("after the cure: %+v", again)
				}
			}
			if f.Answer != tt.answer || first != tt.first || cure != tt.cure {
				t.Errorf("%v %q %q\n%+v", f.Answer, first, cure, f.Findings)
			}
		})
	}
}

// TestCompare compares the files of two nodes.
func TestCompare(t *testing.T) {
	a := votes("", 1, 1, 1)
	b := []byte(strings.Replace(string(a), "token_coefficient: 125", "token: 5000", 1))
	l := Compare([]LintedFile{Lint("a", a, lint.Input{}), Lint("b", b, lint.Input{})})
	want := []Difference{{"totem.token", []string{"", "5000"}}, {"totem.token_coefficient", []string{"125", ""}}}
	if !reflect.DeepEqual(l.Differences, want) || l.Answer != Change {
		t.Errorf("%+v", l)
	}
}

// TestLintAgrees: plan does not answer Good for a file that lint rejects.
func TestLintAgrees(t *testing.T) {
	for _, tt := range []struct {
		nodes  int
		change Changes
	}{
		{3, Changes{Set: []string{"totem.link_mode=rr"}}},
		{3, Changes{Set: []string{"totem.token=1500"}}},
		{3, Changes{Set: []string{"totem.token=15000"}}},
		{3, Changes{Set: []string{"totem.interface.*.knet_ping_timeout=1900"}}},
		{3, Changes{Set: []string{"totem.interface.1.knet_ping_timeout=9000"}}},
		{3, Changes{Set: []string{"nodelist.node.*.ring0_addr="}, Links: 3}},
		{3, Changes{Device: "192.0.2.9"}},
		{4, Changes{Device: "n1"}},
		{4, Changes{Device: "192.0.2.9", Set: []string{"totem.token=10000"}}},
		{2, Changes{}},
		{2, Changes{Set: []string{"quorum.two_node=1", "quorum.wait_for_all=0"}}},
	} {
		t.Run(fmt.Sprint(tt.nodes, " nodes ", tt.change), func(t *testing.T) {
			c, err := NewCluster([]string{"n1", "n2", "n3", "n4"}[:tt.nodes], nil, 2, "")
			if err != nil {
				t.Fatal(err)
			}
			if c, err = c.With(tt.change); err != nil {
				t.Fatal(err)
			}
			r, err := Judge(Input{Cluster: c, Failures: true, Propose: true})
			if err != nil {
				t.Fatal(err)
			}
			if linted := Lint("corosync.conf", c.Text, lint.Input{Proxmox: true}); linted.Answer != Change || r.Answer != Change {
				t.Errorf("lint: %v, %s; plan: %v, %s", linted.Answer, linted.Text, r.Answer, r.Text)
			}
		})
	}
}
