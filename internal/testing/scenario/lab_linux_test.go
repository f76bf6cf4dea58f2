package scenario_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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

// TestRealScenarios plays scenarios on real corosync, corosync-qdevice and corosync-qnetd. With NIGHTLY it plays all known
// ones and 21 generated ones. More than five nodes would cause faults of their own on a small machine.
func TestRealScenarios(t *testing.T) {
	tier.Long(t)
	lab.Require(t)
	tier.RealTime(t)

	known := scenario.Known()
	if !tier.IsNightly() {
		known = known[:1]
	}

	program := build(t)
	play := func(name string, c scenario.Scenario) {
		t.Run(name, func(t *testing.T) {
			w := newLabWorld(t, c.Cluster, program)
			result := scenario.Play(w, c)

			t.Logf("%v\n%s", c, strings.Join(result.Story, "\n"))
			t.Logf("compared: %+v; %v", result.Checked, w.lab.Quality())
			for _, v := range result.Violations {
				t.Error(v)
			}
			if err := result.Checked.Err(); err != nil && name == "known 0" {
				t.Error(err)
			}
		})
	}

	for i, c := range known {
		play(fmt.Sprint("known ", i), c)
	}
	for _, seed := range tier.Series(t, 0, 0, 21) {
		play(fmt.Sprint("seed ", seed), scenario.Generate(seed, 5))
	}
}

// TestRealIncidents plays 30 generated scenarios with two faults on real daemons. 28 of them must break no rule, and
// none may make a false certain statement about quorum. Without NIGHTLY it stops at the first that is right,
// so that this sample fails only if the whole series would.
func TestRealIncidents(t *testing.T) {
	tier.Long(t)
	lab.Require(t)
	tier.RealTime(t)

	const scenarios, mostWrong = 30, 2
	program := build(t)

	var all scenario.Tally
	for _, c := range scenario.WithFaults(tier.Seed(t, 0), 2, tier.Count(t, 0, scenarios, scenarios), 5) {
		if decided := all.Wrong < all.Runs || all.Wrong > mostWrong; decided && !tier.IsNightly() {
			break
		}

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
	if err := all.Err(mostWrong); err != nil {
		t.Error(err)
	}
}

// TestRealDrills plays drills on real daemons, without Proxmox VE. With NIGHTLY it plays the known ones, which must be
// right, and 30 generated ones, of which 28 must; scenario.Tally has the other limits. Otherwise it plays
// the one with forced quorum.
func TestRealDrills(t *testing.T) {
	tier.Long(t)
	lab.Require(t)
	tier.RealTime(t)

	const mostWrong = 2

	known, seeds := scenario.KnownDrills(), tier.Series(t, 0, 0, 30)
	if !tier.IsNightly() {
		known = known[1:2]
	}

	program := build(t)
	var compared scenario.Compared
	var generated scenario.Tally
	played := 0

	play := func(t *testing.T, d scenario.Drill) scenario.DrillResult {
		t.Helper()
		d.Armed = nil
		d.Calm = d.Calm && tier.IsNightly()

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
		d := scenario.GenerateDrill(seed, 5)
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
	if err := generated.Err(mostWrong); err != nil {
		t.Error(err)
	}
	if err := compared.Err(); err != nil && len(seeds) > 0 && played == len(known)+len(seeds) {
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
