package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
)

func newCheckDiffCommand(p *process) *cobra.Command {
	q := &question{process: p}

	return &cobra.Command{
		Use:   "diff earlier.json later.json",
		Short: "Compare two saved answers of 'quorumwatch check --json'",
		Long: `diff compares two answers that were saved with 'quorumwatch check --json'. It shows both results,
and the checks and paths that have changed.

Exit status:
  0  the later answer is as good or better
  1  it is worse, or one of its checks has become worse
  3  the answers cannot be compared`,
		Example: "  quorumwatch check diff monday.json tuesday.json",
		Args: func(cmd *cobra.Command, args []string) error {
			return q.unanswered(arguments(cobra.ExactArgs(2))(cmd, args))
		},
		RunE: func(_ *cobra.Command, args []string) error {
			return q.unanswered(diffChecks(p.out, args[0], args[1]))
		},
	}
}

// diffChecks compares the answers in two files.
func diffChecks(w io.Writer, earlierFile, laterFile string) error {
	earlier, err := source.ReadSavedCheck(earlierFile)
	if err != nil {
		return err
	}
	later, err := source.ReadSavedCheck(laterFile)
	if err != nil {
		return err
	}

	text, worse := source.DiffChecks(earlier, later, textWidth(w, 0))
	if _, err := text.WriteTo(w); err != nil {
		return err
	}
	if worse {
		return statusError(exitError)
	}
	return nil
}
