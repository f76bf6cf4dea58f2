package message

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
)

// addressLike matches IP addresses, but also times and numbers.
var addressLike = regexp.MustCompile(`[0-9A-Fa-f]*[.:][0-9A-Fa-f.:]*[0-9A-Fa-f]`)

// WithoutAddresses replaces every IP address in a text.
func WithoutAddresses(text string) string { return Brief(text, nil) }

// Brief replaces every IP address in a text. If a host of the Report has no other name than its address, the end of the
// address remains, so that the reader knows which host it is. The Report may be nil. An address in one of the public texts also
// remains, because the user has written these for the receiver.
func Brief(text string, r *checker.Report, public ...string) string {
	kept := addressLike.FindAllString(strings.Join(public, " "), -1)

	var hosts []netip.Addr
	if r != nil {
		for _, n := range r.Cluster.Nodes {
			if a, err := netip.ParseAddr(n.Name); err == nil {
				hosts = append(hosts, a)
			}
		}
		if r.Device != nil {
			text = nameDevice(text, r.Device.Host)
		}
	}

	return addressLike.ReplaceAllStringFunc(text, func(s string) string {
		if slices.Contains(kept, s) {
			return s
		}

		a, err := netip.ParseAddr(s)
		if err == nil && slices.Contains(hosts, a) {
			return masked(a, hosts)
		}
		if _, portErr := netip.ParseAddrPort(s); err != nil && portErr != nil {
			return s
		}
		return "(address)"
	})
}

// deviceLike matches where a text may name the QDevice by its address.
var deviceLike = regexp.MustCompile(`(QDevice| on) (` + addressLike.String() + `)`)

// nameDevice puts "the QDevice" in the place of its address, so that an instruction still says where to act.
func nameDevice(text, host string) string {
	return deviceLike.ReplaceAllStringFunc(text, func(s string) string {
		switch s {
		case "QDevice " + host:
			return "QDevice"
		case " on " + host:
			return " on the QDevice"
		}
		return s
	})
}

// masked returns the last two parts of an address, or more if another host ends in the same, but never all.
func masked(a netip.Addr, hosts []netip.Addr) string {
	shown := 2
	ambiguous := func(other netip.Addr) bool { return other != a && ending(other, shown) == ending(a, shown) }
	for shown < len(parts(a))-1 && slices.ContainsFunc(hosts, ambiguous) {
		shown++
	}
	return ending(a, shown)
}

// ending returns the last n parts of an address, after an x for each other one, or two for all of those of IPv6.
func ending(a netip.Addr, n int) string {
	all := parts(a)
	n = min(n, len(all))
	if a.Is4() {
		return strings.Repeat("x.", len(all)-n) + strings.Join(all[len(all)-n:], ".")
	}
	return "x:x:" + strings.Join(all[len(all)-n:], ":")
}

func parts(a netip.Addr) []string {
	if a.Is4() {
		return strings.Split(a.String(), ".")
	}

	var out []string
	for pair := range slices.Chunk(a.AsSlice(), 2) {
		out = append(out, fmt.Sprintf("%x", int(pair[0])<<8|int(pair[1])))
	}
	return out
}
