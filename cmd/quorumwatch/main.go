// Command quorumwatch shows the operator of a Proxmox VE or Corosync cluster how far the cluster is from losing its
// token, its membership, its quorum and its nodes.
//
// Each subcommand has a file, which converts flags to values and calls the packages that do the work. Package config
// checks flags, environment and file; the commands only add flags for a single run. Answers go to standard output,
// everything else to standard error. The exit status is 0 on success, 2 for an invalid command line and 1 for any other
// error, except for status and the what-if commands, whose exit status is their answer (see ask.go).
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/banner"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

func main() {
	p := &process{in: os.Stdin, out: os.Stdout, err: os.Stderr, environ: os.Environ(), bannerFile: banner.File}
	if measure.OnProxmox() {
		p.sharedFiles = os.DirFS("/")
	}
	os.Exit(run(untilSignal(os.Args[1:], p), os.Args[1:], p))
}

// process holds the parts of the operating system's process that commands use, so that tests can replace them.
type process struct {
	in      io.Reader
	out     io.Writer // answers
	err     io.Writer // errors, hints, logs
	environ []string  // in the form of os.Environ

	// sharedFiles is the root of the file system that has /etc/pve. It is nil without Proxmox VE.
	sharedFiles fs.FS

	// bannerFile is where the agent of this node keeps the answer of status --line.
	bannerFile string

	// Flags that several commands share set these.
	configFile string
	progress   bool
	login      loginFlags
}

// run executes one command line and returns the exit status.
func run(ctx context.Context, args []string, p *process) int {
	root := newRootCommand(p)
	root.SetArgs(repeatSiteFlag(args))
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}

	printError(p.err, err)
	if _, answered := errors.AsType[statusError](err); !answered && tellMonitoring(p.out, args, err) {
		return int(whatif.Unknown)
	}
	return exitStatus(err)
}

func newRootCommand(p *process) *cobra.Command {
	root := &cobra.Command{
		Use:           "quorumwatch",
		Short:         "Monitor the Corosync links of a cluster, and alert before nodes are fenced",
		Long:          introduction(),
		Args:          unknownCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		Version:       readVersion().String(),
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetIn(p.in)
	root.SetOut(p.out)
	root.SetErr(p.err)
	root.SetVersionTemplate("quorumwatch {{.Version}}\n")
	root.SetHelpTemplate(helpTemplate(root.HelpTemplate()))
	root.SetUsageTemplate(usageTemplate(root.UsageTemplate()))
	root.SetFlagErrorFunc(flagError)
	add := func(group string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: group, Title: group + ":"})
		for _, cmd := range commands {
			cmd.GroupID = group
		}
		root.AddCommand(commands...)
	}
	add("Most used", newStatusCommand(p), newTopCommand(p), newPreflightCommand(p), newIncidentsCommand(p),
		newExplainCommand(p), newPlanCommand(p), newSilenceCommand(p), newCheckCommand(p), newReportCommand(p), newDemoCommand(p))
	add("Tune Corosync", newLintCommand(p), newAdviseCommand(p), newReplayCommand(p))
	add("Measure any hosts", newMeshCommand(p), newMTUCommand(p), newReflectCommand(p))
	add("Setup", newAgentCommand(p), newConfigCommand(p), newAlertsCommand(p), newProxmoxCommand(p), newHubCommand(p),
		newManCommand(), newMollyGuardCommand(p), newVersionCommand(p))
	root.SetHelpCommandGroupID("Setup")
	root.SetCompletionCommandGroupID("Setup")
	acceptDays(root)
	return root
}

// parent returns a command that only has subcommands.
func parent(name, short string, subcommands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: name, Short: short, Args: unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(subcommands...)
	return cmd
}

// withTimeout returns the context of a command with a timeout; 0: none.
func withTimeout(cmd *cobra.Command, after time.Duration) (context.Context, context.CancelFunc) {
	if after <= 0 {
		return context.WithCancel(cmd.Context())
	}
	return context.WithTimeout(cmd.Context(), after)
}

// Exit statuses. Scripts may rely on them.
const (
	exitError = 1
	exitUsage = 2
)

