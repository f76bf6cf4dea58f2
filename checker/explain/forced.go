package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/base/instants"
)

// This file finds quorum that somebody has forced. Corosync does not log `pvecm expected`, but it logs the effect.

// forcedQuorum names the nodes that regained quorum without enough votes, and warns of a split brain.
func (l *Logs) forcedQuorum(f *fault) []string {
	var forced []*node
	var at time.Time
	apart := f.from
	for _, n := range l.nodes {
		for _, s := range n.spells {
			near := s.to.After(f.from.Add(-time.Hour)) && s.sign.At.Before(f.over().Add(time.Hour))
			if near && l.endsByForce(s) {
				forced = appendNew(forced, n)
				at = s.to
				apart = instants.Earlier(apart, s.sign.At.Add(-quietPeriod))
			}
		}
	}
	if len(forced) == 0 {
		return nil
	}

	what := fmt.Sprintf("%s got quorum at %s although no node had returned, so somebody probably ran `pvecm expected`.",
		units.List(nodeNames(forced)), l.clock(at))

	others := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool {
		return l.keptQuorum(n, apart.Add(-clockNoise), at) == nil || !n.until().After(at)
	})
	if len(others) == 0 {
		return []string{what, "If the other nodes had quorum too, guests may have run twice."}
	}

	return []string{what, fmt.Sprintf("%s had quorum too: look for guests that ran twice (split brain).", units.List(nodeNames(others)))}
}

// endsByForce reports whether a spell ended in the ring in which it began, with at most half of the nodes, and without
// a quorum device or a new configuration to explain that.
func (l *Logs) endsByForce(s spell) bool {
	n := s.node
	began := s.sign.At.Add(-syncTakes)

	settled := s.sign.At
	if s.sign.Kind == logs.CorosyncStart { // Its first ring follows, in which it is alone.
		began, settled = s.sign.At.Add(1), s.sign.At.Add(briefOutage)
	}

	gained := n.first(s.to.Add(-clockNoise), s.to.Add(clockNoise), logs.QuorumGained)
	rings := n.between(s.sign.At.Add(-syncTakes), s.to.Add(clockNoise), logs.NewMembership)
	if !s.back || gained == nil || len(rings) == 0 || rings[len(rings)-1].At.After(settled) {
		return false
	}

	otherReason := l.has(logs.Device) || n.has(began, gained.At, logs.WaitsForDevice, logs.ConfigReload, logs.CorosyncStart)
	members := n.nextAfter(gained, logs.Members)
	if otherReason || members == nil || members.Cut || members.At.Sub(gained.At) > clockNoise {
		return false
	}

	before := n.nextAfter(s.sign, logs.Members)
	return before != nil && before != members && slices.Equal(before.IDs("nodes"), members.IDs("nodes")) && 2*members.Int("count") <= len(l.allIDs())
}
