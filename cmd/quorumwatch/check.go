package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// checkFlags holds the flags of check.
type checkFlags struct {
	hint string // set by a measurement in which paths did not answer

	length        time.Duration
	burst         bool
	healthy       bool
	own, open     bool
	agent         agentFlag
	config        string
	trace         string
	peers         []string
	plan          string
	code, keyFile string
	port          uint16
	sites, set    []string
	soak          soakFlags
	site          siteFlags
}

func newCheckCommand(p *process) *cobra.Command {
	var f checkFlags
	var all bool
	cmd := &cobra.Command{
		Use:   "check",
		Short: "List what could get nodes fenced, or test a new site",
		Long: `check lists what to change in this cluster, the most dangerous first, each with a recommended
action. It checks the network, the votes and links, Corosync's version and timers, this host's
interfaces, the agents, and the jobs of Proxmox VE. Its answer fits on one screen; --all prints the
full report. It evaluates failures from the current state of the cluster, unless --healthy is given.
'quorumwatch status', the web page and the report files show the same list. To accept a point with a
reason and an expiry, add the line that --all prints to the setting 'accepted'.

If an agent runs on this node, check uses its measurements of the last hour (trace.keep). Otherwise
it sends probes for ten seconds, from a separate port to port 5412 of the peers, which must run an
agent or 'quorumwatch reflect'. Ctrl-C ends a measurement early, and prints the result so far.

--burst is a quick test with 10,000 small and 10,000 full-size probes, a millisecond apart.
--soak is a long test. It saves its results in a file, so the same command continues it after
Ctrl-C or a restart.

--peer answers whether the cluster may be stretched to another site. Run 'quorumwatch reflect'
there, which prints the command, and name the planned nodes with --add-node or --move. The verdict
is GO (exit status 0), NO-GO (1 or 2), or UNDECIDED (3) with what is still to be measured.

For monitoring, use 'quorumwatch status', which prints the current state of a cluster.`,
		Example: `  quorumwatch check
  quorumwatch check --all
  quorumwatch check --for 10m --json > monday.json
  quorumwatch check --burst
  quorumwatch check --soak 24h
  quorumwatch check --peer south=198.51.100.7 --peer south/1=203.0.113.7 --for 2m \
      --code K7QPA-AAAAA-BBBBB-CCCCC --move pve3:south,pve4:south --qdevice 192.0.2.9
  quorumwatch check --peer site-b=198.51.100.7 --plan planned-corosync.conf \
      --code K7QPA-AAAAA-BBBBB-CCCCC
  quorumwatch check --trace day.trace`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return usage("use --trace "+args[0]+" for a trace, --corosync-config for a corosync.conf, or --peer for a host", "unexpected argument %q", args[0])
		},
	}
	flags := cmd.Flags()
	flags.DurationVar(&f.length, "for", 0, "measurement `duration` (10m, 24h; default 10s)")
	flags.BoolVar(&f.burst, "burst", false, "send 10,000 small and 10,000 full-size probes at 1 ms on each path, like Proxmox's omping test")
	f.soak.register(cmd)
	flags.BoolVar(&f.own, "own", false, "measure even if an agent runs on this node; all flags about probes imply it")
	flags.StringVar(&f.trace, "trace", "", "use the trace in this `file`, written by 'quorumwatch mesh' or an agent")
	addCorosyncConfig(p, cmd, &f.config, "corosync.conf `file` (default: this node's)")
	f.agent.register(p, cmd, "use the measurements of the agent at this `host`")
	flags.StringVar(&f.plan, "plan", "", "`file` with the planned corosync.conf")
	flags.StringArrayVar(&f.peers, "peer", nil, "test the path to a site or node that will join: `name=address`, or name/1=address for link 1; repeatable")
	f.registerPeer(cmd)
	f.site.register(cmd)
	flags.StringArrayVar(&f.sites, "site", nil, "`site`s: a=node,node; repeatable (default: as configured, else found from round-trip times)")
	flags.BoolVar(&f.healthy, "healthy", false, "evaluate failures in a cluster in which everything works, instead of from the current state")
	flags.StringArrayVar(&f.set, "set", nil, setUsage)
	_ = cmd.MarkFlagFilename("plan", "conf")
	probing := []string{"for", "burst", "soak", "peer", "port", "code", "key-file", "open"} // these flags imply --own
	q := newWhatIf(p, cmd, func(ctx context.Context, q *question, _ []string) (*whatif.Report, error) {
		if f.length < 2*time.Second && f.length != 0 {
			return nil, usage("the minimum is 2s", "--for %v is too short", f.length)
		}
		if err := cmp.Or(f.soak.validate(cmd), f.site.validate(flags)); err != nil {
			return nil, err
		}
		f.own = f.own || slices.ContainsFunc(probing, flags.Changed)
		in, err := f.measured(ctx, q)
		if err != nil {
			return nil, err
		}
		if !f.own {
			in.Cure = searchCure(in.Trace, in.Cluster)
		}
		in.Changes, in.Recommend, in.Parallel = changesOf(f.set), true, onAllCPUs

		var r *whatif.Report
		shown := q.startProgress(modelling)
		if len(f.peers) > 0 {
			r, err = f.checkSite(ctx, q, flags, in)
		} else {
			r, err = whatif.Check(in)
		}
		shown.end()

		if err == nil && q.isText() && !all {
			q.more = f.whereIsMore(q, r)
		}
		return r, err
	})
	answer := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := answer(cmd, args)
		if f.hint != "" && !q.nagios {
			fmt.Fprintf(q.err, "hint: %s\n", f.hint) // last, where a terminal shows it
		}
		return err
	}
	flags.BoolVar(&all, "all", false, "print the full report: every check, path and failure, and the diff of each recommended change")
	flags.BoolVar(&q.nagios, "nagios", false, "print in the format of a monitoring plug-in")
	flags.BoolVar(&q.yaml, "yaml", false, "print YAML, with the keys of --json")
	flags.BoolVar(&q.html, "html", false, "print a self-contained HTML page")
	cmd.AddCommand(newCheckDiffCommand(p))
	cmd.MarkFlagsMutuallyExclusive("json", "nagios", "yaml", "html")
	cmd.MarkFlagsMutuallyExclusive("for", "burst", "soak")
	for _, measures := range append(probing, "own") {
		cmd.MarkFlagsMutuallyExclusive("agent", "trace", measures)
	}
	return cmd
}

