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
		Short: "Simulate Corosync on a recorded network, with any settings",
		Long: `replay runs a trace (the latency and packet loss on all paths of the cluster) through a simulation
of Corosync's token and knet's links, with the settings that were in force, and with others for
comparison. It shows how often the token would have timed out. --all also shows when, and which
paths were losing packets at that time.

The trace is a file that an agent saved around an incident (in the directory traces in state_dir),
or that you downloaded from its /api/v1/trace. Without a file, replay asks this node's agent.

A trace does not show at which moments Corosync's timers fired, so each set of settings is simulated
many times with different timing.`,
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
	cmd.Flags().IntVar(&passes, "passes", whatif.DefaultRuns, "`number` of runs for each set of settings, each with different timing")
	cmd.Flags().BoolVar(&withoutDowntimes, "without-outages", false, "leave out network partitions (outages longer than the token timeout), as advise does")
	q := newWhatIf(p, cmd, func(ctx context.Context, q *question, args []string) (*whatif.Report, error) {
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
			r.Next = []string{"run 'quorumwatch advise' to search for better settings; replay tests only the given ones"}
		}
		if !withoutDowntimes && splits(r) {
			r.Next = append(r.Next, "no setting helps against a network partition; add --without-outages to evaluate the settings on the rest of the trace")
		}
		return r, nil
	})
	cmd.Flags().BoolVar(&q.all, "all", false, "also print the timers, all simulation results and the time of each token timeout")
	return cmd
}

// splits reports whether nodes leave the ring in the model, as they do after a cut.
func splits(r *whatif.Report) bool {
	ring := r.Last().Ring
	return ring != nil && slices.ContainsFunc(ring.Events, func(e whatif.Event) bool { return e.Split })
}
