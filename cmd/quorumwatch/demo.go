package main

import (
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/demo"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
)

func newDemoCommand(p *process) *cobra.Command {
	var (
		c      demo.Config
		length time.Duration
		plain  bool
		send   string
	)
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show a simulated five-node cluster with failing links",
		Long: `demo runs five agents on a simulated network with simulated Corosync daemons: two nodes each in
sites a and b, one in site c, two links. A script makes site b's links degrade, fail and recover,
and starts again after three minutes. It needs neither root nor Corosync.

The agents are real; the daemons lose links, token and quorum by Corosync's own rules. The screen is
the same as in 'quorumwatch top'. The web page is at http://127.0.0.1:8412, and another node's view
at /nodes/b1/.

--tour and --room show more of the product, once, in about five minutes: a 30-day report, a network
partition, the return to Safe, a link with packet loss, and each notification as it is sent.

--worsening shows a degrading link in six minutes: it develops jitter and packet loss, and becomes
the only working link. The agents alert, and report that nodes may be fenced.

--night plays one bad night twice, in about nine minutes. In the first, nobody acts on the alert,
and nodes are fenced. In the second, the administrator disarms HA in time, and they are not.

--send sends notifications to a receiver of your configuration, so that you see them on your phone.
They are about the cluster "demo". An alert that is open when you stop the demo stays open there.`,
		Example: `  quorumwatch demo
  quorumwatch demo --room                       # the tour, with three nodes in one room
  quorumwatch demo --worsening                  # a degrading link
  quorumwatch demo --night                      # what acting on an alert prevents
  quorumwatch demo --send ntfy --config my.yaml # send the notifications to your phone
  quorumwatch demo --node b1                    # the view of the site that is cut off
  quorumwatch demo --device                     # two sites and a QDevice
  quorumwatch demo --for 30s --plain            # lines instead of a screen, for half a minute`,
		Args: arguments(cobra.NoArgs),
	}
	flags := cmd.Flags()
	flags.StringVar(&c.Node, "node", "a1", "`name` of the node whose view is shown: a1, a2, b1, b2 or c1; with --tour or --room, pve1, pve2 and so on")
	flags.StringSliceVar(&c.Listen, "listen", []string{"127.0.0.1:8412"}, "`addresses` to serve reports and metrics on; empty: none")
	flags.DurationVar(&length, "for", 0, "stop after this `time` (default: run until Ctrl-C)")
	flags.BoolVar(&c.Device, "device", false, "show sites a and b with a QDevice in place of site c")
	flags.BoolVar(&c.Tour, "tour", false, "show a tour with three sites: a 30-day report, notifications, a network partition, and packet loss until it is repaired")
	flags.BoolVar(&c.Room, "room", false, "show that tour with three nodes in one room")
	flags.BoolVar(&c.Worsening, "worsening", false, "show a tour in which a link degrades until nodes may be fenced")
	flags.BoolVar(&c.Night, "night", false, "show one bad night twice: nobody acts on the alert, and then somebody does")
	flags.StringVar(&send, "send", "", "send notifications to the configured receiver with this `name`")
	flags.StringVar(&p.configFile, "config", "", configUsage)
	flags.BoolVar(&plain, "plain", false, "print changes line by line, as without a terminal")
	cmd.MarkFlagsMutuallyExclusive("device", "tour", "worsening", "night")
	cmd.MarkFlagsMutuallyExclusive("device", "room", "worsening", "night")

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, cancel := withTimeout(cmd, length)
		defer cancel()
		c.Software, c.Log = readVersion().Version, zerolog.Nop()
		if !flags.Changed("node") {
			c.Node = "" // Not every cluster has a node a1.
		}

		if send != "" {
			var err error
			if c.Receivers, err = p.receiverNamed(flags, send); err != nil {
				return err
			}
		}

		if plain || !isTerminal(p.out) {
			c.Listening = func(address net.Addr) { fmt.Fprintf(p.err, "The web page is at http://%s/\n", address) }
		}

		d, err := demo.New(c)
		if err != nil {
			return usage("'quorumwatch demo --help' lists the flags", "%w", err)
		}
		return watch(ctx, p, d.Run, top.Source{Report: d.Report, Caption: d.Caption, Messages: d.Messages}, plain)
	}
	return cmd
}

// receiverNamed returns one receiver of the configuration.
func (p *process) receiverNamed(flags *pflag.FlagSet, name string) ([]alerts.Config, error) {
	c, err := p.newestConfig(flags)
	if err != nil {
		return nil, err
	}

	var all []alerts.Notifier
	for _, r := range c.Alerts.Receivers {
		all = append(all, r.Notifier)
	}
	if _, err := chooseNotifiers(all, []string{name}); err != nil {
		return nil, err
	}

	return slices.DeleteFunc(slices.Clone(c.Alerts.Receivers), func(r alerts.Config) bool { return r.Notifier.String() != name }), nil
}
