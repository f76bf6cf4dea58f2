package netdev

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// Watcher reads the network again and again. A reading takes long on a host with many guests, so it can also tell
// cheaply whether one is needed. The zero value is ready, and belongs to one goroutine.
type Watcher struct {
	last    *Snapshot
	watched []*Device // the ports and bonds that were found in last
	hasLACP bool      // One of these bonds belongs to Open vSwitch, and uses LACP.
	lldp    listeners
}

// Read takes a Snapshot and follows the ends. Ports get their switch from LLDP, if this process may listen to it.
func (w *Watcher) Read(ends []End) ([]nic.Interface, error) {
	s, err := Take()
	if err != nil {
		return nil, err
	}
	if w.lldp == nil {
		w.lldp = listeners{}
	}

	found := s.Follow(ends)
	used := func(name string) bool {
		return slices.ContainsFunc(found, func(i nic.Interface) bool { return i.Name == name || slices.Contains(i.Below, name) })
	}

	w.last, w.watched = s, nil
	for k := range s.Devices {
		d := &s.Devices[k]
		if d.State == nil || !used(d.Name) {
			continue
		}

		w.watched = append(w.watched, d)
		if d.Physical {
			d.Neighbour = w.lldp.neighbour(time.Now(), d.Name)
		}
	}
	w.hasLACP = s.OVS != nil && slices.ContainsFunc(slices.Collect(maps.Keys(parseLACP(s.OVS.LACP))), used)

	return s.Follow(ends), nil
}

// Snapshot returns what the last Read has seen.
func (w *Watcher) Snapshot() *Snapshot { return w.last }

// Changed reports whether a port or a bond that the last Read found has another state now.
func (w *Watcher) Changed() bool {
	for _, d := range w.watched {
		if _, bonded := d.State[fileMemberLink]; !maps.Equal(d.State, readState(d, bonded)) {
			return true
		}
	}

	return w.hasLACP && !maps.Equal(parseLACP(w.last.OVS.LACP), parseLACP(readLACP()))
}
