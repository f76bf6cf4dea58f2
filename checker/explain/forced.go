package explain

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file finds quorum that somebody has forced. Corosync does not log `pvecm expected`, but it logs the effect.

// forcedQuorum names the nodes that regained quorum without enough votes, and warns of a split brain.
func (l *Logs) forcedQuorum(f *fault) []statement {
	spells := slices.Clone(f.spells)
	for _, e := range f.ends { // A node that the fault has reset may start without quorum.
		for _, s := range e.node.spells {
			if s.sign.Kind == logs.CorosyncStart && !e.Back.IsZero() && s.sign.At.Sub(e.Back).Abs() < quietPeriod && !s.sign.At.Before(e.At) {
				spells = append(spells, s)
			}
		}
	}

	var forced []*node
	var lines []*sign
	var at time.Time
	for _, s := range spells {
		if l.endsByForce(s) {
			forced = appendNew(forced, s.node)
			lines = slices.Concat(lines, s.node.between(s.to.Add(-clockNoise), s.to.Add(clockNoise), logs.QuorumGained, logs.Members))
			at = s.to
		}
	}
	if len(forced) == 0 {
		return nil
	}

	what := f.say(lines, "%s regained quorum at %s although no node had returned, so somebody probably ran `pvecm expected`.",
		format.List(nodeNames(forced)), l.clock(at))

	var others []*node
	var majorities []*sign
	for _, n := range l.nodes {
		if members := l.keptQuorum(n, f.from.Add(-quietPeriod), at); members != nil && n.until().After(at) {
			others = append(others, n)
			majorities = append(majorities, members)
		}
	}
	if len(others) == 0 {
		return append(what, f.say(lines, "If the other nodes had quorum too, guests may have run twice.")...)
	}
	return append(what, f.say(majorities, "%s had quorum too: look for guests that ran twice (split brain).", format.List(nodeNames(others)))...)
}

// endsByForce reports whether a spell ended in the ring in which it began, with at most half of the nodes, and without
// a quorum device or a new configuration to explain that.
func (l *Logs) endsByForce(s quorumGap) bool {
	n := s.node
	began := s.sign.At.Add(-syncTakes)

	settled := s.sign.At
	if s.sign.Kind == logs.CorosyncStart { // Its first ring follows, in which it is alone.
		began, settled = s.sign.At.Add(1), s.sign.At.Add(briefDowntime)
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
