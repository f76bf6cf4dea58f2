//go:build !linux

package host

import "net/netip"

// SocketTOS is only implemented on Linux.
func SocketTOS(netip.AddrPort) (tos uint8, found bool) { return 0, false }
