package ceph

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// The answers in testdata are those of Ceph 16.2 in TestRealPools. The first letter of a host is its site.
var (
	poolHosts     = []string{"a1", "a2", "b1", "b2", "c1"}
	poolNames     = []string{"by-host", "by-site", "coded"}
	poolQuestions = []string{"osd dump", "node ls osd", "pg dump pgs_brief"}
)

const oneMonitor = `{"quorum_names": ["m"], "monmap": {"mons": [{"name": "m"}]}}`

func answerFile(state, command string) string {
	return filepath.Join("testdata", state+"."+strings.ReplaceAll(command, " ", "-")+".json")
}

// recorded returns the replies of the real Ceph in a state.
func recorded(t testing.TB, state string) map[string]reply {
	replies := map[string]reply{"quorum_status": prints(oneMonitor)}
	for _, command := range poolQuestions {
		text, err := os.ReadFile(answerFile(state, command))
		if err != nil {
			t.Fatal(err)
		}
		replies[command] = prints(string(text))
	}

	return replies
}

func readFrom(t *testing.T, replies map[string]reply) proxmox.CephData {
	return (&Pools{Runner: fake{t: t, replies: replies}, Conf: "ceph.conf"}).Read(t.Context())
}

// costOf returns what package whatif expects if some of poolHosts stop. The only monitor is on none of them.
func costOf(t *testing.T, data proxmox.CephData, stopping ...string) whatif.Cost {
	t.Helper()

	c, err := whatif.NewCluster(poolHosts, nil, 1, "")
	if err != nil {
		t.Fatal(err)
	}
	c.Ceph = &whatif.Ceph{Monitors: []whatif.Monitor{{Name: "m"}}}
	c.Ceph.PlaceData(data, c.Hosts())

	var action whatif.Action
	for _, host := range stopping {
		action.Stop = append(action.Stop, uint32(slices.Index(poolHosts, host)+1))
	}

	cost, _, err := whatif.Try(c, nil, action)
	if err != nil || !c.Ceph.DataExamined() {
		t.Fatal(c.Ceph.Unexamined(), err)
	}

	return cost
}

func TestRecordedPools(t *testing.T) {
	for _, test := range []struct{ state, stop, blocked string }{
		{"healthy", "", ""},
		{"healthy", "a1", ""},
		{"healthy", "c1", ""},
		{"healthy", "a1 a2", "by-host coded"},
		{"healthy", "b1 b2", "by-host coded"},
		{"healthy", "a1 c1", "by-host by-site coded"},
		{"without-node", "", ""},
		{"without-node", "b1", "by-host by-site coded"},
		{"without-site", "", "by-host coded"},
	} {
		cost := costOf(t, readFrom(t, recorded(t, test.state)), strings.Fields(test.stop)...)
		blocked := slices.DeleteFunc(slices.Clone(poolNames), func(pool string) bool { return !strings.Contains(cost.Text, pool) })

		if strings.Join(blocked, " ") != test.blocked || cost.Harmless() != (test.blocked == "") {
			t.Errorf("%s, then without %q: %s; want that %q block", test.state, test.stop, cost.Text, test.blocked)
		}
	}
}

func TestPoolsUnknown(t *testing.T) {
	healthy := recorded(t, "healthy")
	changed := func(command, from, to string) reply {
		return prints(strings.Replace(string(healthy[command].Stdout), from, to, 1))
	}

	for _, test := range []struct {
		command string
		reply   reply
		want    string
	}{
		{"quorum_status", reply{hangs: true}, "Ceph does not answer"},
		{"quorum_status", prints("{}"), "does not name the monitors"},
		{"osd dump", reply{hangs: true}, "Ceph does not answer"},
		{"pg dump pgs_brief", reply{hangs: true}, "Ceph does not answer"},
		{"osd dump", fails(13, "permission denied"), "'ceph osd dump': permission denied"},
		{"osd dump", prints("{}"), "has no epoch"},
		{"node ls osd", prints("[]"), "'ceph node ls osd': json"},
		{"node ls osd", prints(`{"a1":[0]}`), "lacks an OSD"},
		{"pg dump pgs_brief", prints(`{"pg_ready":false}`), "the state of pool"},
		{"pg dump pgs_brief", changed("pg dump pgs_brief", "active+clean", "unknown"), "the state of pool"},
		{"osd dump", changed("osd dump", `"min_size"`, `"least"`), "the state of pool"},
	} {
		synctest.Test(t, func(t *testing.T) {
			replies := recorded(t, "healthy")
			replies[test.command] = test.reply

			if got := readFrom(t, replies); !strings.Contains(got.Unknown, test.want) || got.Pools != nil {
				t.Errorf("%s: got %+v, want %q", test.command, got, test.want)
			}
		})
	}
}

