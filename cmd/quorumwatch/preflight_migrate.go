package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/preflight/rehearse"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// migrateRun is one run of preflight migrate.
type migrateRun struct {
	question
	agent    agentFlag
	rehearse bool
	all      bool
	upTo     uint64
	stepTime time.Duration
}

func newMigrateCommand(p *process, kind preflight.Kind) *cobra.Command {
	r := &migrateRun{process: p}

	cmd := commandOfKind(kind)
	cmd.Long = kind.Summary + `.
Run it as root on the source node. Without a GUEST, such as 100, it checks all guests running there.
It logs in to the targets as a migration does, but generates no load.

--rehearse measures the safe rate: the source sends an increasing load to the target over ssh, and
stops at the first sign of delay or loss on Corosync's paths. No guest is moved. The cluster must be
Safe. The agent remembers the result.` + preflightStatuses
	cmd.Example += "\n  quorumwatch preflight migrate pve1 pve3 100 101\n  quorumwatch preflight migrate pve1 pve3 --rehearse"

	flags := cmd.Flags()
	r.agent.register(p, cmd, agentUsage)
	flags.BoolVar(&r.json, "json", false, "print JSON (docs/migrate.md)")
	flags.BoolVar(&r.all, "all", false, "list every guest, and every command")
	flags.BoolVar(&r.rehearse, "rehearse", false, "find the highest safe rate by sending an increasing load")
	flags.Uint64Var(&r.upTo, "up-to", 0, "highest rate to rehearse, in `KiB/s` like bwlimit (default: what the network carries)")
	flags.DurationVar(&r.stepTime, "step-time", rehearse.DefaultStepTime, "`duration` of each rate of the rehearsal")

	check := arguments(cmd.Args)
	cmd.Args = func(cmd *cobra.Command, args []string) error { return r.unanswered(check(cmd, args)) }
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return r.unanswered(r.run(cmd, kind.FromArguments(args)))
	}

	return cmd
}

// run prints the answer. Its error is the verdict unless that is yes.
func (r *migrateRun) run(cmd *cobra.Command, q preflight.Question) error {
	if err := r.checkFlags(cmd); err != nil {
		return err
	}

	a, err := r.ask(cmd.Context(), q)
	if err != nil {
		return err
	}
	a.All = r.all

	if r.json {
		err = text.JSON(r.out, a)
	} else {
		err = a.Write(r.out)
	}
	if err == nil && a.Verdict != preflight.Yes {
		return statusError(a.Verdict)
	}

	return err
}

func (r *migrateRun) checkFlags(cmd *cobra.Command) error {
	limited := cmd.Flags().Changed("up-to")
	inRange := r.upTo >= uint64(rehearse.FirstRate) && r.upTo <= uint64(rehearse.DefaultCeiling)

	switch {
	case !r.rehearse && (limited || cmd.Flags().Changed("step-time")):
		return usage("add --rehearse", "--up-to and --step-time only apply to a rehearsal")
	case limited && !inRange:
		return usage("the unit is KiB/s: 102400 means 100 MiB/s", "--up-to: %d is outside the range %d to %d",
			r.upTo, int64(rehearse.FirstRate), int64(rehearse.DefaultCeiling))
	case r.stepTime < rehearse.LeastStepTime:
		return usage("the agents need that long to detect an effect", "--step-time: %s is below %s", r.stepTime, rehearse.LeastStepTime)
	}

	return nil
}

func (r *migrateRun) ask(ctx context.Context, q preflight.Question) (*migrate.Answer, error) {
	agent, err := r.openAgent(ctx, r.agent)
	if err != nil {
		return nil, err
	}

	facts, err := migrationFacts(ctx, agent)
	if err != nil {
		return nil, err
	}

	reading, err := agent.Read(ctx, agentapi.Quick)
	if err != nil {
		return nil, err
	}

	c, err := migrate.New(reading.Report, facts, q.From, q.To, reading.At)
	if err == nil {
		err = c.Select(q.Guests)
	}
	if err != nil {
		return nil, err
	}

	c.TryLogins(loginFrom(ctx, r.agent, reading.Report.Node.Name))
	if !r.rehearse {
		return c.Ask(), nil
	}

	return r.runRehearsal(ctx, agent, c)
}

