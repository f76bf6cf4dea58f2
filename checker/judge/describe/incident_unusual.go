package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has the words for round trips that are unusual for their paths.

// aboutRise reports whether unusual round trips are what an incident has to tell. That holds while they cost nothing, and
// for a delay that has built up without a sign of a load. Its words then stay the same whether or not a queue stands.
func aboutRise(i *checker.Incident) bool {
	rise := i.LastRise()
	if rise == nil || i.Silent && i.Verdict.Kind == policy.Cut {
		return false
	}

	loaded := i.Queue.AtPort() || i.Queue.Task != ""
	builtUp := i.Cause == incident.Delay && i.Probes.Lost == 0 && rise.Gradual() && !loaded
	costsNothing := i.Verdict.Level <= policy.Unusual && i.TokenLosses == 0 && !i.Alarmed()

	return builtUp || costsNothing && (i.Unusual != nil || i.Queue.Longest == 0 && (i.Line == nil || i.LineWasRise()))
}

// riseFault describes paths by their unusual round trips, and by their loss if that is well counted.
func riseFault(rise *policy.Rise, loss period.Count, where incident.Target) incident.Fault {
	name, figures := checker.PathsText(where), checker.RiseText(*rise)

	present, past := "has elevated latency", "had elevated latency"
	if rise.Jitters {
		present, past = "has high jitter", "had high jitter"
	}
	if rise.Growing && rise.Gradual() {
		present = "is getting worse"
	}
	if loss.Lost >= period.EnoughLost {
		present += " and loses " + format.Loss(loss.Ratio()) + " of its packets"
	}

	fault := incident.Fault{
		Where: where,
		Text:  format.Textf("%s %s: round-trip time %s", name, present, figures),
		Past:  format.Textf("%s %s, and its round-trip time is %s again", name, past, checker.UsualText(*rise)),
	}
	if rise.Lasting { // It does not end, but becomes the usual.
		fault.Past = format.Textf("%s still %s, which now counts as normal: round-trip time %s", name, present, figures)
	}

	return fault
}

// courseOf says whether round trips grow.
func courseOf(rise *policy.Rise) string {
	switch {
	case !rise.Growing:
		return "is stable"
	case rise.Gradual():
		return "has been rising for " + format.Rough(rise.GrownFor.Duration())
	}

	return "may still rise"
}

// RiseRisk says what follows from an incident whose round trips grow.
func RiseRisk(i *checker.Incident) format.Text {
	if i.TokenLosses > 0 {
		return format.TextOf("the fault has caused a token timeout")
	}

	return format.TextOf("if the fault gets worse, it can cause a token timeout")
}

// addRise adds unusual round trips to an incident that is about something else.
func addRise(a *account, i *checker.Incident) {
	if i.StaysUnusual() && !aboutRise(i) && i.Queue.Longest == 0 {
		a.add(incident.EffectSecondFault, format.Textf("its round-trip time is %s, and %s", checker.RiseText(*i.Unusual), courseOf(i.Unusual)))
	}
}
