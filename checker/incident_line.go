package checker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/internal/base/phrase"
)

// This file has the figures of a line, their words, and the cure.

const (
	// From enoughLost lost packets on, their share is right within a factor of 1.5.
	enoughLost = 25

	// helpedFor is how long an incident says that a setting has helped.
	helpedFor = 10 * time.Minute
)

// hasFigure reports whether the incident's Line says what its paths do.
func hasFigure(f *facts, i *Incident) bool {
	if i.Line == nil || i.Outgrown(f.now) {
		return false
	}

	// Once its stalls are cured, the slightest loss of a line costs more than they do.
	curedStalls := i.Tolerated && i.Cause == incident.Delay && i.Line.Spells.LongestDelay > 0 && i.Queue.Longest == 0
	sameCause := i.Line.Cause == i.Cause || curedStalls

	return sameCause && !besideLine(i) && !mixesFaults(i)
}

// standsBy reports whether the incident is a slow fault that has cost no member, and does not explain a split. Either its line
// does what it always does, or the split runs elsewhere.
func standsBy(f *facts, i *Incident) bool {
	return len(i.Lost) == 0 && !i.NoQuorum && (i.Usual(f.now) || splitsElsewhere(f, i))
}

// splitsElsewhere reports whether one side of the present split has nodes at both ends of a slow fault. Its paths still hold that
// side together.
func splitsElsewhere(f *facts, i *Incident) bool {
	slow := i.Cause.Random() || i.AfterShortGap()
	if f.split == nil || !f.split.Transitive || !slow || i.Place.Inside {
		return false
	}

	return slices.ContainsFunc(f.split.Partitions, func(side Partition) bool {
		return slices.ContainsFunc(side.Nodes, func(n NodeRef) bool { return i.Place.Separates(n.ID, side.Nodes[0].ID) })
	})
}

// mixesFaults reports whether the Line of an incident has counted new loss at another place, too. Only the first signs of
// light loss leave paths of their own line out.
func mixesFaults(i *Incident) bool {
	elsewhere := func(p incident.Path) bool { return !i.Place.Concerns(p) }
	heavy := onset.SurelyTooMuch(i.Line.Loss.Lost, i.Line.Loss.Sent)

	return (heavy || i.Steady) && !i.Line.Judged() && slices.ContainsFunc(i.Line.Paths, elsewhere)
}

// besideLine reports whether none of the bad paths of an incident belongs to its Line. A second fault at one end of a line
// begins like that.
func besideLine(i *Incident) bool {
	bad := func(p incident.Path) bool { return joinsEnds(i, p) }
	known := len(i.Ends) > 0 && len(i.Line.Paths) > 0

	return known && !slices.ContainsFunc(i.Line.Paths, bad)
}

// joinsEnds reports whether a path runs between the nodes at which an incident has had its signs.
func joinsEnds(i *Incident, p incident.Path) bool {
	joins := func(near, far uint32) bool { return slices.Contains(i.Ends, near) && slices.Contains(i.Across, far) }

	return joins(p.A, p.B) || joins(p.B, p.A)
}

// lineFault describes paths by their Line. It returns false if that does not say what they do.
func lineFault(f *facts, i *Incident, where incident.Target) (incident.Fault, bool) {
	if !hasFigure(f, i) {
		return incident.Fault{}, false
	}

	line := i.Line
	if tooNewForSurvey(f, i) && i.Probes.Lost >= onset.FewLost {
		line = new(*line)
		line.Loss = i.Probes
	}

	name, habit := namedPaths(where), lineHabit{line: line}
	fault := incident.Fault{
		Where: where,
		Text:  units.Textf("%s %s", name, habit),
		Past:  units.Textf("%s %s", name, lineHabit{line: line, past: true}),
	}
	// A backup may end after its loss was found to be tolerable. No setting has helped then.
	endedByItself := f.line.present() == nil && !line.Tuned.After(i.Opened)

	switch {
	case i.Tolerated && !endedByItself:
		fault.Past = units.Textf("Corosync now tolerates that %s %s", name, habit)
		fault.Text = fault.Past
	case f.within(i.Helped, helpedFor):
		fault.Text = units.Textf("the new setting has helped, but %s still %s", name, habit)
		if i.Recurs(f.now) {
			fault.Past = fault.Text
		}
	}
	return fault, true
}

