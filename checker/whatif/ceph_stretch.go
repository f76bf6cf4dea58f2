package whatif

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file has Ceph's stretch mode, in which each pool needs copies at both sites until Ceph gives one of them up.

// HasStretchedPools reports whether this Ceph, which may be nil, has a pool that needs copies in several sites.
func (c *Ceph) HasStretchedPools() bool {
	return c.DataExamined() && slices.ContainsFunc(c.Data.Pools, func(p proxmox.CephPool) bool { return p.Stretched })
}

// stretchSite is a proxmox.CephSite in the terms of a layout.
type stretchSite struct {
	nodes    uint64 // They have its OSDs.
	monitors []Monitor
}

// placeStretchSites returns the sites of stretch mode.
func (l *layout) placeStretchSites() (sites []stretchSite) {
	if !l.Ceph.DataExamined() || len(l.Ceph.Data.Sites) == 0 {
		return nil
	}

	nodes := l.cephHosts()
	for _, s := range l.Ceph.Data.Sites {
		var placed stretchSite
		for _, host := range s.Hosts {
			placed.nodes |= nodes[host]
		}
		for i, m := range l.Ceph.Monitors {
			if slices.Contains(s.Monitors, i) {
				placed.monitors = append(placed.monitors, m)
			}
		}
		sites = append(sites, placed)
	}

	return sites
}

// givenUp returns the nodes of the site that Ceph goes on without, as a client sees it; 0 if there is none. Ceph gives up a
// site only when all its OSDs and all its monitors are gone. One copy at the other site is then enough.
func (l *layout) givenUp(w *connectivity, client seat, reached uint64) uint64 {
	for _, s := range l.stretchSites {
		running, _ := l.seatsOf(s.monitors, w)
		if s.nodes&reached == 0 && len(s.monitors) > 0 && l.reachedMonitors(w, client, running) == 0 {
			return s.nodes
		}
	}

	return 0
}

// strandsOSDs reports whether a site has running OSDs and no running monitor. In stretch mode, OSDs connect only to the
// monitors of their own site.
func (l *layout) strandsOSDs(w *connectivity) bool {
	return slices.ContainsFunc(l.stretchSites, func(s stretchSite) bool {
		running, _ := l.seatsOf(s.monitors, w)
		return s.nodes&l.running(w) != 0 && len(running) == 0
	})
}
