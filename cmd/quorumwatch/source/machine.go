package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Machine is the host on which a command runs.
type Machine struct {
	// Settings is quorumwatch's configuration.
	Settings config.Config

	// SettingsUnread means that its file cannot be used, so that Settings has only the environment and the defaults.
	SettingsUnread bool

	// Agents has this node's agent at each of its addresses.
	Agents []*agentapi.Agent

	// Proxmox reads /etc/pve. It is nil unless this is a node of Proxmox VE.
	Proxmox func(context.Context) proxmox.Snapshot

	// Warnings gets a line for what is left out.
	Warnings io.Writer
}

// The usual places of corosync.conf. The first is the default of corosync.config.
const (
	usualConf   = "/etc/corosync/corosync.conf"
	proxmoxConf = "/etc/pve/corosync.conf"
)

var errNoCorosync = errors.New("this machine has no corosync.conf")

// ReadCorosync reads a corosync.conf: the named one, or with "" this machine's.
func (m Machine) ReadCorosync(name string) (string, []byte, error) {
	const advice = "name a corosync.conf; for a cluster that does not exist yet, use 'quorumwatch plan --site a:3,b:2'"

	names := []string{name}
	missing := errNoCorosync

	switch configured := cmp.Or(m.Settings.Corosync.ConfigFile, usualConf); {
	case name != "":
	case configured == usualConf:
		names = []string{usualConf, proxmoxConf}
	default:
		names = []string{configured}
		missing = fmt.Errorf("%w: corosync.config names %s", errNoCorosync, configured)
	}

	for _, n := range names {
		text, err := readConf(n)
		switch {
		case err == nil, errors.Is(err, errTooLarge):
			return n, text, err
		case name != "", !errors.Is(err, os.ErrNotExist):
			return n, nil, input.WithHint(err, advice)
		}
	}

	return "", nil, input.WithHint(missing, advice)
}

// ReadCorosyncOrStdin is ReadCorosync, but reads standard input if the name is "-".
func (m Machine) ReadCorosyncOrStdin(name string, stdin io.Reader) (string, []byte, error) {
	if name != "-" {
		return m.ReadCorosync(name)
	}

	text, err := readAtMost(stdin, stdinName, MaxText)
	return stdinName, text, notAConf(err)
}

// AskCorosync returns the status of this machine's Corosync.
func (m Machine) AskCorosync(ctx context.Context) corosync.Status {
	return measure.Ask(ctx, m.Settings.Corosync.ToolsDir)
}

// OwnReading returns the report of this node's agent if it is about the cluster of a corosync.conf, and else none.
func (m Machine) OwnReading(ctx context.Context, conf *corosync.Config) agentapi.Reading {
	for _, agent := range m.Agents {
		if r, err := agent.Read(ctx, agentapi.Quick); err == nil && present.Describes(r.Report, conf) {
			return r
		}
	}

	return agentapi.Reading{}
}

// KnownSites returns the sites of a cluster's nodes: those in an agent's report, which may be nil, or else those that an agent
// would take from quorumwatch's configuration or from the locations in Proxmox VE. It returns nil unless every node has one.
func (m Machine) KnownSites(ctx context.Context, conf *corosync.Config, r *checker.Report) map[string]string {
	if r != nil {
		if sites := present.Sites(r); sites != nil {
			return sites
		}
	}

	if m.SettingsUnread {
		fmt.Fprintln(m.Warnings, "quorumwatch: any sites in quorumwatch's configuration are not used; 'quorumwatch config check' shows why")
		return nil
	}

	named := m.Settings.Sites
	if len(named) == 0 && m.Proxmox != nil {
		named = m.Proxmox(ctx).Locations.Sites(whatif.MaxSites)
	}

	sites := map[string]string{}
	for _, n := range conf.Nodes {
		id := fmt.Sprint(n.ID)
		sites[id] = cmp.Or(named[n.Name], named[id])
		if sites[id] == "" {
			return nil
		}
	}

	return sites
}
