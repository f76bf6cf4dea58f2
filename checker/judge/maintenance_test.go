package judge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// inMaintenance returns a scene in which a3 is in maintenance, with or without running guests outside of HA.
func inMaintenance(t *testing.T, guests bool) *haScene {
	s := newHAScene(t)
	s.change = func(pve *proxmox.Snapshot) {
		pve.HA.LRMs[2].Mode = proxmox.LRMMaintenance
		if !guests {
			pve.Guests = pve.Guests[:4]
		}
	}
	s.pass(5 * time.Second)

	return s
}

// leap lets a long time pass in which nothing changes.
func (s *haScene) leap(d time.Duration) {
	s.now += d
	s.pass(12 * time.Second)
}

// open returns the open incident of a kind, or nil.
func (s *scene) open(kind incident.Kind) *checker.Incident {
	if k := slices.IndexFunc(s.last.Incidents, func(i checker.Incident) bool { return i.Kind == kind }); k >= 0 {
		return &s.last.Incidents[k]
	}

	return nil
}

func (s *scene) title() string { return view.New(&s.last).Headline.Title() }

func TestMaintenanceIsTold(t *testing.T) {
	s := inMaintenance(t, false)
	if !strings.HasPrefix(s.title(), "Safe. a3 is in maintenance") || len(s.last.Incidents) > 0 {
		t.Errorf("at first: %s; %v", s.title(), s.last.Incidents)
	}

	s.leap(40 * time.Minute)
	s.restart()
	s.pass(12 * time.Second)
	if s.leap(15 * time.Minute); len(s.last.Incidents) > 0 {
		t.Errorf("within the hour: %v", s.last.Incidents)
	}

	s.leap(5 * time.Minute)
	i := s.open(incident.KindMaintenance)
	if i == nil || i.Muted != "" || !strings.Contains(i.Advice.String(), "`ha-manager crm-command node-maintenance disable a3`") {
		t.Fatalf("after an hour: %+v", i)
	}
	if !strings.Contains(s.title(), "a3 has been in maintenance for 1 h") || s.last.Standing.Instruction.Action != incident.ActionEndMaintenance {
		t.Errorf("after an hour: %s; %s", s.title(), s.last.Standing.Advice)
	}

	s.change = func(*proxmox.Snapshot) {}
	if s.pass(3 * time.Minute); len(s.last.Incidents) > 0 || strings.Contains(s.title(), "maintenance") {
		t.Errorf("after its end: %s; %v", s.title(), s.last.Incidents)
	}
}

func TestWhatMaintenanceMutes(t *testing.T) {
	lose := func(s *haScene) { s.isolate("a3", true) }
	acknowledge := func(s *haScene) {
		i := s.open(incident.KindMaintenance)
		list := mesh.Acks{}.Add(s.last.At, i.Key, incident.Extent(i), "a new mainboard")
		change(s.scene, func(in *checker.Input) { in.Acknowledged = list })
	}
	forget := func(s *haScene) { s.leap(time.Hour) }

	for name, c := range map[string]struct {
		guests bool
		steps  []func(*haScene)
		muted  bool
	}{
		"the loss of an empty node":      {false, []func(*haScene){lose}, true},
		"the loss of a node with guests": {true, []func(*haScene){lose}, false},
		"a ring that cannot settle":      {false, []func(*haScene){func(s *haScene) { s.cut("a3") }}, false},
		"a loss after an hour":           {false, []func(*haScene){forget, lose}, false},
		"a loss in acknowledged work":    {false, []func(*haScene){forget, acknowledge, lose}, true},
	} {
		s := inMaintenance(t, c.guests)
		for _, step := range c.steps {
			step(s)
		}
		s.stride(3500 * time.Millisecond)

		for range 40 {
			if i := s.open("cut"); i == nil || i.Severity != checker.Critical || (i.Muted != "") != c.muted {
				t.Fatalf("%s: %s\n%+v", name, s.title(), i)
			}
			s.stride(250 * time.Millisecond)
		}
	}
}

// TestNodeStaysAwayInMaintenance: the missing spare vote is told in the end.
func TestNodeStaysAwayInMaintenance(t *testing.T) {
	s := inMaintenance(t, false)
	s.stop("a3", true)
	s.node("a3").left = true
	s.stride(20 * time.Second)

	s.leap(time.Hour)
	if s.open(incident.KindMaintenance) == nil || s.open(incident.KindNoSpareVote) != nil {
		t.Errorf("after an hour: %v", s.last.Incidents)
	}

	s.leap(time.Hour)
	if i := s.open(incident.KindNoSpareVote); i == nil || i.Muted != "" {
		t.Errorf("after two hours: %v", s.last.Incidents)
	}
}
