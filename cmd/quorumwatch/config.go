package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// newConfigCommand returns the parent of the commands for the configuration.
func newConfigCommand(p *process) *cobra.Command {
	return parent("config", "Check or show the configuration, or print an example",
		newConfigCheckCommand(p), newConfigShowCommand(p), newConfigExampleCommand(p))
}

func newConfigCheckCommand(p *process) *cobra.Command {
	var otherHost bool
	cmd := &cobra.Command{
		Use:   "check [file]",
		Short: "Check quorumwatch's own configuration (lint checks a corosync.conf)",
		Long: `check reads the configuration as the agent does: flags, environment, file, defaults. It prints every
error with its location and a hint, and exits with status 1. If there is no error, it prints the
name of the file, and exits with status 0. Without a file argument, it also checks the settings that
the Proxmox VE nodes share in /etc/pve/priv/quorumwatch.yaml. It tests each webhook template with
every kind of notification.

A listen address that the agent would refuse on this host is also an error. A wildcard address such
as :8412 only causes a warning, because the agent still serves loopback. A network address for which
web.config_file has no TLS or no login also causes a warning.`,
		Args: arguments(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			from := fromProxmox
			wantsShared := len(args) == 1 && args[0] == config.SharedPath
			if len(args) == 1 && !wantsShared {
				if err := cmd.Flags().Set("config", args[0]); err != nil {
					return err
				}
			}
			if !wantsShared && (otherHost || len(args) == 1) {
				from = nowhere
			}

			c, err := p.load(p.source(cmd.Flags()), from)
			if err != nil {
				return err
			}
			if err := errors.Join(c.Flaws...); err != nil {
				return err
			}
			if err := p.checkShared(c, wantsShared); err != nil {
				return err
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
	config.AcceptExporterFlags(cmd.Flags())
	cmd.Flags().BoolVar(&otherHost, "other-host", false, "the file is for another host: do not look for its certificates here")
	return cmd
}

// checkShared prints what there is to say about the shared file, and returns its mistakes. With wanted it must exist.
func (p *process) checkShared(c loaded, wanted bool) error {
	switch fault := c.shared.Err; {
	case c.shared.Mistake(), fault != nil && wanted:
		return fault
	case c.shared.Lost != nil:
		return &hinted{errors.Join(fault, c.shared.Lost),
			"this node lacks the shared receivers until /etc/pve is back: see 'systemctl status pve-cluster'"}
	case fault != nil:
		fmt.Fprintf(p.out, "warning: %s is not checked: %v\n", config.SharedPath, fault)
	case c.shared.Files.Exists():
		for _, line := range c.Overrides {
			fmt.Fprintln(p.out, line)
		}
		fmt.Fprintf(p.out, "%s: valid\n", config.SharedPath)
	case wanted:
		return &hinted{fmt.Errorf("%s does not exist, or this node does not use it", config.SharedPath),
			"it needs root and Proxmox VE, and proxmox.files must not be set to 'never'"}
	case c.shared.Misplaced && c.File != config.MisplacedShared:
		fmt.Fprintf(p.out, "note: the shared settings belong in %s, not in %s, which the user www-data can read\n",
			config.SharedPath, config.MisplacedShared)
	}
	return nil
}

func newConfigShowCommand(p *process) *cobra.Command {
	var asJSON, changed bool
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Show every effective value and where it comes from",
		Args:  arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := p.newestConfig(cmd.Flags())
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
				return text.JSON(p.out, rows)
			}
			out := text.Writer{Columns: math.MaxInt32} // one line for each setting, however long, so that grep finds it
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
