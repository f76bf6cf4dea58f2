package main

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

func newReplayCommand(p *process) *cobra.Command {
	var (
		from             record
		compare          []string
		passes           int
		withoutDowntimes bool
	)
	cmd := &cobra.Command{
		Use:   "replay [trace]",
		Short: "Simulate the token on a recorded network, with any settings",
		Long: `replay runs a trace (the delay and loss of packets on all paths of the cluster) through a model of
Corosync's token and knet's links, with the settings that were in force, and with others for
comparison. It shows how often and when the token would have been lost, and which paths lost packets
then.

The trace is a file that an agent wrote around an incident (folder traces in state_dir), or that was
downloaded from its /api/v1/trace. Without a file, the record of this node's agent is used.

No record contains the phases of Corosync's timers, so the settings are run many times with
different phases.`,
		Example: `  quorumwatch replay   # the last hour, from this node's agent
  quorumwatch replay incident.trace --set totem.token=3000 \
      --set totem.token_retransmits_before_loss_const=8
  quorumwatch replay incident.trace --compare totem.token=1000 \
      --compare totem.token=3000,totem.interface.*.knet_ping_timeout=900
  quorumwatch replay incident.trace --set nodelist.node.*.ring1_addr= \
      --set totem.interface.1=   # without link 1
  quorumwatch replay incident.trace --corosync-config /etc/pve/corosync.conf.new --json`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	from.register(p, cmd)
	cmd.Flags().StringArrayVar(&compare, "compare", nil, "another set of `settings` to compare: key=value,key=value; repeatable")
	cmd.Flags().IntVar(&passes, "passes", whatif.DefaultRuns, "`number` of runs for each set of settings, with different phases of Corosync's timers")
	cmd.Flags().BoolVar(&withoutDowntimes, "without-outages", false, "leave out outages longer than the token, as advise does")
	newWhatIf(p, cmd, func(ctx context.Context, q *question, args []string) (*whatif.Report, error) {
		if passes < 1 || passes > 10_000 {
			return nil, usage("20 runs give a rough range, 200 a precise one", "--passes: %d is not between 1 and 10000", passes)
		}
		in, err := from.input(ctx, p, args)
		if err != nil {
			return nil, err
		}
		for _, text := range compare {
			in.Changes = append(in.Changes, whatif.Changes{Set: strings.Split(text, ",")})
		}
		in.Runs = passes
		in.WithoutDowntimes = withoutDowntimes
		r, err := q.judge(ctx, in)
		if err != nil {
			return nil, err
		}
		if r.Answer == whatif.Bad {
			r.Next = []string{"replay tests only the given settings; 'quorumwatch advise' searches for better ones"}
		}
		if !withoutDowntimes && splits(r) {
			r.Next = append(r.Next, "no setting helps against a cut: --without-outages judges the settings on the rest of the record")
		}
		return r, nil
	})
	return cmd
}

// splits reports whether nodes leave the ring in the model, as they do after a cut.
func splits(r *whatif.Report) bool {
	ring := r.Last().Ring
	return ring != nil && slices.ContainsFunc(ring.Events, func(e whatif.Event) bool { return e.Split })
}
