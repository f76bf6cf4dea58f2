package scenario_test

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// preflightState is a cluster with faults, some work, and the answer that the work deserves.
type preflightState struct {
	name    string
	cluster scenario.Cluster
	faults  []scenario.Failure
	work    scenario.Work
	want    verdict
}

type verdict int

const (
	harmless verdict = iota // a yes, with or without a condition, and the work costs no quorum
	costly                  // a no, and the work costs quorum
	risky                   // a no that names the faulty link; chance would decide what the work costs
)

// preflightStates returns the states that are tried at night.
func preflightStates() []preflightState {
	three := scenario.Cluster{Sites: []int{2, 1}, Links: 2}
	five := scenario.Cluster{Sites: []int{2, 2, 1}, Links: 1}
	pair := scenario.Cluster{Sites: []int{1, 1}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	four := scenario.Cluster{Sites: []int{2, 2}, Links: 2, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	lms := scenario.Cluster{Sites: []int{2, 1}, Links: 1, Device: &scenario.Device{Algorithm: "lms", TieBreaker: "lowest"}}

	ids := func(nodes ...uint32) []uint32 { return nodes }
	with := func(faults ...scenario.Failure) []scenario.Failure { return faults }

	threeCut := three.Between(ids(1, 2), ids(3), 0, 1)
	threeLossy := three.Between(ids(1, 2), ids(3), 1, 0.1)
	fourCut := four.Between(ids(1, 2), ids(3, 4), 0, 1)

	// The laboratory's device is reached through the port of link 0.
	pairOnTwo := pair
	pairOnTwo.Links = 2
	unplug := pairOnTwo.LinkWork(0)
	unplug.Fault.Parts = append(unplug.Fault.Parts, pairOnTwo.CutDevice(ids(1, 2)).Parts...)

	stopped := func(c scenario.Cluster, node uint32) scenario.Failure { return c.Stop(fault.CorosyncStopped, node) }

	return []preflightState{
		{"one of three", three, nil, three.StopWork(3), harmless},
		{"the larger site", three, nil, three.SiteWork("a"), costly},
		{"one of two links", three, nil, three.LinkWork(0), harmless},
		{"the last link", three, with(threeCut), three.LinkWork(1), costly},
		{"the last link of a node", three, with(threeCut), three.PortWork(1, 3), costly},
		{"a node beside a dead line", three, with(threeCut), three.PowerWork(1), harmless},
		{"a node beside a failing line", three, with(threeCut, threeLossy), three.StopWork(2), risky},
		{"the second of three", three, with(stopped(three, 3)), three.StopWork(2), costly},
		{"one of three sites", five, nil, five.SiteWork("a"), harmless},
		{"a site without the witness", five, with(stopped(five, 5)), five.SiteWork("b"), costly},

		{"device: one of two", pair, nil, pair.PowerWork(1), harmless},
		{"device: itself, for one node", pair, with(stopped(pair, 2)), pair.DeviceWork(), costly},
		{"device: the only link", pair, nil, pair.LinkWork(0), costly},
		{"device: the port of its path", pairOnTwo, nil, unplug, harmless},
		{"device: that port, for one node", pairOnTwo, with(stopped(pair, 2)), unplug, costly},
		{"device: a site", four, nil, four.SiteWork("a"), harmless},
		{"device: itself", four, nil, four.DeviceWork(), harmless},
		{"device: a site without qnetd", four, with(four.Stop(fault.QnetdStopped, 0)), four.SiteWork("b"), costly},
		{"device: a node without qnetd", four, with(four.Stop(fault.QnetdStopped, 0)), four.StopWork(4), harmless},
		{"device: the site that reaches it", four, with(four.CutDevice(ids(1, 2))), four.SiteWork("b"), costly},
		{"device: the site that lost it", four, with(four.CutDevice(ids(1, 2))), four.SiteWork("a"), harmless},
		{"device: the last link", four, with(fourCut), four.LinkWork(1), costly},
		{"device: a node's last link to a site", four, with(fourCut), four.PortWork(1, 4), risky},
		{"device: the third of four", four, with(four.PowerOff(ids(3, 4))), four.StopWork(2), costly},
		{"device: lms, two of three", lms, nil, lms.SiteWork("a"), harmless},
		{"device: lms, a node without qnetd", lms, with(lms.Stop(fault.QnetdStopped, 0)), lms.StopWork(3), costly},
	}
}

// TestRealPreflight does what preflight was asked about, on real daemons: it stops one node of three after a yes, and a
// second one after a no. It also tries preflightStates in turn, each of which takes about a minute.
func TestRealPreflight(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)
	program := build(t)

	t.Run("a yes and a no", func(t *testing.T) {
		three := scenario.Cluster{Sites: []int{2, 1}, Links: 2}
		_, tried := playWork(t, program, scenario.Scenario{Cluster: three}, three.StopWork(3), three.StopWork(2))
		if tried != (scenario.Tried{Yes: 1, No: 1}) {
			t.Errorf("confirmed: %+v", tried)
		}
	})

	for _, s := range tier.InTurn(2, preflightStates()) {
		t.Run(s.name, func(t *testing.T) {
			answer, tried := playWork(t, program, scenario.Scenario{Cluster: s.cluster, Faults: s.faults}, s.work)

			switch {
			case s.want == harmless && tried.Yes != 1, s.want == costly && tried.No != 1:
				t.Errorf("the answer is %v, and was confirmed as %+v", answer.Verdict, tried)
			case s.want == risky && (answer.Verdict != preflight.No || !strings.Contains(answer.Repair, "link")):
				t.Errorf("the answer is %v, with the repair %q", answer.Verdict, answer.Repair)
			}
		})
	}
}

// playWork is scenario.PlayWork in a new laboratory.
func playWork(t *testing.T, program string, c scenario.Scenario, works ...scenario.Work) (*preflight.Answer, scenario.Tried) {
	answer, result, tried := scenario.PlayWork(newLabWorld(t, c.Cluster, program), c, works...)

	t.Logf("%v\n%s", c.Cluster, strings.Join(result.Story, "\n"))
	for _, v := range result.Violations {
		t.Error(v)
	}
	if answer == nil {
		t.Fatal("no agent answered")
	}

	return answer, tried
}
