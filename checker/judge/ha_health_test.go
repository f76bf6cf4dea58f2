package judge_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// haScene has a manager on a1, armed LRMs with one guest each on a1 and a2, and an idle LRM on a3.
type haScene struct {
	*scene

	// change edits each Snapshot.
	change func(*proxmox.Snapshot)
}

func newHAScene(t *testing.T) *haScene {
	s := &haScene{scene: newScene(t, 3*time.Second, 1, "a1", "a2", "a3"), change: func(*proxmox.Snapshot) {}}
	withHA(s.scene, proxmox.HAArmed, "a1 a2")

	healthy := s.edit
	s.edit = func(in *checker.Input) {
		healthy(in)
		pve := &in.Proxmox
		pve.HA.Master, pve.HA.CRMStamp = "a1", in.Now.Truncate(proxmox.LRMRound)
		pve.Services = pve.Services[:2]
		s.change(pve)
	}
	s.pass(20 * time.Second)

	return s
}

// pass advances the scene in long steps.
func (s *haScene) pass(d time.Duration) {
	for end := s.now + d; s.now < end; {
		s.now += time.Second
		s.step()
	}
}

// alarms returns the keys of all incidents about HA's health so far.
func (s *haScene) alarms() (keys []string) {
	for _, e := range s.seen {
		if key, _ := strings.CutPrefix(e.key, "incident "); strings.HasPrefix(key, "ha/") && !e.gone {
			keys = append(keys, key)
		}
	}

	return slices.Compact(keys)
}

// longAgo is a timestamp that does not change.
var longAgo = time.Date(2026, 11, 20, 11, 0, 0, 0, time.UTC)

func idleLRMHangs(pve *proxmox.Snapshot) { pve.HA.LRMs[2].Stamp = longAgo }
func managerDies(pve *proxmox.Snapshot)  { pve.HA.CRMStamp = longAgo }

func lrmIn(mode string) func(*proxmox.Snapshot) {
	return func(pve *proxmox.Snapshot) { pve.HA.LRMs[2].Stamp, pve.HA.LRMs[2].Mode = longAgo, mode }
}

func guestIn(state string) func(*proxmox.Snapshot) {
	return func(pve *proxmox.Snapshot) { pve.Services[1].State = state }
}

func together(changes ...func(*proxmox.Snapshot)) func(*proxmox.Snapshot) {
	return func(pve *proxmox.Snapshot) {
		for _, change := range changes {
			change(pve)
		}
	}
}

// TestHAFaults checks when each fault of HA is reported, with which words, and that it ends.
func TestHAFaults(t *testing.T) {
	recovered := func(pve *proxmox.Snapshot) { pve.Services[1].Node, pve.HA.LRMs[2].Active = "a3", 1 }

	for _, test := range []struct {
		name          string
		change        func(*proxmox.Snapshot)
		after         time.Duration
		key           string
		severity      checker.Severity
		state         checker.Safety
		title, advice string
	}{
		{"an idle LRM", idleLRMHangs, 2 * time.Minute, "ha/lrm", checker.Warning, checker.AtRisk,
			"pve-ha-lrm on a3 is dead or stuck", "on a3: `systemctl restart pve-cluster; systemctl start pve-ha-lrm`"},
		{"a guest waits for it", together(idleLRMHangs, recovered), 2 * time.Minute, "ha/lrm", checker.Critical, checker.AtRisk,
			"HA cannot start, stop or move vm:102", "on a3"},
		{"a stopped LRM", lrmIn(proxmox.LRMRestart), 10 * time.Minute, "ha/lrm", checker.Warning, checker.AtRisk,
			"pve-ha-lrm on a3 is stopped", "on a3 is done, start its pve-ha-lrm: `systemctl start pve-ha-lrm`"},
		{"the manager, which a guest waits for", together(managerDies, guestIn("fence")), 3 * time.Minute, "ha/manager", checker.Critical, checker.AtRisk,
			"no HA manager is working", "on a1: `systemctl restart pve-cluster; systemctl start pve-ha-crm`"},
		{"error", guestIn("error"), time.Minute, "ha/error", checker.Critical, checker.Safe,
			"vm:102 is stuck in the HA state error", "`ha-manager set vm:102 --state disabled`"},
		{"fence", guestIn("fence"), 3 * time.Minute, "ha/fence", checker.Critical, checker.AtRisk,
			"the lock of a2", "on a1: `journalctl -u pve-ha-crm -u pve-cluster`"},
		{"recovery", guestIn("recovery"), time.Minute, "ha/recovery", checker.Critical, checker.AtRisk,
			"HA cannot find a node for it", "bring a2 back"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newHAScene(t)
			s.change = test.change

			if s.pass(test.after - 5*time.Second); len(s.alarms()) > 0 {
				t.Fatalf("too early:\n%s", s.log())
			}
			if s.pass(10 * time.Second); !slices.Equal(s.alarms(), []string{test.key}) || len(s.last.Incidents) != 1 {
				t.Fatalf("want only %s:\n%s", test.key, s.log())
			}

			i := s.last.Incidents[0]
			if i.Severity != test.severity || "ha/"+string(i.Traits().HAFault) != test.key || i.Muted != "" ||
				!strings.Contains(i.Title.String(), test.title) || !strings.Contains(i.Advice.String(), test.advice) {
				t.Errorf("%v, %s: %s. %s", i.Severity, i.Traits().HAFault, i.Title, i.Advice)
			}
			if !slices.ContainsFunc(s.last.Findings, func(f checker.Finding) bool { return f.Incident == test.key }) {
				t.Errorf("no finding:\n%s", s.log())
			}
			if got := s.last.Standing; got.State != test.state {
				t.Errorf("the standing is %v: %s", got.State, got.Reason)
			}

			s.change = func(*proxmox.Snapshot) {}
			if s.pass(2 * time.Minute); len(s.last.Incidents) > 0 || !strings.Contains(s.last.Past[0].Title.String(), " for ") {
				t.Errorf("after the repair: %v\n%s", s.last.Past, s.log())
			}
		})
	}
}

