package main

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
)

func newTopCommand(p *process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Show the live state of the cluster and of every path",
		Long: `top shows the report of this node's agent, or of another one, and updates it: whether the cluster is
safe, its sites and links, the impact of a further failure, the incidents, the margin, and
every path.

Keys: q quit, u and d select, n next failures, p paths, m matrix, h history, l log, / filter,
r write a report for other people, ? help (docs/top.md).`,
		Example: `  quorumwatch top
  quorumwatch top --agent http://127.0.0.1:9412   # after ssh -L 9412:127.0.0.1:8412 pve2`,
		Args: arguments(cobra.NoArgs),
	}
	var from agentFlag
	from.register(p, cmd, agentUsage)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		agent, err := p.openAgent(cmd.Context(), from)
		if err != nil {
			return err
		}
		var newest atomic.Pointer[agentapi.Reading]
		r, err := agent.Read(cmd.Context(), agentapi.Quick)
		if err != nil {
			return err
		}
		newest.Store(&r)
		follow := func(ctx context.Context) error {
			for ctx.Err() == nil {
				if r, err := agent.Read(ctx, agentapi.Quick); err == nil {
					newest.Store(&r)
				}
				select {
				case <-ctx.Done():
				case <-time.After(500 * time.Millisecond):
				}
			}
			return nil
		}
		return watch(cmd.Context(), p, follow, top.Source{
			Report: func() *checker.Report { return newest.Load().Report },
			Clock:  func() time.Time { return newest.Load().AgentNow() },
			Caption: func(now time.Time) string {
				switch r := newest.Load(); {
				case r.Age().Outdated():
					return "The agent at " + agent.String() + " hangs. The data below is outdated."
				case r.Age().Ahead():
					return "The report of " + agent.String() + " is dated in the future. The data below may be outdated."
				case checker.AgeOf(r.Report, now).Outdated():
					return "No answer from " + agent.String() + ". The data below is outdated."
				}
				return ""
			},
			Save: func(ctx context.Context) (string, error) {
				c, err := p.config(nil)
				if err != nil {
					return "", err
				}
				d, err := documentOf(ctx, agent)
				if err != nil {
					return "", err
				}
				if _, err := addRoutes(ctx, c, d); err != nil {
					return "", err
				}
				return saveReport("", d, 0o600)
			},
		}, false)
	}
	return cmd
}
