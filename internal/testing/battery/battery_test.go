//go:build linux

package battery

import (
	"context"
	"encoding/csv"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var (
	runsFlag    = flag.String("runs", "", "play only the runs whose `regexp` matches \"CASE, SETTINGS\"")
	daemonsFlag = flag.Int64("daemons", 20, "the `number` of daemons that run at the same time; far more can make two cores unusable")
	resultsFlag = flag.String("results", "", "append the results to this `file`")
)

// longestRun ends a run whose daemons spin, as they can in a partial partition.
const longestRun = 5 * time.Minute

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// TestBattery plays all cases on real Corosync, and checks the new results as the quick tests check the stored ones.
func TestBattery(t *testing.T) {
	lab.Require(t)
	tier.Full(t)

	selected, err := regexp.Compile(*runsFlag)
	if err != nil {
		t.Fatal(err)
	}
	program, record := buildTraffic(t), newRecorder(t)

	var playing sync.WaitGroup
	daemons := semaphore.NewWeighted(*daemonsFlag)

	for _, c := range trials() {
		weight := min(int64(c.nodes()), *daemonsFlag)
		if c.busy || c.nodes() >= large.nodes() {
			weight = *daemonsFlag
		}

		for _, v := range c.variants {
			if !selected.MatchString(c.name()+", "+v.name) || daemons.Acquire(t.Context(), weight) != nil {
				continue
			}

			playing.Go(func() {
				defer daemons.Release(weight)

				ctx, cancel := context.WithTimeout(t.Context(), longestRun)
				defer cancel()

				if x, err := play(ctx, c, v, program); err != nil {
					t.Errorf("%s, %s: %v", c.name(), v.name, err)
				} else {
					record.add(x)
				}
			})
		}
	}
	playing.Wait()

	if *runsFlag == "" {
		checkVerdicts(t, record.results)
		checkTolerance(t, record.results)
	}
}

func buildTraffic(t *testing.T) string {
	program := filepath.Join(t.TempDir(), "traffic")

	out, err := exec.Command("gcc", "-O1", "testdata/traffic.c", "-o", program, "-lcpg", "-lquorum", "-lpthread").CombinedOutput()
	if err != nil {
		t.Fatalf("gcc (Debian: apt-get install gcc libcpg-dev libquorum-dev): %v: %s", err, out)
	}
	return program
}

// recorder collects results, and writes each one at once, so that an interrupted battery keeps what it has measured.
type recorder struct {
	t       *testing.T
	mu      sync.Mutex
	out     *csv.Writer
	results []result
}

func newRecorder(t *testing.T) *recorder {
	out := t.Output()
	if *resultsFlag != "" {
		file, err := os.OpenFile(*resultsFlag, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		out = io.MultiWriter(out, file)
	}

	return &recorder{t: t, out: csv.NewWriter(out)}
}

func (r *recorder) add(x result) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.results = append(r.results, x)
	if err := r.out.WriteAll([][]string{x.row()}); err != nil {
		r.t.Error(err)
	}
}
