package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

var stretched = []string{"a1", "a2", "a3", "b1", "b2"}

// TestSiteCut checks the most important case: the only path to the other site fails. It uses the two token timeouts that are common in
// Proxmox clusters.
func TestSiteCut(t *testing.T) {
	for _, token := range []time.Duration{time.Second, 3375 * time.Millisecond} {
		t.Run(token.String(), func(t *testing.T) {
			s := newScene(t, token, 1, stretched...)
			s.run(30*time.Second + 350*time.Millisecond)
			if w := s.worst(0); w > checker.Info {
				t.Fatalf("healthy cluster: %v\n%s", w, s.log())
			}
			cut := s.now
			s.cutSite()
			s.run(3 * token)

			if at := s.first("path-gap:b1/link0", checker.Info); at < 0 || at-cut > 3*interval+rtt {
				t.Errorf("gap reported after %v, want within %v\n%s", at-cut, 3*interval+rtt, s.log())
			}
			if at := s.first("incident 4,5", checker.Warning); at >= 0 && at-cut < token {
				t.Errorf("an incident after %v, when the silence was still a gap\n%s", at-cut, s.log())
			}
			if at := s.first("incident 4,5", checker.Critical); at < 0 || at-cut > token+4*frame {
				t.Errorf("critical after %v, want at the token timeout, well before the membership changes at 2.1 T\n%s", at-cut, s.log())
			}
			o := s.last.Outcome
			if o == nil || !o.Happened || o.Text.String() != "the cluster has split: a1, a2 and a3 have quorum with 3 of 5 votes; b1 and b2 probably have no quorum (2 of 5 votes, 3 needed)" {
				t.Errorf("outcome after the membership changed: %+v", o)
			}
			if f, ok := s.finding("member-missing:b1"); !ok || f.Incident != "4,5" {
				t.Errorf("member-missing: %+v", f)
			}
		})
	}
}

// TestWouldSplit checks the outcome while Corosync's membership has not changed yet.
func TestWouldSplit(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.in.CutAfter = time.Second
	s.run(30 * time.Second)
	s.cutSite()
	s.run(3 * time.Second)
	o := s.last.Outcome
	want := "if this lasts: a1, a2 and a3 will keep quorum with 3 of 5 votes; b1 and b2 will lose quorum (2 of 5 votes, 3 needed)"
	if o == nil || o.Happened || o.Text.String() != want {
		t.Fatalf("got %+v, want %q", o, want)
	}
	if o.MembershipIn <= 0 || o.MembershipIn.Duration() > 2200*3375*time.Microsecond-3*time.Second {
		t.Errorf("membership in %v", o.MembershipIn)
	}
	if s.last.Severity != checker.Critical {
		t.Errorf("severity %v\n%s", s.last.Severity, s.log())
	}
}

// TestShortBlackout checks a blackout that Corosync survives: no split is reported, and all findings clear after the stable period.
func TestShortBlackout(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	cut := s.now
	s.cutSite()
	s.run(700 * time.Millisecond)
	s.healSite()
	s.run(time.Second)
	if s.first("path-gap:b1/link0", checker.Info) < 0 || s.worst(cut) > checker.Warning {
		t.Errorf("want a finding, at most a warning\n%s", s.log())
	}
	for _, e := range s.seen {
		if strings.Contains(e.title, "has split") {
			t.Errorf("false claim of a split: %s", e.title)
		}
	}
	s.run(90 * time.Second)
	if s.last.Severity > checker.Info {
		t.Errorf("not cleared\n%s", s.log())
	}
}

// TestLinkDown checks that a cut of link 0 is a warning while link 1 works, and that a cut of both is critical.
func TestLinkDown(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 2, stretched...)
	s.run(30 * time.Second)
	cut := s.now
	s.cut("b1 b2", 0)
	s.run(30 * time.Second)
	if w := s.worst(cut); w != checker.Warning {
		t.Errorf("one link: %v, want warning\n%s", w, s.log())
	}
	if at := s.first("incident 4,5@0", checker.Warning); at < 0 || at-cut > s.token+4*frame {
		t.Errorf("incident after %v\n%s", at-cut, s.log())
	}
	if s.last.Outcome != nil {
		t.Errorf("outcome of a cut that is none: %+v", s.last.Outcome)
	}
	both := s.now
	s.cut("b1 b2", 1)
	s.cutSite()
	s.run(6 * time.Second)
	if at := s.first("incident 4,5@1", checker.Critical); at < 0 || at-both > 5*time.Second {
		t.Errorf("both links: critical after %v\n%s", at-both, s.log())
	}
}

// TestIsolated checks that the loss of all peers at the same moment is one incident of this node.
func TestIsolated(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cut("a2 a3 b1 b2")
	s.run(6 * time.Second)
	if s.first("incident 1", checker.Critical) < 0 {
		t.Errorf("not named\n%s", s.log())
	}
	roots := 0
	for _, f := range s.last.Findings {
		if f.Severity >= checker.Warning && f.Incident == "" {
			roots++
		}
	}
	if roots > 0 || len(s.last.Incidents) != 1 {
		t.Errorf("%d findings without an incident, want one incident\n%s", roots, s.log())
	}
	want := "if this lasts: a1 will lose quorum (1 of 5 votes, 3 needed); the quorum of a2, a3, b1 and b2 is unknown: they may also have lost contact with each other"
	if o := s.last.Outcome; o == nil || o.Text.String() != want {
		t.Errorf("outcome %+v, want %q", o, want)
	}
	s.run(3 * time.Second)
	if f, ok := s.finding("not-quorate:a1"); !ok || f.Severity != checker.Critical || f.Incident != "1" {
		t.Errorf("not-quorate: %+v", f)
	}
}

// TestOneDirection checks a path on which packets from the peer arrive, but none reach it.
func TestOneDirection(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cut("b1")
	s.linesTo("b1", nil)[0].backwardAlive = true
	s.run(4 * time.Second)
	f, ok := s.finding("peer-cut:b1")
	if !ok || f.Evidence.Strings()["direction"] != "forward" || !strings.Contains(f.Title.String(), "its packets still arrive") {
		t.Errorf("%+v\n%s", f, s.log())
	}
}

// TestBadPair checks a cut between this node and b1, which the others still reach.
func TestBadPair(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cut("b2") // the token passes from b2 to a1
	s.run(4 * time.Second)
	o := s.last.Outcome
	if o == nil || o.Transitive || len(o.Undecided) != 5 || !strings.Contains(o.Text.String(), "a1 and b2 cannot reach each other, but other nodes reach both") {
		t.Errorf("outcome %+v", o)
	}
	if f, _ := s.finding("peer-cut:b2"); !strings.Contains(f.Evidence.Strings()["other_nodes"], "a2 a3 b1 reach it") {
		t.Errorf("evidence %v", f.Evidence)
	}
}

// TestBadPairBesideToken: the ring goes on if the token does not pass between the two nodes.
func TestBadPairBesideToken(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	s.run(30 * time.Second)
	s.cut("b1")
	s.run(4 * time.Second)

	if o := s.last.Outcome; o != nil {
		t.Errorf("outcome %+v", o)
	}
	if len(s.last.Incidents) != 1 || !strings.Contains(s.last.Incidents[0].Title.String(), "the next membership change would exclude a node") {
		t.Errorf("incidents %+v", s.last.Incidents)
	}
}
