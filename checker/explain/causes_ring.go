package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file has the rings that do not come to work: they form again and again, or take no messages.

const compareLinks = "check on each node whether it reaches all others (corosync-cfgtool -n), and which members it has ({showMembers})"

var unsettled = &cause{
	name: causeUnsettled, confidence: Possible, kinds: []logs.Kind{logs.NewMembership}, symptom: true,
	when: func(_ *Logs, s *sign) bool {
		return s.sameMembers() && len(s.node.sameRings(s.At.Add(-2*nearby), s.At.Add(2*nearby))) >= fewestRings
	},
	complete: func(_ *Logs, f *fault) { f.weighLength() },
	what:     "The membership is unstable on {nodes}: {rings}.",
	because:  "These logs do not show why; usually another node is heard but cannot join, for example because its packets only pass in one direction, or the token times out repeatedly.",
	pveWhy:   []string{"Corosync accepts no messages while a membership forms, so /etc/pve blocks each time."},
	reasons: func(l *Logs, f *fault) []statement {
		waits := l.linesOf(f, f.from, f.to.Add(nearby), logs.PmxcfsWaits, logs.PmxcfsWriteFailed)
		if len(waits) == 0 {
			return nil
		}
		s := slices.MaxFunc(waits, func(a, b *sign) int { return cmp.Compare(a.waited(), b.waited()) })
		return f.say(one(s), "pmxcfs on %s waited for up to %s until Corosync accepted a message.", s.node.name, format.Whole(max(time.Second, s.waited())))
	},
	unknown: []string{"which node or path disturbs the ring: the logs of all nodes, including non-members, would show it"},
	advice: []string{
		compareLinks + "; stop Corosync on a node that is not a member, and see whether the membership stabilizes " +
			"(if that node has HA guests, it will be fenced, so shut them down first)",
		"measure both directions of all paths: run 'quorumwatch check' on a node",
	},
}

var takesNoMessages = &cause{
	name: CauseSyncHang, confidence: Possible, kinds: []logs.Kind{logs.PmxcfsWaits, logs.PmxcfsWriteFailed}, symptom: true, local: true,
	when: func(_ *Logs, s *sign) bool {
		const usual = 3 * time.Second

		if s.waited() > 0 && s.last.Sub(s.At) >= syncTakes || s.waited() >= syncTakes {
			return true
		}
		return s.waited() >= usual && s.weight == troubling && !s.around(nearby, quorumLosses...)
	},
	complete: func(_ *Logs, f *fault) {
		for _, s := range f.signs {
			f.from = instants.Earlier(f.from, s.At.Add(time.Second-s.waited())) // The first second is within the time of a line.
		}
		slices.SortStableFunc(f.signs, func(a, b *sign) int { return cmp.Compare(b.waited(), a.waited()) })
		f.weighLength()
	},
	what:      "Corosync on {nodes} accepted no messages from {clock} on, {waits}, so /etc/pve hung.",
	because:   "That happens while a membership forms or synchronizes; these logs do not show what delayed it.",
	why:       []string{"pmxcfs failed to send: {line}"},
	unknown:   syncUnknown,
	advice:    slices.Concat([]string{compareLinks}, syncAdvice),
	pveAdvice: []string{fencedAnyway},
}

var takesNoClients = &cause{
	name: CauseSyncHang, confidence: Possible, kinds: []logs.Kind{logs.NotReady}, harm: serious, symptom: true, local: true,
	when:    func(_ *Logs, s *sign) bool { return s.last.Sub(s.At) >= syncTakes },
	what:    "Corosync on {nodes} was running, but refused its clients from {clock} on, {for}{times}.",
	because: "Corosync does that after a start, until its first membership has synchronized; these logs do not show what delayed it.",
	unknown: syncUnknown,
}

// fewestRings is the number of rings with the same members, within minutes, that are no longer single losses of the token.
const fewestRings = 3

// weighLength makes a fault serious if it lasted for longer than a synchronization takes.
func (f *fault) weighLength() {
	if f.to.Sub(f.from) >= syncTakes {
		f.severity = serious
	}
}

// waited returns for how long pmxcfs had been trying to send, or 0.
func (s *sign) waited() time.Duration {
	const (
		retryTakes = 100 * time.Millisecond
		lastRetry  = 100 // of a message; a join is tried for ever
		maxRetries = 1 << 24
	)

	if reason := s.Value("error"); reason == "6" || reason == "CS_ERR_TRY_AGAIN" {
		return lastRetry * retryTakes
	}
	return time.Duration(min(s.Int("count"), maxRetries)) * retryTakes
}

// waits says for how long Corosync took no messages. Each message is given up after a time, and the next one waits anew.
func (f *fault) waits() string {
	longest, length := f.signs[0].waited(), f.to.Sub(f.from)
	if length <= longest+clockNoise {
		return "for at least " + format.Whole(longest)
	}

	times, most := map[shape]int{}, 0
	for _, s := range f.signs {
		key := shape{s.node, s.Text}
		times[key] += s.count
		most = max(most, times[key])
	}
	return "for " + format.Whole(length) + ", in which pmxcfs waited " + format.Count(most, "time") + " for up to " + format.Whole(longest)
}

// sameMembers reports whether a line is about a new ring that no node joined or left.
func (s *sign) sameMembers() bool {
	return s.Kind == logs.NewMembership && !s.Cut && s.Value("joined")+s.Value("left") == ""
}

// sameRings returns the node's new rings of a period that no node joined or left.
func (n *node) sameRings(from, to time.Time) []*sign {
	return slices.DeleteFunc(n.between(from, to, logs.NewMembership), func(s *sign) bool { return !s.sameMembers() })
}

// mostRings returns the rings with the same members that formed during a fault, on the node that has the most.
func (l *Logs) mostRings(f *fault) (rings []*sign) {
	until := f.to
	if !f.healed && len(f.downs) > 0 {
		until = until.Add(quietPeriod)
	}

	for _, n := range l.nodes {
		if own := f.own(n.sameRings(f.from, until)); len(own) > len(rings) {
			rings = own
		}
	}
	return rings
}

// howManyRings says how often, and in which time, some rings formed.
func (l *Logs) howManyRings(rings []*sign) string {
	if len(rings) < 2 {
		return "it formed again with the same nodes"
	}

	length := rings[len(rings)-1].At.Sub(rings[0].At)
	return "it formed " + format.Count(len(rings), "time") + " with the same nodes in " + format.Whole(length) + " from " + l.clock(rings[0].At) +
		" on, about every " + format.Whole(max(time.Second, length/time.Duration(len(rings)-1)))
}

// ringAgain says that the ring did not settle during a fault that has another cause.
func (l *Logs) ringAgain(f *fault) []statement {
	rings := l.mostRings(f)
	if len(rings) < fewestRings || f.cause == unsettled {
		return nil
	}
	return f.say(rings, "The membership was unstable on %s: %s.", rings[0].node.name, l.howManyRings(rings))
}
