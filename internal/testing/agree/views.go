package agree

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// viewer is what the oracle remembers of the views of a node.
type viewer struct {
	state checker.Safety
	step  step
	known bool

	// states and steps count the changes of the view since that change of the world.
	world         [2]uint64
	states, steps int
}

// step is what a reader would call the same instruction.
type step struct {
	action incident.Action
	cure   bool
}

// checkViews checks the reports of all agents that run.
func (o *Oracle) checkViews(now time.Duration) {
	const fresh = 2 * time.Second

	var reports []*checker.Report
	for k, n := range o.cluster.Nodes {
		var r *checker.Report
		if a := n.Agent(); a != nil {
			r = a.Report()
		}

		if r == nil || r.Standing == nil || time.Since(r.At) > fresh {
			o.views[k] = viewer{}
		} else {
			reports = append(reports, r)
		}
	}

	for _, r := range reports {
		node := r.Node.ID

		o.check(True, now, node, o.untrueView(r.Standing))
		o.check(OneAnswer, now, node, secondAnswer(r))
		o.checkSteady(now, r)

		if before := now - statusHolds; o.world.repairedAt(now) && o.world.repairedAt(before) && before >= o.world.present().expectedUntil {
			o.check(QuietAfterRepair, now, node, workIn(r.Standing.Instruction))
		}
		if flaw, applies := secondFigure(r, reports); applies {
			o.check(OneFigure, now, node, flaw)
		}
	}
}

// afterRepair are the steps that wait, or undo something.
var afterRepair = []incident.Action{
	"", incident.ActionNone, incident.ActionFindCause, incident.ActionReadLog, incident.ActionAwaitRing, incident.ActionAwaitHA, incident.ActionWatch,
	incident.ActionWait, incident.ActionAwaitJoin, incident.ActionExpectReset, incident.ActionAcceptReset, incident.ActionCheckGuests, incident.ActionEndRelief,
}

func workIn(in incident.Instruction) string {
	if slices.Contains(afterRepair, in.Action) {
		return ""
	}
	return "asks to " + string(in.Action)
}

// checkSteady counts a change of the state or the step.
func (o *Oracle) checkSteady(now time.Duration, r *checker.Report) {
	const most = 2

	in := r.Standing.Instruction
	before := o.views[r.Node.ID-1]

	v := viewer{state: r.Standing.State, step: step{in.Action, in.Mitigation != nil}, known: true, world: o.world.changes()}
	if v.world == before.world {
		v.states, v.steps = before.states, before.steps
	}

	flaw := func(count int, what string) string {
		if count <= most {
			return ""
		}
		return fmt.Sprintf("changes its %s again, and the world has not changed", what)
	}

	if before.known && v.state != before.state {
		v.states++
		o.check(Steady, now, r.Node.ID, flaw(v.states, "state"))
	}
	if endsAtSafe := v.state == checker.Safe && in.Action == ""; before.known && v.step != before.step && !endsAtSafe {
		v.steps++
		o.check(Steady, now, r.Node.ID, flaw(v.steps, "step"))
	}
	o.views[r.Node.ID-1] = v
}

// secondFigure compares the loss that a report gives its slow faults with its own table, and with the other reports.
func secondFigure(r *checker.Report, all []*checker.Report) (flaw string, applies bool) {
	const within = 1.25

	for _, i := range view.SlowFaults(r) {
		if i.Figure.Loss.Lost == 0 {
			continue
		}

		said := i.Figure.Loss.Ratio()
		differs := func(other float64) bool { return max(said, other) > within*min(said, other) }

		if applies = true; differs(worstInTable(r, i)) {
			return "has another loss in its table than in its headline", true
		}
		for _, other := range all {
			if slices.ContainsFunc(view.SlowFaults(other), func(o *checker.Incident) bool {
				return o.Key == i.Key && o.Figure.Loss.Lost > 0 && differs(o.Figure.Loss.Ratio())
			}) {
				return "has another loss in its headline than other nodes", true
			}
		}
	}
	return "", applies
}

// worstInTable returns the highest loss that the table of paths shows for a fault.
func worstInTable(r *checker.Report, i *checker.Incident) (worst float64) {
	m := view.NewMatrix(r)

	for from := range m.Nodes {
		for to := range m.Nodes {
			for _, p := range m.Between(from, to) {
				if from != to && view.IncludesPath(i, incident.PathOf(p.From.ID, p.To.ID, p.Link)) {
					worst = max(worst, p.Loss)
				}
			}
		}
	}
	return worst
}

// secondAnswer returns how a report disagrees with its own state, or "".
func secondAnswer(r *checker.Report) string {
	s := r.Standing
	if s.State == checker.Safe && r.Severity < checker.Warning {
		return ""
	}

	apart := func(f checker.Finding) bool {
		return f.Severity >= checker.Warning && f.Incident == "" && f.Advice != ""
	}
	status, _ := text.Status(io.Discard, r, r.At, false) // That writer never fails.

	switch {
	case r.CriticalFinding() != nil && status != whatif.Bad:
		return fmt.Sprintf("has a critical finding, and exits with %d", status)
	case status == whatif.Bad && s.State != checker.NotSafe && r.CriticalFinding() == nil, status == whatif.Good && s.State == checker.SafetyUnknown:
		return fmt.Sprintf("shows %s, and exits with %d", s.Word(), status)
	case (s.State == checker.NotSafe || s.State == checker.AtRisk) && s.Instruction.Action == "":
		return "shows " + s.Word() + " without a step"
	case s.State == checker.NotSafe && slices.ContainsFunc(r.Findings, apart):
		return "advises more than its step: " + r.Findings[slices.IndexFunc(r.Findings, apart)].Code
	}
	return ""
}
