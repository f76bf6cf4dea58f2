package pasted

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Mismatch returns why the status cannot be of the cluster with this configuration, or "" if it can.
func (s *Status) Mismatch(conf *corosync.Config) string {
	if s.quorum != nil {
		if reason := s.quorum.mismatch(conf); reason != "" {
			return reason
		}
	}

	for _, id := range s.apart {
		if nodeOf(conf, id) == nil {
			return unknownNode(id)
		}
	}

	for _, run := range s.links {
		if reason := run.mismatch(conf); reason != "" {
			return reason
		}
	}

	return ""
}

// Names reports whether the status has a name or an address of a configuration that it fits. Numbers alone fit many
// clusters.
func (s *Status) Names(conf *corosync.Config) bool {
	shown := slices.Clone(s.ha.nodes)
	if run := s.quorum; run != nil {
		if conf.ClusterName != "" && run.values["Name"] == conf.ClusterName {
			return true
		}
		for _, m := range run.members {
			name, _, _ := strings.Cut(m.Name, ",")
			shown = append(shown, name)
		}
	}
	for _, run := range s.links {
		for _, l := range run.links {
			shown = slices.AppendSeq(append(shown, l.address), maps.Values(l.addresses))
		}
	}

	return slices.ContainsFunc(conf.Nodes, func(n corosync.Node) bool {
		own := slices.AppendSeq([]string{n.Name}, maps.Values(n.Addrs))
		return slices.ContainsFunc(shown, func(name string) bool {
			host, _, _ := strings.Cut(name, ".")
			return name != "" && (slices.Contains(own, name) || host == n.Name)
		})
	})
}

func unknownNode(id uint32) string {
	return fmt.Sprintf("it has a node with the id %d, and the file has none", id)
}

// nodeOf returns the node with an id, or nil.
func nodeOf(conf *corosync.Config, id uint32) *corosync.Node {
	if i := slices.IndexFunc(conf.Nodes, func(n corosync.Node) bool { return n.ID == id }); i >= 0 {
		return &conf.Nodes[i]
	}
	return nil
}

func (run *quorumRun) mismatch(conf *corosync.Config) string {
	named := conf.File != whatif.Planned // A planned cluster has invented names.

	if name := run.values["Name"]; named && name != "" && conf.ClusterName != "" && name != conf.ClusterName {
		return fmt.Sprintf("it is of the cluster %q, and the file is of %q", name, conf.ClusterName)
	}
	if run.onlyVotes && run.Total > configuredVotes(conf) {
		return fmt.Sprintf("it counts %d votes, and the file has %d", run.Total, configuredVotes(conf))
	}
	if !run.onlyVotes && run.count > len(conf.Nodes) {
		return fmt.Sprintf("it counts %d nodes, and the file has %d", run.count, len(conf.Nodes))
	}
	if run.local != 0 && nodeOf(conf, run.local) == nil {
		return unknownNode(run.local)
	}
	if run.device.registered && conf.Quorum.Device == nil {
		return "it has a QDevice, and the file has none"
	}

	for _, m := range run.members {
		switch n := nodeOf(conf, m.ID); {
		case n == nil:
			return unknownNode(m.ID)
		case m.Votes != n.Votes && run.ofDevice == nil:
			return fmt.Sprintf("node %d has %d votes, and %d in the file", m.ID, m.Votes, n.Votes)
		case named && !mayBe(n, m.Name):
			return fmt.Sprintf("node %d is %s, and %s in the file", m.ID, m.Name, describe(n))
		}
	}

	return ""
}

func (run *linkRun) mismatch(conf *corosync.Config) string {
	listed := run.listed()
	for _, id := range listed {
		if nodeOf(conf, id) == nil {
			return unknownNode(id)
		}
	}

	count := run.positions()
	if count == 0 && run.byLink && len(run.links[run.numbers()[0]].connected) > 0 {
		count = len(listed)
	}
	if count > 0 && count != len(conf.Nodes) {
		return fmt.Sprintf("it lists %d nodes, and the file has %d; is it cut off?", count, len(conf.Nodes))
	}

	for _, l := range conf.Links {
		if len(run.links) > 0 && run.links[l.Number] == nil {
			return fmt.Sprintf("it lacks link %d; is it cut off?", l.Number)
		}
	}

	for _, number := range run.numbers() {
		if _, ok := conf.Link(number); !ok {
			return fmt.Sprintf("it has a link %d, and the file has none", number)
		}

		addresses := maps.Clone(run.links[number].addresses)
		addresses[run.local] = run.links[number].address
		for _, id := range slices.Sorted(maps.Keys(addresses)) {
			shown, shownErr := netip.ParseAddr(addresses[id])
			written, writtenErr := netip.ParseAddr(nodeOf(conf, id).Addrs[number])
			if shownErr == nil && writtenErr == nil && shown.WithZone("") != written.WithZone("") {
				return fmt.Sprintf("node %d has the address %s on link %d, and %s in the file", id, shown, number, written)
			}
		}
	}

	return ""
}

// mayBe reports whether the tools may show a node with a name or address. People mask addresses as in 10.x.x.1, and a host
// name in the file may resolve to any address.
func mayBe(n *corosync.Node, shown string) bool {
	shown, _, _ = strings.Cut(shown, ",") // corosync-quorumtool -a lists the addresses of all links.
	address, err := netip.ParseAddr(shown)
	if err != nil && !isHostName(shown) {
		return true
	}

	short := func(name string) string {
		name, _, _ = strings.Cut(strings.ToLower(name), ".")
		return name
	}

	for _, text := range n.Addrs {
		written, writtenErr := netip.ParseAddr(text)
		switch {
		case err == nil && (writtenErr != nil || written.WithZone("") == address.WithZone("")):
			return true
		case err != nil && short(text) == short(shown):
			return true
		}
	}

	// whatif calls a node without a name "node1". The tools then show what its address resolves to.
	unnamed := n.Name == fmt.Sprint("node", n.ID)
	return err != nil && (unnamed || strings.HasPrefix(short(shown), short(n.Name)))
}

// isHostName reports whether a text is a name, and not a masked address.
func isHostName(text string) bool {
	return hostName.MatchString(text) && strings.Trim(strings.ToLower(text), "x.0123456789") != "" || oneWord.MatchString(text)
}

var (
	hostName = lazyregexp.New(`^\pL[\pL\pN_.-]*$`)
	oneWord  = lazyregexp.New(`^\pL[\pL\pN_-]*$`)
)

// describe returns the name of a node with its first address.
func describe(n *corosync.Node) string {
	for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
		return n.Name + " (" + n.Addrs[link] + ")"
	}
	return n.Name
}
