// Package checker turns observations of a cluster into one immutable Report. It is pure: time is an argument, and there
// are no goroutines, loggers or I/O.
//
// A Step has four stages, and the name of a file shows its stage:
//
//  1. The readers (read_*.go) turn the Input and the last State into facts. Each has a state, its own part of the State.
//  2. The rules (rule_*.go) turn facts into findings. They remember nothing and write nothing.
//  3. Package incident groups the findings. signs.go gives it its evidence, and incident_*.go word its results. An
//     incident without a place in the network comes from a condition (condition_*.go).
//  4. The builders (report_*.go) put facts, findings and incidents into the Report.
//
// Only the first stage changes the facts.
//
// Other programs need two packages of this module: checker/client asks a running agent, and this one has the Report and
// names the types in it. The other packages are parts of the agent. They stay compatible, but are not meant for import.
package checker

// Step judges in, given the State that the previous Step returned. It is pure: equal arguments give equal results, and
// prev is not changed. The data that in points to must not be changed afterwards, because the Report shares parts of
// it. Step is meant to be called about 20 times a second.
func Step(prev State, in Input) (State, Report) {
	f, next := read(&prev, &in)
	report := conclude(f, rules, &prev, &next)

	return next, report
}

// conclude runs the stages after the first. It completes next, which has the states of the readers.
func conclude(f *facts, rules []rule, prev, next *State) Report {
	drafts := withoutUsual(f, apply(rules, f))

	next.Incidents = stepIncidents(f, &prev.Incidents, drafts)
	open := next.Incidents.Open

	conditions, aboutConditions := stepConditions(f, &prev.Conditions, open)
	next.Conditions = conditions

	findings, held := settleFindings(f, prev.findings, append(drafts, aboutConditions...), open)
	next.findings = held

	report, shared := buildReport(f, &prev.shared, findings, &next.Incidents, &next.Conditions)
	next.shared = shared

	return report
}
