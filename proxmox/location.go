package proxmox

import (
	"maps"
	"slices"
)

// Locations has the setting 'location' of each node by its name, or "" for a node without one.
type Locations map[string]string

// Sites returns the locations as sites, if each node has one and there are from two to most of them. Otherwise it returns
// nil: one location for all nodes is the default of the datacenter, and says nothing about rooms.
func (l Locations) Sites(most int) map[string]string {
	names := slices.Compact(slices.Sorted(maps.Values(l)))
	if len(names) < 2 || len(names) > most || names[0] == "" {
		return nil
	}
	return l
}
