package agent_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestEveryTask takes an agent with all its tasks through loss and a cut, while a visitor reads. It is short enough for
// the race detector.
func TestEveryTask(t *testing.T) {
	// These need real sockets, so they have tests of their own.
	elsewhere := []string{"web", "exposure", "control"}

	pair := scenario.Cluster{Sites: []int{2}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	pve := scenario.Drill{Cluster: pair, Armed: []uint32{1, 2}}.PVE
	dir := t.TempDir()

	inProxmoxWorld(t, pair, pve, func(n *simulation.Node) {
		if n.ID != 1 {
			return
		}

		n.Config.Trace.Dir, n.Config.BannerFile = filepath.Join(dir, "traces"), filepath.Join(dir, "banner")
		n.Config.Targets, n.Config.Resolver = []string{"nas"}, names{"nas": {netip.MustParseAddr("10.50.1.9")}}
		n.Config.Probe.Route = func(netip.Addr) (netip.Addr, error) { return netip.ParseAddr(n.Addrs[0]) }

		n.Config.OnProxmox, n.Config.Host = true, dropping(time.Now())
		n.Config.Host.Space = func() (host.Space, error) { return host.Space{Size: 1 << 36, Free: 1 << 35, ForRoot: 1 << 35}, nil }
		n.Config.Host.Touch = func(string, bool) {}
		n.Config.SkipTolerance, n.Config.SkipImprovements = false, false
		n.Config.Ceph = func(context.Context) proxmox.CephData { return proxmox.CephData{} }
	}, func(w *world) {
		first := w.agent(1)

		for _, name := range declaredTasks(t) {
			if !slices.Contains(first.Tasks(), name) && !slices.Contains(elsewhere, name) {
				t.Errorf("the task %q does not run in this test", name)
			}
		}

		handler := first.Handler()
		for _, loss := range []float64{0.05, 1} {
			w.SetNetwork([]scenario.Failure{pair.Between([]uint32{1}, []uint32{2}, scenario.AllLinks, loss)})

			for _, path := range []string{"/", "/metrics", "/healthz"} {
				w.Sleep(6 * time.Second)

				answer := httptest.NewRecorder()
				handler.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
				if answer.Code != http.StatusOK {
					t.Errorf("%s: %d %s", path, answer.Code, answer.Body)
				}
			}
		}

		if len(w.Messages()) == 0 {
			t.Error("the cut has sent no message")
		}
	})
}

// declaredTasks returns the names of all tasks in agent.go.
func declaredTasks(t *testing.T) (tasks []string) {
	source, err := os.ReadFile("agent.go")
	if err != nil {
		t.Error(err)
	}

	for _, m := range regexp.MustCompile(`\ba\.start\w*\("([^"]+)"`).FindAllSubmatch(source, -1) {
		tasks = append(tasks, string(m[1]))
	}
	if !slices.Contains(tasks, "judge") {
		t.Errorf("the tasks were not found: %q", tasks)
	}
	return tasks
}
