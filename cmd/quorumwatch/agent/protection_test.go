package agent_test

import (
	"bytes"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// seldom is a probe interval with which hours pass quickly.
const seldom = 500 * time.Millisecond

// stopAgent stops an agent, and waits for its end.
func (w *world) stopAgent(node uint32) {
	w.StopAgent(node)
	w.Node(node).AwaitAgent()
}

// expectHeadline checks the title of all views, and the first line and the status of the plug-in.
func (w *world) expectHeadline(node uint32, part string, status whatif.Answer) {
	w.t.Helper()
	r := w.Report(node)

	var plugin strings.Builder
	got, _ := text.Status(&plugin, r, r.At, false)
	first, _, _ := strings.Cut(plugin.String(), "\n")

	answer := view.NewHeadline(r)
	w.t.Logf("%s | %s\n%s", answer.Title(), answer.Detail(), first)
	if !strings.Contains(strings.ToLower(answer.Title()), strings.ToLower(part)) {
		w.t.Errorf("the headline on %s is %q, want %q in it", r.Node.Name, answer.Title(), part)
	}
	if status == whatif.Good && strings.HasPrefix(part, "Safe.") {
		part = "; Safe"
	}
	if got != status || !strings.Contains(strings.ToLower(first), strings.ToLower(part)) {
		w.t.Errorf("the plug-in on %s says %q, want status %d and %q%s", r.Node.Name, first, status, part, describe(r))
	}
}

// expectMessages checks that there is one message for each text, and no other.
func (w *world) expectMessages(parts ...string) {
	w.t.Helper()

	sent := w.Messages()
	if len(sent) != len(parts) {
		w.t.Fatalf("%d messages, want %d: %v", len(sent), len(parts), sent)
	}
	for k, m := range sent {
		if k == len(sent)-1 {
			w.t.Log(m.Text)
		}
		if !strings.Contains(m.Text, parts[k]) {
			w.t.Errorf("the message lacks %q: %s", parts[k], m.Text)
		}
	}
}

// forHours prepares an agent that probes seldom, and knows its ports.
func forHours(n *simulation.Node) {
	n.Config.Settings.Interval = seldom
	n.Config.Cabling = &checker.Cabling{}
}

// TestAgentAway: an agent that stays away from a running member is in the headline at once, and is told once after an
// hour, whatever restarts meanwhile.
func TestAgentAway(t *testing.T) {
	tier.Nightly(t)

	inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 2}, forHours, func(w *world) {
		w.Sleep(time.Minute)
		w.stopAgent(3)
		w.Sleep(5 * time.Second)
		w.expectHeadline(1, "the agent on a3", whatif.Good)

		w.Sleep(30 * time.Minute)
		for _, node := range []uint32{1, 2} {
			w.stopAgent(node)
			w.StartAgent(node)
			w.Sleep(20 * time.Second)
			w.expectHeadline(node, "the agent on a3", whatif.Good)
		}
		w.Sleep(28 * time.Minute)
		w.expectMessages()

		w.Sleep(3 * time.Minute)
		w.expectMessages("systemctl restart quorumwatch")
		w.expectHeadline(2, "the agent on a3", whatif.Change)

		w.stopAgent(1)
		w.StartAgent(1)
		w.Sleep(2 * time.Minute)
		w.expectMessages("systemctl restart quorumwatch")

		w.StartAgent(3)
		w.Sleep(2 * time.Minute)
		w.expectMessages("systemctl restart quorumwatch", "a3 ran without an agent for")
		w.expectHeadline(1, "Safe. The cluster survives", whatif.Good)
	})
}

// TestAgentAwayWithItsNode: the time in which a node is off does not count, but its agent must come back with it.
func TestAgentAwayWithItsNode(t *testing.T) {
	tier.Nightly(t)

	prepare := func(n *simulation.Node) {
		forHours(n)
		n.Config.Settings.UsuallyOff = []string{"a3"}
	}
	inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 2}, prepare, func(w *world) {
		corosync := scenario.Stoppage{What: fault.CorosyncStopped, Node: 3}
		w.stopAgent(3)
		w.Sleep(5 * time.Second)
		w.Stop(corosync)
		w.Sleep(62 * time.Minute)
		if title := view.NewHeadline(w.Report(1)).Title(); strings.Contains(title, "agent") {
			t.Errorf("while a3 is off, the headline is %q", title)
		}

		w.Start(corosync)
		w.Sleep(3 * time.Minute)
		w.expectHeadline(1, "the agent on a3", whatif.Good)
		w.expectMessages()
	})
}

// disarmable is a host of a simulated Proxmox VE whose manager can say that HA is disarmed.
type disarmable struct {
	fs.FS
	disarmed *atomic.Bool
}

func (h disarmable) Open(name string) (fs.File, error) {
	if name != "etc/pve/ha/manager_status" || !h.disarmed.Load() {
		return h.FS.Open(name)
	}

	text, err := fs.ReadFile(h.FS, name)
	if err != nil {
		return nil, err
	}
	text = bytes.Replace(text, []byte("{"), []byte(`{"disarm":{"state":"disarmed","mode":"freeze"},`), 1)

	return fstest.MapFS{name: {Data: text}}.Open(name)
}

