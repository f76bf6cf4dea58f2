package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// account is all that the logs say about one incident. The texts of a Report come from accounts only.
type account struct {
	summary []statement // what happened, and why
	outcome []statement // what followed
	reasons []statement // further conclusions
	advice  []statement // the most useful first

	// unknown is what no line shows.
	unknown []string
}

func (l *Logs) accountOf(f *fault) account {
	return account{
		summary: l.summary(f),
		outcome: l.outcome(f),
		reasons: l.conclusions(f),
		advice:  l.advice(f),
		unknown: l.unknowns(f),
	}
}

// maxProofs limits the lines of different nodes and kinds that an answer quotes.
const maxProofs = 12

// proof returns the lines of an account in the order of time: the most telling ones, and one more for each
// statement that has none among these.
func (a account) proof(f *fault) (out []Line) {
	candidates := f.keyLines()
	statements := slices.Concat(a.summary, a.outcome, a.reasons, a.advice)
	for _, s := range a.summary {
		candidates = append(candidates, s.lines...)
	}
	shown := firstOfEachKind(candidates, maxProofs)

	for _, s := range statements {
		if !slices.ContainsFunc(s.lines, func(line *sign) bool { return slices.Contains(shown, line) }) {
			shown = append(shown, s.lines[0])
		}
	}
	return asLines(shown)
}

// keyLines returns the lines that prove a fault, and those about its resets, the most telling first.
func (f *fault) keyLines() []*sign {
	lines := slices.Clone(f.signs)
	if f.trigger != nil {
		lines = append(lines, f.trigger.signs...)
	}
	lines = append(lines, slices.DeleteFunc(spellLines(f.spells), func(s *sign) bool { return s.Kind == logs.CorosyncStart })...)

	var proofs []*sign
	for _, e := range f.ends {
		proofs = append(proofs, one(e.proof)...)
		lines = append(lines, e.node.between(e.At.Add(-2*time.Minute), e.At, logs.LockLost, logs.WatchdogExpired, logs.WatchdogLast)...)
		if e.By == ByStop {
			kinds := []logs.Kind{logs.Segfault, logs.HardwareError, logs.CPUStuck, logs.UncleanEnd, logs.ResetReason}
			lines = append(lines, e.node.between(e.At.Add(-24*time.Hour), e.At, kinds...)...)
			lines = append(lines, e.node.between(e.awayUntil(), e.awayUntil().Add(nearby), kinds...)...)
		}
	}
	return f.own(slices.Concat(lines[:min(1, len(lines))], proofs, lines))
}

// firstOfEachKind returns the first of the signs for each node and kind, up to a number.
func firstOfEachKind(all []*sign, most int) (signs []*sign) {
	for _, s := range all {
		if len(signs) < most && !slices.ContainsFunc(signs, func(o *sign) bool { return o.Kind == s.Kind && o.node == s.node && !o.otherPort(s) }) {
			signs = append(signs, s)
		}
	}
	return signs
}

// asLines returns signs in the form of the report, in the order of time.
func asLines(signs []*sign) (out []Line) {
	slices.SortStableFunc(signs, func(a, b *sign) int { return a.At.Compare(b.At) })
	for _, s := range signs {
		out = append(out, s.asLine())
	}
	return out
}

func (s *sign) asLine() Line {
	line := Line{At: s.node.own(s.At), Node: s.node.name, Program: s.Program, Text: s.Text, Meaning: cmp.Or(s.meaning(), "not in the catalogue")}
	if s.Tag != "" {
		line.Program += " [" + s.Tag + "]"
	}
	if s.count > 1 {
		line.Count = s.count
	}
	return line
}
