package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// opening begins with three sentences: what happened, why, and what to do. The rest of the summary follows.
func (l *Logs) opening(f *fault, advice []string) []string {
	out := l.summary(f)
	if f.series != nil {
		out[0] = withClause(out[0], l.howOften(f.series))
	}
	if len(out) == 1 {
		out = append(out, l.firstReason(f))
	}
	return slices.Insert(out, 2, whatToDo(advice))
}

// answer is the opening, and the further consequences.
func (l *Logs) answer(main, earlier *fault, all []*fault, advice []string) []string {
	out := l.opening(main, advice)

	var back []end
	var away time.Duration
	for _, e := range main.ends {
		if (e.By == ByStop || e.By == ByShutdown) && !e.Back.IsZero() && !e.node.sparse() {
			back = append(back, e)
			away = max(away, e.Back.Sub(e.At))
		}
	}
	if len(back) > 0 {
		out = append(out, fmt.Sprintf("%s back after %s.", wasWere(endNames(back)), units.Whole(away)))
	}

	if len(main.ends) == 0 {
		out = append(out, l.withoutQuorum(main.spells)...)
	}
	out = append(out, l.forcedQuorum(main)...)
	if len(l.allEnds()) == 0 && main.name != CauseUnknown {
		out = append(out, l.notReset(main)...)
	}
	out = append(out, l.fencing(main)...)
	guests, late := l.stranded(main)
	out = append(out, late...)
	if len(guests) > 0 {
		out = append(out, fmt.Sprintf("%s did not start on another node.", units.List(guests)))
	}

	if earlier != nil {
		when := "on " + earlier.from.Format("2 January at 15:04")
		if l.gaps.undated > 0 {
			when = "at " + earlier.from.Format("15:04")
		}
		for i, text := range l.summary(earlier) {
			if i == 0 {
				text = "Before that, " + when + ": " + text
			}
			out = append(out, text)
		}
	}

	others := 0
	for _, f := range all {
		if f != main && f != earlier && f.severity >= serious && !f.repeats(main) {
			others++
		}
	}
	if others > 0 {
		out = append(out, fmt.Sprintf("These logs have %s.", units.Count(others, "other incident")))
	}
	return out
}

// asSentence gives a full stop to a text that ends with a line of a log.
func asSentence(text string) string { return strings.TrimRight(text, ".:") + "." }

// withClause adds a clause to a sentence.
func withClause(sentence, clause string) string {
	return strings.TrimSuffix(sentence, ".") + "; " + clause + "."
}

// whatToDo makes a sentence of the first advice.
func whatToDo(advice []string) string {
	if len(advice) == 0 {
		return "What to do: find out who did it, and why."
	}
	return "What to do: " + advice[0] + "."
}

// firstReason says why a fault came, if its summary does not.
func (l *Logs) firstReason(f *fault) string {
	switch {
	case len(f.why) > 0:
		return asSentence(l.sentence(f.why[0], f))
	case len(f.unknown) > 0:
		return "These logs do not show " + l.fill(f.unknown[0], f) + "."
	}
	return "These logs do not show what led to that."
}

// resetSentences say which nodes a fault reset.
func (l *Logs) resetSentences(f *fault) (out []string) {
	for _, by := range []struct {
		By
		verb string
	}{
		{ByWatchdog, "fenced by Proxmox HA's watchdog"},
		{ByFencing, "fenced by Pacemaker"},
		{BySBD, "fenced by SBD's watchdog"},
		{ByOtherWatchdog, "reset by a watchdog that is not that of the cluster"},
	} {
		ends := f.by(by.By)
		if len(ends) == 0 {
			continue
		}
		first := slices.MinFunc(ends, func(a, b end) int { return a.At.Compare(b.At) })
		out = append(out, fmt.Sprintf("%s %s%s%s%s.", wasWere(endNames(ends)), perhaps(ends), by.verb, l.whenAndHow(first), f.becauseOfQuorum(ends)))
	}
	return out
}

