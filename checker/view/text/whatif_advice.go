package text

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// weak lists the weak points.
func (a *answerWriter) weak() {
	weak := a.Last().Weak
	if len(weak) == 0 {
		return
	}
	a.Line("\nWEAK POINTS")
	for _, w := range weak {
		a.Wrap("  -", 4, w.Sentence())
	}
}

// tried lists the settings that were tried to find a proposal.
func (a *answerWriter) tried() {
	const most = 20
	if len(a.Tried) == 0 || a.Last().Layout != nil {
		return
	}
	rows := [][]string{{"token timeouts per hour", "longest token delay", "change that was tested"}}
	for _, s := range a.Tried[:min(len(a.Tried), most)] {
		losses, gap, text := "", "", s.Name
		if s.Ring != nil {
			losses, gap = perHour(s.Ring.Losses), share(s.Ring.WorstGap, s.Timers.Token)
		}
		if s.Refused != "" {
			text += "; rejected: " + s.Refused
		}
		rows = append(rows, []string{losses, gap, text})
	}
	a.Line("")
	a.Table(rows)
	if n := len(a.Tried) - most; n > 0 {
		a.Line("and %d more: --json shows all", n)
	}
}

// proposals lists the changes that help.
func (a *answerWriter) proposals() {
	switch {
	case len(a.Proposals) == 0:
	case len(a.Absent) > 0:
		a.Line("\nRECOMMENDED CHANGES, once every node is a member again or has been removed")
	case a.Answer == whatif.Bad && a.Check != nil:
		a.Line("\nRECOMMENDED CHANGES, which do not replace the repair")
	default:
		a.Line("\nRECOMMENDED CHANGES")
	}
	for _, p := range a.Proposals {
		a.Wrap("  -", 4, p.Text)
		a.Wrap("    ", 4, p.Effect.Words())
		if p.Change != "" && (p.Request == nil || !a.showsSteps()) { // A change request lists its keys itself.
			a.Wrap("    ", 4, "flags for plan: "+p.Change)
		}
		if p.Caution != "" {
			a.Wrap("    ", 4, p.Caution)
		}
		if a.showsSteps() {
			a.procedure(p)
		}
	}
}

// showsSteps reports whether the answer says how to make a change. plan only shows its effect.
func (a *answerWriter) showsSteps() bool { return !a.isPlan() && len(a.Absent) == 0 }

// procedure writes a change of corosync.conf, and the steps that apply it.
func (a *answerWriter) procedure(p whatif.Proposal) {
	q := p.Request
	if q == nil {
		a.steps("STEPS", p.Steps)
		return
	}

	if len(q.Keys) > 0 {
		a.Line("\nCHANGES IN corosync.conf")
	}
	for _, k := range q.Keys {
		a.Wrap("  ", 2, fmt.Sprintf("%s: old value %s, new value %s", k.Key, k.OldText(), k.NewText()))
		a.Wrap("    ", 4, k.Reason)
	}
	if p.Diff != "" {
		a.Line("")
		a.diff(p.Diff)
	}

	a.Line("\nRISK")
	for _, risk := range q.Risks {
		a.Wrap("  -", 4, risk)
	}
	a.Line("\nDOWNTIME")
	a.Wrap("  ", 2, q.Downtime)

	a.steps("STEPS", p.Steps)
	a.steps("HOW TO VERIFY", q.Verify)
	a.steps("ROLLBACK, only if the change has to be undone", q.WayBack)
}

func (a *answerWriter) steps(heading string, steps []manual.Step) {
	if len(steps) > 0 {
		a.Line("\n%s", heading)
	}
	for i, step := range steps {
		a.Wrap(fmt.Sprintf("%3d.", i+1), 5, step.Text)
		for _, command := range step.Commands {
			a.Line("       %s", command)
		}
	}
}

// tolerance says how much packet loss the cluster tolerates.
func (a *answerWriter) tolerance() {
	if r := a.Recommendation; r != nil {
		a.Line("\nPACKET LOSS")
		a.Wrap("  ", 2, r.Text)
	}
}

// jobs lists the limits that jobs lack. The answer of check has them in its list.
func (a *answerWriter) jobs() {
	lacking := slices.DeleteFunc(slices.Clone(a.Jobs), func(l whatif.JobLimit) bool { return l.Set })
	if len(lacking) == 0 || a.Check != nil {
		return
	}

	a.Line("\nJOBS THAT NEED A BANDWIDTH LIMIT")
	for _, l := range lacking {
		a.Wrap("  ", 2, l.Text)
		a.Wrap("    ", 4, l.Step)
		if l.Command != "" {
			a.Line("      %s", l.Command)
		}
	}
}
