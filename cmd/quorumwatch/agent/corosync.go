package agent

import (
	"context"
	"fmt"
	"slices"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// corosyncCluster is the subject of an agent on a node of a cluster.
type corosyncCluster struct {
	config       Config
	guard        *portGuard
	portsChanged func()
}

func (c *corosyncCluster) read(ctx context.Context, inForce *plan) (*corosync.Config, []byte, error) {
	file, text, err := c.config.ReadConf()
	if err != nil {
		return nil, nil, err
	}

	config, err := parseConf(file, text, inForce) // After an error Corosync refuses the file too, and keeps its ports.
	if err == nil && c.guard.yield(ctx, config, inForce) {
		c.portsChanged()
	}
	return config, text, err
}

func (c *corosyncCluster) events(ctx context.Context) (<-chan struct{}, error) {
	if c.config.ConfEvents == nil {
		return nil, nil
	}
	return c.config.ConfEvents(ctx)
}

func (c *corosyncCluster) unsettled() bool { return c.guard.Latest().lingering }

func (c *corosyncCluster) complete(ctx context.Context, p *plan) error {
	irrelevant := func(w corosync.Problem) bool { return w.Proxmox && c.config.Proxmox == nil }
	p.warnings = slices.DeleteFunc(slices.Clone(p.config.Warnings), irrelevant)
	p.warnings = append(p.warnings, p.unknownSites()...)
	p.ofCluster = true
	p.redacted = string(trace.Redact(p.text))

	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	p.addresses, p.problems = corosync.Resolve(ctx, c.config.Resolver, p.config)

	node, err := c.localNode(p)
	if err != nil {
		return err
	}
	p.local = node.ID

	p.marks = c.marks(p)
	p.warnings = append(p.warnings, p.unusedMarks()...)

	probing := c.config.Probe
	probing.Route = nil // Corosync has one address on each link.
	p.addTargets(probing)
	return nil
}

func (c *corosyncCluster) marks(p *plan) *corosync.Config {
	if h := c.config.Host; h != nil && h.SocketTOS != nil {
		return host.Marks(p.config, p.addresses, p.local, h.SocketTOS)
	}
	return nil
}

// localNode returns the node that the settings name, or else the one that Corosync would choose.
func (c *corosyncCluster) localNode(p *plan) (corosync.Node, error) {
	want := p.settings.NodeName
	if want == "" {
		return corosync.LocalNode(p.config, c.config.Hostname, p.host, p.addresses)
	}

	for _, n := range p.config.Nodes {
		if n.Name == want || fmt.Sprint(n.ID) == want {
			return n, nil
		}
	}
	return corosync.Node{}, fmt.Errorf("%s: nodelist: no node named %q (setting corosync.node); the nodes are %s",
		p.config.File, want, nodeNames(p.config))
}

func (c *corosyncCluster) announce(log *zerolog.Event, p *plan) {
	log.Str("file", p.config.File).Uint64("config_version", p.config.Version).Uint32("nodeid", p.local).
		Int("nodes", len(p.config.Nodes)).Int("links", len(p.config.Links)).Int("paths", len(p.targets)).
		Dur("token_ms", p.config.Timeouts().Token).Msg("corosync.conf in force")
}

func (c *corosyncCluster) key(s *Settings) func(*corosync.Config) (stamp.Master, error) { return s.Key }

func (c *corosyncCluster) tune(*probe.Config) {}
