package whatif

import (
	"math/bits"
	"slices"
)

// This file has what follows if the quorum device's server is a node, or a guest of one. That node is its host.

// placeDevice puts the server at its site, or on its host. A host that is absent has lost the server already, or no longer has it.
func (l *layout) placeDevice(p *Present) {
	if p == nil || l.Quorum.Device == nil || slices.Contains(p.Absent, p.DeviceNode) {
		return
	}

	if site := slices.Index(l.places, p.DeviceSite); site >= 0 && p.DeviceSite != "" && l.DeviceSite == "" {
		l.server = site
	}
	if l.deviceHost = l.bits([]uint32{p.DeviceNode}); l.deviceHost != 0 {
		l.server = l.site[l.Index(p.DeviceNode)]
	}
}

// deviceRuns reports whether the server runs.
func (l *layout) deviceRuns(w *connectivity) bool { return w.device && w.down&l.deviceHost == 0 }

// fencesDevice reports whether the server's host loses quorum, and takes the server down when it resets.
func (l *layout) fencesDevice(parts []part) bool {
	loses := func(p part) bool { return !p.Quorate && p.nodes&l.deviceHost != 0 }

	return !l.deviceHostUnarmed && slices.ContainsFunc(parts, loses)
}

// spareWithoutHost returns how many nodes a part with quorum may lose at once, if the server's host is one of them.
func (l *layout) spareWithoutHost(p part) int {
	if p.nodes&l.deviceHost == 0 {
		return MaxNodes
	}

	history, others := l.after(p), l.ids(p.nodes&^l.deviceHost)
	if !l.quorum.Outcome(history, others, false).Quorate {
		return 0
	}

	return 1 + l.quorum.Spare(history, others, false).Nodes
}

// deviceHostName returns the name of the server's host, or "".
func (l *layout) deviceHostName() string {
	if l.deviceHost == 0 {
		return ""
	}

	return l.Nodes[bits.TrailingZeros64(l.deviceHost)].Name
}

// deviceLossWords returns a clause to append, with its semicolon, if the server fails with its host and some running node
// has no quorum, or if it may fail unnoticed. Otherwise it returns "".
func (l *layout) deviceLossWords(w *connectivity, parts []part) string {
	if l.needsUnplacedDevice(w, parts) {
		return "; this requires the QDevice to keep running, but " + DeviceUnplaced
	}

	lost := w.down&l.deviceHost != 0 || l.fencesDevice(parts)
	if !lost || !slices.ContainsFunc(parts, func(p part) bool { return !p.Quorate && p.nodes != l.deviceHost }) {
		return ""
	}

	return "; the QDevice will fail together with " + l.deviceHostName()
}

// DeviceUnplaced is the clause for a QDevice whose server was not found, and has no site in the settings.
const DeviceUnplaced = "it is unknown where the QDevice runs"

// PlaceDeviceAdvice says how to end that.
const PlaceDeviceAdvice = "add 'qdevice: true' to its site in the setting 'sites'"

// needsUnplacedDevice reports whether some nodes keep quorum only by the vote of a server that may be among what has failed.
func (l *layout) needsUnplacedDevice(w *connectivity, parts []part) bool {
	if l.Present == nil || l.Present.DeviceUnplaced == "" {
		return false
	}
	if l.deviceInside() || w.nearDevice { // Other words name the place.
		return false
	}

	failed := w.down &^ l.whole.down
	wholeSite := func(nodes uint64) bool { return len(l.places) > 1 && nodes&failed != 0 && nodes&^w.down == 0 }
	mayFail := l.Present.DeviceUnplaced == ElementNode && failed != 0 ||
		l.Present.DeviceUnplaced == ElementSite && slices.ContainsFunc(l.nodes, wholeSite)

	return mayFail && slices.ContainsFunc(parts, func(p part) bool { return p.Quorate && p.Decisive })
}

// deviceInside reports whether the quorum device is known to fail with some nodes.
func (c *Cluster) deviceInside() bool {
	if c.DeviceSite != "" || c.Present == nil {
		return c.DeviceSite != ""
	}

	return c.Index(c.Present.DeviceNode) >= 0 || c.Present.DeviceSite != "" && slices.Contains(c.sites(), c.Present.DeviceSite)
}

// repairedPresent returns what is left of the present state after a repair of all faults, or nil.
func (c *Cluster) repairedPresent() *Present {
	if c.Present == nil || c.Present.DeviceNode == 0 && c.Present.DeviceSite == "" {
		return nil
	}

	return &Present{DeviceNode: c.Present.DeviceNode, DeviceSite: c.Present.DeviceSite}
}
