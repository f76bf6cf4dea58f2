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

// withdrawnTimers are the timers that release 0.8 recommended.
var withdrawnTimers = []string{
	"totem.interface.*.knet_ping_interval=200", "totem.interface.*.knet_ping_timeout=2350", "totem.token_retransmit=100", "totem.miss_count_const=2",
}

// change edits corosync.conf on all nodes, and reloads it.
func (w badLineWorld) change(set ...string) {
	w.t.Helper()

	c, err := whatif.ReadCluster("corosync.conf", []byte(w.Text()), nil, "")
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

// TestWarningOffersDisarming: beside a link that is too bad for HA, the warning says to disarm HA, and offers no setting.
func TestWarningOffersDisarming(t *testing.T) {
	tier.Nightly(t)

	for name, links := range map[string][]simnet.Link{"link 0": {jittery(0.13)}, "link 1": {{}, jittery(0.4)}} {
		t.Run(name, func(t *testing.T) {
			inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
				w.lines(45*time.Second, links...)

				m := w.sent("may be fenced")
				if m == nil || !strings.Contains(m.Text, "disarm HA") || strings.Contains(m.Text, "quorumwatch advise") || view.Mitigable(w.Report(3)) != nil {
					t.Errorf("%+v: the warning is %+v", links, m)
				}
			})
		})
	}
}

// TestFailoverWithTimers: the longer ping timeout delays a failover, which must cost neither the token nor a message.
func TestFailoverWithTimers(t *testing.T) {
	tier.Long(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		w.change(withdrawnTimers...)
		w.lines(15 * time.Second)
		w.lines(45*time.Second, dead)

		w.everyNodeHas(checker.AtRisk, "link 0")
		if sent, lost := w.Messages(), w.Report(1).Corosync.TokenLost; len(sent) > 0 || lost > 0 {
			t.Errorf("%d tokens were lost, and the messages are %+v", lost, sent)
		}
	})
}
