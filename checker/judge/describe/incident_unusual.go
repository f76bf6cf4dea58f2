package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file describes latency or jitter that is well above the baseline of its paths.

// isLatencyRise reports whether an incident is best described by comparing its latency with the baseline. This applies while the
// latency has had no impact, and if it has built up gradually without evidence of traffic. The text then stays the same whether or not
// a queue is detected.
func isLatencyRise(i *checker.Incident) bool {
	rise := i.LastRise()
	if rise == nil || (i.Silent && i.Verdict.Kind == policy.Cut) {
		return false
	}

	loaded := i.Queue.AtPort() || i.Queue.Task != ""
	builtUp := i.Cause == incident.Delay && i.Probes.Lost == 0 && rise.Gradual() && !loaded
	noImpact := i.Verdict.Level <= policy.Unusual && i.TokenLosses == 0 && !i.Alarmed()

	noOtherFault := i.Queue.Longest == 0 && (i.Line == nil || i.LineWasRise())

	return builtUp || (noImpact && (i.Unusual != nil || noOtherFault))
}

// riseFault describes paths by their latency and its baseline, and by their packet loss if enough packets were lost for a reliable
// figure.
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
	if rise.Lasting {
		// The incident ends because the latency has become the new baseline, so the closing text must not claim a recovery.
		fault.Past = format.Textf("%s still %s, which now counts as normal: round-trip time %s", name, present, figures)
	}

	return fault
}

// trendOf says whether the round-trip time is still rising.
func trendOf(rise *policy.Rise) string {
	switch {
	case !rise.Growing:
		return "is stable"
	case rise.Gradual():
		return "has been rising for " + format.Rough(rise.GrownFor.Duration())
	}

	return "may still rise"
}

// RiseRisk describes the risk from an incident with rising latency.
func RiseRisk(i *checker.Incident) format.Text {
	if i.TokenLosses > 0 {
		return format.TextOf("the fault has caused a token timeout")
	}

	return format.TextOf("if the fault gets worse, it can cause a token timeout")
}

// addRise adds the raised latency to an incident that is about another fault.
func addRise(a *account, i *checker.Incident) {
	if i.StaysUnusual() && !isLatencyRise(i) && i.Queue.Longest == 0 {
		a.add(incident.EffectSecondFault, format.Textf("its round-trip time is %s, and %s", checker.RiseText(*i.Unusual), trendOf(i.Unusual)))
	}
}
