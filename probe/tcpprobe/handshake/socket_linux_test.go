package handshake

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"
)

// halfOpen counts the handshakes that the kernel has begun for a server on 127.0.0.1.
func halfOpen(t *testing.T, port uint16) (count int) {
	const stateSynReceived = "03"

	table, err := os.ReadFile("/proc/self/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); strings.HasSuffix(f[1], fmt.Sprintf(":%04X", port)) && f[3] == stateSynReceived {
			count++
		}
	}
	return count
}

// TestNoHalfStays checks that a probe leaves nothing in the server's kernel. Sequence numbers follow the clock, so the
// second SYN lies inside of the server's window after a short round trip, and outside after a long one.
func TestNoHalfStays(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	server := netip.MustParseAddrPort(listener.Addr().String())

	_, _, err = TCP(t.Context(), server)
	if errors.Is(err, errors.ErrUnsupported) && os.Geteuid() != 0 {
		t.Skip(err)
	}
	if n := halfOpen(t, server.Port()); n != 0 || err != nil {
		t.Fatalf("after a short round trip: %d half-open, error %v", n, err)
	}

	s, err := newSocket(server)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	if err := s.connect(); err != nil {
		t.Fatal(err)
	}

	time.Sleep(30 * time.Millisecond)
	before := halfOpen(t, server.Port())
	s.withdraw()
	if after := halfOpen(t, server.Port()); before == 0 || after != 0 {
		t.Errorf("after a long round trip: %d half-open before the second SYN, and %d after it", before, after)
	}
}
