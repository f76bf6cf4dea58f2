package facts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A prospectStatus is what the costs of the next failures alone say.
type prospectStatus struct {
	State checker.Safety
	Code  checker.ReasonCode
	Headline
}

// statusOfProspect judges the costs of the next failures.
func statusOfProspect(p *whatif.Prospect, oneLinkAccepted bool) prospectStatus {
	status := func(state checker.Safety, code checker.ReasonCode, reason, detail string) prospectStatus {
		return prospectStatus{state, code, Headline{Reason: format.TextOf(reason), Detail: format.TextOf(detail)}}
	}

	// ifFirst words the worst failure that meets one of the conditions, the first condition first.
	ifFirst := func(conditions ...func(checker.NextFailure) bool) string {
		for _, condition := range conditions {
			if i := slices.IndexFunc(p.Next, condition); i >= 0 {
				return ifFails(&p.Next[i])
			}
		}
		return ""
	}

	if losers := p.Unchanged.Loses; len(losers) > 0 {
		reason := NamesWithVerb(losers, "is", "are") + " about to lose quorum"

		return status(checker.NotSafe, checker.ReasonNoQuorum, reason, strings.Join(p.Faults, "; "))
	}

	switch p.Unchanged.Doubt {
	case whatif.DoubtRing:
		return status(checker.AtRisk, checker.ReasonDeadPair, p.Danger, "the next change of the membership may expel a node")
	case whatif.DoubtFailing:
		costly := func(f checker.NextFailure) bool {
			return f.Failing && f.Now.MayFail != checker.Yes && f.Now.Doubt != whatif.DoubtFailing
		}
		costlyLine := func(f checker.NextFailure) bool {
			return costly(f) && f.Kind == whatif.ElementLine && f.Now.MayFail == checker.No
		}

		return status(checker.AtRisk, checker.ReasonFailingLink, p.Danger, ifFirst(costlyLine, costly))
	}

	if p.Unchanged.Ceph.AtStake() && len(p.Faults) > 0 {
		return status(checker.AtRisk, checker.ReasonCeph, strings.Join(p.Faults, ", and "), p.Unchanged.Text)
	}

	// A worse cost needs a fault, so Faults is not empty. The best example is a failure that used to be harmless.
	newlyHarmful := func(f checker.NextFailure) bool { return f.Worse && f.Healthy.Harmless() }
	if detail := ifFirst(newlyHarmful, func(f checker.NextFailure) bool { return f.Worse }); detail != "" {
		return status(checker.AtRisk, checker.ReasonNextFailure, firstFaults(p.Faults), detail)
	}

	undecided := func(f checker.NextFailure) bool {
		return f.Now.MayFail == checker.Unknown && (f.Now.Doubt == whatif.DoubtUnobserved || f.Now.Doubt == whatif.DoubtDevice)
	}
	if detail := ifFirst(undecided); detail != "" && len(p.Missing) > 0 {
		return status(checker.SafetyUnknown, checker.ReasonUnobserved, strings.Join(p.Missing, ", and "), detail)
	}

	remarks := p.Faults
	if p.Unexamined != "" {
		remarks = append(slices.Clip(remarks), p.Unexamined)
	}

	return status(checker.Safe, checker.ReasonNone, SurvivalText(p, oneLinkAccepted, "the cluster", ""), strings.Join(remarks, ", and "))
}

// firstFaults joins as many faults as a headline can have, and counts the others.
func firstFaults(faults []string) string {
	const most = 2

	if len(faults) <= most {
		return strings.Join(faults, ", and ")
	}

	more := len(faults) - most

	return fmt.Sprintf("%s, and %s (and %d more %s)", faults[0], faults[1], more, format.Plural(more, "fault", "faults"))
}

// ifFails words a failure and its cost.
func ifFails(f *checker.NextFailure) string {
	text := fmt.Sprintf("if %s fails, %s", format.Element(f.Name), f.Now.Text)
	if f.Now.Guests > 0 {
		text += fmt.Sprintf("; %d %s down", f.Now.Guests, format.Plural(f.Now.Guests, "guest goes", "guests go"))
	}

	return text
}

// SurvivalText words what a safe cluster survives, and the part of the network that would stop it. who is the subject,
// and weakPoint another clause for its "but", or "".
func SurvivalText(p *whatif.Prospect, oneLinkAccepted bool, who, weakPoint string) string {
	text, limited := survivesHosts(p, who)

	var network string
	if !oneLinkAccepted {
		network = fatalParts(p)
	}

	for _, clause := range []string{network, weakPoint} {
		switch {
		case clause == "":
		case limited:
			text += ", and " + clause
		default:
			text, limited = text+", but "+clause, true
		}
	}

	return text
}

// fatalParts returns a clause about the parts of the network whose failure leaves no node with quorum, or "".
func fatalParts(p *whatif.Prospect) string {
	var fatal []string
	for _, kind := range []whatif.Element{whatif.ElementLink, whatif.ElementLine, whatif.ElementSwitch, whatif.ElementPort} {
		for i := range p.Next {
			f := &p.Next[i]
			if f.Kind == kind && f.Now.MayFail == checker.No && len(f.Now.Keeps)+len(f.Now.Undecided) == 0 {
				fatal = append(fatal, format.Element(f.Name))
			}
		}
		if len(fatal) > 0 { // The smaller parts belong to these.
			break
		}
	}
	if len(fatal) == 0 {
		return ""
	}

	return format.Few(fatal) + format.Plural(len(fatal), " is a single point", " are single points") + " of failure"
}

// survivesHosts words which nodes and sites may fail, and reports whether some must not.
func survivesHosts(p *whatif.Prospect, who string) (text string, limited bool) {
	loss := who + " survives the loss of "

	var nodes, sites int
	var neededNodes, neededSites []string // those that must not fail
	for i := range p.Next {
		f := &p.Next[i]
		switch f.Kind {
		case whatif.ElementNode:
			nodes++
			if !f.Now.Harmless() {
				neededNodes = append(neededNodes, f.Nodes[0].Name)
			}
		case whatif.ElementSite:
			sites++
			if !f.Now.Harmless() {
				neededSites = append(neededSites, f.Name)
			}
		}
	}

	anyNode := "any one node"
	if p.SpareNodes > 1 {
		anyNode = fmt.Sprintf("any %d nodes", p.SpareNodes)
	}

	switch {
	case nodes == 1:
		return "this is the only member", true
	case len(neededNodes) == nodes:
		return "every node is a single point of failure", true
	case len(neededNodes) > 0:
		return loss + "one node, but not of " + strings.Join(neededNodes, " or "), true
	case sites == 0:
		return loss + anyNode, false
	case len(neededSites) == sites:
		return loss + anyNode + ", but not of a site", true
	case len(neededSites) > 0:
		return loss + anyNode + ", but not of " + strings.Join(neededSites, " or "), true
	}

	return loss + "any one site", false
}
