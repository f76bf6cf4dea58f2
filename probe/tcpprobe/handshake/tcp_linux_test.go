package handshake_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe/handshake"
)

// listen returns a server on loopback that accepts nothing by itself.
func listen(t *testing.T, address string) (*net.TCPListener, netip.AddrPort) {
	t.Helper()
	var config net.ListenConfig
	config.SetMultipathTCP(false) // Such a socket takes no filter.

	listener, err := config.Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	addr := netip.MustParseAddrPort(listener.Addr().String())
	if _, _, err := handshake.TCP(t.Context(), addr); errors.Is(err, errors.ErrUnsupported) && os.Geteuid() != 0 {
		t.Skip(err)
	}
	return listener.(*net.TCPListener), addr
}

// control calls a function with the socket of a listener.
func control(t *testing.T, l *net.TCPListener, f func(fd int) error) {
	t.Helper()
	raw, err := l.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}

	var failed error
	if err := errors.Join(raw.Control(func(fd uintptr) { failed = f(int(fd)) }), failed); err != nil {
		t.Fatal(err)
	}
}

// deafen makes a listener ignore all packets, until the returned function is called.
func deafen(t *testing.T, l *net.TCPListener) (hear func()) {
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	control(t, l, func(fd int) error {
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
	})

	return func() {
		control(t, l, func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0) })
	}
}

func TestServerGetsNoConnection(t *testing.T) {
	tier.RealTime(t)
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			listener, addr := listen(t, address)

			measured := 0
			for range 50 {
				rtt, repeated, err := handshake.TCP(t.Context(), addr)
				if err != nil || rtt < 0 || repeated != 0 {
					t.Fatalf("round trip %v, %d repeated, error %v", rtt, repeated, err)
				}
				if rtt > 0 {
					measured++
				}
			}
			if measured == 0 {
				t.Error("no knock has a round trip")
			}

			if err := listener.SetDeadline(time.Now().Add(250 * time.Millisecond)); err != nil {
				t.Fatal(err)
			}
			if _, err := listener.Accept(); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the server got a connection, or failed: %v", err)
			}

			listener.Close()
			if _, _, err := handshake.TCP(t.Context(), addr); !errors.Is(err, syscall.ECONNREFUSED) {
				t.Errorf("a closed port gives %v", err)
			}
		})
	}
}

// TestLostSYN checks that a probe counts its repetition, and that one without an answer ends with its context.
func TestLostSYN(t *testing.T) {
	tier.RealTime(t)
	listener, addr := listen(t, "127.0.0.1:0")
	hear := deafen(t, listener)

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, _, err := handshake.TCP(ctx, addr); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a silent server gives %v", err)
	}

	time.AfterFunc(500*time.Millisecond, hear)
	if _, repeated, err := handshake.TCP(t.Context(), addr); repeated == 0 || err != nil {
		t.Errorf("after a lost SYN: %d repeated, error %v", repeated, err)
	}
}
