package corosync

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// validator collects the errors that Corosync reports after parsing a file: corosync_log_config_read, totem_config_read,
// totem_config_validate and totem_volatile_config_validate.
type validator struct {
	*Config
	problems []Problem
}

// add records a problem with a key of cmap, at the line that set it. The caller may set more fields of the result.
func (v *validator) add(key, reason, hint string) *Problem {
	return v.addAt(v.Lines[key], key, reason, hint)
}

func (v *validator) addAt(line int, key, reason, hint string) *Problem {
	v.problems = append(v.problems, Problem{File: v.File, Line: line, Key: key, Reason: reason, Hint: hint})
	return &v.problems[len(v.problems)-1]
}

// check returns all errors that prevent Corosync from starting, in the order of the file.
func check(c *Config) []Problem {
	v := &validator{Config: c}
	if len(c.Nodes) > maxNodes {
		v.add("nodelist", fmt.Sprintf("%d nodes: Corosync supports at most %d", len(c.Nodes), maxNodes), "")
		return v.problems
	}
	v.logging()
	if !slices.Contains([]string{"knet", "udpu", "udp"}, v.Transport) {
		p := v.add("totem.transport", excerpt(v.Transport)+" is not a transport", "use knet, which is the default")
		p.Cure = "totem.transport=knet"
		if v.Transport == "iba" {
			v.since3(p, "use knet")
		}
		fixed := *c // other errors would only follow from this one
		fixed.Transport = "knet"
		v.Config = &fixed
	}
	v.crypto()
	if !slices.Contains([]string{"passive", "active", "rr"}, v.LinkMode) {
		v.add("totem.link_mode", excerpt(v.LinkMode)+" is not a link mode", "use passive, active or rr")
	}
	v.interfaces()
	v.nodes()
	v.nodeIDs()
	v.links()
	v.families()
	v.limits()
	if version, ok := v.Values.u32("totem.version"); !ok || version != 2 {
		v.add("totem.version", "Corosync supports only version 2", "write `version: 2` into totem{}").Cure = "totem.version=2"
	}
	sortProblems(v.problems)
	return v.problems
}

func sortProblems(problems []Problem) {
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
}

// logging is corosync_main_config_read_logging of exec/logconfig.c, which rejects unknown values.
func (v *validator) logging() {
	for key := range v.Values {
		section, name := splitPath(key)
		if outer, subsys := splitPath(section); outer == "logging.logger_subsys" && subsys != "" {
			if _, ok := v.Values.str(section + ".subsys"); !ok {
				continue
			}
			section = outer
		} else if section != "logging" {
			continue
		}
		value, ok := v.Values.str(key)
		path, reason, compared := section+"."+name, " is not a valid value", value
		if schemaOf(path) == logLevels { // logsys_priority_id_get of exec/logsys.c ignores case
			reason, compared = " is not a log level", strings.ToLower(value)
		}
		if words := allowedValues(path); ok && words != nil && !slices.Contains(words, compared) {
			v.add(key, excerpt(value)+reason, "use one of "+strings.Join(words, ", "))
		}
	}
}

func (v *validator) crypto() {
	cipher, hash := cryptoOf(v.Values)
	if cipher != "none" && hash == "none" {
		v.add("totem.crypto_cipher", "a cipher needs a crypto_hash other than none", "add `crypto_hash: sha256`").Cure = "totem.crypto_hash=sha256"
	}
	if v.Crypto && v.Transport != "knet" {
		key := "totem.crypto_cipher"
		if _, written := v.Values[key]; !written {
			key = "totem.secauth"
		}
		p := v.add(key, "only knet supports encryption", "use `transport: knet`, or `secauth: off` without a cipher and a hash")
		p.Cure = "totem.transport=knet" // Removing the key would remove the encryption.
		v.since3(p, "use `transport: knet`")
	}
}

// interfaces is get_interface_params with the checks of totem_config_validate.
func (v *validator) interfaces() {
	for _, l := range v.Links {
		prefix := fmt.Sprintf("totem.interface.%d.", l.Number)
		if l.Number > maxLink {
			if key := v.anyKey(prefix); key != "" {
				v.add(key, fmt.Sprintf("link number %d is above %d", l.Number, maxLink), fmt.Sprintf("links have the numbers 0 to %d", maxLink))
			}
			continue
		}
		if t := l.Transport; t != "udp" && t != "sctp" {
			v.add(prefix+"knet_transport", excerpt(t)+" is not a transport of knet", "use udp or sctp")
		}
		if ttl, ok := v.Values.unsigned(prefix+"ttl", typeU8); ok && ttl != 1 && v.Transport != "udp" {
			v.add(prefix+"ttl", "only the udp transport can have a ttl other than 1", "remove the line").removable()
		}
		if v.Transport != "knet" && l.Priority != 1 {
			v.add(prefix+"knet_link_priority", "only knet has link priorities", "remove the line or use `transport: knet`").removable()
		}
		if addr, ok := v.Values.str(prefix + "mcastaddr"); ok { // Corosync resolves it even if it does not use it
			v.address(prefix+"mcastaddr", addr)
		}
		if addr, ok := v.Values.str(prefix + "bindnetaddr"); ok && !v.bindnetReplaced(l.Number) {
			v.address(prefix+"bindnetaddr", addr)
		}
	}
	v.multicast()
}

