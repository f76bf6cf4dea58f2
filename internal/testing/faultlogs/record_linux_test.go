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

var (
	period     = flag.Duration("period", 140*time.Second, "how long each cluster plays faults")
	pmxcfsPath = flag.String("pmxcfs", "pmxcfs", "the `program` behind /etc/pve, for the tests that need it")
)

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// TestNewRuns records about 150 runs, and judges them.
func TestNewRuns(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	if err := lab.CheckQdevice(); err != nil {
		t.Fatal(err)
	}

	recordAndJudge(t, Clusters(), 0, "")
}

// TestNewRunsOfHosts records about 100 runs of nodes with pmxcfs, and judges them.
func TestNewRunsOfHosts(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)

	recordAndJudge(t, HostClusters(), len(Clusters()), program(t, *pmxcfsPath))
}

// program returns the path of a program, or skips the test.
func program(t *testing.T, name string) string {
	path, err := lab.FindProgram(name)
	if err != nil {
		t.Skipf("needs %s, which the tests do not build: put it on the PATH", name)
	}
	return path
}

// recordAndJudge plays faults in each cluster. The clusters have the numbers from first on, which go into their seeds.
func recordAndJudge(t *testing.T, clusters []lab.Spec, first int, pmxcfs string) {
	var runs []Run
	into := cmp.Or(*folder, t.TempDir())
	for i, spec := range clusters {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			err := Record(t.Context(), spec, 10*tier.Seed(t, 1)+uint64(first+i), pmxcfs, *period, func(run Run) error {
				runs = append(runs, run)
				return Save(into, run)
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	judgeAll(t, runs)
}
