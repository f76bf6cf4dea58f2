//go:build linux

// Command quorumlab runs a real Corosync cluster on one machine, with simulated network faults and a quorumwatch agent
// beside each daemon. It plays a timeline of faults and prints the reactions of Corosync and quorumwatch side by side.
//
// Output goes to standard output, errors to standard error. The exit status is 0 on success, 2 for an invalid command
// line and 1 for any other error; exec and enter return the status of their command.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/flaghelp"
)

func main() {
	lab.Main()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	// The first signal ends the program cleanly, a second one kills it. Even then only the directory of the lab
	// remains.
	context.AfterFunc(ctx, stop)
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// Exit statuses.
const (
	exitError = 1
	exitUsage = 2
)

// usageError is an error in the command line.
type usageError struct {
	err  error
	hint string
}

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

// statusError is the exit status of a command run by exec or enter. It is not printed.
type statusError struct{ status int }

func (e *statusError) Error() string { return fmt.Sprintf("exit status %d", e.status) }

// run executes one command line and returns the exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	root := newRootCommand()
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	if exit, ok := errors.AsType[*statusError](err); ok {
		return exit.status
	}
	printError(stderr, err)
	if usage, ok := errors.AsType[*usageError](err); ok {
		fmt.Fprintln(stderr, "hint:", usage.hint)
		return exitUsage
	}
	return exitError
}

// printError writes one line for each joined error.
func printError(w io.Writer, err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			printError(w, e)
		}
		return
	}
	fmt.Fprintf(w, "quorumlab: %v\n", err)
}

func newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "quorumlab",
		Short: "Run a real Corosync cluster on this machine, with simulated network faults",
		Long: `quorumlab runs real Corosync nodes in network namespaces, a user-space network between them that can
simulate faults, and a quorumwatch agent on each node. It plays a timeline of faults and prints the
reactions of Corosync and quorumwatch side by side.

  sudo quorumlab up examples/lab/stretched.yaml
  sudo quorumlab exec a1 -- corosync-quorumtool -s      (in another terminal)

It does not change the machine's own network or Corosync. It needs root, Corosync and /dev/net/tun:
see quorumlab doctor.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return &usageError{fmt.Errorf("unknown command %q", args[0]), "'quorumlab --help' lists the commands"}
			}
			return nil
		},
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	cobra.AddTemplateFunc("list", flaghelp.List)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", " | list "))
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return &usageError{err, fmt.Sprintf("'%s --help' lists the flags", cmd.CommandPath())}
	})
	root.PersistentFlags().String("dir", "/run/quorumlab", "directory of all runs")
	root.AddCommand(newUpCommand(), newEnterCommand(), newExecCommand(), newStatusCommand(), newDownCommand(), newCleanCommand(), newDoctorCommand())
	return root
}

// arguments converts an error of an argument check to a usageError.
func arguments(validate cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := validate(cmd, args); err != nil {
			return &usageError{err, "usage: " + cmd.UseLine()}
		}
		return nil
	}
}

// dirOf returns the directory of runs set on the command line.
func dirOf(cmd *cobra.Command) string { return cmd.Flag("dir").Value.String() }
