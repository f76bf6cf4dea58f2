package judge_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

const t125 = 3375 * time.Millisecond // token 3000 with a coefficient of 125 and five nodes

// stop stops a peer's agent. With announced, the agent announces that before.
func (s *scene) stop(name string, announced bool) {
	s.node(name).leaving = announced
	s.run(600 * time.Millisecond) // the last bulletin gets through
	s.node(name).agentDead = s.now
}

// setKnet sets the state of the local knet's links to these nodes, as read just now.
func (s *scene) setKnet(connected bool, names ...string) {
	s.edit = func(in *checker.Input) {
		links := append([]corosync.LinkStatus(nil), in.Status.Links...)
		for i := range links {
			for _, name := range names {
				if links[i].Node == s.node(name).id {
					links[i].Connected = connected
				}
			}
		}
		in.Status.Links, in.Status.LinksAt = links, in.Now
	}
}

// atMost fails the test if a finding since then was worse than most.
func (s *scene) atMost(since time.Duration, most checker.Severity) {
	s.t.Helper()
	if w := s.worst(since); w > most {
		s.t.Errorf("worst %v, want at most %v\n%s", w, most, s.log())
	}
}

// stays fails the test if the finding with that key is absent or has another severity at any time during the next d.
func (s *scene) stays(key string, severity checker.Severity, d time.Duration) {
	s.t.Helper()
	for end := s.now + d; s.now < end; {
		s.run(frame)
		if f, ok := s.finding(key); !ok || f.Severity != severity {
			s.t.Errorf("at %v %s is %v (present: %v), want %v\n%s", s.now, key, f.Severity, ok, severity, s.log())
			return
		}
	}
}

// TestReplyInBlackout checks that a downtime continues, with its age, if single probes get through a blackout.
func TestReplyInBlackout(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	cut := s.now
	s.cutSite()
	s.run(5 * time.Second)
	for range 4 {
		for _, l := range s.linesTo("b1 b2", nil) {
			l.flash = s.now + 60*time.Millisecond
		}
		s.stays("incident 4,5", checker.Critical, 1100*time.Millisecond)
	}
	for _, e := range s.seen {
		if e.at > cut && strings.Contains(e.title, "work again") {
			t.Errorf("at %v: %s", e.at, e.title)
		}
	}
	if f, _ := s.finding("path-gap:b1/link0"); s.start.Add(cut + 200*time.Millisecond).Before(f.Since) {
		t.Errorf("the gap began at %v, want %v", f.Since.Sub(s.start), cut)
	}
}

// TestExcusedStallInBlackout checks that a stall of this host during a blackout does not end the downtime, although the statistics of the
// probes then begin a new one.
func TestExcusedStallInBlackout(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(5 * time.Second)
	s.edit = func(in *checker.Input) {
		for i := range in.Paths {
			if sum := &in.Paths[i].Summary; sum.Unanswered > 0 {
				sum.Unanswered, sum.Downtime.HostPaused = 3, true
				sum.Downtime.Since, sum.Downtime.For = in.Now.Add(-150*time.Millisecond), 150*time.Millisecond
			}
		}
	}
	s.stays("incident 4,5", checker.Critical, 500*time.Millisecond)
	s.edit = nil
	s.stays("incident 4,5", checker.Critical, 5*time.Second)
}

// TestBackAfterSplit checks that after a split the incident lasts until the membership includes the nodes again, although probes pass
// before.
func TestBackAfterSplit(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(9 * time.Second)
	s.healSite()
	s.node("b1").left, s.node("b2").left = true, true // not merged yet
	s.stays("incident 4,5", checker.Critical, 8*time.Second)
	s.node("b1").left, s.node("b2").left = false, false
	s.run(2 * time.Minute)
	if s.last.Severity > checker.Info {
		t.Errorf("not cleared\n%s", s.log())
	}
}

// TestFlapWithoutAgent checks that a knet flap of 1.6 s is no cut if the peer's agent has been gone for a long time.
func TestFlapWithoutAgent(t *testing.T) {
	tier.Long(t)

	for _, announced := range []bool{true, false} {
		s := newScene(t, t125, 1, stretched...)
		s.run(30 * time.Second)
		s.stop("b1", announced)
		s.run(10 * time.Minute)
		flap := s.now
		s.setKnet(false, "b1")
		s.run(1600 * time.Millisecond)
		s.edit = nil
		s.run(20 * time.Second)
		s.atMost(flap, checker.Warning)
		if s.last.Severity > checker.Info {
			t.Errorf("announced %v: not cleared\n%s", announced, s.log())
		}
		for _, e := range s.seen {
			if e.at > flap && strings.Contains(e.title, "unreachable on all links for 10") {
				t.Errorf("announced %v: old silence counts: %s", announced, e.title)
			}
		}
	}
}