// registerPeer adds the flags about the other end of the paths.
func (f *checkFlags) registerPeer(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.code, "code", "", "`code` printed by 'quorumwatch reflect'")
	cmd.Flags().StringVar(&f.keyFile, "key-file", "", "`file` with a key that both ends have")
	cmd.Flags().BoolVar(&f.open, "open", false, "send probes without authentication, for 'quorumwatch reflect --open'")
	cmd.Flags().Uint16Var(&f.port, "port", 0, "UDP `port` of the peers (default: probe.port of the configuration, 5412)")
	_ = cmd.MarkFlagFilename("key-file")
	cmd.MarkFlagsMutuallyExclusive("code", "key-file", "open")
}

// measured returns the record of an agent, or measures.
func (f *checkFlags) measured(ctx context.Context, q *question) (whatif.Measured, error) {
	c, err := q.config(nil)
	if err != nil {
		return whatif.Measured{}, err
	}
	sites, counted, err := whatif.ReadSites(f.sites)
	switch {
	case err != nil:
		return whatif.Measured{}, err
	case len(counted) > 0:
		return whatif.Measured{}, usage("use --site a=NODE,NODE; 'quorumwatch plan' evaluates a new cluster", "--site: check needs node names, not node counts")
	case f.config != "" && f.plan != "" && (f.agent.named() || f.trace != ""):
		return whatif.Measured{}, usage("either one replaces the corosync.conf in the trace", "--corosync-config and --plan cannot both be used with --agent or --trace")
	case f.agent.named():
		agent, err := q.openAgent(ctx, f.agent)
		if err != nil {
			return whatif.Measured{}, err
		}
		in, _, err := f.ofAgent(ctx, q, agent, sites)
		return in, err
	case f.trace != "":
		return f.ofTrace(sites)
	}
	h, err := measure.Look(ctx, c, f.config)
	if len(f.peers) > 0 && f.config == "" && (err != nil || h.Conf != nil && h.Foreign()) {
		h.Forget()
	} else if err != nil {
		return whatif.Measured{}, err
	}
	if len(sites) > 0 {
		h.Sites = maps.Clone(sites)
	}
	if !f.own {
		agents, err := q.ownAgents(c)
		if err != nil {
			return whatif.Measured{}, err
		}
		for _, agent := range agents {
			if in, status, err := f.ofAgent(ctx, q, agent, sites); err == nil {
				h.Describe(ctx, &in, status, h.Targets())
				if f.plan == "" { // The agent may not have a list yet. Its own acceptances come first, and so take precedence.
					in.Acceptances = append(in.Acceptances, c.Accepted...)
				}
				return in, nil
			}
		}
	}
	if len(sites)+len(f.peers) == 0 && h.Conf != nil && f.plan == "" {
		machine := q.machine()
		if known := machine.KnownSites(ctx, h.Conf, machine.OwnReading(ctx, h.Conf).Report); known != nil {
			h.Sites = known
		}
	}
	return f.measure(ctx, q, h, sites)
}

