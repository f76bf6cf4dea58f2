package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// readKnet adds the state of the link in the local knet, and how long knet may take to detect that it is dead.
func (p *path) readKnet(f *facts, knet *linkFinder) {
	if f.daemon.fresh {
		p.followKnet(knet.find(p.obs.Node, p.obs.Link), f.daemon.linksAt)
	}

	sinceFlap := totem.BackOff
	if !p.state.knetFlap.IsZero() && !p.since.IsZero() {
		sinceFlap = p.since.Sub(p.state.knetFlap)
	}

	link, _ := f.in.Cluster.Link(p.obs.Link)
	p.detect = f.linkTimers(link.Timers).DetectionLimit(sinceFlap)
}

// followKnet tracks one knet link: its state, since when it has it, and when its back-off began.
func (p *path) followKnet(link *corosync.LinkStatus, readAt time.Time) {
	m := p.state
	if link == nil || !link.Enabled {
		m.knet = KnetUnknown
		return
	}

	p.downs = link.DownCount
	p.knet = KnetDisconnected
	if link.Connected {
		p.knet = KnetConnected
	}

	changed := m.knet != p.knet
	flapped := m.knet == KnetUnknown || link.DownCount > m.downCount
	if flapped || changed {
		m.knetSince = readAt
	}
	if flapped || (changed && p.knet == KnetDisconnected) {
		m.knetFlap = readAt
	}

	m.knet = p.knet
	m.downCount = link.DownCount
}

// knetOutlasts reports whether knet still had the link up at readAt, although it had the time to detect an outage
// that began at since.
func (p *path) knetOutlasts(since, readAt time.Time) bool {
	return p.knet == KnetConnected && !readAt.Before(since.Add(p.detect))
}

// linkFinder looks up knet's links. Each search starts behind the last result, because paths and links mostly have
// the same order.
type linkFinder struct {
	links []corosync.LinkStatus
	next  int
}

// find returns the link to a node, or nil.
func (lf *linkFinder) find(node uint32, link int) *corosync.LinkStatus {
	for n := range lf.links {
		i := (lf.next + n) % len(lf.links)
		if found := &lf.links[i]; found.Node == node && found.Link == link {
			lf.next = i + 1
			return found
		}
	}
	return nil
}
