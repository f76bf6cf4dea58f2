package present

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file makes the input of whatif.Check from what an agent has. The command check and the agent itself both use it.

// WithSites returns an agent's record with the sites of its report. Only that has the sites that the agent has detected, or has
// from Proxmox VE.
func WithSites(t *trace.Trace, r *checker.Report) *trace.Trace {
	out, sites := *t, Sites(r)
	out.Nodes = slices.Clone(t.Nodes)
	for i, n := range out.Nodes {
		out.Nodes[i].Site = cmp.Or(sites[fmt.Sprint(n.ID)], n.Site)
	}

	return &out
}

// Measured returns what the agent of e.Report has measured. The cluster may have another corosync.conf than the record. The
// caller adds the jobs and the trouble of the last days.
func Measured(c whatif.Cluster, t *trace.Trace, e Evidence) whatif.Measured {
	r := e.Report
	in := whatif.Measured{Cluster: c, Trace: t, OfAgent: true, Local: r.Node.ID, Pause: max(r.Host.Pause, r.Host.WorstPause).Duration()}
	if r.HA != nil {
		in.HA = r.HA.State
	}
	if Describes(r, c.Conf) {
		StartFrom(&in, e)
	}
	if bytes.Equal(c.Text, t.Config) {
		addFaults(&in, r, e.Healthy)
	}

	for i := range r.Paths {
		if p := &r.Paths[i]; p.Full.Bytes > 0 {
			in.Full = append(in.Full, whatif.FullSize{
				Node: p.Peer.ID, Link: p.Link, Bytes: p.Full.Bytes + size.Headers(p.Remote), Error: p.Full.Error,
				Last: 10 * time.Second, Sent: p.Full.Sent, Received: p.Full.Received,
			})
		}
	}

	in.Linted, _ = corosync.Parse("corosync.conf", bytes.NewReader(t.Config)) // the agent records only a valid file
	for _, rule := range lint.Rules() {
		for i := range r.Findings {
			if x := &r.Findings[i]; x.Code == rule.Code {
				in.Findings = append(in.Findings, *x)
			}
		}
	}

	return in
}

// addFaults adds what the agent has found in the cluster as it runs.
func addFaults(in *whatif.Measured, r *checker.Report, healthy bool) {
	in.Advisories = advisories(r)
	if !healthy {
		in.Critical = r.CriticalFinding()
	}
	if s := r.Standing; s != nil && s.State == checker.NotSafe && !healthy {
		in.Danger = s.Reason.String()
	}

	in.Fault = view.Mitigable(r)
	if view.Tolerates(r) {
		in.Tolerated = view.FaultTexts(view.Tolerated(r))
	}
}

// weakPoints are the agent's own findings that ask for a change although they are not serious. They can be accepted.
var weakPoints = []string{checker.CodeNoReceiver, checker.CodeUnconfirmed, checker.CodeLowReserve, checker.CodeFirewall}

// isAdvisory reports whether a finding asks for a change, and is neither one of lint nor a part of an incident.
func isAdvisory(f *checker.Finding) bool {
	matters := f.Serious() || f.Code == checker.CodeAgentStopped || slices.Contains(weakPoints, f.Code)

	return matters && f.Incident == "" && !isOfLint(f.Code)
}

func advisories(r *checker.Report) (all []checker.Finding) {
	for _, f := range r.Findings {
		if !isAdvisory(&f) {
			continue
		}
		if f.Code == checker.CodeAgentStopped { // It is a fault. An acceptance would also cover the next node whose agent stops.
			f.Severity = max(f.Severity, checker.Warning)
		}
		all = append(all, f)
	}

	return all
}

func isOfLint(code string) bool {
	return code == lint.CodeMistake || slices.ContainsFunc(lint.Rules(), func(rule lint.Rule) bool { return rule.Code == code })
}

// Acceptable returns the names of all points of whatif.Check that a user can accept.
func Acceptable() []string {
	names := slices.Concat(whatif.AcceptableNames(), weakPoints, []string{lint.CodeMistake})
	for _, rule := range lint.Rules() {
		names = append(names, rule.Code)
	}

	return names
}

// StartFrom makes the failures of a measurement start from the state that the evidence shows. If it shows none, the answer says
// that it assumes a healthy cluster.
func StartFrom(in *whatif.Measured, e Evidence) {
	started, _ := Input(in.Cluster, e)
	started.Cluster.Ceph = nil // check judges the network; plan judges Ceph.

	in.Cluster = started.Cluster
	in.Armed = started.Armed
	in.Observer = started.Observer
}

// Gist returns a text that changes when a report may lead to other points in whatif.Check. It leaves out the figures that
// drift all the time, such as a loss rate or the free memory of a node.
func Gist(r *checker.Report) string {
	gist := fmt.Append(nil, Sites(r), armedOf(r, nil), view.Tolerates(r), len(r.Lines) > 0)

	for _, n := range r.Cluster.Nodes {
		gist = fmt.Append(gist, n.NeedsRestart)
	}
	if s := r.Standing; s != nil && s.Present != nil {
		gist = fmt.Append(gist, s.Present.Absent, s.Present.Down, s.Present.Failing, s.Present.TooBad, s.Present.NoDevice)
	}
	if i := view.Mitigable(r); i != nil {
		gist = fmt.Append(gist, i.Instruction.Mitigation.Set)
	}
	for i := range r.Incidents {
		gist = fmt.Append(gist, r.Incidents[i].Key, r.Incidents[i].Severity)
	}
	if len(r.Past) > 0 {
		gist = fmt.Append(gist, r.Past[0].Key, r.Past[0].Ended.Unix())
	}
	for i := range r.Findings {
		if f := &r.Findings[i]; isAdvisory(f) || isOfLint(f.Code) {
			gist = fmt.Append(gist, f.Key, f.Severity, whatif.FindingLevel(f), f.Acknowledged)
		}
	}

	return string(gist)
}
