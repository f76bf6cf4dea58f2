package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

const (
	// cephEvery is how often Ceph is asked. Each of its commands takes about 0.3 s of CPU time.
	cephEvery = 2 * time.Minute

	// cephSoon applies while a pool lacks copies or a monitor is down, and after Ceph's first failure to answer.
	cephSoon = 20 * time.Second

	// cephFor is how long an answer counts. A command that reads a hung /etc/pve cannot be ended.
	cephFor = cephEvery + time.Minute
)

// cephPools follows the monitors and pools of the cluster's own Ceph, if it has one.
type cephPools struct {
	read func(ctx context.Context) proxmox.CephData
	pve  func() proxmox.Snapshot

	newest atomic.Pointer[cephAnswer]
}

type cephAnswer struct {
	data proxmox.CephData
	at   time.Time

	// outdated replaces data when that is too old. A monitor that was down stays down in it.
	outdated proxmox.CephData
}

// Latest returns the last answer, or nil before the first.
func (c *cephPools) Latest(now time.Time) *proxmox.CephData {
	switch answer := c.newest.Load(); {
	case answer == nil:
		return nil
	case now.Sub(answer.at) > cephFor:
		return &answer.outdated
	default:
		return &answer.data
	}
}

func (c *cephPools) run(ctx context.Context) error {
	var (
		due      time.Time
		online   int
		answered = true
	)
	for pause(ctx, serversEvery) {
		pve := c.pve()
		if len(pve.CephMonitors) == 0 {
			c.newest.Store(nil)
			continue
		}

		// A node that comes or goes changes the copies.
		if now := onlineNodes(&pve); now != online {
			online, due = now, time.Time{}
		}
		if time.Now().Before(due) {
			continue
		}

		data := c.read(ctx)
		c.newest.Store(&cephAnswer{data, time.Now(), proxmox.CephData{Unknown: "Ceph does not answer", Quorum: data.Quorum}})

		degraded := slices.ContainsFunc(data.Pools, func(p proxmox.CephPool) bool { return len(p.Degraded) > 0 })
		degraded = degraded || data.Quorum != nil && !data.Quorum.Complete()
		wait := cephEvery
		if degraded || due.IsZero() || answered && data.Unknown != "" {
			wait = cephSoon
		}
		due, answered = time.Now().Add(wait), data.Unknown == ""
	}

	return nil
}

func onlineNodes(s *proxmox.Snapshot) (count int) {
	for i := range s.Nodes {
		if s.Nodes[i].Online == proxmox.Yes {
			count++
		}
	}

	return count
}
