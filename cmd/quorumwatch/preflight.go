package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

func newPreflightCommand(p *process) *cobra.Command {
	cmd := parent("preflight", "Check before you reboot a node, stop a site or link, or migrate")
	for _, kind := range preflight.Kinds() {
		if kind.Migration {
			cmd.AddCommand(newMigrateCommand(p, kind))
		} else {
			cmd.AddCommand(newShutdownCommand(p, kind, namedNodes))
		}
		if kind.Name == "stop" {
			for _, alias := range stopAliases {
				cmd.AddCommand(newStopAliasCommand(p, kind, alias))
			}
		}
	}

	// A script must not read a mistyped or missing question as an answer.
	q := &question{process: p}
	cmd.Args = func(cmd *cobra.Command, args []string) error { return q.unanswered(unknownCommand(cmd, args)) }
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return q.unanswered(flagError(cmd, err)) })
	cmd.RunE = func(*cobra.Command, []string) error {
		return q.unanswered(usage("'quorumwatch preflight --help' lists the questions", "preflight needs a question"))
	}

	return cmd
}

// commandOfKind returns the subcommand for a kind of question, without its flags and its action.
func commandOfKind(kind preflight.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:     kind.Usage(),
		Short:   kind.Summary,
		Example: "  " + strings.TrimSpace("quorumwatch preflight "+kind.Name+" "+kind.Example),
	}

	switch least, most := kind.Arity(); most {
	case 0:
		cmd.Args = cobra.NoArgs
	case least:
		cmd.Args = cobra.ExactArgs(least)
	case math.MaxInt:
		cmd.Args = cobra.MinimumNArgs(least)
	default:
		cmd.Args = cobra.RangeArgs(least, most)
	}

	return cmd
}

const preflightStatuses = `

Exit status: 0 yes, 1 yes with a condition, 2 no, 3 unknown or an invalid command line.`

// preflightRun is one run of a subcommand of preflight, with the flags that all of them have.
type preflightRun struct {
	question
	all                bool
	agent              agentFlag
	config, cephConfig string
	wait               time.Duration

	// ownNode is the node whose agent or Corosync gave the last state, or "" if that is unknown.
	ownNode string

	judged judged
}

// judged is the last answer about migrations.
type judged struct {
	at      time.Time
	traffic preflight.Traffic
	passage preflight.Passage
}

// preflightAsk answers a question once.
type preflightAsk func(ctx context.Context, r *preflightRun, args []string) (*preflight.Answer, error)

// newPreflight makes cmd a subcommand of preflight, whose exit status is the verdict of ask.
func newPreflight(p *process, cmd *cobra.Command, ask preflightAsk) *cobra.Command {
	r := &preflightRun{process: p}
	cmd.Long += preflightStatuses

	flags := cmd.Flags()
	addCorosyncConfig(p, cmd, &r.config, "the cluster's corosync.conf `file` (default: that of --agent, else this machine's)")
	r.agent.register(p, cmd, agentUsage)
	flags.StringVar(&r.cephConfig, "ceph-config", "", cephConfigUsage)
	flags.DurationVar(&r.wait, "wait", 0, "wait up to this `duration` for an unconditional yes")
	flags.BoolVar(&r.all, "all", false, "print the commands even if a repair or another step comes first")
	flags.BoolVar(&r.json, "json", false, "print JSON (docs/preflight.md)")

	check := arguments(cmd.Args)
	cmd.Args = func(cmd *cobra.Command, args []string) error { return r.unanswered(check(cmd, args)) }
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		a, err := r.await(cmd.Context(), ask, args)
		if err != nil {
			return r.unanswered(err)
		}

		if a.All = r.all; r.json {
			err = text.JSON(r.out, a)
		} else {
			err = a.Write(r.out)
		}
		if err == nil && a.Verdict != preflight.Yes {
			return statusError(a.Verdict)
		}

		return r.unanswered(err)
	}

	return cmd
}

