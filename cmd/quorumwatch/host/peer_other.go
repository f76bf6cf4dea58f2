//go:build !linux

package host

import (
	"errors"
	"net"
)

// socketUser fails: agents run only on Linux.
func socketUser(_, _ *net.TCPAddr) (int, error) { return 0, errors.ErrUnsupported }
