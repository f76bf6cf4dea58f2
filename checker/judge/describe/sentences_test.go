package describe

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// TestNodesAreNamedOnce has the nodes behind a switch, which are at both ends of its paths.
func TestNodesAreNamedOnce(t *testing.T) {
	a, b := checker.NodeRef{ID: 1, Name: "pve1"}, checker.NodeRef{ID: 2, Name: "pve2"}

	running, others := byRunning(&facts.Facts{In: &checker.Input{}}, []checker.NodeRef{a, b, a, b})
	if len(running)+len(others) != 2 {
		t.Errorf("%v and %v, want each node once", running, others)
	}
}

// TestRemovalOfUndescribedFault removes the link of an incident in the Step in which that opens.
func TestRemovalOfUndescribedFault(t *testing.T) {
	got := removedAccount(&facts.Facts{In: &checker.Input{}}, &checker.Incident{Place: incident.Place{Link: 0}}).String()

	if want := "the configuration changed; link 0 was removed from the cluster"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestMoreFencedNodesThanNamed checks that the title does not say that a fenced node is still down. It may have booted.
func TestMoreFencedNodesThanNamed(t *testing.T) {
	i := checker.Incident{Key: "3,4@0"}
	for node := range uint32(4) {
		i.Resets = append(i.Resets, outage.Reset{Node: node + 1, State: outage.ResetHappened})
	}

	effects := Describer{&facts.Facts{In: &checker.Input{}}, incident.Open{i}}.resetEffects(&i, false)
	if got := effects[len(effects)-1].Text.String(); got != "1 more node went down" {
		t.Errorf("the last clause is %q", got)
	}
}