// TestPoolsAskLittle: two commands are enough while the epoch stays, and a new epoch is noticed.
func TestPoolsAskLittle(t *testing.T) {
	p := &Pools{Runner: fake{t: t, replies: recorded(t, "healthy")}, Conf: "ceph.conf"}
	p.Read(t.Context())
	p.Read(t.Context())

	p.Runner = fake{t: t, replies: map[string]reply{"quorum_status": prints(oneMonitor), "osd dump": recorded(t, "healthy")["osd dump"]}}
	if got := p.Read(t.Context()); len(got.Hosts) != len(poolHosts) {
		t.Errorf("in the same epoch: %+v", got)
	}

	p.Runner = fake{t: t, replies: recorded(t, "without-node")}
	if got := p.Read(t.Context()); slices.Contains(got.Hosts, "c1") || got.Unknown != "" {
		t.Errorf("in a new epoch: %+v", got)
	}
}

// TestFatalSetsAgainstCounting: a loss contains a set if, and only if, a group keeps fewer than min_size copies.
func TestFatalSetsAgainstCounting(t *testing.T) {
	const hosts, osds = 6, 12

	hostOf := map[int]int{}
	for id := range osds {
		hostOf[id] = id % hosts
	}

	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		s := poolSettings{Size: 1 + r.IntN(6)}
		s.MinSize = 1 + r.IntN(s.Size)

		var groups []group
		for range 1 + r.IntN(3) {
			groups = append(groups, group{State: "active", Acting: r.Perm(osds)[:s.Size-r.IntN(2)]})
		}

		pool, err := s.needs(groups, hostOf, nil, maxSets)
		if err != nil {
			t.Fatal(err)
		}

		for lost := range 1 << hosts {
			stays := func(host int) bool { return lost>>host&1 == 0 }
			short := func(g group) bool {
				return len(slices.DeleteFunc(slices.Clone(g.Acting), func(id int) bool { return !stays(hostOf[id]) })) < s.MinSize
			}

			got := slices.ContainsFunc(slices.Concat(pool.Fatal, pool.Degraded), func(set []int) bool { return !slices.ContainsFunc(set, stays) })
			if got != slices.ContainsFunc(groups, short) {
				t.Fatalf("%+v with %+v, without the hosts %06b: blocks is %v", s, groups, lost, got)
			}
		}
	}
}

func FuzzPools(f *testing.F) {
	f.Add(`{"epoch":3,"pools":[{"pool":1,"pool_name":"p","size":2,"min_size":1,"pg_num":1}],"osds":[{"osd":0,"up":1},{"osd":1,"up":1}]}`,
		`{"a":[0],"b":[1]}`, `{"pg_stats":[{"pgid":"1.0","state":"active+clean","acting":[0,1]}]}`)

	f.Fuzz(func(t *testing.T, osdMap, hosts, groups string) {
		var a answers
		if json.Unmarshal([]byte(osdMap), &a.osdMap) != nil || json.Unmarshal([]byte(hosts), &a.hosts) != nil || json.Unmarshal([]byte(groups), &a.groups) != nil {
			return
		}

		data, _ := a.data() // Pools that were finished before an error must be valid, too.
		for _, p := range data.Pools {
			if indexes := slices.Concat(slices.Concat(p.Fatal, p.Degraded)...); len(indexes) > 0 && slices.Max(indexes) >= len(data.Hosts) {
				t.Errorf("%+v names a host beyond %v", p, data.Hosts)
			}
		}
	})
}
