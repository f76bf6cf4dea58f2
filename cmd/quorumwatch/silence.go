package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/agent"
	"github.com/quorumwatch/quorumwatch/internal/base/usertext"
	"github.com/quorumwatch/quorumwatch/internal/config"
	"github.com/quorumwatch/quorumwatch/internal/reports/client"
)

func newSilenceCommand(p *process) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:   "silence [TIME|off]",
		Short: "Suppress the notifications of all nodes for a while",
		Long: `silence suppresses the notifications of all agents in the cluster, for planned work. Incidents that
are still open at its end are reported then. A node that loses quorum sends notifications anyway.
Without an argument, silence shows the current state.

It needs root and a running agent on this node. The other nodes follow within a second.

A silence does not make the work safe: ask 'quorumwatch preflight' first.`,
		Example: `  quorumwatch silence 2h --reason maintenance
  quorumwatch silence off`,
		Args: arguments(cobra.MaximumNArgs(1)),
	}
	addSettings(cmd, "state-dir")

	var remote agentFlag // It only leads to a hint.
	cmd.Flags().Var(&remote, "agent", "")
	_ = cmd.Flags().MarkHidden("agent")

	cmd.Flags().StringVar(&reason, "reason", "", "`text` that is shown with the state of the cluster")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if remote.named() {
			return usage("run it on a node: ssh root@NODE quorumwatch silence ...", "--agent: an agent accepts no changes over the network")
		}
		c, err := p.config(cmd.Flags())
		if err != nil {
			return err
		}
		method, query := http.MethodGet, url.Values{}
		switch {
		case len(args) == 1 && args[0] == "off":
			method = http.MethodDelete
		case len(args) == 1:
			last, err := usertext.ParseDuration(args[0])
			if err != nil || last < time.Minute || last > agent.MaxSilence {
				return usage("use a duration such as 30m, 2h or 1d", "%q is not a duration from 1m to 168h", args[0])
			}
			if strings.TrimSpace(reason) == "" {
				return usage("use --reason TEXT", "a silence needs a reason")
			}
			method, query = http.MethodPut, url.Values{"for": {last.String()}, "reason": {reason}}
		}
		s, err := askSilence(cmd.Context(), controlSocket(c), method, query)
		if err != nil {
			return err
		}
		if s == nil {
			fmt.Fprintln(p.out, "no silence: notifications are sent")
			return nil
		}
		fmt.Fprintf(p.out, "no notifications until %s (%s): %s\n", s.Until.Local().Format(time.DateTime), units.Time(s.Left.Duration()), units.Plain(s.Reason))
		if method == http.MethodPut && isTerminal(p.err) {
			fmt.Fprintln(p.err, "hint: 'quorumwatch preflight' says whether a node or a link may stop now")
		}
		return nil
	}
	return cmd
}

// controlSocket returns the path of the agent's control socket.
func controlSocket(c config.Config) string {
	if c.StateDir == "" {
		return ""
	}
	return filepath.Join(c.StateDir, "control.sock")
}

// askSilence sends a request to the agent's control socket. It returns the silence in force afterwards, or nil.
func askSilence(ctx context.Context, socket, method string, query url.Values) (*checker.Silence, error) {
	control := &http.Client{Timeout: client.Quick, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		},
	}}
	req, err := http.NewRequestWithContext(ctx, method, "http://agent/silence?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	resp, err := control.Do(req)
	if err != nil {
		if e, ok := errors.AsType[*url.Error](err); ok {
			err = e.Err
		}
		return nil, &hinted{err, "run this as root on a node where the agent runs; '" + client.StartCommand + "' starts it"}
	}
	defer func() { _ = resp.Body.Close() }() // read-only
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, errors.New(strings.TrimSpace(string(body)))
	}
	var s *checker.Silence
	err = json.Unmarshal(body, &s)
	return s, err
}
