package source

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/preflight/joblimit"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Record is what check downloads from an agent.
type Record struct {
	Agent   *agentapi.Agent
	Reading agentapi.Reading
	Trace   *trace.Trace
}

// Measured returns what the agent has measured, and whether its Corosync answers.
func (rec Record) Measured(ctx context.Context, l Loader, healthy bool) (in whatif.Measured, status corosync.Status, err error) {
	agent, r, t := rec.Agent, rec.Reading.Report, rec.Trace
	if len(t.Config) == 0 {
		return in, status, input.WithHint(fmt.Errorf("%s: the agent has no valid corosync.conf", agent), "the agent's log has the reason")
	}
	in = whatif.Measured{At: time.Now(), Source: "the agent at " + agent.String(), Local: r.Node.ID, Pause: max(r.Host.Pause, r.Host.WorstPause).Duration()}

	// Only the report has the sites that the agent has detected, or has from Proxmox VE.
	sites := present.Sites(r)
	for i, n := range t.Nodes {
		t.Nodes[i].Site = cmp.Or(sites[fmt.Sprint(n.ID)], n.Site)
	}
	in.OfAgent = true

	if in.Cluster, in.Trace, err = l.FromTrace(t); err != nil {
		return in, status, err
	}
	if r.HA != nil {
		in.HA = r.HA.State
	}
	if status.Reason = r.Corosync.Reason; r.Corosync.Fresh {
		status.Daemon = corosync.DaemonRunning
	}
	if present.Describes(r, in.Cluster.Conf) {
		StartFrom(&in, present.Evidence{Healthy: healthy, Report: r, AgentNow: rec.Reading.At})
	}
	if bytes.Equal(in.Cluster.Text, t.Config) {
		rec.addPast(ctx, &in)

		var unknown []string
		in.Jobs, unknown = JobLimits(ctx, agent, r)
		in.Missing = append(in.Missing, unknown...)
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
	return in, status, nil
}

// JobLimits returns the limits that the jobs of an agent's cluster need, and what is unknown about them.
func JobLimits(ctx context.Context, agent *agentapi.Agent, r *checker.Report) (limits []whatif.JobLimit, unknown []string) {
	if r.Proxmox == nil {
		return nil, nil
	}

	var facts migrate.Facts
	if err := agent.GetJSON(ctx, "/api/v1/migration", agentapi.Slow, &facts); err != nil {
		return nil, []string{"the backup and replication jobs were not checked: " + err.Error()}
	}

	return joblimit.Find(r, &facts)
}

// advisories returns the findings that ask for a change, and are neither those of lint nor a part of an incident.
func advisories(r *checker.Report) []checker.Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f checker.Finding) bool {
		ofLint := f.Code == lint.CodeMistake || slices.ContainsFunc(lint.Rules(), func(rule lint.Rule) bool { return rule.Code == f.Code })
		matters := f.Serious() || slices.Contains([]string{checker.CodeNoReceiver, checker.CodeUnconfirmed, checker.CodeAgentStopped, checker.CodeLowReserve}, f.Code)

		return ofLint || f.Incident != "" || !matters
	})
}

// addPast adds what the agent remembers from before its record.
func (rec Record) addPast(ctx context.Context, in *whatif.Measured) {
	var m month.Month
	if err := rec.Agent.GetJSON(ctx, "/api/v1/month", agentapi.Slow, &m); err != nil {
		in.Missing = append(in.Missing, "the history of the last days was not checked: "+err.Error())
		return
	}

	in.PastTrouble = m.LastWeek()
}

// StartFrom makes the failures of a measurement start from the state that the evidence shows. If it shows none, the answer says
// that it assumes a healthy cluster.
func StartFrom(in *whatif.Measured, e present.Evidence) {
	started, _ := present.Input(in.Cluster, e)
	started.Cluster.Ceph = nil // check judges the network; plan judges Ceph.

	in.Cluster = started.Cluster
	in.Armed = started.Armed
	in.Observer = started.Observer
}
