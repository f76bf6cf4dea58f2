package host

import (
	"net/netip"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// Marks returns the traffic class of a node's running Corosync, as a Config with nothing but that. The file does not
// tell: many builds ignore ip_dscp, and no reload applies it. Marks returns nil, which has the default class, if the
// kernel shows no socket of Corosync, or if both the socket and the file have the default. socketTOS is SocketTOS.
func Marks(c *corosync.Config, ring []corosync.Address, node uint32, socketTOS func(netip.AddrPort) (uint8, bool)) *corosync.Config {
	for _, a := range ring {
		if a.Node != node {
			continue
		}

		link, _ := c.Link(a.Link)
		tos, found := socketTOS(netip.AddrPortFrom(a.Addr, link.Port))
		running := &corosync.Config{DSCP: new(int(tos >> 2))}

		if found && (running.TOS() != corosync.DefaultTOS || c.TOS() != corosync.DefaultTOS) {
			return running
		}
	}

	return nil
}
