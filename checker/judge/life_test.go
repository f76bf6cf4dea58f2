package judge_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// These tests give an agent a past. Package life does that with generated courses.

// subjects returns the reason and the subject of each message, in one text.
func subjects(all []alerts.Notification) string {
	var lines []string
	for _, n := range all {
		lines = append(lines, n.Reason.String()+" "+message.New(n, true).Subject)
	}
	return strings.Join(lines, "\n")
}

// isolate cuts a node off from all others, or with down = false repairs that.
func (s *scene) isolate(name string, down bool) {
	id := s.node(name).id
	for _, n := range s.nodes {
		if delete(n.others, id); down {
			n.others[id] = mesh.Down
		}
	}

	if down {
		s.cut(name)
	} else {
		s.heal(name)
	}
}

func TestSecondCutIsAnnouncedAsEarly(t *testing.T) {
	var cuts []time.Time
	got := messagesOf(t, func(s *scene, pass func(time.Duration)) {
		for range 2 {
			cuts = append(cuts, time.Now())
			s.cutSite()
			pass(15 * time.Second)
			s.healSite()
			pass(25 * time.Second)
		}
	})

	if len(got) != 6 || got[3].Reason != alerts.Worse || !got[2].Clear() || !got[5].Clear() {
		t.Fatal(subjects(got))
	}
	if first, second := got[0].At.Sub(cuts[0]), got[3].At.Sub(cuts[1]); second > first+500*time.Millisecond {
		t.Errorf("the first cut is announced after %v, the second after %v", first, second)
	}
	if first, second := message.New(got[0], true), message.New(got[3], true); first.Subject != second.Subject || first.Lines[0] != second.Lines[0] {
		t.Errorf("first:\n%v\nsecond:\n%v", first, second)
	}
}

func TestWarningIsTakenBack(t *testing.T) {
	got := messagesOf(t, func(s *scene, pass func(time.Duration)) {
		s.cutSite()
		pass(3 * time.Second)
		s.healSite()
		pass(15 * time.Second)
	})

	if len(got) != 2 || !strings.HasSuffix(subjects(got), "update [recovering] lab: The cluster did not split. All nodes have quorum") {
		t.Error(subjects(got))
	}
}

// TestFaultThatComesAndGoes: from its third time on it is silent, until it stays.
func TestFaultThatComesAndGoes(t *testing.T) {
	got := messagesOf(t, func(s *scene, pass func(time.Duration)) {
		for range 6 {
			s.cutSite()
			pass(10 * time.Second)
			s.healSite()
			pass(20 * time.Second)
		}
		s.cutSite()
		pass(35 * time.Second)
	})

	// Two cuts have three messages each.
	if len(got) != 8 || got[6].Phase != outage.PhaseUnstable || len(got[7].Incident.Lost) == 0 {
		t.Error(subjects(got))
	}
}

// TestSecondFaultContinuesOutage: the alert of a cut stays open for another one that begins in its calm period.
func TestSecondFaultContinuesOutage(t *testing.T) {
	got := messagesOf(t, func(s *scene, pass func(time.Duration)) {
		const others = "a2 a3 b1 b2"

		s.cut(others)
		pass(15 * time.Second)
		s.heal(others)
		pass(30 * time.Second)

		s.isolate("a3", true)
		pass(50 * time.Second)
		s.isolate("a3", false)
		pass(100 * time.Second)
	})

	var phases []string
	for _, n := range got {
		if phases = append(phases, n.Phase.String()); n.Key != "lab/1" {
			t.Errorf("%s has the key %s", n.Phase, n.Key)
		}
	}
	if strings.Join(phases, " ") != "danger split recovered danger split recovered ended" {
		t.Errorf("%v\n%s", phases, subjects(got))
	}
}

