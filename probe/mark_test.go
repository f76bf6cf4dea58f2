package probe_test

import (
	"context"
	"maps"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// marks is a Network that records the TOS of the sockets on each address.
type marks struct {
	probe.Network
	mu  sync.Mutex
	tos map[netip.Addr]uint8
}

func (m *marks) Listen(ctx context.Context, c probe.ListenConfig) (probe.Conn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tos[c.Addr.Addr()] = c.TOS
	return m.Network.Listen(ctx, c)
}

// TestOnlyIPv4IsMarked: knet does not mark IPv6 packets, so marked probes could get another queue than Corosync's packets.
func TestOnlyIPv4IsMarked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		addr := netip.MustParseAddr
		probe4, probe6, reflect4, reflect6 := addr("192.0.2.1"), addr("2001:db8::1"), addr("192.0.2.2"), addr("2001:db8::2")
		network := &marks{Network: simnet.New(1).Host("a", probe4, probe6, reflect4, reflect6), tos: map[netip.Addr]uint8{}}
		p, err := probe.New(probe.Config{Network: network, Reflect: []netip.Addr{reflect4, reflect6}, TOS: 0x10})
		if err != nil {
			t.Fatal(err)
		}
		p.SetTargets([]probe.Target{
			{Local: probe4, Remote: addr("192.0.2.9"), TOS: 0xb8},
			{Local: probe6, Remote: addr("2001:db8::9"), TOS: 0xb8},
		})
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- p.Run(ctx) }()
		synctest.Wait()
		stop()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if want := map[netip.Addr]uint8{probe4: 0xb8, probe6: 0, reflect4: 0x10, reflect6: 0}; !maps.Equal(network.tos, want) {
			t.Errorf("TOS by address: %v, want %v", network.tos, want)
		}
	})
}
