package host_test

import (
	"net"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

func TestSocketTOS(t *testing.T) {
	for _, ip := range []net.IP{net.IPv4(127, 0, 0, 1).To4(), net.IPv6loopback} {
		conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: ip})
		if err != nil {
			t.Skipf("no socket on %v: %v", ip, err)
		}
		at := conn.LocalAddr().(*net.UDPAddr).AddrPort()

		const expedited = 46 << 2
		raw, _ := conn.SyscallConn()
		raw.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, syscall.IP_TOS, expedited) })
		if err != nil {
			t.Fatal(err)
		}

		if tos, found := host.SocketTOS(at); !found || tos != expedited {
			t.Errorf("%v: TOS %#x, found: %v", at, tos, found)
		}

		conn.Close()
		if _, found := host.SocketTOS(at); found {
			t.Errorf("%v is found after it was closed", at)
		}
	}
}
