package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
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
	c.Probe.From = FreePort()
	if c.StateDir != "" {
		c.StateDir = filepath.Join(c.StateDir, "targets")
	}
	if c.Trace.Dir != "" {
		c.Trace.Dir = filepath.Join(c.Trace.Dir, "targets")
	}
	c.Log = c.Log.With().Str("watch", "targets").Logger()
	return c
}

// FreePort returns a random port in IANA's range of dynamic ports. It does not check that the port is unused.
func FreePort() uint16 { return 49152 + uint16(rand.UintN(16000)) }

// Route returns the address of this host from which the kernel would send to another address. It sends nothing.
func Route(to netip.Addr) (netip.Addr, error) {
	conn, err := net.Dial("udp", netip.AddrPortFrom(to, 9).String())
	if err != nil {
		return netip.Addr{}, err
	}
	defer func() { _ = conn.Close() }() // nothing was sent
	if a, ok := conn.LocalAddr().(*net.UDPAddr); ok {
		return a.AddrPort().Addr().Unmap(), nil
	}
	return netip.Addr{}, errors.New("no route to this address")
}

// families is the number of links between hosts: link 0 has the IPv4 addresses, link 1 the IPv6 ones.
const families = 2

func familyOf(a netip.Addr) int {
	if a.Is4() {
		return 0
	}
	return 1
}

// hostsConf returns a corosync.conf with this host and Config.Hosts, so that their traces can be evaluated like those
// of a cluster. A missing address is written as a name that does not resolve.
func (a *Agent) hostsConf() (file string, text []byte, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	here, err := a.config.LocalAddrs()
	if err != nil {
		return "", nil, fmt.Errorf("addresses of this host: %w", err)
	}
	found := make([][families]netip.Addr, len(a.config.Hosts))
	var lookups sync.WaitGroup
	for i, name := range a.config.Hosts {
		lookups.Go(func() { found[i] = a.lookup(ctx, name) })
	}
	lookups.Wait()
	own, name := [families]netip.Addr{}, a.config.Hostname
	for i, addrs := range found {
		// This host may be in the list, so that all hosts can use the same one.
		if slices.ContainsFunc(addrs[:], func(x netip.Addr) bool { return slices.Contains(here, x) }) {
			own, name = addrs, a.config.Hosts[i]
			found[i] = [families]netip.Addr{}
			break
		}
	}
	for _, addrs := range found {
		for link, remote := range addrs {
			if own[link].IsValid() || !remote.IsValid() {
				continue
			}
			if local, err := a.config.Probe.Route(remote); err == nil {
				own[link] = local
			}
		}
	}
	text, seen := addHost(whatif.NewConf(), name, own), map[netip.Addr]bool{}
	for i, host := range a.config.Hosts {
		if host == name || slices.ContainsFunc(found[i][:], func(x netip.Addr) bool { return seen[x] }) {
			continue
		}
		for _, x := range found[i] {
			seen[x] = x.IsValid()
		}
		text = addHost(text, host, found[i])
	}
	return "the list of hosts", text, nil
}

// lookup returns a host's first address of each family to which there is a route.
func (a *Agent) lookup(ctx context.Context, host string) (out [families]netip.Addr) {
	all, err := a.config.Resolver.LookupNetIP(ctx, "ip", host) // no name server is needed for a literal address
	if err != nil {
		a.log.Debug().Err(err).Msg("cannot resolve a host name")
	}
	slices.SortStableFunc(all, netip.Addr.Compare) // the order of the answers is arbitrary
	for _, x := range all {
		x = x.Unmap()
		if _, err := a.config.Probe.Route(x); err == nil && !out[familyOf(x)].IsValid() {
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

// readHosts completes a plan made from hostsConf, in which this host is the first node.
func (a *Agent) readHosts(p *plan) {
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
}
