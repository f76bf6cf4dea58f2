package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

func newAdviseCommand(p *process) *cobra.Command {
	var (
		from     record
		onlyDiff bool
	)
	cmd := &cobra.Command{
		Use:   "advise [trace]",
		Short: "Find the smallest change to corosync.conf that helps on the measured network",
		Long: `advise tests settings of corosync.conf (knet's ping timers, token retransmits, token,
token_coefficient, link priorities) in a model of Corosync, on a record of the network. It proposes
the smallest change that helps: as a diff, with the figures before and after, and the steps to apply
it. It changes nothing itself.

The record is a trace file, or comes from this node's agent.`,
		Example: `  quorumwatch advise                                   # with the record of this node's agent
  quorumwatch advise incident.trace --config /etc/pve/corosync.conf
  quorumwatch advise --diff | patch /etc/pve/corosync.conf.new`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	from.register(cmd)
	cmd.Flags().BoolVar(&onlyDiff, "diff", false, "print only the diff, for patch(1)")
	newQuestion(p, cmd, func(ctx context.Context, q *question, args []string) (whatif.Answer, error) {
		in, err := from.input(ctx, p, args)
		if err != nil {
			return 0, err
		}
		in.Propose = true
		r, err := q.judge(ctx, in)
		if err != nil {
			return 0, err
		}
		if !onlyDiff {
			return q.write(r)
		}
		for _, note := range r.Notes { // the diff may be for another cluster
			fmt.Fprintf(q.err, "quorumwatch: %s\n", note)
		}
		if len(r.Proposals) == 0 {
			fmt.Fprintf(q.err, "quorumwatch: no diff: %s\n", r.Text)
			return r.Answer, nil
		}
		_, err = fmt.Fprint(q.out, diffOf(r.Proposals[0]))
		return r.Answer, err
	})
	cmd.MarkFlagsMutuallyExclusive("json", "diff")
	return cmd
}
