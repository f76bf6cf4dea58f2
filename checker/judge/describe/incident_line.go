package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file words the figures of a persistent fault, and chooses the mitigation for its incident.

// helpedFor is how long an incident says that a setting has helped.
const helpedFor = 10 * time.Minute

// hasFigure reports whether the incident's Line says what its paths do.
func hasFigure(i *checker.Incident) bool {
	if i.Line == nil || i.Queue.Full() {
		return false
	}

	lossBesideJitter := i.Cause == incident.Delay && i.Line.Loss.Lost >= period.EnoughLost

	return i.Steady || i.Tolerated || (i.Line.Cause == i.Cause || lossBesideJitter) && i.Queue.Longest == 0 && !besideLine(i)
}

// besideLine reports whether none of the bad paths of an incident belongs to its Line. A second fault at one end of a line
// begins like that.
func besideLine(i *checker.Incident) bool {
	bad := func(p incident.Path) bool { return i.HasSeen(p) }
	known := len(i.Ends) > 0 && len(i.Line.Paths) > 0

	return known && !slices.ContainsFunc(i.Line.Paths, bad)
}

// lineFault describes paths by their Line. It returns false if that does not say what they do.
func lineFault(f *facts.Facts, i *checker.Incident, where incident.Target) (incident.Fault, bool) {
	if !hasFigure(i) {
		return incident.Fault{}, false
	}

	line := new(*i.Line)
	if line.Interruptions = i.Figure.Interruptions; i.Figure.Loss.Lost > 0 && !line.Uneven() {
		line.Loss = i.Figure.Loss
	}

	name, habit := checker.PathsText(where), lineHabit{line: line}
	fault := incident.Fault{
		Where: where,
		Text:  format.Textf("%s %s", name, habit),
		Past:  format.Textf("%s %s", name, lineHabit{line: line, past: true}),
	}

	switch tuned := i.Verdict.Tuned.After(i.Opened); {
	case i.Tolerated && tuned:
		fault.Text = format.Textf("the new setting works, but %s still %s", name, habit)
	case i.Tolerated && i.Line.Tolerated(): // Near the limit, a line is only not known to be costly.
		fault.Text = format.Textf("%s %s, which Corosync tolerates", name, habit)
	case f.Within(i.Helped, helpedFor):
		fault.Text = format.Textf("the new setting has helped, but %s still %s", name, habit)
	}

	return fault, true
}

// LossOutlastsCut reports whether a cut is repaired, and its paths go on with a loss that is costly or leaves no spare.
// The incident of the cut keeps that line during its calm period.
func LossOutlastsCut(f *facts.Facts, i *checker.Incident) bool {
	if i.Cause != incident.Cut {
		return false
	}

	loss := lossAroundCut(f, i)
	hurts := f.Line().Hurts() && slices.ContainsFunc(f.Line().Paths, i.Place.Concerns)
	matters := hurts || policy.Packets(loss.Ratio()) >= cmp.Or(policy.Packets(f.In.FailingLoss), policy.FailingLoss)
	whole := f.Split == nil && !facts.AwaitsRing(f) && len(facts.NonMembers(f)) == 0
	rejoined := i.Place.Link == incident.AllLinks && i.Alarmed() && !i.Silent // The loss itself may renew the evidence of the incident.
	repaired := f.Ago(i.Warned) > 0 || facts.CutEnded(f, i) || rejoined
	loses := loss.Lost >= period.EnoughLost && matters || lossBeforeCut(f, i) != nil

	return loses && whole && repaired
}

// lossBeforeCut returns the fault that the paths of a cut had before it, until they have been measured again. It may be nil.
func lossBeforeCut(f *facts.Facts, i *checker.Incident) *facts.LastSeen {
	if l := f.LastSeenAt(i); l != nil && l.Cause.IsLossOrDelay() && i.HasKey(l.Key) {
		return l
	}

	return nil
}

// LossAfterCut words that loss.
func LossAfterCut(f *facts.Facts, i *checker.Incident) format.Text {
	if l := lossBeforeCut(f, i); l != nil && lossAroundCut(f, i).Lost < period.EnoughLost {
		return unmeasuredText(f, l, i.Fault.Where)
	}

	return format.Textf("%s is back, but loses %s of its packets", checker.PathsText(i.Fault.Where), format.Loss(lossAroundCut(f, i).Ratio()))
}

// lossAroundCut returns the loss on the paths of a cut. The periods learn of its end a second after the probes. Until then
// the paths have no line, and the loss from before the cut counts.
func lossAroundCut(f *facts.Facts, i *checker.Incident) period.Count {
	loss := lineAt(f, i, i.Fault.Where).Loss
	if loss.Lost > 0 || f.In.Periods == nil {
		return loss
	}

	for _, c := range f.In.Periods.Courses {
		if c.DownFor() > 0 && c.Present.Condition.Is(period.Lossy) && i.Place.Concerns(incident.Path(c.Path)) {
			return c.Present.Loss()
		}
	}

	return loss
}

