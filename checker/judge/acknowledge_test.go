package judge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestAcknowledgementCoversItsScope acknowledges a condition, and then lets something else fail.
func TestAcknowledgementCoversItsScope(t *testing.T) {
	inError := func(sid, node string) func(*proxmox.Snapshot) {
		return func(pve *proxmox.Snapshot) {
			pve.Services = append(slices.Clip(pve.Services), proxmox.Service{SID: sid, Node: node, State: "error"})
		}
	}
	secondStorage := func(pve *proxmox.Snapshot) { pve.Reported["a3"] = longAgo.Unix() }

	for name, c := range map[string]struct {
		key         string
		first, then func(*proxmox.Snapshot)
		holds       bool
	}{
		"a guest on the same node":   {"ha/error", guestIn("error"), inError("vm:200", "a2"), false},
		"a guest on another node":    {"ha/error", guestIn("error"), inError("vm:200", "a1"), false},
		"a storage on another node":  {"host/storage", storageHangs, secondStorage, false},
		"a guest beside the storage": {"host/storage", storageHangs, guestIn("error"), true},
		"an LRM beside the guest":    {"ha/error", guestIn("error"), idleLRMHangs, true},
	} {
		s := newHAScene(t)
		find := func() *checker.Incident {
			return &s.last.Incidents[slices.IndexFunc(s.last.Incidents, func(i checker.Incident) bool { return i.Key == c.key })]
		}

		s.change = c.first
		s.pass(3 * time.Minute)
		list := mesh.Acks{}.Add(s.last.At, c.key, incident.Extent(find()), "known")
		change(s.scene, func(in *checker.Input) { in.Acknowledged = list })

		s.change = together(c.first, c.then)
		s.pass(3 * time.Minute)
		if i := find(); (i.Muted != "") != c.holds {
			t.Errorf("%s: %q is muted: %q", name, i.Title, i.Muted)
		}
	}
}

// TestNotFencedWaitsForOtherCountdowns: a node has renewed its watchdog in time, and then another one counts down.
func TestNotFencedWaitsForOtherCountdowns(t *testing.T) {
	s := newHAScene(t)

	block := func(lrm int) {
		stopped := s.last.At.Truncate(10 * time.Second)
		s.change = func(pve *proxmox.Snapshot) { pve.HA.LRMs[lrm].Stamp, pve.HA.LRMs[lrm].Lock = stopped, stopped }
		s.pass(35 * time.Second)
	}
	renew := func() {
		s.change = func(*proxmox.Snapshot) {}
		s.pass(5 * time.Second)
	}
	expect := func(denied bool) {
		t.Helper()

		var titles string
		for _, i := range s.last.Incidents {
			titles += i.Title.String() + "\n"
		}
		if strings.Contains(titles, "a1 was not fenced") != denied {
			t.Errorf("want that a1 was not fenced: %v\n%s", denied, titles)
		}
	}

	block(0)
	renew()
	expect(true)
	block(1)
	expect(false)
	renew()
	expect(true)
}