// ofAgent returns what an agent has measured, and whether its Corosync answers.
func (f *checkFlags) ofAgent(ctx context.Context, q *question, agent *agentapi.Agent, sites map[string]string) (in whatif.Measured, status corosync.Status, err error) {
	reading, err := agent.Read(ctx, agentapi.Quick)
	if err != nil {
		return in, status, err
	}
	if err := present.CheckAge(reading.Age()); err != nil {
		return in, status, &hinted{fmt.Errorf("%s: %w", agent, err), "restart it; on a node, 'quorumwatch check --own' measures without it"}
	}
	t, err := q.download(ctx, agent)
	if err != nil {
		return in, status, err
	}

	loader := source.Loader{File: cmp.Or(f.plan, f.config), Sites: sites}
	return source.Record{Agent: agent, Reading: reading, Trace: t}.Measured(ctx, loader, f.healthy)
}

// ofTrace returns the measurements in a trace file.
func (f *checkFlags) ofTrace(sites map[string]string) (in whatif.Measured, err error) {
	t, err := source.ReadTrace(f.trace)
	if err != nil {
		return in, err
	}
	_, end := t.Span()
	in = whatif.Measured{At: t.Start.Add(t.At(end)), Source: f.trace, NoHost: true}
	if in.Cluster, in.Trace, err = (source.Loader{File: cmp.Or(f.plan, f.config), Sites: sites}).FromTrace(t); err == nil {
		in.Local = in.Trace.Author
	}
	return in, err
}

