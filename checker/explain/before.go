package explain

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file finds what happened just before a fault, on its node or on another one.

// hostTrouble says that a node lacked memory or a working disk just before one of its programs failed.
func (l *Logs) hostTrouble(f *fault) []statement {
	if s := f.memoryBehind(); s != nil {
		return f.say(one(s), "%s had run out of memory at %s, which is the likely reason.", s.node.name, l.clock(s.At))
	}
	if s := f.justBefore(logs.DiskError, diskUnwritable); s != nil {
		return f.say(one(s), "A disk of %s had a problem at %s, which may be the reason: %s.", s.node.name, l.clock(s.At), s.meaning())
	}
	return nil
}

// changesBefore names the last change of the cluster before a fault whose cause is not sure: a node that joined or
// left, or a new configuration.
func (l *Logs) changesBefore(f *fault) []statement {
	if f.cause != unexplainedReset && f.cause != blocked && f.cause != commonDowntime {
		return nil
	}

	for _, s := range slices.Backward(l.signs(f.from.Add(-nearby), f.from.Add(briefDowntime), logs.NewMembership, logs.ConfigReload)) {
		what := "Corosync reloaded its configuration"
		switch joined, left := s.IDs("joined"), s.IDs("left"); {
		case len(left) > 0:
			what = format.List(l.names(left)) + " left the cluster"
		case len(joined) > 0:
			what = fmt.Sprintf("%s formed a ring with %s", s.node.name, format.List(l.names(joined)))
		case s.Kind == logs.NewMembership:
			continue
		}
		return f.say(one(s), "Just before, at %s, %s. If the synchronization after such a change hangs, HA stops on all nodes.", l.clock(s.At), what)
	}
	return nil
}

// staleMembers returns the nodes that a line of pmxcfs lists, although they have just left the ring. It returns none if
// pmxcfs corrected that, or the log ends too soon to tell.
func (s *sign) staleMembers() (stale []uint32) {
	n := s.node
	ring := n.between(s.At.Add(-briefDowntime), s.At, logs.NewMembership)
	if len(ring) < 2 {
		return nil
	}

	last := ring[len(ring)-1]
	listed := processes(s.Event)
	for _, id := range last.IDs("left") {
		justJoined := slices.Contains(ring[len(ring)-2].IDs("joined"), id)
		if listed[id] != "" && justJoined && !slices.Contains(last.IDs("joined"), id) {
			stale = append(stale, id)
		}
	}

	next := n.nextAfter(s, logs.PmxcfsMembers, logs.PmxcfsSynced)
	for next != nil && next.Tag != s.Tag {
		next = n.nextAfter(next, logs.PmxcfsMembers, logs.PmxcfsSynced)
	}
	if next != nil && next.At.Sub(s.At) < syncTakes || n.until().Sub(s.At) < syncTakes {
		return nil
	}
	return stale
}

// blameStaleMember names the node that stayed a member for pmxcfs, and makes the end of its Corosync a part of the fault.
func (l *Logs) blameStaleMember(all []*fault) {
	for _, f := range all {
		if f.cause != staleMember {
			continue
		}
		stale := f.signs[0].staleMembers()
		f.blamed = format.List(l.names(stale))

		for _, o := range all {
			itsEnd := o != f && slices.Contains(o.ids, stale[0]) && o.from.Sub(f.from).Abs() < briefDowntime && len(o.ends) == 0
			if itsEnd && (f.trigger == nil || o.name == CauseConfigVersion) {
				f.trigger = o
			}
		}
	}
}

// unknownError points to a warning that is not understood, if nothing else explains a fault, and the warning is its
// first line. One that comes later may be a mere effect.
func (l *Logs) unknownError(f *fault) []statement {
	if f.name != CauseUnknown || f.cause == unknownWarning || len(f.grounds) == 0 {
		return nil
	}

	from := f.from.Add(-briefDowntime)
	first := slices.MinFunc(f.grounds, func(a, b *sign) int { return a.At.Compare(b.At) }).At
	for _, s := range l.linesOf(f, from, first) {
		if s.weight == troubling {
			first = instants.Earlier(first, s.At)
		}
	}

	for _, u := range l.unknown.worthShowing(f.from) {
		for _, s := range u.bursts {
			if f.concerns(s.node) && !s.At.Before(from) && s.At.Before(first) {
				return f.say(one(s), "look into the unrecognized message that %s on %s logged just before, at %s: %q", s.Program, s.node.name, l.clock(s.At), s.Text)
			}
		}
	}
	return nil
}

// otherErrors says what the warnings and errors around a fault mean, as far as it does not explain them.
func (l *Logs) otherErrors(f *fault) (out []statement) {
	const most = 3

	sure := f.confidence == Certain || f.confidence == Likely
	signs := l.linesOf(f, f.from.Add(-quietPeriod), f.over().Add(quietPeriod), effect, remark, diskUnwritable, logs.OutOfMemory)
	signs = slices.DeleteFunc(signs, func(s *sign) bool {
		explained := sure && s.At.After(f.from.Add(-clockNoise)) && s.At.Before(f.over().Add(nearby))
		unrelated := s.Kind == remark && (s.last.Before(f.from.Add(-clockNoise)) || s.At.After(f.to))
		return explained || unrelated || s.weight == normal || s == f.firstSign() || s.Kind == logs.OutOfMemory && !s.namesVictim()
	})
	slices.SortStableFunc(signs, func(a, b *sign) int { return cmp.Compare(a.At.Sub(f.from).Abs(), b.At.Sub(f.from).Abs()) })

	var told []*meaning
	for _, s := range signs {
		if len(told) < most && !slices.Contains(told, s.row) {
			told = append(told, s.row)
			out = append(out, f.say(one(s), "At %s, %s on %s also logged %q: %s.", l.clock(s.At), s.Program, s.node.name, s.Text, s.meaning())...)
		}
	}
	return out
}