func TestRemovalEndsIncident(t *testing.T) {
	for name, test := range map[string]struct {
		links  []int // that are cut; none: all
		remove func(in *checker.Input)
		want   string
	}{
		"node": {nil, removeFourth, "a4 was down or cut off; a4 was removed from the cluster"},

		"link": {[]int{1}, func(in *checker.Input) {
			in.Cluster.Links = []topology.Link{in.Cluster.Links[0]}
			in.Paths = slices.DeleteFunc(in.Paths, func(o checker.Observation) bool { return o.Link == 1 })
		}, "link 1 was removed from the cluster"},
	} {
		s := newScene(t, 3*time.Second, 2, "a1", "a2", "a3", "a4")
		s.stride(15 * time.Second)
		if s.cut("a4", test.links...); test.links == nil {
			s.isolate("a4", true)
		}
		s.stride(20 * time.Second)

		s.edit = test.remove
		s.stride(5 * time.Second)

		r := &s.last
		if len(r.Incidents) > 0 || len(r.Past) != 1 || !strings.Contains(r.Past[0].Title.String(), test.want) || r.Standing.State != checker.Safe {
			t.Errorf("%s: %v, past: %v\n%s", name, r.Standing.Reason, len(r.Past), s.log())
		}
	}
}

// TestAgentReadsTheNewRingLate: a peer tells of the new ring before this node's own Corosync has been read.
func TestAgentReadsTheNewRingLate(t *testing.T) {
	for members, leftBehind := range map[int]bool{2: false, 1: true} {
		s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
		s.stride(15 * time.Second)

		s.isolate("a3", true)
		s.edit = func(in *checker.Input) {
			in.Status.SRP.TimeSinceToken = s.now - 15*time.Second
			if s.now > 19*time.Second {
				in.Views[0].RingSeq, in.Views[0].Members = 13, members
			}
		}
		s.stride(6 * time.Second)

		if alone := len(s.last.Outcome.Partitions[0].Nodes) == 1; alone != leftBehind {
			t.Errorf("the ring of a2 has %d members: %v", members, s.last.Standing.Reason)
		}
	}
}

// TestStallOfAPeerDuringACut: the token is late anyway, so it does not confirm the short silence of a second peer.
func TestStallOfAPeerDuringACut(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	s.stride(15 * time.Second)

	s.isolate("a3", true)
	s.edit = func(in *checker.Input) { in.Status.SRP.TimeSinceToken = s.now - 15*time.Second }
	s.stride(4 * time.Second)

	s.node("a2").agentDead = s.now
	s.run(400 * time.Millisecond)

	if here := s.last.Outcome.Partitions[0]; len(here.Nodes) != 2 || !here.Quorate {
		t.Error(s.last.Standing.Reason)
	}
}

// TestWholeShutdown: the others leave one after the other. That is paged only if this node can be fenced, or stays on.
func TestWholeShutdown(t *testing.T) {
	const never = time.Hour

	for _, test := range []struct {
		name       string
		armed      bool
		guestsStop time.Duration // when they are reported as stopped, since the loss of quorum
		waits      time.Duration
		then       func(*checker.Input) // for the last two seconds
		paged      bool
	}{
		{name: "as the guide says", guestsStop: -time.Minute, waits: 2 * time.Minute},
		{name: "the status of the guests lags", guestsStop: 20 * time.Second, waits: 2 * time.Minute},
		{name: "guests run", guestsStop: never, waits: 65 * time.Second, paged: true},
		{name: "HA is armed", armed: true, guestsStop: never, waits: 8 * time.Second, paged: true},
		{name: "forgotten", guestsStop: -time.Minute, waits: 6 * time.Minute, paged: true},
		{name: "Corosync stops before the agent", guestsStop: -time.Minute, waits: 11 * time.Second, then: func(in *checker.Input) {
			in.Status.Stale = true
		}},
		{name: "pmxcfs stops before the agent", guestsStop: -time.Minute, waits: 2 * time.Minute, then: func(in *checker.Input) {
			in.Proxmox = proxmox.Snapshot{}
		}},
	} {
		s := &haScene{scene: newScene(t, 3*time.Second, 1, "a1", "a2", "a3")}
		withHA(s.scene, proxmox.HADisarmed, "")
		if test.armed {
			withHA(s.scene, proxmox.HAArmed, "a1")
		}

		const quorumLost = 38 * time.Second
		change(s.scene, func(in *checker.Input) {
			if !test.armed {
				in.Proxmox.Services = nil
			}
			for k := range in.Proxmox.Guests {
				in.Proxmox.Guests[k].Running = proxmox.TriOf(s.now < quorumLost+test.guestsStop)
			}
		})
		s.pass(15 * time.Second)

		for _, name := range []string{"a3", "a2"} {
			s.pass(11 * time.Second)
			s.node(name).left = true
			s.stride(time.Second)
			s.cut(name)
		}
		s.pass(test.waits)

		if test.then != nil {
			change(s.scene, test.then)
			s.stride(2 * time.Second)
		}

		if paged := len(s.last.Incidents) > 0; paged != test.paged {
			t.Errorf("%s:\n%s", test.name, s.log())
		}
	}
}