// await asks until the answer is yes or the time of --wait is over. Progress goes to standard error.
func (r *preflightRun) await(ctx context.Context, ask preflightAsk, args []string) (*preflight.Answer, error) {
	const tellEvery = 10 * time.Second

	end := time.Now().Add(r.wait)
	var told time.Time

	for {
		a, err := ask(ctx, r, args)
		left := time.Until(end)
		if err != nil || a.Verdict == preflight.Yes || left <= 0 {
			return a, err
		}

		if time.Since(told) >= tellEvery {
			fmt.Fprintf(r.err, "waiting up to %s: %s\n", format.Whole(left), format.Plain(a.Obstacle()))
			told = time.Now()
		}

		select {
		case <-ctx.Done():
			return a, nil
		case <-time.After(min(left, time.Second)):
		}
	}
}

// state returns what the agent knows. If this node's agent does not answer, it returns what Corosync knows.
func (r *preflightRun) state(ctx context.Context) (*preflight.State, error) {
	var reading agentapi.Reading
	agent, err := r.openAgent(ctx, r.agent)
	if err == nil {
		reading, err = agent.Read(ctx, agentapi.Quick)
	}

	// The local Corosync and its file may belong to another cluster than the agent that the user named.
	if err != nil && r.agent.named() {
		return nil, err
	}
	agentAnswers := err == nil
	if _, isStranger := errors.AsType[*agentapi.StrangerError](err); isStranger || agent == nil { // Without an agent, the configuration is at fault.
		printError(r.err, err)
	}

	var c whatif.Cluster
	loader := source.Loader{File: r.config}
	if r.agent.named() && r.config == "" {
		c, err = loader.FromAgent(ctx, agent)
	} else {
		c, err = loader.FromMachine(r.machine())
	}
	if err != nil {
		return nil, err
	}

	if agentAnswers {
		r.ownNode = reading.Report.Node.Name
		state, err := preflight.FromReport(c, reading.Report, reading.At)
		if err != nil && reading.Report.Cluster.Name != c.Conf.ClusterName {
			return nil, &hinted{err, "to ask about the agent's cluster, such as the demo, use --agent " + agent.String() + " without --config"}
		}
		if err != nil {
			return nil, err
		}
		state.Agent = agent.String()
		state.Judge = r.judge(ctx, agent, reading)

		return state, nil
	}

	status := r.machine().AskCorosync(ctx)
	r.ownNode = localNode(&c, status.LocalID)

	return preflight.FromCorosync(c, &status), nil
}

// judge returns the function that asks about migrations. Its answer is kept for a while, because --wait asks every second,
// and each answer has the agent read its logs, and logs in on the targets.
func (r *preflightRun) judge(ctx context.Context, agent *agentapi.Agent, reading agentapi.Reading) func(preflight.Traffic) preflight.Passage {
	const keepFor = 10 * time.Second

	return func(t preflight.Traffic) preflight.Passage {
		if last := r.judged; time.Since(last.at) < keepFor && reflect.DeepEqual(last.traffic, t) {
			return last.passage
		}

		passage := preflight.Unexamined
		if facts, err := migrationFacts(ctx, agent); err == nil {
			passage = migrate.Judge(reading.Report, facts, loginFrom(ctx, r.agent, reading.Report.Node.Name), reading.At)(t)
		}
		r.judged = judged{time.Now(), t, passage}

		return passage
	}
}

// localNode returns the name of this machine in a cluster, or "". The id is that of the running Corosync, or 0.
func localNode(c *whatif.Cluster, id uint32) string {
	if c.Index(id) >= 0 {
		return c.Name(id)
	}

	hostname, _ := os.Hostname()                              // Without one, no node matches.
	node, _ := corosync.LocalNode(c.Conf, hostname, nil, nil) // After an error it may be empty.

	return node.Name
}

const cephConfigUsage = "the cluster's ceph.conf `file` (default: " + source.CephConfig + ", if it exists)"

// cephFile returns the ceph.conf of the cluster; "" if it has none. This node's may not be that of a named agent.
func (r *preflightRun) cephFile() string {
	if r.cephConfig != "" || r.agent.named() {
		return r.cephConfig
	}

	return source.OwnCephFile()
}
