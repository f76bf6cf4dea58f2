package main

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/explain/logfiles"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
)

func newExplainCommand(p *process) *cobra.Command {
	var asJSON, html, redact bool
	var from agentFlag
	var columns int
	cmd := &cobra.Command{
		Use:   "explain [file...]",
		Short: "Explain why nodes rebooted, using their logs",
		Long: `explain reads the logs of cluster nodes, and summarizes what happened to the cluster and why. It
then shows a timeline of all nodes, the log lines that serve as evidence, what these logs cannot
show, and what would prevent a recurrence.

Provide the complete logs of as many nodes as possible for the time in question: journalctl output,
syslog files, or any text that contains such lines. Files may be in any order, compressed, or in a
directory or a tar or zip archive. A corosync.conf adds the node names, and a trace (*.trace) adds
the measurements of agents. "-" is standard input. Without files, explain reads the journal of this
node's most recent boots. Given the task log of a migration, it explains why the migration failed.

The nodes' clocks and time zones may differ. Lines without a time zone are read as local time.`,
		Example: `  quorumwatch explain                                             # the last boots of this node
  ssh pve2 journalctl --since 04:00 --until 05:00 | quorumwatch explain -
  quorumwatch explain pve1.log pve2.log.gz /etc/pve/corosync.conf
  pvenode task log UPID | quorumwatch explain -
  quorumwatch explain --redact --html *.log > incident.html`,
		Args: arguments(cobra.ArbitraryArgs),
	}
	from.register(p, cmd, "add the last hour of measurements of the agent at this `host`")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON (docs/explain.md)")
	cmd.Flags().BoolVar(&html, "html", false, "print a self-contained HTML page")
	cmd.Flags().BoolVar(&redact, "redact", false, "replace names and addresses with consistent pseudonyms, so that the answer can be published")
	cmd.Flags().IntVar(&columns, "columns", 0, columnsUsage)
	cmd.Flags().BoolVar(&p.progress, "progress", false, progressUsage)
	cmd.MarkFlagsMutuallyExclusive("json", "html")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		var l explain.Logs
		if from.named() {
			agent, err := p.openAgent(cmd.Context(), from)
			if err != nil {
				return err
			}
			t, err := p.download(cmd.Context(), agent)
			if err != nil {
				return err
			}
			l.AddTrace(t)
		}
		if err := readLogs(cmd.Context(), p, &l, files); err != nil {
			return err
		}
		if redact {
			l.Redact()
		}
		r := l.Explain()
		switch {
		case asJSON:
			return text.JSON(p.out, r)
		case html:
			return text.ExplainHTML(p.out, r)
		}
		return text.Explain(p.out, r, textWidth(p.out, columns))
	}
	return cmd
}

// readLogs reads files, or the journal of this node, and shows the progress.
func readLogs(ctx context.Context, p *process, l *explain.Logs, files []string) error {
	stop := paceCollector()
	defer stop()

	if len(files) == 0 && l.Lines() == 0 {
		shown := p.startProgress("reading the journal of the last boots")
		err := logfiles.Journal(ctx, l)
		shown.end()
		if err != nil {
			return err
		}
		if name, text, err := p.machine().ReadCorosync(""); err == nil { // It only adds the names of the nodes.
			_, _ = l.Read(name, bytes.NewReader(text), time.Now())
		}
	}

	r := logfiles.Reader{Logs: l, OpenTrace: source.ReadTrace}
	for i, name := range files {
		if name == "-" { // The user may be typing, or ssh may be asking for a password.
			r.Read(name, p.in)
			continue
		}

		shown := p.startProgress(fmt.Sprintf("reading %s (%d of %d)", name, i+1, len(files)))
		r.Read(name, p.in)
		shown.end()
	}

	warnings, err := r.Finish()
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		printError(p.err, warning)
	}
	return ctx.Err()
}
