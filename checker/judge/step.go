// Package judge turns observations of a cluster into one immutable Report. It is pure: time is an argument, and there
// are no goroutines, loggers or I/O.
//
// A Step has five stages, each in its own package:
//
//  1. facts reads the Input and the last State.
//  2. rules turns facts into findings.
//  3. track hands the findings to package incident and the danger to package outage. It has package describe give each
//     incident its figures, its text and its recommended action.
//  4. This package makes the diagnosis, and puts facts, findings and incidents into the Report.
//  5. alerting lists what receivers should know of that Report.
//
// Only the first stage changes the facts.
package judge

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/alerting"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/judge/track"
)

// Step judges in, given the State that the previous Step returned. It is pure: equal arguments give equal results, and
// prev is not changed. The data that in points to must not be changed afterwards, because the Report shares parts of
// it. The agent calls Step between 4 and 40 times a second.
func Step(prev State, in checker.Input) (State, checker.Report) {
	f, readers := facts.Read(&prev.State, &in)
	next := State{State: readers}
	report := conclude(f, rules.All, &prev, &next)

	return next, report
}

// conclude runs the stages after the first. It completes next, which has the states of the readers.
func conclude(f *facts.Facts, applied []rules.Rule, prev, next *State) checker.Report {
	drafts := rules.Apply(applied, f)

	next.Incidents = track.StepIncidents(f, &prev.Incidents, drafts, track.EntryKey(f, &prev.Outage))
	next.Outage, next.Alarms = track.StepOutage(f, prev.Outage, prev.Alarms, next.Incidents.Open, f.Now.Sub(prev.Incidents.At))
	track.FinishIncidents(f, &prev.Incidents, &next.Incidents, &next.Outage)

	conditions, aboutConditions := track.StepConditions(f, &prev.Conditions, &next.Incidents, &next.Outage, next.Alarms)
	next.Conditions = conditions

	findings, held := settleFindings(f, prev.findings, append(drafts, aboutConditions...), next.Incidents.Open)
	next.findings = held

	report, shared := buildReport(f, &prev.shared, findings, &next.Incidents, &next.Conditions)
	next.shared = shared

	if next.Outage = track.FinishOutage(next.Outage, &report); !next.Outage.Since.IsZero() {
		report.Outage = new(next.Outage)
	}
	report.Alerts = alerting.List(&report, &f.Danger.Danger, impairedSenders(f))
	report.Alerts.SidesTakeTurns = facts.HearsOtherSides(f)
	report.Alerts.PlannedQuorumLoss, report.Alerts.ShuttingDown = facts.PlannedQuorumLoss(f), facts.ShuttingDown(f)

	return report
}

// impairedSenders returns the nodes that should leave the sending of notifications to others. Proxmox VE's notifications need
// /etc/pve, and an agent without Corosync cannot say which side has quorum.
func impairedSenders(f *facts.Facts) (nodes []uint32) {
	if f.Clustered && !f.Daemon.Fresh {
		nodes = append(nodes, f.Local.ID)
	}
	for _, v := range f.Views {
		if f.Clustered && !v.Corosync {
			nodes = append(nodes, v.Node)
		}
	}
	for k := 0; f.HA != nil && k < len(f.HA.Nodes); k++ {
		if n := &f.HA.Nodes[k]; n.Cause.OfPmxcfs() {
			nodes = append(nodes, f.NodeID(n.Name))
		}
	}

	return nodes
}
