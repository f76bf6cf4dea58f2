package ceph

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file has the rules for pools that must span sites (doc/rados/operations/stretch-mode.rst, and "Setting values for
// a stretch pool" in pools.rst). Ceph's ok-to-stop does not apply them.

func (s poolSettings) stretched() bool { return s.Sites > 0 }

// stretchMode is that part of the OSD map.
type stretchMode struct {
	Enabled  bool `json:"stretch_mode_enabled"`
	Degraded int  `json:"degraded_stretch_mode"` // It is not 0 from the loss of a site until the end of its recovery.
	SiteType int  `json:"stretch_mode_bucket"`
}

// crushTree is the output of 'ceph osd tree'.
type crushTree struct {
	Nodes []crushItem
}

// crushItem is an OSD, or a bucket with a negative id.
type crushItem struct {
	ID       int
	Name     string
	Type     string
	TypeID   int `json:"type_id"`
	Children []int
}

// ancestors returns for each item the id of the bucket of a type that it lies in.
func (t *crushTree) ancestors(typeID int) map[int]int {
	children := map[int][]int{}
	for _, item := range t.Nodes {
		children[item.ID] = item.Children
	}

	ancestorOf := map[int]int{}
	for _, bucket := range t.Nodes {
		if bucket.TypeID != typeID || bucket.ID >= 0 {
			continue
		}

		for below := slices.Clone(bucket.Children); len(below) > 0; below = below[1:] {
			if _, seen := ancestorOf[below[0]]; !seen {
				ancestorOf[below[0]] = bucket.ID
				below = append(below, children[below[0]]...)
			}
		}
	}

	return ancestorOf
}

// addSites adds each way to extend a set by the hosts of more sites than can be spared. It returns false when there are
// more sets than there is room for.
func (all hostSets) addSites(set uint64, sites []uint64, spare, room int) bool {
	if spare < 0 {
		all[set] = true
		return len(all) <= room
	}

	for i := 0; i+spare < len(sites); i++ {
		if !all.addSites(set|sites[i], sites[i+1:], spare-1, room) {
			return false
		}
	}

	return true
}

// site is a site of stretch mode.
type site struct {
	location string // as in the location of a monitor: datacenter=north
	hosts    []int
}

// stretchSites returns the sites of stretch mode that have running OSDs. It returns nil unless either of them can go on alone.
func (a *answers) stretchSites() (sites []site) {
	mode := a.osdMap.Stretch
	if !mode.Enabled || mode.Degraded != 0 {
		return nil
	}

	siteOf := a.tree.ancestors(mode.SiteType)
	for _, bucket := range a.tree.Nodes {
		hosts := map[int]bool{}
		for osd, host := range a.hostOf {
			if bucket.ID < 0 && siteOf[osd] == bucket.ID {
				hosts[host] = true
			}
		}
		if len(hosts) > 0 {
			sites = append(sites, site{bucket.Type + "=" + bucket.Name, slices.Sorted(maps.Keys(hosts))})
		}
	}

	return sites
}

// withMonitors returns the sites with the monitors that are located there.
func withMonitors(sites []site, quorum *proxmox.CephQuorum) (all []proxmox.CephSite) {
	for _, s := range sites {
		found := proxmox.CephSite{Hosts: s.hosts}
		for i, location := range quorum.Locations {
			if slices.Contains(strings.Split(strings.Trim(location, "{}"), ","), s.location) {
				found.Monitors = append(found.Monitors, i)
			}
		}
		all = append(all, found)
	}

	return all
}
