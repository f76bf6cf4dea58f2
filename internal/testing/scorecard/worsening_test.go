package scorecard

import (
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

func TestGenerateWorsening(t *testing.T) {
	kinds, lines := map[Kind]bool{}, map[Line]bool{}

	for seed := range uint64(600) {
		c := GenerateWorsening(seed)
		kinds[c.Kind], lines[c.Line] = true, true

		if !reflect.DeepEqual(c, GenerateWorsening(seed)) || strings.Contains(c.String(), "\n") {
			t.Fatalf("not repeatable, or not one line: %v", c)
		}
		if slices.ContainsFunc(c.Faults, func(f fault.Fault) bool { return f.Link >= c.Cluster.Links || f.From >= f.Until }) {
			t.Errorf("a fault has no link or no time: %v", c)
		}
	}

	if len(kinds) != len(WorseningKinds()) || len(lines) != 9 {
		t.Errorf("only %v and %v were generated", kinds, lines)
	}
}

func TestJitterKeepsOrder(t *testing.T) {
	for _, spread := range []fault.Spread{fault.Pareto, fault.Normal} {
		c := Case{Cluster: threeNodes(1), Faults: []fault.Fault{
			{What: fault.Jitters, Nodes: []uint32{3}, Until: time.Minute, Wait: 100 * time.Millisecond, Spread: spread, Step: 100 * time.Millisecond},
		}}
		n := c.network(c.timeline()...)

		var last, longest time.Duration
		differs := false
		for at := time.Duration(0); at < time.Minute; at += 10 * time.Millisecond {
			delay := n.At(3, 1, 0, at).Delay
			if at+delay < last {
				t.Fatalf("%s: the packet of %v overtakes another", spread, at)
			}
			last, longest, differs = at+delay, max(longest, delay), differs || delay != n.At(1, 3, 0, at).Delay
		}

		if !differs || longest < 200*time.Millisecond || longest > time.Second != (spread == fault.Pareto) {
			t.Errorf("%s: the longest delay is %v; the directions differ: %v", spread, longest, differs)
		}
	}
}

func TestReferenceRule(t *testing.T) {
	const ms, s = time.Millisecond, time.Second

	for name, x := range map[string]struct {
		fault fault.Fault
		want  []time.Duration
	}{
		"40 ms more are half of the mean after 30 s": {fault.Fault{What: fault.Queues, From: 100 * s, Wait: 20 * ms}, []time.Duration{189 * s}},
		"18 ms more":      {fault.Fault{What: fault.Queues, From: 100 * s, Wait: 9 * ms}, nil},
		"always as slow":  {fault.Fault{What: fault.Queues, Wait: 50 * ms}, nil},
		"only loss":       {fault.Fault{What: fault.Loses, From: 100 * s, Loss: 0.3}, nil},
		"each recurrence": {fault.Fault{What: fault.Queues, From: 100 * s, Wait: 20 * ms, Every: 300 * s, For: 100 * s}, []time.Duration{189 * s, 489 * s}},
	} {
		x.fault.Nodes, x.fault.Until = []uint32{3}, 600*s
		c := Case{Cluster: threeNodes(1), Faults: []fault.Fault{x.fault}}

		if got := referenceAlarms(c, c.network(c.timeline()...), 600*s); !slices.Equal(got, x.want) {
			t.Errorf("%s: fires at %v, want %v", name, got, x.want)
		}
	}
}

func TestCallsFencePossible(t *testing.T) {
	for text, want := range map[string]bool{
		"If link 1 fails, all four nodes may be fenced":                                    true,
		"b1 loses quorum; b1 will be fenced in 61 to 67 s":                                 true,
		"No node will be fenced, and guests keep running":                                  false,
		"all nodes keep quorum, but only over a link that loses packets":                   false,
		"if this happens again, you will be notified only if a node is about to be fenced": false,
		"no node will be fenced now; without quorum, b1 would be fenced anyway":            true,
	} {
		if got := (Message{Status: "firing", Text: text}).callsFencePossible(); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}

// TestJudgeWorsening judges a line that costs a token at 100 s, splits the cluster at 200 s, and fences a node at 270 s.
func TestJudgeWorsening(t *testing.T) {
	const s = time.Second
	warn, alarm := checker.Warning.String(), checker.Critical.String()

	r := &Record{
		Case:  Case{Kind: WorsensFast, Cluster: threeNodes(1), Faults: []fault.Fault{{What: fault.Loses, Nodes: []uint32{3}, From: 10 * s, Until: 300 * s}}},
		Lasts: 300 * s, FirstLoss: 100 * s, Split: 200 * s, Countdown: 199 * s, Fenced: 270 * s,
		Messages: []Message{
			{At: 80 * s, Status: "firing", Severity: warn},
			{At: 120 * s, Status: "resolved"},
			{At: 150 * s, Status: "firing", Severity: warn},
			{At: 212 * s, Status: "firing", Severity: alarm, Kind: "watchdog"},
		},
	}
	for at := tick; at <= r.Lasts; at += tick {
		m := moment{calm: at <= 50*s || at > 60*s && at <= 70*s || at > 120*s && at <= 150*s}
		m.alert = !m.calm
		for _, worse := range []time.Duration{r.FirstLoss, r.Split} {
			if at >= worse {
				m.truth++
			}
		}
		r.moments = append(r.moments, m)
	}

	want := Worsening{Fell: 200, CalmAfterSign: 40, CalmAfterWarning: 30, Ends: 1, TooGood: 40, Countdown: 199, FenceCalled: 212}
	if got := *judgeWorsening(r); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestFalseAlarmsOnTwins(t *testing.T) {
	warn, alarm, end := Message{Status: "firing", Severity: "warning"}, Message{Status: "firing", Severity: "critical"}, Message{Status: "resolved"}

	for _, x := range []struct {
		line     Line
		messages []Message
		want     int
	}{
		{NewRoute, []Message{warn, end}, 0},
		{NewRoute, []Message{alarm}, 1},
		{Backups, []Message{warn, end, warn, end, warn}, 2},
		{AlwaysJitters, []Message{warn}, 1},
	} {
		w := Worsening{Line: x.line}
		if w.countFalseAlarms(x.messages, 0); w.FalseAlarms != x.want {
			t.Errorf("%+v: %d", x, w.FalseAlarms)
		}
	}
}

// TestReportWorsening: a row of the slow lines fails if they are told later, and does not count the fast ones.
func TestReportWorsening(t *testing.T) {
	lines := func(told float64) (all []Result) {
		for k := range 12 {
			all = append(all, Result{Case: string(rune('a' + k)), Kind: WorsensSlowly, Told: told, FirstLoss: 900, Worsening: &Worsening{Fell: halfHour}})
		}
		return all
	}

	failures := Report(io.Discard, lines(1000), lines(800))
	if len(failures) != 1 || !strings.Contains(failures[0], "half an hour or more to fall: told before the first lost token") {
		t.Errorf("the failures are %q", failures)
	}
}
