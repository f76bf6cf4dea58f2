package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// TestFlicker checks that a path that fails and recovers repeatedly remains one incident with one key.
func TestFlicker(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	since := s.now
	for range 6 {
		s.cut("b1 b2")
		s.run(800 * time.Millisecond)
		s.heal("b1")
		s.run(200 * time.Millisecond)
		s.heal("b2")
		s.run(1500 * time.Millisecond)
	}
	for _, e := range s.seen {
		if e.at > since && strings.HasPrefix(e.key, "incident") && (e.key != "incident 4,5" || e.gone) {
			t.Errorf("%s at %v\n%s", e.key, e.at, s.log())
			break
		}
	}
}

// TestStallInDowntime checks that a cut stays critical while this host stalls for a moment.
func TestStallInDowntime(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(4 * time.Second)
	since := s.now
	s.edit = func(in *checker.Input) {
		for i := range in.Paths {
			o := &in.Paths[i].Summary.Downtime
			o.HostPaused = in.Paths[i].Summary.Unanswered > 0
			o.Since = o.Since.Add(30 * time.Microsecond) // the kernel's timestamp has corrected when that probe was sent
		}
	}
	s.run(300 * time.Millisecond)
	if f, ok := s.finding("incident 4,5"); !ok || f.Severity != checker.Critical {
		t.Errorf("after %v: %+v\n%s", s.now-since, f, s.log())
	}
}

// TestBackOff checks that knet does not count as a proof of life during back-off. It has just taken the link down, and so detects the next
// downtime ten times more slowly.
func TestBackOff(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	blind := false
	s.edit = func(in *checker.Input) {
		links := append([]corosync.LinkStatus(nil), in.Status.Links...)
		for i := range links {
			if links[i].Node == 4 && s.now > 30*time.Second {
				links[i].DownCount = 1 // one quick flap that no poll has seen
			}
			if blind {
				links[i].Connected = true
			}
		}
		in.Status.Links = links
	}
	s.run(3 * time.Second)
	blind = true
	s.cut("b1")
	s.run(6 * time.Second)
	if f, ok := s.finding("peer-cut:b1"); !ok || f.Severity < checker.Warning {
		t.Errorf("%+v\n%s", f, s.log())
	}
	if _, ok := s.finding("agent-silent:b1"); ok {
		t.Errorf("knet counted as proof too early\n%s", s.log())
	}
	s.run(3 * time.Second) // it is no longer in Corosync's membership
	if f, ok := s.finding("peer-cut:b1"); !ok || f.Severity != checker.Critical {
		t.Errorf("%+v\n%s", f, s.log())
	}
}

// TestClockStepped checks that a step of the wall clock by an hour has no effect, because instants have a monotonic reading.
func TestClockStepped(t *testing.T) {
	for _, by := range []time.Duration{time.Hour, -time.Hour} {
		s := newScene(t, 3375*time.Millisecond, 1, stretched...)
		s.run(20 * time.Second)
		seen := len(s.seen)
		s.edit = func(in *checker.Input) { // only what comes from logs follows the wall clock
			in.Status.Since = in.Now.Add(by)
			in.Status.TokenAt = corosync.TokenEvents{}
		}
		s.run(20 * time.Second)
		if len(s.seen) > seen+1 {
			t.Errorf("%v: %s", by, s.log())
		}
	}
}

// TestFlickerAfterSplit checks that a single probe that gets through after the membership has changed does not end the incident.
func TestFlickerAfterSplit(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(9 * time.Second)
	for _, l := range s.linesTo("b1 b2", nil) {
		l.flash = s.now + 100*time.Millisecond
	}
	s.run(3 * time.Second)
	if f, ok := s.finding("incident 4,5"); !ok || f.Severity != checker.Critical {
		t.Errorf("%+v\n%s", f, s.log())
	}
	if o := s.last.Outcome; o == nil || !o.Happened {
		t.Errorf("outcome %+v", o)
	}
}

// TestMuted checks that after a blackout the incident remains as severe as it was until knet has taken the links up again (three pongs),
// and that the bulletins of the peers concerned cause no other incident.
func TestMuted(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.in.CutAfter = time.Second
	s.run(30 * time.Second)
	s.cutSite()
	s.run(1800 * time.Millisecond)
	s.healSite()
	s.node("b1").others[2], s.node("b1").knetDown[2] = mesh.Up, true
	s.run(1500 * time.Millisecond)
	f, ok := s.finding("incident 4,5")
	if !ok || f.Severity != checker.Critical {
		t.Errorf("%+v\n%s", f, s.log())
	}
	for _, e := range s.seen {
		if strings.HasPrefix(e.key, "incident") && e.key != "incident 4,5" {
			t.Errorf("%s at %v", e.key, e.at)
		}
	}
	s.run(2 * time.Minute)
	if s.last.Severity > checker.Warning {
		t.Errorf("not cleared\n%s", s.log())
	}
}

// TestStallAtHeal checks that an incident ends in the usual way if this host stalls just when the cut ends: it remains critical until knet
// has taken the links up again.
func TestStallAtHeal(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.in.CutAfter = time.Second
	s.run(10 * time.Second)
	s.cutSite() // an earlier downtime, long over
	s.run(300 * time.Millisecond)
	s.healSite()
	s.run(30 * time.Second)
	s.cutSite()
	s.run(3 * time.Second)
	s.healSite()
	s.edit = func(in *checker.Input) {
		for i := range in.Paths {
			in.Paths[i].Summary.Unanswered = 3
			in.Paths[i].Summary.Downtime = stats.Downtime{Since: in.Now.Add(-150 * time.Millisecond), For: 150 * time.Millisecond, HostPaused: true}
		}
	}
	s.run(100 * time.Millisecond)
	s.edit = nil
	healed := s.now
	s.run(2 * time.Second)
	if f, ok := s.finding("incident 4,5"); !ok || f.Severity != checker.Critical {
		t.Errorf("%+v\n%s", f, s.log())
	}
	if at := s.first("knet-down:b1", checker.Info); at > healed {
		t.Errorf("knet-down at %v\n%s", at, s.log())
	}
}

// TestBlipInDowntime checks that a short downtime within this host's own site does not rename a cut of the other site.
func TestBlipInDowntime(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(4 * time.Second)
	s.cut("a2 a3")
	s.run(120 * time.Millisecond)
	s.heal("a2 a3")
	s.run(3 * time.Second)
	if f, ok := s.finding("incident 4,5"); !ok || f.Severity != checker.Critical {
		t.Errorf("%+v\n%s", f, s.log())
	}
}

// TestCutJustAfterAStall checks that a stall that has ended does not explain a cut that begins a second later.
func TestCutJustAfterAStall(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)

	s.node("b1").pause = 2 * time.Second
	s.run(time.Second)
	if len(s.last.Noted) != 1 || s.last.Noted[0].Cause != incident.Stall {
		t.Fatalf("the stall is not noted:\n%s", s.log())
	}

	s.cut("b1")
	s.run(15 * time.Second)
	if len(s.last.Incidents) != 1 || s.last.Incidents[0].Cause != incident.Cut {
		t.Errorf("the cut is not named:\n%s", s.log())
	}
}
