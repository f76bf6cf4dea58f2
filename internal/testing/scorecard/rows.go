package scorecard

// row is one figure of the table.
type row struct {
	name string
	form form

	// better is +1 if a fall beyond chance fails the scorecard, and -1 if a rise does. Rows with 0 only inform.
	better int

	// of returns what a case adds. Its zero sample means that the case takes no part.
	of func(Result) sample
}

// form is how the samples of a row become a figure.
type form int

const (
	share       form = iota // of cases
	timeShare               // of the time
	perUnit                 // events for each unit
	median                  // of the values
	nineteenth              // 19 of 20 values are no larger
	least                   // the smallest value
	most                    // the largest value
	total                   // the sum of the values
	measurement             // the value of one case
)

type section struct {
	title string
	rows  []row
}

const higher, lower = +1, -1

// whether makes the sample of a share.
func whether(takesPart, is bool) sample {
	if is {
		return value(takesPart, 1)
	}
	return value(takesPart, 0)
}

func value[N int | float64](takesPart bool, v N) sample { return per(takesPart, float64(v), 1) }

func per(takesPart bool, v, unit float64) sample {
	if !takesPart {
		return sample{}
	}
	return sample{v, unit}
}

func (r Result) told() bool      { return r.Told > 0 }
func (r Result) harmless() bool  { return r.Truth == CostsNothing }
func (r Result) costly() bool    { return r.Truth == CostsToken || r.Truth == CostlyByModel }
func (r Result) slowTold() bool  { return r.Kind.isSlow() && r.told() }
func (r Result) splitCut() bool  { return r.Kind.isCut() && r.Split > 0 }
func (r Result) pagedSoon() bool { return r.Paged > 0 && r.Paged < r.Split }
func (r Result) played() bool    { return r.Cost == nil }
func (r Result) faulty() bool    { return r.played() && !r.harmless() }

// withEnd counts the messages of a case, and one more for each alert whose end was yet to come.
func (r Result) withEnd() int { return r.Messages + r.Open }

// messageLimit is the most messages of one agent in ten minutes, besides those that always pass.
const messageLimit = 6

var statementsSection = section{"Certain statements about quorum", []row{
	{"false", total, 0, func(r Result) sample { return value(r.played(), len(r.False)) }},
	{"checked", total, 0, func(r Result) sample { return value(r.played(), r.Statements) }},
}}

