package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
)

// planFlags holds the flags of plan.
type planFlags struct {
	source.Plan

	agent  agentFlag
	guests uint16
	print  bool
}

func newPlanCommand(p *process) *cobra.Command {
	var f planFlags
	cmd := &cobra.Command{
		Use:   "plan [FILE]",
		Short: "Predict the effect of failures and changes on a cluster",
		Long: `plan predicts which nodes will keep quorum and which will be fenced if a node, a site, a link, the
connection between two sites or the QDevice fails, alone or together with a second failure. It works
from a corosync.conf, or from sites and node counts, and sends no traffic.

It also computes the effective timers, how many node failures the cluster tolerates, whether link
failover is fast enough, how often the token will time out on a lossy network, whether a failure
leaves the HA watchdogs enough time, and how much packet loss the cluster tolerates on its only
working link. If you specify a change, it compares the current cluster with the changed one. With
--move, it checks every stage of the move and recommends an order. If the cluster has Ceph, it shows
the failures that leave Ceph without quorum.

With --add-link, plan prints the changed corosync.conf and the steps to add a link to the running
cluster. With --measured, it gives the same verdict on a new site as 'quorumwatch check --peer'.

On a node, and with --agent, failures start from the current state: the members, links and QDevice
that work now. Otherwise they start from a healthy cluster. The answer says which state was used.

Quorum is computed by votequorum's own rules; link failover and token timeouts come from a
simulation of Totem and knet. To see all effects of a recommended change, append its flags.

The answer is good if no single failure has avoidable consequences. A short stall is unavoidable,
and so is the loss of the failed nodes, or of the smaller side of a network partition.`,
		Example: `  quorumwatch plan --site a=pve1,pve2 --site b=pve3,pve4          # this machine's corosync.conf
  quorumwatch plan --healthy --down link0 --down qdevice          # with two assumed faults
  quorumwatch plan --site a:3,b:3 --links 2 --rtt 4ms             # a new cluster
  quorumwatch plan --site a:3,b:3 --links 2 --qdevice 192.0.2.9   # without and with a QDevice
  quorumwatch plan --site a:5 --links 2 --move a4:b,a5:b          # in which order?
  quorumwatch plan corosync.conf --add-node pve6 --set totem.token_coefficient=125
  quorumwatch plan --add-link pve1=10.0.1.1,pve2=10.0.1.2,pve3=10.0.1.3
  quorumwatch plan --site a:2,b:2,c:1 --links 2 --loss 1% --rtt a-b=8ms --rtt /1=20ms`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return nil
			case len(args) > 1 || f.Config != "":
				return usage("plan takes one corosync.conf; 'quorumwatch lint' compares several", "unexpected argument %q", args[len(args)-1])
			}
			return cmd.Flags().Set("corosync-config", args[0])
		},
	}
	flags := cmd.Flags()
	addCorosyncConfig(p, cmd, &f.Config, "corosync.conf `file` (default: this machine's)")
	flags.StringArrayVar(&f.Sites, "site", nil, "`site`s: a=node,node for nodes of the configuration, or a:3,b:2 without one; repeatable (default: as configured or detected)")
	flags.StringArrayVar(&f.Network.RTT, "rtt", nil,
		"round-trip `time` between sites (5ms), within sites (within=1ms), of a pair (a-b=8ms) or of a link (/1=20ms, a-b/1=20ms)")
	flags.StringArrayVar(&f.Network.Loss, "loss", nil, "`ratio` of packets lost between sites (1% or 0.01), or in the forms of --rtt")
	flags.StringArrayVar(&f.Measured, "measured", nil, "take the paths to a site from the answer of check --peer --json: `[site=]file`; repeatable")
	flags.StringVar(&f.Libknet, "libknet", "", "`version` of libknet, such as 1.25 (default: this machine's if its corosync.conf is used, else a current one)")
	flags.Uint16Var(&f.guests, "guests", 0, "`number` of running guests on each existing node, for the traffic of pmxcfs (default: the actual ones on a node, else 0)")
	flags.StringVar(&f.HA, "ha", "", "`nodes` that HA fences when they lose quorum: all, none, or a list (default: as an agent reports, else all)")
	flags.StringVar(&f.Watchdog, "watchdog", "", "what fences nodes without quorum: proxmox, none, or the watchdog `timeout` of SBD, such as 5s (default: this machine's if its corosync.conf is used, else proxmox)")
	flags.StringArrayVar(&f.Down, "down", nil,
		"assume that this `part` is down: a node, link0, link0:NODE, link0:SITE, link0:A-B, qdevice, qdevice:NODE or qdevice:SITE; repeatable")
	f.agent.register(p, cmd, "take the cluster, its sites and its current state from the agent at this `host` (default: this node's, if one runs)")
	flags.BoolVar(&f.Healthy, "healthy", false, "start from a cluster in which everything works, instead of the current state")
	flags.StringVar(&f.Status, "status", "", "`file` with the output of pvecm status, corosync-quorumtool or corosync-cfgtool -s or -n, as the current state; - for standard input")
	flags.StringArrayVar(&f.Shared, "shared", nil, "links that fail together because they share a switch, port or provider: `name=link0,link1`; qdevice stands for the path to the QDevice; repeatable")
	flags.StringVar(&f.Ceph, "ceph", "", "where Ceph's monitors run: a list of `nodes`, outside and qdevice, or none (default: as Ceph or an agent reports)")
	flags.StringVar(&f.CephConfig, "ceph-config", "", cephConfigUsage)
	flags.StringArrayVar(&f.Changes.Move, "move", nil, "move a node to another site: `node:site`; repeatable")
	flags.StringArrayVar(&f.Changes.Add, "add-node", nil, "add a node: `name[:site]`")
	flags.StringArrayVar(&f.Changes.Remove, "remove-node", nil, "remove this `node`")
	flags.StringArrayVar(&f.Changes.Votes, "votes", nil, "set the votes of a node: `node=n`")
	flags.IntVar(&f.Changes.Links, "links", 0, "`number` of knet links (default: as configured; 1 without a configuration)")
	flags.StringArrayVar(&f.Changes.AddLink, "add-link", nil, "add a link with these addresses, and print the steps: `node=address,...`")
	flags.StringVar(&f.Changes.Device, "qdevice", "", "add a QDevice, set up as by pvecm: `host[:algorithm]`")
	flags.BoolVar(&f.NoDevice, "no-qdevice", false, "remove the QDevice")
	flags.StringVar(&f.DeviceSite, "qdevice-site", "", "the QDevice's server is at this `site` (default: a separate site)")
	flags.StringArrayVar(&f.Changes.Set, "set", nil, setUsage)
	flags.BoolVar(&f.Thorough, "thorough", false, "run the simulation twenty times as long, for more precise figures")

	name := func(n model.Node) string { return n.Name }
	_ = cmd.RegisterFlagCompletionFunc("ha", f.complete(p, name, "all", "none"))
	_ = cmd.RegisterFlagCompletionFunc("remove-node", f.complete(p, name))
	_ = cmd.RegisterFlagCompletionFunc("qdevice-site", f.complete(p, func(n model.Node) string { return n.Site }))
	_ = cmd.MarkFlagFilename("measured", "json")
	_ = cmd.MarkFlagFilename("ceph-config", "conf")
	cmd.MarkFlagsMutuallyExclusive("ceph", "ceph-config")
	cmd.MarkFlagsMutuallyExclusive("qdevice", "no-qdevice")
	cmd.MarkFlagsMutuallyExclusive("status", "agent")
	cmd.MarkFlagsMutuallyExclusive("status", "healthy")

	q := newWhatIf(p, cmd, func(ctx context.Context, q *question, _ []string) (*whatif.Report, error) {
		if flags.Changed("links") && f.Changes.Links == 0 {
			return nil, usage("leave it out to keep the configured links", "--links 0: a cluster needs a link")
		}
		if q.html && len(f.Changes.AddLink)+len(f.Measured) == 0 {
			return nil, usage("use --json for other answers", "--html needs --add-link or --measured")
		}
		in, err := f.input(ctx, p)
		if err != nil {
			return nil, err
		}
		if len(f.Changes.AddLink) > 0 && in.Cluster.Conf.File == whatif.Planned {
			return nil, usage("use --links for a cluster that does not exist yet", "--add-link needs a corosync.conf")
		}
		if flags.Changed("guests") {
			for i := range in.Cluster.Nodes {
				in.Cluster.Nodes[i].Guests = int(f.guests)
			}
		}
		in.Recommend = true
		r, err := q.judge(ctx, in)
		if err != nil {
			return nil, err
		}

		f.Amend(r, &in.Cluster)
		return r, nil
	})
	flags.BoolVar(&q.all, "all", false, "also print the timers, the simulation results and double failures, and list every failure separately")
	flags.BoolVar(&f.print, "print-conf", false, "print only the corosync.conf that --set or --add-link makes, with the next config_version")
	flags.BoolVar(&q.html, "html", false, "print the steps of --add-link, or the verdict of --measured, as a self-contained, printable HTML page")
	cmd.MarkFlagsMutuallyExclusive("print-conf", "json", "html")
	for _, other := range []string{"move", "add-node", "remove-node", "links", "qdevice", "no-qdevice", "status"} { // These are more than an edit of the file.
		cmd.MarkFlagsMutuallyExclusive("print-conf", other)
		cmd.MarkFlagsMutuallyExclusive("add-link", other)
	}
	cmd.MarkFlagsMutuallyExclusive("add-link", "measured")

	answer := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if f.print {
			return q.unanswered(f.printConf(p))
		}
		return answer(cmd, args)
	}
	return cmd
}