// TestGoodbyeIsNotExpulsion: the last bulletin of a node that shuts down says that its Corosync runs.
func TestGoodbyeIsNotExpulsion(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	s.stride(15 * time.Second)

	s.node("a3").left = true
	goodbye := s.start.Add(s.now + 500*time.Millisecond)
	s.edit = func(in *checker.Input) {
		in.Status.Departures = []corosync.Departure{{Node: 3}}
		if v := &in.Views[1]; v.At.After(goodbye) {
			v.At, v.Leaving, v.Corosync = goodbye, true, true
		}
	}

	for range 50 {
		if s.run(100 * time.Millisecond); s.last.Standing.State == checker.NotSafe {
			t.Fatal(s.last.Standing.Reason)
		}
	}
}

// TestColdStart: all nodes have lost their power, and one is still off. The files say that its LRM holds the watchdog.
func TestColdStart(t *testing.T) {
	s := &haScene{scene: newScene(t, 3*time.Second, 1, "a1", "a2", "a3")}
	s.node("a3").left, s.node("a3").noAgent = true, true
	s.isolate("a3", true)
	withHA(s.scene, proxmox.HAArmed, "a3")

	armed := s.edit
	s.edit = func(in *checker.Input) {
		armed(in)
		in.Views[0].Paths = in.Views[0].Paths[:1]
		in.Proxmox.Watchdog = proxmox.Watchdog{Started: s.start, Active: proxmox.No}

		lrm := &in.Proxmox.HA.LRMs[2]
		lrm.Stamp, lrm.Lock = s.start.Add(-15*time.Second), s.start.Add(-15*time.Second)
		in.Proxmox.Nodes[2].Online = proxmox.No
	}
	s.pass(100 * time.Second)

	if len(s.last.Incidents)+len(s.last.Past) > 0 {
		t.Error(s.log())
	}
}

// TestRebootIsNeverUnsafe: a node's agent says that its Corosync runs some seconds before that has joined.
func TestRebootIsNeverUnsafe(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	s.stride(15 * time.Second)

	n := s.node("a3")
	n.left, n.noCorosync = true, true
	s.edit = func(in *checker.Input) { in.Status.Departures = []corosync.Departure{{Node: 3}} }
	s.stride(20 * time.Second)

	n.noCorosync = false
	if s.stride(4 * time.Second); s.last.Standing.State == checker.NotSafe {
		t.Errorf("while it joins: %v", s.last.Standing.Reason)
	}
	if s.stride(15 * time.Second); s.last.Standing.State != checker.NotSafe {
		t.Errorf("when it does not join: %v", s.last.Standing.Reason)
	}
}

