package whatif

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// planned returns a new cluster as --site and --links describe it, with changes.
func planned(t testing.TB, site string, links int, changes Changes) Cluster {
	t.Helper()
	sites, nodes, err := ReadSites([]string{site})
	if err != nil {
		t.Fatal(err)
	}
	c, err := NewCluster(nodes, sites, links, "")
	if err != nil {
		t.Fatal(err)
	}
	if c, err = c.With(changes); err != nil {
		t.Fatal(err)
	}
	return c
}

// failed returns a Setting with all failures of a cluster.
func failed(t testing.TB, c Cluster) (s Setting) {
	t.Helper()
	if err := s.failAll(&c, nil, true); err != nil {
		t.Fatal(err)
	}
	return s
}

// TestFailures checks outcomes that can be counted by hand. "x + y" are two failures at once.
func TestFailures(t *testing.T) {
	device := Changes{Device: "w"}
	for _, c := range []struct {
		name       string
		links      int
		site       string
		changes    Changes
		failure    string
		impact     Impact
		keep, lose string
	}{
		{"the larger site goes", 1, "a:3,b:2", Changes{}, "site a", Stopped, "", "b1 b2"},
		{"the smaller site goes", 1, "a:3,b:2", Changes{}, "site b", Freeze, "a1 a2 a3", ""},
		{"the path is cut", 1, "a:3,b:2", Changes{}, "path a-b", Partial, "a1 a2 a3", "b1 b2"},
		{"the only link dies", 1, "a:2,b:1", Changes{}, "link 0", Stopped, "", "a1 a2 b1"},
		{"one of two links dies", 2, "a:2,b:1", Changes{}, "link 0", Failover, "a1 a2 b1", ""},
		{"the idle link dies", 2, "a:2,b:1", Changes{}, "link 1", Nothing, "a1 a2 b1", ""},
		{"both die", 2, "a:2,b:1", Changes{}, "link 0 + link 1", Stopped, "", ""},
		{"even split", 2, "a:2,b:2", Changes{}, "path a-b", Stopped, "", "a1 a2 b1 b2"},
		{"even split with a qdevice", 2, "a:2,b:2", device, "path a-b", Partial, "a1 a2", "b1 b2"},
		{"a site goes, with a qdevice", 2, "a:2,b:2", device, "site a", Freeze, "b1 b2", ""},
		{"a site is cut off from the qdevice too", 2, "a:2,b:2", device, "site a cut off", Partial, "b1 b2", "a1 a2"},
		{"path and qdevice", 2, "a:2,b:2", device, "path a-b + qdevice", Stopped, "", ""},
		{"the qdevice alone", 2, "a:2,b:2", device, "qdevice", Nothing, "a1 a2 b1 b2", ""},
		{"the larger site goes, lms", 2, "a:3,b:2", device, "site a", Freeze, "b1 b2", ""},
		{"the qdevice goes with a node, lms", 2, "a:3,b:2", device, "node a1 + qdevice", Stopped, "", ""},
		{"one of three sites is cut off", 2, "a:2,b:2,c:1", Changes{}, "site a cut off", Partial, "b1 b2 c1", "a1 a2"},
		{"two of three don't reach each other", 2, "a:2,b:2,c:1", Changes{}, "path a-b", Unstable, "", ""},
		{"and the third goes", 2, "a:2,b:2,c:1", Changes{}, "path a-b + site c", Stopped, "", ""},
		{"two_node split", 2, "a:1,b:1", Changes{Set: []string{"quorum.two_node=1"}}, "path a-b", SplitBrain, "a1 b1", ""},
		{"two_node, one goes", 2, "a:1,b:1", Changes{Set: []string{"quorum.two_node=1"}}, "node b1", Freeze, "a1", ""},
		{"auto_tie_breaker", 2, "a:2,b:2", Changes{Set: []string{"quorum.auto_tie_breaker=1"}}, "path a-b", Partial, "a1 a2", "b1 b2"},
		{"votes", 2, "a:2,b:1", Changes{Votes: []string{"b1=3"}}, "path a-b", Partial, "b1", "a1 a2"},
	} {
		s := failed(t, planned(t, c.site, c.links, c.changes))
		first, second, two := strings.Cut(c.failure, " + ")
		f := s.Failures[slices.IndexFunc(s.Failures, func(f Failure) bool { return f.Name == first })]
		if two && !slices.Contains(f.Then[c.impact], second) || !two && (f.Impact != c.impact || strings.Join(f.Keep, " ") != c.keep || strings.Join(f.Lose, " ") != c.lose) {
			t.Errorf("%s: %+v, want %v", c.name, f, c.impact)
		}
	}
}

