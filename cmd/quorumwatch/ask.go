package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// question is a command whose exit status is its answer: lint, plan, replay, advise and check.
type question struct {
	*process
	json, nagios, diff bool // formats other than text
	yaml, html         bool // yaml only of check, html of check, advise and plan
	columns            int
	all                bool // list every case

	more string // If it is set, the text is a summary that ends with this line.
}

const exitStatuses = `Exit status:
  0  good
  1  something should be changed, as listed in the output
  2  bad: Corosync refuses the file, or a weak point remains with all settings that were tested
  3  no answer: an invalid command line, an invalid file or not enough data`

// setUsage is the help of --set.
const setUsage = "change corosync.conf: `key=value`, such as totem.token=3000; an empty value removes the key, * stands for all links or nodes; repeatable"

// changesOf returns the values of --set as one change, or nil if there are none.
func changesOf(set []string) []whatif.Changes {
	if len(set) == 0 {
		return nil
	}
	return []whatif.Changes{{Set: set}}
}

// newWhatIf makes cmd a question that ask answers with a Report.
func newWhatIf(p *process, cmd *cobra.Command, ask func(ctx context.Context, q *question, args []string) (*whatif.Report, error)) *question {
	cmd.Flags().BoolVar(&p.progress, "progress", false, progressUsage)

	return newQuestion(p, cmd, func(ctx context.Context, q *question, args []string) (whatif.Answer, error) {
		r, err := ask(ctx, q, args)
		if refused, ok := errors.AsType[*whatif.RefusedError](err); ok {
			set, _ := cmd.Flags().GetStringArray("set") // each of these commands has the flag
			r, err = refused.Report(set), whatif.CheckKind(refused.Name, refused.Text)
		}
		if err != nil {
			return 0, err
		}
		return r.Answer, q.write(r)
	})
}

// newQuestion makes cmd a question, which ask answers and prints. An answer that cannot be written has status 3, too, so that a
// full disk is not mistaken for an answer.
func newQuestion(p *process, cmd *cobra.Command, ask func(ctx context.Context, q *question, args []string) (whatif.Answer, error)) *question {
	q := &question{process: p}
	cmd.Long += "\n\n" + exitStatuses
	cmd.Flags().SortFlags = false
	cmd.Flags().BoolVar(&q.json, "json", false, "print JSON (docs/whatif.md)")
	cmd.Flags().IntVar(&q.columns, "columns", 0, columnsUsage)
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if _, file := f.Annotations[cobra.BashCompFilenameExt]; !file { // the shell completes file names for the others
			_ = cmd.RegisterFlagCompletionFunc(f.Name, cobra.NoFileCompletions) // an error if the flag has a completion
		}
	})
	check := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		return q.unanswered(cmp.Or(check(cmd, args), exclusive(cmd)))
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return q.unanswered(flagError(cmd, err)) })
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		a, err := ask(cmd.Context(), q, args)
		if err == nil && a != whatif.Good {
			return statusError(a)
		}
		return q.unanswered(err)
	}
	return q
}

// unanswered adds hints to an error, and gives it the exit status of a question without an answer.
func (q *question) unanswered(err error) error {
	if _, answer := errors.AsType[statusError](err); answer || err == nil {
		return err
	}
	if e, ok := errors.AsType[*corosync.ParseError](err); ok {
		var all []error
		for _, problem := range e.Problems {
			all = append(all, &hinted{problem, problem.Hint})
		}
		err = errors.Join(all...)
	}
	switch {
	case errors.Is(err, whatif.ErrOtherPaths):
		err = &hinted{err, "use --corosync-config with the corosync.conf that was in use at the time"}
	case errors.Is(err, whatif.ErrOtherNodes):
		err = &hinted{err, "if this is the corosync.conf of another cluster, use --corosync-config with the right one; if nodes have joined, use a newer recording"}
	}
	return noAnswer{err}
}

// modelling is the progress of a command that runs the model.
const modelling = "simulating Corosync"

// download returns the whole record of an agent, and shows progress.
func (p *process) download(ctx context.Context, agent *agentapi.Agent) (*trace.Trace, error) {
	defer p.startProgress("downloading the recording of " + agent.String()).end()

	return agent.Trace(ctx, 0)
}

// judge answers a question, or returns when ctx ends.
func (q *question) judge(ctx context.Context, in whatif.Input) (*whatif.Report, error) {
	defer q.startProgress(modelling).end()

	in.Parallel = onAllCPUs

	var r *whatif.Report // not named results: the goroutine may outlive the call
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		r, err = whatif.Judge(in)
	}()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-done:
	}
	return r, err
}

// diffOf returns a change of corosync.conf as a unified diff, or "" if there is no changed file.
func diffOf(before, after []byte) string {
	if after == nil {
		return ""
	}
	return string(diff.Diff("a/corosync.conf", before, "b/corosync.conf", after))
}

// addDiffs adds its diff to each proposal.
func addDiffs(r *whatif.Report) {
	for i, p := range r.Proposals {
		r.Proposals[i].Diff = diffOf(p.Before, p.After)
	}
	if p := r.Procedure; p != nil {
		p.Diff = diffOf(p.Before, p.After)
	}
}

// isText reports whether the answer is text for the user at the terminal.
func (q *question) isText() bool { return !q.json && !q.yaml && !q.html && !q.nagios && !q.diff }

// write writes an answer in the requested format.
func (q *question) write(r *whatif.Report) error {
	addDiffs(r)
	switch {
	case q.json:
		return text.JSON(q.out, r)
	case q.yaml:
		return writeYAML(q.out, r)
	case q.html && r.Site != nil:
		return writeSitePage(q.out, r)
	case q.html && r.Check == nil:
		return writeRequestPage(q.out, r)
	case q.html:
		return writeAnswerPage(q.out, r, textWidth(q.out, q.columns))
	case q.nagios:
		return text.WhatIfNagios(q.out, r)
	case q.more != "":
		return text.Summary(q.out, r, textWidth(q.out, q.columns), q.more)
	case !q.diff:
		return text.WhatIf(q.out, r, textWidth(q.out, q.columns), q.all)
	}
	for _, note := range r.Notes { // the diff may be for another cluster
		fmt.Fprintf(q.err, "quorumwatch: %s\n", note)
	}
	if len(r.Proposals) == 0 || r.Proposals[0].Diff == "" {
		fmt.Fprintf(q.err, "quorumwatch: no diff: %s\n", r.Text)
		return nil
	}
	if len(r.Absent) > 0 {
		fmt.Fprintf(q.err, "quorumwatch: do not apply this yet: %s\n", corosync.EditFirstStep(r.Absent))
	}
	_, err := fmt.Fprint(q.out, r.Proposals[0].Diff)
	return err
}
