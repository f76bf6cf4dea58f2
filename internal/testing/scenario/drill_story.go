package scenario

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// This file checks that the parts of one screen tell one story.

// The rules for one screen.
const (
	RuleOneOrder   = "list and headline give different orders"
	RuleRepaired   = "order to repair a working network"
	RuleTense      = "ended fault in the present tense"
	RuleRecovering = "Recovering beside a fault that goes on"
	RuleGoingDown  = "next failure forgets the present one"
)

// checkStory compares the headline of a report, its list of incidents and its table of next failures.
func (p *drillPlay) checkStory(r *checker.Report) {
	v := view.New(r)

	p.checkOneOrder(r, v.Troubles)
	p.checkRepaired(r)
	p.checkTense(r, v.Headline.Title(), v.Troubles, v.Next)
	p.checkGoingDown(r, v.Next)

	if text := FalseRecovery(r); text != "" {
		p.oracle.violate(RuleRecovering, "%s says Recovering, and %q", r.Node.Name, text)
	}
}

// networkRepairs are the actions that send somebody to a cable or a switch, because nothing passes there.
var networkRepairs = []incident.Action{
	incident.ActionRepair, incident.ActionRepairOrDevice, incident.ActionStartOrRepair,
	incident.ActionRestoreQuorum, incident.ActionRestoreRing,
}

// checkOneOrder checks that the list of incidents begins with the instruction of the headline, or with none. Further
// rows are about further faults, but none says "wait" below an order to repair the network.
func (p *drillPlay) checkOneOrder(r *checker.Report, list []view.Trouble) {
	headline := order{Instruction: r.Standing.Instruction, text: r.Standing.Advice.String()}
	if headline.Action == "" {
		return
	}

	for row, t := range list {
		k := slices.IndexFunc(r.Incidents, func(i checker.Incident) bool { return i.Key == t.Key })
		if k < 0 || t.Advice == "" || contains(plain(headline.text), t.Advice) {
			continue
		}

		in := r.Incidents[k].Instruction
		comesFirst := row == 0 && !headline.same(in) && (asksSomething(in) || asksSomething(headline.Instruction))
		waits := saysWait.MatchString(t.Advice) && slices.Contains(networkRepairs, headline.Action)
		if comesFirst || waits {
			p.oracle.violate(RuleOneOrder, "on %s the headline says %q, and row %d of the list %q", r.Node.Name, headline.text, row+1, t.Advice)
		}
	}
}

// checkRepaired checks that nobody is sent to repair the network once all cuts have ended. Loss takes longer to disprove,
// and a process longer to start: expectOtherOrder has the limits for those.
func (p *drillPlay) checkRepaired(r *checker.Report) {
	onlyCuts := !slices.ContainsFunc(p.begun, func(f Failure) bool { return f.lossy() || len(f.stoppages()) > 0 })
	repairedFor := r.At.Sub(p.oracle.changed)
	if len(p.active) > 0 || !onlyCuts || repairedFor < statementLag {
		return
	}

	if slices.Contains(networkRepairs, r.Standing.Instruction.Action) {
		p.oracle.violate(RuleRepaired, "%v after the repair %s says %q", repairedFor, r.Node.Name, r.Standing.Advice)
	}
}

var (
	saysWait = regexp.MustCompile(`(?i)(^|\. )wait\b`)

	// presentFault matches the verbs with which a text says that a fault lasts.
	presentFault = regexp.MustCompile(`\b((is|are) (down|cut off|failing|not running|getting worse)|loses (up to|about|packets|the packets|\d)|` +
		`has (jitter and )?[\d.]+ % packet loss|has failed|has high latency|delays|drops|cannot send|does not (answer|use)|is now down|failing now)`)
)

// checkTense checks that an incident that is called over is told in the past tense. If all are over, so is the rest of
// the screen.
func (p *drillPlay) checkTense(r *checker.Report, headline string, list []view.Trouble, next []view.Next) {
	var texts []string
	for _, t := range list {
		if t.Quiet > 0 {
			texts = append(texts, t.Title)
		}
	}

	// A fault that is expected back is not over in its pauses. The next failures rest on the incidents of the step before,
	// so they count from the second look on.
	recurs := slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Verdict.Expected(r.At) })
	allOver := len(list) > 0 && len(texts) == len(list) && !recurs
	wasOver := p.allOver[r.Node.ID]
	p.allOver[r.Node.ID] = allOver

	if allOver && wasOver && len(p.active) == 0 {
		// That headline is about guests, which are still down. In its first seconds it has the state of the fault.
		justBegun := r.Standing.Diagnosis == checker.DiagnosisImproving && r.Standing.Instruction.Action == incident.ActionAwaitHA
		if r.Standing.Diagnosis != checker.DiagnosisGuestsDown && !justBegun {
			texts = append(texts, headline)
		}
		for _, row := range next {
			texts = append(texts, row.Name+" "+row.Note)
		}
	}

	for _, text := range texts {
		if presentFault.MatchString(text) {
			p.oracle.violate(RuleTense, "%s calls the fault over, and says %q", r.Node.Name, text)
		}
	}
}

// saysGoesOn matches the words that say that a fault goes on, besides those of presentFault.
var saysGoesOn = regexp.MustCompile(`(?i)has not ended|still (loses|has|delays)|remaining fault|last measured|Corosync tolerates`)

// agentAway matches the note about a stopped agent, which is no fault of the cluster.
var agentAway = regexp.MustCompile(`(?i)the agents? on [^.;]* (does|do) not answer`)

func callsFaultPresent(text string) bool {
	text = agentAway.ReplaceAllString(text, "")

	return presentFault.MatchString(text) || saysGoesOn.MatchString(text)
}

// FalseRecovery returns a text that says that a fault goes on, although the state beside it is Recovering, or "". It
// reads the headline and the list of incidents, of which all views are made.
func FalseRecovery(r *checker.Report) string {
	if r.Standing.State != checker.Recovering {
		return ""
	}

	v := view.New(r)
	texts := []string{v.Headline.Line()}
	for _, t := range v.Troubles {
		texts = append(texts, t.Title)
	}

	if k := slices.IndexFunc(texts, callsFaultPresent); k >= 0 {
		return texts[k]
	}
	return ""
}

// FalseRecoveryIn reports whether a message, with its subject, says "recovering" and that a fault goes on.
func FalseRecoveryIn(message string) bool {
	return strings.Contains(message, "[recovering]") && callsFaultPresent(message)
}

var saysAllKeepQuorum = regexp.MustCompile(`(?i)\ball nodes will keep quorum`)

// checkGoingDown checks that no next failure costs less than the cut of which the screen says that it resets nodes.
func (p *drillPlay) checkGoingDown(r *checker.Report, next []view.Next) {
	if r.Outcome == nil || r.Outcome.ResetCost == nil || len(r.Outcome.ResetCost.Resets) == 0 {
		return
	}

	cost := r.Outcome.ResetCost
	for _, row := range next {
		if row.Down < cost.Guests || saysAllKeepQuorum.MatchString(row.Now) {
			p.oracle.violate(RuleGoingDown, "%s says that %d guests go down with %s, and of %q: %q, %d guests down",
				r.Node.Name, cost.Guests, checker.Names(cost.Resets), row.Name, row.Now, row.Down)
		}
	}
}
