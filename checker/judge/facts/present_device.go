package facts

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// The server of the quorum device seems to be at a site if that site reaches it within nearRTT, every other site needs
// farFactor times as long and at least nearRTT, and this has held for nearAfter.
const (
	nearRTT   = time.Millisecond
	farFactor = 4
	nearAfter = 30 * time.Second
)

// nearState follows the site at which the server of the quorum device seems to be.
type nearState struct {
	site      string // "": none
	candidate string
	since     time.Time // When that became the candidate.
}

// step returns the next state. trips has each site's shortest round trip to the server, or 0 if it is unknown.
func (m nearState) step(now time.Time, trips map[string]time.Duration) nearState {
	nearest := ""
	for site, trip := range trips {
		if trip == 0 {
			return m // A path that is down says nothing about the place.
		}
		if nearest == "" || trip < trips[nearest] {
			nearest = site
		}
	}

	candidate := nearest
	for site, trip := range trips {
		far := trip >= max(nearRTT, farFactor*trips[nearest])
		if site != nearest && !far {
			candidate = ""
		}
	}
	if len(trips) < 2 || trips[nearest] >= nearRTT {
		candidate = ""
	}

	if candidate != m.candidate {
		m.candidate = candidate
		m.since = now
	}
	if now.Sub(m.since) >= nearAfter {
		m.site = candidate
	}

	return m
}

// deviceTrips returns each site's shortest round trip to the server of the quorum device, or 0 if it is unknown.
func deviceTrips(f *Facts) map[string]time.Duration {
	if f.Device == nil {
		return nil
	}

	trips := map[string]time.Duration{}
	for i := range f.Nodes {
		n := &f.Nodes[i]
		trip := f.Device.Node(n.ID).RTT.Duration()

		if shortest := trips[n.Site]; n.Site != "" && (shortest == 0 || (trip != 0 && trip < shortest)) {
			trips[n.Site] = trip
		}
	}

	return trips
}

// deviceHost returns the node that is the quorum device's server, or runs it as a guest; 0 if none is known to.
func deviceHost(f *Facts) uint32 {
	device := f.In.Cluster.Quorum.Device
	if device == nil || device.Host == "" {
		return 0
	}

	host := device.Host
	if c := f.In.Proxmox.Placement; c != nil {
		host = cmp.Or(c.DeviceHost(), host)
	}

	for _, n := range f.Nodes {
		if n.Name == host {
			return n.ID
		}
		for _, addr := range n.Addrs {
			if isAddress(addr, host) {
				return n.ID
			}
		}
	}

	return 0
}

// deviceBeyond returns the site of a server that is not known to be a node or a guest, or else what it may fail with.
func deviceBeyond(f *Facts) (site string, unplaced whatif.Element) {
	switch c := f.In.Proxmox.Placement; {
	case c == nil, c.DeviceBeyond == nil:
		return "", ""
	case c.DeviceBeyond.Site != "":
		return c.DeviceBeyond.Site, ""
	case c.DeviceBeyond.Unsure:
		return "", whatif.ElementNode
	}

	return "", whatif.ElementSite
}

// isAddress reports whether a text is an address in its usual form.
func isAddress(addr netip.Addr, text string) bool {
	var buffer [64]byte

	return string(addr.AppendTo(buffer[:0])) == text
}
