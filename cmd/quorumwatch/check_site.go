package main

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe/handshake"
)

// This file has the part of check that answers whether the cluster may be stretched to the site of its peers.

// siteFlags holds the flags of check that describe the planned cluster. They mean the same as in plan.
type siteFlags struct {
	changes    whatif.Changes
	deviceSite string
	shared     []string

	// question is filled in while check measures.
	question whatif.SiteQuestion
}

// siteFlagNames are the names of those flags.
var siteFlagNames = []string{"add-node", "move", "qdevice", "qdevice-site", "links", "shared"}

func (f *siteFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.changes.Add, "add-node", nil, "with --peer: a node that will join, as `name:site`; repeatable")
	flags.StringArrayVar(&f.changes.Move, "move", nil, "with --peer: a node that will move, as `node:site`; repeatable")
	flags.StringVar(&f.changes.Device, "qdevice", "", "with --peer: the planned QDevice, whose path is measured too: `host[:algorithm]`")
	flags.StringVar(&f.deviceSite, "qdevice-site", "", "with --peer: the QDevice's server is at this `site` (default: a separate site)")
	flags.IntVar(&f.changes.Links, "links", 0, "with --peer: the planned `number` of links (default: as configured)")
	flags.StringArrayVar(&f.shared, "shared", nil, "with --peer: links that fail together, as `name=link0,link1`; repeatable")

	cmd.MarkFlagsMutuallyExclusive("plan", "add-node")
	cmd.MarkFlagsMutuallyExclusive("plan", "move")
}

// namesNodes reports whether the flags say which nodes will be at the new site. A peer then stands for its site.
func (f *siteFlags) namesNodes() bool { return len(f.changes.Add)+len(f.changes.Move) > 0 }

func (f *siteFlags) validate(flags *pflag.FlagSet) error {
	for _, name := range siteFlagNames {
		switch {
		case !flags.Changed(name):
		case !flags.Changed("peer"):
			return usage("start 'quorumwatch reflect' at the new site, which prints the command; 'quorumwatch plan' answers without a measurement", "--%s needs --peer", name)
		case name != "qdevice" && !f.namesNodes():
			return usage("name the nodes of the new site", "--%s needs --add-node or --move", name)
		}
	}

	return nil
}

// planOf returns the question of plan about the planned cluster.
func (f *checkFlags) planOf(q *question) *source.Plan {
	changes := f.site.changes
	changes.Set = f.set

	return &source.Plan{
		Machine: q.machine(), Config: f.config, Sites: f.sites, Healthy: f.healthy,
		Changes: changes, DeviceSite: f.site.deviceSite, Shared: f.site.shared,
	}
}

// approach begins to examine the way to the peers, and returns the function that ends that. It first checks the plan, so that
// a mistake does not waste a long measurement.
func (f *checkFlags) approach(ctx context.Context, q *question, h *measure.Host, c measure.Config, measured whatif.Cluster) (finish func(), err error) {
	site := &f.site.question
	site.Running = h.Conf
	site.Fenced = h.Conf == nil || h.Local == 0 || measure.Watchdog() != "none" // Only a node knows that nothing fences it.
	site.Assumed = f.plan == "" && slices.ContainsFunc(c.Targets, func(t measure.Target) bool { return measured.Sites[measured.Name(t.Node)] == whatif.PeerSite })

	var planned whatif.Cluster
	switch {
	case !f.site.namesNodes():
		planned, err = measured.With(whatif.Changes{Set: f.set, Device: f.site.changes.Device})
	case h.Conf == nil:
		err = &hinted{errors.New("--add-node and --move need a cluster, and this host is in none"),
			"run check on a node; for a new cluster, save the answer with --json, and pass it to 'quorumwatch plan --site a:3,b:3 --measured FILE'"}
	default:
		var peers []string
		for _, t := range c.Targets {
			peers = append(peers, measured.Name(t.Node))
		}
		planned, site.SiteOf, err = f.planOf(q).PlacePeers(ctx, peers)
	}
	if err != nil {
		return nil, err
	}

	end := h.Approach(ctx, c, planned.Conf, handshake.TCP)
	return func() { site.Approach = end() }, nil
}

// checkSite gives the verdict on the site of the peers.
func (f *checkFlags) checkSite(ctx context.Context, q *question, flags *pflag.FlagSet, in whatif.Measured) (*whatif.Report, error) {
	site := f.site.question
	site.Measured = in
	site.Again = "quorumwatch check " + peerFlags(flags, q.isText())

	if !f.site.namesNodes() {
		if change := (whatif.Changes{Set: f.set, Device: f.site.changes.Device}); change.String() != "" {
			site.Changes = []whatif.Changes{change}
		}
		return whatif.CheckSite(site)
	}

	// The state of the cluster is read now, because the measurement may have taken a day. Ctrl-C has only ended that.
	plan := f.planOf(q)
	planned, err := plan.Input(context.WithoutCancel(ctx))
	if err != nil {
		return nil, err
	}
	planned.Recommend = true
	site.Plan, site.Changes = &planned, nil

	r, err := whatif.CheckSite(site)
	if err == nil {
		plan.Amend(r, &planned.Cluster)
	}
	return r, err
}
