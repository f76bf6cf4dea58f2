package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// overviewWait is how long the agents of several clusters have to answer. It keeps the whole command under 3 s.
const overviewWait = 2 * time.Second

// statusRun is one run of status.
type statusRun struct {
	*process
	agents                agentFlag
	nagios, checkmk, json bool
	line, all             bool
	columns               int
	timeout               time.Duration
}

func newStatusCommand(p *process) *cobra.Command {
	s := &statusRun{process: p}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show whether the cluster is safe now, and what to do",
		Long: `status prints the cluster status, the recommended action, and a map of the sites and links. With
--all it adds the impact of each further failure, the token timeout margin, every path, and possible
improvements. It only reads the agent's report, and never waits for Corosync or /etc/pve.

With several --agent, or with the key clusters in the configuration, it prints one line for each
cluster, the worst first (docs/clusters.md).

With --line it prints one line unless the cluster is Safe, and ends within 0.3 s. The login banner
uses that (docs/monitors.md).

Exit status: 0 OK, 1 warning, 2 critical or no answer from the agent, 3 unknown or an error, such as
a mistake in the configuration. For several clusters it is the worst, in the order 2, 1, 3, 0.`,
		Example: `  quorumwatch status
  quorumwatch status --all
  quorumwatch status --agent pve1 --agent pve7 --agent-token file:/etc/quorumwatch/pve.token
  quorumwatch status --line
  quorumwatch status --nagios
  quorumwatch status --checkmk      # in /usr/lib/check_mk_agent/local`,
		Args: arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			err := s.run(cmd.Context())
			if _, answer := errors.AsType[statusError](err); err == nil || answer || exitStatus(err) == exitUsage {
				return err
			}
			return noAnswer{err}
		},
	}

	s.agents.register(p, cmd, "agent to ask: a `host`, host:port, URL, or name of a configured cluster; repeatable "+
		"(default: all configured clusters, else this node's)")

	flags := cmd.Flags()
	flags.BoolVar(&s.all, "all", false, "also print the impact of further failures, the margin, every path, and what to improve")
	flags.BoolVar(&s.line, "line", false, "print one line about this node's cluster, or that of --agent; nothing if it is Safe")
	flags.BoolVar(&s.nagios, "nagios", false, "print in the format of Nagios, Icinga and others")
	flags.BoolVar(&s.checkmk, "checkmk", false, "print in the format of a local check of Checkmk")
	flags.BoolVar(&s.json, "json", false, "print the whole report (docs/report-schema.md), or the list of several clusters")
	flags.IntVar(&s.columns, "columns", 0, columnsUsage)
	flags.DurationVar(&s.timeout, "timeout", 0, "`duration` in which an agent must answer (default: 3s, for several clusters 2s, with --line 200ms)")
	cmd.MarkFlagsMutuallyExclusive("nagios", "checkmk", "json", "line", "all")

	return cmd
}

func (s *statusRun) run(ctx context.Context) error {
	if s.timeout < 0 {
		return usage("use a duration such as 5s", "--timeout %v is negative", s.timeout)
	}
	if s.line {
		return s.runLine(ctx)
	}

	clusters, several, err := s.clusters()
	if err != nil {
		return err
	}

	wait := agentapi.Quick
	if several {
		wait = overviewWait
	}
	asked := askAll(ctx, clusters, cmp.Or(s.timeout, wait))

	var status whatif.Answer
	if several {
		status, err = s.writeOverview(text.NewOverview(asked, time.Now()))
	} else {
		status, err = s.writeOne(asked[0].Shown())
	}

	if err == nil && status != whatif.Good {
		return statusError(status)
	}
	return err
}

// writeOverview writes one line for each cluster, and returns the exit status.
func (s *statusRun) writeOverview(o *text.Overview) (whatif.Answer, error) {
	status := whatif.Answer(o.Status)

	switch {
	case s.nagios:
		return status, o.WriteNagios(s.out)
	case s.checkmk:
		return status, o.WriteCheckmk(s.out)
	case s.json:
		return status, text.JSON(s.out, o)
	}

	return status, o.WriteText(s.out, textWidth(s.out, s.columns), isTerminal(s.out) || s.columns > 0)
}

// writeOne writes the report of one agent, and returns the exit status.
func (s *statusRun) writeOne(reply text.Reply) (whatif.Answer, error) {
	forMonitoring := s.nagios || s.checkmk // Monitoring reads only standard output.

	switch {
	case reply.Err != nil && forMonitoring:
		return whatif.Bad, text.NoAgent(s.out, reply.Err, s.checkmk)
	case reply.Err != nil:
		printError(s.err, reply.Err)
		return whatif.Bad, nil
	}

	var out bytes.Buffer
	var status whatif.Answer
	err := text.Guard(func() (err error) {
		status, err = s.writeReport(&out, reply)
		return err
	})

	switch {
	case err != nil && forMonitoring:
		unknown := text.PluginOutput{Checkmk: s.checkmk, Status: whatif.Unknown, First: reply.Address + ": " + err.Error()}
		return whatif.Unknown, unknown.Write(s.out)
	case err != nil:
		printError(s.err, &hinted{fmt.Errorf("%s: %w", reply.Address, err), "check that this is the address of a quorumwatch agent"})
		return whatif.Unknown, nil
	}

	_, err = out.WriteTo(s.out)
	return status, err
}

// writeReport writes a report in the requested format, and returns the exit status.
func (s *statusRun) writeReport(w io.Writer, reply text.Reply) (whatif.Answer, error) {
	if s.nagios || s.checkmk {
		return text.Status(w, reply.Report, reply.At, s.checkmk)
	}

	status, _ := text.Status(io.Discard, reply.Report, reply.At, false) // Writing cannot fail.
	if s.json {
		return status, text.JSON(w, reply.Report)
	}

	out := text.Writer{Columns: textWidth(s.out, s.columns)}
	var page strings.Builder
	write := top.PrintBrief
	if s.all {
		write = top.Print
	}
	_ = write(&page, reply.Report, out.Columns) // A Builder does not fail.
	if _, err := io.WriteString(w, page.String()); err != nil {
		return status, err
	}

	// These lines come last, where a terminal still shows them. The instruction is repeated only if it has scrolled away.
	_, height := terminalSize(s.out)
	scrolled := isTerminal(s.out) && strings.Count(page.String(), "\n") > height
	old := checker.AgeOf(reply.Report, reply.At)
	switch next := view.NewHeadline(reply.Report).Advice(); {
	case old.Outdated():
		out.Line("")
		out.Wrap("Unknown:", len("Unknown: "), "The agent hangs. All of the above is "+format.Round(old.Duration())+" old.")
	case old.Ahead():
		out.Line("")
		out.Wrap("Unknown:", len("Unknown: "), "The agent's report is dated in the future. All of the above may be outdated.")
	case next != "" && scrolled:
		out.Line("")
		out.Wrap("Next:", len("Next: "), next)
	}

	_, err := out.WriteTo(w)
	return status, err
}
