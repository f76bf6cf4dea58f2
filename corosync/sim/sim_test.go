package sim_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
)

func start() time.Time { return time.Date(2026, 11, 21, 4, 0, 0, 0, time.UTC) }

// downtime is a period in which paths between two groups of nodes lose all packets of a link; link -1: of all links.
type downtime struct {
	from, to time.Duration
	link     int
	cut      func(a, b uint32) bool
}

func sites(a, b uint32) bool { return (a <= 2) != (b <= 2) } // whether a path connects site a with another one

func network(downtimes ...downtime) sim.Path {
	return func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
		t := at.Sub(start())
		for _, o := range downtimes {
			if t >= o.from && t < o.to && (o.link < 0 || o.link == link) && o.cut(from, to) {
				return 0, false
			}
		}
		if sites(from, to) {
			return 5 * time.Millisecond, true
		}
		return 200 * time.Microsecond, true
	}
}

func newCluster(t *testing.T, links int, path sim.Path, change ...func(*sim.Config)) *sim.Cluster {
	t.Helper()
	cfg := sim.Config{Corosync: corosynctest.Stretched(links), Start: start(), Path: path, Seed: 1}
	for _, f := range change {
		f(&cfg)
	}
	c, err := sim.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// run advances the cluster to until, and returns the log messages of the daemons.
func run(c *sim.Cluster, until time.Duration) []sim.NodeEvent {
	var events []sim.NodeEvent
	for t := c.Now(); !t.After(start().Add(until)); t = t.Add(20 * time.Millisecond) {
		events = append(events, c.Step(t)...)
	}
	return events
}

// first returns the time of the first event of a kind since the start; -1 if there is none.
func first(events []sim.NodeEvent, kind logs.Kind, good func(sim.NodeEvent) bool) time.Duration {
	for _, e := range events {
		if e.Kind == kind && (good == nil || good(e)) {
			return e.At.Sub(start())
		}
	}
	return -1
}

func between(t *testing.T, what string, got, low, high time.Duration) {
	t.Helper()
	if got < low || got > high {
		t.Errorf("%s at %v, want %v to %v", what, got, low, high)
	}
}

// healthy returns the status that ctl reports on a healthy node of corosynctest.Stretched.
func healthy(at time.Time, node uint32, links int) corosync.Status {
	c := corosynctest.Stretched(links)
	s := corosync.Status{
		At: at, LinksAt: at, Since: at.Add(-24 * time.Hour), LogSince: at.Add(-24 * time.Hour), Daemon: corosync.DaemonRunning, Software: "3.1.10", LocalID: node,
		RingID: corosync.RingID{Rep: 1, Seq: 0x2c},
		Quorum: corosync.QuorumStatus{
			Known: true, Provider: "corosync_votequorum", Quorate: true, Expected: 5, HighestExpected: 5, Total: 5, Quorum: 3,
			Flags: []string{"Quorate"},
		},
		Runtime: c.RuntimeValues().Runtime(),
	}
	for _, n := range c.Nodes {
		for l := range links {
			if n.ID != node {
				s.Links = append(s.Links, corosync.LinkStatus{Node: n.ID, Link: l, Enabled: true, Connected: true, MTU: 1397, DownCount: 1})
			}
		}
		s.Members = append(s.Members, corosync.Member{ID: n.ID, Joined: true, JoinCount: 1, ConfigVersion: 7})
		s.Quorum.Votes = append(s.Quorum.Votes, corosync.MemberVotes{ID: n.ID, Votes: 1, Name: n.Name})
	}
	return s
}

func TestHealthy(t *testing.T) {
	c := newCluster(t, 2, network())
	if events := run(c, 10*time.Minute); len(events) > 0 {
		t.Errorf("a healthy cluster logged %+v", events[0])
	}
	got := c.Status(3)
	want := healthy(c.Now(), 3, 2)
	want.Since, want.LogSince, want.RingID, want.SRP = got.Since, got.LogSince, got.RingID, got.SRP
	want.Runtime.Values = got.Runtime.Values
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("differs from the fixture: %s", d)
	}
	conf := corosynctest.Stretched(2)
	if drift := corosync.Drift(conf, got.Runtime.Values); len(drift) > 0 {
		t.Errorf("drift %v", drift)
	}
}