// counted words a Count.
type counted incident.Count

func (c counted) String() string {
	return fmt.Sprintf("%d of %d in %s", c.Lost, c.Sent, units.Rough(c.Over.Duration()))
}

// lineHabit words what a line does, as the rest of a clause about its paths.
type lineHabit struct {
	line *incident.Line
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
	case loss.Lost >= enoughLost:
		parts = append(parts, fmt.Sprintf("%s %s of its packets (%s)", verb("loses", "lost"), lossShare(loss.Ratio()), counted(loss)))
	case loss.Lost > 0:
		parts = append(parts, fmt.Sprintf("%s packets (%s)", verb("loses", "lost"), counted(loss)))
	}

	if h.line.Uneven() && len(parts) > 0 {
		parts[0] += fmt.Sprintf(", with %d peaks", h.line.Peaks.Count)
	}

	if s := h.line.Spells; s.Count > 0 {
		what := verb("has", "had") + " gaps of up to " + units.Round(s.LongestGap.Duration())
		if s.LongestDelay > s.LongestGap {
			what = verb("delays", "delayed") + " packets by up to " + units.Round(s.LongestDelay.Duration())
		}
		parts = append(parts, fmt.Sprintf("%s (%s in %s)", what, times(s.Count), units.Rough(s.Over.Duration())))
	}
	return strings.Join(parts, " and ")
}

// lossShare formats a loss. Around 0.1 % one decimal would be too coarse.
func lossShare(ratio float64) string {
	if ratio >= 0.001 && ratio < 0.00995 {
		return fmt.Sprintf("%.2f %%", 100*ratio)
	}
	return units.Percent(ratio)
}

// addOutlook adds how often the fault costs the token, if that is known well enough, and how often knet has noticed it.
func (tell narrator) addOutlook(a *account, i *Incident) {
	ofLine := hasFigure(tell.facts, i) && i.Line.Judged()

	switch {
	case ofLine && i.Line.TokenLoss.Telling() && i.Recurs(tell.now):
		a.add(incident.EffectOutlook, units.Textf("while it lasts, that costs Corosync its token %s", howOften(*i.Line.TokenLoss)))
	case ofLine && i.Line.TokenLoss.Telling():
		a.add(incident.EffectOutlook, units.Textf("that costs Corosync its token %s", howOften(*i.Line.TokenLoss)))
	case !ofLine && i.Outlook != nil && i.Outlook.TokenLoss.Telling():
		a.add(incident.EffectOutlook, units.Textf("if this continues, Corosync loses its token %s", howOften(i.Outlook.TokenLoss)))
	}

	if ofLine && i.Line.Flaps > 0 {
		a.add(incident.EffectFlaps, units.Textf("Corosync on %s took a link down %s", tell.local.Name, times(i.Line.Flaps)))
	}
}

// tokenRisk says what follows from an incident that threatens the token.
func tokenRisk(f *facts, i *Incident) units.Text {
	switch {
	case i.AwaitsNextGap():
		return units.TextOf("such gaps cost Corosync its token")
	case i.Unprobed(f.now), i.UsesFaultyMember(f.now):
		return units.TextOf("that can cost Corosync its token")
	case expectedBack(f, i) && !lasts(f, i):
		return units.TextOf("it is likely to come again")
	case !i.Steady || !hasFigure(f, i) || !i.Line.Judged():
		return units.TextOf("a token loss is expected soon")
	case i.Line.TokenLoss.Telling():
		return units.Textf("that costs Corosync its token %s", howOften(*i.Line.TokenLoss))
	}
	return units.TextOf("that costs Corosync its token now and then")
}

