package whatif

import (
	"math/bits"
	"slices"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// prediction is a Cost in the terms of a layout.
type prediction struct {
	failed                  uint64 // members that fail themselves
	keeps, loses, undecided uint64
	certain                 bool // some member loses quorum, whichever way the doubts are resolved
	doubt                   Doubt
	writes                  proxmox.Tri // HA can renew its watchdogs over the links that are left
	spare                   int
	parts                   []part // if all that is unknown works
	ceph                    cephResult
	deviceLoss              string // a clause to append, with its semicolon, if the quorum device fails too, or may
	unplaced                bool   // see Cost.DeviceUnplaced
}

func (p *prediction) mayFail() proxmox.Tri {
	switch {
	case p.certain:
		return proxmox.No
	case p.doubt != "":
		return proxmox.Unknown
	}

	return proxmox.Yes
}

// worseThan reports whether p puts more at stake than the same failure in the healthy cluster. Missing data alone makes
// nothing worse.
func (p *prediction) worseThan(usual prediction) bool {
	atStake := func(p *prediction) int { return bits.OnesCount64(p.loses | p.undecided) }

	switch now, then := p.mayFail(), usual.mayFail(); {
	case p.ceph.quorum.harm() > usual.ceph.quorum.harm() && usual.ceph.quorum != "":
		return true
	case now == proxmox.Yes:
		return false
	case now == proxmox.Unknown:
		return then == proxmox.Yes && (p.doubt == DoubtRing || p.doubt == DoubtFailing)
	case then != proxmox.No:
		return true
	}

	return p.keeps|p.undecided == 0 && usual.keeps != 0 || bits.OnesCount64(p.loses) > atStake(&usual)
}

// predict returns who keeps quorum with what still works. It tries each way in which the unknown facts may turn out.
func (l *layout) predict(w connectivity) prediction {
	running := l.running(&w)
	p := prediction{failed: w.down &^ l.whole.down, keeps: running, loses: running, certain: true, parts: l.partitions(&w)}

	for _, variant := range l.deviceVariants(w, p.parts) {
		var keeps, loses uint64
		for _, part := range l.partitions(&variant) {
			switch {
			case !part.Quorate:
				loses |= part.nodes
			case part.unstable:
				p.doubt = DoubtRing
			default:
				keeps |= part.nodes
			}
		}

		p.keeps &= keeps
		p.loses &= loses
		p.certain = p.certain && (loses != 0 || running == 0)
	}

	p.undecided = running &^ (p.keeps | p.loses)
	switch {
	case p.doubt != "":
	case p.undecided != 0:
		p.doubt = DoubtDevice
	case w.nearDevice && slices.ContainsFunc(p.parts, func(p part) bool { return p.Quorate && p.Decisive }):
		p.doubt = DoubtDeviceSite
	case l.dependsOn(w, &l.faults.failing, p.keeps):
		p.doubt = DoubtFailing
	case l.dependsOn(w, &l.faults.unobserved, p.keeps) && l.losesLinks(&w):
		p.doubt = DoubtUnobserved
	}

	p.writes = l.letsHAWrite(w, p.keeps|p.undecided)
	p.deviceLoss = l.deviceLossWords(&w, p.parts)
	p.unplaced = l.needsUnplacedDevice(&w, p.parts)
	p.ceph = l.cephAfter(&w, p.keeps|p.undecided)
	if p.keeps != 0 && p.doubt == "" {
		p.spare = l.certainSpare(w)
	}

	return p
}

// certainSpare returns how many arbitrary nodes may fail at once. It counts the quorum device only if that is certain
// to vote.
func (l *layout) certainSpare(w connectivity) (spare int) {
	w.noDevice |= l.faults.deviceUnknown
	w.device = w.device && l.faults.apart == 0

	for _, p := range l.partitions(&w) {
		if p.Quorate {
			spare = l.spare(p)
		}
	}

	return spare
}

// deviceVariants returns w with each extreme of what is unknown about the quorum device: which nodes reach it, and
// whether absent nodes compete for its vote.
func (l *layout) deviceVariants(w connectivity, parts []part) []connectivity {
	variants := []connectivity{w}
	if !w.device {
		return variants
	}

	if unknown := l.faults.deviceUnknown & l.running(&w); unknown != 0 {
		without := func(nodes uint64) {
			variant := w
			variant.noDevice |= nodes
			variants = append(variants, variant)
		}

		without(unknown)
		for _, p := range parts {
			without(unknown & p.nodes)
			without(unknown &^ p.nodes)
		}
	}

	// The server decides again only when the membership changes.
	changes := len(parts) != 1 || w.down != l.whole.down
	if changes && l.faults.apart != 0 {
		for _, variant := range slices.Clone(variants) {
			variant.rivals = l.faults.apart
			variants = append(variants, variant)
		}
	}

	return variants
}

// dependsOn reports whether two nodes that keep quorum reach each other only over doubtful paths.
func (l *layout) dependsOn(w connectivity, doubtful *pairSet, keeps uint64) bool {
	without := w
	without.doubted = doubtful

	for node := range each(keeps) {
		if l.peers(&w, node) != l.peers(&without, node) {
			return true
		}
	}

	return false
}

// losesLinks reports whether a failure takes a link from two members that nobody observes. Their membership shows
// that some link between them works, but not which one.
func (l *layout) losesLinks(w *connectivity) bool {
	for node := range each(l.running(w)) {
		for link := range l.Links {
			lost := l.peersOn(&l.whole, node, link) &^ l.peersOn(w, node, link) & l.running(w)
			for other := range l.Links {
				if lost&l.peersOn(w, node, other)&l.faults.unobserved[other][node] != 0 {
					return true
				}
			}
		}
	}

	return false
}