// measure probes the other nodes, or those that will join.
func (f *checkFlags) measure(ctx context.Context, q *question, h *measure.Host, sites map[string]string) (in whatif.Measured, err error) {
	cluster, targets, err := f.cluster(ctx, h)
	if err != nil {
		return in, err
	}
	if _, err := cluster.With(whatif.Changes{Set: f.set}); err != nil { // fail before a long measurement
		return in, err
	}
	if err := cluster.CheckSites(sites); err != nil {
		return in, err
	}
	key, err := f.key(h)
	if err != nil {
		return in, err
	}
	c := h.Probes(key, f.port)
	c.Targets, c.For = targets, cmp.Or(f.length, 10*time.Second)
	if f.burst {
		if !key.Authenticated() {
			return in, usage("use --code or --key-file at both ends",
				"--burst needs authentication: the other end answers only 500 unauthenticated probes a second, and the others would count as lost")
		}
		c.Interval, c.Burst = time.Millisecond, 10_000
	}
	if len(f.peers) > 0 {
		finish, err := f.approach(ctx, q, h, c, cluster)
		if err != nil {
			return in, err
		}
		defer finish()
	}
	shown := q.startProgress("probing " + format.Count(len(targets), "path"))
	c.Progress = func(x measure.Progress) {
		f.hint = ""
		if x.Answered < x.Paths {
			f.hint = h.SilenceHint(f.port, targets)
		}
		shown.set(fmt.Sprintf("%.0f %%, %s left, %d of %d paths answer, %d of %d probes lost",
			100*float64(x.Done)/float64(x.Of), format.Round(x.Of-x.Done), x.Answered, x.Paths, x.Lost, x.Probes))
	}
	follow := h.Follow(context.WithoutCancel(ctx))
	in, err = f.probe(ctx, q, h, c, &cluster)
	status := follow()
	shown.end()
	if err != nil {
		return in, err
	}
	if status.Libknet != "" { // the model needs the version of libknet: it determines how soon a link comes up again
		if cluster, err = whatif.ReadCluster(cluster.Conf.File, cluster.Text, cluster.Sites, status.Libknet); err != nil {
			return in, err
		}
	}
	in.Cluster = cluster
	if f.plan == "" && len(f.peers) == 0 {
		present.StartFrom(&in, present.Evidence{Healthy: f.healthy, Daemon: &status})
		in.Acceptances = h.Config.Accepted
	}
	h.Describe(context.WithoutCancel(ctx), &in, status, targets)
	if len(f.peers) > 0 && f.plan == "" && h.Conf == nil {
		in.Missing = slices.Insert(in.Missing, 0, "this host is in no cluster, so a new one is assumed; --plan names the planned corosync.conf")
	}
	if f.plan == "" {
		in.Linted = cluster.Conf // --peer adds nodes with made-up addresses, which lint would report
	}
	return in, nil
}

// key returns the key for the probes: that of the command line, else that of the agents.
func (f *checkFlags) key(h *measure.Host) (key stamp.Master, err error) {
	switch {
	case f.open:
		return key, nil
	case f.code != "", f.keyFile != "", h.Config.Probe.Auth == config.AuthKeyFile && len(f.peers) == 0:
		return sharedKey(f.code, cmp.Or(f.keyFile, h.Config.Probe.KeyFile))
	case len(f.peers) > 0:
		return key, usage("use the --code printed by 'quorumwatch reflect', or a --key-file that both ends have", "--peer needs a key")
	case h.Config.Probe.Auth == config.AuthNone:
		return key, nil
	case h.Conf == nil:
		return key, usage("use --key-file", "this host has no corosync.conf that names a key")
	}
	if key, err = host.CorosyncKey(h.Config.Corosync.AuthKey)(h.Conf); err != nil {
		return key, &hinted{err, "probes are authenticated with Corosync's key: run as root, or use --key-file"}
	}
	return key, nil
}

// cluster returns the cluster to judge, and the paths to probe.
func (f *checkFlags) cluster(ctx context.Context, h *measure.Host) (c whatif.Cluster, targets []measure.Target, err error) {
	if len(f.peers) > 0 {
		return f.joined(ctx, h)
	}
	if h.Conf == nil {
		return c, nil, &hinted{fmt.Errorf("%s: no such file", h.File), "run check on a node of the cluster; for a site that will join, use --peer name=address"}
	}
	if h.Local == 0 {
		return c, nil, &hinted{fmt.Errorf("%s: this host is not one of its nodes", h.File),
			"run check on a node, or set corosync.node; --agent HOST works from any host"}
	}
	if targets = h.Targets(); len(targets) == 0 {
		return c, nil, &hinted{fmt.Errorf("%s: no other node shares a link with this one", h.File), "a cluster of one node has no paths to check"}
	}
	c, err = source.Loader{File: f.plan}.FromHost(h)
	return c, targets, err
}
