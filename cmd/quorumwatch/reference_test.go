package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

const flagsIntroduction = "# Flags\n\n" +
	"This page is generated from the program. `quorumwatch COMMAND --help` and `man quorumwatch-COMMAND` have the same flags, with examples.\n" +
	"[Commands](commands.md) has the exit statuses. Two groups of flags are left out here:\n\n" +
	"- Each command with `--agent` has [the flags for a login](remote.md#the-login).\n" +
	"- `agent`, `config check` and `config show` have flags for [the settings](../examples/quorumwatch.yaml), such as `--probe-interval` for `probe.interval`.\n"

// TestFlagReference checks docs/flags.md against the commands; -update rewrites it.
func TestFlagReference(t *testing.T) {
	login, err := os.ReadFile("../../docs/remote.md")
	if err != nil {
		t.Fatal(err)
	}

	var page strings.Builder
	page.WriteString(flagsIntroduction)

	firstIn := map[flagRow]string{}
	var describe func(*cobra.Command)
	describe = func(parent *cobra.Command) {
		for _, cmd := range parent.Commands() {
			if !cmd.IsAvailableCommand() {
				continue
			}
			if rows := flagRows(cmd, string(login)); len(rows) > 0 {
				name := strings.TrimPrefix(cmd.CommandPath(), "quorumwatch ")
				fmt.Fprintf(&page, "\n## %s\n\n%s\n%s", name, cmd.Short, flagSection(name, rows, firstIn))
			}
			describe(cmd)
		}
	}
	describe(newRootCommand(&process{}))

	golden.Check(t, "../../docs/flags.md", page.String())
}

// flagRow describes one flag.
type flagRow struct{ name, value, meaning string }

// flagSection returns the table of a command's flags. For a flag that an earlier command has with the same meaning, it
// links to that command. firstIn has the command that describes each row, and gets the new ones.
func flagSection(command string, rows []flagRow, firstIn map[flagRow]string) string {
	var table, section strings.Builder
	var earlier []string
	shared := map[string][]string{}

	for _, row := range rows {
		first, described := firstIn[row]
		if !described {
			firstIn[row] = command
			fmt.Fprintf(&table, "| `%s` | %s |\n", strings.TrimSpace("--"+row.name+" "+row.value), row.meaning)
			continue
		}

		if shared[first] == nil {
			earlier = append(earlier, first)
		}
		shared[first] = append(shared[first], "`--"+row.name+"`")
	}

	if table.Len() > 0 {
		section.WriteString("\n| flag | meaning |\n|---|---|\n" + table.String())
	}
	if len(earlier) > 0 {
		section.WriteString("\n")
	}
	for _, first := range earlier {
		fmt.Fprintf(&section, "As in [%s](#%s): %s.\n", first, strings.ReplaceAll(first, " ", "-"), strings.Join(shared[first], ", "))
	}

	return section.String()
}

// flagRows returns a row of a table for each flag of a command, apart from settings and those on the page about the login.
func flagRows(cmd *cobra.Command, login string) []flagRow {
	var rows []flagRow
	asText := strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;", "\n", " ")

	settings := pflag.NewFlagSet("settings", pflag.ContinueOnError)
	config.RegisterFlags(settings)

	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		setting := settings.Lookup(f.Name)
		isSetting := setting != nil && setting.Usage == f.Usage
		isLogin := strings.HasPrefix(f.Name, "agent-") && strings.Contains(login, "`--"+f.Name+"`")
		if f.Hidden || isSetting || isLogin {
			return
		}

		value, meaning := pflag.UnquoteUsage(f)
		switch f.DefValue {
		case "", "false", "0", "0s", "[]":
		default:
			meaning += " (default: " + strings.Trim(f.DefValue, "[]") + ")"
		}

		rows = append(rows, flagRow{name: f.Name, value: value, meaning: asText.Replace(meaning)})
	})

	return rows
}
