package compat

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestAgentsSideBySide: a cluster can be upgraded one node at a time.
func TestAgentsSideBySide(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	// Nodes take turns by their ids, so each version is the first once.
	old := build(t, lastRelease(t).sources(t))
	today := build(t, root)
	t.Run("old first", func(t *testing.T) { sideBySide(t, old, today) })
	t.Run("new first", func(t *testing.T) { sideBySide(t, today, old) })
}

// sideBySide runs one program on pve1 and pve3, and another one on pve2.
func sideBySide(t *testing.T, first, second string) {
	t.Parallel()

	c := newCluster(t, "testdata/cluster")
	c.start(first, second, first)
	pve1, pve2 := c.nodes[0], c.nodes[1]

	// The commands of one version work with the agent of the other.
	if out := pve1.run(second, "status"); !strings.Contains(out.stdout, "pve3") {
		t.Errorf("status does not show the paths: %+v", out)
	}
	pve1.must(second, "incidents")
	pve1.must(second, "report", "--json")
	pve1.await("replay reads the record", func() bool { return pve1.run(second, "replay").status != int(whatif.Unknown) })

	// A silence that begins on one version can be ended on the other.
	pve1.must(first, "silence", "1h", "--reason", "upgrade", "--state-dir", pve1.stateDir)
	awaitReports(c.nodes, "is silent", func(r *checker.Report) bool { return r.Silence != nil && r.Silence.Reason == "upgrade" })
	pve2.must(second, "silence", "off", "--state-dir", pve2.stateDir)
	awaitReports(c.nodes, "is not silent", func(r *checker.Report) bool { return r.Silence == nil })

	// Both versions see one incident, and each learns when the receiver has the message.
	c.cutOffThird()
	awaitReports(c.nodes[:2], "reports the cut", func(r *checker.Report) bool { return thirdIsCutOff(r.Incidents) })
	pve1.await("the cut has been sent", func() bool {
		return c.messagesAboutCut() > 0 && pve1.nothingPending() && pve2.nothingPending()
	})

	// A node rightly sends in the place of another one that does not run for a while.
	stalled := max(pve1.report().Host.WorstPause, pve2.report().Host.WorstPause).Duration() > 500*time.Millisecond
	if n := c.messagesAboutCut(); n != 1 && !stalled {
		t.Errorf("%d messages about the cut, want 1:\n%s", n, strings.Join(c.received(), "\n"))
	}

	for _, n := range c.nodes {
		if probes := n.report().Probes; !probes.Authenticated || len(probes.Drops) > 0 {
			t.Errorf("%s: %+v, want authenticated probes and no discarded packet", n.name, probes)
		}
	}
}

func (n *node) nothingPending() bool {
	return strings.Contains(n.get(agentURL+"/metrics").body, `quorumwatch_notifications_pending{receiver="hook"} 0`)
}
