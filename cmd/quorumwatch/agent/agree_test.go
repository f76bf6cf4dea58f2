package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func (w *world) readCluster() whatif.Cluster {
	c, err := whatif.ReadCluster("corosync.conf", []byte(w.layout.Conf()), nil, "")
	if err != nil {
		w.t.Fatal(err)
	}

	return c
}

// cutFor cuts some nodes off for a while.
func (w *world) cutFor(nodes []uint32, d time.Duration) {
	w.SetNetwork([]scenario.Failure{w.layout.Isolate(nodes)})
	w.Sleep(d)
	w.SetNetwork(nil)
}

// mayStop returns what preflight answers on a node about stopping it.
func (w *world) mayStop(node uint32) *preflight.Answer {
	r := w.Report(node)
	state, err := preflight.FromReport(w.readCluster(), r, r.At)
	if err != nil {
		w.t.Fatal(err)
	}

	answer, err := state.Ask(preflight.Question{Nodes: []string{r.Node.Name}})
	if err != nil {
		w.t.Fatal(err)
	}

	return answer
}

// TestLostDeviceWithoutSites checks that the cluster is at risk although no single failure costs more, and that preflight
// forbids what the page forbids.
func TestLostDeviceWithoutSites(t *testing.T) {
	tier.NoRace(t)

	c := scenario.Cluster{Sites: []int{4}, Links: 2, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}

	inWorld(t, c, func(n *simulation.Node) { n.Config.Settings.Sites = nil }, func(w *world) {
		w.Sleep(10 * time.Second)
		if s := w.Report(1).Standing; s.State != checker.Safe || len(s.SinglePoints) > 0 || w.mayStop(1).Verdict >= preflight.No {
			t.Fatalf("healthy: %s: %s; %v", s.Word(), s.Reason, s.SinglePoints)
		}

		w.SetNetwork([]scenario.Failure{w.layout.CutDevice([]uint32{1, 2, 3, 4})})
		w.Sleep(15 * time.Second)

		if s := w.Report(1).Standing; s.State != checker.AtRisk || s.Ground != checker.ReasonDevice {
			t.Errorf("%s: %s", s.Word(), s.Reason)
		}
		if s, answer := w.Report(1).Standing, w.mayStop(1); (s.Instruction.Avoid != "") != (answer.Verdict == preflight.No) {
			t.Errorf("the page says %q, and preflight %q", s.Advice, answer.Headline)
		}
	})
}

// TestExampleIsWhatChanged loses the device of three nodes with lms. Their only link was always a single point of failure.
func TestExampleIsWhatChanged(t *testing.T) {
	tier.NoRace(t)

	c := scenario.Cluster{Sites: []int{3}, Links: 1, Device: &scenario.Device{Algorithm: "lms", TieBreaker: "lowest"}}

	inWorld(t, c, nil, func(w *world) {
		w.SetNetwork([]scenario.Failure{w.layout.CutDevice([]uint32{1, 2, 3})})
		w.Sleep(15 * time.Second)

		s := w.Report(1).Standing
		if s.State != checker.AtRisk || !strings.Contains(s.Detail.String(), "node a1") {
			t.Errorf("%s: %s; %s", s.Word(), s.Reason, s.Detail)
		}
		if want := []string{"node a1", "node a2", "node a3", "link 0"}; !slices.Equal(s.SinglePoints, want) {
			t.Errorf("single points %q, want %q", s.SinglePoints, want)
		}
		if answer := w.mayStop(1); s.Instruction.Avoid == "" || answer.Verdict != preflight.No {
			t.Errorf("the page says %q, and preflight %q", s.Advice, answer.Headline)
		}
	})
}

