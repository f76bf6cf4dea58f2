package agent_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// liar is a world whose agents have a planted fault.
type liar struct {
	scenario.World

	// messages changes what the agents have sent. It may be nil.
	messages func([]scenario.Message) []scenario.Message

	// standing changes what they show. It may be nil.
	standing func(*checker.ClusterStatus)

	// mute is a node whose agent has no report, or 0.
	mute uint32
}

func (l liar) Messages() []scenario.Message {
	if l.messages == nil {
		return l.World.Messages()
	}
	return l.messages(l.World.Messages())
}

func (l liar) Report(node uint32) *checker.Report {
	if node == l.mute {
		return nil
	}

	r := l.World.Report(node)
	if r == nil || l.standing == nil {
		return r
	}

	changed := *r
	changed.Standing = new(*r.Standing)
	l.standing(changed.Standing)
	return &changed
}

// TestDrillsFindPlantedFaults checks that each rule of a drill notices an agent that breaks it.
func TestDrillsFindPlantedFaults(t *testing.T) {
	tier.Nightly(t)

	// Site a keeps its quorum, with a node to spare.
	c := scenario.Cluster{Sites: []int{4, 1}, Links: 1}
	cut := []scenario.Step{{Fault: c.Isolate([]uint32{5})}}

	each := func(change func(scenario.Message) []scenario.Message) func([]scenario.Message) []scenario.Message {
		return func(sent []scenario.Message) (changed []scenario.Message) {
			for _, m := range sent {
				changed = append(changed, change(m)...)
			}
			return changed
		}
	}

	for _, tt := range []struct {
		name    string
		conduct scenario.Conduct
		armed   []uint32
		lie     liar
		want    map[string]string // words in the violation, by rule
	}{
		{
			name: "messages guess, blame, repeat and keep quiet", conduct: scenario.Forces,
			lie: liar{messages: each(func(m scenario.Message) []scenario.Message {
				m.Text = strings.Replace(m.Text, " keeps running", " probably keeps running", 1) + "\nFault: the network of a1 is down"
				m.Critical = false
				return slices.Repeat([]scenario.Message{m}, 5)
			})},
			want: map[string]string{
				scenario.RuleResult: "still guesses", scenario.RuleBlame: "a1 is down",
				scenario.RuleFlood: "have sent", scenario.RuleUnwarned: "were forced",
			},
		},
		{
			name: "a later message undoes the page about forced quorum", conduct: scenario.Forces,
			lie: liar{messages: each(func(m scenario.Message) []scenario.Message {
				later := m
				later.Key, later.Text = "another", m.Text+"\nNext: 1. Start the missing nodes. Do not run `pvecm expected`"
				return []scenario.Message{m, later}
			})},
			want: map[string]string{scenario.RuleUnwarned: "and then said"},
		},
		{
			name: "another link", conduct: scenario.Obeys,
			lie:  liar{standing: func(s *checker.ClusterStatus) { s.Instruction.Target.Link = 1 }},
			want: map[string]string{scenario.RulePromise: "nothing is broken there"},
		},
		{
			name: "Safe without quorum", conduct: scenario.Obeys,
			lie:  liar{standing: func(s *checker.ClusterStatus) { s.State = checker.Safe }},
			want: map[string]string{scenario.RuleViews: "has no quorum"},
		},
		{
			name: "a late deadline", conduct: scenario.Obeys, armed: []uint32{1, 5},
			lie: liar{standing: func(s *checker.ClusterStatus) {
				if s.Instruction.Deadline != nil {
					s.Instruction.Deadline = new(checker.Seconds(5 * time.Minute))
				}
			}},
			want: map[string]string{scenario.RulePromise: "b1 was reset"},
		},
		{
			name: "an agent without a report", conduct: scenario.Obeys, lie: liar{mute: 2},
			want: map[string]string{scenario.RuleUnwatched: "a2 has power"},
		},
		{
			name: "a needless caution", conduct: scenario.Disobeys,
			lie: liar{standing: func(s *checker.ClusterStatus) {
				if s.Instruction.Avoid == "" {
					s.Instruction.Avoid = incident.AvoidStopOnThisSide
				} else {
					s.Instruction.Avoid = ""
				}
			}},
			want: map[string]string{scenario.RuleCaution: "no harm"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := scenario.Drill{Cluster: c, Steps: cut, Armed: tt.armed, Conduct: tt.conduct}
			inDrillWorld(t, d, func(w scenario.World, pve *pvesim.Cluster) {
				tt.lie.World = w
				result := scenario.PlayDrill(tt.lie, pve, d)

				for rule, words := range tt.want {
					found := func(v scenario.Violation) bool { return v.Rule == rule && strings.Contains(v.Text, words) }
					if !slices.ContainsFunc(result.Violations, found) {
						t.Errorf("no violation of %q with %q:\n%s", rule, words, strings.Join(result.Story, "\n"))
					}
				}
			})
		})
	}
}