// TestDeviceSite checks that a quorum device inside a site is lost with it.
func TestDeviceSite(t *testing.T) {
	c := planned(t, "a:2,b:2", 2, Changes{Device: "w"})
	c.DeviceSite = "b"
	s := failed(t, c)
	for name, want := range map[string]Impact{"site a": Freeze, "site b": Stopped, "path a-b": Partial} {
		if i := slices.IndexFunc(s.Failures, func(f Failure) bool { return f.Name == name }); s.Failures[i].Impact != want {
			t.Errorf("%+v, want %v", s.Failures[i], want)
		}
	}
}

// TestPartitionsAgainstTwin compares the partitions with those of a simple implementation that looks at every pair of nodes.
func TestPartitionsAgainstTwin(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 7))
	for range 40 {
		var sites []string
		for i := range 1 + rng.IntN(4) {
			sites = append(sites, fmt.Sprintf("%c:%d", 'a'+i, 1+rng.IntN(4)))
		}
		c := planned(t, strings.Join(sites, ","), 1+rng.IntN(3), Changes{})
		l, err := newLayout(&c)
		if err != nil {
			t.Fatal(err)
		}
		all := l.failures()
		for range 200 {
			w, names := l.whole, map[string]bool{}
			for range 1 + rng.IntN(4) {
				f := all[rng.IntN(len(all))]
				f.fail(&w)
				names[f.Name] = true
			}
			got := map[string]bool{}
			for _, p := range l.partitions(&w) {
				got[strings.Join(l.names(p.nodes), " ")] = p.unstable
			}
			if want := slowPartitions(&c, names); !maps.Equal(got, want) {
				t.Fatalf("%v %v: %v, want %v", sites, names, got, want)
			}
		}
	}
}

// slowPartitions returns the sets of nodes that reach each other, directly or through others, and whether some of them do not reach each
// other directly.
func slowPartitions(c *Cluster, failed map[string]bool) map[string]bool {
	hears := func(a, b int) bool {
		x, y := c.Nodes[a], c.Nodes[b]
		far := x.Site != y.Site && (failed["site "+x.Site+" cut off"] || failed["site "+y.Site+" cut off"] || failed["path "+x.Site+"-"+y.Site] || failed["path "+y.Site+"-"+x.Site])
		links := slices.ContainsFunc(c.Links, func(l model.Link) bool {
			name := fmt.Sprintf("link %d", l.Number)
			return !failed[name] && !failed["path "+x.Site+"-"+y.Site+" on "+name] && !failed["path "+y.Site+"-"+x.Site+" on "+name]
		})
		return links && !far && !failed["node "+x.Name+" cut off"] && !failed["node "+y.Name+" cut off"]
	}
	out, seen := map[string]bool{}, map[int]bool{}
	for i := range c.Nodes {
		dead := func(i int) bool { return failed["node "+c.Nodes[i].Name] || failed["site "+c.Nodes[i].Site] }
		if dead(i) || seen[i] {
			continue
		}
		group := []int{i}
		seen[i] = true
		for k := 0; k < len(group); k++ {
			for j := range c.Nodes {
				if !dead(j) && !seen[j] && hears(group[k], j) {
					seen[j] = true
					group = append(group, j)
				}
			}
		}
		slices.Sort(group)
		var names []string
		unstable := false
		for _, x := range group {
			names = append(names, c.Nodes[x].Name)
			for _, y := range group {
				unstable = unstable || x != y && !hears(x, y)
			}
		}
		out[strings.Join(names, " ")] = unstable
	}
	return out
}

