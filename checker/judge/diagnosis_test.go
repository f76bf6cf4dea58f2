package judge_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// stride advances a scene in steps of a quarter of a second, as the agent does while all is well.
func (s *scene) stride(d time.Duration) {
	for end := s.now + d; s.now < end; {
		s.now += 10 * frame
		s.step()
	}
}

// A situation is a course of events, and what the standing says at its end.
type situation struct {
	diagnosis checker.Diagnosis
	state     checker.Safety
	code      checker.ReasonCode
	action    incident.Action
	headline  string // a part of it

	// play begins with five healthy nodes in two sites, on two links.
	play func(s *scene)
}

func unsafeSituations() []situation {
	const others = "a2 a3 b1 b2"

	armed := func(s *scene) {
		withHA(s, proxmox.HAArmed, "a1 b1")
		s.stride(12 * time.Second)
	}
	quorum := func(s *scene, edit func(*corosync.QuorumStatus)) {
		change(s, func(in *checker.Input) { edit(&in.Status.Quorum) })
	}

	return []situation{
		{checker.DiagnosisForced, checker.NotSafe, checker.ReasonSplit, incident.ActionKeepOff, "a1 was forced to have quorum", func(s *scene) {
			s.cut(others)
			s.stride(10 * time.Second)
			quorum(s, func(q *corosync.QuorumStatus) { q.Expected, q.Quorum, q.Quorate = 1, 1, true })
			s.stride(2 * time.Second)
		}},
		{checker.DiagnosisOwnCountdown, checker.NotSafe, checker.ReasonReset, incident.ActionStartCorosync, "a1 will soon be fenced", func(s *scene) {
			armed(s)
			freeze(s)
			change(s, func(in *checker.Input) { in.Status.Daemon, in.Status.Stale = corosync.DaemonStopped, true })
			s.stride(20 * time.Second)
		}},
		{checker.DiagnosisRepaired, checker.NotSafe, checker.ReasonSplit, incident.ActionAwaitRing, "All nodes answer again", func(s *scene) {
			armed(s)
			s.cutSite()
			s.stride(15 * time.Second)
			s.healSite()
			s.node("b1").left, s.node("b2").left = true, true // The ring has yet to take them back.
			s.stride(2 * time.Second)
		}},
		{checker.DiagnosisCorosyncGone, checker.NotSafe, checker.ReasonLost, incident.ActionReviveCorosync, "Corosync is not running on b1", func(s *scene) {
			s.node("b1").noCorosync = true
			s.setKnet(false, "b1")
			s.stride(7 * time.Second)
			s.node("b1").left = true
			s.stride(5 * time.Second)
		}},
		{checker.DiagnosisCorosyncGone, checker.NotSafe, checker.ReasonLost, incident.ActionReviveCorosync, "Corosync does not answer on b1", func(s *scene) {
			s.node("b1").noCorosync, s.node("b1").hangs = true, true
			s.setKnet(false, "b1")
			s.stride(7 * time.Second)
			s.node("b1").left = true
			s.stride(5 * time.Second)
		}},
		{checker.DiagnosisUnsettled, checker.NotSafe, checker.ReasonSplit, incident.ActionRepair, "the ring keeps re-forming", func(s *scene) {
			s.cut("a2")
			s.stride(5 * time.Second)
		}},
		{checker.DiagnosisSplit, checker.NotSafe, checker.ReasonSplit, incident.ActionStartOrRepair, "Site b is down or cut off", func(s *scene) {
			s.cutSite()
			s.stride(12 * time.Second)
		}},
		{checker.DiagnosisCutComing, checker.NotSafe, checker.ReasonSplit, incident.ActionStartOrRepair, "Site a lost contact", func(s *scene) {
			s.cutSite()
			s.stride(4 * time.Second)
		}},
		{checker.DiagnosisCountdown, checker.NotSafe, checker.ReasonReset, incident.ActionRepairServices, "b1 will soon be fenced", func(s *scene) {
			armed(s)
			stopped := s.last.At
			change(s, func(in *checker.Input) { in.Proxmox.HA.LRMs[3].Stamp, in.Proxmox.HA.LRMs[3].Lock = stopped, stopped })
			s.stride(30 * time.Second)
		}},
		{checker.DiagnosisNoQuorum, checker.NotSafe, checker.ReasonNoQuorum, incident.ActionRestoreQuorum, "a1 has no quorum", func(s *scene) {
			quorum(s, func(q *corosync.QuorumStatus) { q.Expected, q.Quorum, q.Quorate = 11, 6, false })
			s.stride(time.Second / 2)
		}},
		{checker.DiagnosisHALink, checker.NotSafe, checker.ReasonHALink, incident.ActionRelieveRing, "may be fenced", func(s *scene) {
			armed(s)
			tooBadForHA(s, 4)
			s.stride(time.Second / 2)
		}},
		{checker.DiagnosisForming, checker.NotSafe, checker.ReasonForming, incident.ActionReadLog, "Corosync has lost its token", func(s *scene) {
			change(s, func(in *checker.Input) { in.Status.SRP.TimeSinceToken = 4 * time.Second })
			s.stride(time.Second / 2)
		}},
		{checker.DiagnosisLost, checker.NotSafe, checker.ReasonLost, incident.ActionReadLog, "b1 is not in the membership", func(s *scene) {
			s.node("b1").left = true
			s.stride(8 * time.Second)
		}},
		{checker.DiagnosisPeerNoQuorum, checker.NotSafe, checker.ReasonNoQuorum, incident.ActionReadLog, "a2 has no quorum", func(s *scene) {
			change(s, func(in *checker.Input) { in.Views[0].Quorate, in.Views[0].RingSeq = false, in.Status.RingID.Seq })
			s.stride(5 * time.Second)
		}},
		{checker.DiagnosisLosingQuorum, checker.NotSafe, checker.ReasonNoQuorum, incident.ActionWatch, "about to lose quorum", func(s *scene) {
			quorum(s, func(q *corosync.QuorumStatus) { q.Expected, q.Quorum = 11, 6 })
			s.stride(time.Second)
		}},
	}
}