// TestOneOutage cuts a node off once, for a generated time, on hosts without a watchdog. No view may expect a reset or allow
// a second stop, the incident must last as long as the cut, and afterwards no forecast may rest on it.
func TestOneOutage(t *testing.T) {
	tier.Long(t)

	c := scenario.Cluster{Sites: []int{3}, Links: 1}
	for _, seed := range tier.Series(t, 1, 1, 10) {
		length := time.Duration(20+rand.New(rand.NewPCG(seed, 0)).IntN(30)) * time.Second

		t.Run(fmt.Sprint(length), func(t *testing.T) {
			inWorld(t, c, func(n *simulation.Node) { n.Config.NoWatchdog = true }, func(w *world) {
				w.Sleep(80 * time.Second)
				w.expectNoResets(w.Report(1))

				w.SetNetwork([]scenario.Failure{c.Isolate([]uint32{3})})
				w.Sleep(length)
				w.expectNoResets(w.Report(3))
				if answer := w.mayStop(1); answer.Verdict != preflight.No {
					t.Errorf("during the split: %s", answer.Headline)
				}

				w.SetNetwork(nil)
				w.Sleep(75 * time.Second)

				r := w.Report(1)
				if len(r.Past) != 1 || (incident.Lasted(&r.Past[0])-length).Abs() > 300*time.Millisecond {
					t.Errorf("a cut of %v: %+v", length, r.Past)
				}
				if f := r.Forecast; r.Standing.State != checker.Safe || f == nil || len(f.Network) > 0 || f.TokenLoss.Every > 0 {
					t.Errorf("%s, with the forecast %+v", r.Standing.Word(), f)
				}
			})
		})
	}
}

// expectNoResets checks the front page, the table of next failures, the cut, and the input of what-if page, plan and check.
func (w *world) expectNoResets(r *checker.Report) {
	w.t.Helper()

	if steps := view.New(r).Steps; r.Outcome == nil && steps[len(steps)-1].When != "never" {
		w.t.Errorf("the page: %+v", steps[len(steps)-1])
	}
	for _, f := range r.Standing.Next {
		if len(f.Now.Loses) > 0 && !strings.Contains(f.Now.Text, "no node will be fenced") {
			w.t.Errorf("%s: %s", f.Name, f.Now.Text)
		}
	}
	if r.Outcome != nil && view.ResetsOf(r.Outcome) != view.ResetsNone {
		w.t.Errorf("the cut: %s", r.Outcome.Text)
	}
	if in, _ := present.Input(w.readCluster(), present.Evidence{Report: r, AgentNow: r.At}); in.Armed == nil || len(in.Armed) > 0 {
		w.t.Errorf("what if: armed are %#v", in.Armed)
	}
}

// TestRepairedCutsLeaveNothing cuts a node off twice, with a pause in which the first incident ends. Each cut needed a
// repair, so its calm period covers its return.
func TestRepairedCutsLeaveNothing(t *testing.T) {
	tier.Long(t)

	inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 1}, nil, func(w *world) {
		for range 2 {
			w.cutFor([]uint32{3}, 20*time.Second)
			w.Sleep(100 * time.Second)
		}

		w.Sleep(2 * time.Minute) // The second calm period is twice the pause.

		if r := w.Report(1); len(r.Past) != 2 || r.Standing.State != checker.Safe || r.Forecast.TokenLoss.Every > 0 {
			t.Errorf("%d past incidents, %s, with the forecast %+v", len(r.Past), r.Standing.Word(), r.Forecast)
		}
	})
}

// TestFaultThatReturns lets the paths of a node lose packets several times, with pauses in which the first incident ends.
// The second stays open for twice that pause. Once the fault counts as recurring, the forecast rests on it.
func TestFaultThatReturns(t *testing.T) {
	tier.Nightly(t)

	after := func(times int, check func(w *world, r *checker.Report)) func(*testing.T) {
		return func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 1}, nil, func(w *world) {
				for range times {
					w.SetNetwork([]scenario.Failure{w.layout.Between([]uint32{3}, []uint32{1, 2}, scenario.AllLinks, 0.2)})
					w.Sleep(20 * time.Second)
					w.SetNetwork(nil)
					w.Sleep(100 * time.Second)
				}

				r := w.Report(1)
				if len(r.Past) != 1 || len(r.Incidents) == 0 || r.Incidents[0].Verdict.Occurrences().Count != times || r.Standing.State == checker.Safe {
					w.t.Fatalf("%s; %d past incidents; open: %+v", r.Standing.Word(), len(r.Past), r.Incidents)
				}
				check(w, r)
			})
		}
	}

	t.Run("twice", after(2, func(w *world, _ *checker.Report) {
		w.Sleep(150 * time.Second)
		if r := w.Report(1); len(r.Past) != 2 || r.Standing.State != checker.Safe || r.Forecast.TokenLoss.Every > 0 {
			w.t.Errorf("after it has stayed away: %s, with the forecast %+v", r.Standing.Word(), r.Forecast)
		}
	}))
	t.Run("recurring", after(policy.Recurs, func(w *world, r *checker.Report) {
		if !r.Forecast.TokenLoss.Within(time.Hour) {
			w.t.Errorf("the forecast is %+v", r.Forecast)
		}
	}))
}
