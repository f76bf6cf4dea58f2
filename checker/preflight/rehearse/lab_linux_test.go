package rehearse_test

import (
	"io"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealRehearsal rehearses once on a slow line with a deep queue. The command runs on another node than the source.
func TestRealRehearsal(t *testing.T) {
	tier.Nightly(t)

	bottleneck := line{mbits: 4, queue: 2 * time.Second}
	w := newWorld(t, buildProgram(t), bottleneck)

	if a := w.ask("a1", "a", "b"); !a.Links[0].Shared() || a.Limit != 0 {
		t.Errorf("the shared link is overlooked, or a limit is advised without evidence")
	}

	a := w.ask("a2", "a1", "b1", "--rehearse", "--step-time", "2s")
	if a.Verdict == preflight.Yes || a.Limit >= bottleneck.rate() {
		t.Errorf("the answer allows more than the line's %v", bottleneck.rate())
	}

	// A machine that stalls causes signs and token losses by itself.
	if q := w.lab.Quality(); q.Doubtful() {
		t.Logf("the rest is not judged: %v", q)
		return
	}
	if w.tokenLosses() > 0 {
		t.Error("the rehearsal cost the token")
	}
	if a.Rehearsal == nil || len(a.Rehearsal.Steps) == 0 || a.Rehearsal.Steps[0].Delivered == 0 {
		t.Error("no load reached the target")
	}
}

// TestRealRehearsals is the series behind ../DESIGN.md. Each of its lines takes six minutes.
func TestRealRehearsals(t *testing.T) {
	tier.Full(t)

	cluster := newWorld(t, buildProgram(t), line{})

	var lines []line
	for _, mbits := range []int64{16, 24, 40} {
		for _, queue := range []time.Duration{20 * time.Millisecond, 200 * time.Millisecond, 2 * time.Second} {
			lines = append(lines, line{mbits: mbits, queue: queue})
		}
	}

	for _, bottleneck := range lines {
		t.Run(bottleneck.String(), func(t *testing.T) {
			w := *cluster
			w.t = t
			w.since = time.Now()
			w.lab.MarkQuality()
			w.must(w.lab.Hub().Set(bottleneck.rule()))

			rehearseAndMigrate(&w, bottleneck)
		})
	}
}

// rehearseAndMigrate rehearses four times, and then sends for a minute at the highest rate that was advised.
//
// A rehearsal promises that it costs no token, and that its advice is below the line's rate and does no harm. It does not
// promise half of the line: it stops at the first sign, and on a queue of 20 ms a sign can come at any rate. There only the
// best of the four must reach half; on longer queues each must.
func rehearseAndMigrate(w *world, bottleneck line) {
	t := w.t
	var advised []migrate.Rate
	var highest migrate.Rate
	var low int

	for _, node := range []string{"a1", "a2", "a1", "a2"} {
		w.waitSafe()
		a := w.ask(node, "a1", "b1", "--rehearse")

		if w.tokenLosses() > 0 {
			t.Error("the rehearsal cost the token")
		}

		// Bursts overflow the shortest queue at any rate, so Corosync's link may really suffer below half of the line.
		suffered := bottleneck.queue <= 20*time.Millisecond && a.Rehearsal != nil && a.Rehearsal.End == migrate.EndSign
		if a.Limit < bottleneck.rate()/2 && !suffered {
			low++
		}

		if a.Verdict != preflight.Conditional || a.Limit >= bottleneck.rate() {
			t.Errorf("%v with a limit of %v, on a line of %v", a.Verdict, a.Limit, bottleneck.rate())
		}

		advised = append(advised, 100*a.Limit/bottleneck.rate())
		highest = max(highest, a.Limit)
	}
	if low > tier.MostMisses(len(advised), 1.0/24) {
		t.Errorf("too many rehearsals advised less than half of the line: %d %%", advised)
	}
	if highest < bottleneck.rate()/2 {
		t.Fatalf("no rehearsal advised half of the line: %d %%", advised)
	}

	w.waitSafe()
	sent := w.migrateFor(time.Minute, highest)
	time.Sleep(5 * time.Second) // A token that was dropped last is missed this much later.

	if w.tokenLosses() > 0 || sent < highest*9/10 {
		t.Errorf("a minute at %v cost the token, or only %v were sent", highest, sent)
	}
	t.Logf("advised %d %% of the line; sent %v; %v", advised, sent, w.lab.Quality())
}

// TestRealOverload shows that the laboratory's load can do the harm that a rehearsal must avoid, and that these tests
// would see it. The line is so slow that the data in flight wait for longer than the token timeout. On the faster lines
// of the series, a token loss is a matter of chance.
func TestRealOverload(t *testing.T) {
	tier.Full(t)

	w := newWorld(t, buildProgram(t), line{mbits: 2, queue: 10 * time.Second})

	w.migrateFor(time.Minute, 0)
	if w.tokenLosses() == 0 {
		t.Error("a minute without a limit cost no token")
	}
}

func TestRealSeparateNetworks(t *testing.T) {
	tier.Nightly(t)

	w := newWorld(t, buildProgram(t), line{mbits: 6, queue: 2 * time.Second, own: true})

	if a := w.ask("a1", "a1", "b1"); a.Verdict != preflight.Unknown || a.Network.Interface != "mig" {
		t.Error("before a rehearsal, the line behind the interface mig must be unknown")
	}

	// The line is far slower than the port, so the rehearsal proves only its rate.
	a := w.ask("a1", "a1", "b1", "--rehearse")
	if a.Rehearsal == nil || a.Rehearsal.End != migrate.EndUnnoticed || a.Verdict != preflight.Conditional || a.Limit == 0 {
		t.Fatal("a link has noticed the load, or the answer has no limit")
	}

	w.migrateFor(30*time.Second, 0)
	if w.tokenLosses() > 0 {
		t.Error("a load on a separate network cost the token")
	}
}

// TestRealStops ends rehearsals in each way while another node sends, and counts what still reaches the target.
func TestRealStops(t *testing.T) {
	tier.Full(t)

	w := newWorld(t, buildProgram(t), line{mbits: 24, queue: 200 * time.Millisecond})

	// Corosync and the probes alone stay far below half of the first step.
	loaded := func() bool {
		before := w.bytesAtTarget()
		time.Sleep(time.Second)

		return w.bytesAtTarget()-before > 128<<10
	}

	stops := []struct {
		name   string
		signal syscall.Signal // 0: the agent hangs
		within time.Duration
	}{
		{"Ctrl-C", syscall.SIGINT, 500 * time.Millisecond},
		{"SIGKILL", syscall.SIGKILL, 500 * time.Millisecond},
		{"SIGSTOP", syscall.SIGSTOP, 500 * time.Millisecond},
		{"the agent hangs", 0, 3 * time.Second},
	}
	for _, stop := range stops {
		w.waitSafe()
		p := w.start("a2", io.Discard, io.Discard, "a1", "b1", "--rehearse", "--step-time", "1m")

		for !loaded() {
			if !p.Running() {
				t.Fatalf("%s: the rehearsal ended before its load", stop.name)
			}
		}

		if stop.signal == 0 {
			w.must(w.agents[1].Do(scenario.Pause))
		} else {
			w.must(p.Signal(stop.signal))
		}

		time.Sleep(stop.within)
		if loaded() {
			t.Errorf("%s: the load continues after %v", stop.name, stop.within)
		}

		w.must(p.Signal(syscall.SIGKILL))
		for _, node := range []string{"a2", "a1", "b1"} {
			w.sh(node, `for i in $(seq 100); do grep -qs 'syswrit[e]' /proc/[0-9]*/cmdline || exit 0; sleep 0.1; done; exit 1`)
		}
	}
}
