package scorecard

import "slices"

// halfHour divides the lines that get worse, by the seconds from their beginning to the first split or fence.
const halfHour = 1800

var worseningSections = []section{
	fallSection("Lines that take half an hour or more to fall", func(r Result) bool { return r.fell() && r.Worsening.Fell-r.Begin >= halfHour }),
	fallSection("Lines that fall faster", func(r Result) bool { return r.fell() && r.Worsening.Fell-r.Begin < halfHour }),

	{"Harmless twins", []row{
		{"false alarms a case", perUnit, lower, func(r Result) sample { return value(r.twin(), r.Worsening.FalseAlarms) }},
		{"  reference", perUnit, 0, func(r Result) sample { return value(r.twin(), r.Worsening.ReferenceFalseAlarms) }},
		twinRow("a line that always jitters", AlwaysJitters),
		twinRow("recurring backups", Backups),
		twinRow("a new route", NewRoute),
		twinRow("a rise that stops", RiseThatStops),
		{"cases with any message", share, 0, func(r Result) sample { return whether(r.twin(), r.told()) }},
		{"  reference", share, 0, func(r Result) sample { return whether(r.twin(), r.Worsening.Reference > 0) }},
		{"paged", share, lower, func(r Result) sample { return whether(r.twin(), r.Pages > 0) }},
		{"time Safe", timeShare, 0, func(r Result) sample { return per(r.twin(), r.Safe, r.Watched) }},
	}},

	statementsSection,

	{"Not checked", []row{
		{"lines that did not fall", total, 0, func(r Result) sample { return whether(r.Kind.falls(), !r.fell()) }},
		{"twins that cost a token", total, 0, func(r Result) sample { return whether(r.Kind == HarmlessTwin, !r.twin()) }},
	}},
}

func (r Result) fell() bool { return r.Kind.falls() && r.Worsening.Fell > 0 }
func (r Result) twin() bool { return r.Kind == HarmlessTwin && r.TokenLosses == 0 }

func twinRow(name string, line Line) row {
	return row{"cases with a false alarm: " + name, share, 0, func(r Result) sample {
		return whether(r.twin() && r.Worsening.Line == line, r.Worsening.FalseAlarms > 0)
	}}
}

// lead returns by how many seconds a warning came before an event. It is zero if the warning came later, or never.
func lead(warned, event float64) float64 {
	if warned == 0 {
		return 0
	}
	return max(event-warned, 0)
}

// fallSection has the rows for the lines that in selects.
func fallSection(title string, in func(Result) bool) section {
	// beside returns a row for the agents, and the same for the reference rule.
	beside := func(name string, f form, better int, of func(r Result, warned float64) sample) []row {
		return []row{
			{name, f, better, func(r Result) sample { return of(r, r.Told) }},
			{"  reference", f, 0, func(r Result) sample { return of(r, r.Worsening.Reference) }},
		}
	}
	lost := func(r Result) bool { return in(r) && r.FirstLoss > 0 }
	fenced := func(r Result) bool { return in(r) && r.Fenced > 0 }
	warned := func(r Result) bool { return in(r) && r.told() }
	jitters := func(r Result) bool { return r.Worsening.Line != MoreLoss && r.Worsening.Line != LongerGaps }

	return section{title, slices.Concat(
		beside("told before the first lost token", share, higher, func(r Result, at float64) sample { return whether(lost(r), lead(at, r.FirstLoss) > 0) }),
		beside("lead before that token, median s", median, 0, func(r Result, at float64) sample { return value(lost(r), lead(at, r.FirstLoss)) }),
		beside("the same, on lines with jitter", median, 0, func(r Result, at float64) sample { return value(lost(r) && jitters(r), lead(at, r.FirstLoss)) }),
		beside("that lead in % of the fault's age, median", median, 0, func(r Result, at float64) sample {
			return value(lost(r), 100*lead(at, r.FirstLoss)/(r.FirstLoss-r.Begin))
		}),
		beside("lead before the first split or fence, median s", median, 0, func(r Result, at float64) sample { return value(in(r), lead(at, r.Worsening.Fell)) }),
		beside("that lead in % of the fault's age, median", median, 0, func(r Result, at float64) sample {
			return value(in(r), 100*lead(at, r.Worsening.Fell)/(r.Worsening.Fell-r.Begin))
		}),
		[]row{
			{"never Safe or Recovering after the warning", share, higher, func(r Result) sample { return whether(warned(r), r.Worsening.CalmAfterWarning == 0) }},
			{"s of Safe or Recovering after the warning, mean", perUnit, lower, func(r Result) sample { return value(warned(r), r.Worsening.CalmAfterWarning) }},
			{"the same, after the first sign", perUnit, lower, func(r Result) sample { return value(in(r), r.Worsening.CalmAfterSign) }},
			{"an alert ended while the fault grew", share, lower, func(r Result) sample { return whether(warned(r), r.Worsening.Ends > 0) }},
			{"fences that no message had called possible", share, lower, func(r Result) sample {
				return whether(fenced(r), lead(r.Worsening.FenceCalled, r.Fenced) == 0)
			}},
			{"the same, before their countdown began", share, lower, func(r Result) sample {
				return whether(fenced(r), lead(r.Worsening.FenceCalled, r.Worsening.Countdown) == 0)
			}},
			{"s with a last message better than the truth, mean", perUnit, lower, func(r Result) sample { return value(warned(r), r.Worsening.TooGood) }},
			{"messages of all agents, mean", perUnit, lower, func(r Result) sample { return value(in(r), r.Messages) }},
			{"messages of all agents, most", most, 0, func(r Result) sample { return value(in(r), r.Messages) }},
		},
	)}
}
