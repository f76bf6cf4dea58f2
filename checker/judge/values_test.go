package judge_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestInstructionIsCarriedOut repairs what the value of an instruction names, without a look at its words.
func TestInstructionIsCarriedOut(t *testing.T) {
	for _, fault := range []struct {
		nodes string
		links []int
	}{{"b1 b2", []int{0}}, {"b1 b2", []int{1}}, {"a3", []int{1}}, {"b1 b2", nil}} {
		s := newScene(t, 3375*time.Millisecond, 2, "a1", "a2", "a3", "b1", "b2")
		s.run(20 * time.Second)
		s.cut(fault.nodes, fault.links...)
		s.run(4 * time.Second)

		in := s.last.Standing.Instruction
		if in.Action != incident.ActionRepair || checker.Names(in.Target.Nodes) != fault.nodes {
			t.Fatalf("%v: the instruction is %+v", fault, in)
		}

		var links []int
		if in.Target.Link != incident.AllLinks {
			links = []int{in.Target.Link}
		}
		s.heal(checker.Names(in.Target.Nodes), links...)
		s.run(20 * time.Second)

		if after := s.last.Standing.Instruction; after.Action != incident.ActionFindCause {
			t.Errorf("%v: after the repair the instruction is %+v", fault, after)
		}
	}
}

// TestViewsReadParts checks that the views show the same if all titles of incidents are replaced.
func TestViewsReadParts(t *testing.T) {
	for _, name := range []string{"cut", "split", "fence", "link-down"} {
		r := scenes[name](t)
		want := view.New(&r)

		r.Incidents[0].Title = format.TextOf("other; words")
		if got := view.New(&r); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the view depends on the title: %+v", name, got.Troubles)
		}
	}
}

// TestOutcomeWithoutPartitions checks that a damaged report still has a view.
func TestOutcomeWithoutPartitions(t *testing.T) {
	r := scenes["split"](t)
	r.Outcome.Partitions = nil

	if got := view.New(&r).Headline; got.Mark() != view.Critical {
		t.Errorf("the answer is %+v", got)
	}
}

// TestWordsOfRemedies checks the words for each kind of instruction about a countdown.
func TestWordsOfRemedies(t *testing.T) {
	deadline := new(checker.Seconds(40500 * time.Millisecond))

	for cause, want := range map[proxmox.FenceCause]string{
		proxmox.FenceNoQuorum:        "2. Start any nodes that are off. Do this within 40 s to prevent fencing. Do not run `pvecm expected`",
		proxmox.FenceRing:            "between a1 and the other nodes within 40 s to prevent fencing. Do not kill",
		proxmox.FenceCorosyncStopped: " on a1 within 40 s to prevent fencing: `systemctl start corosync`",
		proxmox.FenceCorosyncHung:    " on a1 within 40 s to prevent fencing: `systemctl kill -s KILL corosync; systemctl restart corosync`",
		proxmox.FencePmxcfsStopped:   " on a1 within 40 s to prevent fencing: `systemctl start pve-cluster`",
		proxmox.FencePmxcfsHung:      " on a1 within 40 s to prevent fencing: `systemctl restart pve-cluster`",
		proxmox.FenceLRMBlocked:      " on a1 within 40 s to prevent fencing: `systemctl restart pve-cluster; systemctl kill -s CONT pve-ha-lrm`. Do not kill",
		proxmox.FenceCRMBlocked:      " on a1 within 40 s to prevent fencing: `systemctl restart pve-cluster; systemctl kill -s CONT pve-ha-crm`. Do not kill",
		proxmox.FenceUnrenewed:       "on a1: `systemctl status pve-cluster pve-ha-lrm`. 2. Repair that service. Do this within 40 s",
		proxmox.FenceRepaired:        "retries every 5 s. Do not kill",
		proxmox.FenceKilled:          "fencing can no longer be prevented",
	} {
		if got := (checker.HANode{Name: "a1", Cause: cause, Deadline: deadline}).Instruction(); !strings.Contains(got, want) {
			t.Errorf("%s: %q lacks %q", cause, got, want)
		}
	}

	if got := (incident.Command{"ping", "a b; c"}).String(); got != "ping 'a b; c'" {
		t.Errorf("a command for a shell: %s", got)
	}
}