func unknownSituations() []situation {
	return []situation{
		{checker.DiagnosisStandalone, checker.SafetyUnknown, checker.ReasonNoCorosync, "", "not in a cluster", func(s *scene) {
			s.state, s.last = judge.Step(judge.State{}, checker.Input{
				Now: s.last.At, NoConfig: true, Status: corosync.Status{Daemon: corosync.DaemonStopped},
			})
		}},
		{checker.DiagnosisNoCorosync, checker.SafetyUnknown, checker.ReasonNoCorosync, "", "a1 gets no answer from Corosync", func(s *scene) {
			change(s, func(in *checker.Input) { in.Status.Daemon, in.Status.Stale = corosync.DaemonDenied, true })
			s.stride(time.Second)
		}},
		{checker.DiagnosisLimit, checker.SafetyUnknown, checker.ReasonLimit, "", "cannot be predicted", func(s *scene) {
			var names []string
			for k := range whatif.MaxNodes + 1 {
				names = append(names, fmt.Sprint("a", k+1))
			}
			*s = *newScene(s.t, 3*time.Second, 1, names...)
			s.stride(time.Second / 2)
		}},
		{checker.DiagnosisChanging, checker.SafetyUnknown, checker.ReasonNoCorosync, "", "The membership is changing", func(s *scene) {
			change(s, func(in *checker.Input) { in.Status.Quorum.Votes = in.Status.Quorum.Votes[:4] })
			s.stride(time.Second / 2)
		}},
		{checker.DiagnosisUnobserved, checker.SafetyUnknown, checker.ReasonUnobserved, "", "No agent measures", func(s *scene) {
			for _, n := range s.nodes[1:] {
				n.noAgent = true
			}
			s.stride(time.Second)
		}},
	}
}