// howOften words a rate.
type howOften Rate

func (r howOften) String() string { return phrase.HowOften(r.Every.Duration()) }

// withCure adds the setting with which Corosync tolerates the paths of an incident, whatever they have cost so far.
func withCure(f *facts, i *Incident, in incident.Instruction) incident.Instruction {
	survey := f.line.survey
	nothingToRepair := in.Action == incident.ActionFindCause || in.Action == incident.ActionAwaitRing
	if survey != nil && i.CostlyGap(f.now) > 0 && nothingToRepair {
		in.Cure = survey.GapCure
		return in
	}

	onPaths := []incident.Action{incident.ActionStopLoss, incident.ActionLimitTraffic, incident.ActionRepair}
	curable := i.Cause.Random() && !i.Silent && (!cutAcross(f, i) || standsBy(f, i))
	if survey == nil || survey.Cure == nil || !curable || !slices.Contains(onPaths, in.Action) {
		return in
	}

	// A cure that is known before its line has been tested with up to this loss of round trips.
	const testedLoss = 0.17
	hasCount := i.Line.Judged() || i.Probes.Lost >= onset.FewLost // The highest loss may be that of an earlier cut.
	tested := i.Loss <= testedLoss || hasCount && 2*inTenSeconds(i.Probes).Ratio() <= testedLoss
	tooMuch := onset.SurelyTooMuch(i.Probes.Lost, i.Probes.Sent)
	if hasFigure(f, i) || faulttime.Loses(i) && tested && !tooMuch {
		in.Cure = survey.Cure
	}
	return in
}

// cureFirst begins the steps of an instruction with its cure.
func (in worded) cureFirst(w wording) wording {
	if in.Cure == nil {
		return w
	}

	w.steps = append([]string{in.cureStep()}, w.steps...)
	return w
}

func (in worded) cureStep() string {
	return "in corosync.conf, " + editsText(in.Cure) + " (the runbook has the steps)"
}

func editsText(cure *incident.Cure) string {
	edits := make([]string, len(cure.Set))
	for k, edit := range cure.Set {
		edits[k] = editText(edit)
	}
	return units.List(edits)
}

// editText words an edit such as "totem.interface.*.knet_ping_interval=200".
func editText(edit string) string {
	key, value, _ := strings.Cut(edit, "=")
	parts := strings.Split(key, ".")
	name := parts[len(parts)-1]

	where := "in the section totem"
	switch link := parts[max(len(parts)-2, 0)]; {
	case link == "*":
		where = "for each interface"
	case len(parts) > 2:
		where = "for interface " + link
	}

	if value == "" {
		return fmt.Sprintf("remove `%s` %s", name, where)
	}
	return fmt.Sprintf("set `%s: %s` %s", name, value, where)
}

// lineNote says what a line does that has no incident. It is empty if there is none.
func lineNote(f *facts) units.Text {
	line := f.line.present()
	if !line.Judged() {
		return units.Text{}
	}

	p := line.Paths[0]
	name := "the network"
	if a, b := f.node(p.A), f.node(p.B); a != nil && b != nil && len(line.Paths) == 1 {
		name = "the path between " + a.Name + " and " + b.Name
	}
	if len(f.in.Cluster.Links) > 1 && !slices.ContainsFunc(line.Paths, func(o incident.Path) bool { return o.Link != p.Link }) {
		name += onLink(p.Link)
	}

	rate := *line.TokenLoss
	seldom := rate.Every == 0 || rate.Every.Duration() > 30*24*time.Hour

	switch {
	case seldom && rate.High < onset.Weekly:
		return units.Textf("%s %s, which Corosync tolerates", name, lineHabit{line: line})
	case rate.Telling():
		return units.Textf("%s %s, which costs Corosync its token %s", name, lineHabit{line: line}, howOften(rate))
	}
	return units.Textf("%s %s", name, lineHabit{line: line})
}
