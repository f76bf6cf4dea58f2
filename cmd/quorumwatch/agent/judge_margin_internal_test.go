package agent

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// TestLinkReports: the time of a change of a link is exact, on its node and on a peer whose bulletin is late.
func TestLinkReports(t *testing.T) {
	start := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	status := func(at time.Duration, connected bool) corosync.Status {
		return corosync.Status{
			Daemon: corosync.DaemonRunning, LinksAt: start.Add(at),
			Links: []corosync.LinkStatus{{Node: 2, Connected: connected, DownCount: 3}, {Node: 3, Connected: true}},
		}
	}
	const clock = 1<<32*time.Millisecond - 500*time.Millisecond // of the sender at the start: it is about to wrap
	var own, peer liveMargin
	own.follow(status(0, true))
	own.follow(status(700*time.Millisecond, false))
	now := start.Add(time.Second)
	links := own.appendLocal(nil, now, 1, status(700*time.Millisecond, false))
	if len(links) != 2 || links[0].Connected || links[0].For != 300*time.Millisecond || links[0].Downs != 3 || !links[1].Connected || links[1].For != 0 {
		t.Fatalf("%+v", links)
	}
	v := mesh.PeerStatus{Node: 1, Corosync: true, Paths: []mesh.Path{{Node: 2, State: mesh.Up, KnetDown: true}, {Node: 3, State: mesh.Up}, {Node: 4}}}
	own.share(&v, now, clock+time.Second)
	left, came := now.Add(400*time.Millisecond), now.Add(405*time.Millisecond)
	views := []checker.PeerView{{PeerStatus: v, At: came}}
	links = peer.appendRemote(nil, views, map[uint32]decoded{1: {sent: record.Sent{At: left, Clock: clock + 1400*time.Millisecond}}})
	if len(links) != 2 || links[0].Connected || links[0].For != 705*time.Millisecond || !links[0].At.Equal(came) || links[1].For != 0 {
		t.Fatalf("%+v", links)
	}
	if links = peer.appendRemote(nil, views, nil); len(links) > 0 {
		t.Errorf("the same bulletin again: %+v", links)
	}
	v.Paths[0].KnetTurn = 0
	own.share(&v, now.Add(shareFor), clock)
	if v.Paths[0].KnetTurn != 0 {
		t.Error("an old change is sent")
	}
	own.follow(corosync.Status{Daemon: corosync.DaemonStopped})
	own.follow(status(2*time.Second, true))
	if own.unchanged(now.Add(time.Hour), 2, 0) != 0 {
		t.Error("a daemon that starts has changed nothing")
	}
}
