package host_test

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// TestPeerUser checks that a user is named only while a process has the other end. Before and after that, some kernels
// name root.
func TestPeerUser(t *testing.T) {
	for listen, dial := range map[string]string{"127.0.0.1:0": "127.0.0.1", "[::1]:0": "::1", ":0": "127.0.0.1"} {
		t.Run(listen, func(t *testing.T) {
			l, err := net.Listen("tcp", listen)
			if err != nil {
				t.Skip(err)
			}
			defer l.Close()

			conn, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.ParseIP(dial), Port: l.Addr().(*net.TCPAddr).Port})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()

			ask := func() (int, error) {
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
				defer cancel()
				return host.PeerUser(ctx, conn)
			}

			switch uid, err := ask(); {
			case errors.Is(err, host.ErrNoPeer):
				t.Skip(err)
			case !errors.Is(err, context.DeadlineExceeded):
				t.Errorf("before the server accepts: user %d, %v", uid, err)
			}

			accepted, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			if uid, err := ask(); err != nil || uid != os.Geteuid() {
				t.Errorf("while the server has it: user %d, %v", uid, err)
			}

			accepted.Close()
			if uid, err := ask(); err == nil || errors.Is(err, host.ErrNoPeer) {
				t.Errorf("after the server has closed it: user %d, %v", uid, err)
			}
		})
	}
}
