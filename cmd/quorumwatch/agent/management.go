package agent

import (
	"context"
	"maps"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// management asks nodes that are silent on all links whether they run. It probes the port of the API at the address that
// Proxmox VE has for them, which the nodes of a cluster must reach anyway.
type management struct {
	knock   tcpprobe.Func
	changed signal // It is raised when the state of a path changes.

	wanted atomic.Pointer[map[uint32]netip.Addr]
	wake   signal

	writing sync.Mutex
	paths   atomic.Pointer[map[uint32]tcpprobe.Path]
}

// Latest returns what is known about the nodes that are being asked.
func (m *management) Latest() map[uint32]tcpprobe.Path { return valueOf(&m.paths) }

// ask sets the nodes to ask, with their addresses. It never blocks.
func (m *management) ask(nodes map[uint32]netip.Addr) {
	if !maps.Equal(nodes, valueOf(&m.wanted)) {
		m.wanted.Store(&nodes)
		m.wake.raise()
	}
}

func (m *management) run(ctx context.Context) error {
	type target struct {
		node uint32
		addr netip.Addr
	}
	stops := map[target]func(){}

	for {
		select {
		case <-ctx.Done():
			for _, stop := range stops {
				stop()
			}
			return nil
		case <-m.wake:
		}

		wanted := valueOf(&m.wanted)
		for t, stop := range stops {
			if wanted[t.node] != t.addr {
				stop()
				delete(stops, t)
			}
		}
		for node, addr := range wanted {
			if t := (target{node, addr}); stops[t] == nil {
				stops[t] = m.watch(ctx, node, addr)
			}
		}
	}
}

// watch starts the probes of one node, and returns the function that ends them.
func (m *management) watch(ctx context.Context, node uint32, addr netip.Addr) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)

	var watching sync.WaitGroup
	watching.Go(func() {
		to := []netip.AddrPort{netip.AddrPortFrom(addr, proxmox.APIPortNumber)}
		tcpprobe.Watch(ctx, m.knock, to, func(path tcpprobe.Path) { m.publish(node, path) })
		m.publish(node, tcpprobe.Path{})
	})

	return func() {
		cancel()
		watching.Wait()
	}
}

// publish replaces the path to one node.
func (m *management) publish(node uint32, path tcpprobe.Path) {
	m.writing.Lock()
	defer m.writing.Unlock()

	old := m.Latest()
	paths := map[uint32]tcpprobe.Path{}
	maps.Copy(paths, old)
	paths[node] = path
	m.paths.Store(&paths)

	if old[node].State != path.State {
		m.changed.raise()
	}
}

// managementAddrs returns the known management addresses of some nodes. It leaves out ring addresses, which the probes
// watch, and those at which another node or this host would answer.
func managementAddrs(nodes []uint32, known map[uint32]netip.Addr, ring []corosync.Address, own []netip.Addr) map[uint32]netip.Addr {
	if len(nodes) == 0 {
		return nil
	}

	users := map[netip.Addr]int{}
	for _, a := range known {
		users[a]++
	}
	for _, a := range ring {
		users[a.Addr.Unmap()]++
	}
	for _, a := range own {
		users[a.Unmap()]++
	}

	addrs := map[uint32]netip.Addr{}
	for _, node := range nodes {
		if ip := known[node]; ip.IsGlobalUnicast() && users[ip] == 1 {
			addrs[node] = ip
		}
	}

	return addrs
}
