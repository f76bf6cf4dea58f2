package judge_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// deadNode cuts a node off, as a loss of power does, and runs the scene for d.
func (s *scene) deadNode(name string, d time.Duration) {
	s.cut(name)
	for _, n := range s.nodes[1:] {
		n.others[s.node(name).id] = mesh.Down
	}
	s.run(d)
}

// TestBlipBesideDeadNode checks that a short downtime of one node, while another has been dead for a long time, is a separate incident and no
// more than a warning.
func TestBlipBesideDeadNode(t *testing.T) {
	tier.Long(t)

	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.deadNode("b1", 5*time.Minute)
	blip := s.now
	s.cut("b2")
	s.run(350 * time.Millisecond)
	s.heal("b2")
	s.run(20 * time.Second)
	for _, e := range s.seen {
		if e.at > blip && (e.key == "peer-cut:b2" || e.key == "incident 5") && e.severity > checker.Warning {
			t.Errorf("at %v: %s %v: %s", e.at, e.key, e.severity, e.title)
		}
	}
	if f, ok := s.finding("peer-cut:b1"); !ok || f.Severity != checker.Critical {
		t.Errorf("the dead node is forgotten: %+v\n%s", f, s.log())
	}
}

// TestCutBesideDeadNode checks that a cut of the other site, while another node has been dead for a long time, is an incident with its own
// countdown, and that its partitions consist of the nodes that were left.
func TestCutBesideDeadNode(t *testing.T) {
	tier.Long(t)

	s := newScene(t, t125, 1, stretched...)
	s.in.CutAfter = time.Second
	s.run(30 * time.Second)
	s.deadNode("a3", 5*time.Minute)
	cut := s.now
	s.cutSite()
	s.run(2 * time.Second)
	f, ok := s.finding("incident 4,5")
	if !ok || f.Since.Before(s.start.Add(cut)) || f.Severity != checker.Critical {
		t.Fatalf("%+v\n%s", f, s.log())
	}
	o := s.last.Outcome

	if o == nil || o.Happened || o.TokenLossIn <= 0 || o.MembershipIn.Duration() < 4*time.Second || refs(o.Partitions[0].Nodes) != "a1 a2" || !o.Partitions[1].Apart {
		t.Errorf("outcome %+v", o)
	}
	if _, ok := s.finding("peer-cut:a3"); !ok {
		t.Errorf("the dead node is forgotten\n%s", s.log())
	}
	s.run(8 * time.Second)
	if o := s.last.Outcome; o == nil || !o.Happened {
		t.Errorf("outcome after the membership changed: %+v", o)
	}
	if f, ok := s.finding("not-quorate:a1"); !ok || f.Incident != "4,5" {
		t.Errorf("not-quorate: %+v", f)
	}
}

// TestCutUnderStalls checks a cut of the other site while this host stalls again and again, so that all silence is attributed to the
// stalls: knet reveals the cut, and no finding claims that probes pass.
func TestCutUnderStalls(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.edit = func(in *checker.Input) {
		for i := range in.Paths {
			in.Paths[i].Summary.Downtime.HostPaused = true
		}
	}
	cut := s.now
	s.cutSite()
	s.run(6 * time.Second)
	if at := s.first("incident 4,5", checker.Critical); at < 0 || at-cut > 5*time.Second {
		t.Errorf("critical after %v\n%s", at-cut, s.log())
	}
	for _, e := range s.seen {
		if strings.Contains(e.title, "but probes pass") {
			t.Errorf("at %v: %s", e.at, e.title)
		}
	}
}

// TestReloadInCut checks that a cut continues when a reload restarts the statistics of every path.
func TestReloadInCut(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(4 * time.Second)
	reload := s.now
	s.edit = func(in *checker.Input) {
		for i := range in.Paths {
			if sum := &in.Paths[i].Summary; sum.Unanswered > 0 {
				sum.EverHeard, sum.Total.Received, sum.LastHeard = false, 0, time.Time{}
				sum.Unanswered = int((s.now - reload) / interval)
				sum.Downtime.Since = in.Now.Add(-(s.now - reload))
			}
		}
	}
	s.stays("incident 4,5", checker.Critical, 8*time.Second)
	if f, _ := s.finding("incident 4,5"); s.start.Add(reload).Before(f.Since) {
		t.Errorf("it lost its age: %v", f.Since)
	}
}

