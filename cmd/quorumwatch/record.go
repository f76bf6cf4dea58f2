package main

import (
	"bytes"
	"context"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// record holds the flags that select a trace and a configuration.
type record struct {
	agent           agentFlag
	config, libknet string
	trace           string
	seed            uint64
	set             []string

	// asked is the agent and report its report, if the question is about its record and its corosync.conf. input sets both.
	asked  *agentapi.Agent
	report *checker.Report
}

func (r *record) register(p *process, cmd *cobra.Command) {
	addCorosyncConfig(p, cmd, &r.config, "corosync.conf `file` to start from (default: the one in the trace)")
	r.agent.register(p, cmd, agentUsage)
	cmd.Flags().StringVar(&r.trace, "trace", "", "use the trace in this `file`; the same as the argument")
	_ = cmd.MarkFlagFilename("trace", "trace")
	cmd.Flags().StringVar(&r.libknet, "libknet", "", "`version` of libknet, such as 1.28 (default: the one in the trace)")
	cmd.Flags().Uint64Var(&r.seed, "seed", 0, "`number` that determines the phases of Corosync's timers in the model")
	cmd.Flags().StringArrayVar(&r.set, "set", nil, setUsage)
}

// input reads the trace and the configuration.
func (r *record) input(ctx context.Context, p *process, args []string) (in whatif.Input, err error) {
	if err := source.CheckLibknet(r.libknet); err != nil {
		return in, err
	}
	in.Seed, in.Changes = r.seed, changesOf(r.set)
	if r.trace != "" {
		args = append([]string{r.trace}, args...)
	}

	var agent *agentapi.Agent
	switch {
	case len(args) > 1:
		err = usage("choose one of them", "--trace and an argument cannot be combined")
	case len(args) == 0:
		if agent, err = p.openAgent(ctx, r.agent); err == nil {
			in.Trace, err = p.download(ctx, agent)
			in.Source = agent.String()
		}
	case r.agent.named():
		err = usage("choose one of them", "--agent and a trace file cannot be combined")
	default:
		in.Source = args[0]
		in.Trace, err = source.ReadTrace(args[0])
	}
	if err != nil {
		return in, err
	}

	agentsFile := in.Trace.Config
	in.Cluster, in.Trace, err = source.Loader{File: r.config, Libknet: r.libknet}.FromTrace(in.Trace)
	if err != nil {
		return in, err
	}

	// A record does not say who is a member now. Without an answer, the steps begin with that check.
	machine := p.machine()
	if agent != nil {
		machine.Agents = []*agentapi.Agent{agent}
	}
	if now := machine.OwnReading(ctx, in.Cluster.Conf).Report; now != nil {
		in.Cluster.Down = corosync.AbsentNodes(in.Cluster.Conf, present.Members(now))
		if now.Proxmox != nil && present.Describes(now, in.Cluster.Conf) {
			in.HAVersion = now.Proxmox.HAVersion
		}
		if present.Describes(now, in.Cluster.Conf) {
			in.Cluster.Unapplied = present.Unapplied(now, in.Cluster.Conf)
		}
		if agent != nil && len(r.set) == 0 && bytes.Equal(in.Cluster.Text, agentsFile) {
			r.asked, r.report = agent, now
		}
	}
	return in, nil
}
