package agent_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// TestHAScenarios plays faults and normal work on a simulated Proxmox VE; scenario.PlayHA has the rules. The night adds each
// kind of them three times. NIGHTLY=17 SEEDS=1 with -v tells the story of one.
func TestHAScenarios(t *testing.T) {
	tier.NoRace(t)

	known := scenario.KnownHA()
	scenarios := tier.Pick(t, known[:1], known, known)
	names := make([]string, len(scenarios))
	for k, c := range scenarios {
		names[k] = string(c.Acts[0].Kind)
	}
	for _, seed := range tier.Series(t, 0, 0, 63) {
		scenarios, names = append(scenarios, scenario.GenerateHA(seed)), append(names, fmt.Sprint("seed ", seed))
	}

	var mu sync.Mutex
	var total scenario.HAResult
	played := 0
	t.Cleanup(func() {
		t.Log(total)
		if played == len(scenarios) && !tier.IsQuick(t) && min(total.Resets, total.Deadlines, total.Normal) == 0 {
			t.Error("no reset, no repair at a deadline or no normal work was compared")
		}
	})

	for k, c := range scenarios {
		t.Run(names[k], func(t *testing.T) {
			inHAWorld(t, c, interval, func(w haWorld, pve *scenario.PVE) {
				result := scenario.PlayHA(w, pve, c)
				t.Logf("%v\n%s", c, strings.Join(result.Story, "\n"))
				for _, v := range result.Violations {
					t.Error(v)
				}

				mu.Lock()
				defer mu.Unlock()
				total.Add(result)
				played++
			})
		})
	}
}

// haWorld is a world whose agents read the files and the journal of a simulated Proxmox VE.
type haWorld struct {
	*world
	pve *scenario.PVE
}

// inHAWorld runs body with the healthy cluster of a scenario.
func inHAWorld(t *testing.T, c scenario.HAScenario, probeEvery time.Duration, body func(haWorld, *scenario.PVE)) {
	t.Helper()
	var pve *scenario.PVE
	dir := t.TempDir()

	inWorld(t, c.Cluster, func(n *node) {
		if pve == nil {
			pve = c.PVE(time.Now())
		}
		n.config.StateDir = filepath.Join(dir, n.config.Hostname)
		n.config.Settings.Interval = probeEvery
		readPVE(n, pve)
	}, func(w *world) {
		defer pve.Close()
		body(haWorld{w, pve}, pve)
	})
}

// readPVE gives a node's next agent its readers of Proxmox VE.
func readPVE(n *node, pve *scenario.PVE) {
	host := pve.Host(n.id)
	n.config.Proxmox = proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(host)})
	n.config.Journal = host
}

func (w haWorld) Boot(node uint32) {
	n := w.node(node)
	readPVE(n, w.pve)
	n.rebuild()
	w.dark.Delete(node)
	w.start(n)
	w.off[node] = false
}

func (w haWorld) Pause(node uint32, d time.Duration) {
	w.driver.Do(func(c *sim.Cluster) { c.Pause(node, d) })
}

func (w haWorld) StopAgent(node uint32) { w.node(node).stop() }

func (w haWorld) SetConf(node uint32, text string) {
	n := w.node(node)
	if text != "" {
		n.setConf(text, nil)
		return
	}

	n.setConf("", fs.ErrNotExist)
	if err := os.RemoveAll(n.config.StateDir); err != nil {
		w.t.Error(err)
	}
}
