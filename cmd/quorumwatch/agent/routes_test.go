package agent_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// gateway is a Host behind a router. When a VPN takes the routes, no router answers.
type gateway struct {
	vpn    atomic.Bool
	traces atomic.Int32
}

func (g *gateway) route(_, _ netip.Addr) (route.Route, error) {
	if g.vpn.Load() {
		return route.Route{Interface: "wg0", Tunnel: "wireguard", MTU: 1420}, nil
	}
	return route.Route{Interface: "ens1.7", Gateway: netip.MustParseAddr("10.0.0.1"), MTU: 1500}, nil
}

func (g *gateway) trace(_ context.Context, from, to netip.AddrPort, bytes int) (route.Trace, error) {
	g.traces.Add(1)
	t := route.Trace{At: time.Now(), From: from.Addr(), To: to.Addr(), Bytes: bytes}
	if !g.vpn.Load() {
		t.Reached, t.Hops = true, []route.Hop{{Addr: netip.MustParseAddr("10.0.0.1")}, {Addr: to.Addr()}}
	}
	if bytes > 0 {
		t.Reached, t.Hops = false, t.Hops[:1]
	}
	return t, nil
}

// prepare puts b1 behind the gateway.
func (g *gateway) prepare(c *cluster) {
	host := dropping(time.Now())
	host.Route, host.Trace = g.route, g.trace
	c.nodes["b1"].config.Host = host
	c.nodes["b1"].rebuild()
}

// TestRoutes: a VPN takes the routes of b1, and nothing passes any more. The timeline of the incident has both the route and the hop that no longer answers.
func TestRoutes(t *testing.T) {
	tier.Long(t)

	g := &gateway{}
	inPreparedBubble(t, 1, g.prepare, func(c *cluster) {
		c.pass(30 * time.Second)
		peers := int32(len(c.nodes) - 1)
		if n := g.traces.Load(); n != peers {
			t.Errorf("%d traceroutes on the first day, want %d", n, peers)
		}
		g.vpn.Store(true)
		for name := range c.nodes {
			if name != "b1" {
				between(name, "b1", simnet.Link{Loss: 1})(c)
			}
		}
		c.pass(10 * time.Second)
		r := c.nodes["b1"].Report()
		if len(r.Incidents) != 1 {
			t.Fatal(describe(r))
		}
		for _, want := range []string{"on link 0 leave through wg0 (tunnel: wireguard), MTU 1420 instead of ens1.7 via 10.0.0.1, MTU 1500", "on link 0: hop 1, 10.0.0.1, and all later hops no longer answer"} {
			if !slices.ContainsFunc(r.Incidents[0].Timeline, func(e incident.Event) bool { return strings.HasSuffix(e.What, want) }) {
				t.Errorf("no %q in %+v", want, r.Incidents[0].Timeline)
			}
		}
		if !strings.HasSuffix(r.Incidents[0].Title.String(), "; hop 1, 10.0.0.1, and all later hops no longer answer") {
			t.Error(r.Incidents[0].Title)
		}
		if !slices.ContainsFunc(r.Findings, func(f checker.Finding) bool {
			return strings.Contains(f.Title.String(), "leave through wg0 (tunnel: wireguard), not through ens1.7")
		}) {
			t.Error(describe(r))
		}
		c.pass(time.Minute)
		if n := g.traces.Load() - peers; n > 3 {
			t.Errorf("%d traceroutes for one incident", n)
		}
	})
}

// TestWhereMTUShrinks: large packets vanish behind the first router, and the finding names the hop that they do not reach.
func TestWhereMTUShrinks(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	g := &gateway{}
	inPreparedBubble(t, 1, g.prepare, func(c *cluster) {
		c.pass(30 * time.Second)
		between("b1", "a1", simnet.Link{MTU: 1400, BlackHole: true})(c)
		c.pass(10 * time.Second)
		r := c.nodes["b1"].Report()
		if !slices.ContainsFunc(r.Findings, func(f checker.Finding) bool {
			return f.Code == checker.CodeMTU && strings.Contains(f.Title.String(), "; large packets are lost before hop 2, ")
		}) {
			t.Error(describe(r))
		}
	})
}

// counted is a network that counts the packets sent.
type counted struct {
	probe.Network
	sent atomic.Int64
}

func (n *counted) Listen(ctx context.Context, c probe.ListenConfig) (probe.Conn, error) {
	conn, err := n.Network.Listen(ctx, c)
	return countedConn{conn, &n.sent}, err
}

type countedConn struct {
	probe.Conn
	sent *atomic.Int64
}

func (c countedConn) WriteBatch(ms []probe.Message) (int, error) {
	n, err := c.Conn.WriteBatch(ms)
	c.sent.Add(int64(n))
	return n, err
}

// TestRequests: a client of the web server cannot make an agent send packets. The agent sends as many with a thousand requests as without.
func TestRequests(t *testing.T) {
	tier.Nightly(t)

	g, network := &gateway{}, &counted{}
	inPreparedBubble(t, 1, func(c *cluster) {
		n := c.nodes["b1"]
		network.Network, n.config.Probe.Network = n.config.Probe.Network, network
		g.prepare(c)
	}, func(c *cluster) {
		c.pass(time.Minute)
		rate := func(requests []string) float64 { // packets per second
			begin, before, traces := time.Now(), network.sent.Load(), g.traces.Load()
			for i := range 1000 {
				for _, method := range []string{http.MethodGet, http.MethodPost} {
					if len(requests) > 0 {
						r := httptest.NewRequest(method, requests[i%len(requests)], nil)
						w := httptest.NewRecorder()
						if c.nodes["b1"].Handler().ServeHTTP(w, r); method == http.MethodGet && w.Code != http.StatusOK {
							t.Errorf("%s: status %d", r.URL, w.Code)
						}
					}
				}
				c.pass(60 * time.Millisecond)
			}
			if g.traces.Load() != traces {
				t.Errorf("%d traceroutes", g.traces.Load()-traces)
			}
			return float64(network.sent.Load()-before) / time.Since(begin).Seconds()
		}
		without := rate(nil)
		with := rate([]string{
			"/", "/part/now", "/part/ring", "/part/month", "/part/mesh", "/path?from=b1&to=a1", "/part/path?from=b1&to=a1", "/whatif?set=totem.token=5000", "/api/v1/report", "/api/v1/report?format=text",
			"/api/v1/history", "/api/v1/document", "/api/v1/document?format=html", "/api/v1/trace", "/report.txt", "/metrics", "/healthz",
		})
		if without < 100 || with > 1.01*without {
			t.Errorf("%.1f packets per second with requests, %.1f without", with, without)
		}
	})
}
