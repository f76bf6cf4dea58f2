//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// check is one line of the output of doctor.
type check struct {
	name     string
	required bool // a laboratory cannot run without it
	run      func() (string, error)
}

func checks() []check {
	return []check{
		{"root, corosync, namespaces, tun", true, func() (string, error) { return "available", lab.Check() }},
		{"corosync's version", false, lab.Version},
		{"real-time scheduling for the hub", false, func() (string, error) { return "SCHED_FIFO granted", lab.CheckRealtime() }},
		{"two cores or more", false, func() (string, error) {
			if n := runtime.NumCPU(); n < 2 {
				return "", fmt.Errorf("%d core: at most three nodes, with unreliable results", n)
			}
			return fmt.Sprintf("%d cores: about %d nodes", runtime.NumCPU(), runtime.NumCPU()*5/2), nil
		}},
		{"load (gcc, libcpg)", false, func() (string, error) { return "available", lab.CheckLoad() }},
		{"agent (quorumwatch)", false, func() (string, error) { return findAgent("") }},
	}
}

func newDoctorCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Check whether this machine can run a lab",
		Args:  arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runChecks(cmd.OutOrStdout(), checks())
		},
	}
}

func runChecks(w io.Writer, list []check) error {
	failed := false
	for _, c := range list {
		text, err := c.run()
		switch {
		case err == nil:
			fmt.Fprintf(w, "ok    %s: %s\n", c.name, text)
		case c.required:
			failed = true
			fmt.Fprintf(w, "FAIL  %s: %s\n", c.name, oneLine(err))
		default:
			fmt.Fprintf(w, "warn  %s: %s\n", c.name, oneLine(err))
		}
	}
	if failed {
		return errors.New("this machine cannot run a lab")
	}
	return nil
}

func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// findAgent returns the quorumwatch binary: the given one, the one in the directory of this program, or the one in PATH.
func findAgent(path string) (string, error) {
	if path != "" {
		return lab.FindProgram(path)
	}
	p, err := lab.FindProgram("quorumwatch")
	if err != nil {
		return "", errors.New("quorumwatch is neither in the directory of quorumlab nor in PATH: set its path with --agent, or use --no-agent")
	}
	return p, nil
}
