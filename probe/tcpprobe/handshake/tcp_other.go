//go:build !linux

package handshake

import (
	"context"
	"errors"
	"net/netip"
	"time"
)

// TCP is the tcpprobe.Func of a real network. It needs Linux.
func TCP(context.Context, netip.AddrPort) (rtt time.Duration, repeated int, err error) {
	return 0, 0, errors.ErrUnsupported
}
