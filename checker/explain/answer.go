package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// opening begins with three sentences: what happened, why, and what to do. The rest of the summary follows.
func (l *Logs) opening(f *fault, summary []statement, advice []string) []string {
	out := texts(summary)
	if len(out) == 0 { // The lines that would prove it are missing.
		out = []string{"These logs show a problem, but have too few lines to tell what happened."}
	}
	if f.series != nil {
		out[0] = withClause(out[0], l.howOften(f.series))
	}
	if len(out) == 1 {
		out = append(out, l.firstReason(f))
	}
	return slices.Insert(out, 2, whatToDo(advice))
}

// outcome returns the consequences that belong into the answer.
func (l *Logs) outcome(f *fault) (out []statement) {
	var back []end
	var away time.Duration
	for _, e := range f.ends {
		if (e.By == ByStop || e.By == ByShutdown) && !e.Back.IsZero() && !e.node.sparse() && e.withoutQuorum == nil {
			back = append(back, e)
			away = max(away, e.Back.Sub(e.At))
		}
	}
	out = f.say(l.linesOfEnds(back), "%s back after %s.", wasWere(endNames(back)), format.Whole(away))

	if len(f.ends) == 0 {
		out = append(out, l.withoutQuorum(f)...)
	}
	out = slices.Concat(out, l.ringAgain(f), l.forcedQuorum(f))
	if len(f.ends) == 0 && f.name != CauseUnknown {
		out = append(out, l.notReset(f)...)
	}

	failed, late := l.stranded(f)
	return slices.Concat(out, l.fencing(f), late, f.say(failed, "%s did not start on another node.", guestsOf(failed)))
}

