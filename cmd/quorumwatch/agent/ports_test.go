package agent_test

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

func TestBlockOfPorts(t *testing.T) {
	if corosync.FirewallBlock != probe.Flows {
		t.Errorf("a block has %d ports, want %d", corosync.FirewallBlock, probe.Flows)
	}
}

// confWithPort returns the corosync.conf of two links, in which link 1 has the given port.
func confWithPort(port uint16) string {
	return strings.Replace(corosynctest.StretchedConf(2), "linknumber: 1\n", fmt.Sprintf("linknumber: 1\n    mcastport: %d\n", port), 1)
}

// bindLink binds a port on link 1 of all nodes, as Corosync does. The test fails if that is impossible, or if a packet
// arrives before release is called.
func (c *cluster) bindLink(port uint16) (release func()) {
	c.t.Helper()

	var conns []probe.Conn
	for name, n := range c.nodes {
		conn, err := n.host.Listen(c.t.Context(), probe.ListenConfig{Addr: netip.AddrPortFrom(n.addrs[1], port)})
		if err != nil {
			c.t.Errorf("Corosync cannot start: %v", err)
			continue
		}
		conns = append(conns, conn)

		go func() {
			packet := []probe.Message{{Buf: make([]byte, 1500)}}
			if _, err := conn.ReadBatch(packet); err == nil {
				c.t.Errorf("Corosync on %s got a packet from %s", name, packet[0].Addr)
			}
		}()
	}

	return func() {
		for _, conn := range conns {
			_ = conn.Close()
		}
	}
}

// expectAllUp checks that all nodes measure all paths and get all bulletins.
func (c *cluster) expectAllUp() {
	c.t.Helper()

	for name, n := range c.nodes {
		r := n.Report()
		down := slices.ContainsFunc(r.Paths, func(p checker.Path) bool { return p.State != checker.PathUp })
		if down || len(r.Paths) != 8 || len(r.Mesh) != 32 || len(r.Incidents) > 0 {
			c.t.Errorf("%s: %d paths, %d of others, %d incidents:%s", name, len(r.Paths), len(r.Mesh), len(r.Incidents), describe(r))
		}
	}
}

// TestPortsOfCorosync starts the agents before Corosync, whose link has a port of probes, of flows or of traceroutes.
func TestPortsOfCorosync(t *testing.T) {
	tier.Long(t)

	for _, port := range []uint16{5412, 5415, 5411} {
		t.Run(fmt.Sprint(port), func(t *testing.T) {
			var traces atomic.Int32
			prepare := func(c *cluster) {
				host := dropping(time.Now())
				host.Trace = func(_ context.Context, from, to netip.AddrPort, _ int) (route.Trace, error) {
					traces.Add(1)
					if from.Port() == port || to.Port() == port {
						t.Errorf("traceroute from %s to %s", from, to)
					}
					return route.Trace{At: time.Now(), From: from.Addr(), To: to.Addr()}, nil
				}
				c.nodes["b1"].config.Host = host
				c.nodes["b1"].rebuild()
			}

			inBubbleOf(t, confWithPort(port), prepare, func(c *cluster) {
				defer c.bindLink(port)()
				c.pass(5 * time.Second)
				c.expectAllUp()

				r := c.nodes["a1"].Report()
				if _, found := has(r, "probe-port"); found != (port != 5411) || traces.Load() == 0 {
					t.Errorf("%d traceroutes, findings:%s", traces.Load(), describe(r))
				}
			})
		})
	}
}

// TestPortsChange gives a link the agents' port while they run, and takes it back while Corosync still has it.
func TestPortsChange(t *testing.T) {
	inBubble(t, 2, func(c *cluster) {
		setPort := func(port uint16) {
			for _, n := range c.nodes {
				n.setConf(confWithPort(port), nil)
			}
			c.pass(20 * time.Millisecond)
		}

		setPort(5412)
		release := c.bindLink(5412)
		defer release()
		c.pass(3 * time.Second)
		c.expectAllUp()

		setPort(5406)
		c.pass(8 * time.Second)
		c.expectAllUp()

		release() // Corosync has restarted.
		c.pass(8 * time.Second)
		c.expectAllUp()
		c.bindLink(5420)()
	})
}

// TestPortsOfUnusableFile checks that an agent gives up a port even if it cannot use the file that names it.
func TestPortsOfUnusableFile(t *testing.T) {
	inBubble(t, 2, func(c *cluster) {
		for _, n := range c.nodes {
			s := n.Settings()
			s.NodeName = "nobody"
			n.Reload(s)
			n.setConf(confWithPort(5412), nil)
		}
		c.pass(20 * time.Millisecond)

		defer c.bindLink(5412)()
		c.pass(3 * time.Second)
		c.expectAllUp()
		if r := c.nodes["a1"].Report(); len(subjects(r, checker.CodeConfigError)) == 0 {
			t.Errorf("the file was used:%s", describe(r))
		}
	})
}
