package netdev

import (
	"bytes"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// Watcher reads the network again and again. A reading takes long on a host with many guests, so it can also tell
// cheaply whether one is needed. The zero value is ready, and belongs to one goroutine.
type Watcher struct {
	last    *Snapshot
	watched []stateFile // of the ports and bonds that were found in last
	hasLACP bool        // One of these bonds belongs to Open vSwitch, and uses LACP.
	lacpAt  time.Time   // when Changed last asked Open vSwitch
	lldp    listeners
}

// stateFile is a file of Device.State. It stays open, because to open it costs far more than to read it.
type stateFile struct {
	fd   int
	text string // as the last Snapshot has it
}

// lacpEvery limits the questions to Open vSwitch. The kernel does not see its LACP, but it sees a lost carrier.
const lacpEvery = 900 * time.Millisecond

// Read takes a Snapshot and follows the ends. Ports get their switch from LLDP, if this process may listen to it.
func (w *Watcher) Read(ends []End) ([]nic.Interface, error) {
	s, err := Take()
	if err != nil {
		return nil, err
	}
	if w.lldp == nil {
		w.lldp = listeners{}
	}

	found, guests := s.Follow(ends), newTree(s).belowGuests()
	used := func(name string) bool {
		return slices.ContainsFunc(found, func(i nic.Interface) bool { return i.Name == name || slices.Contains(i.Below, name) })
	}

	for _, f := range w.watched {
		_ = unix.Close(f.fd)
	}

	w.last, w.watched = s, nil
	for k := range s.Devices {
		d := &s.Devices[k]
		watched := d.State != nil && used(d.Name)
		if watched {
			w.watch(d)
		}
		if d.Physical && (watched || hasPort(guests, d.Name)) {
			d.Neighbour = w.lldp.neighbour(time.Now(), d.Name)
		}
	}
	w.hasLACP = s.OVS != nil && slices.ContainsFunc(slices.Collect(maps.Keys(parseLACP(s.OVS.LACP))), used)

	return s.Follow(ends), nil
}

func (w *Watcher) watch(d *Device) {
	_, bonded := d.State[fileMemberLink]

	for _, file := range stateFiles(d, bonded) {
		if fd, err := unix.Open(filepath.Join(sysNet, d.Name, file), unix.O_RDONLY|unix.O_CLOEXEC, 0); err == nil {
			w.watched = append(w.watched, stateFile{fd, d.State[file]})
		}
	}
}

// Snapshot returns what the last Read has seen.
func (w *Watcher) Snapshot() *Snapshot { return w.last }

// Changed reports whether a port or a bond that the last Read found has another state now.
func (w *Watcher) Changed() bool {
	var text [512]byte
	for _, f := range w.watched {
		n, _ := unix.Pread(f.fd, text[:], 0) // A port that is down has no speed, and one that is gone has nothing.
		if string(bytes.TrimSpace(text[:max(n, 0)])) != f.text {
			return true
		}
	}

	if !w.hasLACP || time.Since(w.lacpAt) < lacpEvery {
		return false
	}
	w.lacpAt = time.Now()

	return !maps.Equal(parseLACP(w.last.OVS.LACP), parseLACP(readLACP()))
}
