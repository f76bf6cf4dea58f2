package agent_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestDrills lets an administrator read the messages and views of simulated clusters, and act on them; scenario.PlayDrill
// has the rules. These drills are always the same, and must break none.
func TestDrills(t *testing.T) {
	tier.NoRace(t)

	drills := tier.Sample(2, scenario.KnownDrills())

	// In the seeds 84 and 85 the administrator does something forbidden.
	for _, seed := range tier.Pick([]uint64{85}, []uint64{84, 85}, []uint64{0, 3, 84, 85}) {
		drills = append(drills, scenario.GenerateDrill(seed, mostDrillNodes))
	}

	playDrills(t, drills, (*testing.T).Error, func(all scenario.Tally) {
		if err := all.Compared.Err(); err != nil {
			t.Error(err)
		}
	})
}

// TestMendedDrills plays the drills that a series has once found. All but the first few take part only at night.
func TestMendedDrills(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	drills := scenario.MendedDrills()
	playDrills(t, drills[:tier.Pick(0, 2, len(drills))], (*testing.T).Error, func(scenario.Tally) {})
}

// TestOpenDrills plays the drills that a series has found, and that are not mended yet. It fails until they are.
func TestOpenDrills(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	playDrills(t, scenario.OpenDrills(), (*testing.T).Error, func(scenario.Tally) {})
}

// TestActions carries out each action that has a drill.
func TestActions(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	playDrills(t, scenario.ActionDrills(), (*testing.T).Error, func(scenario.Tally) {})
}

const mostDrillNodes = 6

// TestDrillSeries plays 300 drills from the seed in NIGHTLY. One in a hundred may break a rule, but none with a false
// certain statement about quorum. `NIGHTLY=17 SEEDS=1 go test -v -run TestDrillSeries` tells the story of one.
func TestDrillSeries(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	var drills []scenario.Drill
	for _, seed := range tier.Series(t, 0, 0, 300) {
		drills = append(drills, scenario.GenerateDrill(seed, mostDrillNodes))
	}

	// The log of a subtest that passes is not shown.
	tell := func(drill *testing.T, violation ...any) { t.Log(drill.Name(), violation) }

	playDrills(t, drills, tell, func(all scenario.Tally) {
		if err := all.Err((len(drills) + 99) / 100); err != nil {
			t.Error(err)
		}
	})
}

// playDrills plays drills side by side, and reports each violation. If all have run, it passes their tally to judge.
// If WORDINGS names a file, it writes all subjects, headlines and instructions there.
func playDrills(t *testing.T, drills []scenario.Drill, report func(*testing.T, ...any), judge func(scenario.Tally)) {
	t.Helper()

	var mu sync.Mutex
	var all scenario.Tally
	wordings := map[string]bool{}

	t.Cleanup(func() {
		t.Logf("tally: %v", all)
		if all.Runs == len(drills) {
			judge(all)
		}

		if file := os.Getenv("WORDINGS"); file != "" {
			if err := os.WriteFile(file, []byte(strings.Join(slices.Sorted(maps.Keys(wordings)), "\n")+"\n"), 0o644); err != nil {
				t.Error(err)
			}
		}
	})

	for _, d := range drills {
		t.Run(d.Name, func(t *testing.T) {
			inDrillWorld(t, d, func(w scenario.World, pve *scenario.PVE) {
				result := scenario.PlayDrill(w, pve, d)
				t.Logf("%v\n%s\ncarried out: %v", d, strings.Join(result.Story, "\n"), result.CarriedOut)
				for _, v := range result.Violations {
					report(t, v)
				}

				mu.Lock()
				defer mu.Unlock()
				all.AddDrill(result)
				for _, text := range result.Wordings {
					wordings[text] = true
				}
			})
		})
	}
}

// drillWorld is a world whose agents may read a simulated Proxmox VE.
type drillWorld struct {
	*world
	pve *scenario.PVE
}

// inDrillWorld runs body with the healthy cluster of a drill.
func inDrillWorld(t *testing.T, d scenario.Drill, body func(scenario.World, *scenario.PVE)) {
	t.Helper()
	pve := sync.OnceValue(func() *scenario.PVE { return d.PVE(time.Now()) })

	inWorld(t, d.Cluster, func(n *node) {
		if pve() != nil {
			readPVE(n, pve())
		}
	}, func(w *world) {
		if pve() != nil {
			defer pve().Close()
		}
		body(drillWorld{w, pve()}, pve())
	})
}

func (w drillWorld) Start(s scenario.Stoppage) {
	if s.What == scenario.Power && w.pve != nil {
		readPVE(w.node(s.Node), w.pve)
	}
	w.world.Start(s)
}
