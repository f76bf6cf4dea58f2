package source

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/preflight/joblimit"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/input"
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
	cluster, t, err := l.FromTrace(present.WithSites(t, r))
	if err != nil {
		return in, status, err
	}

	in = present.Measured(cluster, t, present.Evidence{Healthy: healthy, Report: r, AgentNow: rec.Reading.At})
	in.At, in.Source = time.Now(), "the agent at "+agent.String()
	if status.Reason = r.Corosync.Reason; r.Corosync.Fresh {
		status.Daemon = corosync.DaemonRunning
	}
	if !bytes.Equal(cluster.Text, t.Config) {
		return in, status, nil
	}

	rec.addPast(ctx, &in)

	var unknown []string
	in.Jobs, unknown = JobLimits(ctx, agent, r)
	in.Missing = append(in.Missing, unknown...)

	if r.Improvements != nil {
		in.Acceptances = r.Improvements.Acceptances()
	}
	if !healthy && len(l.Sites) == 0 && in.Danger == "" { // Otherwise the agent has answered another question.
		in.Listed = r.Improvements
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

// addPast adds what the agent remembers from before its record.
func (rec Record) addPast(ctx context.Context, in *whatif.Measured) {
	var m month.Month
	if err := rec.Agent.GetJSON(ctx, "/api/v1/month", agentapi.Slow, &m); err != nil {
		in.Missing = append(in.Missing, "the history of the last days was not checked: "+err.Error())
		return
	}

	in.PastTrouble = m.LastWeek()
}
