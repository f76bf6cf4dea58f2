package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file has the rule for all that an answer says: each statement rests on lines of its own incident.

// statement is a sentence of an answer, with the lines that support it. Only fault.say makes one.
type statement struct {
	text  string
	lines []*sign
}

// say returns a statement about the fault, or none if none of the lines is its own.
func (f *fault) say(lines []*sign, format string, args ...any) []statement {
	lines = f.own(lines)
	if len(lines) == 0 {
		return nil
	}
	return []statement{{fmt.Sprintf(format, args...), lines}}
}

// tell makes statements of sentences from the table of causes. They rest on the lines that prove the fault.
func (l *Logs) tell(f *fault, sentences ...string) (out []statement) {
	for _, text := range sentences {
		out = append(out, f.say(f.grounds, "%s", l.sentence(text, f))...)
	}
	return out
}

// texts returns the texts of statements, each once.
func texts(statements []statement) (out []string) {
	for _, s := range statements {
		out = appendNew(out, s.text)
	}
	return out
}

// one returns a list of one line, or an empty one for nil.
func one(s *sign) []*sign {
	if s == nil {
		return nil
	}
	return []*sign{s}
}

// owns reports whether a line may support statements about the fault. A line that tells of trouble may if it proves
// this fault, or proves no other and lies in its turn. Other lines show the state of the cluster, and serve all faults.
func (f *fault) owns(s *sign) bool {
	if slices.Contains(s.proves, f) || s.weight == normal {
		return true
	}
	taken := slices.ContainsFunc(s.proves, func(o *fault) bool { return o != f.trigger && o != f.without && o.severity >= minor })
	return !taken && !s.last.Before(f.turn.first) && !s.At.After(f.turn.last)
}

// own returns those of some lines that the fault owns.
func (f *fault) own(lines []*sign) []*sign {
	return slices.DeleteFunc(slices.Clone(lines), func(s *sign) bool { return s == nil || !f.owns(s) })
}

// linesOf returns the fault's own lines of all nodes in a period.
func (l *Logs) linesOf(f *fault, from, to time.Time, kinds ...logs.Kind) []*sign {
	return f.own(l.signs(from, to, kinds...))
}

// claim gives the fault the lines that prove it and its consequences. Its turn is the whole time, until takeTurns.
func (l *Logs) claim(f *fault) {
	f.turn = l.span
	f.grounds = slices.Concat(f.signs, f.carriers, f.returns())
	for _, s := range f.signs {
		if slices.Contains(quorumLosses, s.Kind) { // Each daemon logs it.
			f.grounds = append(f.grounds, s.node.between(s.At, s.At.Add(clockNoise), quorumLosses...)...)
		}
	}
	for _, d := range f.downs {
		if !d.ofLink() { // The line before names the same members.
			f.grounds = append(f.grounds, d.node.between(d.At.Add(-time.Second), d.At, logs.NewMembership)...)
		}
	}
	if f.fromPattern() {
		for _, e := range f.ends {
			f.grounds = append(f.grounds, l.endLines(e)...)
		}
	}

	lines := slices.Concat(f.grounds, spellLines(f.spells))
	for _, e := range f.ends {
		lines = append(lines, l.endLines(e)...)
	}
	for _, s := range lines {
		s.proves = appendNew(s.proves, f)
	}

	if f.trigger != nil {
		l.claim(f.trigger)
	}
}

// takeTurns limits the turn of each fault by the faults before and after it that took one of its nodes out of the
// cluster. faults are in the order of time.
func takeTurns(faults []*fault) {
	const lead = 30 * time.Second // A fault's first line may follow its cause by this much.

	over := map[uint32]time.Time{}
	for _, f := range faults {
		for _, id := range f.ids {
			f.turn.first = instants.Later(f.turn.first, instants.Earlier(over[id], f.from.Add(-lead)))
			if f.rank() >= planned {
				over[id] = instants.Later(over[id], f.over().Add(nearby)) // with the rest of a boot
			}
		}
	}

	next := map[uint32]time.Time{}
	for _, f := range slices.Backward(faults) {
		for _, id := range f.ids {
			if begins, ok := next[id]; ok {
				f.turn.last = instants.Earlier(f.turn.last, instants.Later(begins, f.over()))
			}
			if f.rank() >= planned {
				next[id] = f.from
			}
		}
	}
}

// endLines returns the lines that show how a boot ended. A sudden stop leaves none of its own: then they are those of
// the nodes that missed it, and the first of its next boot.
func (l *Logs) endLines(e end) []*sign {
	lines := slices.Concat(one(e.proof), one(e.withoutQuorum))
	switch e.By {
	case ByWatchdog:
		lines = append(lines, e.node.between(e.At.Add(-fencedWithin), e.At, logs.WatchdogWarning, logs.WatchdogExpired, logs.WatchdogLast)...)
		if e.Likely {
			lines = slices.Concat(lines, one(e.node.lastOfHA(e.At)), l.takeovers(e.node, e.At, e.At.Add(quietPeriod)))
		}
	case BySBD:
		lines = append(lines, e.node.between(e.At.Add(-nearby), e.At, logs.SBDWarning, logs.SBDReset)...)
	case ByFencing:
		for _, s := range l.signs(e.proof.At, e.proof.At.Add(nearby), logs.FenceResult) {
			if s.fencedIt() && strings.EqualFold(shortName(s.Value("target")), e.node.name) {
				lines = append(lines, s)
			}
		}
	case ByStop:
		at := l.missed(e)
		for _, s := range l.signs(at, at.Add(briefDowntime), logs.LinkDown, logs.LeaveMissing) {
			if s.node != e.node && s.loses(e.node.id) {
				lines = append(lines, s)
			}
		}
		if !e.Back.IsZero() {
			boot := slices.Concat(starts, []logs.Kind{logs.Boot, logs.KernelStart})
			lines = append(lines, one(e.node.first(e.Back, e.node.until(), boot...))...)
		}
	}
	return lines
}

// loses reports whether a line says that its node lost a link to another one, or missed it as a member.
func (s *sign) loses(id uint32) bool {
	return s.Kind == logs.LinkDown && s.ID("node") == id || slices.Contains(s.IDs("failed"), id)
}

func (l *Logs) linesOfEnds(ends []end) (lines []*sign) {
	for _, e := range ends {
		lines = append(lines, l.endLines(e)...)
	}
	return lines
}

func spellLines(spells []quorumGap) (lines []*sign) {
	for _, s := range spells {
		lines = append(lines, s.sign)
	}
	return lines
}
