package facts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// prospectStatus is the cluster status that follows from the predicted failures alone.
type prospectStatus struct {
	State checker.Safety
	Code  checker.ReasonCode
	Headline
}

// wholeCluster is the subject of a headline that promises quorum and running guests.
const wholeCluster = "the cluster"

// statusOfProspect judges the costs of the next failures.
func statusOfProspect(p *whatif.Prospect, oneLinkAccepted, guestsSurvive bool) prospectStatus {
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
		return status(checker.AtRisk, checker.ReasonDeadPair, p.Danger, "the next membership change may exclude a node")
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

	// A failure can only have become worse through a fault, so Faults is not empty. The best example is a failure that used to be
	// harmless.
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

	who := "quorum"
	if guestsSurvive {
		who = wholeCluster
	}

	return status(checker.Safe, checker.ReasonNone, SurvivalText(p, oneLinkAccepted, who, ""), strings.Join(remarks, ", and "))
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
		text += "; " + format.Count(f.Now.Guests, "guest") + " will go down"
	}

	return text
}

// SurvivalText words what a safe cluster survives, and the part of the network that would stop it. who is the subject,
// and weakPoint another clause for its "but", or "".
func SurvivalText(p *whatif.Prospect, oneLinkAccepted bool, who, weakPoint string) string {
	text, limited := survivesHosts(p, who)

	var device, network string
	if limited && p.DeviceHost != "" {
		device = "the QDevice runs on " + p.DeviceHost
	}
	if p.NeedsUnplacedDevice() {
		device = whatif.DeviceUnplaced
	}
	if !oneLinkAccepted {
		network = fatalParts(p)
	}

	for _, clause := range []string{device, network, weakPoint} {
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

	var nodes, sites needed
	guests := 0
	for i := range p.Next {
		switch f := &p.Next[i]; f.Kind {
		case whatif.ElementNode:
			nodes.add(f.Nodes[0].Name, &f.Now)
			guests += f.Now.Guests
		case whatif.ElementSite:
			sites.add(f.Name, &f.Now)
		}
	}

	// Nobody has checked that the guests of several nodes would restart.
	anyNode := "any one node"
	if p.SpareNodes > 1 && (who != wholeCluster || guests == 0) {
		anyNode = fmt.Sprintf("any %d nodes", p.SpareNodes)
	}

	switch {
	case nodes.all == 1:
		return "this is the only member", true
	case len(nodes.names) == nodes.all:
		return "every node is a single point of failure" + nodes.why(), true
	case len(nodes.names) > 0:
		return loss + "one node, but not of " + strings.Join(nodes.names, " or ") + nodes.why(), true
	case sites.all == 0:
		return loss + anyNode, false
	case len(sites.names) == sites.all:
		return loss + anyNode + ", but not of a site" + sites.why(), true
	case len(sites.names) > 0:
		return loss + anyNode + ", but not of " + strings.Join(sites.names, " or ") + sites.why(), true
	}

	return loss + "any one site", false
}

// needed has the nodes, or the sites, that must not fail.
type needed struct {
	all       int
	names     []string
	forQuorum bool // Corosync needs one of them, and not only Ceph.
}

func (n *needed) add(name string, cost *whatif.Cost) {
	if n.all++; !cost.Harmless() {
		n.names = append(n.names, name)
		n.forQuorum = n.forQuorum || cost.MayFail != checker.Yes
	}
}

// why returns a remark to append if only Ceph needs them.
func (n *needed) why() string {
	if n.forQuorum {
		return ""
	}

	return " (for Ceph)"
}