var sections = []section{
	{"Harmless lines (by the model) and planned work", []row{
		{"messages a day", perUnit, lower, func(r Result) sample { return per(r.harmless(), float64(r.Messages), r.Lasts/86400) }},
		{"cases with a false alarm", share, lower, func(r Result) sample { return whether(r.harmless(), r.told()) }},
		{"time Safe, on lines", timeShare, higher, func(r Result) sample { return per(r.harmless() && r.Kind == Harmless, r.Safe, r.Watched) }},
		{"time Safe, in planned work", timeShare, 0, func(r Result) sample { return per(r.harmless() && r.Kind == PlannedWork, r.Safe, r.Watched) }},
	}},

	{"Costly faults, except cuts", []row{
		{"told", share, higher, func(r Result) sample { return whether(r.costly(), r.told()) }},
		{"told, if Corosync lost a token", share, higher, func(r Result) sample { return whether(r.Truth == CostsToken, r.told()) }},
		{"told, if costly by the model only", share, higher, func(r Result) sample { return whether(r.Truth == CostlyByModel, r.told()) }},
		{"standing queues told, whatever they cost", share, higher, func(r Result) sample { return whether(r.Kind == Queue, r.told()) }},
		{"told before the first token loss", share, 0, func(r Result) sample {
			return whether(r.Truth == CostsToken, r.told() && r.Told < r.FirstLoss)
		}},
		{"lead before that loss, median s", median, 0, func(r Result) sample { return value(r.Truth == CostsToken && r.told(), r.FirstLoss-r.Told) }},
		{"first message after, median s", median, 0, func(r Result) sample { return value(r.costly() && r.told(), r.Told-r.Begin) }},
		{"paged before a split", share, higher, func(r Result) sample { return whether(r.costly() && r.Split > 0, r.pagedSoon()) }},
		{"with a cure, if told", share, 0, func(r Result) sample { return whether(r.costly() && r.slowTold(), r.Cure != "") }},
		{"cures that help, by the model", share, higher, func(r Result) sample { return whether(r.Cure == Helps || r.Cure == DoesNotHelp, r.Cure == Helps) }},
	}},

	{"One slow fault that was told", []row{
		{"first figure within a factor of 1.5", share, higher, func(r Result) sample {
			return whether(r.Figure == TrueFigure || r.Figure == FalseFigure, r.Figure == TrueFigure)
		}},
		{"no figure, or no pattern matched", share, lower, func(r Result) sample { return whether(r.slowTold(), r.Figure == NoFigure) }},
		{"first message has the place", share, higher, func(r Result) sample { return whether(r.slowTold(), r.RightPlace) }},
		{"first message has the kind", share, higher, func(r Result) sample { return whether(r.slowTold(), r.RightKind) }},
		{"stalled Corosync named as a stall", share, higher, func(r Result) sample { return whether(r.Kind == CorosyncStall && r.told(), r.RightKind) }},
		{"messages with the end, mean", perUnit, lower, func(r Result) sample { return value(r.slowTold(), r.withEnd()) }},
		{"messages with the end, median", median, 0, func(r Result) sample { return value(r.slowTold(), r.withEnd()) }},
		{"messages with the end, 95 %", nineteenth, 0, func(r Result) sample { return value(r.slowTold(), r.withEnd()) }},
		{"messages with the end, most", most, 0, func(r Result) sample { return value(r.slowTold(), r.withEnd()) }},
		{"paged", share, 0, func(r Result) sample { return whether(r.slowTold(), r.Pages > 0) }},
	}},

	{"Every fault", []row{
		{"messages with the end, mean", perUnit, lower, func(r Result) sample { return value(r.faulty(), r.withEnd()) }},
		{"messages with the end, median", median, 0, func(r Result) sample { return value(r.faulty(), r.withEnd()) }},
		{"messages with the end, 95 %", nineteenth, 0, func(r Result) sample { return value(r.faulty(), r.withEnd()) }},
		{"messages with the end, most", most, 0, func(r Result) sample { return value(r.faulty(), r.withEnd()) }},
		{"most of one agent in ten minutes", most, 0, func(r Result) sample { return value(r.played(), r.Burst) }},
		{"the same, without those that always pass", most, 0, func(r Result) sample { return value(r.played(), r.Limited) }},
		{"cases in which that exceeds six", share, lower, func(r Result) sample { return whether(r.played(), r.Limited > messageLimit) }},
		{"changes of state an hour, on each node", perUnit, lower, func(r Result) sample { return per(r.faulty(), r.Changes, r.Watched/3600) }},
	}},

	{"Cuts that split the cluster", []row{
		{"paged before the split", share, higher, func(r Result) sample { return whether(r.splitCut(), r.pagedSoon()) }},
		{"paged after, median s", median, 0, func(r Result) sample { return value(r.splitCut() && r.Paged > 0, r.Paged-r.Begin) }},
		{"least lead before the split, s", least, 0, func(r Result) sample { return value(r.splitCut() && r.Paged > 0, r.Split-r.Paged) }},
		{"with a result from each side", share, higher, func(r Result) sample { return whether(r.OwesResult, r.HasResult) }},
		{"with a deadline that held", share, higher, func(r Result) sample { return whether(r.Deadline != "", r.Deadline == Held) }},
	}},

	outageSection("Cases that have paged", Result.played),

	statementsSection,

	{"Not checked", []row{
		{"predictions whose fault did not last", total, 0, func(r Result) sample { return value(r.played(), r.Unchecked) }},
		{"faults neither costly nor harmless", total, 0, func(r Result) sample { return whether(r.played(), r.Truth == Unclear) }},
		{"cures that the model cannot test", total, 0, func(r Result) sample { return whether(r.Cure != "", r.Cure == Untested) }},
		{"deadlines that were absent or zero", total, 0, func(r Result) sample {
			return whether(r.Deadline != "", r.Deadline == NoDeadline || r.Deadline == NoTimeLeft)
		}},
		{"slow faults whose end was yet to come", total, 0, func(r Result) sample { return whether(r.slowTold(), r.Open > 0) }},
		{"cases with an agent without a fresh report", share, lower, func(r Result) sample { return whether(r.played(), r.Unwatched > 0) }},
	}},

	{"Cost of one agent, with its simulators", []row{
		costRow("healthy line: CPU s an hour", HealthyCost, func(c *Cost) float64 { return c.CPU }),
		costRow("healthy line: MiB allocated an hour", HealthyCost, func(c *Cost) float64 { return c.Allocated }),
		costRow("healthy line: MiB of heap", HealthyCost, func(c *Cost) float64 { return c.Heap }),
		costRow("1 % loss: CPU s an hour", LossyCost, func(c *Cost) float64 { return c.CPU }),
		costRow("1 % loss: MiB allocated an hour", LossyCost, func(c *Cost) float64 { return c.Allocated }),
		costRow("1 % loss: MiB of heap", LossyCost, func(c *Cost) float64 { return c.Heap }),
	}},
}

func costRow(name string, kind Kind, part func(*Cost) float64) row {
	return row{name, measurement, 0, func(r Result) sample {
		if r.Kind != kind || r.Cost == nil {
			return sample{}
		}
		return value(true, part(r.Cost))
	}}
}
