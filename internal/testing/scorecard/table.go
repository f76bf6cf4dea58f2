package scorecard

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// byChance is the chance below which a row counts as worse.
const byChance = 0.0025

// Report prints the table of some results beside that of stored ones, and returns the rows that are worse beyond chance.
// If the stored ones have all their cases, each is compared with itself. Otherwise the rates of the same kinds are.
// stored may be empty.
func Report(w io.Writer, results, stored []Result) (worseRows []string) {
	before, chance := pairs(stored, results), chanceOfRise
	paired := len(before) == len(results)
	if !paired {
		before, chance = ofSameKinds(stored, results), chanceOfHigherRate
	}

	fmt.Fprintln(w, size(results))
	columns, titles := [][]Result{before, results}, "\tstored\tthis build"

	switch {
	case len(before) == 0:
		columns, titles = columns[1:], "\tthis build"
	case paired:
		fmt.Fprintln(w, "Each is compared with its stored result.")
	default:
		fmt.Fprintf(w, "Some are new, so their rates are compared with those of %d stored cases.\n", count(before))
	}
	fmt.Fprintln(w, "Each figure has its interval of 95 % and its number of cases.")

	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintf(table, "\n%s\t\n", titles)

	for _, s := range slices.Concat(sectionsFor(results), agreementSections) {
		fmt.Fprintf(table, "%s%s\t\n", s.title, strings.Repeat("\t", len(columns)))

		for _, r := range s.rows {
			fmt.Fprintf(table, "  %s", r.name)
			for _, column := range columns {
				fmt.Fprintf(table, "\t%s", r.format(column))
			}

			change := r.compare(before, results, chance)
			fmt.Fprintf(table, "\t%s\n", change)
			if change == worse {
				worseRows = append(worseRows, fmt.Sprintf("worse beyond chance: %s: %s%s", s.title, r.name, r.worseCases(before, results, paired)))
			}
		}
	}
	writeKinds(table, columns)
	table.Flush()

	if count(stored) > 0 && len(before) == 0 {
		worseRows = append(worseRows, "nothing was compared: no stored case is of these kinds")
	}
	return worseRows
}

// FalseStatements returns what the agents have said with certainty about quorum or fences, and was not true.
func FalseStatements(results []Result) (all []string) {
	for _, r := range results {
		for _, statement := range r.False {
			all = append(all, fmt.Sprintf("false statement in case %s: %s", r.name(), statement))
		}
	}
	return all
}

// sectionsFor returns the rows for the set that some results belong to.
func sectionsFor(results []Result) []section {
	if !slices.ContainsFunc(results, func(r Result) bool { return !r.Kind.IsOutage() }) {
		return outageSections
	}
	if slices.ContainsFunc(results, func(r Result) bool { return r.Worsening == nil }) {
		return sections
	}
	return worseningSections
}

// name returns the Name of the case.
func (r Result) name() string {
	name, _, _ := strings.Cut(r.Case, " ")
	return name
}

func count(results []Result) (n int) {
	for _, r := range results {
		if r.played() {
			n++
		}
	}
	return n
}

func size(results []Result) string {
	hours := 0.0
	for _, r := range results {
		if r.played() {
			hours += r.Lasts / 3600
		}
	}
	return fmt.Sprintf("%d cases, %.1f simulated hours.", count(results), hours)
}

// pairs returns the stored results of the cases of some results, in their order.
func pairs(stored, results []Result) (before []Result) {
	byCase := map[string]Result{}
	for _, r := range stored {
		byCase[r.Case] = r
	}

	for _, r := range results {
		if old, ok := byCase[r.Case]; ok {
			before = append(before, old)
		}
	}
	return before
}

// ofSameKinds returns the stored results of the kinds that some results have.
func ofSameKinds(stored, results []Result) []Result {
	return slices.DeleteFunc(slices.Clone(stored), func(old Result) bool {
		return !slices.ContainsFunc(results, func(r Result) bool { return r.Kind == old.Kind })
	})
}