func riskySituations() []situation {
	fail := func(s *scene, calm time.Duration) {
		s.cut("b1", 1)
		s.stride(5 * time.Second)
		s.heal("b1", 1)
		s.stride(calm)
	}
	costlyStall := func(s *scene) {
		s.node("b1").pause = 3 * time.Second
		s.stride(2 * time.Second)
		change(s, func(in *checker.Input) { in.Status.SRP.OperationalTokenLost = 1 })
		s.stride(time.Second)
	}

	return []situation{
		{checker.DiagnosisExposed, checker.AtRisk, checker.ReasonNextFailure, incident.ActionRepair, "Link 1 is down", func(s *scene) {
			s.cut("b1 b2", 1)
			s.stride(5 * time.Second)
		}},
		{checker.DiagnosisTokenAtRisk, checker.AtRisk, checker.ReasonTokenLoss, incident.ActionReduceLoad, "b1 stalled", costlyStall},
		{checker.DiagnosisWorsening, checker.AtRisk, checker.ReasonTokenLoss, incident.ActionLimitTraffic, "has elevated latency: round-trip time 50", func(s *scene) {
			change(s, func(in *checker.Input) {
				in.Views[0].Rises = []mesh.Rise{{Nodes: []uint32{s.node("b1").id}, Unusual: true, Growing: true, Mean: 50 * time.Millisecond, UsualMean: rtt}}
			})
			s.stride(2 * time.Second)
		}},
		{checker.DiagnosisDevice, checker.AtRisk, checker.ReasonDevice, incident.ActionWatch, "QDevice", func(s *scene) {
			*s = *newScene(s.t, 3*time.Second, 2, "a1", "a2", "a3", "a4")
			withDevice(s, func() bool { return false })
			s.stride(2 * time.Second)
		}},
		{checker.DiagnosisHAStuck, checker.AtRisk, checker.ReasonHA, incident.ActionReviveHA, "is dead or stuck", func(s *scene) {
			ha := newHAScene(s.t)
			ha.change = idleLRMHangs
			ha.pass(130 * time.Second)
			s.last = ha.last
		}},
		{checker.DiagnosisGuestsDown, checker.AtRisk, checker.ReasonHA, incident.ActionAwaitHA, "1 guest is down, and HA has yet to restart it", func(s *scene) {
			ha := newHAScene(s.t)
			ha.change = guestIn("fence")
			ha.pass(5 * time.Second)
			s.last = ha.last
		}},
		{checker.DiagnosisDisarmed, checker.AtRisk, checker.ReasonHA, incident.ActionArmHA, "HA has been disarmed for 1 h", func(s *scene) {
			withHA(s, proxmox.HADisarmed, "")
			s.stride(time.Second)
			s.now += time.Hour
			s.stride(12 * time.Second)
		}},
		{checker.DiagnosisForecast, checker.AtRisk, checker.ReasonTokenLoss, incident.ActionWatch, "a token loss is expected", func(s *scene) {
			change(s, func(in *checker.Input) { in.Forecast = forecastScene(in.Now) })
			s.stride(185 * time.Second)
		}},
		{checker.DiagnosisReturning, checker.AtRisk, checker.ReasonTokenLoss, incident.ActionRepair, "unstable: it was in danger 3 times", func(s *scene) {
			for range 3 {
				s.cutSite()
				s.stride(5 * time.Second)
				s.healSite()
				s.stride(20 * time.Second)
			}
		}},
		{checker.DiagnosisEnded, checker.Recovering, checker.ReasonCalm, incident.ActionFindCause, "The fault ended", func(s *scene) {
			fail(s, 10*time.Second)
		}},
		{checker.DiagnosisEased, checker.AtRisk, checker.ReasonCalm, incident.ActionFindCause, "The worst is over, but link 2", func(s *scene) {
			*s = *newScene(s.t, time.Second, 3, "a1", "a2", "a3")
			s.stride(5 * time.Second)
			s.cut("a3")
			s.stride(5 * time.Second)
			s.heal("a3", 0, 1)
			s.stride(40 * time.Second)
		}},
		{checker.DiagnosisExposed, checker.AtRisk, checker.ReasonNextFailure, incident.ActionRepair, "is flapping", func(s *scene) {
			for range 3 {
				fail(s, 70*time.Second)
			}
		}},
		{checker.DiagnosisSafe, checker.Safe, checker.ReasonNone, "", "The cluster survives", func(*scene) {}},
	}
}

// improvingSituations are in the first seconds after a fault.
func improvingSituations() []situation {
	return []situation{
		{checker.DiagnosisImproving, checker.AtRisk, checker.ReasonCalm, incident.ActionFindCause, "The fault has only just stopped", func(s *scene) {
			s.cut("b1", 1)
			s.stride(5 * time.Second)
			s.heal("b1", 1)
			s.stride(5 * time.Second)
		}},
	}
}

