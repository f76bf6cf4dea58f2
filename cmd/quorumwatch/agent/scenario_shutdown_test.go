package agent_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestShutdownIsSilent shuts whole clusters down in any order and at any speed, and starts them again. Corosync takes
// up to 2.7 s to answer a new agent.
func TestShutdownIsSilent(t *testing.T) {
	tier.NoRace(t)

	layouts := []scenario.Cluster{
		{Sites: []int{3}, Links: 1},
		{Sites: []int{2}, Links: 1},
		{Sites: []int{2, 2}, Links: 2, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}},
	}

	for _, seed := range tier.Series(t, 2, 12, 100) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := scenario.GenerateShutdown(seed, layouts[seed%3], 12*time.Second)

			pve := s.PVE
			if seed%2 == 1 {
				pve = nil
			}

			firstAnswer := time.Duration(seed%10) * 300 * time.Millisecond
			setUp := func(n *simulation.Node) {
				n.Config.NoWatchdog = pve == nil
				n.Prepare = func(c *agent.Config) { c.Daemon = slowDaemon{c.Daemon, time.Now().Add(firstAnswer)} }
			}

			inProxmoxWorld(t, s.Cluster, pve, setUp, func(w *world) {
				t.Logf("Proxmox VE: %v; %v", pve != nil, s)
				scraped := &scrapedWorld{world: w}
				for _, v := range scenario.PlayShutdown(scraped, w.Proxmox, s, 15*time.Second) {
					t.Error(v)
				}
				if now := gauge(t, w.Report(1), "quorumwatch_shutting_down"); scraped.announced != (pve != nil) || now != 0 {
					t.Errorf("the metrics have announced the shutdown: %t; after the start they say %v", scraped.announced, now)
				}
			})
		})
	}
}

// scrapedWorld checks that the metrics of the agents never make the rules for Prometheus page.
type scrapedWorld struct {
	*world
	announced bool // Some agent has said that the cluster is being shut down.
}

func (w *scrapedWorld) Sleep(d time.Duration) {
	w.world.Sleep(d)

	for k := range w.layout.Nodes() {
		r := w.Report(uint32(k + 1))
		if r == nil {
			continue
		}

		w.announced = w.announced || r.Alerts.ShuttingDown && gauge(w.t, r, "quorumwatch_shutting_down") == 1
		if r.Standing != nil && r.Standing.State == checker.NotSafe && gauge(w.t, r, "quorumwatch_outage_muted") != 1 {
			w.t.Errorf("the rules would page because of %s: %s: %s", r.Node.Name, r.Standing.Diagnosis, r.Standing.Headline)
		}
	}
}

// gauge returns the value of a metric without labels, or -1 if it is absent.
func gauge(t testing.TB, r *checker.Report, name string) float64 {
	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics.New(func() *checker.Report { return r }))

	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name {
			return family.GetMetric()[0].GetGauge().GetValue()
		}
	}

	return -1
}

// slowDaemon is a Corosync whose state is unknown at first, as on a node that is busy with its boot.
type slowDaemon struct {
	agent.Daemon
	answersAt time.Time
}

func (d slowDaemon) Status() corosync.Status {
	if time.Now().Before(d.answersAt) {
		return corosync.Status{}
	}

	return d.Daemon.Status()
}
