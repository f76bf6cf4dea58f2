package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/report"
	"github.com/quorumwatch/quorumwatch/internal/config"
)

// newConfigCommand returns the parent of the commands for the configuration.
func newConfigCommand(p *process) *cobra.Command {
	return parent("config", "Check or show the configuration, or print an example",
		newConfigCheckCommand(p), newConfigShowCommand(p), newConfigExampleCommand(p))
}

// config reads the configuration from flags, which may be nil, the environment and the file.
func (p *process) config(flags *pflag.FlagSet) (config.Config, error) {
	environ := p.environ
	if p.configFile != "" {
		environ = append(slices.Clip(environ), "QUORUMWATCH_CONFIG="+p.configFile)
	}

	return config.Load(config.Source{Flags: flags, Environ: environ})
}

func newConfigCheckCommand(p *process) *cobra.Command {
	var otherHost bool
	cmd := &cobra.Command{
		Use:   "check [file]",
		Short: "Check quorumwatch's own configuration (lint checks a corosync.conf)",
		Long: `check reads the configuration like the agent: flags, environment, file, defaults. It prints every
error with its location and a hint, and exits with status 1. If there is none, it prints the name of
the file, and exits with status 0.

A listener that the agent would refuse on this host is an error too. For one that stands for all
addresses, such as :8412, it is a warning, because the agent still serves loopback. So is an address
on the network for which web.config_file has no TLS or no login.`,
		Args: arguments(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				if err := cmd.Flags().Set("config", args[0]); err != nil {
					return err
				}
			}
			c, err := p.config(cmd.Flags())
			if err != nil {
				return err
			}
			if c.Hint != "" {
				fmt.Fprintln(p.out, c.Hint)
			}
			verdict := "valid"
			if !otherHost {
				warnings, err := checkListeners(c.Web, proxmoxLogin())
				for _, line := range warnings {
					fmt.Fprintln(p.out, line)
					verdict = "no error, but see the warning"
				}
				if err != nil {
					return err
				}
			}
			_, err = fmt.Fprintf(p.out, "%s: %s\n", cmp.Or(c.File, "defaults (no file)"), verdict)
			return err
		},
	}
	config.RegisterFlags(cmd.Flags())
	cmd.Flags().BoolVar(&otherHost, "other-host", false, "the file is for another host: do not look for its certificates here")
	return cmd
}

func newConfigShowCommand(p *process) *cobra.Command {
	var asJSON, changed bool
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Show every effective value and where it comes from",
		Args:  arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := p.config(cmd.Flags())
			if err != nil {
				return err
			}
			rows, table := []config.Setting{}, [][]string{}
			for _, s := range c.Settings {
				if !changed || s.Origin != "default" {
					rows, table = append(rows, s), append(table, []string{s.Key, cmp.Or(s.Value, `""`), s.Origin})
				}
			}
			if asJSON {
				return report.JSON(p.out, rows)
			}
			out := report.Sheet{Columns: math.MaxInt32} // one line for each setting, however long, so that grep finds it
			if len(table) > 0 {
				out.Table(table)
			}
			_, err = out.WriteTo(p.out)
			return err
		},
	}
	config.RegisterFlags(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	cmd.Flags().BoolVar(&changed, "changed", false, "omit keys with their default value")
	return cmd
}

func newConfigExampleCommand(p *process) *cobra.Command {
	return &cobra.Command{
		Use:   "example",
		Short: "Print an annotated configuration with every key and its default",
		Args:  arguments(cobra.NoArgs),
		RunE:  func(*cobra.Command, []string) error { return config.WriteExample(p.out) },
	}
}