// printConf writes the changed corosync.conf. It writes nothing if Corosync would refuse that.
func (f *planFlags) printConf(p *process) error {
	if f.Config == "" {
		return usage("name it, as in 'quorumwatch plan /etc/pve/corosync.conf --set KEY=VALUE --print-conf'", "--print-conf needs a corosync.conf")
	}

	name, text, err := p.machine().ReadCorosyncOrStdin(f.Config, p.in)
	if err != nil {
		return err
	}
	c, err := whatif.ReadCluster(name, text, nil, "")
	if err != nil {
		return err
	}
	if c, err = c.With(f.Changes); err != nil {
		return err
	}

	_, err = p.out.Write(c.Text)
	return err
}

// input converts the flags to a question.
func (f *planFlags) input(ctx context.Context, p *process) (in whatif.Input, err error) {
	f.Machine = p.machine()
	f.Stdin = p.in
	if f.agent.named() {
		if f.Agent, err = p.openAgent(ctx, f.agent); err != nil {
			return in, err
		}
	}

	return f.Input(ctx)
}

// complete returns a completion of these words, and of a word for each node of the cluster.
func (f *planFlags) complete(p *process, wordOf func(model.Node) string, more ...string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		words := slices.Clone(more)
		f.Sites = slices.Compact(slices.Sorted(slices.Values(f.Sites))) // cobra parses the flags twice for a completion
		f.Machine, f.Status = p.machine(), ""                           // a completion must not read standard input
		if c, err := f.Cluster(cmd.Context()); err == nil {
			for _, n := range c.Nodes {
				if word := wordOf(n); word != "" && !slices.Contains(words, word) {
					words = append(words, word)
				}
			}
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}