func (r row) samples(results []Result) []sample {
	all := make([]sample, len(results))
	for k, result := range results {
		all[k] = r.of(result)
	}
	return all
}

const worse, better = "WORSE", "better"

// compare returns worse or better if the row has changed beyond chance.
func (r row) compare(before, after []Result, chance func(from, to []sample) float64) string {
	if r.better == 0 {
		return ""
	}

	from, to := r.samples(before), r.samples(after)
	if r.better == higher {
		from, to = to, from
	}

	switch {
	case chance(from, to) < byChance:
		return worse
	case chance(to, from) < byChance:
		return better
	}
	return ""
}

// worseCases names some cases in which the row is worse than in their stored results, or else than the stored rate.
func (r row) worseCases(before, after []Result, paired bool) string {
	const enough = 12

	var names []string
	for k := range after {
		old := r.samples(before)
		if paired {
			old = old[k : k+1]
		}

		if now := r.of(after[k]); float64(r.better)*(now.value/now.of-ratio(old)) < 0 && len(names) < enough {
			names = append(names, after[k].name())
		}
	}

	if len(names) == 0 {
		return ""
	}
	return ", as in the cases " + strings.Join(names, " ")
}

func (r row) format(results []Result) string {
	samples := slices.DeleteFunc(r.samples(results), func(s sample) bool { return s.of == 0 })
	if len(samples) == 0 {
		return "-"
	}

	var e estimate
	switch r.form {
	case share:
		e = wilson(samples)
	case timeShare:
		e = bootstrap(samples, ratio)
	case perUnit:
		e = rate(samples)
	case median:
		e = bootstrap(samples, quantile(0.5))
	case nineteenth:
		e = bootstrap(samples, quantile(0.95))
	case least:
		return fmt.Sprintf("%s n=%d", number(quantile(0)(samples)), len(samples))
	case most:
		return fmt.Sprintf("%s n=%d", number(quantile(1)(samples)), len(samples))
	case total:
		return fmt.Sprintf("%.0f n=%d", ratio(samples)*sumOf(samples), len(samples))
	case measurement:
		return number(samples[0].value)
	}

	if r.form == share || r.form == timeShare {
		return fmt.Sprintf("%s %% (%s to %s) n=%d", number(100*e.value), number(100*e.low), number(100*e.high), len(samples))
	}
	return fmt.Sprintf("%s (%s to %s) n=%d", number(e.value), number(e.low), number(e.high), len(samples))
}

// number has one decimal below 100, unless that is zero.
func number(x float64) string {
	if math.Abs(x) >= 100 {
		x = math.Round(x)
	}
	return strconv.FormatFloat(math.Round(10*x)/10, 'f', -1, 64)
}

// writeKinds adds a row for each kind.
func writeKinds(w io.Writer, columns [][]Result) {
	fmt.Fprintf(w, "By kind: told; messages with the end, mean and most%s\t\n", strings.Repeat("\t", len(columns)))

	for _, kind := range slices.Concat(Kinds(), []Kind{Open}, WorseningKinds()) {
		if !slices.ContainsFunc(columns[len(columns)-1], func(r Result) bool { return r.Kind == kind }) {
			continue
		}
		fmt.Fprintf(w, "  %s", kind)

		for _, results := range columns {
			cases, told, sum, most := 0, 0, 0, 0
			for _, r := range results {
				if r.Kind == kind {
					cases, sum, most = cases+1, sum+r.withEnd(), max(most, r.withEnd())
					told += int(whether(true, r.told()).value)
				}
			}

			if cases == 0 {
				fmt.Fprint(w, "\t-")
			} else {
				fmt.Fprintf(w, "\t%d of %d; %s, %d", told, cases, number(float64(sum)/float64(cases)), most)
			}
		}
		fmt.Fprintln(w, "\t")
	}
}
