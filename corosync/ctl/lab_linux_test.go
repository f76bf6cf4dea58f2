package ctl_test

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestMain(m *testing.M) {
	lab.Main()
	os.Exit(m.Run())
}

// rig is a real cluster with a Follower on one of its nodes.
type rig struct {
	t   *testing.T
	lab *lab.Lab
	f   *ctl.Follower
}

func newRig(t *testing.T, ctx context.Context) rig {
	t.Helper()
	lab.Require(t)
	tier.RealTime(t)
	l, err := lab.New(ctx, lab.Spec{
		Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 1}},
		Links: 2,
		Totem: []lab.Option{{Key: "token", Value: "1000"}}, // effective: 1125 ms
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return rig{t, l, followNode(t, ctx, l.Node("a1"))}
}

// followNode runs a Follower in a node's namespaces until the test ends.
func followNode(t *testing.T, ctx context.Context, n *lab.Node) *ctl.Follower {
	t.Helper()
	inNode := ctl.Exec{Prefix: []string{"nsenter", "-t", strconv.Itoa(n.HolderPID()), "-n", "-m", "-i", "-u", "-p", "-r", "--"}}
	f := ctl.New(ctl.Config{Runner: inNode, Log: ctl.LogSource{File: "/var/log/corosync/corosync.log"}})
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- f.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return f
}

// until waits for a Status that fulfils a condition, and returns when it was published.
func (r rig) until(what string, good func(corosync.Status) bool) time.Time {
	r.t.Helper()
	limit := time.After(time.Minute) // much longer than needed, for busy machines
	for {
		changed := r.f.Changed()
		if good(r.f.Status()) {
			return time.Now()
		}
		select {
		case <-changed:
		case <-limit:
			r.t.Fatalf("%s: not within a minute: %+v", what, r.f.Status())
		}
	}
}

func joined(s corosync.Status) int {
	n := 0
	for _, m := range s.Members {
		if m.Joined {
			n++
		}
	}
	return n
}