// lineHabit words what a line does, as the rest of a clause about its paths.
type lineHabit struct {
	line *incident.PersistentFault
	past bool
}

func (h lineHabit) String() string {
	verb := func(present, past string) string {
		if h.past {
			return past
		}
		return present
	}

	var parts []string
	switch loss := h.line.Loss; {
	case loss.Lost >= period.EnoughLost:
		parts = append(parts, fmt.Sprintf("%s %s of its packets", verb("loses", "lost"), format.Loss(loss.Ratio())))
	case loss.Lost > 0:
		parts = append(parts, fmt.Sprintf("%s about %s of its packets", verb("loses", "lost"), format.Loss(loss.Ratio())))
	case h.line.Interruptions.Count == 0:
		return verb("loses", "lost") + " packets"
	}

	if h.line.Uneven() && len(parts) > 0 {
		parts[0] += fmt.Sprintf(", in %d separate peaks", h.line.Peaks.Count)
	}

	if s := h.line.Interruptions; s.Count > 0 {
		what := verb("has", "had") + " interruptions of up to " + format.Round(s.LongestGap.Duration())
		if s.LongestDelay > s.LongestGap {
			what = verb("delays", "delayed") + " packets by up to " + format.Round(s.LongestDelay.Duration())
		}
		parts = append(parts, fmt.Sprintf("%s (%s in %s)", what, rules.TimesText(s.Count), format.Rough(s.Over.Duration())))
	}
	return strings.Join(parts, " and ")
}

// addOutlook adds how often the fault costs the token, if that is known well enough, and how often knet has noticed it.
func (tell Describer) addOutlook(a *account, i *checker.Incident) {
	ofLine := hasFigure(i) && i.Line.Judged()

	switch {
	case ofLine && i.Line.TokenLoss.Telling():
		a.add(incident.EffectOutlook, format.Textf("the fault causes a token timeout %s", howOften(*i.Line.TokenLoss)))
	case !ofLine && i.Outlook != nil && i.Outlook.TokenLoss.Telling():
		a.add(incident.EffectOutlook, format.Textf("if this continues, a token timeout is expected %s", howOften(i.Outlook.TokenLoss)))
	}

	if ofLine && i.Line.Flaps > 0 {
		a.add(incident.EffectFlaps, format.Textf("Corosync on %s took a link down %s", tell.Local.Name, rules.TimesText(i.Line.Flaps)))
	}
}

// TokenRisk says what follows from an incident that threatens the token.
func TokenRisk(f *facts.Facts, i *checker.Incident) format.Text {
	switch risk := i.Verdict.Risk; {
	case risk.PerHour > 0 && risk.High < 10*risk.Low: // A wider interval is not worth reading.
		return format.Textf("the fault causes a token timeout %s", format.HowOften(time.Duration(float64(time.Hour)/risk.PerHour)))
	case i.Steady:
		return format.TextOf("the fault causes occasional token timeouts")
	case i.TokenLosses > 0:
		return format.Textf("the fault has caused a token timeout %s", rules.TimesText(i.TokenLosses))
	case !facts.FaultLasts(f, i):
		return format.TextOf("the fault is likely to recur")
	}

	return format.TextOf("the fault can cause a token timeout")
}

// howOften words a rate.
type howOften checker.Rate

func (r howOften) String() string { return format.HowOften(r.Every.Duration()) }

// mitigationOf returns the setting with which Corosync tolerates the fault of an incident, or nil. It is nil, too, if the level
// needs none.
func mitigationOf(f *facts.Facts, i *checker.Incident) *incident.Mitigation {
	switch {
	case f.LossAnalysis == nil, i.Verdict.ActiveLevel < policy.Costly, i.Queue.Full():
		return nil
	case passingGaps(i) && i.Line == nil:
		return f.LossAnalysis.GapMitigation
	case i.Silent, cutAcross(f, i) && !i.StandsBy(f.Now, f.Division):
		return nil
	case incident.HeldUp(i) && i.Line == nil:
		return f.LossAnalysis.GapMitigation
	case hasFigure(i), incident.LosesPackets(i) && !onset.SurelyTooMuch(i.Probes.Lost, i.Probes.Sent):
		return f.LossAnalysis.Mitigation
	}

	return nil
}

// awaitsMeasurement reports whether a costly slow fault has no mitigation only because corosync.conf has just changed.
func awaitsMeasurement(f *facts.Facts, i *checker.Incident) bool {
	if f.LossAnalysis == nil || !f.LossAnalysis.Measuring {
		return false
	}

	return i.Verdict.ActiveLevel >= policy.Costly && (i.Cause.IsLossOrDelay() || passingGaps(i))
}

// passingGaps reports whether an incident has gaps, none of which has become a cut or has cost a member.
func passingGaps(i *checker.Incident) bool {
	return i.Verdict.Kind == policy.Gap && len(i.Lost) == 0 && !i.NoQuorum
}
