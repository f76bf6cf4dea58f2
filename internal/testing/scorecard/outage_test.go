package scorecard

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestOutagesThatFence plays a clean cut and a bad line to their ends.
func TestOutagesThatFence(t *testing.T) {
	tier.Long(t)

	const s = time.Second

	for kind, faults := range map[Kind][]Fault{
		OutageByCut: {silence(3, AllLinks, 15, 170)},
		OutageByLine: {
			{What: Loses, Nodes: []uint32{3}, From: 15 * s, Until: 170 * s, Loss: 0.3},
			{What: Jitters, Nodes: []uint32{3}, From: 15 * s, Until: 170 * s, Wait: 150 * time.Millisecond, Spread: Normal, Step: 100 * time.Millisecond},
		},
	} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()

			record := Play(t, Case{
				Name: string(kind), Seed: 1, Kind: kind, Cluster: threeNodes(1), Distance: time.Millisecond,
				Faults: faults, Armed: true, BootAfter: 40 * s, Tail: 5 * time.Minute,
			})

			var story []string
			for _, m := range record.Messages {
				story = append(story, m.At.String()+" "+m.Subject)
			}

			o := judgeOutage(record)
			if o == nil || o.Fences == 0 || o.Untold > 0 || len(o.False) > 0 || o.Blamed {
				t.Fatalf("%+v\n%s", o, strings.Join(story, "\n"))
			}

			ends := func(m Message) bool { return m.Phase == "ended" && len(m.Fenced) > 0 }
			if len(story) > outageLimit+fenceExtra || !slices.ContainsFunc(record.Messages, ends) {
				t.Errorf("want at most ten messages, and the fences in the end:\n%s", strings.Join(story, "\n"))
			}
		})
	}
}
