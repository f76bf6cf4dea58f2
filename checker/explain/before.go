package explain

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/base/logkind"
)

// This file finds what happened just before a fault, on its node or on another one.

// hostTrouble says that a node lacked memory or a working disk just before one of its programs failed, or returns "".
func (l *Logs) hostTrouble(f *fault) string {
	if s := f.memoryBehind(); s != nil {
		return fmt.Sprintf("%s had run out of memory at %s, which is the likely reason.", s.node.name, l.clock(s.At))
	}
	if s := f.justBefore(logkind.DiskError, diskUnwritable); s != nil {
		return fmt.Sprintf("A disk of %s had trouble at %s, which may be the reason: %s.", s.node.name, l.clock(s.At), s.meaning())
	}
	return ""
}

// changesBefore names the last change of the cluster before a fault whose cause is not sure: a node that joined or
// left, or a new configuration.
func (l *Logs) changesBefore(f *fault) []string {
	if f.cause != unexplainedReset && f.cause != blocked && f.cause != commonOutage {
		return nil
	}

	for _, s := range slices.Backward(l.signs(f.from.Add(-nearby), f.from.Add(briefOutage), logs.NewMembership, logs.ConfigReload)) {
		what := "Corosync reloaded its configuration"
		switch joined, left := s.IDs("joined"), s.IDs("left"); {
		case len(left) > 0:
			what = units.List(l.names(left)) + " left the cluster"
		case len(joined) > 0:
			what = fmt.Sprintf("%s formed a ring with %s", s.node.name, units.List(l.names(joined)))
		case s.Kind == logs.NewMembership:
			continue
		}
		return []string{fmt.Sprintf("Just before, at %s, %s. If the synchronization after such a change hangs, HA stops on all nodes.", l.clock(s.At), what)}
	}
	return nil
}

// staleMembers returns the nodes that a line of pmxcfs lists, although they have just left the ring. It returns none if
// pmxcfs corrected that, or the log ends too soon to tell.
func (s *sign) staleMembers() (stale []uint32) {
	n := s.node
	ring := n.between(s.At.Add(-briefOutage), s.At, logs.NewMembership)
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
		f.blamed = units.List(l.names(stale))

		for _, o := range all {
			itsEnd := o != f && slices.Contains(o.ids, stale[0]) && o.from.Sub(f.from).Abs() < briefOutage && len(o.ends) == 0
			if itsEnd && (f.trigger == nil || o.name == CauseConfigVersion) {
				f.trigger = o
			}
		}
	}
}

// unknownError returns the error of a cluster's daemon that is not understood and nearest to a fault, or nil.
func (l *Logs) unknownError(f *fault) *unknownLine {
	const lead = 2 * time.Minute

	for _, u := range l.unknown.worthShowing(f.from) {
		if u.alarming && u.last.After(f.from.Add(-lead)) && u.At.Before(f.from.Add(nearby)) {
			return u
		}
	}
	return nil
}

// otherErrors says what the warnings and errors mean that no fault explains, beginning with the nearest to the main one.
func (l *Logs) otherErrors(main *fault, all []*fault) (out []string) {
	const most = 3

	signs := slices.DeleteFunc(l.signs(time.Time{}, l.span.last, effect, remark, diskUnwritable, logs.OutOfMemory), func(s *sign) bool {
		if s.Kind == logs.OutOfMemory && !s.namesVictim() {
			return true
		}
		return l.weight(s) == normal || s == main.firstSign() || slices.ContainsFunc(all, func(f *fault) bool {
			sure := f.confidence == Certain || f.confidence == Likely
			return sure && s.At.After(f.from.Add(-clockNoise)) && s.At.Before(f.over().Add(nearby))
		})
	})
	slices.SortStableFunc(signs, func(a, b *sign) int { return cmp.Compare(a.At.Sub(main.from).Abs(), b.At.Sub(main.from).Abs()) })

	var told []*meaning
	for _, s := range signs {
		if len(told) < most && !slices.Contains(told, s.row) {
			told = append(told, s.row)
			out = append(out, fmt.Sprintf("At %s, %s on %s also logged %q: %s.", l.clock(s.At), s.Program, s.node.name, s.Text, s.meaning()))
		}
	}
	return out
}