// TestCut: after a cut of 20 s between two sites, the sequence of events and their times are those of Corosync
// (effective token 3375 ms, consensus 4050 ms).
func TestCut(t *testing.T) {
	c := newCluster(t, 1, network(downtime{10 * time.Second, 30 * time.Second, -1, sites}))
	events := run(c, 12*time.Second)
	between(t, "link down", first(events, logs.LinkDown, nil), 10700*time.Millisecond, 12*time.Second)
	between(t, "no links", first(events, logs.NoLinks, nil), 10700*time.Millisecond, 12*time.Second)
	events = append(events, run(c, 16*time.Second)...)
	between(t, "token warning", first(events, logs.TokenLate, nil), 11800*time.Millisecond, 12700*time.Millisecond)
	lost := first(events, logs.TokenLost, nil)
	between(t, "token lost", lost, 12600*time.Millisecond, 13500*time.Millisecond)
	if s := c.Status(1); !s.Quorum.Quorate || s.Quorum.Total != 5 || s.TokenAt.Warned.IsZero() {
		t.Errorf("during gather the old quorum stands: %+v", s.Quorum)
	}
	events = append(events, run(c, 29*time.Second)...)
	split := first(events, logs.NewMembership, func(e sim.NodeEvent) bool { return len(e.IDs("left")) > 0 })
	between(t, "split", split, lost+4*time.Second, lost+5*time.Second)
	for node := uint32(1); node <= 5; node++ {
		s := c.Status(node)
		quorate, total, rep := node > 2, 3, uint32(3)
		if node <= 2 {
			total, rep = 2, 1
		}
		if s.Quorum.Quorate != quorate || s.Quorum.Total != total || s.Quorum.Quorum != 3 || s.Quorum.Expected != 5 || len(s.Quorum.Votes) != total || s.RingID.Rep != rep {
			t.Errorf("node %d: %v %+v", node, s.RingID, s.Quorum)
		}
		joined := 0
		for _, m := range s.Members {
			if m.Joined {
				joined++
			}
		}
		if joined != total || len(s.Members) != 5 {
			t.Errorf("node %d: members %+v", node, s.Members)
		}
		for _, l := range s.Links {
			if l.Connected != ((l.Node <= 2) == (node <= 2)) {
				t.Errorf("node %d: %+v", node, l)
			}
		}
	}
	inquorate := first(events, logs.QuorumLost, func(e sim.NodeEvent) bool { return e.Node == 1 })
	between(t, "quorum loss", inquorate, split, split+time.Second)

	events = run(c, 45*time.Second)
	up := first(events, logs.LinkUp, nil)
	between(t, "link up", up, 31*time.Second, 34*time.Second)
	merged := first(events, logs.NewMembership, func(e sim.NodeEvent) bool { return e.Node == 1 && len(e.IDs("joined")) == 3 })
	between(t, "merge", merged, up, up+2*time.Second)
	for node := uint32(1); node <= 5; node++ {
		if s := c.Status(node); !s.Quorum.Quorate || s.Quorum.Total != 5 || len(s.Departures) > 0 || s.Members[4].JoinCount+s.Members[0].JoinCount != 3 || s.RingID.Rep != 1 {
			t.Errorf("node %d after the merge: %+v %+v", node, s.Quorum, s.Members)
		}
	}
	if s := c.Status(1); s.SRP.TimeSinceToken > time.Second {
		t.Errorf("counters %+v", s.SRP)
	}
}

// TestSecondLink: if the first of two links fails, the token is not lost.
func TestSecondLink(t *testing.T) {
	c := newCluster(t, 2, network(downtime{30 * time.Second, time.Hour, 0, sites}))
	events := run(c, 5*time.Minute)
	if first(events, logs.LinkDown, nil) < 0 || first(events, logs.TokenLost, nil) >= 0 || first(events, logs.NewMembership, nil) >= 0 {
		t.Errorf("link down %v, token lost %v, membership %v", first(events, logs.LinkDown, nil), first(events, logs.TokenLost, nil), first(events, logs.NewMembership, nil))
	}
	if s := c.Status(1); !s.Quorum.Quorate || len(s.Links) != 8 || s.Links[2].Connected || !s.Links[3].Connected {
		t.Errorf("%+v", s.Links)
	}
}

