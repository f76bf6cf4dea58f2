package scorecard

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestOutagesThatFence plays a clean cut and a bad line to their ends.
func TestOutagesThatFence(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s = time.Second

	line := Case{
		Name: "bad line", Seed: 1, Kind: OutageByLine, Cluster: threeNodes(1), Distance: time.Millisecond,
		Armed: true, BootAfter: 40 * s, Tail: 5 * time.Minute,
		Faults: []fault.Fault{
			{What: fault.Loses, Nodes: []uint32{3}, From: 15 * s, Until: 170 * s, Loss: 0.3},
			{What: fault.Jitters, Nodes: []uint32{3}, From: 15 * s, Until: 170 * s, Wait: 150 * time.Millisecond, Spread: fault.Normal, Step: 100 * time.Millisecond},
		},
	}
	site := GenerateOutage(7026) // Its two nodes are fenced 7 s apart, so that each misses the other.

	for _, c := range []Case{line, site} {
		t.Run(string(c.Kind), func(t *testing.T) {
			t.Parallel()

			record := Play(t, c)

			var story []string
			for _, m := range record.Messages {
				story = append(story, m.At.String()+" "+m.Subject)
			}

			o := judgeOutage(record)
			if o == nil || o.Fences == 0 || o.Untold > 0 || len(o.False) > 0 || o.Blamed || o.Incidents != 1 {
				t.Fatalf("%+v\n%s", o, strings.Join(story, "\n"))
			}

			for _, r := range record.Reports {
				if c.Kind == OutageByCut && (len(r.Past) == 0 || slices.ContainsFunc(r.Past, func(i checker.Incident) bool { return i.Place.Inside })) {
					t.Errorf("%s has lost the place of the cut: %v", r.Node.Name, r.Past)
				}
			}

			ends := func(m Message) bool { return m.Phase == "ended" && len(m.Fenced) > 0 }
			// Chance decides how many messages a bad line sends. The scorecard has a row for that.
			if c.Kind == OutageByCut && len(story) > outageLimit+fenceExtra || !slices.ContainsFunc(record.Messages, ends) {
				t.Errorf("want at most ten messages, and the fences in the end:\n%s", strings.Join(story, "\n"))
			}
		})
	}
}

// TestStaggeredFencesAcrossPartition: the node that is fenced last misses the other one, and says so over the management network.
// That is no fault of its own.
func TestStaggeredFencesAcrossPartition(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	c := GenerateOutage(7026) // Its two nodes are fenced 7 s apart.
	c.Management, c.Tail = ManagementWorks, 10*time.Second

	for _, r := range Play(t, c).Reports {
		all := slices.Concat(r.Incidents, r.Past)
		if cuts := slices.DeleteFunc(all, func(i checker.Incident) bool { return i.Cause != incident.Cut }); len(cuts) != 1 {
			t.Errorf("%s lists %d incidents about a partition, want 1", r.Node.Name, len(cuts))
		}
	}
}
