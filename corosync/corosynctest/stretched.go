package corosynctest

import (
	"fmt"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// StretchedConf returns the corosync.conf of a stretched cluster as pvecm of Proxmox VE 9.1 writes it: nodes a1, a2
// (site a, ids 1 and 2), b1, b2 (site b, 3 and 4) and w1 (a witness site, 5), on 1 to 8 links. Link L of node N has the
// address 10.(50+L).SITE.N, with site a as 1. The effective token is 3375 ms.
func StretchedConf(links int) string {
	var b strings.Builder
	b.WriteString("totem {\n  version: 2\n  cluster_name: stretched\n  config_version: 7\n")
	b.WriteString("  ip_version: ipv4-6\n  link_mode: passive\n  secauth: on\n  token_coefficient: 125\n")
	for l := range links {
		fmt.Fprintf(&b, "  interface {\n    linknumber: %d\n  }\n", l)
	}
	b.WriteString("}\n\nnodelist {\n")
	for i, name := range []string{"a1", "a2", "b1", "b2", "w1"} {
		fmt.Fprintf(&b, "  node {\n    name: %s\n    nodeid: %d\n    quorum_votes: 1\n", name, i+1)
		for l := range links {
			fmt.Fprintf(&b, "    ring%d_addr: 10.%d.%d.%d\n", l, 50+l, 1+i/2, 1+i)
		}
		b.WriteString("  }\n")
	}
	b.WriteString("}\n\nquorum {\n  provider: corosync_votequorum\n}\n\nlogging {\n  debug: off\n  to_syslog: yes\n}\n")
	return b.String()
}

// Stretched returns the parsed StretchedConf.
func Stretched(links int) *corosync.Config {
	c, err := corosync.Parse("corosync.conf", strings.NewReader(StretchedConf(links)))
	if err != nil {
		panic(fmt.Sprintf("corosynctest: %v", err))
	}
	return c
}
