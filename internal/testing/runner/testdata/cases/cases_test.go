// Package cases has tests that fail in the ways that the runner must tell apart.
package cases

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// firstRun reports whether the test has not run before.
func firstRun(t *testing.T) bool {
	return os.Mkdir(filepath.Join(os.Getenv("CASES_STATE"), filepath.Base(t.Name())), 0o700) == nil
}

// stall stops this process for a moment.
func stall(t *testing.T) {
	if err := exec.Command("sh", "-c", "kill -s STOP $PPID; sleep 0.2; kill -s CONT $PPID").Run(); err != nil {
		t.Fatal(err)
	}
}

func TestGood(t *testing.T) {
	tier.RealTime(t)
	stall(t)
	t.Run("skipped", func(t *testing.T) { t.Skip("needs a cluster") })
}

func TestDisturbedOnce(t *testing.T) {
	tier.RealTime(t)
	t.Run("gap", func(t *testing.T) {
		if firstRun(t) {
			stall(t)
			t.Error("the gap is too long")
		}
	})
}

func TestAlwaysWrong(t *testing.T) {
	tier.RealTime(t)
	stall(t)
	t.Error("the gap is too long")
}

func TestNotMarked(t *testing.T) {
	if firstRun(t) {
		stall(t)
		t.Error("the database is locked")
	}
}

func TestPanicsOnce(t *testing.T) {
	tier.RealTime(t)
	if firstRun(t) {
		stall(t)
		panic("no such node")
	}
}

func TestEndsTheProcess(t *testing.T) {
	t.Log("last words")
	os.Exit(3)
}

func TestTierQuick(t *testing.T) { t.Run(tier.Pick(t, "few", "few", "many"), func(*testing.T) {}) }

func TestTierLong(t *testing.T) { tier.Long(t) }

func TestTierNightly(t *testing.T) { tier.Nightly(t) }

func TestTierLongCase(t *testing.T) { t.Run("long", func(t *testing.T) { tier.Long(t) }) }

func TestTierLongerSeries(t *testing.T) {
	t.Run("series", func(t *testing.T) { tier.Series(t, 1, 2, 3) })
}

func TestWrongOnNewSeed(t *testing.T) {
	if tier.NewSeed(t, 0) > 0 {
		t.Error("one message too many")
	}
}

func TestLiesOnNewSeed(t *testing.T) {
	t.Log("it begins")

	if tier.NewSeed(t, 0) > 0 {
		t.Error(tier.FalseNote)
	}
}
