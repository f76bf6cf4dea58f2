// Package source makes the input of the commands that judge a cluster.
//
// A [Loader] loads the cluster: from this machine, a file, a trace, an agent or pasted text. [Plan] and [Record] add its
// present state, which package present interprets. The package also reads the other files that a user names, within a
// limit, and compares the saved answers of check. Its errors name the flags of the commands.
package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Loader loads the cluster that a command is about. It has one method for each source. Its fields come from flags: they
// are optional, and replace what the source says.
type Loader struct {
	File    string            // a corosync.conf
	Sites   map[string]string // by node; each of these nodes must exist
	Libknet string            // its version
}

// CheckLibknet checks the value of --libknet, which may be empty.
func CheckLibknet(version string) error {
	var major, minor int
	if n, _ := fmt.Sscanf(version, "%d.%d", &major, &minor); version != "" && n != 2 {
		return input.Errorf("use dpkg's version format: 1.28 or 1.28-pve1", "--libknet: invalid version %q", version)
	}
	return nil
}

// fromText loads the text of a corosync.conf. The name is for messages. The sites are those that the source knows, or nil.
func (l Loader) fromText(name string, text []byte, sites map[string]string) (whatif.Cluster, error) {
	if len(l.Sites) > 0 {
		sites = l.Sites
	}

	c, err := whatif.ReadCluster(name, text, sites, l.Libknet)
	if err != nil {
		return c, err
	}
	return c, c.CheckSites(l.Sites)
}

// fromFile loads File with a function that reads it.
func (l Loader) fromFile(read func(name string) ([]byte, error), sites map[string]string) (whatif.Cluster, error) {
	text, err := read(l.File)
	if err != nil {
		return whatif.Cluster{}, FileError(l.File, err)
	}
	return l.fromText(l.File, text, sites)
}

// FromMachine loads this machine's corosync.conf.
func (l Loader) FromMachine(m Machine) (whatif.Cluster, error) {
	name, text, err := m.ReadCorosync(l.File)
	if err != nil {
		return whatif.Cluster{}, err
	}
	return l.fromText(name, text, nil)
}

// FromHost loads the corosync.conf and the sites of a host that measures.
func (l Loader) FromHost(h *measure.Host) (whatif.Cluster, error) {
	if l.File != "" {
		return l.fromFile(host.ReadFile, h.Sites) // It has a time limit, because pmxcfs may hang.
	}
	return l.fromText(h.File, h.Text, h.Sites)
}

// FromAgent loads the corosync.conf of an agent, which even its shortest record has. It ignores File.
func (l Loader) FromAgent(ctx context.Context, agent *agentapi.Agent) (whatif.Cluster, error) {
	t, err := agent.Trace(ctx, time.Second)
	if err != nil {
		return whatif.Cluster{}, err
	}
	if len(t.Config) == 0 {
		return whatif.Cluster{}, fmt.Errorf("%s: this agent has no corosync.conf", agent)
	}
	return l.fromText("the agent's corosync.conf", t.Config, nil)
}

// FromTrace loads the corosync.conf, the sites, the guests and the version of libknet that a trace has. It also returns
// the trace with the nodeids of that cluster.
func (l Loader) FromTrace(t *trace.Trace) (c whatif.Cluster, adopted *trace.Trace, err error) {
	l.Libknet = cmp.Or(l.Libknet, t.Libknet)
	sites := whatif.SitesOf(t)

	switch {
	case l.File != "":
		c, err = l.fromFile(readConf, sites)
	case len(t.Config) == 0:
		err = input.WithHint(errors.New("the trace contains no corosync.conf"), "use --corosync-config /etc/pve/corosync.conf")
	default:
		c, err = l.fromText("corosync.conf", t.Config, sites)
	}
	if err != nil {
		return c, nil, err
	}

	c, t = c.On(t)
	return c, t, nil
}
