package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// checkGround is why Check gives its answer.
type checkGround int

const (
	withinLimits   checkGround = iota
	beyondCure                 // A limit fails, and no change cures that.
	criticalNow                // The agent has a critical finding.
	beyondLimit                // A limit fails or warns.
	safeButFaulty              // No measured limit fails, but the agent sees a fault that Corosync tolerates.
	troubledLately             // No measured limit fails, but the agent remembers trouble.
	routedAway                 // Paths do not answer, and a route explains that.
	tooSlow                    // The measurement is incomplete, but shows a latency above Proxmox's limit.
	tooLittleData              // The measurement cannot support a good answer.
)

// answer returns the answer that follows from the ground.
func (g checkGround) answer() Answer {
	switch g {
	case withinLimits:
		return Good
	case beyondCure, criticalNow:
		return Bad
	case tooLittleData:
		return Unknown
	}
	return Change
}

// checkVerdict is the ground of an answer, with its evidence.
type checkVerdict struct {
	ground checkGround
	limit  *Limit           // It is set for beyondCure, beyondLimit and tooSlow.
	route  *finding.Finding // It is set for routedAway.
}

// decide returns the verdict. What was measured to fail counts even if the measurement is incomplete.
func (c *check) decide() checkVerdict {
	limits := c.Check.Limits
	if i := slices.IndexFunc(limits, func(l Limit) bool { return l.Status == Fail && l.Cure == "" }); i >= 0 {
		return checkVerdict{ground: beyondCure, limit: &limits[i]}
	}

	measuredFailure := firstWith(limits[:measuredLimits], Fail)
	incomplete := c.lacks() != ""
	route := slices.IndexFunc(c.Findings, func(f finding.Finding) bool { return f.Code == lint.CodeRouteElsewhere })

	switch {
	case c.Critical != nil && len(c.Changes) == 0:
		return checkVerdict{ground: criticalNow}
	case measuredFailure != nil && c.answered() > 0:
		return checkVerdict{ground: beyondLimit, limit: measuredFailure}
	case c.tolerated:
		return checkVerdict{ground: safeButFaulty}
	case incomplete && c.answered() < len(c.paths) && route >= 0:
		return checkVerdict{ground: routedAway, route: &c.Findings[route]}
	case c.PastTrouble != "" && len(c.Changes) == 0:
		return checkVerdict{ground: troubledLately}
	case incomplete && c.probes() >= leastProbes && c.latencyExcess() != "":
		delay := slices.IndexFunc(limits, func(l Limit) bool { return l.Name == LimitDelay })
		return checkVerdict{ground: tooSlow, limit: &limits[delay]}
	case incomplete:
		return checkVerdict{ground: tooLittleData}
	case c.firstLimit() != nil:
		return checkVerdict{ground: beyondLimit, limit: c.firstLimit()}
	}
	return checkVerdict{ground: withinLimits}
}

// firstLimit returns the limit to attend to first, or nil if all hold. The measured ones precede the others.
func (c *check) firstLimit() *Limit {
	measured := c.Check.Limits[:measuredLimits]
	others := c.Check.Limits[measuredLimits:]

	return cmp.Or(firstWith(measured, Fail), firstWith(measured, Warn), firstWith(others, Fail), firstWith(others, Warn))
}

// firstWith returns the first limit with a status, or nil.
func firstWith(limits []Limit, status Status) *Limit {
	if i := slices.IndexFunc(limits, func(l Limit) bool { return l.Status == status }); i >= 0 {
		return &limits[i]
	}
	return nil
}

// confidence returns how well the measurement supports the answer.
func (c *check) confidence() string {
	switch length := c.Check.Length.Duration(); {
	case c.answered() == 0:
		return "none"
	case length >= 23*time.Hour && len(c.Load) > 0:
		return "high"
	case length >= time.Hour, c.probes() >= 10_000:
		return "medium"
	}
	return "low"
}

// word puts the answer, its basis and the next steps into sentences.
func (c *check) word(v checkVerdict) {
	text, steps := c.wordVerdict(v)
	c.Text = text
	c.Reasons = c.wordBasis()
	if v.ground == tooSlow {
		c.Reasons = append(c.Reasons, "the result is preliminary: "+c.lacks())
	}

	c.Check.Steps = c.withGeneralSteps(v.ground, steps)
	if todo := c.Check.Todo; v.ground == withinLimits && c.OfAgent && len(todo) > 0 && todo[0].Step != "" {
		c.Check.Steps = append(c.Check.Steps, NextStep{Text: strings.TrimSuffix(todo[0].Step, ":"), Command: todo[0].Command})
	}

	c.Next = nil
	for _, step := range c.Check.Steps {
		c.Next = append(c.Next, step.sentence())
	}
}

