package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func newAdviseCommand(p *process) *cobra.Command {
	var from record
	cmd := &cobra.Command{
		Use:   "advise [trace]",
		Short: "Find the smallest change to corosync.conf that helps on the measured network",
		Long: `advise simulates Corosync on a trace of the network with different settings (token,
token_coefficient, link priorities), and recommends the smallest change to corosync.conf that helps.
It prints a change request: each key with its reason, the risk, the downtime, the steps and the
rollback. It changes nothing itself. If a node is not a member, advise asks you to bring it back
first, because it could not rejoin after the change.

It also reports how much packet loss the cluster tolerates, and recommends a bandwidth limit for a
job that has saturated a link. If corosync.conf has the settings that release 0.8 recommended, it
explains how to remove them.

The trace comes from a file, or from this node's agent. For a fault that causes token timeouts,
advise makes the same search as the agents; if they currently recommend a setting, it shows that
one. If a node was fenced in the last three days, and no newer fault needs a change, advise uses the
trace from before the node was fenced.`,
		Example: `  quorumwatch advise                                   # with the trace of this node's agent
  quorumwatch advise --html > change-request.html
  quorumwatch advise incident.trace --corosync-config /etc/pve/corosync.conf`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	from.register(p, cmd)
	q := newWhatIf(p, cmd, func(ctx context.Context, q *question, args []string) (*whatif.Report, error) {
		in, err := from.input(ctx, p, args)
		if err != nil {
			return nil, err
		}
		in.Propose, in.Recommend, in.Fault = true, true, from.awaitCure(ctx)
		in.Measuring = view.Measures(from.report)
		in.Cure = searchCure(in.Trace, in.Cluster)
		if from.report != nil {
			in.Jobs, _ = source.JobLimits(ctx, from.asked, from.report) // check says what is unknown.
		}
		if view.Tolerates(from.report) {
			in.Tolerated = view.FaultTexts(view.Tolerated(from.report))
		}

		now, err := q.judge(ctx, in)
		if err != nil || in.Fault != nil {
			return now, err
		}
		return from.beforeFence(ctx, q, in, now)
	})
	cmd.Flags().BoolVar(&q.all, "all", false, "also print the timers, the simulation results and every setting that was tested")
	cmd.Flags().BoolVar(&q.diff, "diff", false, "print only the diff, for patch(1)")
	cmd.Flags().BoolVar(&q.html, "html", false, "print the change request as a self-contained, printable HTML page")
	cmd.MarkFlagsMutuallyExclusive("json", "diff", "html")
	return cmd
}

// beforeFence returns the answer for the record that led to the last fence, if that asks for a change of the settings that are
// still in force. Otherwise it returns now, the answer for the agent's last hour.
func (r *record) beforeFence(ctx context.Context, q *question, in whatif.Input, now *whatif.Report) (*whatif.Report, error) {
	fence := lastFence(r.report)
	if fence == nil || needsChange(now) && in.Trace.Start.After(fence.At) { // That need is newer than the fence.
		return now, nil
	}
	when := fmt.Sprintf("%s was fenced at %s", fence.Name, fence.At.Local().Format(time.DateTime+" MST"))

	stored, err := r.asked.StoredTrace(ctx, fence.At)
	if err != nil {
		now.Notes = append(now.Notes, when+", but this agent has no trace from before that; try another node")
		return now, nil
	}
	if !bytes.Equal(stored.Config, in.Trace.Config) {
		return now, nil
	}

	in.Trace, in.Tolerated, in.Cure = stored, nil, searchCure(stored, in.Cluster)
	then, err := q.judge(ctx, in)
	if err != nil || !needsChange(then) {
		return now, err
	}

	then.Reasons = append(then.Reasons, "this answer uses the trace from before "+when)
	return then, nil
}

func needsChange(r *whatif.Report) bool { return r.Answer == whatif.Change || r.Answer == whatif.Bad }

// lastFence returns the newest fence of the last days, or nil. r may be nil.
func lastFence(r *checker.Report) (last *outage.Reset) {
	const recent = 72 * time.Hour // a weekend

	if r == nil {
		return nil
	}

	since := r.At.Add(-recent)
	for _, i := range slices.Concat(r.Incidents, r.Past) {
		for _, reset := range i.Resets {
			if reset.Fenced() && reset.At.After(since) {
				last, since = &reset, reset.At
			}
		}
	}
	return last
}

// searchCure returns the agents' search for a record.
func searchCure(record *trace.Trace, c whatif.Cluster) func() *incident.Mitigation {
	return func() *incident.Mitigation { return lines.MitigationOf(record, c, func() bool { return true }) }
}

// awaitCure returns the incident for which the agent proposes a setting, or nil. The agent may be searching for one, so it
// asks again for a moment if a fault costs tokens.
func (r *record) awaitCure(ctx context.Context) *checker.Incident {
	const tries, pause = 12, 250 * time.Millisecond

	costly := func(i checker.Incident) bool { return i.Verdict.Level >= policy.Costly }

	for range tries {
		if r.report == nil || view.Mitigable(r.report) != nil || !slices.ContainsFunc(r.report.Incidents, costly) || ctx.Err() != nil {
			break
		}

		time.Sleep(pause)
		if reading, err := r.asked.Read(ctx, agentapi.Quick); err == nil {
			r.report = reading.Report
		}
	}

	return view.Mitigable(r.report)
}
