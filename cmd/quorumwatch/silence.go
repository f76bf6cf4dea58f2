package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

func newSilenceCommand(p *process) *cobra.Command {
	var reason, fault string
	cmd := &cobra.Command{
		Use:   "silence [TIME|off]",
		Short: "Pause all notifications for a while, or those about one fault",
		Long: `silence suppresses the notifications of all agents in the cluster during planned work. Incidents
that are still open when the silence ends are reported then. A node that loses quorum always
notifies. Without an argument, silence shows the current state.

With --fault, it acknowledges one incident or finding until that ends or gets worse. Everything else
is still reported. Each reminder includes this command, and silence without an argument lists the
keys.

It needs root and a running agent on this node. The other nodes follow within a second.

A silence does not make the work safe: run 'quorumwatch preflight' first.`,
		Example: `  quorumwatch silence 2h --reason maintenance
  quorumwatch silence off
  quorumwatch silence --fault 3@1 --reason ticket-4711
  quorumwatch silence off --fault 3@1`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	addSettings(cmd, "state-dir")

	var remote agentFlag // It only leads to a hint.
	cmd.Flags().Var(&remote, "agent", "")
	_ = cmd.Flags().MarkHidden("agent")

	cmd.Flags().StringVar(&reason, "reason", "", "`text` that is shown with the state of the cluster")
	cmd.Flags().StringVar(&fault, "fault", "", "acknowledge only the incident or finding with this `key`")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if remote.named() {
			return usage("run it on a node: ssh root@NODE quorumwatch silence ...", "--agent: an agent accepts no changes over the network")
		}
		c, err := p.config(cmd.Flags())
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("fault") {
			return p.acknowledge(cmd.Context(), controlSocket(c), fault, reason, args)
		}

		method, query := http.MethodGet, url.Values{}
		switch {
		case len(args) == 1 && args[0] == "off":
			method = http.MethodDelete
		case len(args) == 1:
			last, err := input.ParseDuration(args[0])
			if err != nil || last < time.Minute || last > agent.MaxSilence {
				return usage("use a duration such as 30m, 2h or 1d", "%q is not a duration from 1m to 168h", args[0])
			}
			if strings.TrimSpace(reason) == "" {
				return usage("use --reason TEXT", "a silence needs a reason")
			}
			method, query = http.MethodPut, url.Values{"for": {last.String()}, "reason": {reason}}
		}
		var s *checker.Silence
		if err := askControl(cmd.Context(), controlSocket(c), method, "/silence?"+query.Encode(), &s); err != nil {
			return err
		}
		var answer agent.Acknowledged
		if err := askControl(cmd.Context(), controlSocket(c), http.MethodGet, "/acknowledged", &answer); err != nil {
			return err
		}

		switch {
		case s != nil:
			fmt.Fprintf(p.out, "notifications are silenced until %s (%s): %s\n", s.Until.Local().Format(time.DateTime), format.Time(s.Left.Duration()), format.Plain(s.Reason))
		case len(answer.Faults) > 0:
			fmt.Fprintf(p.out, "notifications are sent, except for %s:\n", format.Count(len(answer.Faults), "acknowledged fault"))
		default:
			fmt.Fprintln(p.out, "no silence is active: notifications are sent")
		}
		p.listAcknowledged(answer.Faults)

		if len(args) == 0 && len(answer.Others) > 0 {
			fmt.Fprintln(p.out, "\nfaults that --fault can acknowledge:")
			for _, key := range slices.Sorted(maps.Keys(answer.Others)) {
				fmt.Fprintf(p.out, "  %s\n      %s\n", input.ShellWord(format.Plain(key)), format.Plain(answer.Others[key]))
			}
		}
		if method == http.MethodPut && isTerminal(p.err) {
			fmt.Fprintln(p.err, "hint: 'quorumwatch preflight' checks whether a node or a link can be stopped now")
		}
		return nil
	}
	return cmd
}

// acknowledge begins or ends the acknowledgement of one fault.
func (p *process) acknowledge(ctx context.Context, socket, fault, reason string, args []string) error {
	method := http.MethodPut
	switch {
	case len(args) == 1 && args[0] == "off":
		method = http.MethodDelete
	case len(args) == 1:
		return usage("omit the duration", "an acknowledgement lasts until its fault ends or gets worse")
	case strings.TrimSpace(reason) == "":
		return usage("use --reason TEXT", "an acknowledgement needs a reason")
	}

	var answer agent.Acknowledged
	if err := askControl(ctx, socket, method, "/acknowledged?"+url.Values{"fault": {fault}, "reason": {reason}}.Encode(), &answer); err != nil {
		return err
	}

	if method == http.MethodDelete {
		fmt.Fprintf(p.out, "%s is no longer acknowledged\n", format.Plain(fault))
	}
	p.listAcknowledged(answer.Faults)

	return nil
}

func (p *process) listAcknowledged(faults mesh.Acks) {
	for _, e := range faults {
		fmt.Fprintf(p.out, "%s is acknowledged until it ends or gets worse: %s\n", format.Plain(e.Key), format.Plain(e.Reason))
	}
}

// controlSocket returns the path of the agent's control socket.
func controlSocket(c config.Config) string {
	if c.StateDir == "" {
		return ""
	}
	return filepath.Join(c.StateDir, "control.sock")
}

// askControl sends a request to the agent's control socket, and decodes the answer.
func askControl(ctx context.Context, socket, method, path string, answer any) error {
	control := &http.Client{Timeout: agentapi.Quick, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		},
	}}
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, nil)
	if err != nil {
		return err
	}
	resp, err := control.Do(req)
	if err != nil {
		if e, ok := errors.AsType[*url.Error](err); ok {
			err = e.Err
		}
		return &hinted{err, "run this as root on a node where the agent runs; '" + agentapi.StartCommand + "' starts it"}
	}
	defer func() { _ = resp.Body.Close() }() // read-only
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
	if err != nil {
		return err
	}
	if resp.StatusCode == http.StatusNotFound {
		return &hinted{errors.New("the running agent is older than this command"), "restart it: systemctl restart quorumwatch"}
	}
	if resp.StatusCode != http.StatusOK {
		return errors.New(strings.TrimSpace(string(body)))
	}
	return json.Unmarshal(body, answer)
}
