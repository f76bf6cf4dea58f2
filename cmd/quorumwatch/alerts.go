package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/alerts/pve"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

func newAlertsCommand(p *process) *cobra.Command {
	return parent("alerts", "Test the notification receivers", newAlertsTestCommand(p))
}

func newAlertsTestCommand(p *process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [name]",
		Short: "Send a test notification to all receivers, or to one",
		Long: `test sends a test notification to every configured receiver, to the notification system of Proxmox
VE (on a Proxmox VE node), and to the dead man's switch. With a name, it tests only that receiver.
The severity is critical, so the test has the same effect as a real alert.

There are three possible results:
  accepted     The service confirmed the notification.
  handed over  It is in a queue, such as the node's mail queue, and its delivery is unknown.
  failed       It was not delivered. The reason is shown.

An alert that the test opens in PagerDuty is resolved automatically. When run as root, the test also
reports its results to this node's agent: a success clears the warning in 'status' about a failed
notification.

The exit status is 0 unless a receiver or one of its recipients failed. Check that the notification
arrives: a pager may delay it, and mail may end up in a spam folder.`,
		Example: `  quorumwatch alerts test
  quorumwatch alerts test ntfy`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	addSettings(cmd, "alerts-proxmox")
	resolveAfter := cmd.Flags().Duration("resolve-after", 15*time.Second, "how long an alert in PagerDuty stays open")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := p.newestConfig(cmd.Flags())
		if err != nil {
			return err
		}
		chosen, err := chooseNotifiers(notifiers(c.Alerts), args)
		if err != nil {
			return err
		}

		// Without a valid corosync.conf the test uses the name of the host.
		host, _ := measure.Look(cmd.Context(), c, "")
		for k, n := range chosen {
			chosen[k] = reported{n, controlSocket(c)}
		}
		note := testNotification(time.Now(), host)
		note.Labels, note.RunbookURL = c.Alerts.Labels, c.Alerts.RunbookURL
		return testAlerts(cmd.Context(), p, chosen, note, *resolveAfter)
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
	proxmox := alerts.Config{Notifier: pve.New(pve.Socket, c.ProxmoxFull), MinSeverity: checker.Warning, SendResolved: true, Repeat: c.Repeat}
	proxmox.Labels, proxmox.RunbookURL = c.Labels, c.RunbookURL
	return append([]alerts.Config{proxmox}, c.Receivers...)
}

// beat adapts the dead man's switch to alerts.Deliverer.
type beat struct{ *heartbeat.Heart }

func (beat) String() string { return "heartbeat" }

func (b beat) Notify(ctx context.Context, n alerts.Notification) (string, error) {
	return "", b.Beat(ctx, n.Report.Node.Name)
}

func (b beat) Deliver(ctx context.Context, n alerts.Notification) (alerts.Receipt, error) {
	_, err := b.Notify(ctx, n)
	return alerts.Receipt{Detail: b.Caveat()}, err
}

// reported tells this node's agent what has become of a test message, so that `status` follows it.
type reported struct {
	alerts.Notifier
	socket string
}

func (r reported) Deliver(ctx context.Context, n alerts.Notification) (alerts.Receipt, error) {
	receipt, err := alerts.Deliver(ctx, r.Notifier, n)

	result := url.Values{"receiver": {r.String()}, "error": {agent.DeliveryError(receipt, err)}}
	result.Set("confirmed", strconv.FormatBool(err == nil && receipt.Confirmed()))
	_ = askControl(ctx, r.socket, http.MethodPut, "/tested?"+result.Encode(), new(struct{})) // The test needs no agent.

	return receipt, err
}

func names(all []alerts.Notifier) []string {
	var out []string
	for _, n := range all {
		out = append(out, n.String())
	}
	return out
}

