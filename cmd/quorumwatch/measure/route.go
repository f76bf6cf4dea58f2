package measure

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/echo"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/kernel"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

// AddRoutes adds a description of this host to a document, and measures the route to each peer: with pings, a traceroute and, through
// largest, packets of many sizes. It returns false if the document is that of another host.
func AddRoutes(ctx context.Context, d *share.Document, largest func(context.Context, Target) (size.Result, error)) bool {
	h := share.Host{Node: d.Report.Node}
	own, _ := host.Addrs()
	var ends []netdev.End
	for i := range d.Report.Paths {
		if p := &d.Report.Paths[i]; slices.Contains(own, p.Local) {
			ends = netdev.AddPath(ends, p.Link, p.Local, p.Remote)
			h.Peers = append(h.Peers, share.Peer{Node: p.Peer, Link: p.Link, Local: p.Local, Remote: p.Remote})
		}
	}
	if len(h.Peers) == 0 {
		return false
	}
	h.Interfaces, _ = netdev.Read(ends) // optional
	h.Counters = slices.DeleteFunc(new(kernel.Meter).Read(nic.Chains(h.Interfaces)), func(c counters.Counter) bool { return c.Value == 0 || c.Waited() > 0 })
	slices.SortFunc(h.Counters, func(a, b counters.Counter) int {
		return cmp.Or(cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Name, b.Name))
	})
	conf, _ := corosync.Parse("corosync.conf", strings.NewReader(d.Config)) // Hosts without Corosync have none.
	port := corosync.PortsOf(conf).Spare(tracePort)
	var all sync.WaitGroup
	slots := make(chan struct{}, maxParallel)
	for i := range h.Peers {
		all.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			measureRoute(ctx, &h.Peers[i], port, largest)
		})
	}
	all.Wait()
	nameHops(ctx, h.Peers)
	d.Hosts = append(d.Hosts, h)
	return true
}

const (
	maxParallel   = 8 // routes measured at the same time
	lookupTimeout = 2 * time.Second
	tracePort     = 33434 // of traceroute(8): nothing listens there
)

// measureRoute measures the route to one peer. Its traceroute goes to the given port.
func measureRoute(ctx context.Context, p *share.Peer, port uint16, largest func(context.Context, Target) (size.Result, error)) {
	var faults []string
	note := func(err error) {
		if err != nil {
			faults = append(faults, err.Error())
		}
	}
	r, err := kernel.Route(p.Local, p.Remote)
	note(err)
	p.Interface, p.Gateway = r.Interface, r.Gateway
	sent, trips, err := echo.Run(ctx, p.Local, p.Remote)
	note(err)
	p.Ping.Sent, p.Ping.Received = sent, len(trips)
	if n := len(trips); n > 0 {
		p.Ping.Least, p.Ping.Median, p.Ping.Most = checker.Seconds(trips[0]), checker.Seconds(trips[n/2]), checker.Seconds(trips[n-1])
	}
	trace, err := udp.Trace(ctx, netip.AddrPortFrom(p.Local, 0), netip.AddrPortFrom(p.Remote, port), 0)
	note(err)
	for i, hop := range trace.Hops {
		p.Hops = append(p.Hops, share.Hop{TTL: i + 1, Addr: hop.Addr, RTT: checker.Seconds(hop.RTT)})
	}
	s, err := largest(ctx, Target{Node: p.Node.ID, Link: p.Link, Local: p.Local, Remote: p.Remote})
	if note(err); s.Both > 0 {
		p.MTU = s.Packet(p.Remote)
		if s.Out > 0 {
			p.MTUOut = s.Out + size.Headers(p.Remote)
		}
	}
	p.Error = strings.Join(faults, "; ")
}

// nameHops looks up the names of the routers.
func nameHops(ctx context.Context, peers []share.Peer) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	var all sync.WaitGroup
	same := map[netip.Addr][]*share.Hop{}
	for i := range peers {
		for k := range peers[i].Hops {
			if hop := &peers[i].Hops[k]; hop.Addr.IsValid() && hop.Addr != peers[i].Remote {
				same[hop.Addr] = append(same[hop.Addr], hop)
			}
		}
	}
	for addr, hops := range same {
		all.Go(func() {
			if names, err := net.DefaultResolver.LookupAddr(ctx, addr.WithZone("").String()); err == nil && len(names) > 0 {
				for _, hop := range hops {
					hop.Name = strings.TrimSuffix(names[0], ".")
				}
			}
		})
	}
	all.Wait()
}
