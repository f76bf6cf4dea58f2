package text

import (
	"fmt"
	"slices"
	"strings"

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
	column := 0
	for _, w := range weak {
		column = max(column, min(width(w.Name), 24)+4)
	}
	for _, w := range weak {
		a.Wrap("  "+w.Name, column, w.Text)
	}
}

// tried lists the settings that were tried to find a proposal.
func (a *answerWriter) tried() {
	const most = 20
	if len(a.Tried) == 0 || a.Last().Layout != nil {
		return
	}
	rows := [][]string{{"token losses per hour", "without token", "settings tried"}}
	for _, s := range a.Tried[:min(len(a.Tried), most)] {
		losses, gap, text := "", "", s.Name
		if s.Ring != nil {
			losses, gap = perHour(s.Ring.Losses), share(s.Ring.WorstGap, s.Timers.Token)
		}
		if s.Refused != "" {
			text += "; refused: " + s.Refused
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
		a.Line("\nWHAT HELPS when every node is a member, or was removed")
	case a.Answer == whatif.Bad && a.Check != nil:
		a.Line("\nWHAT HELPS, but does not replace the repair")
	default:
		a.Line("\nWHAT HELPS")
	}
	for _, p := range a.Proposals {
		a.Wrap("  ", 2, strings.TrimPrefix(p.Change+": "+p.Text, ": "))
		a.Wrap("    ", 4, p.Effect.Words())
		if p.Caution != "" {
			a.Wrap("    ", 4, p.Caution)
		}
		if a.isPlan() || len(a.Absent) > 0 {
			continue // plan shows the effect of a change, advise how to make it
		}
		a.procedure(p.Diff, p.Steps)
	}
}

// procedure writes a change of corosync.conf, and the steps that apply it.
func (a *answerWriter) procedure(diff string, steps []manual.Step) {
	if diff != "" {
		a.Line("")
	}
	a.diff(diff)
	if len(steps) > 0 {
		a.Line("")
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

	a.Line("\nJOBS THAT NEED A LIMIT")
	for _, l := range lacking {
		a.Wrap("  ", 2, l.Text)
		a.Wrap("    ", 4, l.Step)
		if l.Command != "" {
			a.Line("      %s", l.Command)
		}
	}
}