// TestOutagesDoNotLinger: outages that needed a repair are no fault that comes and goes.
func TestOutagesDoNotLinger(t *testing.T) {
	s := &haScene{scene: newScene(t, 3*time.Second, 1, "a1", "a2", "a3")}
	for range 3 {
		s.pass(15 * time.Second)
		s.isolate("a3", true)
		s.pass(15 * time.Second)
		s.isolate("a3", false)
		s.pass(75 * time.Second)
	}

	s.pass(4 * time.Minute) // The calm period is twice the time between two alarms.

	if r := &s.last; len(r.Past) == 0 || len(r.Incidents) > 0 || r.Standing.State != checker.Safe {
		t.Errorf("after %d incidents: %v", len(r.Past), r.Standing.Reason)
	}
}

// TestStateStopsGrowing measures the State in memory and as a file, after faults that end and after one that keeps coming back.
func TestStateStopsGrowing(t *testing.T) {
	tier.Long(t)

	for pause, rounds := range map[time.Duration]int{80 * time.Second: 68, 20 * time.Second: 230} {
		s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
		pass := func(d time.Duration) {
			for range d / (4 * time.Second) {
				s.now += 4 * time.Second
				s.step()
			}
		}

		sizes := func() (memory, file int) {
			for range rounds {
				s.isolate("a3", true)
				pass(12 * time.Second)
				s.isolate("a3", false)
				pass(pause)
			}

			text, err := json.Marshal(s.state)
			if err != nil {
				t.Fatal(err)
			}
			return countValues(reflect.ValueOf(s.state), map[uintptr]bool{}), len(text)
		}

		pass(20 * time.Second)
		memory, file := sizes()
		laterMemory, laterFile := sizes()

		returned := slices.ContainsFunc(s.last.Incidents, func(i incident.Incident) bool { return !i.Returned.IsZero() })
		if len(s.last.Past) < 50 && !returned {
			t.Errorf("pauses of %v: the faults have had no effect", pause)
		}
		if 100*laterMemory > 102*memory || 100*laterFile > 102*file {
			t.Errorf("pauses of %v: %d values and %d bytes have become %d and %d", pause, memory, file, laterMemory, laterFile)
		}
	}
}

// countValues counts all values that v keeps alive.
func countValues(v reflect.Value, seen map[uintptr]bool) int {
	count := 1

	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() && !seen[v.Pointer()] {
			seen[v.Pointer()] = true
			count += countValues(v.Elem(), seen)
		}
	case reflect.Interface:
		count += countValues(v.Elem(), seen)
	case reflect.Struct:
		for _, field := range v.Fields() {
			count += countValues(field, seen)
		}
	case reflect.Slice, reflect.Array:
		for k := range v.Len() {
			count += countValues(v.Index(k), seen)
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			count += countValues(entry.Value(), seen)
		}
	default:
	}

	return count
}

// removeFourth takes the last of four nodes out of corosync.conf.
func removeFourth(in *checker.Input) {
	in.Cluster.Nodes, in.Cluster.Quorum.NodeVotes = in.Cluster.Nodes[:3], map[uint32]int{1: 1, 2: 1, 3: 1}
	in.Paths = slices.DeleteFunc(in.Paths, func(o checker.Observation) bool { return o.Node == 4 })
	in.Status.Quorum.Expected, in.Status.Quorum.HighestExpected, in.Status.Quorum.Quorum = 3, 3, 2
}

// TestRemovalEndsCountdown: HA keeps the status of a node after `pvecm delnode`. That is no fence to come.
func TestRemovalEndsCountdown(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "a4")
	withHA(s, proxmox.HAArmed, "a4")
	s.stride(15 * time.Second)
	s.cut("a4")
	s.isolate("a4", true)
	s.stride(20 * time.Second)

	change(s, removeFourth)
	s.stride(5 * time.Second)

	r := &s.last
	if len(r.Incidents) > 0 || len(r.Past) != 1 || strings.Contains(r.Past[0].Title.String(), "fenced") || r.Standing.State != checker.Safe {
		t.Errorf("%v, past: %v\n%s", r.Standing.Reason, len(r.Past), s.log())
	}
}
