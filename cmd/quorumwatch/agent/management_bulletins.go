package agent

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const (
	// managementSize is the UDP payload of a bulletin on the management network. It fits the smallest MTU of IPv6, so tunnels
	// pass it.
	managementSize = 1232

	managementFile   = "management.json"
	managementFormat = 1
)

// managementExchange sends this node's bulletin to the management addresses of the other nodes, and receives theirs. In a
// partition the agents then still hear each other. It has a prober of its own, whose measurements nobody reads, so that
// these addresses appear in no figure and in no incident.
type managementExchange struct {
	probes    *probes // It is nil if this agent does not follow Proxmox VE.
	links     *probes // It has the key.
	plans     func() *plan
	pve       func() proxmox.Snapshot
	addresses *addresses
	guard     *portGuard
	state     *statedir.Dir
	log       zerolog.Logger

	mu      sync.Mutex // Only changes take it.
	known   atomic.Pointer[map[uint32]netip.Addr]
	inForce atomic.Pointer[managementPlan]
}

// managementPlan says with whom bulletins are exchanged.
type managementPlan struct {
	own      netip.Addr
	peers    map[uint32]netip.Addr
	port     uint16
	since    time.Time
	firewall checker.Firewall
}

// storedManagement is the content of managementFile. pmxcfs has the addresses only of the nodes that it has seen since it
// started, so a node that is fenced and boots during a partition would know none.
type storedManagement struct {
	Addresses map[uint32]netip.Addr `json:"addresses"` // by nodeid
}

func (m *managementExchange) run(ctx context.Context, liveness *liveness) error {
	var stored storedManagement
	if err := m.state.LoadWithin(host.ReadWait, managementFile, managementFormat, &stored); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.log.Warn().Err(err).Msg("the management addresses of unreachable nodes are unknown")
	}
	m.known.Store(&stored.Addresses)

	for liveness.tick(ctx, addressesEvery) {
		p := m.plans()
		if p == nil {
			continue
		}

		old := valueOf(&m.known)
		known := learnAddresses(old, m.pve().Nodes, p.config)
		m.known.Store(&known)
		m.retarget()

		if !maps.Equal(known, old) {
			_ = m.state.Save(managementFile, managementFormat, storedManagement{known}) // A finding reports a failure.
		}
	}
	return nil
}

// learnAddresses returns the management address of each node of corosync.conf: the one that Proxmox VE has now, or else the
// last one that it had.
func learnAddresses(old map[uint32]netip.Addr, pve []proxmox.Node, config *corosync.Config) map[uint32]netip.Addr {
	known := map[uint32]netip.Addr{}
	for _, n := range config.Nodes {
		if k := slices.IndexFunc(pve, func(x proxmox.Node) bool { return x.ID == n.ID && x.IP.IsValid() }); k >= 0 {
			known[n.ID] = pve[k].IP.Unmap()
		} else if addr, found := old[n.ID]; found {
			known[n.ID] = addr
		}
	}
	return known
}

// retarget applies the present addresses, ports and key. Any goroutine may call it.
func (m *managementExchange) retarget() {
	if m.probes == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()

	p, links, ports := m.plans(), m.links.Latest(), m.guard.Latest()
	if p == nil || links == nil {
		return
	}

	next := managementPlan{port: ports.Management(m.probes.config.Port), since: time.Now()}
	if links.key.Authenticated() { // Without a key, anybody on the management network could speak for a node.
		next.own, next.peers = managementPeers(valueOf(&m.known), p, m.addresses.Latest())
	}

	old, prober := valueOf(&m.inForce), m.probes.Latest()
	same := old.own == next.own && old.port == next.port && maps.Equal(old.peers, next.peers)
	if (prober == nil && len(next.peers) == 0) || (prober != nil && same && prober.key == links.key) {
		return
	}

	if err := m.probes.setTargets(links.key, next.targets(), onlyBulletins); err != nil {
		m.log.Error().Err(err).Msg("bulletins cannot be sent over the management network")
		return
	}

	all := append(slices.Collect(maps.Values(next.peers)), next.own)
	slices.SortFunc(all, netip.Addr.Compare)
	rules := ports.ManagementFirewall(m.probes.config.Port, all)
	next.firewall = checker.Firewall{File: corosync.FirewallFile, In: rules.In, Out: rules.Out}
	m.inForce.Store(&next)
}

// onlyBulletins adapts the configuration of a prober to the management network.
func onlyBulletins(c *probe.Config) {
	c.OnlyBulletins, c.Doze, c.Flows, c.Allow = true, false, 1, nil
}

// managementPeers returns this node's management address, and those of the nodes with which it exchanges bulletins there.
// There are none if Corosync uses that network too: its probes carry the bulletins then.
func managementPeers(known map[uint32]netip.Addr, p *plan, host []netip.Addr) (own netip.Addr, peers map[uint32]netip.Addr) {
	own = known[p.local]
	ofRing := func(a corosync.Address) bool { return a.Addr.Unmap() == own }
	if !own.IsGlobalUnicast() || !slices.Contains(host, own) || slices.ContainsFunc(p.addresses, ofRing) {
		return netip.Addr{}, nil
	}

	peers = managementAddrs(slices.Collect(maps.Keys(known)), known, p.addresses, host)
	maps.DeleteFunc(peers, func(_ uint32, addr netip.Addr) bool { return addr.Is4() != own.Is4() })

	return own, peers
}

// targets returns the paths. Their token-sized probes only confirm the peer's clock, which the check for replayed packets
// needs after that clock was set back.
func (p *managementPlan) targets() (all []probe.Target) {
	for _, node := range slices.Sorted(maps.Keys(p.peers)) {
		all = append(all, probe.Target{
			Local: p.own, Remote: p.peers[node], Port: p.port,
			Interval: time.Second, FullSize: managementSize, FullInterval: probe.DefaultFullInterval,
		})
	}
	return all
}

// prober returns the prober of the management network, or nil if no bulletins are exchanged there.
func (m *managementExchange) prober() *keyedProber {
	if len(valueOf(&m.inForce).peers) == 0 {
		return nil
	}
	return m.probes.Latest()
}

// send sets the bulletin. With nil, none is sent.
func (m *managementExchange) send(v *mesh.PeerStatus) {
	switch prober := m.prober(); {
	case prober == nil:
	case v == nil:
		prober.SetBulletin(nil)
	default:
		prober.SetBulletin(mesh.EncodeMax(nil, v.ForManagement(), probe.BulletinRoom(managementSize)))
	}
}

// received returns the newest bulletin of each node.
func (m *managementExchange) received() map[uint32]probe.Bulletin {
	prober := m.prober()
	if prober == nil {
		return nil
	}

	all, byNode := prober.Bulletins(), map[uint32]probe.Bulletin{}
	for node, addr := range valueOf(&m.inForce).peers {
		if k := slices.IndexFunc(all, func(b probe.Bulletin) bool { return b.Remote == addr }); k >= 0 {
			byNode[node] = all[k]
		}
	}
	return byNode
}

// complete adds the state of the exchange to the input of a step. received is the last result of that method.
func (m *managementExchange) complete(in *checker.Input, received map[uint32]probe.Bulletin) {
	p := valueOf(&m.inForce)
	if len(p.peers) == 0 {
		return
	}

	in.ManagementFirewall, in.ManagementPeers = p.firewall, make(map[uint32]checker.ManagementPeer, len(p.peers))
	for node := range p.peers {
		in.ManagementPeers[node] = checker.ManagementPeer{Since: p.since, Heard: received[node].At}
	}
}