// TestRemoteCutLasts checks the incident of two other nodes that have lost each other on the only link, reported by the knet of both or of
// one. A ring of five survives that, so it is a warning until the ring loses something. One good bulletin in between does not start a new
// incident.
func TestRemoteCutLasts(t *testing.T) {
	for _, both := range []bool{true, false} {
		s := newScene(t, t125, 1, stretched...)
		s.run(30 * time.Second)
		a2, b1 := s.node("a2"), s.node("b1")
		lose := func() {
			a2.others[4], a2.knetDown[4] = mesh.Down, true
			if both {
				b1.others[2], b1.knetDown[2] = mesh.Down, true
			}
		}
		lose()
		s.run(3 * time.Second)
		clear(a2.others)
		clear(a2.knetDown)
		clear(b1.others)
		clear(b1.knetDown)
		s.run(500 * time.Millisecond)
		lose()
		s.run(5 * time.Second)
		f, ok := s.finding("incident 4,5")
		if !ok || f.Severity != checker.Warning || s.start.Add(31*time.Second).Before(f.Since) {
			t.Errorf("both %v: %+v\n%s", both, f, s.log())
		}
	}
}

// TestAgentBeforeCorosync checks that an agent that runs before Corosync does, as when a node boots, reports no incident, and does not
// attribute a later one to Corosync.
func TestAgentBeforeCorosync(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.edit = func(in *checker.Input) { in.Status = corosync.Status{Daemon: corosync.DaemonStopped} }
	s.run(5 * time.Second)
	s.edit = nil
	s.run(5 * time.Second)
	if open := s.last.Incidents; len(open) > 0 {
		t.Errorf("%+v", open)
	}
	s.cutSite()
	s.run(4 * time.Second)
	if open := s.last.Incidents; len(open) != 1 || open[0].Cause != incident.Cut {
		t.Errorf("%+v", open)
	}
}

// TestUnexplainedIncidentSurvives checks that a restart keeps an incident without a place: a lost token that nothing explains.
func TestUnexplainedIncidentSurvives(t *testing.T) {
	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.edit = func(in *checker.Input) { in.Status.SRP.OperationalTokenLost++ }
	s.run(10 * time.Second)
	before := s.last.Incidents
	if len(before) != 1 || len(before[0].Place.Side) > 0 {
		t.Fatalf("before the restart: %+v", before)
	}
	text, err := json.Marshal(s.state)
	if err != nil {
		t.Fatal(err)
	}
	var stored judge.State
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	s.state = stored.Resume(s.last.At)
	s.run(time.Second)
	if after := s.last.Incidents; len(after) != 1 || after[0].Key != before[0].Key || after[0].TokenLosses != 1 {
		t.Errorf("after the restart: %+v", after)
	}
}

// TestLostUntilKnown checks that lost nodes stay lost while the membership is unknown, as it is just after the agent has started.
func TestLostUntilKnown(t *testing.T) {
	tier.Long(t)

	s := newScene(t, t125, 1, stretched...)
	s.run(30 * time.Second)
	s.cutSite()
	s.run(15 * time.Second)
	s.edit = func(in *checker.Input) { in.Status = corosync.Status{} }
	s.run(time.Second)
	s.edit = nil
	s.run(2 * time.Minute)
	if open := s.last.Incidents; len(open) != 1 || len(open[0].Lost) != 2 || open[0].Severity != checker.Critical {
		t.Errorf("%+v", open)
	}
}

// TestTokenLossCountsOnce checks that the log and the counter report the same loss, in any order: a second loss would be critical.
func TestTokenLossCountsOnce(t *testing.T) {
	for _, lag := range []time.Duration{-100 * time.Millisecond, 0, 100 * time.Millisecond, 8 * time.Second} { // of the counter
		s := newScene(t, t125, 1, stretched...)
		s.edit = func(in *checker.Input) {
			for _, at := range []time.Duration{10 * time.Second, 30 * time.Second} {
				if s.now >= at {
					in.Status.TokenAt.Lost = s.start.Add(at)
				}
				if s.now >= at+time.Second {
					in.Status.RingID.Seq += 4
				}
				if s.now >= at+lag {
					in.Status.SRP.OperationalTokenLost++
				}
			}
		}
		for n := range 2 {
			s.run(25 * time.Second)
			if open := s.last.Incidents; len(open) != 1 || open[0].TokenLosses != n+1 || open[0].Severity != checker.Warning {
				t.Errorf("counter %v late, loss %d: %+v", lag, n+1, open)
			}
		}
	}
}
