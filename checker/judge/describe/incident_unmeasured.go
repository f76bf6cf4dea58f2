package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// unmeasuredText says what the last measurement of a fault has shown, and why there is no newer one.
func unmeasuredText(f *facts.Facts, l *facts.LastSeen, where incident.Target) format.Text {
	did := "lost packets"
	switch {
	case l.Cause == incident.Cut:
		did = "was down"
	case l.Cause == incident.Delay:
		did = "had high latency"
	case l.Cause == incident.MTU:
		did = "dropped large packets"
	case l.Loss > 0:
		did = "lost " + format.Percent(l.Loss) + " of its packets"
	}

	away := facts.GroupOf(f, f.Refs(f.WithoutAgent(l.Paths)))
	if !l.Unmeasured || len(away.Nodes) == 0 {
		return format.Textf("%s %s when it was last measured, and is being measured again", checker.PathsText(where), did)
	}

	return format.Textf("%s %s when it was last measured, and cannot be measured while no agent answers on %s", checker.PathsText(where), did, away)
}
