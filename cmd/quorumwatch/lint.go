package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/pasted"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
)

func newLintCommand(p *process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "lint [FILE...]",
		Short: "Check a corosync.conf: is it correct, and would Corosync start with it?",
		Long: `lint checks a corosync.conf on any machine, without Corosync and without a cluster: whether Corosync
starts with it, which settings Corosync ignores, and which are dangerous. It shows the corrections
as a diff, and changes nothing itself. Without a FILE it checks this machine's corosync.conf; - is
standard input.

With several files, one from each node, it also shows the differences between them. On a node of the
cluster it also checks the interfaces and routes of the links, and the version of Corosync. It uses
the same sites as this node's agent, and tells you if they are unknown.`,
		Example: `  quorumwatch lint
  quorumwatch lint /etc/pve/corosync.conf.new
  ssh pve2 cat /etc/corosync/corosync.conf | quorumwatch lint /etc/corosync/corosync.conf -`,
		Args: arguments(cobra.ArbitraryArgs),
	}
	var file string
	addCorosyncConfig(p, cmd, &file, "corosync.conf `file`; the same as an argument")
	newQuestion(p, cmd, func(ctx context.Context, q *question, args []string) (whatif.Answer, error) {
		if file != "" {
			args = append([]string{file}, args...)
		}
		if len(args) == 0 {
			args = []string{""}
		}
		machine := q.machine()
		var files []whatif.LintedFile
		for _, name := range args {
			name, text, err := machine.ReadCorosyncOrStdin(name, q.in)
			if err != nil {
				return 0, err
			}
			host := measure.Here(name, text)
			if host.Config != nil {
				var r *checker.Report
				if host.Local != 0 {
					r = machine.OwnReading(ctx, host.Config).Report
				}
				host.Sites = machine.KnownSites(ctx, host.Config, r)
				if r != nil {
					host.Status.Members, host.Status.Software = present.Members(r), r.Corosync.Version
				} else if host.Local != 0 {
					host.Status.Software = machine.AskCorosync(ctx).Software
				}
			}
			f := whatif.Lint(name, text, host)
			if f.Answer == whatif.Bad && pasted.Is(text) {
				return 0, &hinted{fmt.Errorf("%s has the output of Corosync's tools, so it is not a corosync.conf", name),
					"'quorumwatch plan --status FILE' reads it, also with a corosync.conf in the same text"}
			}
			if err := whatif.CheckKind(name, text); err != nil && f.Answer == whatif.Bad {
				return 0, err
			}
			if f.Cure != nil {
				f.Cure.Diff = diffOf(f.Cure.Before, f.Cure.After)
			}
			files = append(files, f)
		}
		l := whatif.Compare(files)
		if q.json {
			return l.Answer, text.JSON(q.out, l)
		}
		return l.Answer, text.Lint(q.out, &l, textWidth(q.out, q.columns))
	})
	return cmd
}
