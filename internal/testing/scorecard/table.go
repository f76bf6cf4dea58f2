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

// byChance is the chance below which a row counts as worse. Twenty rows together fail one run in twenty at most.
const byChance = 0.0025

// Report prints the table of some results beside that of stored ones, and returns why the scorecard fails. Only the
// cases that both have are compared. stored may be empty.
func Report(w io.Writer, results, stored []Result) (failures []string) {
	before, after := pairs(stored, results)

	fmt.Fprintln(w, size(results))
	if len(stored) > 0 {
		fmt.Fprintf(w, "Only those are compared that are also among the %d stored ones: %d.\n", count(stored), count(after))
	}
	fmt.Fprintln(w, "Each figure has its interval of 95 % and its number of cases.")

	columns, titles := [][]Result{results}, "\tthis build"
	switch {
	case len(after) == 0:
	case count(after) == count(results):
		columns, titles = [][]Result{before, results}, "\tstored\tthis build"
	default:
		columns, titles = [][]Result{before, after, results}, "\tstored\tthis build, same cases\tthis build, all cases"
	}

	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintf(table, "\n%s\t\n", titles)

	for _, s := range sectionsFor(results) {
		fmt.Fprintf(table, "%s%s\t\n", s.title, strings.Repeat("\t", len(columns)))

		for _, r := range s.rows {
			fmt.Fprintf(table, "  %s", r.name)
			for _, column := range columns {
				fmt.Fprintf(table, "\t%s", r.format(column))
			}

			change := r.compare(before, after)
			fmt.Fprintf(table, "\t%s\n", change)
			if change == worse {
				failures = append(failures, fmt.Sprintf("worse beyond chance: %s: %s%s", s.title, r.name, r.worseCases(before, after)))
			}
		}
	}
	writeKinds(table, columns)
	table.Flush()

	for _, r := range results {
		for _, statement := range r.False {
			failures = append(failures, fmt.Sprintf("false statement in case %s: %s", r.name(), statement))
		}
	}
	if count(stored) > 0 && count(after) == 0 {
		failures = append(failures, "nothing was compared: none of these cases is among the stored ones")
	}
	return failures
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

// pairs returns the results of the cases that both lists have, in the same order.
func pairs(stored, results []Result) (before, after []Result) {
	byCase := map[string]Result{}
	for _, r := range stored {
		byCase[r.Case] = r
	}

	for _, r := range results {
		if old, ok := byCase[r.Case]; ok {
			before, after = append(before, old), append(after, r)
		}
	}
	return before, after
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
func (r row) compare(before, after []Result) string {
	if r.better == 0 {
		return ""
	}

	from, to := r.samples(before), r.samples(after)
	if r.better == higher {
		from, to = to, from
	}

	switch {
	case chanceOfRise(from, to) < byChance:
		return worse
	case chanceOfRise(to, from) < byChance:
		return better
	}
	return ""
}

// worseCases names some cases in which the row has become worse.
func (r row) worseCases(before, after []Result) string {
	const enough = 12

	var names []string
	for k := range after {
		old, now := r.of(before[k]), r.of(after[k])
		if float64(r.better)*(now.value/now.of-old.value/old.of) < 0 && len(names) < enough {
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
