package agent

import (
	"bytes"
	"context"
	"fmt"
	"hash/fnv"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// noCorosync is the Daemon of an agent that monitors Config.Hosts.
type noCorosync struct{}

func (noCorosync) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (noCorosync) Status() corosync.Status  { return corosync.Status{Daemon: corosync.DaemonNone} }
func (noCorosync) Changed() <-chan struct{} { return nil }
func (noCorosync) Hurry()                   {}

// forTargets returns the configuration of the agent that monitors Config.Targets besides a cluster. It uses another source
// port, because the cluster's agent has the port for probes.
func (c Config) forTargets() Config {
	c.Hosts, c.Targets = c.Targets, nil
	c.Proxmox, c.Journal, c.Host, c.Control, c.Listen = nil, nil, nil, "", nil
	c.Clusters = nil
	c.Probe.From = host.FreePort()
	c.Page = view.LinkBelow(c.Page, "targets/")
	if c.StateDir != "" {
		c.StateDir = filepath.Join(c.StateDir, "targets")
	}
	if c.Trace.Dir != "" {
		c.Trace.Dir = filepath.Join(c.Trace.Dir, "targets")
	}
	c.Log = c.Log.With().Str("watch", "targets").Logger()
	return c
}

// families is the number of links between hosts: link 0 has the IPv4 addresses, link 1 the IPv6 ones.
const families = 2

func familyOf(a netip.Addr) int {
	if a.Is4() {
		return 0
	}
	return 1
}

// hostList is the subject of an agent that monitors hosts without Corosync.
type hostList struct {
	names      []string
	hostname   string
	localAddrs func() ([]netip.Addr, error)
	resolver   corosync.Resolver
	probe      Probe
	log        zerolog.Logger
}

func (h *hostList) events(context.Context) (<-chan struct{}, error) { return nil, nil }

func (h *hostList) unsettled() bool { return false }

func (h *hostList) announce(log *zerolog.Event, p *plan) {
	log.Int("hosts", len(p.config.Nodes)-1).Int("paths", len(p.targets)).Msg("watching hosts")
}

func (h *hostList) key(s *Settings) func(*corosync.Config) (stamp.Master, error) { return s.HostKey }

func (h *hostList) tune(c *probe.Config) {
	c.LostAfter = 300 * time.Millisecond // In a cluster, short interruptions would open incidents too early.

	if !h.probe.besideAgent() { // The other end may know this host by another address.
		local, _ := h.localAddrs() // After an error the prober still answers on the local addresses of its targets.
		c.Reflect = slices.DeleteFunc(local, func(x netip.Addr) bool { return !x.IsGlobalUnicast() })
	}
}

// read returns a corosync.conf with this host and the others, so that their traces can be evaluated like those
// of a cluster. A missing address is written as a name that does not resolve.
func (h *hostList) read(ctx context.Context, inForce *plan) (config *corosync.Config, text []byte, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resolveTimeout)
	defer cancel()

	here, err := h.localAddrs()
	if err != nil {
		return nil, nil, fmt.Errorf("addresses of this host: %w", err)
	}

	found := make([][families]netip.Addr, len(h.names))
	var lookups sync.WaitGroup
	for i, name := range h.names {
		lookups.Go(func() { found[i] = h.lookup(ctx, name) })
	}
	lookups.Wait()

	var own [families]netip.Addr
	name := h.hostname
	for i, addrs := range found {
		// This host may be in the list, so that all hosts can use the same one.
		if slices.ContainsFunc(addrs[:], func(x netip.Addr) bool { return slices.Contains(here, x) }) {
			own = addrs
			name = h.names[i]
			found[i] = [families]netip.Addr{}
			break
		}
	}

	for _, addrs := range found {
		for link, remote := range addrs {
			if own[link].IsValid() || !remote.IsValid() {
				continue
			}
			if local, err := h.probe.Route(remote); err == nil {
				own[link] = local
			}
		}
	}

	text = addHost(whatif.NewConf(), name, own)
	seen := map[netip.Addr]bool{}
	for i, other := range h.names {
		if other == name || slices.ContainsFunc(found[i][:], func(x netip.Addr) bool { return seen[x] }) {
			continue
		}
		for _, x := range found[i] {
			seen[x] = x.IsValid()
		}
		text = addHost(text, other, found[i])
	}
	config, err = parseConf("the list of hosts", text, inForce)
	return config, text, err
}

// lookup returns a host's first address of each family to which there is a route.
func (h *hostList) lookup(ctx context.Context, name string) (out [families]netip.Addr) {
	all, err := h.resolver.LookupNetIP(ctx, "ip", name) // no name server is needed for a literal address
	if err != nil {
		h.log.Debug().Err(err).Msg("cannot resolve a host name")
	}
	slices.SortStableFunc(all, netip.Addr.Compare) // the order of the answers is arbitrary
	for _, x := range all {
		x = x.Unmap()
		if _, err := h.probe.Route(x); err == nil && !out[familyOf(x)].IsValid() {
			out[familyOf(x)] = x
		}
	}
	return out
}

// addHost adds a host to a corosync.conf. Its id is derived from its first address, so that all hosts use the same.
func addHost(text []byte, name string, addrs [families]netip.Addr) []byte {
	n := corosync.Node{Name: name, Votes: 1, Addrs: map[int]string{}}
	id := fnv.New32a()
	_, _ = id.Write([]byte(name)) // for a host without an address; a hash never fails
	for link := families - 1; link >= 0; link-- {
		n.Addrs[link] = fmt.Sprintf("%s-link%d", strings.ReplaceAll(name, ":", "-"), link)
		if x := addrs[link]; x.IsValid() {
			n.Addrs[link] = x.String()
			id.Reset()
			_, _ = id.Write(x.AsSlice())
		}
	}
	n.ID = id.Sum32()%corosync.MaxKnetNodeID + 1
	for bytes.Contains(text, fmt.Appendf(nil, "nodeid: %d\n", n.ID)) { // two hosts have the same id in about one of a thousand lists of ten
		n.ID = n.ID%corosync.MaxKnetNodeID + 1
	}
	return corosync.AddNode(text, n)
}

// complete relies on the order of read, in which this host is the first node.
func (h *hostList) complete(_ context.Context, p *plan) error {
	p.local = p.config.Nodes[0].ID
	for _, n := range p.config.Nodes {
		known := false
		for link := range families {
			if addr, err := netip.ParseAddr(n.Addrs[link]); err == nil {
				p.addresses = append(p.addresses, corosync.Address{Node: n.ID, Link: link, Addr: addr})
				known = true
			}
		}
		if !known && n.ID != p.local {
			p.problems = append(p.problems, corosync.Problem{
				Key: n.Name, Reason: "no address, or no route to it", Hint: "correct the name, or add it to /etc/hosts",
			})
		}
	}

	p.warnings = p.problems
	p.addTargets(h.probe)
	return nil
}

func (h *hostList) marks(*plan) *corosync.Config { return nil }
