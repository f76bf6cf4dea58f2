package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// keepVerdict keeps the cause and the level of an incident whose paths cannot be measured, as when an agent has stopped. The missing
// symptoms would otherwise look like a repair. That time adds nothing to the figures of the incident.
func (i *Incident) keepVerdict(now time.Time, passed time.Duration, x Symptom) {
	cost := policy.Spare
	if x.Past.Level >= policy.Costly {
		cost = policy.Hinders
	}
	if !i.repeatedAt.Equal(now) {
		i.see(policy.At(now, x.Past.Kind, cost))
		i.see(policy.At(now, x.Past.Kind, policy.Nothing))
	}

	i.repeatedAt = now
	i.Evidence[x.Cause] += format.Seconds(min(passed, time.Second))
	i.noteEvidence(now)
}

// BadPaths returns the paths on which the fault has shown, in a cluster with these links.
func (i *Incident) BadPaths(links []int) (paths []Path) {
	for _, p := range i.seenPaths() {
		if p.Link != AllLinks {
			paths = append(paths, p)
			continue
		}
		for _, link := range links {
			paths = append(paths, PathOf(p.A, p.B, link))
		}
	}

	return paths
}
