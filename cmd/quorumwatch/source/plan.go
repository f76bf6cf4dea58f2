package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/pasted"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Plan is a question of the command plan. Its fields have the values of the flags with these names.
type Plan struct {
	// These describe the cluster as it is.
	Config, Libknet, Status string
	Healthy                 bool
	Sites, Down, Shared     []string
	DeviceSite              string
	HA, Watchdog            string
	Ceph, CephConfig        string

	Network  whatif.Network
	Measured []string
	Changes  whatif.Changes
	NoDevice bool

	Thorough bool

	// Agent is the agent that the user has named, or nil.
	Agent *agentapi.Agent

	// Stdin is read if Status is "-".
	Stdin io.Reader

	Machine Machine

	// pasted is the content of Status, once Input has read it.
	pasted *pasted.Status

	// reading has the report of an agent of the cluster, if Input has found one.
	reading agentapi.Reading

	// notes has the assumptions that Input has made.
	notes []string
}

// Input returns the question, with the cluster and the present state that an agent, Corosync or pasted text shows.
func (p *Plan) Input(ctx context.Context) (whatif.Input, error) {
	cluster, err := p.Cluster(ctx)
	if err != nil {
		return whatif.Input{}, err
	}
	if err := p.describe(ctx, &cluster); err != nil {
		return whatif.Input{}, err
	}

	in, err := p.start(ctx, cluster)
	if err != nil {
		return in, err
	}
	c := &in.Cluster

	in.Failures = true
	in.Propose = true
	if p.Thorough {
		in.Runs = 20 * whatif.DefaultRuns
	}

	in.Network = p.Network
	if r := p.reading.Report; r != nil && len(in.Network.RTT) == 0 {
		in.Network.RTT = present.RoundTrips(c, r, p.Changes)
	}

	for _, text := range p.Down {
		if err := c.TakeDown(text); err != nil {
			return in, err
		}
	}
	if len(p.Down) > 0 && in.Observer != "" {
		in.Observer += ", with the faults of --down"
	}

	if err := p.addCeph(ctx, &in); err != nil {
		return in, err
	}
	if in.Surveys, err = p.surveys(c); err != nil {
		return in, err
	}

	// On a node of the cluster, its interfaces, routes, watchdog and guests are known.
	watchdog := p.Watchdog
	if c.Conf.File != whatif.Planned && c.Conf.File != pasted.Derived {
		host := measure.Here(c.Conf.File, c.Text)
		in.Findings = lint.Check(host)
		if p.reading.Report == nil {
			p.notes = append(p.notes, lint.Unknown(host)...)
		}
		if watchdog == "" && p.Config == "" && host.Local != 0 {
			watchdog = measure.Watchdog()
		}
		if host.Local != 0 && host.Proxmox {
			p.addGuests(c, measure.Proxmox(ctx))
		}
	}
	if changes := p.allChanges(c); changes.String() != "" {
		in.Changes = []whatif.Changes{changes}
	}

	switch {
	case p.HA == "none", watchdog == "none":
		in.Armed = []string{}
	case p.HA == "all":
		in.Armed = nil
	case p.HA != "":
		in.Armed, in.ArmsNewNodes = whatif.SplitList(p.HA), false
	}
	if watchdog != "" && watchdog != "proxmox" && watchdog != "none" {
		if c.Watchdog, err = time.ParseDuration(watchdog); err != nil || c.Watchdog <= 0 {
			return in, input.Errorf("for SBD use its SBD_WATCHDOG_TIMEOUT: --watchdog 5s", "--watchdog %q is neither proxmox, none nor a duration", watchdog)
		}
	}
	return in, nil
}

// addGuests gives the nodes their guests, if these were read.
func (p *Plan) addGuests(c *whatif.Cluster, pve proxmox.Snapshot) {
	if !pve.Known(proxmox.PartGuests) {
		p.notes = append(p.notes, "the guests cannot be read from /etc/pve, so the answer lacks them and their traffic")
		return
	}

	c.Cluster = c.WithGuests(pve.GuestCounts())
}

// Cluster returns the cluster that the question is about.
func (p *Plan) Cluster(ctx context.Context) (c whatif.Cluster, err error) {
	if p.Status != "" && p.Agent == nil {
		if p.pasted, err = p.readStatus(); err != nil {
			return c, err
		}
	}

	sites, planned, err := whatif.ReadSites(p.Sites)
	l := Loader{File: p.Config, Sites: sites, Libknet: p.Libknet}

	switch err := cmp.Or(CheckLibknet(p.Libknet), err); {
	case err != nil:
		return c, err
	case p.Agent != nil:
		return p.clusterOfAgent(ctx, l, planned)
	case p.pasted != nil:
		return p.clusterOfStatus(ctx, l, planned)
	}
	return p.clusterOfFlags(ctx, l, planned)
}

// clusterOfFlags returns a new cluster if --site plans nodes, and otherwise that of a corosync.conf.
func (p *Plan) clusterOfFlags(ctx context.Context, l Loader, planned []string) (whatif.Cluster, error) {
	switch {
	case len(planned) > 0 && l.File != "":
		return whatif.Cluster{}, input.Errorf("use --site a=NODE,NODE for the nodes of the configuration", "--config cannot be combined with node counts in --site")
	case len(planned) > 0:
		return whatif.NewCluster(planned, l.Sites, cmp.Or(p.Changes.Links, 1), l.Libknet)
	case l.File == "" && l.Libknet == "":
		l.Libknet = ctl.Libknet(ctx, ctl.Exec{})
	}
	return l.FromMachine(p.Machine)
}

