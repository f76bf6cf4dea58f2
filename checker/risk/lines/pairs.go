package lines

import (
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// countPairs counts the packets between each two nodes on the worst links of a shape, and where other links lose next to
// none. Where only one direction loses packets, it leaves the other one out.
func countPairs(tallies map[trace.Path]tally, s shape) map[incident.Path]period.Count {
	counts := map[incident.Path]period.Count{}

	for p, there := range tallies {
		back := tallies[trace.Path{From: p.To, To: p.From, Link: p.Link}]
		sound := back.lost() >= leastLost && there.lost() < soundBelow*back.lost()
		minor := s[p.Link].share < soundBelow && there.lost()+back.lost() >= period.FewLost
		if sound || minor {
			continue
		}

		pair := incident.PathOf(p.From, p.To, p.Link)
		count := counts[pair]
		count.Lost += uint64(there.lost())
		count.Sent += uint64(there.sent)
		counts[pair] = count
	}

	return counts
}