// wordVerdict returns the answer in a sentence, and the steps that follow from its ground.
func (c *check) wordVerdict(v checkVerdict) (text string, next []NextStep) {
	switch v.ground {
	case beyondCure:
		return v.limit.Title() + ": " + v.limit.Text, c.stepsWithoutCure()
	case beyondLimit:
		return v.limit.Title() + ": " + v.limit.Text, nil
	case criticalNow:
		return c.Critical.Title.String(), []NextStep{{Text: "fix this fault first, then check again", Command: "quorumwatch status"}}
	case safeButFaulty:
		return toleratedText(c.Tolerated), []NextStep{{Text: repairTolerated}}
	case troubledLately:
		return c.PastTrouble, []NextStep{{Text: "find out what happened at that time, and fix the cause", Command: "quorumwatch incidents --since 7d"}}
	case routedAway:
		return v.route.Title.String(), []NextStep{{Text: v.route.Advice}}
	case tooSlow:
		_, next = c.wordLack()
		return v.limit.Title() + ": " + v.limit.Text, next
	case tooLittleData:
		return c.wordLack()
	}

	text = "all checks passed, and the lowest token margin was " + format.Margin(1-c.Check.Share)
	if c.Last().cluster.sitesUnknown() {
		text += "; " + SitesUnknown
	}
	if c.OfAgent { // The next step is then the first Todo, if there is one.
		return text, nil
	}
	return text, []NextStep{{Text: "run the agent on each node, because the network can change"}}
}

// stepsWithoutCure returns the steps for a limit that no change makes pass. Other timers may still limit the damage, and
// advise proposes them for the same record.
func (c *check) stepsWithoutCure() []NextStep {
	repair := "repair the fault first, then check again"
	if i := slices.IndexFunc(c.Proposals, func(p Proposal) bool { return p.After != nil }); i >= 0 && len(c.Absent) == 0 {
		repair += ". Until then, this change limits the damage (see 'quorumwatch advise'): " + c.Proposals[i].Text
	}

	return []NextStep{
		{Text: repair},
		{Text: "if you cannot, run one cluster per site with replication or backups, " +
			"or keep only a QDevice at the other site, where the token does not go"},
	}
}

// wordLack says what the measurement lacks, and how to get it.
func (c *check) wordLack() (text string, next []NextStep) {
	if c.answered() == 0 {
		return "not enough data: " + c.lacks(), nil
	}

	text = "no fault was measured, but there is not enough data: " + c.lacks()
	if l := firstWith(c.Check.Limits[measuredLimits:], Fail); l != nil {
		text += ". The check \"" + l.Title() + "\" fails in any case"
	}

	step := c.measureLonger()
	if len(c.unprobed()) > 0 {
		step = NextStep{Text: "measure that link too"}
	}
	return text, []NextStep{step}
}

// withGeneralSteps adds the steps that do not depend on the ground of the answer.
func (c *check) withGeneralSteps(ground checkGround, next []NextStep) []NextStep {
	if c.answered() < len(c.paths) {
		next = append(next, NextStep{Text: c.getAnswers()})
	}
	allAccepted := len(c.Check.Accepted) > 0 && c.Check.Improvements().Changes() == 0
	if !allAccepted && slices.ContainsFunc(c.Proposals, func(p Proposal) bool { return p.After == nil }) {
		next = append(next, NextStep{Text: "to see all effects of a recommended change, pass its flags to 'quorumwatch plan'"})
	}

	if len(c.Absent) > 0 {
		next = slices.Insert(next, 0, NextStep{Text: corosync.EditFirstStep(c.Absent)})
	}

	switch {
	case c.hasCure():
		return slices.Insert(next, 0, NextStep{Text: repairOrCure})
	case c.Last().needsRepair():
		return slices.Insert(next, 0, c.Last().repairStep())
	case c.Danger != "":
		return slices.Insert(next, 0, NextStep{Text: "the cluster is not safe now, so deal with that first", Command: "quorumwatch status"})
	case c.Answer == Change && !c.tolerated && !allAccepted && ground != troubledLately && ground != tooSlow:
		return append(next, NextStep{Text: "disarm HA, make the changes, and check again"})
	}
	return next
}

// measureLonger returns the step that gives a measurement of the required length.
func (c *check) measureLonger() NextStep {
	need := c.Check.Need.Duration()
	step := NextStep{
		Text:    "measure for " + format.Whole(need),
		Command: "quorumwatch check --for " + strings.TrimSuffix(need.String(), "0m0s"),
	}
	if need >= time.Hour {
		step.Text += ", including a backup or migration"
	}

	step.Otherwise = "set trace.keep of the agent to that time, and check again when it has passed"

	return step
}

// getAnswers returns the step that makes silent paths answer.
func (c *check) getAnswers() string {
	return "run an agent on every node, or `quorumwatch reflect --key-file " + input.ShellWord(c.Cluster.Conf.KeyFile) +
		"` where there is none, and open its UDP port"
}

// wordBasis describes the measurement, and what it does not cover.
func (c *check) wordBasis() []string {
	load := format.Count(len(c.Load), "backup, migration or replication job") + " during that time"
	if c.NoHost {
		load = "no data about backups or migrations (make sure that one ran)"
	}

	paths := " on " + format.Count(c.answered(), "path")
	if c.answered() == 0 {
		paths = ", no path answered"
	}

	length := format.Round(c.Check.Length.Duration())
	reasons := []string{fmt.Sprintf("%s, from %s: %d probes%s, %s", length, cmp.Or(c.Source, "probes"), c.probes(), paths, load)}
	if c.Stopped {
		reasons = append(reasons, "the measurement was interrupted, so this is the result so far")
	}
	reasons = append(reasons, c.Missing...)

	if r := c.Record; r != nil && r.Lost > 0 && r.Length < format.Seconds(shortRecord) {
		reasons = append(reasons, "the simulation repeats this short trace, so its rates can differ from those of 'quorumwatch replay'; "+
			"their confidence intervals are based on the measured time")
	}
	return reasons
}