// TestTimerArithmetic checks timeouts against those of Corosync, and that 32 nodes exceed the fence budget.
func TestTimerArithmetic(t *testing.T) {
	for _, c := range []struct {
		site              string
		set               []string
		token, membership time.Duration
		weak              bool
	}{
		{"a:3,b:2", nil, 3375 * time.Millisecond, 7425 * time.Millisecond, false},
		{"a:3,b:2", []string{"totem.token_coefficient=650"}, 4950 * time.Millisecond, 10890 * time.Millisecond, false},
		{"a:16,b:16", nil, 6750 * time.Millisecond, 14850 * time.Millisecond, false},
		{"a:16,b:16", []string{"totem.token_coefficient=650"}, 22500 * time.Millisecond, 49500 * time.Millisecond, true},
	} {
		cluster := planned(t, c.site, 2, Changes{Set: c.set})
		network, err := Network{}.of(&cluster)
		if err != nil {
			t.Fatal(err)
		}
		s := Setting{Timers: timersOf(&cluster, network)}
		weak := slices.ContainsFunc(new(judge).weakPoints(&s), func(w WeakPoint) bool { return w.Limit == LimitFence })
		if s.Timers.Token.Duration() != c.token || s.Timers.Membership.Duration() != c.membership || weak != c.weak {
			t.Errorf("%s %v: %+v, weak %v", c.site, c.set, s.Timers, weak)
		}
	}
}

// TestDevice checks that a quorum device is set up as with pvecm, and again when nodes are added or removed.
func TestDevice(t *testing.T) {
	for _, c := range []struct {
		site    string
		changes Changes
		want    string
	}{
		{"a:2,b:2", Changes{}, "ffsplit with 1 vote"},
		{"a:3,b:2", Changes{}, "lms with 4 votes"},
		{"a:2,b:2", Changes{Add: []string{"b3:b"}}, "lms with 4 votes"},
		{"a:3,b:2", Changes{Remove: []string{"a1"}}, "ffsplit with 1 vote"},
		{"a:2,b:2", Changes{Device: "none"}, ""},
	} {
		cluster, err := planned(t, c.site, 1, Changes{Device: "w"}).With(c.changes)
		if err != nil {
			t.Fatal(err)
		}
		if s := failed(t, cluster); s.Layout.Device != c.want {
			t.Errorf("%s %v: %s, want %s", c.site, c.changes, s.Layout.Device, c.want)
		}
	}
}

// TestNotes checks the notes about facts that no failure shows.
func TestNotes(t *testing.T) {
	inB := planned(t, "a:2,b:2", 2, Changes{Device: "w"})
	inB.DeviceSite = "b"
	for want, c := range map[string]Cluster{
		"pvecm sets up a QDevice with lms only when":  planned(t, "a:3,b:2", 2, Changes{Device: "w"}),
		"`votes: 5` must be written by hand":          planned(t, "a:3,b:2", 2, Changes{Votes: []string{"a1=2"}, Device: "w"}),
		"the QDevice is at site b":                    inB,
		"a new membership may take 56.6 s":            planned(t, "a:8,b:8", 2, Changes{Device: "w", Set: []string{"totem.token_coefficient=650"}}),
		"last_man_standing: ":                         planned(t, "a:4", 2, Changes{Set: []string{"quorum.last_man_standing=1"}}),
		"auto_tie_breaker is ignored: an odd sum of ": planned(t, "a:3,b:2", 2, Changes{Set: []string{"quorum.auto_tie_breaker=1"}}),
		"names no quorum provider":                    planned(t, "a:3", 2, Changes{Set: []string{"quorum.provider="}}),
	} {
		if s := failed(t, c); !slices.ContainsFunc(s.Notes, func(n string) bool { return strings.Contains(n, want) }) {
			t.Errorf("no %q in %q", want, s.Notes)
		}
	}
}

// TestProposalsAreJudged checks that an applied proposal removes the weak points that it names, and names those that it adds.
func TestProposalsAreJudged(t *testing.T) {
	for _, c := range []Cluster{
		planned(t, "a:3,b:2", 1, Changes{}), planned(t, "a:2,b:2", 2, Changes{}), planned(t, "a:1,b:1", 1, Changes{Set: []string{"quorum.two_node=1"}}),
		planned(t, "a:3", 2, Changes{Set: []string{"totem.token=400", "totem.token_coefficient=0"}}), planned(t, "a:3", 2, Changes{Set: []string{"quorum.provider="}}),
		planned(t, "a:3", 1, Changes{Set: []string{"totem.interface.*.knet_ping_timeout=6000"}}),
	} {
		r, err := Judge(Input{Cluster: c, Failures: true, Propose: true})
		if err != nil || r.Answer != Change {
			t.Fatalf("%v %v", err, r)
		}
		for _, p := range r.Proposals {
			changes := Changes{}
			for _, flag := range strings.Split(p.Change, "--")[1:] {
				name, value, _ := strings.Cut(strings.TrimSpace(flag), " ")
				switch name {
				case "set":
					changes.Set = append(changes.Set, value)
				case "links":
					changes.Links = 2
				case "qdevice":
					changes.Device = value
				case "add-node":
					changes.Add = append(changes.Add, value)
				}
			}
			after, err := Judge(Input{Cluster: c, Changes: []Changes{changes}, Failures: true})
			if err != nil {
				t.Fatalf("%s: %v", p.Change, err)
			}
			for _, w := range after.Last().Weak {
				if !hasWeak(r.Last().Weak, w.Name) && !slices.Contains(p.Leaves, w.Name) {
					t.Errorf("%s adds the weak point %q, but lists only %q", p.Change, w.Name, p.Leaves)
				}
			}
			for _, cured := range p.Cures {
				if slices.ContainsFunc(after.Last().Weak, func(w WeakPoint) bool { return w.Name == cured }) {
					t.Errorf("%s does not cure %s: %v", p.Change, cured, after.Last().Weak)
				}
			}
		}
	}
}

