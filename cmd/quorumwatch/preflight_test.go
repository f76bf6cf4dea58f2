package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestPreflight runs preflight against fake agents, fake tools of Corosync and Ceph, and runs the rolling update of
// examples/ against a fake ssh and on this machine, with fakes of all that would change it.
func TestPreflight(t *testing.T) {
	tier.Long(t)

	recorded, err := filepath.Abs("../../corosync/corosynctest/testdata/corosync-3.1.7")
	if err != nil {
		t.Fatal(err)
	}

	loop, loopErr := os.ReadFile("../../examples/update.sh")
	playbook, playbookErr := os.ReadFile("../../examples/update.yml")
	if err := errors.Join(loopErr, playbookErr); err != nil {
		t.Fatal(err)
	}

	testscript.Run(t, testscript.Params{
		Dir: "testdata/preflight",
		Setup: func(e *testscript.Env) error {
			agent := httptest.NewServer(preflightAgents())
			e.Defer(agent.Close)

			e.Setenv("AGENT", agent.URL)
			e.Setenv("QUORUMWATCH_WEB_LISTEN", strings.TrimPrefix(agent.URL, "http://")) // It has no report at its root.
			e.Setenv("RECORDED", recorded)
			e.Setenv("PATH", filepath.Join(e.WorkDir, "bin")+string(os.PathListSeparator)+e.Getenv("PATH"))

			return errors.Join(
				os.WriteFile(filepath.Join(e.WorkDir, "update.sh"), loop, 0o600),
				os.WriteFile(filepath.Join(e.WorkDir, "update.yml"), playbook, 0o600),
			)
		},
		Condition: func(name string) (bool, error) {
			_, err := exec.LookPath("ansible-playbook")
			if name != "ansible" || (err != nil && os.Getenv("CI") == "true" && os.Geteuid() == 0) {
				return false, fmt.Errorf("the condition %s: %w", name, err)
			}
			return err == nil, nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits},
	})
}

// preflightConf is the corosync.conf of preflightAgents.
var preflightConf = confOfNodes("three", "a1", "a2", "b1")

// confOfNodes returns a corosync.conf with two links.
func confOfNodes(cluster string, nodes ...string) string {
	return conftext.Conf{
		Totem: "cluster_name: " + cluster + ";config_version: 7;secauth: on;token_coefficient: 125",
		Nodes: nodes, Links: 2, Address: conftext.Addresses("10.77.%d.%d"),
	}.String()
}

// examplePlacement has the guests of the manual's examples.
func examplePlacement() *placement.Cluster {
	group := func(node string, state placement.State, needs *placement.Needs, ids ...string) placement.Group {
		return placement.Group{Node: node, State: state, Needs: needs, IDs: ids}
	}
	nowhere := placement.Reach{Limit: placement.Device}

	c := &placement.Cluster{
		Policy:  placement.Conditional,
		Workers: 4,
		Nodes:   []placement.Node{{Name: "a1"}, {Name: "a2"}, {Name: "b1"}},
		Guests: []placement.Group{
			group("a1", placement.Started, nil, "vm:100", "vm:101", "vm:102", "vm:103"),
			group("a1", placement.Started, &placement.Needs{Start: nowhere, Move: nowhere}, "vm:104"),
			group("a2", placement.Started, nil, "vm:200", "vm:201", "vm:202", "ct:203"),
			group("a2", placement.Unmanaged, nil, "vm:204", "ct:207"),
		},
	}
	checkertest.Equip(c)

	return c
}

// preflightAgents serves reports of three nodes under /healthy, /degraded and /mending. The last is degraded only once.
func preflightAgents() http.Handler {
	var asked atomic.Bool

	mux := http.NewServeMux()
	mux.HandleFunc("/{state}/api/v1/report", func(w http.ResponseWriter, r *http.Request) {
		state := checkertest.Healthy
		if name := r.PathValue("state"); name == "degraded" || name == "mending" && !asked.Swap(true) {
			state = checkertest.Degraded
		}

		report := checkertest.Report(time.Now(), state, 3, 2)
		report.Cluster.Name = "three"
		report.Standing.Cabling = &checker.Cabling{}
		report = checkertest.WithOwnMachine(report)
		report.HA.GuestGroups = []proxmox.GuestGroup{
			{Node: "a1", Managed: true, Count: 4, First: []string{"vm:100", "vm:101", "vm:102", "vm:103"}},
			{Node: "a1", Tie: "device", Count: 1, First: []string{"vm:104"}},
			{Node: "a2", Managed: true, Count: 4, First: []string{"vm:200", "vm:201", "vm:202", "vm:203"}},
			{Node: "a2", Count: 2, First: []string{"vm:204", "ct:207"}},
		}
		report.HA.Placement = examplePlacement()
		_ = json.NewEncoder(w).Encode(report) // The client reports a failure.
	})
	mux.HandleFunc("/{state}/api/v1/migration", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(migrationFactsOf("a1")) // The client reports a failure.
	})
	mux.HandleFunc("/{state}/api/v1/trace", func(w http.ResponseWriter, _ *http.Request) {
		record := lossyTrace(time.Second, 0)
		record.Config = []byte(preflightConf)
		_ = trace.Encode(w, record) // The client reports a failure.
	})

	return mux
}

// migrationFactsOf returns the facts of the first of three nodes. Towards b1, link 0 shares the migration's port.
func migrationFactsOf(node string) migrate.Facts {
	on := func(port string) migrate.Carrier {
		return migrate.Carrier{Name: port, Ports: []nic.Port{{Name: port, Speed: 10000}}}
	}
	links := map[int]migrate.Carrier{0: on("eno2"), 1: on("eno3")}

	facts := migrate.Facts{Node: node, Settings: migrate.Settings{Origin: migrate.Read}, Hosts: map[string]netip.Addr{}, Jobs: []migrate.Job{}}
	facts.Ways = map[string]migrate.Way{"a2": {Migration: on("eno1"), Links: links}, "b1": {Migration: on("eno2"), Links: links}}
	for i, name := range []string{node, "a2", "b1"} {
		facts.Hosts[name] = netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})
	}

	return facts
}
