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

// This file describes a persistent fault (Incident.Line), such as steady packet loss or recurring interruptions, and chooses the
// Corosync setting that mitigates it.

// helpedFor is how long an incident says that a setting has helped.
const helpedFor = 10 * time.Minute

// hasPersistentFigures reports whether the persistent fault of an incident describes what happens on its paths now. It does not if the
// paths are congested, or if the incident is about another fault on them.
func hasPersistentFigures(i *checker.Incident) bool {
	if i.Line == nil || i.Queue.Full() {
		return false
	}

	lossBesideJitter := i.Cause == incident.Delay && i.Line.Loss.Lost >= period.EnoughLost

	sameCause := i.Line.Cause == i.Cause || lossBesideJitter

	return i.Steady || i.Tolerated || (sameCause && i.Queue.Longest == 0 && !outsidePersistentFault(i))
}

// outsidePersistentFault reports whether none of the bad paths of an incident belongs to its persistent fault. This happens when a
// second fault begins at one end of a degraded link.
func outsidePersistentFault(i *checker.Incident) bool {
	bad := func(p incident.Path) bool { return i.HasSeen(p) }
	known := len(i.Ends) > 0 && len(i.Line.Paths) > 0

	return known && !slices.ContainsFunc(i.Line.Paths, bad)
}

// describePersistentFault describes paths by the figures of their persistent fault. It returns false if those figures do not apply.
func describePersistentFault(f *facts.Facts, i *checker.Incident, where incident.Target) (incident.Fault, bool) {
	if !hasPersistentFigures(i) {
		return incident.Fault{}, false
	}

	line := new(*i.Line)
	if line.Interruptions = i.Figure.Interruptions; i.Figure.Loss.Lost > 0 && !line.Uneven() {
		line.Loss = i.Figure.Loss
	}

	name, behavior := checker.PathsText(where), faultBehavior{line: line}
	fault := incident.Fault{
		Where: where,
		Text:  format.Textf("%s %s", name, behavior),
		Past:  format.Textf("%s %s", name, faultBehavior{line: line, past: true}),
	}

	switch tuned := i.Verdict.Tuned.After(i.Opened); {
	case i.Tolerated && tuned:
		fault.Text = format.Textf("the new setting works, but %s still %s", name, behavior)
	case i.Tolerated && i.Line.Tolerated():
		// Near the limit, i.Tolerated only means that no harm is known. Claim tolerance only if the analysis confirms it.
		fault.Text = format.Textf("%s %s, which Corosync tolerates", name, behavior)
	case f.Within(i.Helped, helpedFor):
		fault.Text = format.Textf("the new setting has helped, but %s still %s", name, behavior)
	}

	return fault, true
}

// LossOutlastsCut reports whether connectivity is restored, but the paths still lose enough packets to cause token timeouts or to be
// useless as a backup link. The incident then reports that loss during its recovery period, instead of announcing a recovery.
func LossOutlastsCut(f *facts.Facts, i *checker.Incident) bool {
	if i.Cause != incident.Cut {
		return false
	}

	loss := lossAroundCut(f, i)
	causesTimeouts := f.Line().CausesTokenTimeouts() && slices.ContainsFunc(f.Line().Paths, i.Place.Concerns)
	matters := causesTimeouts || policy.Packets(loss.Ratio()) >= cmp.Or(policy.Packets(f.In.FailingLoss), policy.FailingLoss)
	whole := f.Split == nil && !facts.AwaitsRing(f) && len(facts.NonMembers(f)) == 0
	// The packet loss itself may keep renewing the evidence of the incident, so the age of that evidence cannot always show the
	// repair.
	rejoined := i.Place.Link == incident.AllLinks && i.Alarmed() && !i.Silent
	repaired := f.Ago(i.LastEvidence) > 0 || facts.CutEnded(f, i) || rejoined
	loses := (loss.Lost >= period.EnoughLost && matters) || lossBeforeCut(f, i) != nil

	return loses && whole && repaired
}

