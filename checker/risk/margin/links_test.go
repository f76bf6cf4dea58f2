package margin

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
)

// TestLinkEnd checks the changes that follow from reports of a link.
func TestLinkEnd(t *testing.T) {
	const s = time.Second
	type step struct {
		at        time.Duration
		connected bool
		downs     int // -1: not reported
		down, up  time.Duration
	}
	for _, test := range []struct {
		name    string
		reports []step
	}{
		{"steady", []step{{1 * s, true, 3, 0, 0}, {2 * s, true, 3, 0, 0}}},
		{"goes down, comes up", []step{{1 * s, true, 0, 0, 0}, {2 * s, false, 0, 1500 * time.Millisecond, 0}, {3 * s, false, 0, 0, 0}, {4 * s, true, 0, 0, 3500 * time.Millisecond}}},
		{"reported before it is counted", []step{{1 * s, true, 3, 0, 0}, {2 * s, false, 3, 1500 * time.Millisecond, 0}, {3 * s, false, 4, 0, 0}, {4 * s, true, 4, 0, 3500 * time.Millisecond}}},
		{"counted when it is up again", []step{{1 * s, true, 3, 0, 0}, {2 * s, false, 3, 1500 * time.Millisecond, 0}, {4 * s, true, 4, 0, 3 * s}, {5 * s, true, 4, 0, 0}}},
		{"not reported, but counted", []step{{1 * s, true, 3, 0, 0}, {3 * s, true, 4, 1800 * time.Millisecond, 2 * s}, {4 * s, true, 4, 0, 0}}},
		{"counted with the state", []step{{1 * s, true, 3, 0, 0}, {2 * s, false, 4, 1500 * time.Millisecond, 0}, {3 * s, true, 4, 0, 2500 * time.Millisecond}, {4 * s, true, 5, 3300 * time.Millisecond, 3500 * time.Millisecond}}},
		{"unknown after a long gap", []step{{1 * s, true, 3, 0, 0}, {9 * s, false, 8, 0, 0}, {10 * s, true, 8, 0, 9500 * time.Millisecond}}},
		{"the first since the daemon started", []step{{1 * s, true, 0, 0, 0}, {2 * s, true, 1, 1300 * time.Millisecond, 1500 * time.Millisecond}}},
		{"a count that begins is no event", []step{{1 * s, true, -1, 0, 0}, {2 * s, true, 5, 0, 0}, {3 * s, true, 6, 2300 * time.Millisecond, 2500 * time.Millisecond}}},
		{"at the very beginning", []step{{0, true, 0, 0, 0}, {1, false, 0, 1, 0}, {1 * s, true, 0, 0, s/2 + 1}}},
		{"the daemon was restarted", []step{{1 * s, true, 7, 0, 0}, {2 * s, true, 1, 0, 0}, {3 * s, true, 1, 0, 0}}},
	} {
		var e linkEnd
		for _, h := range test.reports {
			if down, up := e.add(&LinkReport{Connected: h.connected, Counted: h.downs >= 0, Downs: uint64(max(h.downs, 0))}, h.at); down != h.down || up != h.up {
				t.Errorf("%s: at %v: down %v, up %v, want %v, %v", test.name, h.at, down, up, h.down, h.up)
			}
		}
	}
}

