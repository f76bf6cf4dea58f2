//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	neturl "net/url"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
)

// upOptions are the flags of the command up.
type upOptions struct {
	dir      string
	agent    string
	noAgent  bool
	args     []string // further arguments of the agent
	basePort int      // first port of the reports on this machine
	wait     bool     // wait for another lab to end
	exit     bool     // end after the timeline
	keep     bool     // leave the run's directory
	events   string   // file for the table as JSON lines
}

func newUpCommand() *cobra.Command {
	var o upOptions
	cmd := &cobra.Command{
		Use:   "up FILE.yaml",
		Short: "Start a lab with an agent on each node and play its timeline",
		Long: `up starts the nodes of the scenario with Corosync and a quorumwatch agent on each, waits until the
cluster has formed and settled, plays the timeline and prints the reactions of Corosync and
quorumwatch side by side. The lab then runs until Ctrl-C. It never outlives the command; after a
crash, quorumlab clean removes its directory.`,
		Args: arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.dir = dirOf(cmd)
			return up(cmd.Context(), cmd.OutOrStdout(), args[0], o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.agent, "agent", "", "quorumwatch binary (default: in the directory of quorumlab, then in PATH)")
	f.BoolVar(&o.noAgent, "no-agent", false, "start no agents")
	f.StringArrayVar(&o.args, "agent-arg", nil, "additional argument for the agents; repeatable")
	f.IntVar(&o.basePort, "port", 8421, "first port of 127.0.0.1 for the nodes' reports")
	f.BoolVar(&o.wait, "wait", false, "wait until another lab on this machine has ended")
	f.BoolVar(&o.exit, "exit", false, "exit after the timeline instead of waiting for Ctrl-C")
	f.BoolVar(&o.keep, "keep", false, "keep the directory with all logs")
	f.StringVar(&o.events, "events", "", "also write the table to this file, as JSON lines")
	return cmd
}

func up(ctx context.Context, w io.Writer, file string, o upOptions) (err error) {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	s, err := scenario.Parse(file, f)
	if err != nil {
		return err
	}
	if !o.noAgent {
		if o.agent, err = findAgent(o.agent); err != nil {
			return err
		}
	}
	if err := lab.Check(); err != nil {
		return fmt.Errorf("%w (see quorumlab doctor)", err)
	}
	if err := cleanCrashed(w, o.dir, s.Name); err != nil {
		return err
	}
	s.Spec.Dir, s.Spec.NoWait = o.dir, !o.wait
	l, err := lab.New(ctx, s.Spec)
	if err != nil {
		return err
	}
	defer func() {
		fmt.Fprintln(w, "stopping the lab")
		if o.keep {
			err = errors.Join(err, l.CloseKeep())
			fmt.Fprintf(w, "logs are in %s; quorumlab clean removes them\n", l.Dir())
			return
		}
		err = errors.Join(err, l.Close())
	}()
	err = runLab(ctx, w, l, s, o)
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return nil // Ctrl-C is the normal end of a lab
	}
	return err
}

// cleanCrashed removes the remains of a crashed run with the same name.
func cleanCrashed(w io.Writer, dir, name string) error {
	runs, err := lab.Runs(dir)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(runs, func(r lab.Record) bool { return r.Name == name && !r.Alive() }) {
		return nil
	}
	cleaned, err := lab.Clean(dir)
	for _, c := range cleaned {
		fmt.Fprintf(w, "removed the leftovers of the crashed lab %s\n", c)
	}
	return err
}

// formTimeout is the maximum time for the nodes to form their first membership.
const formTimeout = 2 * time.Minute

// runLab starts the daemons and agents, waits for the cluster and plays the timeline.
func runLab(ctx context.Context, w io.Writer, l *lab.Lab, s *scenario.Scenario, o upOptions) error {
	if s.About != "" {
		fmt.Fprintf(w, "%s\n\n", s.About)
	}
	if err := l.Start(ctx); err != nil {
		return err
	}
	if s.Spec.Device != nil {
		if err := startDevice(ctx, l); err != nil {
			return err
		}
	}
	var started []*agents.Agent
	if !o.noAgent {
		var err error
		if started, err = agents.Start(l, o.agent, o.args...); err != nil {
			return err
		}
	}
	if err := printNodes(ctx, w, l, started, o); err != nil {
		return err
	}
	forming, cancel := context.WithTimeout(ctx, formTimeout)
	defer cancel()
	begin := time.Now()
	if err := l.WaitFormed(forming); err != nil {
		return err
	}
	fmt.Fprintf(w, "formed in %.1f s; waiting for knet to settle\n", time.Since(begin).Seconds())
	if err := l.WaitSettled(ctx); err != nil {
		return err
	}
	p, err := newPlay(w, l, s, started, o)
	if err != nil {
		return err
	}
	if p.events != nil {
		defer p.events.Close()
	}
	return p.run(ctx)
}

// startDevice starts the quorum device, and waits for its vote.
func startDevice(ctx context.Context, l *lab.Lab) error {
	ctx, cancel := context.WithTimeout(ctx, formTimeout)
	defer cancel()

	if err := lab.CheckQdevice(); err != nil {
		return err
	}
	if err := l.WaitFormed(ctx); err != nil {
		return err
	}
	if err := l.StartDevice(ctx); err != nil {
		return err
	}

	return l.WaitDevice(ctx)
}

// printNodes prints the nodes and how to access them.
func printNodes(ctx context.Context, w io.Writer, l *lab.Lab, started []*agents.Agent, o upOptions) error {
	fmt.Fprintf(w, "lab %s: %d nodes, directory %s, load %s\n", l.Name(), len(l.Nodes()), l.Dir(), l.Load())
	for i, n := range l.Nodes() {
		page := ""
		if !o.noAgent {
			var err error
			if page, err = serve(ctx, started[i], o.basePort+i); err != nil {
				return err
			}
			if err := l.SetReport(n.Name(), page); err != nil {
				return err
			}
		}
		fmt.Fprintf(w, "  %-4s site %-4s %-15v %s\n", n.Name(), n.Site(), n.Addr(0), page)
	}
	first := l.Nodes()[0].Name()
	fmt.Fprintf(w, "enter a node:    quorumlab enter %s\n", first)
	fmt.Fprintf(w, "run a command:   quorumlab exec %s -- corosync-quorumtool -s\n", first)
	if !o.noAgent {
		fmt.Fprintf(w, "a node's report: quorumlab exec %s -- curl -s http://%s/api/v1/report\n", first, agents.Address)
	}
	return nil
}

// serve makes an agent's page available on a port of this machine, or on any free port if that one is in use.
func serve(ctx context.Context, a *agents.Agent, port int) (url string, err error) {
	var lc net.ListenConfig
	ln, err := lc.Listen(ctx, "tcp4", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		if ln, err = lc.Listen(ctx, "tcp4", "127.0.0.1:0"); err != nil {
			return "", err
		}
	}
	proxy := httputil.NewSingleHostReverseProxy(&neturl.URL{Scheme: "http", Host: agents.Address})
	proxy.Transport = a.Client.Transport
	proxy.FlushInterval = -1 // events are passed on as they come
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, err error) {
		http.Error(w, "quorumlab: the agent does not respond: "+err.Error(), http.StatusBadGateway)
	}
	server := &http.Server{Handler: proxy, ReadHeaderTimeout: 5 * time.Second}
	go server.Serve(ln)
	return "http://" + ln.Addr().String() + "/", nil
}
