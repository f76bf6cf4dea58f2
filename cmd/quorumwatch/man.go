package main

import (
	"cmp"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// newManCommand writes the man pages. It is for packaging, and hidden from users.
func newManCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "man directory",
		Short:  "Write the man pages into a directory",
		Hidden: true,
		Args:   arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			root := cmd.Root()
			root.DisableAutoGenTag = true
			citeManual(root)

			return doc.GenManTree(root, &doc.GenManHeader{
				Section: "8",
				Source:  "quorumwatch " + readVersion().Version,
				Manual:  "System administration",
			}, args[0])
		},
	}
}

// citeManual ends the description of a command, and of all below it, with the place of the manual.
func citeManual(cmd *cobra.Command) {
	cmd.Long = cmp.Or(cmd.Long, cmd.Short) + "\n\n" + manual.Where()

	for _, sub := range cmd.Commands() {
		citeManual(sub)
	}
}