// TestRefused checks that invalid questions are refused with a hint.
func TestRefused(t *testing.T) {
	with := func(c Changes) func() error {
		return func() error { _, err := planned(t, "a:3,b:2", 2, Changes{}).With(c); return err }
	}
	assume := func(n Network) func() error {
		return func() error {
			_, err := Judge(Input{Cluster: planned(t, "a:3,b:2", 2, Changes{}), Network: n})
			return err
		}
	}
	site := func(texts ...string) func() error {
		return func() error { _, _, err := ReadSites(texts); return err }
	}
	for want, f := range map[string]func() error{
		"9 links": func() error { _, err := NewCluster([]string{"a"}, nil, 9, ""); return err },
		"totem.transport is udpu": func() error {
			c, err := ReadCluster("c", []byte(udpu), nil, "")
			if err != nil {
				t.Fatal(err)
			}
			_, err = Judge(Input{Cluster: c, Failures: true, Network: Network{Loss: []string{"within=1%"}}})
			return err
		},
		"9 sites: at most 8": func() error {
			c := planned(t, "a:1,b:1,c:1,d:1,e:1,f:1,g:1,h:1,i:1", 1, Changes{})
			_, err := Judge(Input{Cluster: c, Failures: true})
			return err
		},
		`no node is named "x"`:                with(Changes{Remove: []string{"x"}}),
		"no nodes are left":                   with(Changes{Remove: []string{"a1", "a2", "a3", "b1", "b2"}}),
		"node a1 already exists":              with(Changes{Add: []string{"a1:a"}}),
		"so the node needs one":               with(Changes{Add: []string{"n"}}),
		"--votes a1=-1":                       with(Changes{Votes: []string{"a1=-1"}}),
		"is not NODE=N":                       with(Changes{Votes: []string{"a1"}}),
		"quorum.device and last_man_standing": with(Changes{Device: "w", Set: []string{"quorum.last_man_standing=1"}}),
		"has no QDevice":                      with(Changes{Device: NoDevice}),
		"need wait_for_all":                   with(Changes{Set: []string{"quorum.auto_tie_breaker=1", "quorum.last_man_standing=1"}}),
		"ffsplit needs one vote":              with(Changes{Votes: []string{"a1=2"}, Device: "w:ffsplit"}),
		`"NaN" is not a ratio`:                assume(Network{Loss: []string{"NaN"}}),
		`"95%" is not a ratio`:                assume(Network{Loss: []string{"a-b=95%"}}),
		"out of range":                        assume(Network{RTT: []string{"3s"}}),
		`"soon" is not a duration`:            assume(Network{RTT: []string{"soon"}}),
		`"3" is not a link`:                   assume(Network{RTT: []string{"/3=1ms"}}),
		`"a-c" is neither a site, a pair`:     assume(Network{RTT: []string{"a-c=1ms"}}),
		"expected node names or a node count": site("a:3,b"),
		"a site has 1 to 64 nodes":            site("a:0"),
		"node names and node counts":          site("a=n1", "b:3"),
		"is in site a and in site b":          site("a=n1", "b=n1"),
	} {
		if err := f(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		} else if _, ok := err.(*corosync.EditError); !ok {
			t.Errorf("%v has no hint", err)
		}
	}
}

// udpu is a cluster without knet, whose nodes have neither names nor nodeids.
const udpu = "totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\nnode {\nring0_addr: one.example\n}\nnode {\nring0_addr: two.example\n}\nnode {\nring0_addr: 192.0.2.3\n}\n}\n" +
	"quorum {\nprovider: corosync_votequorum\n}\n"
