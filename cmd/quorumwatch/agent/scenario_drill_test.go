package agent_test

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// TestDrills lets an administrator read the messages and views of simulated clusters, and act on them; scenario.PlayDrill
// has the rules. These are the named drills, which must break none. The gate leaves out those with packet loss, and
// the mended ones with more than three nodes, which take longest.
func TestDrills(t *testing.T) {
	tier.NoRace(t)

	known, conducts, mended := scenario.KnownDrills(), scenario.ConductDrills(), scenario.MendedDrills()
	if !tier.IsNightly() {
		mended = slices.DeleteFunc(mended, func(d scenario.Drill) bool { return len(d.Cluster.Nodes()) > 3 })
	}

	all := slices.Concat(known, conducts, scenario.ActionDrills(), mended)
	drills := tier.Pick(t, known[:1], slices.DeleteFunc(slices.Clone(all), scenario.Drill.HasLoss), all)

	series := newDrillSeries(t, len(drills), func(all scenario.Tally) error {
		if tier.IsQuick(t) { // One drill cannot try every rule.
			return all.Checked.Err()
		}
		return errors.Join(all.Checked.Err(), all.Compared.Err(), all.DeadlinesErr(), all.LimitedErr())
	})

	playNamed(t, drills, func(d scenario.Drill) string { return d.Name }, func(t *testing.T, d scenario.Drill, done func(scenario.Result)) {
		playDrill(t, d, func(result scenario.DrillResult) {
			series.add(result)
			done(result.Result)
		})
	})
}

// TestDrillsWithManagement plays the named drills that have Proxmox VE again, with a management network on which the agents
// hear each other. It leaves out those with packet loss.
func TestDrillsWithManagement(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	drills := slices.Concat(scenario.KnownDrills(), scenario.ConductDrills(), scenario.ActionDrills(), scenario.MendedDrills())
	drills = slices.DeleteFunc(drills, func(d scenario.Drill) bool { return len(d.Armed) == 0 || d.HasLoss() })

	playNamed(t, drills, func(d scenario.Drill) string { return d.Name }, func(t *testing.T, d scenario.Drill, done func(scenario.Result)) {
		d.Management = true
		playDrill(t, d, func(result scenario.DrillResult) { done(result.Result) })
	})
}

// TestDrillSeries plays generated drills, half of those with Proxmox VE also with a management network. One in a hundred
// may break a rule, but none with a false certain statement about quorum.
// `NIGHTLY=17 SEEDS=1 go test -v -run TestDrillSeries` tells the story of one.
func TestDrillSeries(t *testing.T) {
	tier.Nightly(t)

	const maxNodes, enough = 6, 30

	seeds := tier.NewSeries(t, 0, 0, 100)
	series := newDrillSeries(t, len(seeds), func(all scenario.Tally) error {
		err := all.Err(tier.MostMisses(all.Runs, 0.01))
		if all.Runs < enough { // A few drills cannot try every rule.
			return err
		}
		return errors.Join(err, all.Checked.Err(), all.Compared.Err(), all.DeadlinesErr())
	})

	for _, seed := range seeds {
		d := scenario.GenerateDrill(seed, maxNodes)
		d.Management = seed%2 == 1 && len(d.Armed) > 0

		t.Run(d.Name, func(drill *testing.T) {
			playDrill(drill, d, func(result scenario.DrillResult) {
				series.add(result)
				for _, v := range result.Violations {
					if t.Log(d.Name, v); tier.OnNewSeeds() { // The log of a subtest that passes is not shown.
						drill.Fail()
					}
				}
			})
		})
	}
}

// playDrill plays a drill beside other tests, and passes its result to done.
func playDrill(t *testing.T, d scenario.Drill, done func(scenario.DrillResult)) {
	inDrillWorld(t, d, func(w scenario.World, pve *pvesim.Cluster) {
		result := scenario.PlayDrill(w, pve, d)
		t.Logf("%v\n%s\ncarried out: %v", d, strings.Join(result.Story, "\n"), result.CarriedOut)
		done(result)
	})
}

// drillSeries adds up drills that are played side by side.
type drillSeries struct {
	mu       sync.Mutex
	tally    scenario.Tally
	wordings map[string]bool
}

// newDrillSeries returns a series whose tally is judged at the end of the test, unless -run has selected some drills.
// If WORDINGS names a file, all subjects, headlines and instructions are written there.
func newDrillSeries(t *testing.T, drills int, judge func(scenario.Tally) error) *drillSeries {
	s := &drillSeries{wordings: map[string]bool{}}

	t.Cleanup(func() {
		t.Logf("tally: %v", s.tally)
		if err := judge(s.tally); err != nil && (s.tally.Runs >= drills || s.tally.False > 0) {
			t.Error(err)
		}

		if file := os.Getenv("WORDINGS"); file != "" {
			if err := os.WriteFile(file, []byte(strings.Join(slices.Sorted(maps.Keys(s.wordings)), "\n")+"\n"), 0o644); err != nil {
				t.Error(err)
			}
		}
	})
	return s
}

func (s *drillSeries) add(result scenario.DrillResult) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.tally.AddDrill(result)
	for _, text := range result.Wordings {
		s.wordings[text] = true
	}
}

// inDrillWorld runs body with the healthy cluster of a drill.
func inDrillWorld(t *testing.T, d scenario.Drill, body func(scenario.World, *pvesim.Cluster)) {
	t.Helper()
	if d.Management {
		inManagedWorld(t, d.Cluster, d.PVE, nil, func(w *world) { body(w, w.Proxmox) })
		return
	}
	inProxmoxWorld(t, d.Cluster, d.PVE, nil, func(w *world) { body(w, w.Proxmox) })
}