// summary says which nodes a fault reset, what the fault was, and why it came.
func (l *Logs) summary(f *fault) []string {
	out := append(l.resetSentences(f), l.sentence(f.what, f))
	if reason := l.hostTrouble(f); reason != "" {
		out = append(out, reason)
	}
	if f.because != "" {
		out = append(out, l.sentence(f.because, f))
	}
	for _, e := range f.by(BySBD) {
		if e.proof.Value("reason") != "" {
			out = append(out, fmt.Sprintf("Pacemaker on %s asked for the reset, with the reason %q.", e.node.name, e.proof.Value("reason")))
		}
	}
	if f.cause == unexplainedReset {
		for _, e := range f.ends {
			lost := e.node.between(f.from.Add(-nearby), e.At, logs.LockLost)
			if i := slices.IndexFunc(lost, (*sign).lostOwnLock); i >= 0 {
				out = append(out, fmt.Sprintf("HA on %s gave this reason: %q.", e.node.name, lost[i].Text))
			}
		}
	}
	if f.trigger != nil {
		out = append(out, l.sentence(f.trigger.what, f.trigger))
	}
	return out
}

// whenAndHow returns the time of a reset if the logs have it, and what kind of fencing it was.
func (l *Logs) whenAndHow(e end) string {
	switch {
	case e.By == ByFencing && e.proof.stops():
		return fmt.Sprintf(" at %s (%s, as the log of %s shows)", l.clock(e.proof.At), e.proof.Value("action"), e.proof.node.name)
	case e.Likely && e.node.sparse():
		return ""
	}
	return " soon after " + l.clock(e.At) // That is the time of the last line.
}

// becauseOfQuorum gives the lack of quorum as the reason of resets by HA, if all these nodes had none.
func (f *fault) becauseOfQuorum(ends []end) string {
	tooLate := false
	for _, e := range ends {
		i := slices.IndexFunc(f.spells, func(s spell) bool { return s.node == e.node && !s.sign.At.After(e.At) })
		if i < 0 || e.By != ByWatchdog || f.provesReset {
			return ""
		}
		tooLate = tooLate || !slices.ContainsFunc(f.spells, func(s spell) bool { return s.node == e.node && s.stop })
	}

	they := units.Plural(len(endNames(ends)), "it", "they")
	if tooLate {
		return fmt.Sprintf(", because %s had no contact with the majority of the cluster (no quorum), and got it back too late", they)
	}
	return fmt.Sprintf(", because %s had no contact with the majority of the cluster (no quorum) for about %s", they, watchdogTimeout)
}

// withoutQuorum names the nodes that had no quorum, with the longest duration.
func (l *Logs) withoutQuorum(all []spell) []string {
	if len(all) == 0 {
		return nil
	}
	longest := slices.MaxFunc(all, func(a, b spell) int { return cmp.Compare(a.length(), b.length()) })
	var names []string
	for _, s := range all {
		names = appendNew(names, s.node.name)
	}
	slices.Sort(names)

	howLong := l.howLong(longest)
	if len(names) > 1 && longest.back {
		howLong = "for up to " + units.Whole(longest.length())
	}
	return []string{fmt.Sprintf("%s had no quorum (contact with the majority) %s.", units.List(names), howLong)}
}

// howLong describes the duration of a spell.
func (l *Logs) howLong(s spell) string {
	switch {
	case s.stop && s.node.sparse():
		return "from " + l.clock(s.sign.At) + " until it restarted"
	case s.stop && s.length() < time.Second:
		return "at " + l.clock(s.sign.At) + ", where its log ends"
	case s.stop:
		return "for " + units.Whole(s.length()) + ", until its log ends"
	case !s.back:
		return "from " + l.clock(s.sign.At) + " on, as far as the log goes"
	}
	return "for " + units.Whole(s.length())
}

// perhaps returns the qualifier for ends whose cause is not proven.
func perhaps(ends []end) string {
	if slices.ContainsFunc(ends, func(e end) bool { return e.Likely }) {
		return "most likely "
	}
	return ""
}

// notReset names the nodes whose logs show that a fault did not reset them.
func (l *Logs) notReset(f *fault) []string {
	survivors := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return !l.survived(n, f) || !l.witnessed(n, f) })
	switch {
	case len(survivors) == 0:
		return nil
	case len(survivors) == len(l.nodes) && len(l.nodes) > 1 && len(l.missing()) == 0 && len(l.signs(f.from, l.span.last, logs.HATakeover)) == 0:
		return []string{"No node was fenced."}
	}
	return []string{fmt.Sprintf("%s not fenced.", wasWere(nodeNames(survivors)))}
}