// clusterOfAgent returns the cluster of the agent of --agent: with its corosync.conf, or with that of --config.
func (p *Plan) clusterOfAgent(ctx context.Context, l Loader, planned []string) (c whatif.Cluster, err error) {
	if len(planned) > 0 {
		return c, input.Errorf("use --site a=NODE,NODE for the nodes of the agent's cluster", "--agent cannot be combined with node counts in --site")
	}

	if p.reading, err = p.Agent.Read(ctx, agentapi.Quick); err != nil {
		return c, err
	}
	if !p.reading.Report.Clustered() {
		return c, fmt.Errorf("%s: this agent watches hosts without Corosync", p.Agent)
	}

	// The shortest record has the corosync.conf, the guests and the version of libknet.
	t, err := p.Agent.Trace(ctx, time.Second)
	if err != nil {
		return c, err
	}

	// The sites come from the report, where they are newer.
	for i := range t.Nodes {
		t.Nodes[i].Site = ""
	}
	if c, _, err = l.FromTrace(t); err != nil {
		return c, err
	}

	if p.Config != "" && !present.Describes(p.reading.Report, c.Conf) {
		return c, input.WithHint(fmt.Errorf("%s is not the corosync.conf of the cluster at %s", p.Config, p.Agent),
			"leave out --config to use the agent's; --add-node and --remove-node change its nodes")
	}

	return c, nil
}

// describe adds what a corosync.conf does not say: the sites, and what the links have in common.
func (p *Plan) describe(ctx context.Context, c *whatif.Cluster) error {
	if c.Conf.File != whatif.Planned {
		if p.aboutThisNode() {
			p.reading = p.Machine.OwnReading(ctx, c.Conf)
		}
		if err := p.addKnownSites(ctx, c); err != nil {
			return err
		}
	}
	if err := p.placeForMove(c); err != nil {
		return err
	}

	c.DeviceSite = p.DeviceSite
	for _, text := range p.Shared {
		s, err := whatif.ReadShared(text)
		if err != nil {
			return err
		}
		c.Shared = append(c.Shared, s)
	}

	return nil
}

// addKnownSites places the nodes of a cluster that exists, unless --site does.
func (p *Plan) addKnownSites(ctx context.Context, c *whatif.Cluster) (err error) {
	if len(p.Sites) > 0 {
		return nil
	}

	if sites := p.Machine.KnownSites(ctx, c.Conf, p.reading.Report); sites != nil {
		guests := c.Guests()
		*c, err = Loader{Libknet: c.Libknet}.fromText(c.Conf.File, c.Text, sites)
		c.Cluster = c.WithGuests(guests)
	}
	return err
}

// start returns the question about a cluster in its present state.
func (p *Plan) start(ctx context.Context, c whatif.Cluster) (whatif.Input, error) {
	evidence := present.Evidence{Pasted: p.pasted, Healthy: p.Healthy, Report: p.reading.Report, AgentNow: p.reading.At}
	in, err := present.Input(c, evidence)

	switch {
	case err != nil && p.pasted != nil:
		return in, fmt.Errorf("%s: %w", p.statusName(), err)

	case errors.Is(err, present.ErrHung) && p.Agent != nil:
		return in, input.Errorf("restart it; --healthy assumes that everything works", "%s: %w", p.Agent, err)

	case errors.Is(err, present.ErrAhead) && p.Agent != nil:
		return in, input.Errorf("check the clock of its node; --healthy assumes that everything works", "%s: %w", p.Agent, err)

	case err != nil && p.Agent != nil:
		return in, input.Errorf("its Corosync does not answer, or it is of an older version; --healthy assumes that everything works",
			"%s: the agent does not know the present state of its cluster", p.Agent)

	case in.Observer == "" && !p.Healthy && p.aboutThisNode() && c.Conf.File != whatif.Planned:
		evidence.Daemon = new(p.Machine.AskCorosync(ctx))
		in, _ = present.Input(c, evidence) // Without a daemon, the answer says that it assumes a healthy cluster.
	}

	return in, nil
}

// allChanges returns what the flags change in a cluster.
func (p *Plan) allChanges(c *whatif.Cluster) whatif.Changes {
	changes := p.Changes
	if c.Conf.File == whatif.Planned {
		changes.Links = 0 // The new cluster has them.
	}
	if p.NoDevice {
		changes.Device = whatif.NoDevice
	}

	return changes
}

// aboutThisNode reports whether no flag names another source of the cluster than this machine.
func (p *Plan) aboutThisNode() bool { return p.Config == "" && p.Agent == nil && p.Status == "" }

// Amend adds to an answer what Input has assumed about the cluster.
func (p *Plan) Amend(r *whatif.Report, c *whatif.Cluster) {
	r.Notes = append(r.Notes, p.notes...)
	if report := p.reading.Report; report != nil && !p.Healthy {
		r.Notes = append(r.Notes, present.Unknown(report)...)
	}
	if p.pasted != nil {
		p.pasted.Amend(r, c)
	}
}