func TestDaemons(t *testing.T) {
	c := newCluster(t, 1, network())
	run(c, 5*time.Second)
	c.StopDaemon(5)
	events := run(c, 10*time.Second)
	left := first(events, logs.NewMembership, func(e sim.NodeEvent) bool { return e.Node == 1 && e.ID("left") == 5 })
	between(t, "orderly leave", left, 5*time.Second, 6*time.Second)
	if at := first(events, logs.LeaveMissing, nil); at >= 0 {
		t.Errorf("goodbye missed at %v", at)
	}
	if d := c.Status(1).Departures; len(d) != 1 || d[0].Node != 5 || d[0].Failed || d[0].At.Sub(start()) != left {
		t.Errorf("departures after an orderly leave: %+v", d)
	}
	if s := c.Status(5); s.Daemon != corosync.DaemonStopped || !s.Stale || s.Quorum.Total != 5 || s.Reason == "" {
		t.Errorf("stopped: %+v", s)
	}
	c.StartDaemon(5)
	events = run(c, 20*time.Second)
	if s := c.Status(5); s.Daemon != corosync.DaemonRunning || s.Stale || s.Quorum.Total != 5 || !s.Quorum.Quorate {
		t.Errorf("started: %+v", s)
	}
	if first(events, logs.CorosyncStart, func(e sim.NodeEvent) bool { return e.Node == 5 }) < 0 {
		t.Error("no start in the log")
	}

	c.KillDaemon(4)
	events = run(c, 40*time.Second)
	between(t, "link down after a kill", first(events, logs.LinkDown, nil), 20*time.Second, 20800*time.Millisecond)
	between(t, "membership after a kill", first(events, logs.NewMembership, func(e sim.NodeEvent) bool { return e.ID("left") == 4 }), 26*time.Second, 29*time.Second)
	if d := c.Status(1).Departures; len(d) != 1 || d[0].Node != 4 || !d[0].Failed {
		t.Errorf("departures after a kill: %+v", d)
	}

	c.Pause(2, 6*time.Second)
	if s := c.Status(2); s.Daemon != corosync.DaemonHanging || !s.Stale {
		t.Errorf("paused: %+v", s.Daemon)
	}
	events = run(c, 60*time.Second)
	if s := c.Status(2); s.Daemon != corosync.DaemonRunning || s.Quorum.Total != 4 {
		t.Errorf("after the pause: %v %+v", s.Daemon, s.Quorum)
	}
	if first(events, logs.NotScheduled, func(e sim.NodeEvent) bool { return e.Node == 2 && e.Millis("stall") == 6*time.Second }) < 0 {
		t.Error("the stall was not logged")
	}
	c.PowerOff(1)
	run(c, 75*time.Second)
	if s := c.Status(3); s.Quorum.Total != 3 || !s.Quorum.Quorate || s.RingID.Rep != 2 {
		t.Errorf("after a loss of power: %v %+v", s.RingID, s.Quorum)
	}
	if s := c.Status(9); s.Daemon != corosync.DaemonAbsent {
		t.Errorf("a node that is none: %+v", s)
	}
}

func TestCold(t *testing.T) {
	c := newCluster(t, 1, network(), func(cfg *sim.Config) { cfg.Cold = true })
	if s := c.Status(1); s.Daemon != corosync.DaemonStopped || s.Stale || s.Quorum.Known {
		t.Errorf("never ran: %+v", s)
	}
	for node := uint32(1); node <= 3; node++ {
		c.StartDaemon(node)
	}
	events := run(c, 20*time.Second)
	if s := c.Status(1); !s.Quorum.Quorate || s.Quorum.Total != 3 {
		t.Errorf("%+v", s.Quorum)
	}
	if first(events, logs.QuorumGained, func(e sim.NodeEvent) bool { return e.Node == 1 }) < 0 {
		t.Error("quorum was not logged")
	}
}

