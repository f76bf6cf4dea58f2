package main

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func newAdviseCommand(p *process) *cobra.Command {
	var from record
	cmd := &cobra.Command{
		Use:   "advise [trace]",
		Short: "Find the smallest change to corosync.conf that helps on the measured network",
		Long: `advise tests settings of corosync.conf (knet's ping timers, token retransmits, token,
token_coefficient, link priorities) in a model of Corosync, on a record of the network. It proposes
the smallest change that helps: as a diff, with the figures before and after, and the steps to apply
it. It changes nothing itself. While a node is not a member, that node comes first: it could not
join again after the change.

The record is a trace file, or comes from this node's agent. For a fault that costs the token,
advise makes the same search as the agents. If they propose a setting now, it shows that one.`,
		Example: `  quorumwatch advise                                   # with the record of this node's agent
  quorumwatch advise incident.trace --corosync-config /etc/pve/corosync.conf`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	from.register(p, cmd)
	q := newWhatIf(p, cmd, func(ctx context.Context, q *question, args []string) (*whatif.Report, error) {
		in, err := from.input(ctx, p, args)
		if err != nil {
			return nil, err
		}
		in.Propose, in.Fault = true, from.awaitCure(ctx)
		in.Measuring = view.Measures(from.report)
		in.Cure = searchCure(in.Trace, in.Cluster)
		if view.Tolerates(from.report) {
			in.Tolerated = view.FaultTexts(view.Tolerated(from.report))
		}

		return q.judge(ctx, in)
	})
	cmd.Flags().BoolVar(&q.diff, "diff", false, "print only the diff, for patch(1)")
	cmd.MarkFlagsMutuallyExclusive("json", "diff")
	return cmd
}

// searchCure returns the agents' search for a record.
func searchCure(record *trace.Trace, c whatif.Cluster) func() *incident.Mitigation {
	return func() *incident.Mitigation { return lines.MitigationOf(record, c) }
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
