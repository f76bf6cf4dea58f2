package life

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// observeFor is how long after the beginning of a fault its telling is compared. By then each side has settled.
const observeFor = 18 * time.Second

// muchLater is the delay of a message that chance does not explain: knet and the token notice a fault at their own rhythm.
const muchLater = 2 * time.Second

// Telling is what the agents have made of one fault.
type Telling struct {
	// first has the first message of each side.
	first map[string]firstMessage

	// incidents has the causes and places of the faults that last, by node.
	incidents map[uint32]string
}

type firstMessage struct {
	after time.Duration
	says  string
}

// Fresh is what fresh, quiet agents say.
type Fresh struct {
	// Healthy has the state and the answers of preflight before the fault.
	Healthy string

	Telling
}

// Observe plays the fault of a step on fresh agents.
func Observe(w World, pve *pvesim.Cluster, setup Setup, s Step) Fresh {
	p := player{Setup: setup, world: w, pve: pve}
	p.watch = scenario.NewWatch(w, pve, setup.Cluster)
	p.watch.Idle(time.Second)

	return Fresh{Healthy: p.standing(), Telling: p.strike(s)}
}

// strike lets the fault of a step begin, and returns how it is told. It repairs a short one.
func (p *player) strike(s Step) Telling {
	began, before := p.world.Now(), len(p.world.Messages())

	p.watch.Strike(s.Fault)
	p.watch.Pass(min(s.Lasts, observeFor))

	t := Telling{first: map[string]firstMessage{}, incidents: map[uint32]string{}}
	if s.Lasts >= observeFor {
		for node, r := range p.reports() {
			t.incidents[node] = lasting(r)
		}
	}

	for _, m := range p.world.Messages()[before:] {
		side := sideOf(s.Fault, m.From)
		if _, known := t.first[side]; !known && !m.Resolved && !m.Clear {
			in := m.Incident.Instruction
			t.first[side] = firstMessage{m.At.Sub(began), fmt.Sprintf("%s, %s %s", faultOf(m.Incident), in.Action, placeOf(in.Target))}
		}
	}
	return t
}

// sideOf names the side of a fault that a node is on.
func sideOf(f scenario.Failure, node uint32) string {
	if paths := f.OnPaths(); len(paths) > 0 && paths[0].Link == fault.AllLinks && slices.Contains(paths[0].Nodes, node) {
		return "the near side"
	}
	return "the cluster"
}

// lasting lists the faults of a report that have not ended.
func lasting(r *checker.Report) string {
	var faults []string
	for k := range r.Incidents {
		if i := &r.Incidents[k]; r.At.Sub(i.LastEvidence) < time.Second {
			faults = append(faults, faultOf(i))
		}
	}

	slices.Sort(faults)
	return strings.Join(faults, "; ")
}

func faultOf(i *checker.Incident) string {
	return fmt.Sprintf("%s at %s", i.Traits().Kind, placeOf(i.Fault.Where))
}

func placeOf(t incident.Target) string {
	return fmt.Sprintf("[%s | %s, link %d]", checker.Names(t.Nodes), checker.Names(t.Across), t.Link)
}

// differences lists in what a telling is worse than that of fresh agents, or other.
func (t Telling) differences(fresh Telling) (all []string) {
	for _, side := range slices.Sorted(maps.Keys(fresh.first)) {
		want := fresh.first[side]

		switch got, sent := t.first[side]; {
		case !sent:
			all = append(all, fmt.Sprintf("%s sent nothing, want %s", side, want.says))
		case got.says != want.says:
			all = append(all, fmt.Sprintf("%s sent %s, want %s", side, got.says, want.says))
		case got.after > want.after+muchLater:
			all = append(all, fmt.Sprintf("%s sent after %v, want %v", side, got.after, want.after))
		}
	}

	for _, node := range slices.Sorted(maps.Keys(fresh.incidents)) {
		if got, want := t.incidents[node], fresh.incidents[node]; got != want {
			all = append(all, fmt.Sprintf("node %d has %q, want %q", node, got, want))
		}
	}
	return all
}

// reports returns the reports of the agents that run.
func (p *player) reports() map[uint32]*checker.Report {
	all := map[uint32]*checker.Report{}
	for _, node := range p.without(p.NoAgent) {
		if r := p.world.Report(node); r != nil {
			all[node] = r
		}
	}
	return all
}

// askToStop asks preflight whether the node of a report may stop.
func (p *player) askToStop(r *checker.Report) (*preflight.Answer, error) {
	return p.watch.Ask(r.Node.ID, preflight.Question{Nodes: []string{r.Node.Name}})
}

// standing returns the state on each node, and whether preflight lets that node stop.
func (p *player) standing() string {
	var lines []string
	for _, node := range p.without(p.NoAgent) {
		r := p.world.Report(node)
		if r == nil {
			return fmt.Sprintf("node %d has no report", node)
		}

		a, err := p.askToStop(r)
		if err != nil {
			return err.Error()
		}

		// The guests of HA move in the course of a life, and with them the conditions of a yes.
		if p.HA && a.Verdict == preflight.Conditional {
			a.Verdict = preflight.Yes
		}
		lines = append(lines, fmt.Sprintf("%s: %v, stop: %v", r.Node.Name, r.Standing.State, a.Verdict))
	}
	return strings.Join(lines, "; ")
}
