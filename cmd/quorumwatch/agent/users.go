package agent

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file finds the links whose ports or switches the guests need, too.

// storagePath stands for a path to the server of a storage where the number of a link is expected.
const storagePath = -2

// storageUse is the servers of the shared storages that guests use.
type storageUse struct {
	// own has those of this node's guests. others has those that only guests of other nodes use, and may name this node.
	own, others []string

	// known says that own is complete.
	known bool
}

// storageUseOf returns the use on a node. c may be nil.
func storageUseOf(c *proxmox.Placement, node string) (u storageUse) {
	if c == nil {
		return u
	}

	u.known = true
	own, others, demands := map[string]bool{}, map[string]bool{}, c.DemandsByID()
	for _, group := range c.Guests {
		used, local := others, group.Node == node && group.State != placement.Down
		if local {
			used = own
		}

		for _, id := range group.IDs {
			d := demands[id]
			if local && (d == nil || group.Needs != nil && group.Needs.Foreign) {
				u.known = false
			}
			for _, v := range cmp.Or(d, &placement.Demand{}).Volumes {
				used[v.Storage] = used[v.Storage] || !v.Idle
			}
		}
	}

	for _, s := range c.Storages {
		switch ceph := s.Kind == "rbd" || s.Kind == "cephfs"; {
		case own[s.Name]:
			u.own, u.known = append(u.own, s.Servers...), u.known && (ceph || len(s.Servers) > 0)
		case others[s.Name]:
			u.others = append(u.others, s.Servers...)
		}
	}

	return u
}

// storageWatch follows the storageUse of this node.
type storageWatch struct {
	pve func() proxmox.Snapshot // may be nil

	placedAt time.Time
	use      storageUse
}

// changed reports whether the use differs from that at the last call.
func (w *storageWatch) changed() bool {
	if w.pve == nil {
		return false
	}

	s := w.pve()
	if s.PlacedAt.Equal(w.placedAt) {
		return false
	}

	old := w.use
	w.placedAt, w.use = s.PlacedAt, storageUseOf(s.Placement, s.View)

	return old.known != w.use.known || !slices.Equal(old.own, w.use.own) || !slices.Equal(old.others, w.use.others)
}

// storageEnds returns this node's ends of the paths to the servers of storages. An end without an address stands for
// those that are unknown.
func (h *hostFacts) storageEnds(ctx context.Context, u storageUse) (ends []netdev.End) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()

	known := u.known
	for i, server := range slices.Concat(u.own, u.others) {
		own, routed := i < len(u.own), false

		for _, addr := range h.addressesOf(ctx, server) {
			source, err := h.host.Source(addr)
			if routed = routed || err == nil; err == nil && (own || source == addr) {
				ends = netdev.AddPath(ends, storagePath, source, addr)
			}
		}
		known = known && (routed || !own)
	}
	if !known {
		ends = append(ends, netdev.End{Link: storagePath})
	}

	return ends
}

// addressesOf returns those of a server; none if they are unknown, or if the host has no routes.
func (h *hostFacts) addressesOf(ctx context.Context, server string) (addrs []netip.Addr) {
	switch addr, err := netip.ParseAddr(server); {
	case h.host.Source == nil:
	case err == nil:
		addrs = []netip.Addr{addr}
	case h.resolver != nil:
		addrs, _ = h.resolver.LookupNetIP(ctx, "ip", server) // The path is then unknown.
	}

	for i := range addrs {
		addrs[i] = addrs[i].Unmap()
	}

	return addrs
}

// linkUsers compares the interfaces of the links with those that were found for the storages among some ends.
func linkUsers(ring, storage []nic.Interface, ends []netdev.End) *checker.LinkUsers {
	u := &checker.LinkUsers{StorageKnown: true}
	for _, end := range ends {
		found := func(i nic.Interface) bool { return i.Address == end.Addr && len(i.Ports) > 0 }
		u.StorageKnown = u.StorageKnown && (end.Link != storagePath || slices.ContainsFunc(storage, found))
	}

	for _, i := range ring {
		sharesPort := func(other nic.Interface) bool { return len(lint.SharedPorts([]nic.Interface{i, other})) > 0 }

		if i.Guests || i.GuestsBeside {
			u.Guests = append(u.Guests, i.Link)
		}
		if slices.ContainsFunc(storage, sharesPort) {
			u.Storage = append(u.Storage, i.Link)
		}
		if i.GuestsAtSwitch || slices.ContainsFunc(storage, i.SharesSwitch) {
			u.Switch = append(u.Switch, i.Link)
		}
	}

	return u
}
