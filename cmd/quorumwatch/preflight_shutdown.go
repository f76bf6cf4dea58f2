package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/proxmox/ceph"
)

// nodeChoice says which nodes a question stops.
type nodeChoice int

const (
	namedNodes nodeChoice = iota // those in the question, if any
	thisNode
	allNodes
)

// newShutdownCommand returns a subcommand of preflight that asks about taking something out of service. unnamed are the
// nodes that it means if none are named.
func newShutdownCommand(p *process, kind preflight.Kind, unnamed nodeChoice) *cobra.Command {
	cmd := commandOfKind(kind)
	cmd.Long = kind.Summary + ". preflight changes nothing."

	var ignoreGuests bool
	if kind.StopsNodes {
		cmd.Flags().BoolVar(&ignoreGuests, "ignore-guests", false, "accept that guests will be shut down, and that the agent does not read /etc/pve")
	}

	return newPreflight(p, cmd, func(ctx context.Context, r *preflightRun, args []string) (*preflight.Answer, error) {
		var who nodeChoice
		if kind.StopsNodes && len(args) == 0 {
			who = unnamed
		}

		return r.askShutdown(ctx, kind.FromArguments(args), who, ignoreGuests)
	})
}

// stopAlias is stop under a name that people try first. It needs no argument.
type stopAlias struct {
	name    string
	unnamed nodeChoice

	// short and long say what it does without a node, in the list of commands and in its own help.
	short, long string
}

var stopAliases = []stopAlias{
	{
		name:    "reboot",
		unnamed: thisNode,
		short:   "check this node",
		long:    "check this node, or the\nnode of --agent",
	},
	{
		name:    "shutdown",
		unnamed: allNodes,
		short:   "list the steps that shut down the whole cluster",
		long:    "check all nodes: the answer\nis no, with the steps that shut the cluster down",
	},
}

func newStopAliasCommand(p *process, stop preflight.Kind, alias stopAlias) *cobra.Command {
	cmd := newShutdownCommand(p, stop, alias.unnamed)
	cmd.Use = alias.name + " [NODE...]"
	cmd.Short = "The same as stop; without a node, " + alias.short
	cmd.Long = "Check whether these nodes can be stopped now, all at the same time.\nWithout a node, " + alias.long +
		". preflight changes nothing." + preflightStatuses
	cmd.Example = "  quorumwatch preflight " + alias.name
	cmd.Args = cobra.ArbitraryArgs

	return cmd
}

// askShutdown answers a question once.
func (r *preflightRun) askShutdown(ctx context.Context, q preflight.Question, who nodeChoice, ignoreGuests bool) (*preflight.Answer, error) {
	state, err := r.state(ctx)
	if err != nil {
		return nil, err
	}

	switch who {
	case namedNodes:
	case allNodes:
		q.Nodes = state.Nodes()
	case thisNode:
		if r.ownNode == "" {
			return nil, &hinted{errors.New("this machine is not known as a node of the cluster"), "run 'quorumwatch preflight stop NODE'"}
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
