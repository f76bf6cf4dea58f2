package main

import (
	"fmt"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/proxmox/api"
)

func newProxmoxCommand(p *process) *cobra.Command {
	return parent("proxmox", "Set up access to the Proxmox VE API", newProxmoxTokenCommand(p))
}

func newProxmoxTokenCommand(p *process) *cobra.Command {
	var user, name string
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Print the commands that create a read-only API token",
		Long: `token prints the commands that create a role, a user and a token with which quorumwatch can read the
state of cluster, HA and configuration, and can do nothing else. It does not run them: run them as
root on any node. Use --days if a token-policy in datacenter.cfg requires an expiration date.

The nodes of the cluster need no token, because the agent reads /etc/pve there.`,
		Example: `  quorumwatch proxmox token
  quorumwatch proxmox token | ssh root@pve1 sh`,
		Args: arguments(cobra.NoArgs),
	}
	cmd.Flags().StringVar(&user, "user", "quorumwatch@pve", "`user` that the token belongs to, with its realm")
	cmd.Flags().StringVar(&name, "name", "agent", "`name` of the token")
	var days uint16
	cmd.Flags().Uint16Var(&days, "days", 0, "let the token expire after this `number` of days (default: never)")
	cmd.RunE = func(*cobra.Command, []string) error {
		if !regexp.MustCompile(`^[\w.+-]+@[\w.-]+$`).MatchString(user) {
			return usage("add the realm, such as quorumwatch@pve", "invalid user %q", user)
		}
		if !regexp.MustCompile(`^[A-Za-z][\w.-]+$`).MatchString(name) {
			return usage("use letters, digits, dots, dashes and underscores, with a letter first", "invalid token name %q", name)
		}
		for _, line := range api.Privileges(user, name, days) {
			fmt.Fprintln(p.out, line)
		}
		return nil
	}
	return cmd
}