// TestHAWithoutAlarm checks the situations in which a status is old or unchanged, although nothing is wrong with HA.
func TestHAWithoutAlarm(t *testing.T) {
	silence := together(idleLRMHangs, managerDies)
	clocks := func(pve *proxmox.Snapshot) {
		pve.HA.CRMStamp = pve.HA.CRMStamp.Add(time.Hour)
		pve.HA.LRMs[2].Stamp = pve.HA.LRMs[2].Stamp.Add(-time.Hour)
	}

	for name, change := range map[string]func(*proxmox.Snapshot){
		"clocks that differ": clocks,
		"a slow shutdown":    lrmIn(proxmox.LRMShutdown),
		"an update":          lrmIn(proxmox.LRMRestart),
		"maintenance":        lrmIn(proxmox.LRMMaintenance),
		"a node that is off": together(idleLRMHangs, func(pve *proxmox.Snapshot) { pve.Nodes[2].Online = proxmox.No }),
		"disarmed":           together(silence, func(pve *proxmox.Snapshot) { pve.HA.State = proxmox.HADisarmed }),
		"not in use":         together(silence, func(pve *proxmox.Snapshot) { pve.Services = nil }),
		"no quorum":          together(silence, guestIn("error"), func(pve *proxmox.Snapshot) { pve.Quorate = proxmox.No }),
		"no new reading":     together(silence, func(pve *proxmox.Snapshot) { pve.Origins[proxmox.PartHA].At = longAgo }),
	} {
		t.Run(name, func(t *testing.T) {
			s := newHAScene(t)
			s.change = change

			if s.pass(5 * time.Minute); len(s.alarms()) > 0 {
				t.Error(s.log())
			}
		})
	}
}

// TestHAFaultLasts checks that neither a restart of the agent nor a time without /etc/pve ends the incident.
func TestHAFaultLasts(t *testing.T) {
	s := newHAScene(t)
	s.change = idleLRMHangs
	s.pass(3 * time.Minute)

	stored, err := json.Marshal(s.state)
	var state judge.State
	if err != nil || json.Unmarshal(stored, &state) != nil {
		t.Fatal(err)
	}
	s.state = state.Resume(s.start.Add(s.now))

	for _, change := range []func(*proxmox.Snapshot){func(pve *proxmox.Snapshot) { *pve = proxmox.Snapshot{} }, idleLRMHangs} {
		s.change = change
		if s.pass(90 * time.Second); len(s.last.Incidents) != 1 || len(s.last.Past) > 0 {
			t.Fatal(s.log())
		}
	}
}

// TestNoRestartIsPromised checks that a cut announces the restart of a guest only while HA could carry it out.
func TestNoRestartIsPromised(t *testing.T) {
	for name, test := range map[string]struct {
		change   func(*proxmox.Snapshot)
		restarts int
	}{
		"healthy":     {together(), 1},
		"a stuck LRM": {idleLRMHangs, 0},
		"no manager":  {managerDies, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newHAScene(t)
			s.change = together(test.change, func(pve *proxmox.Snapshot) { pve.Placement = placementOf(pve) })
			s.pass(time.Minute)

			if c := s.last.HA.Placement; (c.NoManager || len(c.Stalled) > 0) != (test.restarts == 0) {
				t.Errorf("placement: %+v", c)
			}

			s.cut("a2")
			s.node("a3").others[2] = mesh.Down
			for _, d := range []time.Duration{4 * time.Second, 8 * time.Second} {
				s.run(d)
				if cost := s.last.Outcome.ResetCost; cost.Restarts != test.restarts {
					t.Errorf("at %v: %v", s.now, cost)
				}
			}
		})
	}
}

// placementOf returns a Placement in which the guests of HA need nothing.
func placementOf(pve *proxmox.Snapshot) *proxmox.Placement {
	var guests placement.Grouper
	for _, v := range pve.Services {
		guests.Add(v.SID, placement.Situation{Node: v.Node, State: placement.Started})
	}

	return &proxmox.Placement{Guests: guests.Groups}
}

// TestManagerComesBeforeAGuestInError checks that no instruction changes the state of a guest while no manager would carry that out.
func TestManagerComesBeforeAGuestInError(t *testing.T) {
	s := newHAScene(t)
	s.change = together(managerDies, guestIn("error"))
	s.pass(4 * time.Minute)

	if len(s.last.Incidents) != 2 {
		t.Fatal(s.log())
	}
	for _, i := range s.last.Incidents {
		if !strings.Contains(i.Advice.String(), "systemctl start pve-ha-crm") {
			t.Errorf("%s: %s", i.Key, i.Advice)
		}
	}
}

// TestShutdownStepsRaiseNoAlarm: after them the daemons are stopped, and HA stays in the state disarming.
func TestShutdownStepsRaiseNoAlarm(t *testing.T) {
	s := newHAScene(t)
	s.change = func(pve *proxmox.Snapshot) {
		pve.HA.State, pve.HA.CRMStamp = proxmox.HADisarming, longAgo
		for i, l := range pve.HA.LRMs {
			pve.HA.LRMs[i] = proxmox.LRM{Node: l.Node, State: proxmox.LRMActive, Mode: proxmox.LRMRestart, Stamp: longAgo, Unlocked: true}
		}
	}

	if s.pass(4 * time.Minute); len(s.alarms()) > 0 {
		t.Errorf("alarms: %v", s.alarms())
	}
}
