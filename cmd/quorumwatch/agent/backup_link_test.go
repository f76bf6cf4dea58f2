package agent_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// patientPings are timers with which knet keeps a lossy link up.
var patientPings = scenario.Tuning{
	TotemKeys: "  token_retransmit: 100\n  miss_count_const: 2\n",
	LinkKeys:  "    knet_ping_interval: 200\n    knet_ping_timeout: 2150\n",
}

// stallingWorld is a cluster with two links and an armed HA. The simulated ring has no large packets and pmxcfs no database, so
// the test says on which nodes the writes to /etc/pve stall.
type stallingWorld struct {
	*world
	stalled []uint32
}

func inStallingWorld(t *testing.T, tuning scenario.Tuning, sites []int, body func(*stallingWorld)) {
	tier.NoRace(t)

	c := scenario.HAScenario{Cluster: scenario.Cluster{Sites: sites, Links: 2, Tuning: tuning}, Manager: 1}
	for _, n := range c.Cluster.Nodes() {
		c.Armed = append(c.Armed, n.ID)
	}

	inHAWorld(t, c, interval, func(w *world, _ *pvesim.Cluster) {
		defer func() {
			for _, m := range w.Messages() {
				t.Logf("%s from %d: %s", m.At.Format(time.TimeOnly), m.From, m.Text)
			}
		}()

		world := &stallingWorld{world: w}
		world.pass(15 * time.Second)
		body(world)
	})
}

func (w *stallingWorld) pass(lasts time.Duration) {
	ring := func(node uint32) pvesim.Ring { return w.Daemon(node).Ring(slices.Contains(w.stalled, node)) }
	for end := time.Now().Add(lasts); time.Now().Before(end); w.Sleep(250 * time.Millisecond) {
		if fenced := w.Proxmox.Step(time.Now(), ring); len(fenced) > 0 {
			w.t.Fatalf("nodes %v were fenced", fenced)
		}
	}
}

// lose sets the packet loss of each link between some nodes and the others.
func (w *stallingWorld) lose(nodes []uint32, loss ...float64) {
	w.setWeather(func(d direction) simnet.Link {
		link := simnet.Link{Delay: oneWay}
		if d.link < len(loss) && slices.Contains(nodes, d.from) != slices.Contains(nodes, d.to) {
			link.Loss = loss[d.link]
		}
		return link
	})
}

// pages returns the texts of the critical messages since a time.
func (w *stallingWorld) pages(since time.Time) (texts []string) {
	for _, m := range w.sentSince(since) {
		if m.Critical && !m.Clear {
			texts = append(texts, m.Text)
		}
	}

	return texts
}

// expectPage returns the first critical message since a time, which must have some words.
func (w *stallingWorld) expectPage(since time.Time, words ...string) string {
	w.t.Helper()

	pages := w.pages(since)
	if len(pages) == 0 {
		w.t.Fatal("there is no page")
	}
	for _, word := range words {
		if !strings.Contains(pages[0], word) {
			w.t.Fatalf("the page lacks %q", word)
		}
	}

	return pages[0]
}

var blame = regexp.MustCompile(`systemctl (restart|kill|status)|pve-ha-[lc]rm[^.]* (is|was) blocked|pmxcfs (hangs|hung)|dead or stuck`)

// expectNoBlame fails if a message, or the status of a node, blames a service.
func (w *stallingWorld) expectNoBlame() {
	w.t.Helper()

	var texts []string
	for _, m := range w.Messages() {
		texts = append(texts, m.Text)
	}
	for _, n := range w.Nodes {
		texts = append(texts, w.status(n.ID))
	}
	if k := slices.IndexFunc(texts, blame.MatchString); k >= 0 {
		w.t.Fatalf("a service is blamed: %s", texts[k])
	}
}

// expectDanger checks on every node whether the cluster is Not safe.
func (w *stallingWorld) expectDanger(want bool) {
	w.t.Helper()
	for _, n := range w.Nodes {
		if (w.Report(n.ID).Standing.State == checker.NotSafe) != want {
			w.t.Fatalf("node %d: %s", n.ID, w.status(n.ID))
		}
	}
}

var diversionRules = regexp.MustCompile(`nft 'table .* timeout (\d+ms);.* (udp dport .*) update @heard .*; (udp dport .*) mark @heard drop; }; }'`)

