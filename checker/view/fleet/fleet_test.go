package fleet

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

var start = time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)

// An agent makes the reply to a query.
type agent func(now time.Time) text.Reply

func reports(state checkertest.State, changes ...func(*checker.Report)) agent {
	return func(now time.Time) text.Reply {
		r := checkertest.Report(now, state, 5, 2)
		for _, change := range changes {
			change(r)
		}
		return text.Reply{Address: "a", Report: r, At: now}
	}
}

func refuses(time.Time) text.Reply {
	return text.Reply{Address: "a", Err: errors.New("refused"), Reason: "the connection is refused"}
}

var (
	safe, atRisk, notSafe = reports(checkertest.Healthy), reports(checkertest.Degraded), reports(checkertest.Split)
	stuck                 = reports(checkertest.Healthy, func(r *checker.Report) { r.At = r.At.Add(-time.Minute) })
)

func ask(c Cluster, now time.Time, agents ...agent) Cluster {
	asked := text.ClusterReplies{Name: c.Name}
	for _, a := range agents {
		asked.Replies = append(asked.Replies, a(now))
	}
	return c.After(now, asked, map[string]string{"a": "https://a:8412/"})
}

// TestEverySequence plays all sequences of three answers: a silent cluster says since when, and keeps bad news but no good news.
func TestEverySequence(t *testing.T) {
	answers := []struct {
		agent agent
		state checker.Safety
	}{{safe, checker.Safe}, {atRisk, checker.AtRisk}, {notSafe, checker.NotSafe}, {refuses, checker.SafetyUnknown}, {stuck, checker.SafetyUnknown}}

	for sequence := range 125 {
		c, since, last := New("atlas", start), start, checker.SafetyUnknown

		for step, rest := 1, sequence; step <= 3; step, rest = step+1, rest/5 {
			now, answer := start.Add(time.Duration(step)*AskEvery), answers[rest%5]
			c = ask(c, now, answer.agent)

			silent := answer.state == checker.SafetyUnknown
			if !silent {
				since, last = now, answer.state
			}
			warns := silent && (last == checker.AtRisk || last == checker.NotSafe)

			if c.Name != "atlas" || c.State != answer.state || c.Silent != silent || !c.Since.Equal(since) || c.Heard != (since != start) ||
				(c.LastWhy != "") != warns || warns && c.LastState != last || silent && c.Improvements != "" {
				t.Fatalf("sequence %d, step %d: %+v", sequence, step, c)
			}
		}
	}
}

func TestOrder(t *testing.T) {
	now := start.Add(time.Minute)
	after := func(name string, agents ...agent) Cluster {
		c := New(name, now)
		for _, a := range agents {
			c = ask(c, now, a)
		}
		return c
	}

	p := NewPage([]Cluster{
		after("a safe", safe), after("b gone", safe, refuses), after("c at risk", atRisk), after("d fenced", notSafe, refuses, refuses),
		after("e not safe", notSafe), after("f new"), ask(New("g not asked", start), start, safe),
	}, now)

	var got []string
	for _, c := range p.Clusters {
		got = append(got, c.Name+": "+c.Word())
	}
	want := []string{"d fenced: Unknown", "e not safe: Not safe", "c at risk: At risk", "b gone: Unknown", "g not asked: Unknown", "f new: Unknown", "a safe: Safe"}
	if !slices.Equal(got, want) || p.Title() != "Look at d fenced first." || p.Counts() != "1 not safe, 1 at risk, 4 unknown, 1 safe" || p.Mark() != view.Critical {
		t.Errorf("%s %s: %q", p.Title(), p.Counts(), got)
	}

	if got := NewPage([]Cluster{after("a", safe), after("b", safe)}, now).Title(); got != "All 2 clusters are safe." {
		t.Error(got)
	}
}

// TestPast: a row has the incidents and the silence that any agent knows, and old incidents expire even while no agent answers.
func TestPast(t *testing.T) {
	ended := func(fault string, ago time.Duration, worst checker.Severity) checker.Incident {
		i := checker.Incident{Key: fault, Worst: worst, Since: start.Add(-ago - time.Hour), LastEvidence: start.Add(-ago), Ended: start.Add(-ago)}
		i.Fault.Past = format.TextOf(fault)
		return i
	}
	knows := reports(checkertest.Healthy, func(r *checker.Report) {
		r.Silence = &checker.Silence{Until: start.Add(time.Hour), Reason: "new switch"}
		r.Past = []checker.Incident{
			ended("loss", time.Hour, checker.Warning), ended("outage", 23*time.Hour+30*time.Minute, checker.Critical), ended("old", 25*time.Hour, checker.Critical),
		}
	})
	titles := func(c Cluster) (all string) {
		for _, i := range c.Incidents {
			all += i.Title + ";"
		}
		return all
	}

	c := ask(New("atlas", start), start, safe, knows, refuses)
	if titles(c) != "Outage;Loss;" || c.Silence == nil || c.Silent || !strings.HasPrefix(c.Incidents[0].URL, "https://a:8412/incident/outage?at=") {
		t.Errorf("%+v", c)
	}
	if first := NewPage([]Cluster{ask(New("a quiet one", start), start, safe), c}, start).Clusters[0]; first.Name != "atlas" {
		t.Errorf("%s is listed above a cluster that had an outage", first.Name)
	}
	if later := ask(c, start.Add(time.Hour), refuses); titles(later) != "Loss;" || later.Silence != nil || titles(c) != "Outage;Loss;" {
		t.Errorf("%+v", later)
	}
}

func TestImprovements(t *testing.T) {
	for want, list := range map[string]*checker.Improvements{
		"not computed yet": nil, "nothing to change": {}, "2 things to change": {Open: make([]whatif.Todo, 2)},
	} {
		c := ask(New("atlas", start), start, reports(checkertest.Healthy, func(r *checker.Report) { r.Improvements = list }))
		if c.Improvements != want {
			t.Errorf("got %q, want %q", c.Improvements, want)
		}
	}
}