// TestStatusLostWithoutAgent checks that agents which have been gone for a long time do not become a cut when Corosync's answers become
// stale.
func TestStatusLostWithoutAgent(t *testing.T) {
	tier.Long(t)

	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.node("b1").agentDead, s.node("b2").agentDead = s.now, s.now
	s.run(5 * time.Minute)
	s.in.Status.TokenAt.Warned = s.start.Add(s.now) // unrelated
	s.edit = func(in *checker.Input) { in.Status.TokenAt.Warned = s.in.Status.TokenAt.Warned }
	s.run(5 * time.Minute)
	lost, warned := s.now, s.in.Status.TokenAt.Warned
	s.edit = func(in *checker.Input) { in.Status.Stale, in.Status.TokenAt.Warned = true, warned }
	s.run(10 * time.Second)
	for _, e := range s.seen {
		if e.at > lost && strings.Contains(e.key, "-cut:") && !e.gone {
			t.Errorf("%s %v at %v: %s", e.key, e.severity, e.at, e.title)
		}
	}
	if _, ok := s.finding("agent-silent:b1"); !ok {
		t.Errorf("agent-silent is gone\n%s", s.log())
	}
}

// TestOldEvidence checks that a token warning long after a peer became silent does not confirm a cut of that peer.
func TestOldEvidence(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.knetOff = true
	s.edit = func(in *checker.Input) { in.Status = s.in.Status }
	s.run(30 * time.Second)
	s.node("b1").agentDead = s.now
	s.run(time.Minute)
	late := s.now
	s.in.Status.TokenAt.Warned = s.start.Add(s.now)
	s.run(10 * time.Second)
	s.atMost(late, checker.Warning)
}

// TestSplitThenStale checks that a cut lasts when Corosync's answers become stale after a split.
func TestSplitThenStale(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(9 * time.Second)
	for _, l := range s.linesTo("b1 b2", nil) {
		l.flash = s.now + 400*time.Millisecond // a new downtime begins, without these members
	}
	s.run(time.Second)
	s.edit = func(in *checker.Input) { in.Status.Stale = true }
	s.stays("incident 4,5", checker.Critical, 10*time.Second)
}

// TestAloneWithoutCorosync checks that no cut is critical on a node without Corosync, without a route and without any answer so far.
func TestAloneWithoutCorosync(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.knetOff = true
	for _, l := range s.lines {
		l.err, l.noAnswer = "network is unreachable", true
	}
	s.edit = func(in *checker.Input) {
		in.Status, in.Views = corosync.Status{Daemon: corosync.DaemonStopped}, nil
	}
	s.run(20 * time.Second)
	for _, e := range s.seen {
		if strings.HasPrefix(e.key, "peer-cut") && e.severity > checker.Warning {
			t.Errorf("critical at %v: %s", e.at, e.title)
		}
	}
}

// TestNoConfigYet checks that no finding claims a last good corosync.conf if there never was one.
func TestNoConfigYet(t *testing.T) {
	_, r := judge.Step(judge.State{}, checker.Input{Now: time.Unix(1e9, 0), ConfigErr: "corosync.conf: no such file"})
	if len(r.Findings) == 0 || strings.Contains(r.Findings[0].Title.String(), "stays in effect") {
		t.Errorf("%+v", r.Findings)
	}
}

// TestForgedRefusal checks messages that the probe port is closed (ICMP), which anybody who sees the probes can forge. They do not hide a
// cut that knet reports, and without knet the silence remains a warning.
func TestForgedRefusal(t *testing.T) {
	for _, knetOff := range []bool{false, true} {
		s := newScene(t, 3375*time.Millisecond, 1, stretched...)
		if s.knetOff = knetOff; knetOff {
			s.in.Status = corosync.Status{Daemon: corosync.DaemonDenied}
		}
		s.edit = func(in *checker.Input) {
			for i := range in.Paths {
				in.Paths[i].Refused = in.Now
			}
		}
		s.run(30 * time.Second)
		s.cut("b1")
		s.run(9 * time.Second)
		key, want := "peer-cut:b1", checker.Critical
		if knetOff {
			key, want = "agent-silent:b1", checker.Warning
		}
		if f, ok := s.finding(key); !ok || f.Severity != want {
			t.Errorf("knet off %v: %+v\n%s", knetOff, f, s.log())
		}
	}
}

