package banner_test

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/banner"
)

// TestKeep checks that the file has the line of the newest report, and is never believed once that report is outdated.
func TestKeep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "run", "banner.json")
		var latest atomic.Pointer[checker.Report]

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go banner.Keep(ctx, file, latest.Load)

		publish := func(r *checker.Report) {
			latest.Store(r)
			time.Sleep(time.Second)
			synctest.Wait()
		}
		wantNone := func(when string, now time.Time) {
			if got, ok := banner.Read(file, now); ok {
				t.Errorf("%s: the file is believed: %+v", when, got)
			}
		}

		publish(nil)
		wantNone("before the first report", time.Now())

		for status, state := range []checkertest.State{checkertest.Healthy, checkertest.Degraded, checkertest.Split} {
			r := checkertest.Report(time.Now(), state, 5, 2)
			publish(r)

			want, _ := banner.Of(r, time.Now())
			got, ok := banner.Read(file, time.Now())
			if !ok || got != want || int(got.Status) != status || (got.Text == "") != (status == 0) {
				t.Errorf("state %v: %+v, %v; want %+v", state, got, ok, want)
			}
		}
		wantNone("after the clock was set back", time.Now().Add(-time.Minute))

		time.Sleep(5 * time.Second)
		wantNone("while the judge hangs", time.Now())

		// A healthy cluster is written often enough to stay current.
		for range 12 {
			publish(checkertest.Report(time.Now(), checkertest.Healthy, 5, 2))
			if _, ok := banner.Read(file, time.Now()); !ok {
				t.Error("the line of a healthy cluster is outdated")
			}
		}

		if err := os.Chmod(file, 0o666); err != nil {
			t.Fatal(err)
		}
		wantNone("if others can write it", time.Now())

		publish(&checker.Report{At: time.Now()})
		wantNone("without a cluster", time.Now())

		publish(checkertest.Report(time.Now(), checkertest.Healthy, 5, 2))
		stop()
		synctest.Wait()
		wantNone("after the agent has stopped", time.Now())
	})
}