// besides names an earlier fault, which may be nil.
func (l *Logs) besides(earlier *fault) (out []string) {
	if earlier != nil {
		when := "on " + earlier.from.Format("2 January at 15:04")
		if l.gaps.undated > 0 {
			when = "at " + earlier.from.Format("15:04")
		}
		out = texts(l.summary(earlier))
		out[0] = "Before that, " + when + ": " + out[0]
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
func (l *Logs) resetSentences(f *fault) (out []statement) {
	for _, by := range []struct {
		By
		verb string
	}{
		{ByWatchdog, "fenced by Proxmox HA's watchdog"},
		{ByFencing, "fenced by Pacemaker"},
		{BySBD, "fenced by SBD's watchdog"},
		{ByOtherWatchdog, "reset by a watchdog that does not belong to the cluster"},
	} {
		ends := f.by(by.By)
		if len(ends) == 0 {
			continue
		}
		first := slices.MinFunc(ends, func(a, b end) int { return a.At.Compare(b.At) })
		out = append(out, f.say(l.linesOfEnds(ends), "%s %s%s%s%s.",
			wasWere(endNames(ends)), perhaps(ends), by.verb, l.whenAndHow(first), f.becauseOfQuorum(ends))...)
	}
	return append(out, l.unprovenFences(f)...)
}

// mayBeFences returns the sudden stops of nodes that had just lost quorum, and have no line of HA.
func (f *fault) mayBeFences() []end {
	return slices.DeleteFunc(f.by(ByStop), func(e end) bool { return e.withoutQuorum == nil || f.stopsHost })
}

// unprovenFences names a fence as a possibility.
func (l *Logs) unprovenFences(f *fault) []statement {
	ends := f.mayBeFences()
	if len(ends) == 0 {
		return nil
	}

	lost := ends[0].withoutQuorum.At
	away := ends[0].Back.Sub(lost)
	doubt := "the logs do not show that HA was active"
	if away > rebootTakes {
		doubt += ", and a fenced node is usually back within minutes"
	}
	return f.say(l.linesOfEnds(ends), "%s lost quorum at %s, and started again %s later; fencing is a possible cause, but %s.",
		format.List(endNames(ends)), l.clock(lost), format.Whole(away), doubt)
}

// summary says which nodes a fault reset, what the fault was, and why it came.
func (l *Logs) summary(f *fault) []statement {
	out := l.resetSentences(f)
	if f.atPort() {
		out = append(out, l.lostCarriers(f)...)
	}
	if f.cause != isolated || len(f.mayBeFences()) == 0 { // Otherwise the first sentence has said it.
		out = append(out, l.tell(f, f.what)...)
	}
	out = append(out, l.hostTrouble(f)...)
	if f.because != "" && !(f.atPort() && f.cause == cut) {
		out = append(out, l.tell(f, f.because)...)
	}

	for _, e := range f.by(BySBD) {
		if reason := e.proof.Value("reason"); reason != "" {
			out = append(out, f.say(one(e.proof), "Pacemaker on %s asked for the reset, with the reason %q.", e.node.name, reason)...)
		}
	}
	if f.cause == unexplainedReset {
		for _, e := range f.ends {
			lost := e.node.between(f.from.Add(-nearby), e.At, logs.LockLost)
			if i := slices.IndexFunc(lost, (*sign).lostOwnLock); i >= 0 {
				out = append(out, f.say(one(lost[i]), "HA on %s gave this reason: %q.", e.node.name, lost[i].Text)...)
			}
		}
	}
	if f.trigger != nil {
		out = append(out, l.tell(f.trigger, f.trigger.what)...)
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
		i := slices.IndexFunc(f.spells, func(s quorumGap) bool { return s.node == e.node && !s.sign.At.After(e.At) })
		if i < 0 || e.By != ByWatchdog || f.provesReset {
			return ""
		}
		tooLate = tooLate || !slices.ContainsFunc(f.spells, func(s quorumGap) bool { return s.node == e.node && s.stop })
	}

	they := format.Plural(len(endNames(ends)), "it", "they")
	if tooLate {
		return fmt.Sprintf(", because %s lost quorum (contact with the majority of the cluster) and regained it too late", they)
	}
	return fmt.Sprintf(", because %s had no quorum (no contact with the majority of the cluster) for about %s", they, watchdogTimeout)
}

// withoutQuorum names the nodes that had no quorum, with the longest duration.
func (l *Logs) withoutQuorum(f *fault) []statement {
	all := f.spells
	if len(all) == 0 {
		refused := l.linesOf(f, f.from, f.to.Add(nearby), logs.WriteNoQuorum)
		if len(refused) == 0 || f.cause == noQuorum {
			return nil
		}
		return f.say(refused, "%s had no quorum (no contact with the majority) at %s.", refused[0].node.name, l.clock(refused[0].At))
	}

	longest := slices.MaxFunc(all, func(a, b quorumGap) int { return cmp.Compare(a.length(), b.length()) })
	var names []string
	for _, s := range all {
		names = appendNew(names, s.node.name)
	}
	slices.Sort(names)

	howLong := l.howLong(longest)
	if len(names) > 1 && longest.back {
		howLong = "for up to " + format.Whole(longest.length())
	}
	if len(names) == 1 && len(all) > 1 && longest.back {
		howLong = fmt.Sprintf("%d times, for up to %s", len(all), format.Whole(longest.length()))
	}
	return f.say(spellLines(all), "%s had no quorum (no contact with the majority) %s.", format.List(names), howLong)
}

// howLong describes the duration of a spell.
func (l *Logs) howLong(s quorumGap) string {
	switch {
	case s.stop && s.node.sparse():
		return "from " + l.clock(s.sign.At) + " until it restarted"
	case s.stop && s.length() < time.Second:
		return "at " + l.clock(s.sign.At) + ", where its log ends"
	case s.stop:
		return "for " + format.Whole(s.length()) + ", until its log ends"
	case !s.back:
		return "from " + l.clock(s.sign.At) + " until at least the end of its log"
	}
	return "for " + format.Whole(s.length())
}

// perhaps returns the qualifier for ends whose cause is not proven.
func perhaps(ends []end) string {
	if slices.ContainsFunc(ends, func(e end) bool { return e.Likely }) {
		return "most likely "
	}
	return ""
}

// notReset names the nodes whose logs show that a fault did not reset them.
func (l *Logs) notReset(f *fault) []statement {
	var survivors []*node
	var lines []*sign
	for _, n := range l.nodes {
		if l.survived(n, f) && l.witnessed(n, f) {
			survivors = append(survivors, n)
			lines = append(lines, n.between(f.from.Add(-clockNoise), f.to.Add(bootPause))...)
		}
	}

	takenOver := len(l.linesOf(f, f.from, f.over().Add(aftermath), logs.HATakeover)) > 0
	if len(survivors) == len(l.nodes) && len(l.nodes) > 1 && len(l.missing()) == 0 && !takenOver {
		return f.say(lines, "No node was fenced.")
	}
	return f.say(lines, "%s not fenced.", wasWere(nodeNames(survivors)))
}
