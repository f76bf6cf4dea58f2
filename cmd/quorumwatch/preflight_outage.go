package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/inputs/ceph"
	"github.com/quorumwatch/quorumwatch/internal/preflight"
	"github.com/quorumwatch/quorumwatch/internal/reports/questions"
)

// newOutageCommand returns a subcommand of preflight that asks about taking something out of service.
func newOutageCommand(p *process, kind questions.Kind) *cobra.Command {
	cmd := commandOfKind(kind)
	cmd.Long = kind.Summary + ". preflight changes nothing."

	var ignoreGuests bool
	if kind.StopsNodes {
		cmd.Flags().BoolVar(&ignoreGuests, "ignore-guests", false, "accept that guests go down which cannot start elsewhere")
	}

	return newPreflight(p, cmd, func(ctx context.Context, r *preflightRun, args []string) (*preflight.Answer, error) {
		ownNode := kind.StopsNodes && len(args) == 0

		return r.askOutage(ctx, kind.FromArguments(args), ownNode, ignoreGuests)
	})
}

// newRebootCommand returns stop under the name that people try first. It needs no argument.
func newRebootCommand(p *process, stop questions.Kind) *cobra.Command {
	cmd := newOutageCommand(p, stop)
	cmd.Use = "reboot [NODE...]"
	cmd.Short = "The same as stop; without a node, ask about this one"
	cmd.Long = "Ask whether these nodes may stop now, all at once. Without a node, ask about this one, or about\n" +
		"that of --agent. preflight changes nothing." + preflightStatuses
	cmd.Example = "  quorumwatch preflight reboot"
	cmd.Args = cobra.ArbitraryArgs

	return cmd
}

// askOutage answers a question once. With ownNode, the question is whether the node itself may stop.
func (r *preflightRun) askOutage(ctx context.Context, q preflight.Question, ownNode, ignoreGuests bool) (*preflight.Answer, error) {
	state, err := r.state(ctx)
	if err != nil {
		return nil, err
	}

	if ownNode {
		if r.ownNode == "" {
			return nil, &hinted{errors.New("this machine is not known as a node of the cluster"), "ask 'quorumwatch preflight stop NODE'"}
		}
		q.Nodes = []string{r.ownNode}
	}

	nodes, err := state.Stopping(q)
	if err != nil {
		return nil, err
	}

	file := r.cephFile()
	if file != "" && len(nodes) > 0 {
		var opinion preflight.Ceph
		opinion.OK, opinion.Text = ceph.OkToStop(ctx, ctl.Exec{}, file, nodes, state.Nodes())
		opinion.NeedsNoout = opinion.OK == checker.Yes && ceph.NeedsNoout(ctx, ctl.Exec{}, file, nodes)

		// Ceph may have taken seconds.
		if state, err = r.state(ctx); err != nil {
			return nil, err
		}
		state.Ceph = &opinion
	}

	state.HasCeph = file != ""
	state.NoCeph = file == "" && !r.agent.named()
	state.IgnoreGuests = ignoreGuests

	return state.Ask(q)
}
