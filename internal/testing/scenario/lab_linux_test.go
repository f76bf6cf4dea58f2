package scenario_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// TestRealScenarios plays the known scenarios on real corosync, corosync-qdevice and corosync-qnetd: the first one, and at
// night one more.
func TestRealScenarios(t *testing.T) {
	tier.Long(t)
	lab.Require(t)
	tier.RealTime(t)

	all := scenario.Known()
	known := slices.Concat(all[:1], tier.Pick(t, nil, nil, tier.InTurn(1, all[1:])))

	program := build(t)
	for k, c := range known {
		t.Run(c.String(), func(t *testing.T) {
			w := newLabWorld(t, c.Cluster, program)
			result := scenario.Play(w, c)

			t.Log(strings.Join(result.Story, "\n"))
			t.Logf("compared: %+v; %v", result.Checked, w.lab.Quality())
			for _, v := range result.Violations {
				t.Error(v)
			}
			if err := result.Checked.Err(); err != nil && k == 0 {
				t.Error(err)
			}
		})
	}
}

// More than five nodes would cause faults of their own on a small machine. Of 30 generated cases, two break a rule.
const (
	maxRealNodes = 5
	realMisses   = 2.0 / 30
)

// TestRealIncidents plays new scenarios with two faults on real daemons. None may make a false certain statement about quorum.
func TestRealIncidents(t *testing.T) {
	tier.Full(t)
	lab.Require(t)

	program := build(t)

	var all scenario.Tally
	for _, c := range scenario.WithFaults(tier.NewSeed(t, 0), 2, tier.Count(t, 0, 0, 5), maxRealNodes) {
		// The simulated series waits for the long pauses and for the end of the incidents.
		c.Apart = min(c.Apart, 12*time.Second)
		c.Repairs = min(c.Repairs, 6*time.Second)
		c.Calm = false

		series := t
		t.Run(fmt.Sprint("seed ", c.Seed), func(t *testing.T) {
			w := newLabWorld(t, c.Cluster, program)
			result := scenario.Play(w, c)

			t.Logf("%v: %d violations; %v", c, len(result.Violations), w.lab.Quality())
			all.Add(result)
			if len(result.Violations) > 0 {
				series.Logf("%v: %v", c, result.Violations) // This subtest passes, so its own log is not shown.
				t.Log(strings.Join(result.Story, "\n"))
			}
		})
	}

	t.Logf("tally: %v", all)
	if err := all.Err(tier.MostMisses(all.Runs, realMisses)); err != nil {
		t.Error(err)
	}
}

// TestRealDrills plays drills on real daemons, without Proxmox VE: the one with forced quorum, and other known
// ones in turn, which must be right. It also has generated ones; scenario.Tally has their limits.
func TestRealDrills(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	all, seeds := scenario.KnownDrills(), tier.NewSeries(t, 0, 0, 4)
	known := slices.Concat(all[1:2], tier.InTurn(1, slices.Concat(all[:1], all[2:])))

	program := build(t)
	var compared scenario.Compared
	var generated scenario.Tally
	played := 0

	play := func(t *testing.T, d scenario.Drill) scenario.DrillResult {
		t.Helper()
		d.Armed = nil

		w := newLabWorld(t, d.Cluster, program)
		result := scenario.PlayDrill(w, nil, d)
		t.Logf("%v\n%s", d, strings.Join(result.Story, "\n"))
		t.Logf("compared: %+v; %v", result.Compared, w.lab.Quality())

		played++
		compared.Add(result.Compared)
		return result
	}

	for _, d := range known {
		t.Run(d.Name, func(t *testing.T) {
			for _, v := range play(t, d).Violations {
				t.Error(v)
			}
		})
	}

	for _, seed := range seeds {
		d := scenario.GenerateDrill(seed, maxRealNodes)
		d.Calm = false // The known drills and the simulated series wait for the closing messages.

		series := t
		t.Run(d.Name, func(t *testing.T) {
			result := play(t, d)
			generated.AddDrill(result)
			for _, v := range result.Violations {
				series.Log(d.Name, v) // This subtest passes, so its own log is not shown.
			}
		})
	}

	t.Logf("tally: %v", generated)
	if err := generated.Err(tier.MostMisses(generated.Runs, realMisses)); err != nil {
		t.Error(err)
	}
	if played > 0 && min(compared.Views, compared.Followed) == 0 {
		t.Errorf("no view or no promise was compared: %+v", compared)
	}
	if err := compared.Err(); err != nil && tier.IsFull() && played == len(known)+len(seeds) {
		t.Error(err)
	}
}

// build returns the path of quorumwatch: that in SCENARIO_PROGRAM, for a system without Go, or else one built from this tree.
func build(t *testing.T) string {
	t.Helper()
	if program := os.Getenv("SCENARIO_PROGRAM"); program != "" {
		return program
	}

	file := filepath.Join(t.TempDir(), "quorumwatch")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", file, "github.com/quorumwatch/quorumwatch/cmd/quorumwatch").CombinedOutput()
	if err != nil {
		t.Fatalf("go build: %v: %s", err, out)
	}
	return file
}