func TestDiagnoses(t *testing.T) {
	situations := slices.Concat(unsafeSituations(), unknownSituations(), riskySituations(), hardwareSituations(), improvingSituations())

	for _, want := range situations {
		t.Run(string(want.diagnosis), func(t *testing.T) {
			s := newScene(t, 3*time.Second, 2, stretched...)
			s.stride(12 * time.Second)
			want.play(s)

			got, shown := s.last.Standing, view.New(&s.last)
			if got.Diagnosis != want.diagnosis || got.State != want.state || got.Ground != want.code || got.Instruction.Action != want.action {
				t.Fatalf("%s, %s, %s, %q: %s", got.Diagnosis, got.State, got.Ground, got.Instruction.Action, shown.Headline.Title())
			}
			if !strings.Contains(shown.Headline.Title(), want.headline) {
				t.Errorf("the headline is %q", shown.Headline.Title())
			}
			if got.Incident != "" && shown.Troubles[0].Key != got.Incident {
				t.Errorf("the headline is about %s, and the list begins with %s", got.Incident, shown.Troubles[0].Key)
			}
		})
	}

	for _, name := range declaredDiagnoses(t) {
		if !slices.ContainsFunc(situations, func(s situation) bool { return string(s.diagnosis) == name }) {
			t.Errorf("no situation has the diagnosis %s", name)
		}
		if !strings.Contains(readText(t, "../../docs/standing.md"), "`"+name+"`") {
			t.Errorf("docs/standing.md lacks the diagnosis %s", name)
		}
	}
}

func declaredDiagnoses(t *testing.T) (names []string) {
	given := readText(t, "../diagnosis.go")
	for _, m := range regexp.MustCompile(`Diagnosis = "(.*?)"`).FindAllStringSubmatch(given, -1) {
		names = append(names, m[1])
	}
	if len(names) == 0 {
		t.Fatal("no diagnosis is declared")
	}

	return names
}

func readText(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	return string(text)
}

// TestQuorumOverABadLink loses a site while the nodes of the other depend on a link that is too unreliable for HA.
func TestQuorumOverABadLink(t *testing.T) {
	s := newScene(t, 3*time.Second, 2, stretched...)
	s.stride(12 * time.Second)
	withHA(s, proxmox.HAArmed, "a1 a2")
	s.stride(12 * time.Second)
	tooBadForHA(s, 2)
	s.cutSite()

	for _, quorum := range []string{"keep quorum", "keeps running"} {
		s.stride(5 * time.Second)
		if title := view.New(&s.last).Headline.Title(); !strings.Contains(title, quorum) || !strings.Contains(title, "a1 and a2 may be fenced nevertheless") {
			t.Errorf("want %q and a possible fence: %s", quorum, title)
		}
	}
}

// tooBadForHA makes both links between node 1 and another one too bad for HA.
func tooBadForHA(s *scene, node uint32) {
	change(s, func(in *checker.Input) {
		in.Writes = &writes.Answer{At: in.Now}
		for link := range 2 {
			in.Writes.Links = append(in.Writes.Links, writes.Link{Number: link, TooBad: []trace.Path{{From: 1, To: node, Link: link}}})
		}
	})
}

// TestCountdownOnABadLink: an LRM that waits for such a ring needs no repair.
func TestCountdownOnABadLink(t *testing.T) {
	s := newScene(t, 3*time.Second, 2, stretched...)
	withHA(s, proxmox.HAArmed, "a1 b1")
	s.stride(24 * time.Second)
	tooBadForHA(s, 4)
	stalled := s.last.At
	change(s, func(in *checker.Input) { in.Proxmox.HA.LRMs[0].Stamp, in.Proxmox.HA.LRMs[0].Lock = stalled, stalled })
	s.stride(40 * time.Second)

	if got := s.last.Standing; got.Diagnosis != checker.DiagnosisOwnCountdown || got.Instruction.Action != incident.ActionRelieveRing {
		t.Errorf("%s: %s", got.Diagnosis, got.Advice)
	}
	for _, i := range s.last.Incidents {
		if i.Instruction.Action != incident.ActionRelieveRing {
			t.Errorf("%s: %s", i.Title, i.Advice)
		}
	}
}
