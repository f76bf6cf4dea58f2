package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// TestFlagReference checks the table of commands and flags in docs/commands.md; -update rewrites it.
func TestFlagReference(t *testing.T) {
	const file, begin, end = "../../docs/commands.md", "<!-- commands -->\n", "<!-- end -->\n"

	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(page), begin)
	_, after, ended := strings.Cut(rest, end)
	if !found || !ended {
		t.Fatalf("%s: no table between %q and %q", file, begin, end)
	}

	login, err := os.ReadFile("../../docs/remote.md")
	if err != nil {
		t.Fatal(err)
	}

	table := "| command | flags |\n|---|---|\n" + commandRows(newRootCommand(&process{}), before+string(login))
	golden.Check(t, file, before+begin+table+end+after)
}

// commandRows returns the rows for all commands below parent. Neighbours with the same flags share a row.
func commandRows(parent *cobra.Command, described string) string {
	var rows strings.Builder
	var names, flags []string

	flush := func() {
		if len(flags) > 0 {
			fmt.Fprintf(&rows, "| %s | %s |\n", strings.Join(names, ", "), strings.Join(flags, " "))
		}
		names, flags = nil, nil
	}

	for _, cmd := range parent.Commands() {
		if !cmd.IsAvailableCommand() {
			continue
		}

		if own := ownFlags(cmd, described); !slices.Equal(own, flags) {
			flush()
			flags = own
		}
		names = append(names, "`"+strings.TrimPrefix(cmd.CommandPath(), "quorumwatch ")+"`")

		if cmd.HasAvailableSubCommands() {
			flush()
			rows.WriteString(commandRows(cmd, described))
		}
	}
	flush()

	return rows.String()
}

// ownFlags returns the flags of a command, apart from settings and from those that have a row in the text described.
func ownFlags(cmd *cobra.Command, described string) []string {
	settings := pflag.NewFlagSet("settings", pflag.ContinueOnError)
	config.RegisterFlags(settings)

	var firstCells string
	for line := range strings.Lines(described) {
		if row, ok := strings.CutPrefix(line, "| `--"); ok {
			cell, _, _ := strings.Cut(row, " | ")
			firstCells += "`--" + cell
		}
	}

	var flags []string
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		name, setting := "`--"+f.Name+"`", settings.Lookup(f.Name)
		isSetting := setting != nil && setting.Usage == f.Usage
		if !f.Hidden && !isSetting && !strings.Contains(firstCells, name) {
			flags = append(flags, name)
		}
	})

	return flags
}
