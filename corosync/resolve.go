package corosync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Resolver looks up host names. *net.Resolver implements it. network is "ip", "ip4" or "ip6".
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// parallelLookups is the maximum number of concurrent lookups.
const parallelLookups = 16

// Resolve returns the address of every ringN_addr as Corosync chooses it according to ip_version (exec/totemip.c
// totemip_parse). Literal addresses need no lookup; of a name's addresses the first one of the preferred family is
// used. Addresses are ordered by node id and link. Those that do not resolve are missing and reported as problems, as
// are links with both families and addresses shared by two nodes. ctx limits the lookups.
//
// Corosync resolves names only when it starts or reloads, so the daemon may be using different addresses.
func Resolve(ctx context.Context, r Resolver, c *Config) ([]Address, []Problem) {
	hosts := map[string]bool{}
	resolved := map[string]netip.Addr{}
	for _, n := range c.Nodes {
		for _, addr := range n.Addrs {
			if a, ok := literalOf(addr, c.IPVersion); ok {
				resolved[addr] = a
			} else {
				hosts[addr] = true
			}
		}
	}
	failed := lookupAll(ctx, r, c.IPVersion, hosts, resolved)
	var addresses []Address
	v := &validator{Config: c}
	for _, n := range c.Nodes {
		for link, addr := range n.Addrs {
			if a, ok := resolved[addr]; ok {
				addresses = append(addresses, Address{Node: n.ID, Link: link, Addr: a})
				continue
			}
			v.add(n.addrKey(link), fmt.Sprintf("%s does not resolve: %s: Corosync does not start with it", addr, failed[addr]),
				"write the IP address, or add the name to /etc/hosts on every node")
		}
	}
	slices.SortFunc(addresses, func(a, b Address) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Link, b.Link)) })
	v.afterResolution(hosts, resolved)
	sortProblems(v.problems)
	return addresses, v.problems
}

// afterResolution compares resolved addresses: one family on a link, no address twice. Problems between literal
// addresses are reported earlier and not repeated here.
func (v *validator) afterResolution(hosts map[string]bool, resolved map[string]netip.Addr) {
	type holder struct{ who, addr string }
	first := map[netip.Addr]holder{}
	family := map[int]netip.Addr{}
	for _, n := range v.Nodes {
		for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
			a, ok := resolved[n.Addrs[link]]
			if !ok {
				continue
			}
			key := n.addrKey(link)
			if other, seen := family[link]; seen && other.Is4() != a.Is4() {
				v.add(key, fmt.Sprintf("%s and %s on link %d are of different IP families: Corosync does not start", a, other, link),
					"use one family on a link, or set ip_version")
			} else if !seen {
				family[link] = a
			}
			if other, taken := first[a]; taken {
				if hosts[n.Addrs[link]] || hosts[other.addr] {
					v.add(key, fmt.Sprintf("%s is %s, which is also the address of %s", n.Addrs[link], a, other.who),
						"give every node a separate address on every link")
				}
				continue
			}
			first[a] = holder{fmt.Sprintf("node %s, link %d", nodeName(n), link), n.Addrs[link]}
		}
	}
}

// lookupAll adds the addresses of hosts to resolved, and returns the reason for each name that failed.
func lookupAll(ctx context.Context, r Resolver, ipVersion string, hosts map[string]bool, resolved map[string]netip.Addr) map[string]string {
	failed := map[string]string{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, parallelLookups)
	for host := range hosts {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			a, reason := lookup(ctx, r, ipVersion, host)
			mu.Lock()
			defer mu.Unlock()
			if reason != "" {
				failed[host] = reason
				return
			}
			resolved[host] = a
		})
	}
	wg.Wait()
	return failed
}

