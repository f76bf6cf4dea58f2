package agent_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// change edits corosync.conf on all nodes, and reloads it. Without edits, it sets the recommended timers.
func (w badLineWorld) change(set ...string) {
	w.t.Helper()

	c, err := whatif.ReadCluster("corosync.conf", []byte(w.Text()), nil, "")
	if len(set) == 0 {
		_, set = c.WithRecommended(0)
	}
	if err == nil {
		c, err = c.With(whatif.Changes{Set: set})
	}
	if err == nil {
		err = w.Reload(string(c.Text))
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// TestWarningOffersTimers follows the warning about a bad link. HA then bears it as the last one, and the agents page only
// when it loses more than the cluster stands now.
func TestWarningOffersTimers(t *testing.T) {
	tier.Nightly(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		w.lines(45*time.Second, jittery(0.13))

		fault := view.Mitigable(w.Report(3))
		if m := w.sent("may be fenced"); fault == nil || m == nil || !strings.Contains(m.Text, "quorumwatch advise") || strings.Contains(m.Text, "disarm") {
			t.Fatalf("the warning is %+v", m)
		}

		w.change(fault.Instruction.Cure.Set...)
		w.lines(15*time.Second, jittery(0.13))
		for range 15 {
			w.lines(2*time.Second, jittery(0.13), dead)
			w.expectStatus("At risk", "!may be fenced", "!quorumwatch advise")
		}

		w.lines(25*time.Second, jittery(0.35), dead)
		w.expectStatus("Not safe", "may be fenced")
	})
}

// TestDisarmingIsLeft: beside a link that is too bad even with the timers, the warning offers to disarm HA.
func TestDisarmingIsLeft(t *testing.T) {
	tier.Nightly(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		w.lines(45*time.Second, simnet.Link{}, jittery(0.4))

		if m := w.sent("may be fenced"); m == nil || !strings.Contains(m.Text, "disarm HA") || strings.Contains(m.Text, "timers") {
			t.Errorf("the warning is %+v", m)
		}
	})
}

// TestFailoverWithTimers: the longer ping timeout delays a failover, which must cost neither the token nor a message.
func TestFailoverWithTimers(t *testing.T) {
	tier.Long(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		w.change()
		w.lines(15 * time.Second)
		w.lines(45*time.Second, dead)

		w.everyNodeHas(checker.AtRisk, "link 0")
		if sent, lost := w.Messages(), w.Report(1).Corosync.TokenLost; len(sent) > 0 || lost > 0 {
			t.Errorf("%d tokens were lost, and the messages are %+v", lost, sent)
		}
	})
}