// divert does on a node what the nft command in a text would do. TestDiversionOnRealDaemons runs such a command.
func (w *stallingWorld) divert(node uint32, text string) {
	w.t.Helper()

	rules := diversionRules.FindStringSubmatch(text)
	if rules == nil {
		w.t.Fatalf("there is no command in %s", text)
	}
	timeout, _ := time.ParseDuration(rules[1])

	selected := func(rule string) map[[2]int]bool {
		senders := map[[2]int]bool{}
		for _, n := range w.Nodes {
			for link, addr := range n.Addrs {
				port := fmt.Sprintf("dport %d ", corosync.DefaultPort+link)
				senders[[2]int{int(n.ID), link}] = strings.Contains(rule, port) && strings.Contains(rule, fmt.Sprintf(" %s : %d", addr, n.ID))
			}
		}
		return senders
	}
	listensTo, drops, heard := selected(rules[2]), selected(rules[3]), map[uint32]time.Time{}

	w.Node(node).SetFilter(func(from uint32, link int, at time.Time) bool {
		if listensTo[[2]int{int(from), link}] {
			heard[from] = at
		}
		return !drops[[2]int{int(from), link}] || at.Sub(heard[from]) > timeout
	})
}

var noFilter simulation.Filter = func(uint32, int, time.Time) bool { return true }

// TestLossyLinkInUse follows the page about one bad cable: it moves the traffic, repairs the cable, and takes the way back.
func TestLossyLinkInUse(t *testing.T) {
	inStallingWorld(t, patientPings, []int{3}, func(w *stallingWorld) {
		began := time.Now()
		w.lose([]uint32{3}, 0.25)
		w.pass(18 * time.Second)
		w.expectPage(began, "may be fenced", "link 0 of a3", "The backup link 1 is healthy", "On a3, run", "nft delete table inet quorumwatch_link0")

		sent := w.Sent()
		brief := message.New(sent[len(sent)-1].Notification, false).Text()
		if !strings.Contains(brief, "On a3, run the command that this prints:\n   quorumwatch status\n") {
			w.t.Errorf("without addresses, the page is %s", brief)
		}

		w.stalled = []uint32{1, 2, 3}
		w.pass(25 * time.Second)
		w.expectNoBlame()
		w.expectDanger(true)

		w.divert(3, w.status(3))
		w.pass(3 * time.Second)
		w.stalled = nil
		w.pass(30 * time.Second)
		w.expectDanger(false)
		if !slices.ContainsFunc(w.Messages(), func(m scenario.Message) bool { return m.Clear }) {
			w.t.Error("no message says that the danger is over")
		}

		w.lose(nil)
		w.pass(40 * time.Second)
		if status := w.status(3); !strings.Contains(status, "nft delete table inet quorumwatch_link0") {
			w.t.Errorf("after the repair, nothing reminds of the rule: %s", status)
		}

		w.Node(3).SetFilter(noFilter)
		w.pass(10 * time.Second)
		w.expectNoBlame()
		if pages := w.pages(began); len(pages) != 1 {
			w.t.Errorf("%d pages, want 1", len(pages))
		}
	})
}

// TestLossyLinkBetweenSites: the danger lasts until the command has run on all nodes that the page names.
func TestLossyLinkBetweenSites(t *testing.T) {
	tier.Long(t)

	inStallingWorld(t, patientPings, []int{3, 2}, func(w *stallingWorld) {
		began := time.Now()
		w.lose([]uint32{4, 5}, 0.3)
		w.pass(18 * time.Second)
		page := w.expectPage(began, "link 0 between sites a and b", "On each of b1 and b2, run")

		w.divert(4, page)
		w.pass(30 * time.Second)
		w.expectDanger(true)

		status := w.status(1)
		if !strings.Contains(status, "On b2, run") {
			w.t.Fatalf("the status does not name the remaining node: %s", status)
		}
		w.divert(5, status)
		w.pass(20 * time.Second)
		w.expectDanger(false)
	})
}

// TestFlapsDoNotEndTheDanger: at such a packet loss knet takes the link down again and again, but always returns to it.
func TestFlapsDoNotEndTheDanger(t *testing.T) {
	tier.Long(t)

	inStallingWorld(t, patientPings, []int{3}, func(w *stallingWorld) {
		began := time.Now()
		w.lose([]uint32{3}, 0.5)
		w.pass(20 * time.Second)
		w.expectPage(began, "The backup link 1 is healthy")

		for range 60 {
			w.pass(2 * time.Second)
			w.expectDanger(true)
		}
		if pages := w.pages(began); len(pages) != 1 {
			w.t.Errorf("%d pages, want 1", len(pages))
		}
	})
}

// TestBackupFailsAfterThePage: the recommended action changes, and so there is another page.
func TestBackupFailsAfterThePage(t *testing.T) {
	tier.Long(t)

	inStallingWorld(t, patientPings, []int{3}, func(w *stallingWorld) {
		w.lose([]uint32{3}, 0.25)
		w.pass(25 * time.Second)

		failed := time.Now()
		w.lose([]uint32{3}, 0.25, 1)
		w.pass(10 * time.Second)
		if page := w.expectPage(failed, "Link 1 is down", "repair link 1"); strings.Contains(page, "nft") {
			w.t.Error("the page moves the traffic to a dead link")
		}

		w.pass(20 * time.Second)
		returned := time.Now()
		w.lose([]uint32{3}, 0.25)
		w.pass(20 * time.Second)
		w.expectPage(returned, "The backup link 1 is healthy")
	})
}

