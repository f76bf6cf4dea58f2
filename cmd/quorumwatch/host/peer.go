package host

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// ErrNoPeer means that no process on this host is known to have the other end of a connection: the connection leads to
// another host, or the system cannot tell.
var ErrNoPeer = errors.New("the other end of the connection is unknown")

// errNotAccepted means that the server has not accepted a connection yet.
var errNotAccepted = errors.New("the connection is not accepted yet")

// PeerUser returns the user whose process has the other end of a TCP connection within this host. It waits until that
// process has accepted the connection, because the kernel names root until then.
func PeerUser(ctx context.Context, conn net.Conn) (uid int, err error) {
	local, isTCP := conn.LocalAddr().(*net.TCPAddr)
	remote, _ := conn.RemoteAddr().(*net.TCPAddr)
	if !isTCP || !remote.IP.IsLoopback() && !remote.IP.Equal(local.IP) {
		return 0, ErrNoPeer
	}

	// A kernel that does not find this end cannot find any.
	if _, err := socketUser(local, remote); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrNoPeer, err)
	}

	const longestPause = 10 * time.Millisecond
	for pause := 100 * time.Microsecond; ; pause = min(2*pause, longestPause) {
		if uid, err := socketUser(remote, local); !errors.Is(err, errNotAccepted) {
			return uid, err
		}

		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(pause):
		}
	}
}

// Owner returns the user that owns a file or a directory.
func Owner(name string) (uid int, err error) {
	info, err := os.Stat(name)
	if err != nil {
		return 0, err
	}

	return int(fileOwner(info)), nil
}
