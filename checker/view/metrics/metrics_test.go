package metrics_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

func load(t *testing.T, file string) *checker.Report {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var r checker.Report
	if err := json.Unmarshal(b, &r); err != nil {
		t.Fatal(err)
	}
	return &r
}

// registry returns a pedantic registry, which rejects everything that would make a scrape fail.
func registry(r *checker.Report) *prometheus.Registry {
	reg := prometheus.NewPedanticRegistry()
	reg.MustRegister(metrics.New(func() *checker.Report { return r }))
	return reg
}

// TestGolden compares the metrics of each Report in the test data of package checker with a golden file, and lints them.
func TestGolden(t *testing.T) {
	files, err := filepath.Glob("../../testdata/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal("no reports", err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".json")
		t.Run(name, func(t *testing.T) {
			reg := registry(load(t, file))
			problems, err := testutil.GatherAndLint(reg)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range problems {
				t.Errorf("%s: %s", p.Metric, p.Text)
			}
			file := filepath.Join("testdata", name+".prom")
			if golden.Update() {
				write(t, reg, file)
			}
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if err := testutil.GatherAndCompare(reg, bytes.NewReader(want)); err != nil {
				t.Error(err)
			}
		})
	}
}

func write(t *testing.T, reg *prometheus.Registry, file string) {
	if err := prometheus.WriteToTextfile(file, reg); err != nil {
		t.Fatal(err)
	}
}

// TestUnknownIsAbsent checks that unknown values have no series.
func TestUnknownIsAbsent(t *testing.T) {
	reg := registry(load(t, "../../testdata/unknown.json"))
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		switch f.GetName() {
		case "quorumwatch_quorate", "quorumwatch_votes", "quorumwatch_corosync_up", "quorumwatch_path_up", "quorumwatch_path_gap_seconds",
			"quorumwatch_cut", "quorumwatch_node_member", "quorumwatch_node_reachable", "quorumwatch_margin_ratio", "ha_cluster_corosync_quorate", "ha_cluster_corosync_rings":
			t.Errorf("%s has a value", f.GetName())
		}
	}
}

// TestCompatible checks the metrics that dashboards for ha_cluster_exporter use.
func TestCompatible(t *testing.T) {
	want := `
# HELP ha_cluster_corosync_quorate Whether or not the cluster is quorate
# TYPE ha_cluster_corosync_quorate gauge
ha_cluster_corosync_quorate 1
# HELP ha_cluster_corosync_quorum_votes Cluster quorum votes; one line per type
# TYPE ha_cluster_corosync_quorum_votes gauge
ha_cluster_corosync_quorum_votes{type="expected_votes"} 5
ha_cluster_corosync_quorum_votes{type="highest_expected"} 5
ha_cluster_corosync_quorum_votes{type="quorum"} 3
ha_cluster_corosync_quorum_votes{type="total_votes"} 5
# HELP ha_cluster_corosync_ring_errors The total number of faulty corosync rings
# TYPE ha_cluster_corosync_ring_errors gauge
ha_cluster_corosync_ring_errors 1
# HELP ha_cluster_corosync_rings The status of each Corosync ring; 1 means healthy, 0 means faulty.
# TYPE ha_cluster_corosync_rings gauge
ha_cluster_corosync_rings{address="10.0.0.1",node_id="1",number="0",ring_id="1.9"} 0
ha_cluster_corosync_rings{address="10.1.0.1",node_id="1",number="1",ring_id="1.9"} 1
`
	err := testutil.GatherAndCompare(registry(load(t, "../../testdata/link-down.json")), strings.NewReader(want),
		"ha_cluster_corosync_quorate", "ha_cluster_corosync_quorum_votes", "ha_cluster_corosync_rings", "ha_cluster_corosync_ring_errors")
	if err != nil {
		t.Error(err)
	}
}

// TestNone checks that a scrape before the first Report is empty, but no error.
func TestNone(t *testing.T) {
	if families, err := registry(nil).Gather(); err != nil || len(families) != 0 {
		t.Errorf("%d families, %v", len(families), err)
	}
}

