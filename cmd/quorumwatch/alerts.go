package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/alerts/pve"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/report"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/cmd/internal/config"
	"github.com/quorumwatch/quorumwatch/cmd/internal/measure"
)

func newAlertsCommand(p *process) *cobra.Command {
	return parent("alerts", "Test the receivers of notifications", newAlertsTestCommand(p))
}

func newAlertsTestCommand(p *process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [name]",
		Short: "Send a test message to all receivers, or to one",
		Long: `test sends a test message to every configured receiver, to Proxmox VE's own notifications on one of
its nodes, and to the dead man's switch; or only to the one with the given name. Its severity is
critical, so it has the same effect as a real one.

The exit status is 0 if all of them have accepted it. Check that it arrives: a pager may delay it,
and mail may end up in a spam folder.`,
		Example: `  quorumwatch alerts test
  quorumwatch alerts test ntfy`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	config.RegisterFlags(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := p.config(cmd.Flags())
		if err != nil {
			return err
		}
		return testAlerts(cmd.Context(), p, notifiers(c.Alerts), args)
	}
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		c, err := p.config(cmd.Flags())
		if err != nil || len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return names(notifiers(c.Alerts)), cobra.ShellCompDirectiveNoFileComp
	}
	return cmd
}

// notifiers returns everything that 'alerts test' can reach.
func notifiers(c config.Alerts) []alerts.Notifier {
	var out []alerts.Notifier
	for _, r := range allReceivers(c) {
		out = append(out, r.Notifier)
	}
	if c.Heartbeat.URL != "" {
		out = append(out, beat{heartbeat.New(c.Heartbeat)})
	}
	return out
}

// allReceivers returns the configured receivers, and Proxmox VE's notifications if this is a Proxmox VE node.
func allReceivers(c config.Alerts) []alerts.Config {
	if !c.Proxmox || !measure.OnProxmox() {
		return c.Receivers
	}
	proxmox := alerts.Config{Notifier: pve.New(pve.Socket), MinSeverity: checker.Warning, SendResolved: true, Repeat: c.Repeat}
	return append([]alerts.Config{proxmox}, c.Receivers...)
}

// beat adapts the dead man's switch to alerts.Notifier.
type beat struct{ *heartbeat.Heart }

func (beat) String() string { return "heartbeat" }

func (b beat) Notify(ctx context.Context, n alerts.Notification) (string, error) {
	return "", b.Beat(ctx, n.Report.Node.Name)
}

func names(all []alerts.Notifier) []string {
	var out []string
	for _, n := range all {
		out = append(out, n.String())
	}
	return out
}

func testAlerts(ctx context.Context, p *process, all []alerts.Notifier, args []string) error {
	if len(all) == 0 {
		return usage("docs/alerts.md has an example for each type", "no receiver is configured")
	}
	if len(args) == 1 {
		i := slices.Index(names(all), args[0])
		if i < 0 {
			return usage(fmt.Sprintf("the receivers are %q", names(all)), "no receiver named %q", args[0])
		}
		all = all[i : i+1]
	}
	errs := make([]error, len(all))
	var calls sync.WaitGroup
	for i, n := range all {
		calls.Go(func() { _, errs[i] = n.Notify(ctx, testNotification(time.Now())) })
	}
	calls.Wait()
	rows := [][]string{}
	for i, n := range all {
		result := "accepted"
		if errs[i] != nil {
			result = "failed: " + errs[i].Error()
		} else if r, ok := n.(interface{ Route() string }); ok {
			result += ": " + r.Route()
		}
		rows = append(rows, []string{n.String(), result})
	}
	out := report.Sheet{Columns: report.Width}
	out.Table(rows)
	if _, err := out.WriteTo(p.out); err != nil {
		return err
	}
	if errors.Join(errs...) != nil {
		return statusError(exitError)
	}
	return nil
}

func testNotification(now time.Time) alerts.Notification {
	host := shortHostname()
	return alerts.Notification{
		Key: host + "/test", Severity: checker.Critical, Worst: checker.Critical, Since: now, At: now,
		Incident: checker.Incident{Title: units.TextOf("this is a test, nothing is wrong"), Severity: checker.Critical, Worst: checker.Critical},
		Report:   &checker.Report{Node: checker.NodeRef{Name: host}, Cluster: checker.Cluster{Name: host}},
	}
}
