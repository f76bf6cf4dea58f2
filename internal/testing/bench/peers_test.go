//go:build linux

package bench

import (
	"context"
	"encoding/json"
	"math"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

const (
	fullSize      = 1472
	fullInterval  = 500 * time.Millisecond
	bulletinEvery = 250 * time.Millisecond
	sentSlots     = 40 // of the paths' past, in each bulletin
)

func network() probe.Network { return udp.Network{} }

func newPacer() (probe.Pacer, error) { return udp.NewPacer() }

func meshKey(*corosync.Config) (stamp.Master, error) {
	return stamp.DeriveKey([]byte(strings.Repeat("k", 128)))
}

// stillDaemon is a healthy Corosync with all members. It updates its status as often as corosync/ctl does.
type stillDaemon struct {
	status  atomic.Pointer[corosync.Status]
	changed atomic.Pointer[chan struct{}]
}

func newStillDaemon(c cluster) (*stillDaemon, error) {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(c.conf()))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	s := corosync.Status{
		At: now, LinksAt: now, Since: now, Daemon: corosync.DaemonRunning, Software: "3.1.10", LocalID: 1,
		RingID: corosync.RingID{Rep: 1, Seq: 44},
		Quorum: corosync.QuorumStatus{
			Known: true, Provider: "corosync_votequorum", Quorate: true, Expected: c.Nodes, HighestExpected: c.Nodes,
			Total: c.Nodes, Quorum: c.Nodes/2 + 1, Flags: []string{"Quorate"},
		},
		SRP:     corosync.SRPStats{Known: true, TimeSinceToken: 120 * time.Millisecond},
		Runtime: conf.RuntimeValues().Runtime(),
	}
	for _, n := range conf.Nodes {
		for link := range c.Links {
			if n.ID != s.LocalID {
				s.Links = append(s.Links, corosync.LinkStatus{
					Node: n.ID, Link: link, Enabled: true, Connected: true, MTU: 65535,
				})
			}
		}
		s.Members = append(s.Members, corosync.Member{ID: n.ID, Joined: true, JoinCount: 1, ConfigVersion: 7})
		s.Quorum.Votes = append(s.Quorum.Votes, corosync.MemberVotes{ID: n.ID, Votes: 1, Name: n.Name})
	}
	d := &stillDaemon{}
	d.status.Store(&s)
	d.changed.Store(new(make(chan struct{})))
	return d, nil
}

// Run renews the links every two seconds, as ctl does.
func (d *stillDaemon) Run(ctx context.Context) error {
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-tick.C:
			s := *d.status.Load()
			s.At, s.LinksAt = now, now
			d.status.Store(&s)
			close(*d.changed.Swap(new(make(chan struct{}))))
		}
	}
}

func (d *stillDaemon) Status() corosync.Status  { return *d.status.Load() }
func (d *stillDaemon) Changed() <-chan struct{} { return *d.changed.Load() }
func (d *stillDaemon) Hurry()                   {}

// newPeersRole returns all other nodes, without a judge: they probe node 1, answer it and send bulletins.
func newPeersRole(c cluster) (run func(context.Context) error, answer func(question string) string, err error) {
	key, err := meshKey(nil)
	if err != nil {
		return nil, nil, err
	}
	var probers []*probe.Prober
	for node := 2; node <= c.Nodes; node++ {
		p, err := probe.New(probe.Config{Network: network(), NewPacer: newPacer, Key: key, Flows: probe.Flows, Priority: 6, TOS: 0x10})
		if err != nil {
			return nil, nil, err
		}
		var targets []probe.Target
		for link := range c.Links {
			targets = append(targets, probe.Target{
				Local: netip.MustParseAddr(meshAddr(link, node)), Remote: netip.MustParseAddr(meshAddr(link, 1)),
				Port: c.Port, Interval: meshInterval, FullSize: fullSize, FullInterval: fullInterval, TOS: 0x10, Priority: 6,
			})
		}
		p.SetTargets(targets)
		probers = append(probers, p)
	}
	run = func(ctx context.Context) error {
		var wg sync.WaitGroup
		for i, p := range probers {
			wg.Go(func() { _ = p.Run(ctx) })
			wg.Go(func() { c.updateBulletin(ctx, p, i+2) })
		}
		wg.Wait()
		return nil
	}
	return run, func(string) string { return total(probers) }, nil
}

// updateBulletin renews the bulletin of a peer as an agent does.
func (c cluster) updateBulletin(ctx context.Context, p *probe.Prober, node int) {
	tick := time.NewTicker(bulletinEvery)
	defer tick.Stop()
	began := time.Now()
	for sequence := uint32(1); ; sequence++ {
		v := c.healthyView(node, sequence)
		v.DeliveryWindow = mesh.DeliveryWindow{
			Slot: meshInterval, Next: uint64(time.Since(began) / meshInterval), Clock: uint32(p.Clock() / time.Millisecond), Window: sentSlots,
		}
		p.SetBulletin(mesh.EncodeMax(nil, v, probe.BulletinRoom(fullSize-20)))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (c cluster) healthyView(node int, sequence uint32) mesh.PeerStatus {
	v := mesh.PeerStatus{
		Node: uint32(node), Sequence: sequence, Interval: meshInterval, Corosync: true, Quorate: true, RingRep: 1, RingSeq: 44,
		Members: c.Nodes, Token: c.token(), ConfigVersion: 7,
	}
	for peer := 1; peer <= c.Nodes; peer++ {
		for link := range c.Links {
			if peer != node {
				wobble := time.Duration(20 * math.Sin(float64(sequence)+float64(peer))) // so that no two bulletins are equal
				v.Paths = append(v.Paths, mesh.Path{
					Node: uint32(peer), Link: link, State: mesh.Up, SilentFor: 20 * time.Millisecond, WorstGap: 3 * time.Millisecond,
					RTT: (100 + wobble) * time.Microsecond, In: mesh.Record{Runs: []mesh.Run{{Slots: sentSlots}}},
				})
			}
		}
	}
	return v
}

func total(probers []*probe.Prober) string {
	var sum counts
	for _, p := range probers {
		c := p.Counters()
		sum.Sent += c.Sent
		sum.Replies += c.Replies
		sum.Requests += c.Requests
		sum.Reflected += c.Reflected
	}
	text, err := json.Marshal(sum)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