// TestHAStaysDisarmed: disarmed HA is in the headline at once, and is told once after an hour, whatever restarts meanwhile.
func TestHAStaysDisarmed(t *testing.T) {
	tier.Nightly(t)

	c := scenario.HAScenario{Cluster: scenario.Cluster{Sites: []int{3}, Links: 2}, Armed: []uint32{1}, Manager: 1}
	var pve *pvesim.Cluster
	var disarmed atomic.Bool

	start := func(now time.Time) *pvesim.Cluster {
		pve = c.PVE(now)
		return pve
	}
	prepare := func(n *simulation.Node) {
		forHours(n)
		n.Prepare = func(c *agent.Config) {
			c.Proxmox = proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(disarmable{pve.Host(n.ID), &disarmed})})
		}
	}

	inProxmoxWorld(t, c.Cluster, start, prepare, func(w *world) {
		watch := scenario.NewWatch(w, pve, c.Cluster)

		watch.Idle(time.Minute)
		disarmed.Store(true)
		watch.Idle(10 * time.Second)
		w.expectHeadline(1, "HA is disarmed", whatif.Good)
		for _, row := range view.New(w.Report(1)).Next {
			if row.Managed > 0 || strings.Contains(row.Guests, "HA manages") {
				t.Errorf("the row %q counts on HA: %s", row.Name, row.Guests)
			}
		}

		watch.Idle(30 * time.Minute)
		for _, node := range []uint32{1, 2, 3} {
			w.stopAgent(node)
			w.StartAgent(node)
			watch.Idle(10 * time.Second)
		}
		watch.Idle(28 * time.Minute)
		w.expectMessages()

		watch.Idle(3 * time.Minute)
		w.expectMessages("ha-manager crm-command arm-ha")
		w.expectHeadline(2, "At risk. HA has been disarmed for 1 h", whatif.Change)

		disarmed.Store(false)
		watch.Idle(2 * time.Minute)
		w.expectMessages("ha-manager crm-command arm-ha", "HA was disarmed for")
		w.expectHeadline(1, "Safe. Quorum survives", whatif.Good) // The guests have no sizes.
		if lapses := w.Report(1).Standing.Lapses; len(lapses) > 0 {
			t.Errorf("the headline still has %v", lapses)
		}
	})
}

// TestLastSpareLink: with HA armed, the loss of the last spare link is told after two minutes, and any other after ten.
func TestLastSpareLink(t *testing.T) {
	tier.Nightly(t)

	for name, tt := range map[string]struct {
		links int
		armed []uint32
		down  []int
		loss  float64
		after time.Duration
	}{
		"the last spare":      {2, []uint32{1, 2}, []int{1}, 1, 2 * time.Minute},
		"the link in use":     {2, []uint32{1}, []int{0}, 1, 2 * time.Minute},
		"a lossy last spare":  {2, []uint32{1, 2}, []int{1}, 0.025, 2 * time.Minute},
		"no node is armed":    {2, nil, []int{1}, 1, 10 * time.Minute},
		"another spare works": {3, []uint32{1, 2}, []int{1}, 1, 10 * time.Minute},
		"both spares":         {3, []uint32{1, 2}, []int{1, 2}, 1, 2 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			c := scenario.HAScenario{Cluster: scenario.Cluster{Sites: []int{3}, Links: tt.links}, Armed: tt.armed, Manager: 1}

			inHAWorld(t, c, 4*interval, func(w *world, pve *pvesim.Cluster) {
				watch := scenario.NewWatch(w, pve, c.Cluster)
				watch.Idle(30 * time.Second)
				for _, link := range tt.down {
					watch.Strike(w.layout.Between([]uint32{3}, []uint32{1, 2}, link, tt.loss))
				}

				watch.Idle(tt.after - 5*time.Second)
				w.expectMessages()
				watch.Idle(35 * time.Second)
				if sent := w.Messages(); len(sent) != len(tt.down) || sent[0].Critical {
					t.Errorf("want a warning for each link: %v", sent)
				}
			})
		})
	}
}

// TestNodeWithoutAgent: a member may run without an agent if it never had one, or if somebody has acknowledged its absence.
func TestNodeWithoutAgent(t *testing.T) {
	tier.Nightly(t)

	inWorld(t, scenario.Cluster{Sites: []int{4}, Links: 2}, forHours, func(w *world) {
		for node := range uint32(4) {
			w.stopAgent(node + 1)
			if err := os.RemoveAll(w.Node(node + 1).Config.StateDir); err != nil {
				t.Fatal(err)
			}
		}
		for node := range uint32(3) {
			w.StartAgent(node + 1)
		}
		w.Sleep(time.Minute)
		w.stopAgent(3)
		w.Sleep(time.Minute)
		if got := w.Report(2).Standing.Lapses; len(got) != 1 || got[0].String() != "the agent on a3 does not answer" {
			t.Errorf("the lapses are %q", got)
		}

		w.acknowledge(1, "agent-stopped:a3")
		w.Sleep(time.Minute)
		w.stopAgent(2)
		w.StartAgent(2)
		w.Sleep(62 * time.Minute)

		for _, node := range []uint32{1, 2} {
			if r := w.Report(node); len(r.Standing.Lapses)+len(r.Incidents) > 0 {
				t.Errorf("%s has %q and %d incidents", r.Node.Name, r.Standing.Lapses, len(r.Incidents))
			}
		}
		w.expectMessages()
	})
}

func (w *world) acknowledge(node uint32, key string) {
	w.t.Helper()

	if code, body := w.agent(node).Control(http.MethodPut, "/acknowledged?reason=intended&fault="+key); code != http.StatusOK {
		w.t.Fatal(body)
	}
}

func (w *world) forgetLedgers(node uint32) {
	files, _ := filepath.Glob(filepath.Join(w.Node(node).Config.StateDir, "told-*.json"))
	for _, file := range files {
		if err := os.Remove(file); err != nil {
			w.t.Fatal(err)
		}
	}
}