// anyKey returns the first key with a prefix that the file sets.
func (v *validator) anyKey(prefix string) string {
	found := ""
	for key := range v.Values {
		if strings.HasPrefix(key, prefix) && (found == "" || key < found) {
			found = key
		}
	}
	return found
}

// bindnetReplaced reports whether the local node's ringN_addr overwrites the bindnetaddr of link n. It does, unless
// link 0 has a bindnetaddr but no ring0_addr (config_convert_nodelist_to_interface).
func (v *validator) bindnetReplaced(n int) bool {
	if _, bind := v.Values.str("totem.interface.0.bindnetaddr"); bind {
		if _, ring := v.Values.str("nodelist.node.0.ring0_addr"); !ring {
			return false
		}
	}
	return slices.ContainsFunc(v.Nodes, func(node Node) bool { _, ok := node.Addrs[n]; return ok })
}

// multicast checks what only the udp transport requires.
func (v *validator) multicast() {
	if v.Transport != "udp" || len(v.Links) == 0 || v.Links[0].Number > maxLink {
		return
	}
	prefix := fmt.Sprintf("totem.interface.%d.", v.Links[0].Number)
	if s, _ := v.Values.str(prefix + "broadcast"); s == "yes" {
		return
	}
	group, written := v.Values.str(prefix + "mcastaddr")
	if !written {
		if _, named := v.Values.str("totem.cluster_name"); !named {
			v.add(prefix+"mcastaddr", "no multicast address", "write mcastaddr or a cluster_name, or use `transport: knet`")
		}
		return
	}
	if a, ok := literalOf(group, v.IPVersion); ok && !a.IsMulticast() {
		v.add(prefix+"mcastaddr", group+" is not a multicast address", "use an address of 239.192.0.0/16, or `transport: knet`")
	}
}

// address reports addresses that are not valid for ip_version (totemip_parse). Resolve checks host names.
func (v *validator) address(key, addr string) {
	a, ok := literalOf(addr, v.IPVersion)
	switch {
	case !ok:
		if reason, hint := badName(addr); reason != "" {
			v.add(key, reason, hint)
		}
	case v.IPVersion == "ipv4" && !a.Is4():
		v.add(key, addr+" is an IPv6 address under ip_version ipv4", "use an IPv4 address or `ip_version: ipv4-6`")
	case v.IPVersion == "ipv6" && a.Is4():
		v.add(key, addr+" is an IPv4 address under ip_version ipv6", "use an IPv6 address or `ip_version: ipv6-4`")
	}
}

// nodes is put_nodelist_members_to_config.
func (v *validator) nodes() {
	if nodelistIgnored(v.Values) {
		return
	}
	for _, n := range v.Nodes {
		if len(n.Addrs) == 0 {
			continue
		}
		id := n.key("nodeid")
		if _, ok := v.Lines[id]; !ok { // report the node itself
			id = v.anyKey(n.key(""))
		}
		switch {
		case v.Transport == "knet" && n.ID == 0:
			const hint = "add `nodeid: N` with a unique number"
			v.since3(v.add(id, "knet needs a nodeid for every node", hint), hint)
		case v.Transport == "knet" && n.ID > MaxKnetNodeID:
			v.add(id, fmt.Sprintf("knet needs a nodeid below %d", MaxKnetNodeID+1), "")
		case n.ID == 0:
			if a, ok := literalOf(n.Addrs[0], v.IPVersion); ok && a.Is6() {
				v.add(id, "IPv6 needs a nodeid", "add `nodeid: N` with a unique number")
			}
		}
		for link, addr := range n.Addrs {
			if link > maxLink {
				v.add(n.addrKey(link), fmt.Sprintf("link number %d is above %d", link, maxLink), fmt.Sprintf("links have the numbers 0 to %d", maxLink))
				continue
			}
			v.address(n.addrKey(link), addr)
		}
	}
}

