package scenario_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// silentLine is the only link between two sites of real daemons. It falls silent on demand.
type silentLine struct {
	*labLine
	holds bool // It delivers the packets of a silence at its end.
}

func newSilentLine(t *testing.T, holds bool) *silentLine {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	w := newLabWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, build(t))
	t.Cleanup(func() { t.Log(w.lab.Quality()) })

	return &silentLine{labLine: &labLine{labWorld: w}, holds: holds}
}

func TestRealDropouts(t *testing.T) {
	tier.Full(t)
	playDropouts(t, newSilentLine(t, false))
}

func TestRealLongStalls(t *testing.T) {
	tier.Full(t)
	playDropouts(t, newSilentLine(t, true))
}

// playDropouts silences a line for less than the token timeout, again and again, and follows the instruction if
// it has a setting. Often none helps, because knet takes the link down whatever the token timeout is.
func playDropouts(t *testing.T, w *silentLine) {
	const length = 2200 * time.Millisecond

	// A dropout that comes close to a split has its page and its all-clear.
	sent, rings := w.dropOut(6, length, 93*time.Second)
	if count := len(w.Messages()); rings > 0 && (count == 0 || count > 3) {
		t.Errorf("%d messages, want one to three", count)
	}
	if rings == 0 {
		t.Fatal("the dropouts have cost no token")
	}

	if strings.Contains(sent, "quorumwatch advise") {
		w.followInstruction()
		w.Sleep(5 * time.Second)

		if sent, rings := w.dropOut(4, length, 25*time.Second); !strings.Contains(sent, "[over]") || rings > 0 || w.Report(1).Standing.State != checker.Safe {
			t.Error("want Safe, no new ring and the end of the alert")
		}
	}

	if sent, _ := w.dropOut(1, 8*time.Second, 0); !strings.Contains(sent, "[critical]") {
		t.Error("a longer cut has paged nobody")
	}
}

// silence lets nothing arrive for some time.
func (w *silentLine) silence(length time.Duration) {
	usual := impair.Rule{Name: "line", From: []string{"a"}, To: []string{"b"}, Both: true}

	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		silent := usual
		silent.Blackout, silent.Delay = !w.holds, max(0, time.Until(end))
		w.must(w.lab.Hub().Set(silent))
	}
	w.must(w.lab.Hub().Set(usual))
}

// dropOut silences the line that many times. It returns the messages of that time, and counts its new rings.
func (w *silentLine) dropOut(count int, length, pause time.Duration) (sent string, rings uint64) {
	start, ring, earlier := time.Now(), w.Ring(), len(w.Messages())

	for range count {
		w.silence(length)
		w.Sleep(pause)
	}

	rings = w.Ring() - ring
	w.t.Logf("%d dropouts of %v: %d new rings; %s", count, length, rings, w.Report(1).Standing.Headline)

	for _, m := range w.Messages()[earlier:] {
		w.t.Logf("%.1f s: %s", m.At.Sub(start).Seconds(), m.Text)
		sent += m.Text
	}
	return sent, rings
}

// TestRealPairsOfStalls checks what the survey assumes: two stalls in a row cost far more tokens than two single ones.
// It then follows the instruction.
func TestRealPairsOfStalls(t *testing.T) {
	tier.Full(t)

	const (
		pairs         = 8
		length, pause = 1400 * time.Millisecond, 11300 * time.Millisecond
	)

	w := newSilentLine(t, true)
	stallInPairs := func() (rings uint64) {
		before := w.Ring()
		for range pairs {
			w.silence(length)
			w.Sleep(300 * time.Millisecond)
			w.dropOut(1, length, pause)
		}
		return w.Ring() - before
	}

	sent, single := w.dropOut(2*pairs, length, pause)
	if strings.Contains(sent, " loses ") {
		t.Error("a message calls late packets lost")
	}

	paired := stallInPairs()

	w.followInstruction()
	w.Sleep(pause)
	cured := stallInPairs()

	t.Logf("new rings: %d in single stalls, %d in pairs, and %d in pairs with the cure", single, paired, cured)
	if paired <= 2*single || cured > 0 {
		t.Error("want most new rings in the pairs, and none with the cure")
	}
}
