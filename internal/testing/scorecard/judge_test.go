package scorecard

import (
	"math"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

func TestFigureIn(t *testing.T) {
	for _, x := range []struct {
		subject string
		what    fault.What
		want    float64 // 0: none
	}{
		{"[warning] lab: a2 loses 1.2 % of its packets (12 of 1000 in 5 s)", fault.Loses, 0.012},
		{"[warning] lab: a2 loses packets (30 of 1000 in 7 s)", fault.Loses, 0.03},
		{"[warning] lab: a2 loses packets", fault.Loses, 0},
		{"[warning] lab: the line stops for 2.2 s, 5 times in 7 minutes", fault.Silent, 2.2},
		{"[warning] lab: the port is full: packets wait 300 ms", fault.Queues, 0.3},
		{"[critical] lab: 4 of 5 hosts stood still for up to 8 s", fault.HostStalls, 8},
		{"[critical] lab: b1 will lose quorum in 5 s", fault.Silent, 0},
	} {
		if got, found := figureIn(x.subject, x.what); found != (x.want > 0) || math.Abs(got-x.want) > 1e-9 {
			t.Errorf("%s: %v, want %v", x.subject, got, x.want)
		}
	}
}

func TestJudgeFigure(t *testing.T) {
	loss := Case{Faults: []fault.Fault{{What: fault.Loses, Until: time.Minute, Loss: 0.02}}}.timeline()[0]

	for subject, want := range map[string]Figure{"2.9 %": TrueFigure, "3.9 %": FalseFigure, "1.2 %": FalseFigure, "some": NoFigure} {
		if got := judgeFigure(loss, []Message{{At: 30 * time.Second, Status: "firing", Subject: subject}}); got != want {
			t.Errorf("%s for 2 %%: %s, want %s", subject, got, want)
		}
	}
}

func TestStatements(t *testing.T) {
	const s = time.Second

	// Node 3 is cut off from 10 to 50 s, and has no quorum from 16 to 52 s.
	c := Case{Cluster: threeNodes(1), Faults: []fault.Fault{{What: fault.Silent, Nodes: []uint32{3}, Link: fault.AllLinks, From: 10 * s, Until: 50 * s}}}
	q := newQuorumLog(c, c.timeline())
	for at := tick; at <= 100*s; at += tick {
		q.note(1, true, false)
		q.note(2, true, false)
		q.note(3, at < 16*s || at >= 52*s, false)
	}

	for _, x := range []struct {
		statement
		wrong, unchecked int
	}{
		{statement{at: 17 * s, node: 3, says: quorate}, 0, 0},
		{statement{at: 19 * s, node: 3, says: quorate}, 1, 0},
		{statement{at: 12 * s, node: 3, says: inquorate}, 1, 0},
		{statement{at: 11 * s, node: 3, says: inquorate, future: true}, 0, 0},
		{statement{at: 11 * s, node: 3, says: quorate, future: true}, 1, 0},
		{statement{at: 11 * s, node: 1, says: inquorate, future: true}, 1, 0},
		{statement{at: 40 * s, node: 3, says: inquorate, future: true}, 0, 1},
	} {
		q.statements = []statement{x.statement}
		if v := q.judge(nil); len(v.wrong) != x.wrong || v.unchecked != x.unchecked || v.checked+v.unchecked != 1 {
			t.Errorf("%v: %+v", x.statement, v)
		}
	}

	q.statements = nil
	if v := q.judge([]Message{{At: 20 * s, From: 3, Status: "firing", Result: "runs"}}); len(v.wrong) != 1 {
		t.Errorf("a false result: %+v", v)
	}
}

func TestMostInTenMinutes(t *testing.T) {
	var sent []Message
	for minute := range 12 {
		at := time.Duration(minute) * time.Minute
		sent = append(sent, Message{At: at, From: 1, Status: "firing", Phase: "recovered"}, Message{At: at, From: uint32(2 + minute%2)})
	}
	sent[0].Phase = "danger"

	if all, limited := mostInTenMinutes(sent), mostInTenMinutes(withoutFreePasses(sent[:10])); all != 10 || limited != 4 {
		t.Errorf("%d in all, and %d of the first five are limited; want 10 and 4", all, limited)
	}
}