// nodeIDs is check_for_duplicate_nodeids. It compares a position with those before it in cmap until one is not smaller.
// Keys are sorted as text (0, 1, 10, 2), so lists of more than ten nodes are only partly checked. The remaining
// duplicates are warnings.
func (v *validator) nodeIDs() {
	for i, n := range v.Nodes {
		for _, other := range v.Nodes[:i] {
			if n.ID == 0 || n.ID != other.ID {
				continue
			}
			if _, explicit := v.Values.u32(other.key("nodeid")); !explicit {
				continue
			}
			skipped := slices.ContainsFunc(v.Nodes, func(x Node) bool {
				return x.Position >= n.Position && strconv.Itoa(x.Position)+"." < strconv.Itoa(other.Position)+"."
			})
			if !skipped {
				v.add(n.key("nodeid"), fmt.Sprintf("nodeid %d appears twice", n.ID), "give every node a unique number")
				break
			}
		}
	}
}

// links checks that the links of all nodes match (totem_config_validate, totem_volatile_config_validate). Corosync only
// compares their number; other differences are warnings.
func (v *validator) links() {
	const hint = "add a nodelist{} with a node{} for each node: name, nodeid and ring0_addr"
	switch {
	case len(v.Nodes) == 0:
		v.since3(v.add("nodelist", "there are no nodes", hint), hint)
		return
	case len(v.Links) == 0:
		v.add("nodelist", "no node has an address", hint)
		return
	case len(v.Links) == 1:
		return
	}
	if v.Transport != "knet" {
		const hint = "use `transport: knet`"
		p := v.add("totem.transport", fmt.Sprintf("%d links: the transport %s supports only one", len(v.Links), v.Transport), hint)
		p.Cure = "totem.transport=knet"
		if _, rings := v.Values["totem.rrp_mode"]; rings {
			v.since3(p, hint)
		}
	}
	members := membersOf(v.Config)
	want := members[v.Links[0].Number]
	for position := range want {
		if _, ok := v.Values.str(fmt.Sprintf("nodelist.node.%d.name", position)); !ok {
			const hint = "add `name: ` with the node's host name"
			v.since3(v.add(v.anyKey(fmt.Sprintf("nodelist.node.%d.", position)), "with several links every node needs a name", hint), hint)
		}
	}
	for _, l := range v.Links {
		if l.Number <= maxLink && members[l.Number] != want {
			v.linkCount(l.Number, members[l.Number], v.Links[0].Number, want)
		}
	}
}

// linkCount reports the node or the interface{} that differs from the others.
func (v *validator) linkCount(link, have, first, want int) {
	reason := fmt.Sprintf("link %d has %d nodes, link %d has %d: every node must have the same links", link, have, first, want)
	if have == 0 {
		v.add(v.anyKey(fmt.Sprintf("totem.interface.%d.", link)), fmt.Sprintf("interface{} for link %d, where no node has a ring%d_addr", link, link),
			"remove the section or add the addresses")
		return
	}
	for _, n := range v.Nodes {
		_, a := n.Addrs[link]
		_, b := n.Addrs[first]
		if a != b {
			missing, at := link, n.addrKey(first)
			if a {
				missing, at = first, n.addrKey(link)
			}
			v.add(at, reason, fmt.Sprintf("node %s has no ring%d_addr", nodeName(n), missing))
			return
		}
	}
	v.add("nodelist", reason, "")
}

// families reports literal addresses of different families on the same link. Resolve compares host names.
func (v *validator) families() {
	for _, l := range v.Links {
		var first netip.Addr
		for _, n := range v.Nodes {
			a, ok := literalOf(n.Addrs[l.Number], v.IPVersion)
			switch {
			case !ok:
			case !first.IsValid():
				first = a
			case first.Is4() != a.Is4():
				v.add(n.addrKey(l.Number), fmt.Sprintf("%s and %s on link %d are of different IP families", a, first, l.Number), "use one family on a link")
				return
			}
		}
	}
}

// limits is totem_volatile_config_validate. An invalid value that the file does not set is reported at the key from which it
// is derived.
func (v *validator) limits() {
	seen := map[string]bool{}
	for _, limit := range v.Totem.Check() {
		key, reason, hint := "totem."+limit.Key, limit.Reason, "remove the line to use the default, or change the value"
		if _, written := v.Values[key]; !written {
			reason, hint = limit.Error(), ""
			sources := []string{"totem.token", "totem.token_retransmits_before_loss_const", "totem.token_retransmit", "totem.join"}
			if i := slices.IndexFunc(sources, func(source string) bool { _, written := v.Values[source]; return written }); i >= 0 {
				key, hint = sources[i], "remove the line to use the default, or use a larger value"
			}
		}
		if !seen[key] {
			v.add(key, reason, hint).removable()
		}
		seen[key] = true
	}
}