func lookup(ctx context.Context, r Resolver, ipVersion, host string) (addr netip.Addr, reason string) {
	if reason, _ := badName(host); reason != "" {
		return netip.Addr{}, reason
	}
	network := map[string]string{"ipv4": "ip4", "ipv6": "ip6"}[ipVersion]
	found, err := r.LookupNetIP(ctx, cmp.Or(network, "ip"), host)
	if err != nil {
		if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
			return netip.Addr{}, "no such host"
		}
		return netip.Addr{}, err.Error()
	}
	for i, a := range found {
		found[i] = a.Unmap().WithZone("")
	}
	if len(found) == 0 {
		return netip.Addr{}, "no address of ip_version " + ipVersion
	}
	preferred := slices.IndexFunc(found, func(a netip.Addr) bool { return a.Is4() == strings.HasPrefix(ipVersion, "ipv4") })
	return found[max(preferred, 0)], ""
}

// literalOf returns the address in a ringN_addr, if it is not a host name.
func literalOf(addr, ipVersion string) (netip.Addr, bool) {
	a, ok := parseLiteral(addr)
	if ok && ipVersion == "ipv4" {
		a = a.Unmap()
	}
	return a, ok
}

// parseLiteral parses an address as getaddrinfo does without a lookup: IPv6 with or without a zone (Corosync drops the
// zone), and all forms of IPv4 that inet_aton accepts.
func parseLiteral(s string) (netip.Addr, bool) {
	if strings.Contains(s, ":") {
		a, err := netip.ParseAddr(s)
		return a.WithZone(""), err == nil
	}
	return parseInetAton(s)
}

// parseInetAton reads one to four numbers in decimal, octal or hexadecimal; the last one fills the rest of the address.
func parseInetAton(s string) (netip.Addr, bool) {
	parts := strings.Split(s, ".")
	if len(parts) > 4 {
		return netip.Addr{}, false
	}
	var v uint64
	for i, part := range parts {
		bits := 8
		if i == len(parts)-1 {
			bits = 8 * (4 - i)
		}
		n, ok := parseCNumber(part)
		if !ok || n >= 1<<bits {
			return netip.Addr{}, false
		}
		v = v<<bits | n
	}
	return netip.AddrFrom4([4]byte{byte(v >> 24), byte(v >> 16), byte(v >> 8), byte(v)}), true
}

// parseCNumber is strtoul with base 0, without signs and blanks.
func parseCNumber(s string) (uint64, bool) {
	base := 10
	switch {
	case strings.HasPrefix(s, "0x"), strings.HasPrefix(s, "0X"):
		s, base = s[2:], 16
	case len(s) > 1 && s[0] == '0':
		base = 8
	}
	n, err := strconv.ParseUint(s, base, 32)
	return n, err == nil
}

// BadHost returns why a text is neither an IP address nor a host name, and a hint. Both are "" if it is one.
func BadHost(s string) (reason, hint string) {
	if _, err := netip.ParseAddr(s); err == nil {
		return "", ""
	}
	if reason, _ = badName(s); reason == "" {
		return "", ""
	}
	return fmt.Sprintf("%q is not a host", s), "use one name or address for each host, without port, brackets or prefix length: pve2.example.org, 198.51.100.7, fd00::3"
}

// badName returns why a ringN_addr is neither an address nor a host name.
func badName(s string) (reason, hint string) {
	switch {
	case s == "":
		return "empty address", "write an IP address or a host name"
	case strings.Contains(s, "#"):
		return excerpt(s) + " is neither an address nor a host name", "a comment needs a line of its own"
	case strings.Contains(s, "/"):
		return excerpt(s) + " is neither an address nor a host name", "write the node's own address, without a prefix length"
	}
	for _, c := range s {
		if c <= ' ' || c < 0x80 && strings.ContainsRune(`!"$%&'()*+,:;<=>?@[\]^{|}~`, c) || c == 0x7f {
			return excerpt(s) + " is neither an address nor a host name", "write an IP address or a host name, without a port"
		}
	}
	last := s[strings.LastIndexByte(s, '.')+1:]
	if last != "" && strings.Trim(last, "0123456789") == "" {
		return excerpt(s) + " is not a valid IPv4 address", "each of the four numbers must be 0 to 255"
	}
	return "", ""
}
