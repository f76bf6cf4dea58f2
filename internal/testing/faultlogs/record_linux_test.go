package faultlogs

import (
	"cmp"
	"flag"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var period = flag.Duration("period", 140*time.Second, "how long each cluster plays faults")

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// TestNewRuns records about 25 runs in each cluster, and judges them.
func TestNewRuns(t *testing.T) {
	tier.Full(t)
	lab.Require(t)
	if err := lab.CheckQdevice(); err != nil {
		t.Fatal(err)
	}

	recordAndJudge(t, Clusters(), 0, "")
}

// recordAndJudge plays faults in each cluster. The clusters have the numbers from first on, which go into their seeds.
func recordAndJudge(t *testing.T, clusters []lab.Spec, first int, pmxcfs string) {
	var runs []Run
	into := cmp.Or(*folder, t.TempDir())
	for i, spec := range clusters {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			err := Record(t.Context(), spec, 10*tier.NewSeed(t, 1)+uint64(first+i), pmxcfs, *period, func(run Run) error {
				runs = append(runs, run)
				return Save(into, run)
			})
			if err != nil {
				t.Error(err)
			}
		})
	}

	if tier.IsMeasurement(t) {
		judgeAll(t, runs)
	} else {
		judgeNew(t, runs)
	}
}

// judgeNew expects the right answer as often as docs/figures.md has it for runs that are new to the rules.
func judgeNew(t *testing.T, runs []Run) {
	const missRate = 5.0 / 91

	var sound, missed int
	for _, run := range runs {
		if run.Doubt != "" || len(run.Logs) == 0 {
			continue
		}
		sound++

		if verdict, answer := judge(t, run, run.Whole()); !verdict.Right || len(verdict.Wrongs) > 0 {
			missed++
			t.Logf("%s is not right: %s %q\ntruth: %v", run.Name, answer, verdict.Wrongs, run.Faults)
		}
	}

	if missed == sound || missed > tier.MostMisses(sound, missRate) {
		t.Errorf("%d of %d runs are not right, and %d were left out", missed, sound, len(runs)-sound)
	}
}
