// Package judge turns observations of a cluster into one immutable Report. It is pure: time is an argument, and there
// are no goroutines, loggers or I/O.
//
// A Step has four stages, and the name of a file shows its stage:
//
//  1. The readers (read_*.go) turn the Input and the last State into facts. Each has a state, its own part of the State.
//  2. The rules (rule_*.go) turn facts into findings. They remember nothing and write nothing.
//  3. Package incident groups the findings, and package policy gives each place its level. signs.go has their evidence.
//     incident_*.go add the figures and the words, target*.go the paths, and instruction_*.go what to do. An incident
//     without a place in the network comes from a condition (condition_*.go).
//  4. The builders (report_*.go, standing_*.go) put facts, findings and incidents into the Report.
//
// Only the first stage changes the facts, and no stage calls a later one.
//
// Other programs need two packages of this module: checker/client asks a running agent, and this one has the Report and
// names the types in it. The other packages are parts of the agent. They stay compatible, but are not meant for import.
package judge

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
)

// Step judges in, given the State that the previous Step returned. It is pure: equal arguments give equal results, and
// prev is not changed. The data that in points to must not be changed afterwards, because the Report shares parts of
// it. Step is meant to be called about 20 times a second.
func Step(prev State, in checker.Input) (State, checker.Report) {
	f, readers := facts.Read(&prev.State, &in)
	next := State{State: readers}
	report := conclude(f, rules.All, &prev, &next)

	return next, report
}

// conclude runs the stages after the first. It completes next, which has the states of the readers.
func conclude(f *facts.Facts, applied []rules.Rule, prev, next *State) checker.Report {
	drafts := rules.Apply(applied, f)

	next.Incidents = describe.StepIncidents(f, &prev.Incidents, drafts)
	next.Alarms = describe.StepAlarms(f, prev.Alarms, next.Incidents.Open)

	conditions, aboutConditions := describe.StepConditions(f, &prev.Conditions, &next.Incidents, next.Alarms)
	next.Conditions = conditions

	findings, held := settleFindings(f, prev.findings, append(drafts, aboutConditions...), next.Incidents.Open)
	next.findings = held

	report, shared := buildReport(f, &prev.shared, findings, &next.Incidents, &next.Conditions)
	next.shared = shared

	return report
}
