package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/internal/config"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// record holds the flags that select a trace and a configuration.
type record struct {
	agent, config, libknet string
	seed                   uint64
	set                    []string
}

func (r *record) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.agent, "agent", "http://127.0.0.1:8412", "`URL` of the agent whose record is used without a trace file")
	cmd.Flags().StringVar(&r.config, "config", "", "corosync.conf `file` to start from (default: the one in the trace)")
	cmd.Flags().StringVar(&r.libknet, "libknet", "", "`version` of libknet, such as 1.28 (default: the one in the trace)")
	cmd.Flags().Uint64Var(&r.seed, "seed", 0, "`number` that determines the phases of Corosync's timers in the model")
	cmd.Flags().StringArrayVar(&r.set, "set", nil, setUsage)
	_ = cmd.MarkFlagFilename("config", "conf")
}

// checkLibknet checks the value of --libknet, which may be empty.
func checkLibknet(version string) error {
	var major, minor int
	if n, _ := fmt.Sscanf(version, "%d.%d", &major, &minor); version != "" && n != 2 {
		return usage("use the form of dpkg: 1.28 or 1.28-pve1", "--libknet: invalid version %q", version)
	}
	return nil
}

// input reads the trace and the configuration.
func (r *record) input(ctx context.Context, args []string) (in whatif.Input, err error) {
	if err := checkLibknet(r.libknet); err != nil {
		return in, err
	}
	in.Seed, in.Changes = r.seed, changesOf(r.set)
	if in.Source = r.agent; len(args) == 1 {
		in.Source = args[0]
		in.Trace, err = traceFile(args[0])
	} else {
		in.Trace, err = traceOf(ctx, r.agent)
	}
	if err != nil {
		return in, err
	}
	in.Cluster, in.Trace, err = clusterOf(in.Trace, r.config, nil, r.libknet)
	return in, err
}

// clusterOf returns the cluster that a trace is about, and the trace with its nodes. The cluster is that of a corosync.conf file, or
// with "" the one in the trace. Without sites, it has those in the trace.
func clusterOf(t *trace.Trace, file string, sites map[string]string, libknet string) (c whatif.Cluster, of *trace.Trace, err error) {
	libknet = cmp.Or(libknet, t.Libknet)
	if len(sites) == 0 {
		sites = map[string]string{}
		for _, n := range t.Nodes {
			sites[fmt.Sprint(n.ID)] = n.Site
		}
	}
	switch {
	case file != "":
		c, err = readCluster(os.ReadFile, file, sites, libknet)
	case len(t.Config) == 0:
		err = &hinted{errors.New("the record contains no corosync.conf"), "use --config /etc/pve/corosync.conf"}
	default:
		c, err = whatif.ReadCluster("corosync.conf", t.Config, sites, libknet)
	}
	if err != nil {
		return c, nil, err
	}
	t = c.Adopt(t)
	guests := map[string]int{}
	for _, n := range t.Nodes {
		guests[c.Name(n.ID)] = n.Guests
	}
	c.Cluster = c.WithGuests(guests)
	return c, t, nil
}

// readCluster reads the cluster in a corosync.conf file. read is agent.ReadFile on a node, where pmxcfs may hang, and os.ReadFile elsewhere.
func readCluster(read func(name string) ([]byte, error), file string, sites map[string]string, libknet string) (whatif.Cluster, error) {
	text, err := read(file)
	if err != nil {
		return whatif.Cluster{}, fileError(file, err)
	}
	return whatif.ReadCluster(file, text, sites, libknet)
}

func traceFile(name string) (*trace.Trace, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, fileError(name, err)
	}
	defer func() { _ = file.Close() }() // read-only
	t, err := trace.Decode(file)
	hint := "download a trace from an agent: curl -o FILE http://127.0.0.1:8412/api/v1/trace"
	switch {
	case err == nil:
		return t, nil
	case errors.Is(err, trace.ErrVersion):
		hint = "use the version of quorumwatch that wrote it"
	case errors.Is(err, trace.ErrTruncated), errors.Is(err, trace.ErrMore):
		hint = "the file is incomplete, or has additional data: copy or download it again"
	}
	return nil, &hinted{fmt.Errorf("%s: %w", name, err), hint}
}

// fileError returns an error about a file without the name of the system call.
func fileError(name string, err error) error {
	if e, ok := errors.AsType[*os.PathError](err); ok {
		return fmt.Errorf("%s: %w", name, e.Err)
	}
	return err
}

// agentFlag adds --agent to a command that reads an agent's report. It returns a function that returns the agent's URL.
func agentFlag(p *process, cmd *cobra.Command) func() (string, error) {
	url := cmd.Flags().String("agent", "", "`URL` of the agent (default: this node's)")
	return func() (string, error) {
		if *url != "" {
			return *url, nil
		}
		c, err := p.config(nil)
		if err != nil {
			return "", err
		}
		agents := agentsOf(c)
		if len(agents) == 0 {
			return "", &hinted{errors.New("the agent of this node does not serve HTTP"), "set web.listen, or use --agent"}
		}
		return agents[0], nil
	}
}

// agentsOf returns the URLs at which the agent of this node answers.
func agentsOf(c config.Config) (out []string) {
	for _, l := range c.Web.Listen {
		if host, port, err := net.SplitHostPort(l); err == nil {
			if host == "" || host == "0.0.0.0" || host == "::" {
				host = "127.0.0.1"
			}
			out = append(out, "http://"+net.JoinHostPort(host, port))
		}
	}
	return out
}

// traceOf downloads an agent's record of the paths.
func traceOf(ctx context.Context, agent string) (t *trace.Trace, err error) {
	err = askAgent(ctx, agent, "/api/v1/trace", time.Minute, func(r io.Reader) error {
		t, err = trace.Decode(r)
		return err
	})
	return t, err
}

// reportOf downloads an agent's report.
func reportOf(ctx context.Context, agent string) (*checker.Report, error) {
	r := &checker.Report{}
	return r, askAgent(ctx, agent, "/api/v1/report", reportWait, func(body io.Reader) error { return json.NewDecoder(body).Decode(r) })
}

// Limits for the answers of agents.
const (
	reportWait = 3 * time.Second
	maxAnswer  = 1 << 30 // ten times a record of several days
)

func askAgent(ctx context.Context, agent, path string, wait time.Duration, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	url := strings.TrimSuffix(agent, "/") + path
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return usage("use http://HOST:PORT", "--agent: %w", err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return &hinted{err, "check that the agent runs and listens there (web.listen), or use --agent for another one"}
	}
	defer func() { _ = resp.Body.Close() }() // read-only
	if resp.StatusCode != http.StatusOK {
		return &hinted{fmt.Errorf("%s: %s", url, resp.Status), "check that this is a quorumwatch agent of the same version"}
	}
	if err := read(io.LimitReader(resp.Body, maxAnswer)); err != nil {
		return fmt.Errorf("%s: %w", url, err)
	}
	return nil
}