// TestFlood checks that while the probe port is flooded, silence that nothing else confirms is no more than a warning, which mentions the
// flood. A real cut is still critical, because anybody can flood the port.
func TestFlood(t *testing.T) {
	for _, real := range []bool{false, true} {
		s := newScene(t, t125, 1, stretched...)
		s.run(30 * time.Second)
		s.edit = func(in *checker.Input) {
			in.Probing.Flooded = true
			for i := range in.Status.Links {
				in.Status.Links[i].Connected = in.Status.Links[i].Connected || !real
			}
		}
		s.cutSite()
		s.run(1500 * time.Millisecond)
		if f, ok := s.finding("peer-cut:b1"); !ok || f.Severity < checker.Warning || !strings.Contains(f.Title.String(), "flooded") {
			t.Errorf("real %v: %+v\n%s", real, f, s.log())
		}
		s.run(5 * time.Second) // the membership changes after it
		if critical := s.first("incident 4,5", checker.Critical) >= 0; critical != real {
			t.Errorf("real %v: critical %v\n%s", real, critical, s.log())
		}
	}
}

// restart replaces the state with what a new agent reads from the file of the old one.
func (s *scene) restart() {
	text, err := json.Marshal(s.state)
	if err != nil {
		s.t.Fatal(err)
	}
	s.state = judge.State{}
	if err := json.Unmarshal(text, &s.state); err != nil {
		s.t.Fatal(err)
	}
	s.state = s.state.Resume(s.start.Add(s.now))
	for _, l := range s.lines {
		l.alive = 0 // it counts answers from the beginning
	}
}

// TestRestartDuringDowntime: the time without an agent is part of a downtime only if the paths are still silent afterwards. On a path that loses packets, the old
// agent may have ended while some answers in a row were missing.
func TestRestartDuringDowntime(t *testing.T) {
	for _, lasts := range []bool{false, true} {
		s := newScene(t, t125, 1, stretched...)
		s.knetOff, s.in.Status = true, corosync.Status{Daemon: corosync.DaemonNone} // hosts without Corosync: only probes show the downtime
		s.run(10 * time.Second)
		s.cutSite()
		s.run(300 * time.Millisecond)
		if !lasts {
			s.healSite()
		}
		s.now += 2 * time.Second
		s.restart()
		began := s.now
		s.edit = func(in *checker.Input) {
			for i := range in.Paths {
				if p := &in.Paths[i].Summary; p.Unanswered == 0 && s.now < began+2*time.Second {
					p.Unanswered = 1 // never three answers in a row
				}
			}
		}
		s.run(3 * time.Second)
		if critical := s.worst(began) == checker.Critical; critical != lasts {
			t.Errorf("outage lasts %v: critical %v\n%s", lasts, critical, s.log())
		}
	}
}

// TestBlind checks an agent whose port is used by another process: its paths are unknown and not blamed for anything, even if it remembers
// that they worked. knet can still reveal a cut.
func TestBlind(t *testing.T) {
	for _, remembers := range []bool{false, true} {
		s := newScene(t, t125, 1, stretched...)
		if remembers {
			s.run(10 * time.Second)
			s.restart()
		}
		began := s.now
		s.edit = func(in *checker.Input) {
			for i := range in.Paths {
				p := &in.Paths[i]
				if s.now > began+300*time.Millisecond { // the agent needs a moment to try the port
					p.Err, p.Blind = "the port is in use", true
				}
				out := s.now - began
				p.Summary = stats.Summary{Unanswered: int(out / interval), Downtime: stats.Downtime{Since: s.start.Add(began), For: out}, Windows: windows(20, 0)}
				for k := range p.Summary.Windows {
					p.Summary.Windows[k].WorstGap = out
				}
			}
		}
		s.run(20 * time.Second)
		if f, ok := s.finding("local-link:link0"); !ok || f.Severity != checker.Warning || !strings.Contains(f.Title.String(), "unknown") || s.last.Severity > checker.Warning {
			t.Errorf("%+v\n%s", f, s.log())
		}
		for _, e := range s.seen {
			if e.severity > checker.Info && strings.Contains(e.key, "cut") || strings.HasPrefix(e.key, "low-margin") || strings.HasPrefix(e.key, "host-pause") {
				t.Errorf("%s at %v", e.key, e.at)
			}
		}
		if p := s.last.Paths[0]; p.State != checker.PathUnknown {
			t.Errorf("path is %v", p.State)
		}
		s.cut("b1")
		s.run(9 * time.Second)
		if f, ok := s.finding("peer-cut:b1"); !ok || f.Severity != checker.Critical {
			t.Errorf("%+v\n%s", f, s.log())
		}
	}
}
