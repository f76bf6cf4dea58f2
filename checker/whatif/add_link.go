package whatif

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file adds a link with its addresses to a corosync.conf. add_link_steps.go says how to do that in a running cluster.

// addLinkCommand returns corosync.AddLinkCommand with the names of the nodes.
func (c *Cluster) addLinkCommand() string {
	var pairs []string
	for _, n := range c.Nodes {
		pairs = append(pairs, n.Name+"=ADDRESS")
	}

	return "quorumwatch plan " + Changes{AddLink: pairs}.String()
}

// withLink adds a backup link. Its number is above those of the others and its priority is not, so knet prefers each of them.
func (c Cluster) withLink(texts []string) (Cluster, error) {
	number := c.Links[len(c.Links)-1].Number + 1
	unnamed := slices.IndexFunc(c.Conf.Nodes, func(n corosync.Node) bool { return c.Conf.Values[nodeKey(n, "name")].Text == "" })

	switch {
	case c.Conf.Transport != "knet":
		return c, refuse("change the transport to knet first; that needs a restart of Corosync on all nodes",
			"--add-link: the transport %s supports only one link", c.Conf.Transport)
	case number >= totem.MaxLinks:
		return c, refuse("", "--add-link: link %d exists, and knet has no higher link number", number-1)
	case unnamed >= 0:
		return c, refuse("first give each node its host name, with --set "+nodeKey(c.Conf.Nodes[unnamed], "name")+"=NAME",
			"--add-link: node %d has no name, which Corosync requires with several links", c.Conf.Nodes[unnamed].ID)
	}

	addrs, err := c.readLinkAddrs(texts)
	if err != nil {
		return c, err
	}

	var edits []corosync.Edit
	for _, n := range c.Conf.Nodes {
		edits = append(edits, corosync.Edit{Key: nodeKey(n, addrKey(number)), Value: addrs[n.Name].String()})
	}

	// Proxmox VE's tools refuse to change a cluster in which only some links have a section.
	for _, l := range append(slices.Clone(c.Conf.Links), corosync.Link{Number: number}) {
		edits = append(edits, corosync.Edit{Key: linkKey(l.Number) + ".linknumber", Value: strconv.Itoa(l.Number)})
	}
	if slices.ContainsFunc(c.Conf.Links, func(l corosync.Link) bool { return l.Priority == 0 }) { // The default is 1.
		edits = append(edits, corosync.Edit{Key: linkKey(number) + ".knet_link_priority", Value: "0"})
	}

	return c.edited(edits)
}

func nodeKey(n corosync.Node, name string) string {
	return fmt.Sprintf("nodelist.node.%d.%s", n.Position, name)
}
func addrKey(link int) string { return fmt.Sprintf("ring%d_addr", link) }
func linkKey(link int) string { return fmt.Sprintf("totem.interface.%d", link) }

// readLinkAddrs reads the values of Changes.AddLink, and returns the address of each node by its name.
func (c *Cluster) readLinkAddrs(texts []string) (map[string]netip.Addr, error) {
	hint := "give each node its IP address on the new link: " + c.addLinkCommand()
	addrs, owners := map[string]netip.Addr{}, map[netip.Addr]string{}

	var first netip.Addr
	for _, text := range SplitList(strings.Join(texts, ",")) {
		name, value, _ := strings.Cut(text, "=")
		addr, err := netip.ParseAddr(value)
		addr = addr.Unmap()
		n := c.node(name)

		switch {
		case err != nil:
			return nil, refuse(hint, "--add-link %s: %q is not an IP address", text, value)
		case n == nil:
			return nil, refuse("the nodes are "+c.nodeNames(), "--add-link: no node is named %q", name)
		case !addr.IsGlobalUnicast() || addr.Zone() != "":
			return nil, refuse(hint, "--add-link %s: a loopback, link-local, multicast or broadcast address cannot be that of a link", text)
		case addrs[n.Name].IsValid():
			return nil, refuse("add one link at a time", "--add-link: %s has two addresses", n.Name)
		case owners[addr] != "":
			return nil, refuse(hint, "--add-link: %s and %s have the same address, %s", owners[addr], n.Name, addr)
		case first.IsValid() && first.Is4() != addr.Is4():
			return nil, refuse(hint, "--add-link: a link cannot mix IPv4 and IPv6, as %s and %s do", first, addr)
		}
		if owner, link := c.ownerOf(addr); owner != "" {
			return nil, refuse("a new link needs addresses of its own", "--add-link: %s is already the address of %s on link %d", addr, owner, link)
		}

		addrs[n.Name], owners[addr], first = addr, n.Name, addr
	}

	var missing []string
	for _, n := range c.Nodes {
		if !addrs[n.Name].IsValid() {
			missing = append(missing, n.Name)
		}
	}
	if len(missing) > 0 {
		return nil, refuse(hint, "--add-link: every node needs an address, but there is none for %s", format.Few(missing))
	}

	return addrs, nil
}

// ownerOf returns the node that has an address in corosync.conf, and the link. The name is "" if there is none.
func (c *Cluster) ownerOf(addr netip.Addr) (name string, link int) {
	for _, n := range c.Conf.Nodes {
		for _, l := range c.Links {
			if old, err := netip.ParseAddr(n.Addrs[l.Number]); err == nil && old.Unmap() == addr {
				return n.Name, l.Number
			}
		}
	}

	return "", 0
}

// checkLinksExist returns an error if some edits set a key of a link that the cluster lacks, without giving it addresses.
func (c *Cluster) checkLinksExist(edits []corosync.Edit) error {
	for link := range totem.MaxLinks {
		key := slices.IndexFunc(edits, func(e corosync.Edit) bool { return e.Value != "" && strings.HasPrefix(e.Key, linkKey(link)+".") })
		created := slices.ContainsFunc(edits, func(e corosync.Edit) bool { return e.Value != "" && strings.HasSuffix(e.Key, "."+addrKey(link)) })

		if key >= 0 && !created && c.LinkIndex(link) < 0 {
			return refuse("a new link needs an address on every node: "+c.addLinkCommand(), "%s: the cluster has no link %d", edits[key].Key, link)
		}
	}

	return nil
}
