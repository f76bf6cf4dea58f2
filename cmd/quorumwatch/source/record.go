package source

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// CheckLibknet checks the value of --libknet, which may be empty.
func CheckLibknet(version string) error {
	var major, minor int
	if n, _ := fmt.Sscanf(version, "%d.%d", &major, &minor); version != "" && n != 2 {
		return input.Errorf("use dpkg's version format: 1.28 or 1.28-pve1", "--libknet: invalid version %q", version)
	}
	return nil
}

// ClusterOf returns the cluster that a trace is about, and the trace with its nodes. The cluster is that of a corosync.conf file, or
// with "" the one in the trace. Without sites, it has those in the trace.
func ClusterOf(t *trace.Trace, file string, sites map[string]string, libknet string) (c whatif.Cluster, of *trace.Trace, err error) {
	libknet = cmp.Or(libknet, t.Libknet)
	given := sites
	if len(sites) == 0 {
		sites = map[string]string{}
		for _, n := range t.Nodes {
			sites[fmt.Sprint(n.ID)] = n.Site
		}
	}
	switch {
	case file != "":
		c, err = ReadCluster(ReadConf, file, sites, libknet)
	case len(t.Config) == 0:
		err = input.WithHint(errors.New("the record contains no corosync.conf"), "use --corosync-config /etc/pve/corosync.conf")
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
	return c, t, c.CheckSites(given)
}

// ReadCluster reads the cluster in a corosync.conf file. read is host.ReadFile on a node, where pmxcfs may hang, and source.ReadConf elsewhere.
func ReadCluster(read func(name string) ([]byte, error), file string, sites map[string]string, libknet string) (whatif.Cluster, error) {
	text, err := read(file)
	if err != nil {
		return whatif.Cluster{}, FileError(file, err)
	}
	return whatif.ReadCluster(file, text, sites, libknet)
}

// Record is what check downloads from an agent.
type Record struct {
	Agent   *agentapi.Agent
	Reading agentapi.Reading
	Trace   *trace.Trace
}

// Measured returns what the agent has measured, and whether its Corosync answers. file and sites are as for ClusterOf.
func (rec Record) Measured(file string, sites map[string]string, healthy bool) (in whatif.Measured, status corosync.Status, err error) {
	source, r, t := rec.Agent, rec.Reading.Report, rec.Trace
	if len(t.Config) == 0 {
		return in, status, input.WithHint(fmt.Errorf("%s: the agent has no valid corosync.conf", source), "the agent's log has the reason")
	}
	in = whatif.Measured{At: time.Now(), Source: "the agent at " + source.String(), Local: r.Node.ID, Pause: max(r.Host.Pause, r.Host.WorstPause).Duration()}
	if in.Cluster, in.Trace, err = ClusterOf(t, file, sites, ""); err != nil {
		return in, status, err
	}
	if r.HA != nil {
		in.HA = r.HA.State
	}
	if status.Reason = r.Corosync.Reason; r.Corosync.Fresh {
		status.Daemon = corosync.DaemonRunning
	}
	if present.Describes(r, in.Cluster.Conf) {
		Start(&in, present.Evidence{Healthy: healthy, Report: r, AgentNow: rec.Reading.At})
	}
	if bytes.Equal(in.Cluster.Text, t.Config) {
		in.Fault = view.Curable(r)
		if view.Tolerates(r) {
			in.Tolerated = view.FaultTexts(view.Tolerated(r))
		}
	}
	for i := range r.Paths {
		if p := &r.Paths[i]; p.Full.Bytes > 0 {
			in.Full = append(in.Full, whatif.FullSize{
				Node: p.Peer.ID, Link: p.Link, Bytes: p.Full.Bytes + size.Headers(p.Remote), Error: p.Full.Error,
				Last: 10 * time.Second, Probes: whatif.Probes{Sent: p.Full.Sent, Received: p.Full.Received},
			})
		}
	}
	in.Linted, _ = corosync.Parse("corosync.conf", bytes.NewReader(t.Config)) // the agent records only a valid file
	for _, rule := range lint.Rules() {
		for i := range r.Findings {
			if x := &r.Findings[i]; x.Code == rule.Code {
				in.Findings = append(in.Findings, *x)
			}
		}
	}
	return in, status, nil
}

// Start makes the failures of a measurement start from the state that the evidence shows. If it shows none, the answer says
// that it assumes a healthy cluster.
func Start(in *whatif.Measured, e present.Evidence) {
	started, _ := present.Input(in.Cluster, e)
	started.Cluster.Ceph = nil // check judges the network; plan judges Ceph.

	in.Cluster = started.Cluster
	in.Armed = started.Armed
	in.Observer = started.Observer
}