// chooseNotifiers returns the notifier that the arguments name, or all.
func chooseNotifiers(all []alerts.Notifier, args []string) ([]alerts.Notifier, error) {
	if len(all) == 0 {
		return nil, usage(manual.Page("alerts.md")+" has an example for each type", "no receiver is configured")
	}
	if len(args) == 0 {
		return all, nil
	}

	i := slices.Index(names(all), args[0])
	if i < 0 {
		return nil, usage(fmt.Sprintf("the receivers are %q", names(all)), "no receiver named %q", args[0])
	}
	return all[i : i+1], nil
}

// testResult is what became of the test message at one receiver.
type testResult struct {
	alerts.Receipt
	err error
}

func (r testResult) failed() bool { return r.err != nil || r.Failures != "" }

func (r testResult) String() string {
	if r.err != nil {
		return "failed: " + strings.ReplaceAll(r.err.Error(), "\n", "; ")
	}

	text := "accepted"
	if r.HandedOver {
		text = "handed over, delivery unknown"
	}
	if r.Detail != "" {
		text += ": " + r.Detail
	}
	if r.Failures != "" {
		text += "; failed for " + r.Failures
	}
	return text
}

// testAlerts sends a notification to all notifiers and prints the results. Later it ends the alerts that it opened.
func testAlerts(ctx context.Context, p *process, all []alerts.Notifier, note alerts.Notification, openFor time.Duration) error {
	results := make([]testResult, len(all))
	var calls sync.WaitGroup
	for i, n := range all {
		calls.Go(func() { results[i].Receipt, results[i].err = alerts.Deliver(ctx, n, note) })
	}
	calls.Wait()

	var rows [][]string
	var open []alerts.Notifier
	for i, r := range results {
		if r.Open {
			open = append(open, all[i])
			r.Detail = fmt.Sprintf("the alert will be resolved in %s", format.Round(openFor))
		}
		rows = append(rows, []string{all[i].String(), r.String()})
	}
	out := text.Writer{Columns: text.Width}
	out.Table(rows)
	_, writeErr := out.WriteTo(p.out)

	if err := cmp.Or(resolveTest(ctx, open, note, openFor), writeErr); err != nil {
		return err
	}
	if slices.ContainsFunc(results, testResult.failed) {
		return statusError(exitError)
	}
	return nil
}

// resolveTest ends the alerts of a test after a while, or at once if the user interrupts the command.
func resolveTest(ctx context.Context, open []alerts.Notifier, note alerts.Notification, after time.Duration) error {
	if len(open) == 0 {
		return nil
	}
	select {
	case <-ctx.Done():
	case <-time.After(after):
	}

	note.Status = alerts.Resolved
	note.Reason = alerts.Over
	note.Severity = checker.OK

	var first error
	for _, n := range open {
		if _, err := n.Notify(context.WithoutCancel(ctx), note); err != nil && first == nil {
			first = &hinted{fmt.Errorf("%s: the test alert is still open: %w", n, err), "resolve it there"}
		}
	}
	return first
}

// testNotification returns the test message, with the names of node and cluster that the agent would use.
func testNotification(now time.Time, h *measure.Host) alerts.Notification {
	host := shortHostname()
	r := &checker.Report{Node: checker.NodeRef{Name: host}, Cluster: checker.Cluster{Name: host}}
	if h.Conf != nil {
		for _, n := range h.Conf.Nodes {
			if n.ID == h.Local {
				r.Node.Name = cmp.Or(n.Name, n.Addrs[0], host)
				r.Cluster.Name = cmp.Or(h.Conf.ClusterName, host)
			}
		}
	}

	title := format.TextOf("this is a test, nothing is wrong")

	return alerts.Notification{
		Key: host + "/test", Severity: checker.Critical, Worst: checker.Critical, Since: now, At: now, Report: r,
		Incident: checker.Incident{
			Title: title, Fault: incident.Fault{Text: title, Past: title}, Severity: checker.Critical, Worst: checker.Critical,
		},
		Previous: checker.Critical, // an earlier test may have left its alert open, and then this one would page nobody
	}
}