// hinted is an error with a hint for the user.
type hinted struct {
	error
	hint string
}

func (h *hinted) Unwrap() error   { return h.error }
func (h *hinted) Hints() []string { return []string{h.hint} }

// usageError is an error in the command line.
type usageError struct{ hinted }

func usage(hint, format string, args ...any) error {
	return &usageError{hinted{fmt.Errorf(format, args...), hint}}
}

// statusError ends the process with a status and without a message, because the answer is on standard output.
type statusError int

func (e statusError) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// noAnswer is the error of a command whose exit status is its answer, so that 1 would be mistaken for one.
type noAnswer struct{ error }

func (e noAnswer) Unwrap() []error { return []error{e.error} }

// exitStatus maps an error to the status of the process.
func exitStatus(err error) int {
	if status, ok := errors.AsType[statusError](err); ok {
		return int(status)
	}
	if _, ok := errors.AsType[noAnswer](err); ok {
		return int(whatif.Unknown)
	}
	if _, ok := errors.AsType[*usageError](err); ok {
		return exitUsage
	}
	return exitError
}

// printError writes one "quorumwatch: ..." line for each joined error, then its hints.
func printError(w io.Writer, err error) {
	if _, ok := errors.AsType[statusError](err); ok {
		return
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			printError(w, e)
		}
		return
	}
	fmt.Fprintf(w, "quorumwatch: %s\n", format.Plain(err.Error()))
	var h interface{ Hints() []string }
	if !errors.As(err, &h) {
		return
	}
	for _, hint := range h.Hints() {
		if hint != "" {
			fmt.Fprintf(w, "hint: %s\n", format.Plain(hint))
		}
	}
}

// flagValues describes the valid values of pflag's own types, whose errors come from strconv and time and are hard to read.
var flagValues = map[string]string{
	"bool":     "true or false",
	"duration": "a duration with a unit, such as 50ms, 30s or 24h",
	"int":      "a whole number",
	"uint16":   "a whole number from 0 to 65535",
	"uint64":   "a whole number of 0 or more",
}

// flagError converts an error of the flag parser to a usage error.
func flagError(cmd *cobra.Command, err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		if f := invalid.GetFlag(); flagValues[f.Value.Type()] != "" {
			err = fmt.Errorf("--%s: invalid value %q (want %s)", f.Name, invalid.GetValue(), flagValues[f.Value.Type()])
		}
	}
	return usage(fmt.Sprintf("'%s --help' lists the flags", cmd.CommandPath()), "%w", err)
}

// unknownCommand is the argument check of commands that only have subcommands.
func unknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	hint := fmt.Sprintf("'%s --help' lists the commands", cmd.CommandPath())
	cmd.SuggestionsMinimumDistance = 2
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		hint = fmt.Sprintf("did you mean '%s %s'?", cmd.CommandPath(), strings.Join(near, "' or '"+cmd.CommandPath()+" "))
	}
	for _, t := range tasks {
		if !cmd.HasParent() && slices.Contains(t.words, args[0]) {
			hint = fmt.Sprintf("%s 'quorumwatch %s' answers that", t.question, t.command)
		}
	}
	if text, ok := otherWords[args[0]]; ok && !cmd.HasParent() {
		hint = text
	}
	return usage(hint, "unknown command %q", args[0])
}

// exclusive returns a usage error if flags exclude each other.
func exclusive(cmd *cobra.Command) error {
	err := cmd.ValidateFlagGroups()
	if err == nil {
		return nil
	}
	if m := conflict.FindStringSubmatch(err.Error()); m != nil {
		err = fmt.Errorf("--%s cannot be combined", strings.ReplaceAll(m[1], " ", " and --"))
	}
	return usage("choose one of them", "%w", err)
}

// conflict matches the flags in cobra's error about a group, which is hard to read.
var conflict = regexp.MustCompile(`\[([^\]]+)\] were all set`)

// arguments converts an error of an argument check to a usage error.
func arguments(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return usage("usage: "+cmd.UseLine(), "%w", err)
		}
		return exclusive(cmd)
	}
}