func TestWaitForAll(t *testing.T) {
	c := newCluster(t, 1, network(), func(cfg *sim.Config) { cfg.Cold, cfg.Corosync.Quorum.WaitForAll = true, true })
	for node := uint32(1); node <= 4; node++ {
		c.StartDaemon(node)
	}
	run(c, 20*time.Second)
	if s := c.Status(1); s.Quorum.Quorate || s.Quorum.Total != 4 || !slices.Contains(s.Quorum.Flags, "WaitForAll") {
		t.Errorf("four of five: %+v", s.Quorum)
	}
	c.StartDaemon(5)
	run(c, 40*time.Second)
	if s := c.Status(1); !s.Quorum.Quorate {
		t.Errorf("all: %+v", s.Quorum)
	}
	c.StopDaemon(2)
	run(c, 50*time.Second)
	c.StartDaemon(2)
	run(c, 70*time.Second)
	if s := c.Status(2); !s.Quorum.Quorate || s.Quorum.Total != 5 {
		t.Errorf("back among quorate peers: %+v", s.Quorum)
	}
}

// TestTexts: all log messages of the daemons are in the catalogue of real messages.
func TestTexts(t *testing.T) {
	noise := rand.New(rand.NewPCG(1, 2))
	path := network(downtime{20 * time.Second, 40 * time.Second, -1, sites})
	c := newCluster(t, 2, func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
		if noise.Float64() < 0.02 {
			return 0, false
		}
		return path(from, to, link, at)
	})
	events := run(c, time.Minute)
	c.Pause(3, 4*time.Second)
	events = append(events, run(c, 80*time.Second)...)
	c.StopDaemon(4)
	events = append(events, run(c, 90*time.Second)...)
	c.StartDaemon(4)
	events = append(events, run(c, 2*time.Minute)...)
	kinds := map[logs.Kind]bool{}
	for _, e := range events {
		if e.Kind == "" {
			t.Errorf("%+v", e)
		}
		kinds[e.Kind] = true
	}
	if len(kinds) < 12 {
		t.Errorf("only %v", kinds)
	}
}

// TestDeterministic: equal clusters have equal events for any size of the steps.
func TestDeterministic(t *testing.T) {
	record := func(step time.Duration) string {
		c := newCluster(t, 1, network(downtime{3 * time.Second, 9 * time.Second, -1, sites}))
		var b strings.Builder
		for at := start(); at.Before(start().Add(30 * time.Second)); at = at.Add(step) {
			for _, e := range c.Step(at) {
				fmt.Fprintln(&b, e.At, e.Node, e.Text)
			}
		}
		return b.String()
	}
	want := record(20 * time.Millisecond)
	for _, step := range []time.Duration{20 * time.Millisecond, time.Millisecond, 3 * time.Second} {
		if got := record(step); got != want || got == "" {
			t.Errorf("steps of %v: %s", step, cmp.Diff(want, got))
		}
	}
}

func TestDriver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := sim.New(sim.Config{Corosync: corosynctest.Stretched(1), Start: time.Now(), Path: func(_, _ uint32, _ int, _ time.Time) (time.Duration, bool) {
			return time.Millisecond, true
		}})
		if err != nil {
			t.Fatal(err)
		}
		d := sim.NewDriver(c, 0)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 2)
		go func() { ended <- d.Run(ctx) }()
		daemon := d.Daemon(1)
		go func() { ended <- daemon.Run(ctx) }()
		if s := daemon.Status(); !s.Quorum.Quorate || d.Daemon(9) != nil {
			t.Errorf("%+v", s)
		}
		time.Sleep(time.Minute)
		begin := time.Now()
		d.Do(func(c *sim.Cluster) { c.StopDaemon(5) })
		for changed := daemon.Changed(); daemon.Status().Quorum.Total == 5; changed = daemon.Changed() {
			<-changed
		}
		if took := time.Since(begin); took > time.Second {
			t.Errorf("known after %v", took)
		}
		n := 0
		for end := time.Now().Add(time.Minute); time.Now().Before(end); n++ {
			<-daemon.Changed()
		}
		if n > 130 {
			t.Errorf("%d changes in a quiet minute", n)
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