// TestPushLatency measures on a real Corosync the time between its log line about a new membership and the Status with
// the members and the votes.
func TestPushLatency(t *testing.T) {
	tier.Full(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	r := newRig(t, ctx)
	r.until("stopped", in(corosync.DaemonStopped))
	if err := r.lab.Start(ctx); err != nil {
		t.Fatal(err)
	}
	if err := r.lab.WaitFormed(ctx); err != nil {
		t.Fatal(err)
	}
	r.until("all read", func(s corosync.Status) bool { return s.Daemon == corosync.DaemonRunning && complete3(s) })

	a1, b1 := r.lab.Node("a1"), r.lab.Node("b1")
	var members, votes []time.Duration
	change := func(what string, want int, act func() error) {
		begin := time.Now()
		acted := make(chan error, 1)
		go func() { acted <- act() }() // starting a daemon returns when it responds, which may be after the membership
		known := r.until(what+": members", func(s corosync.Status) bool { return joined(s) == want })
		settled := r.until(what+": votes", func(s corosync.Status) bool { return s.Quorum.Total == want })
		if err := <-acted; err != nil {
			t.Fatal(err)
		}
		line, err := a1.Log().WaitEvent(ctx, begin, logs.NewMembership)
		if err != nil {
			t.Fatal(err)
		}
		members, votes = append(members, known.Sub(line.At)), append(votes, settled.Sub(line.At))
	}
	for range 5 {
		change("stop", 2, b1.Corosync().Stop)
		change("start", 3, func() error { return b1.Corosync().Start(ctx) })
	}
	slices.Sort(members)
	slices.Sort(votes)
	t.Logf("members known after %v", members)
	t.Logf("votes known after %v", votes)
	if members[0] > 100*time.Millisecond || votes[0] > 250*time.Millisecond { // other results may be longer because the machine is busy
		t.Errorf("members were known after %v at best, votes after %v", members[0], votes[0])
	}
}

func complete3(s corosync.Status) bool {
	return s.Quorum.Total == 3 && joined(s) == 3 && len(s.Links) == 4 && s.SRP.Known && s.Runtime.Timeouts.Token == 1125*time.Millisecond && s.Quorum.Votes[0].Name == "a1"
}

// TestRealDaemon takes a real daemon through its states.
func TestRealDaemon(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	r := newRig(t, ctx)
	if err := r.lab.Start(ctx); err != nil {
		t.Fatal(err)
	}
	if err := r.lab.WaitFormed(ctx); err != nil {
		t.Fatal(err)
	}
	r.until("all read", complete3)
	a1 := r.lab.Node("a1")

	conf, err := corosync.Parse("corosync.conf", strings.NewReader(r.lab.Conf()))
	if err != nil {
		t.Fatal(err)
	}
	if drift := corosync.Drift(conf, r.f.Status().Runtime.Values); len(drift) > 0 {
		t.Errorf("drift from a file that was just loaded: %v", drift)
	}

	begin := time.Now()
	if _, err := a1.Run(ctx, "corosync-cmapctl", "-s", "totem.token", "u32", "2000"); err != nil {
		t.Fatal(err)
	}
	took := r.until("token", func(s corosync.Status) bool { return s.Runtime.Timeouts.Token == 2125*time.Millisecond }).Sub(begin)
	t.Logf("a changed token is known after %v", took)
	if drift := corosync.Drift(conf, r.f.Status().Runtime.Values); len(drift) == 0 {
		t.Error("a token set by hand is no drift")
	}

	if err := a1.LinkDown(1); err != nil {
		t.Fatal(err)
	}
	r.until("link 1 down", func(s corosync.Status) bool {
		return slices.ContainsFunc(s.Links, func(l corosync.LinkStatus) bool { return l.Link == 1 && !l.Connected })
	})
	if err := a1.LinkUp(1); err != nil {
		t.Fatal(err)
	}

	begin = time.Now()
	if err := a1.Corosync().Pause(); err != nil {
		t.Fatal(err)
	}
	took = r.until("hanging", in(corosync.DaemonHanging)).Sub(begin)
	t.Logf("a hanging daemon is known after %v", took)
	if s := r.f.Status(); !s.Stale || s.Quorum.Total != 3 {
		t.Errorf("hanging: %+v", s)
	}
	if err := a1.Corosync().Resume(); err != nil {
		t.Fatal(err)
	}
	r.until("running", complete2)

	begin = time.Now()
	if err := a1.Corosync().Kill(); err != nil {
		t.Fatal(err)
	}
	took = r.until("stopped", in(corosync.DaemonStopped)).Sub(begin)
	t.Logf("a killed daemon is known after %v", took)
	if err := a1.Corosync().Start(ctx); err != nil {
		t.Fatal(err)
	}
	r.until("all read again", func(s corosync.Status) bool {
		return !s.Stale && s.Daemon == corosync.DaemonRunning && s.Quorum.Total == 3
	})
	if r.f.Status().LogSince.IsZero() {
		t.Error("the log file is not followed")
	}
}

// TestRealDepartures kills one real daemon, stops one in order and cuts one off. All remaining Followers have the
// correct Departures at every moment, and so has one that starts afterwards.
func TestRealDepartures(t *testing.T) {
	lab.Require(t)
	tier.RealTime(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	l, err := lab.New(ctx, lab.Spec{
		Sites: []lab.Site{{Name: "a", Nodes: 3}, {Name: "b", Nodes: 2}},
		Totem: []lab.Option{{Key: "token", Value: "1000"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := l.Start(ctx); err != nil {
		t.Fatal(err)
	}
	if err := l.WaitFormed(ctx); err != nil {
		t.Fatal(err)
	}
	followers := map[string]*ctl.Follower{}
	for _, name := range []string{"a1", "a2", "b1"} {
		followers[name] = followNode(t, ctx, l.Node(name))
	}
	// want waits until a node has the wanted Departures, and fails if one of them was ever wrong.
	want := func(what, node, want string) {
		t.Helper()
		r := rig{t, l, followers[node]}
		r.until(what+", seen by "+node, func(s corosync.Status) bool {
			var got []string
			for _, d := range s.Departures {
				name := l.Nodes()[d.Node-1].Name()
				if !d.Failed {
					name += "(stopped)"
				}
				if !strings.Contains(want+" ", name+" ") {
					t.Errorf("%s, seen by %s: %s", what, node, name)
				}
				got = append(got, name)
			}
			return strings.Join(got, " ") == want
		})
	}
	for node := range followers {
		r := rig{t, l, followers[node]}
		r.until("log followed by "+node, func(s corosync.Status) bool { return s.Quorum.Total == 5 && !s.LogSince.IsZero() })
	}

	if err := l.Node("a3").Corosync().Kill(); err != nil {
		t.Fatal(err)
	}
	for node := range followers {
		want("a3 killed", node, "a3")
	}
	if err := l.Node("b2").Corosync().Stop(); err != nil {
		t.Fatal(err)
	}
	for node := range followers {
		want("b2 stopped", node, "a3 b2(stopped)")
	}
	if err := l.Node("b1").LinkDown(0); err != nil {
		t.Fatal(err)
	}
	want("b1 cut off", "a1", "a3 b1 b2(stopped)")
	want("b1 cut off", "a2", "a3 b1 b2(stopped)")
	want("b1 cut off", "b1", "a1 a2 a3 b2(stopped)")
	followers["a1"], followers["b1"] = followNode(t, ctx, l.Node("a1")), followNode(t, ctx, l.Node("b1"))
	want("an agent that starts late", "a1", "a3 b1 b2(stopped)")
	want("an agent that starts late", "b1", "a1 a2 a3 b2(stopped)")

	if err := l.Node("b1").LinkUp(0); err != nil {
		t.Fatal(err)
	}
	for _, node := range []string{"a3", "b2"} {
		if err := l.Node(node).Corosync().Start(ctx); err != nil {
			t.Fatal(err)
		}
	}
	for node := range followers {
		r := rig{t, l, followers[node]}
		r.until("all back, seen by "+node, func(s corosync.Status) bool { return s.Quorum.Total == 5 && len(s.Departures) == 0 })
	}
}
