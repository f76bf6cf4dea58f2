package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file takes from a Report what the reporting node tells its peers.

// Troubles returns the findings about this node's paths that peers need in addition to the states of the paths.
func (r *Report) Troubles() []mesh.Trouble {
	var troubles []mesh.Trouble
	for i := range r.Findings {
		found := &r.Findings[i]
		if found.Severity < Warning || !found.Cause.IsStatistical() || found.Path.Link == incident.AllLinks {
			continue
		}

		peer := found.Path.A
		if peer == r.Node.ID {
			peer = found.Path.B
		}
		troubles = append(troubles, mesh.Trouble{Node: peer, Link: found.Path.Link, Cause: uint8(found.Cause)})
	}
	return troubles
}

// DeviceBulletin returns what peers need to know about this node and the quorum device.
func (r *Report) DeviceBulletin() mesh.Device {
	if r.Device == nil {
		return mesh.Device{}
	}

	n := r.Device.Node(r.Node.ID)
	b := mesh.Device{
		Known:      true,
		Daemon:     uint8(n.Daemon),
		Path:       uint8(n.Path),
		Reaches:    uint8(n.Reaches),
		Vote:       uint8(n.Vote),
		Heuristics: uint8(n.Heuristics),
		Problem:    uint8(n.Problem),
		HeardAgo:   -1,
		RTT:        n.RTT.Duration(),
		LossRatio:  n.LossRatio,
	}
	if !n.Since.IsZero() {
		b.ProblemFor = r.At.Sub(n.Since)
	}
	if !n.Heard.IsZero() {
		b.HeardAgo = max(r.At.Sub(n.Heard), 0)
	}

	return b
}

// Watchdog returns what the reporting node tells its peers about its own watchdog.
func (r *Report) Watchdog() mesh.Watchdog {
	if r.HA == nil || r.HA.Mux == Unknown {
		return mesh.Watchdog{}
	}
	i := slices.IndexFunc(r.HA.Nodes, func(n HANode) bool { return n.Name == r.Node.Name })
	if i < 0 {
		return mesh.Watchdog{}
	}

	n := &r.HA.Nodes[i]
	w := mesh.Watchdog{Known: true, Armed: uint8(n.Armed), Counting: uint8(n.Counting), Listens: r.HA.Mux == Yes}
	if !r.HA.Booted.IsZero() {
		w.Up = max(r.At.Sub(r.HA.Booted), time.Second)
	}
	if last := r.lastReset(); last != nil {
		w.ResetAgo = r.At.Sub(last.At)
		w.WasReset = last.State == outage.ResetHappened
	}
	if n.Counting != Yes {
		return w
	}

	w.Cause = uint8(max(0, slices.Index(BulletinCauses, n.Cause)))
	w.Expired = n.Certain
	if n.Reset != nil && n.NoReturn != nil {
		w.Timed = true
		w.Reset = n.Reset.durations()
		w.NoReturn = n.NoReturn.durations()
	}
	if w.Timed && n.Deadline != nil {
		w.Deadline = n.Deadline.Duration()
	}
	return w
}

// lastReset returns the newest reset of the reporting node, or nil.
func (r *Report) lastReset() *outage.Reset {
	var last *outage.Reset
	for _, incidents := range [][]Incident{r.Incidents, r.Past} {
		for k := range incidents {
			for n := range incidents[k].Resets {
				x := &incidents[k].Resets[n]
				reset := x.State == outage.ResetHappened || x.State == outage.ResetPresumed
				if x.Node == r.Node.ID && reset && !x.At.IsZero() && (last == nil || x.At.After(last.At)) {
					last = x
				}
			}
		}
	}
	return last
}

func (u *Until) durations() [3]time.Duration {
	return [3]time.Duration{u.Earliest.Duration(), u.Likely.Duration(), u.Latest.Duration()}
}

// DiskBulletin returns what the reporting node tells its peers about its system disk.
func (r *Report) DiskBulletin() mesh.Disk {
	if r.Standing == nil {
		return mesh.Disk{}
	}

	for _, d := range r.Standing.Disks {
		if d.Node.ID == r.Node.ID {
			return mesh.Disk{Fault: NumberOf(DiskFaults, d.Fault), Free: d.Free}
		}
	}

	return mesh.Disk{}
}

// BulletinCauses are the causes of a countdown by their number in a bulletin. New ones are appended.
var BulletinCauses = []proxmox.FenceCause{
	proxmox.FenceUnrenewed, proxmox.FenceNoQuorum, proxmox.FenceCorosyncStopped, proxmox.FenceCorosyncHung,
	proxmox.FencePmxcfsStopped, proxmox.FencePmxcfsHung, proxmox.FenceRing, proxmox.FenceLRMBlocked,
	proxmox.FenceCRMBlocked, proxmox.FenceKilled, proxmox.FenceRepaired, proxmox.FenceDiskFull, proxmox.FenceDiskFrozen,
	proxmox.FenceDiskFailed, proxmox.FenceJoin,
}

// PortFaultKinds are the kinds by their number in a bulletin. New ones are appended.
var PortFaultKinds = []PortFaultKind{"", PortDown, PortOutside, PortHalfDuplex, PortSlower}

// CablingBulletin returns what the reporting node tells its peers about its ports.
func (r *Report) CablingBulletin() mesh.Cabling {
	if r.Standing == nil || r.Standing.Cabling == nil {
		return mesh.Cabling{}
	}

	own := r.Standing.Cabling
	c := mesh.Cabling{Known: true, DeviceKnown: own.DeviceKnown, DeviceLinks: linkBits(own.DeviceLinks), UnknownLinks: linkBits(own.UnknownLinks)}

	if u := own.Users; u != nil {
		c.Users = mesh.Users{Known: true, StorageKnown: u.StorageKnown, Guests: linkBits(u.Guests), Storage: linkBits(u.Storage), Switch: linkBits(u.Switch)}
	}
	for _, p := range r.Standing.Ports {
		c.Ports = append(c.Ports, mesh.Part{Name: p.Name, Links: linkBits(p.Links)})
	}
	for _, s := range own.Switches {
		c.Switches = append(c.Switches, mesh.Part{ID: s.ID, Name: s.Name, Links: linkBits(s.Links)})
	}
	for _, p := range own.Faults {
		c.Faults = append(c.Faults, mesh.PortFault{
			Kind: NumberOf(PortFaultKinds, p.Kind), Port: p.Port, Links: linkBits(p.Links),
			Bond: p.Bond, Working: p.Working, Speed: p.Speed, Usual: p.Usual,
		})
	}

	return c
}

func NumberOf[W comparable](words []W, word W) uint8 { return uint8(max(slices.Index(words, word), 0)) }

func linkBits(links []int) (bits uint8) {
	for _, link := range links {
		bits |= 1 << uint(link)
	}

	return bits
}