// TestLinkEndExact checks that a report with the time of the last change is exact, and shows that a link has come up again in the meantime.
func TestLinkEndExact(t *testing.T) {
	const ms = time.Millisecond
	var e linkEnd
	for i, step := range []struct {
		at, since  time.Duration // as reported; since 0: not reported
		connected  bool
		downs      uint64
		down, want time.Duration
	}{
		{1000 * ms, 0, true, 1, 0, 0},
		{2000 * ms, 1100 * ms, false, 1, 1100 * ms, 0},
		{3000 * ms, 1110 * ms, false, 2, 0, 0},                // the same, counted
		{4000 * ms, 2900 * ms, true, 2, 0, 2900 * ms},         // the link was up before the last report arrived, which was older
		{5000 * ms, 2905 * ms, true, 2, 0, 0},                 // the same again
		{6000 * ms, 5800 * ms, true, 2, 5600 * ms, 5800 * ms}, // down and up
		{7000 * ms, 5800 * ms, true, 3, 0, 0},                 // and counted
		{8000 * ms, 0, true, 4, 7300 * ms, 7500 * ms},         // another one, only counted
	} {
		report := LinkReport{Connected: step.connected, Counted: true, Downs: step.downs}
		if step.since > 0 {
			report.For = step.at - step.since
		}
		if down, up := e.add(&report, step.at); down != step.down || up != step.want {
			t.Errorf("step %d: down %v, up %v, want %v, %v", i, down, up, step.down, step.want)
		}
	}
	for at, want := range map[time.Duration]bool{1050 * ms: true, 1100 * ms: false, 2899 * ms: false, 2900 * ms: true, 5700 * ms: false, 5800 * ms: true} {
		if up, known := e.state(at); !known || up != want {
			t.Errorf("at %v: %v (known %v)", at, up, known)
		}
	}
}

// twoNodes returns a cluster of the nodes 1 and 2 on these links.
func twoNodes(links ...int) *model.Cluster {
	c := &model.Cluster{Nodes: []model.Node{{ID: 1}, {ID: 2}}}
	for _, l := range links {
		c.Links = append(c.Links, model.Link{Number: l})
	}
	return c
}

// TestLinkLogTwin compares the known state of a link with the real one, for reports at random times. It may differ only between two reports.
func TestLinkLogTwin(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	w := newLinkLog(twoNodes(0))
	var turns []time.Duration // the link goes down, up, down ...
	for at := 2 * time.Second; at < 5*time.Minute; at += time.Second + time.Duration(random.Int64N(int64(20*time.Second))) {
		turns = append(turns, at)
	}
	up := func(at time.Duration) bool {
		n := 0
		for n < len(turns) && turns[n] <= at {
			n++
		}
		return n%2 == 0
	}
	for at := time.Second; at < 5*time.Minute; at += 100*time.Millisecond + time.Duration(random.Int64N(int64(500*time.Millisecond))) {
		w.add(&LinkReport{From: 1, To: 2, Connected: up(at)}, at)
		then := at - time.Duration(random.Int64N(int64(4*time.Second)))
		got, known := w.end(0, 1, 0).state(then)
		if then < time.Second {
			if known {
				t.Fatalf("at %v the state is known", then)
			}
			continue
		}
		const apart = 600 * time.Millisecond
		if !known || got != up(then) && up(then-apart) == up(then) && up(then+apart) == up(then) {
			t.Fatalf("at %v of %v: up %v (known: %v)", then, at, got, known)
		}
	}
	taken := w.take(5 * time.Minute)
	for i, c := range taken {
		if c.up != (i%2 == 1) || (c.at-turns[i]).Abs() > 600*time.Millisecond {
			t.Fatalf("change %d: %+v, it was at %v", i, c, turns[i])
		}
	}
	if len(taken) < len(turns)-1 || len(w.take(time.Hour)) > 0 {
		t.Errorf("%d changes taken of %d", len(taken), len(turns))
	}
}

// TestLinkLogIgnores checks that reports of unknown nodes and links, and late ones, are ignored.
func TestLinkLogIgnores(t *testing.T) {
	w := newLinkLog(twoNodes(0, 3))
	for _, report := range []LinkReport{{From: 9, To: 2}, {From: 1, To: 9}, {From: 1, To: 2, Link: 1}} {
		w.add(&report, time.Second)
	}
	w.add(&LinkReport{From: 2, To: 1, Link: 3, Connected: true}, 2*time.Second)
	w.add(&LinkReport{From: 2, To: 1, Link: 3}, time.Second)
	if up, known := w.end(1, 0, 1).state(2 * time.Second); !up || !known {
		t.Error("the late report counts")
	}
	for at, connected := range []bool{true, false, true} { // the trace has begun in the meantime
		w.add(&LinkReport{From: 1, To: 2, Link: 3, Connected: connected}, time.Duration(at-2)*time.Second)
		w.add(&LinkReport{From: 1, To: 2, Link: 3, Connected: true}, time.Second)
	}
	if len(w.changes) > 0 {
		t.Errorf("%+v", w.changes)
	}
}