// lossBeforeCut returns the packet loss or latency that the paths had before they went down, until they have been measured again. It
// may be nil.
func lossBeforeCut(f *facts.Facts, i *checker.Incident) *facts.LastSeen {
	if l := f.LastSeenAt(i); l != nil && l.Cause.IsLossOrDelay() && i.HasKey(l.Key) {
		return l
	}

	return nil
}

// LossAfterCut describes the packet loss for which LossOutlastsCut is true.
func LossAfterCut(f *facts.Facts, i *checker.Incident) format.Text {
	if l := lossBeforeCut(f, i); l != nil && lossAroundCut(f, i).Lost < period.EnoughLost {
		return unmeasuredText(f, l, i.Fault.Where)
	}

	return format.Textf("%s is back, but loses %s of its packets", checker.PathsText(i.Fault.Where), format.Loss(lossAroundCut(f, i).Ratio()))
}

// lossAroundCut returns the packet loss on paths that were down. The statistics register the repair a second later than the probes.
// Until then the loss from before the failure counts, or the paths would seem healthy for a moment.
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

// faultBehavior describes a persistent fault as the predicate of a clause about its paths: "loses 3 % of its packets".
type faultBehavior struct {
	line *incident.PersistentFault
	past bool
}

func (h faultBehavior) String() string {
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

// addOutlook adds how often the fault causes a token timeout, if the estimate is good enough, and how often knet has taken a link
// down.
func (desc Describer) addOutlook(a *account, i *checker.Incident) {
	ofLine := hasPersistentFigures(i) && i.Line.Judged()

	switch {
	case ofLine && i.Line.TokenLoss.Telling():
		a.add(incident.EffectOutlook, format.Textf("the fault causes a token timeout %s", howOften(*i.Line.TokenLoss)))
	case !ofLine && i.Outlook != nil && i.Outlook.TokenLoss.Telling():
		a.add(incident.EffectOutlook, format.Textf("if this continues, a token timeout is expected %s", howOften(i.Outlook.TokenLoss)))
	}

	if ofLine && i.Line.Flaps > 0 {
		a.add(incident.EffectFlaps, format.Textf("Corosync on %s took a link down %s", desc.Local.Name, rules.TimesText(i.Line.Flaps)))
	}
}

// TokenRisk describes the token timeouts that an incident has caused or is expected to cause.
func TokenRisk(f *facts.Facts, i *checker.Incident) format.Text {
	switch risk := i.Verdict.Risk; {
	case risk.PerHour > 0 && risk.High < 10*risk.Low:
		// Give a rate only if its confidence interval spans less than a factor of ten. Otherwise the figure would mislead.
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

// mitigationOf returns the setting with which Corosync would tolerate the fault of an incident. It returns nil if no setting helps, as
// with congestion or a dead link, or if the fault causes no token timeouts.
func mitigationOf(f *facts.Facts, i *checker.Incident) *incident.Mitigation {
	switch {
	case f.LossAnalysis == nil, i.Verdict.ActiveLevel < policy.Costly, i.Queue.Full():
		return nil
	case briefInterruptions(i) && i.Line == nil:
		return f.LossAnalysis.GapMitigation
	case i.Silent, cutAcross(f, i) && !i.IsBystander(f.Now, f.Division):
		return nil
	case incident.HeldUp(i) && i.Line == nil:
		return f.LossAnalysis.GapMitigation
	case hasPersistentFigures(i), incident.LosesPackets(i) && !onset.SurelyTooMuch(i.Probes.Lost, i.Probes.Sent):
		return f.LossAnalysis.Mitigation
	}

	return nil
}

// awaitsMeasurement reports whether a fault that causes token timeouts lacks a mitigation only because corosync.conf has just changed.
func awaitsMeasurement(f *facts.Facts, i *checker.Incident) bool {
	if f.LossAnalysis == nil || !f.LossAnalysis.Measuring {
		return false
	}

	return i.Verdict.ActiveLevel >= policy.Costly && (i.Cause.IsLossOrDelay() || briefInterruptions(i))
}

// briefInterruptions reports whether an incident consists of short interruptions, none of which has caused the loss of a member or of
// quorum.
func briefInterruptions(i *checker.Incident) bool {
	return i.Verdict.Kind == policy.Gap && len(i.Lost) == 0 && !i.NoQuorum
}