// TestOddNames checks that duplicate names and invalid UTF-8 do not make the scrape fail.
func TestOddNames(t *testing.T) {
	r := load(t, "../../testdata/cut.json")
	for i := range r.Cluster.Nodes {
		r.Cluster.Nodes[i].Name = "same"
	}
	for i := range r.Paths {
		r.Paths[i].Peer.Name = "same"
	}
	r.Software = "\xff"
	if _, err := registry(r).Gather(); err != nil {
		t.Error(err)
	}
}

// TestCutWithoutOutcome checks that a cut is reported even if it does not change the membership.
func TestCutWithoutOutcome(t *testing.T) {
	r := load(t, "../../testdata/cut.json")
	r.Outcome = nil
	for _, want := range []string{"1", "0"} {
		text := "# HELP quorumwatch_cut Whether there is a network partition: a peer is unreachable on every link. " +
			"The other cut_* metrics are absent if the partition does not change the membership.\n# TYPE quorumwatch_cut gauge\nquorumwatch_cut " + want + "\n"
		if err := testutil.GatherAndCompare(registry(r), strings.NewReader(text), "quorumwatch_cut"); err != nil {
			t.Error(err)
		}
		r.Findings = nil
	}
}

// TestReserves checks that a reserve has only the metrics whose values are known.
func TestReserves(t *testing.T) {
	r := load(t, "../../testdata/cut.json")
	r.Standing.Reserves = []checker.Reserve{
		{Kind: "site", Name: "site a", Holds: checker.No, Needed: 9, Available: 5, FromReplica: 1, OldestReplica: r.At.Add(-time.Minute)},
		{Kind: "node", Name: "node b1"},
	}

	families, err := registry(r).Gather()
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, family := range families {
		if name, found := strings.CutPrefix(family.GetName(), "quorumwatch_reserve_"); found {
			for _, m := range family.GetMetric() {
				got = append(got, fmt.Sprint(name, "=", m.GetGauge().GetValue()))
			}
		}
	}
	if want := "available_bytes=5 needed_bytes=9 replica_age_seconds=60 sufficient=0"; strings.Join(got, " ") != want {
		t.Errorf("got %v", got)
	}
}

// TestMuted checks that the metrics say what the agent has decided about its alerts.
func TestMuted(t *testing.T) {
	withOutage := func(phase outage.Phase, held bool, muted string) func(*checker.Report) {
		return func(r *checker.Report) {
			r.Silence = &checker.Silence{}
			r.Incidents = []checker.Incident{{Key: "3", Muted: muted}}
			r.Alerts.Open = []checker.Alert{{Incident: &r.Incidents[0], Outage: &outage.Outage{}, Phase: phase, Held: held}}
		}
	}

	for name, test := range map[string]struct {
		change func(*checker.Report)
		want   string
	}{
		"healthy":                    {func(*checker.Report) {}, "outage_muted=0"},
		"silence":                    {func(r *checker.Report) { r.Silence = &checker.Silence{} }, "outage_muted=1"},
		"lost quorum in a silence":   {withOutage(outage.PhaseSplit, false, ""), "outage_muted=0 outage_recovered=0"},
		"muted outage":               {withOutage(outage.PhaseSplit, true, "silence"), "incident_muted=1 outage_muted=1 outage_recovered=0"},
		"recovery of a muted outage": {withOutage(outage.PhaseRecovered, false, "silence"), "incident_muted=1 outage_muted=1 outage_recovered=1"},
	} {
		r := load(t, "../../testdata/healthy.json")
		test.change(r)

		families, err := registry(r).Gather()
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, family := range families {
			if metric := strings.TrimPrefix(family.GetName(), "quorumwatch_"); strings.HasSuffix(metric, "_muted") || metric == "outage_recovered" {
				got = append(got, fmt.Sprint(metric, "=", family.GetMetric()[0].GetGauge().GetValue()))
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}
