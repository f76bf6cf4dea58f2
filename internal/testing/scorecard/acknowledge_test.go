package scorecard

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// direct lets a test act while a case is played. until plays it up to a time.
func direct(t *testing.T, c Case, act func(p *recorder, until func(time.Duration))) {
	tier.NoRace(t)

	var r *Record
	defer func() { // A failure ends the test inside of record.
		if r != nil && (t.Failed() || testing.Verbose()) {
			t.Log(r.Story(true))
		}
	}()

	record(t, c, func(p *recorder) {
		r = p.record
		act(p, p.playUntil)
	})
}

// statusOf returns what `quorumwatch status` prints, in one line.
func statusOf(t *testing.T, r *checker.Report) string {
	var b strings.Builder
	if err := top.Print(&b, r, 100); err != nil {
		t.Fatal(err)
	}

	return oneLine(b.String())
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// TestAcknowledgedLoss: reminders stop on all nodes, also after a restart of all agents. A cut at the same place pages.
func TestAcknowledgedLoss(t *testing.T) {
	tier.Long(t)

	const s = time.Second

	c := Case{Name: "acknowledged", Seed: 1, Kind: SteadyLoss, Cluster: threeNodes(1), Distance: 2 * time.Millisecond, Faults: []fault.Fault{
		{What: fault.Loses, Nodes: []uint32{3}, Link: fault.AllLinks, From: 15 * s, Until: 300 * s, Loss: 0.01},
		{What: fault.Silent, Nodes: []uint32{3}, Link: fault.AllLinks, From: 230 * s, Until: 300 * s},
	}}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		restart := func() {
			for _, n := range p.Nodes {
				n.StopAgent()
				until(p.Now() + 2*s)
				n.StartAgent()
				until(p.Now() + 2*s)
			}
		}
		for _, n := range p.Nodes {
			n.Config.Settings.Receivers[0].Repeat = 40 * s
		}
		restart()

		until(110 * s)
		told := p.sent()
		if len(told) < 2 || !strings.Contains(told[len(told)-1].Text, " quorumwatch silence --fault 3 --reason known\n") {
			p.t.Fatalf("no reminder has the command: %+v", told)
		}

		if err := p.Node(2).Agent().Acknowledge("4", "x"); err == nil {
			p.t.Error("a fault that does not exist was acknowledged")
		}
		if err := p.Node(2).Agent().Acknowledge("3", "new cable on Friday"); err != nil {
			p.t.Fatal(err)
		}

		expectShown := func() {
			for _, n := range p.Nodes {
				if status := statusOf(p.t, n.Agent().Report()); !strings.Contains(status, "acknowledged: new cable on Friday") {
					p.t.Errorf("%v, %s: %s", p.Now(), n.Name, status)
				}
			}
		}
		until(112 * s)
		expectShown()

		for _, n := range p.Nodes { // No agent can learn it from another.
			n.StopAgent()
		}
		until(115 * s)
		for _, n := range p.Nodes {
			n.StartAgent()
		}

		until(229 * s)
		expectShown()
		if more := p.sent()[len(told):]; len(more) > 0 {
			p.t.Errorf("sent although acknowledged: %+v", more)
		}

		until(237 * s)
		if !slices.ContainsFunc(p.sent()[len(told):], func(m Message) bool { return m.pages() && m.From != 3 }) {
			p.t.Error("the cut did not page")
		}
	})
}

func TestAcknowledgedSingleLink(t *testing.T) {
	c := Case{Name: "one link", Seed: 1, Kind: Harmless, Cluster: threeNodes(1), Distance: time.Millisecond}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		namesLink := func() bool {
			return strings.Contains(p.Node(3).Agent().Report().Standing.Headline.String(), "single point")
		}

		until(15 * time.Second)
		findings := p.Node(1).Agent().Report().Findings
		k := slices.IndexFunc(findings, func(f checker.Finding) bool { return f.Code == "single-link" })
		if k < 0 || !namesLink() {
			p.t.Fatal(statusOf(p.t, p.Node(1).Agent().Report()))
		}
		if err := p.Node(1).Agent().Acknowledge(findings[k].Key, "home lab"); err != nil {
			p.t.Fatal(err)
		}

		until(17 * time.Second)
		if status := statusOf(p.t, p.Node(3).Agent().Report()); namesLink() || !strings.Contains(status, "acknowledged: home lab") {
			p.t.Error(status)
		}
	})
}
