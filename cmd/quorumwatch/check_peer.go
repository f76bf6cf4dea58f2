package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// This file has the part of check that is about nodes that will join the cluster.

// peer is an address of a node that will join.
type peer struct {
	name string
	link int
	addr netip.Addr
}

// readPeer reads name=address or name/link=address. Host names are looked up.
func readPeer(ctx context.Context, text string) (p peer, err error) {
	const hint = "--peer site-b=198.51.100.7, or --peer site-b/1=198.51.100.7 for link 1"
	name, host, _ := strings.Cut(text, "=")
	name, link, hasLink := strings.Cut(name, "/")
	if p.name = name; name == "" || host == "" || strings.ContainsAny(name, " {}:") {
		return p, usage(hint, "--peer %q is not name=address", text)
	}
	if p.link, err = strconv.Atoi(input.LinkNumber(link)); hasLink && (err != nil || p.link < 0 || p.link >= totem.MaxLinks) {
		return p, usage(hint, "--peer %q: %q is not a link, 0 to %d", text, link, totem.MaxLinks-1)
	}
	if p.addr, err = netip.ParseAddr(host); err != nil {
		addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if err != nil || len(addrs) == 0 {
			return p, usage(hint, "--peer %q: %q is neither an address nor a name that resolves", text, host)
		}
		p.addr = addrs[0]
	}
	p.addr = p.addr.Unmap()
	return p, nil
}

// joined returns the cluster with the peers, and the paths to them. The cluster is that of the planned configuration,
// else the present one with the new nodes, else a new cluster with this host as its first node. New nodes are at a site
// of their own if their site is unknown.
func (f *checkFlags) joined(ctx context.Context, h *measure.Host) (c whatif.Cluster, targets []measure.Target, err error) {
	var peers []peer
	changes, links, sites := whatif.Changes{}, 1, h.Sites
	if h.Conf != nil {
		for _, n := range h.Conf.Nodes {
			if sites[n.Name] == "" {
				sites[n.Name] = "here"
			}
		}
	}
	for _, text := range f.peers {
		p, err := readPeer(ctx, text)
		if err != nil {
			return c, nil, err
		}
		if sites[p.name] == "" {
			sites[p.name] = whatif.PeerSite
		}
		if !slices.ContainsFunc(peers, func(q peer) bool { return q.name == p.name }) {
			changes.Add = append(changes.Add, p.name+":"+sites[p.name])
		}
		peers, links = append(peers, p), max(links, p.link+1)
	}
	switch {
	case f.plan != "":
		c, err = source.Loader{File: f.plan}.FromHost(h)
	case h.Conf != nil:
		if c, err = (source.Loader{}).FromHost(h); err == nil {
			changes.Add = slices.DeleteFunc(changes.Add, func(text string) bool {
				return slices.ContainsFunc(h.Conf.Nodes, func(n corosync.Node) bool { return strings.HasPrefix(text, n.Name+":") })
			})
			changes.Links = f.site.changes.Links
			c, err = c.With(changes)
		}
	default:
		own := ownName(sites, peers)
		sites[own] = cmp.Or(sites[own], "here")
		if c, err = whatif.NewCluster([]string{own}, sites, links, ""); err == nil {
			c, err = c.With(changes)
		}
	}
	if err != nil {
		return c, nil, err
	}
	if h.Local == 0 && h.Conf == nil {
		h.Local = c.Nodes[0].ID // this host is the first node of the new cluster
	}
	for _, p := range peers {
		i := slices.IndexFunc(c.Conf.Nodes, func(n corosync.Node) bool { return n.Name == p.name })
		if i < 0 {
			return c, nil, usage("use the name in the planned corosync.conf", "--peer %s: %s has no node with this name", p.name, f.plan)
		}
		local, err := host.Route(p.addr)
		if err != nil {
			return c, nil, fmt.Errorf("--peer %s: %w", p.name, err)
		}
		targets = append(targets, measure.Target{Node: c.Conf.Nodes[i].ID, Link: p.link, Local: local, Remote: p.addr})
	}
	return c, targets, nil
}

// nodeName matches the host names that can be the name of a node.
var nodeName = regexp.MustCompile(`^[A-Za-z][\w-]*$`)

// ownName returns the name of this host in a cluster that does not exist yet. The keys of sites are the peers and the
// nodes in --site, where "here" stands for this host.
func ownName(sites map[string]string, peers []peer) string {
	name := shortHostname()
	isTaken := slices.ContainsFunc(peers, func(p peer) bool { return p.name == name })

	if sites["here"] != "" || isTaken || !nodeName.MatchString(name) {
		return "here"
	}
	return name
}

// peerFlags returns the flags with which the user can repeat a measurement with --peer. An answer that is
// saved or sent on does not get the code.
func peerFlags(flags *pflag.FlagSet, withCode bool) string {
	var words []string
	for _, name := range slices.Concat([]string{"peer", "code", "key-file", "open", "port", "corosync-config", "plan", "site", "set", "state"}, siteFlagNames) {
		f := flags.Lookup(name)
		list, isList := f.Value.(pflag.SliceValue)

		switch {
		case !f.Changed:
		case isList:
			for _, value := range list.GetSlice() {
				words = append(words, "--"+name, input.ShellWord(value))
			}
		case name == "open":
			words = append(words, "--open")
		case name == "code" && !withCode:
			words = append(words, "--code", "CODE")
		default:
			words = append(words, "--"+name, input.ShellWord(f.Value.String()))
		}
	}

	return strings.Join(words, " ")
}