// loginFrom returns the function that tries ssh, or nil unless this is root on the node of the agent that answers.
func loginFrom(ctx context.Context, agent agentFlag, node string) migrate.Login {
	hostname, _ := os.Hostname() // Without it, no node matches.
	if agent.named() || os.Geteuid() != 0 || !rehearse.IsHost(hostname, node) {
		return nil
	}

	return func(plans []migrate.Plan) []error { return rehearse.Login(ctx, plans) }
}

// migrationFacts downloads what an agent knows about migrations.
func migrationFacts(ctx context.Context, agent *agentapi.Agent) (*migrate.Facts, error) {
	const wait = 10 * time.Second // The agent reads logs and its history.

	facts := &migrate.Facts{}
	err := agent.GetJSON(ctx, "/api/v1/migration", wait, facts)

	if refused, ok := errors.AsType[*agentapi.Error](err); ok && refused.Status == http.StatusNotFound {
		return nil, &hinted{fmt.Errorf("%s does not support migration checks", agent), "upgrade that agent, and restart it"}
	}

	return facts, err
}

func (r *migrateRun) runRehearsal(ctx context.Context, agent *agentapi.Agent, c *migrate.Case) (*migrate.Answer, error) {
	plan, refusal := c.Plan()
	if refusal != nil {
		return refusal, nil
	}

	hostname, _ := os.Hostname() // Without it, ssh leads to the source, even if that is this machine.

	load, err := rehearse.Connect(ctx, plan, hostname)
	if err != nil && ctx.Err() != nil {
		return nil, errors.New("interrupted before the first step")
	}
	if err != nil {
		return nil, &hinted{err, "run it as root on a node; a migration needs the same login, which 'pvecm updatecerts' repairs"}
	}

	fmt.Fprintf(r.err, "Testing: %s sends an increasing load to %s. No guest is moved.\n", format.Plain(plan.Source.Name), format.Plain(plan.Target.Name))
	fmt.Fprintf(r.err, "The load stops at the first sign of delay or loss on Corosync's paths, or when you press Ctrl-C.\n\n%s\n", migrate.StepHeading)

	config := rehearse.Config{
		Plan:     plan,
		Ceiling:  migrate.Rate(r.upTo),
		StepTime: r.stepTime,
		Report: func(ctx context.Context) (*checker.Report, error) {
			reading, err := agent.Read(ctx, agentapi.Quick)
			return reading.Report, err
		},
		Progress: showSteps(r.err, isTerminal(r.err)),
	}
	rehearsal := rehearse.Run(ctx, config, load)
	fmt.Fprintln(r.err)

	if result, shown := c.Result(rehearsal); shown {
		if err := r.remember(ctx, result); err != nil {
			printError(r.err, fmt.Errorf("the agent will not remember this result: %w", err))
		}
	}

	return c.Conclude(rehearsal), nil
}

// remember hands a result to this node's agent.
func (r *migrateRun) remember(ctx context.Context, result migrate.Result) error {
	if r.agent.named() {
		return &hinted{errors.New("an agent accepts no changes over the network"), "rehearse on the source node, without --agent"}
	}

	text, err := json.Marshal(result)
	if err != nil {
		return err
	}
	query := url.Values{"result": {string(text)}}

	return askControl(ctx, controlSocket(r.machine().Settings), http.MethodPut, "/rehearsed?"+query.Encode(), new(struct{}))
}

// showSteps returns a function that prints a row for each step. On a terminal it redraws the row of the running step.
func showSteps(w io.Writer, terminal bool) func(migrate.Step, bool) {
	const clearLine = "\r\x1b[K"

	return func(s migrate.Step, done bool) {
		switch {
		case terminal && done:
			fmt.Fprintf(w, "%s%s\n", clearLine, s.Row())
		case terminal:
			fmt.Fprintf(w, "%s%s  running for %s", clearLine, s.Row(), format.Whole(s.Length.Duration()))
		case done:
			fmt.Fprintln(w, s.Row())
		}
	}
}
