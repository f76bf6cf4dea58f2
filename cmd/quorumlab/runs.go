//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// runningLab returns the running lab with the given name, or the only one.
func runningLab(dir, name string) (lab.Record, error) {
	runs, err := lab.Runs(dir)
	if err != nil {
		return lab.Record{}, err
	}
	var found []lab.Record
	var names []string
	for _, r := range runs {
		if r.Alive() && len(r.Nodes) > 0 && (name == "" || r.Name == name) {
			found, names = append(found, r), append(names, r.Name)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return lab.Record{}, &usageError{fmt.Errorf("several labs are running: %s", strings.Join(names, ", ")), "select one with --lab"}
	case name != "":
		return lab.Record{}, fmt.Errorf("no running lab %q: quorumlab status lists them", name)
	}
	return lab.Record{}, fmt.Errorf("no lab is running: start one with quorumlab up FILE.yaml")
}

func nodeOf(r lab.Record, name string) (lab.NodeRecord, error) {
	var names []string
	for _, n := range r.Nodes {
		if n.Name == name {
			return n, nil
		}
		names = append(names, n.Name)
	}
	return lab.NodeRecord{}, &usageError{fmt.Errorf("lab %s: no node %q", r.Name, name), "its nodes are " + strings.Join(names, ", ")}
}

func newExecCommand() *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "exec NODE -- COMMAND [ARGUMENT...]",
		Short: "Run a command inside a node",
		Args:  arguments(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			command := args[1:]
			if command[0] == "--" && len(command) > 1 {
				command = command[1:]
			}
			return runInNode(cmd, name, args[0], command)
		},
	}
	cmd.Flags().StringVar(&name, "lab", "", "name of the lab if several are running")
	cmd.Flags().SetInterspersed(false)
	return cmd
}

func newEnterCommand() *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "enter NODE",
		Short: "Open a shell inside a node",
		Args:  arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			shell := cmp.Or(os.Getenv("SHELL"), "/bin/sh")
			return runInNode(cmd, name, args[0], []string{shell})
		},
	}
	cmd.Flags().StringVar(&name, "lab", "", "name of the lab if several are running")
	return cmd
}

// runInNode runs a command in a node with this process's own input and output.
func runInNode(cmd *cobra.Command, labName, node string, args []string) error {
	r, err := runningLab(dirOf(cmd), labName)
	if err != nil {
		return err
	}
	n, err := nodeOf(r, node)
	if err != nil {
		return err
	}
	// Ctrl-C in the terminal also reaches the command, which decides what to do.
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	env := []string{"QUORUMWATCH_STATE_DIR=" + agents.StateDir} // an agent started manually continues with the state of the lab's own agent
	p, err := n.Start(lab.Command{Args: args, Env: env, Stdin: os.Stdin, Stdout: cmd.OutOrStdout(), Stderr: cmd.ErrOrStderr(), Foreground: true})
	if err != nil {
		return fmt.Errorf("%s: %w", node, err)
	}
	for {
		select {
		case <-p.Done():
			err := p.Wait(context.Background())
			if status, ok := lab.ExitStatus(err); ok {
				return &statusError{status}
			}
			return err
		case sig := <-signals:
			if sig == syscall.SIGTERM {
				p.Signal(syscall.SIGTERM)
			}
		}
	}
}

func newStatusCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "List running labs with their memberships, and crashed labs",
		Args:  arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			runs, err := lab.Runs(dirOf(cmd))
			if err != nil {
				return err
			}
			if len(runs) == 0 {
				fmt.Fprintln(cmd.OutOrStdout(), "no lab")
			}
			for _, r := range runs {
				printRun(cmd.Context(), cmd.OutOrStdout(), r)
			}
			return nil
		},
	}
}

func printRun(ctx context.Context, w io.Writer, r lab.Record) {
	if !r.Alive() {
		fmt.Fprintf(w, "%s: crashed (process %d, %s): remove %s with quorumlab clean\n", r.Name, r.Lab.PID, r.Started.Format(time.DateTime), r.Dir)
		return
	}
	fmt.Fprintf(w, "%s: running since %s, process %d, %s\n", r.Name, r.Started.Format(time.DateTime), r.Lab.PID, r.Dir)
	for _, n := range r.Nodes {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		state := "corosync does not respond"
		if m, err := n.Membership(ctx); err == nil {
			state = m.String()
		}
		cancel()
		fmt.Fprintf(w, "  %-4s %s  %s  %s\n", n.Name, strings.Join(n.Addrs, " "), state, n.Report)
	}
}

// downGrace is how long down waits for a lab to tear itself down.
const downGrace = 15 * time.Second

func newDownCommand() *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "down",
		Short: "Stop the running lab",
		Args:  arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := runningLab(dirOf(cmd), name)
			if err != nil {
				return err
			}
			if err := syscall.Kill(r.Lab.PID, syscall.SIGTERM); err != nil {
				return fmt.Errorf("lab %s: process %d: %w", r.Name, r.Lab.PID, err)
			}
			for end := time.Now().Add(downGrace); r.Alive(); time.Sleep(50 * time.Millisecond) {
				if time.Now().After(end) {
					return fmt.Errorf("lab %s: process %d is still running after %v: kill it, then run quorumlab clean", r.Name, r.Lab.PID, downGrace)
				}
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s: ended\n", r.Name)
			return nil
		},
	}
	cmd.Flags().StringVar(&name, "lab", "", "name of the lab if several are running")
	return cmd
}

func newCleanCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "clean",
		Short: "Remove the leftovers of crashed labs",
		Args:  arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			cleaned, err := lab.Clean(dirOf(cmd))
			for _, name := range cleaned {
				fmt.Fprintf(cmd.OutOrStdout(), "%s: removed\n", name)
			}
			if err == nil && len(cleaned) == 0 {
				fmt.Fprintln(cmd.OutOrStdout(), "nothing to remove")
			}
			return err
		},
	}
}