// TestBackupReturnsWithDefaultTimers: the countdowns on the only working link do not show that knet stays on a lossy link.
func TestBackupReturnsWithDefaultTimers(t *testing.T) {
	tier.Long(t)

	inStallingWorld(t, scenario.Tuning{}, []int{3}, func(w *stallingWorld) {
		w.lose([]uint32{3}, 0.1, 1)
		w.stalled = []uint32{1, 2, 3}
		w.pass(35 * time.Second)

		w.lose([]uint32{3}, 0.1)
		w.pass(5 * time.Second)
		w.stalled = nil
		w.pass(40 * time.Second)

		w.expectDanger(false)
		if slices.ContainsFunc(w.Messages(), func(m scenario.Message) bool { return strings.Contains(m.Text, "nft") }) {
			w.t.Error("a message moves the traffic")
		}
	})
}

// TestLossyLinkThatIsOnlyAWarning has the clusters in which the same packet loss stalls no writes, or in which moving the traffic
// would not help.
func TestLossyLinkThatIsOnlyAWarning(t *testing.T) {
	tier.Long(t)

	active := patientPings
	active.LinkMode = "active"

	for name, tt := range map[string]struct {
		tuning scenario.Tuning
		loss   []float64
	}{
		"default timers":     {scenario.Tuning{}, []float64{0.2}},
		"active mode":        {active, []float64{0.25}},
		"on the backup link": {patientPings, []float64{0, 0.25}},
	} {
		t.Run(name, func(t *testing.T) {
			inStallingWorld(t, tt.tuning, []int{3}, func(w *stallingWorld) {
				began := time.Now()
				w.lose([]uint32{3}, tt.loss...)
				w.pass(50 * time.Second)

				if len(w.pages(began)) > 0 || len(w.sentSince(began)) == 0 {
					w.t.Error("want a warning, and no page")
				}
			})
		})
	}
}

// TestCountdownBesideLossyLink: a countdown shows that the link in use is too bad, whatever the model and the timers promise.
func TestCountdownBesideLossyLink(t *testing.T) {
	tier.Long(t)

	active := patientPings
	active.LinkMode = "active"

	for name, tt := range map[string]struct {
		tuning     scenario.Tuning
		loss       float64
		blamesLink bool
	}{
		"patient pings":  {patientPings, 0.07, true},
		"default timers": {scenario.Tuning{}, 0.15, true},
		"active mode":    {active, 0.25, false},
		"slight loss":    {patientPings, 0.02, false},
	} {
		t.Run(name, func(t *testing.T) {
			inStallingWorld(t, tt.tuning, []int{3}, func(w *stallingWorld) {
				began := time.Now()
				w.lose([]uint32{3}, tt.loss)
				w.stalled = []uint32{1, 2, 3}
				w.pass(30 * time.Second)

				if !tt.blamesLink {
					w.expectPage(began, "systemctl restart")
					return
				}
				w.expectPage(began, "link 0 of a3", "The backup link 1 is healthy", "nft 'table")
				w.expectNoBlame()

				w.stalled = nil // A renewal that gets through is no repair.
				w.pass(40 * time.Second)
				w.expectDanger(true)

				w.lose(nil)
				w.pass(30 * time.Second)
				w.expectDanger(false)
			})
		})
	}
}

// TestCountdownDuringJoin: the node that sends the database to a new member cannot renew its watchdog meanwhile.
func TestCountdownDuringJoin(t *testing.T) {
	for name, tt := range map[string]struct {
		stallsAfter time.Duration // from the start of the third node's Corosync
		blamesJoin  bool
	}{
		"with the join":  {3 * time.Second, true},
		"a minute later": {time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			inStallingWorld(t, scenario.Tuning{}, []int{3}, func(w *stallingWorld) {
				w.Proxmox.ShutDownLRM(3)
				w.pass(20 * time.Second)
				w.Stop(scenario.Stoppage{What: fault.CorosyncStopped, Node: 3})
				w.pass(30 * time.Second)

				w.Start(scenario.Stoppage{What: fault.CorosyncStopped, Node: 3})
				w.pass(tt.stallsAfter)

				stalled := time.Now()
				w.stalled = []uint32{1}
				w.pass(40 * time.Second)

				if !tt.blamesJoin {
					w.expectPage(stalled, "systemctl restart pve-cluster")
					return
				}
				w.expectPage(stalled, "a1 may soon be fenced", "a3 has joined", "probably", "database")
				w.expectNoBlame()

				w.stalled = nil
				w.pass(30 * time.Second)
				w.expectDanger(false)
				w.expectNoBlame()
			})
		})
	}
}
