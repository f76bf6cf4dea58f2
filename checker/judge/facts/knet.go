package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// readKnet adds the state of the link in the local knet, and how long knet may take to detect that it is dead.
func (p *Path) readKnet(f *Facts, knet *LinkFinder) {
	if f.Daemon.Fresh {
		p.followKnet(knet.Find(p.Obs.Node, p.Obs.Link), f.Daemon.LinksAt)
	}

	sinceFlap := totem.BackOff
	if !p.State.knetFlap.IsZero() && !p.Since.IsZero() {
		sinceFlap = p.Since.Sub(p.State.knetFlap)
	}

	link, _ := f.In.Cluster.Link(p.Obs.Link)
	p.detect = f.LinkTimers(link.Timers).DetectionLimit(sinceFlap)
}

// followKnet tracks one knet link: its state, since when it has it, and when its back-off began.
func (p *Path) followKnet(link *corosync.LinkStatus, readAt time.Time) {
	m := p.State
	if link == nil || !link.Enabled {
		m.knet = checker.KnetUnknown
		return
	}

	p.Downs = link.DownCount
	p.Knet = checker.KnetDisconnected
	if link.Connected {
		p.Knet = checker.KnetConnected
	}

	changed := m.knet != p.Knet
	flapped := m.knet == checker.KnetUnknown || link.DownCount > m.downCount
	if flapped || changed {
		m.KnetSince = readAt
	}
	if flapped || (changed && p.Knet == checker.KnetDisconnected) {
		m.knetFlap = readAt
	}

	m.knet = p.Knet
	m.downCount = link.DownCount
}

// knetOutlasts reports whether knet still had the link up at readAt, although it had the time to detect a downtime
// that began at since.
func (p *Path) knetOutlasts(since, readAt time.Time) bool {
	return p.Knet == checker.KnetConnected && !readAt.Before(since.Add(p.detect))
}

// LinkFinder looks up knet's links. Each search starts behind the last result, because paths and links mostly have
// the same order.
type LinkFinder struct {
	Links []corosync.LinkStatus
	next  int
}

// Find returns the link to a node, or nil.
func (lf *LinkFinder) Find(node uint32, link int) *corosync.LinkStatus {
	for n := range lf.Links {
		i := (lf.next + n) % len(lf.Links)
		if found := &lf.Links[i]; found.Node == node && found.Link == link {
			lf.next = i + 1
			return found
		}
	}
	return nil
}
