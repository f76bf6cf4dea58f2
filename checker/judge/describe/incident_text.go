package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A Describer writes the texts of incidents about paths and hosts. It has all open incidents, because the text of one can depend on
// the others.
type Describer struct {
	*facts.Facts
	Open incident.Open
}

// account describes an incident on these paths, or on its nodes: what is broken, its effects, and what explains it.
func (desc Describer) account(i *checker.Incident, paths incident.Target) account {
	outcome := desc.outcomeAcross(i)
	a := account{reason: i.Reason}

	switch {
	case i.Cause.IsLocal() || i.Cause == incident.Unknown:
		a.Fault = nodeFault(desc.Facts, i)
	case isLatencyRise(i):
		a.Fault = riseFault(i.LastRise(), i.Figure.Loss, paths)
	default:
		cut := !outcome.IsZero() && desc.Split.Transitive && cutAcross(desc.Facts, i)
		a.Fault = pathFault(desc.Facts, i, paths, i.Silent || cut)
	}

	if incident.LosesPackets(i) && i.Period.Loss.Lost >= period.FewLost {
		// The closing notification gives the loss of the worst period. The present figure has fallen by then.
		a.Fault.Past = worstOfFault(i, a.Fault.Where).Past
	}

	over := i.Course != incident.Lasts
	if isLatencyRise(i) {
		over = i.Unusual == nil || i.Verdict.Repaired
	}
	if over && !i.Tolerated {
		a.Fault.Text = a.Fault.Past
	}
	if outcome.IsZero() && !isLatencyRise(i) {
		a.Fault = withRecurrence(desc.Facts, i, a.Fault)
	}
	if LossOutlastsCut(desc.Facts, i) {
		a.Fault.Text = LossAfterCut(desc.Facts, i)
	}
	if l := desc.LastSeenAt(i); i.Outdated && l != nil && !over {
		// No probes measure the paths now, so the text must not present the old figures as current.
		a.Fault.Text = unmeasuredText(desc.Facts, l, paths)
	}
	addRise(&a, i)

	onPaths := !over && !i.Cause.IsLocal() && i.Cause != incident.Unknown
	if onPaths {
		a.add(incident.EffectSecondFault, portsBehind(desc.Facts, paths))
	}
	if i.TokenLosses > 0 {
		a.add(incident.EffectTokenLost, format.Textf("Corosync lost the token %s", rules.TimesText(i.TokenLosses)))
	}
	if !outcome.IsZero() {
		a.add(incident.EffectOutcome, outcome)
	} else if !over || i.Course == incident.ExpectedBack {
		desc.addRisks(&a, i)
	}
	if onPaths {
		a.add(incident.EffectSecondFault, deadLinksText(desc.Facts, paths, desc.Open))
	}

	return a
}

// withRecurrence adds to a fault how often it has occurred, unless the figures of a persistent fault already say that.
func withRecurrence(f *facts.Facts, i *checker.Incident, fault incident.Fault) incident.Fault {
	v := &i.Verdict

	recurrence := v.Occurrences()
	if v.Kind == policy.Gap || v.Kind == policy.Stall {
		recurrence = v.Seen
	}

	if flaps := v.Kind == policy.Cut && i.Place.Link != incident.AllLinks && v.Expected(f.Now); flaps && !i.Cause.IsLocal() {
		return faultOf(fault.Where, "%s is flapping: it went down %s in %s", "%s went down %s in %s",
			checker.PathsText(fault.Where), rules.TimesText(recurrence.Count), format.Rough(recurrence.Began.Sub(recurrence.First)))
	}
	if recurrence.Count < 2 || hasPersistentFigures(i) || v.Kind == policy.Cut || v.Kind == policy.Flap {
		return fault
	}

	if i.Figure.Wait > 0 && i.Figure.At.After(recurrence.First) {
		// The figure is held for some seconds. Hold the period with it, or the text would change in every Step.
		recurrence.Last = i.Figure.At
	}

	const layout = "%s, %s in %s"
	count, within := rules.TimesText(recurrence.Count), format.Rough(recurrence.Last.Sub(recurrence.First))
	fault.Text, fault.Past = format.Textf(layout, fault.Text, count, within), format.Textf(layout, fault.Past, count, within)

	return fault
}

// addRisks adds the possible consequences of a fault that continues and has not partitioned the cluster.
func (desc Describer) addRisks(a *account, i *checker.Incident) {
	if desc.Ring.Unsettled {
		a.add(incident.EffectUnsettled, format.Textf("the ring keeps re-forming"))
	}
	if len(i.Place.Side) == 0 {
		return
	}

	lastLink := onLastLink(desc.Facts, i, desc.Open)
	if lastLink {
		a.add(incident.EffectLastLink, format.Textf("it is the only working link between these nodes"))
	}
	a.add(incident.EffectMayFence, mayFence(desc.Facts, i))
	desc.addOutlook(a, i)
	if i.Cause == incident.Flows && i.Verdict.Seen.Recurs(desc.Now) {
		a.add(incident.EffectFlaps, format.Textf("Corosync's packets use it: the link went down %s", rules.TimesText(i.Verdict.Seen.Count)))
	}
	if (lastLink || i.Place.Link == incident.AllLinks) && i.Severity >= checker.Warning && !i.Cause.IsLocal() {
		a.add(incident.EffectAtStake, impactOfFailure(desc.Facts, i))
	}
}

// faultOf returns a fault whose clause has one format for the present and one for the past, with the same arguments.
func faultOf(where incident.Target, present, past string, args ...any) incident.Fault {
	return incident.Fault{Where: where, Text: format.Textf(present, args...), Past: format.Textf(past, args...)}
}

// pathFault describes a fault of paths. silent says that no packets pass on them at present.
func pathFault(f *facts.Facts, i *checker.Incident, where incident.Target, silent bool) incident.Fault {
	const flows = " the packets of some flows: a member of a bond, or one of several equal-cost paths, is faulty"

	if fault, ok := silenceFault(f, i, where); ok {
		return fault
	}

	if fault, ok := describePersistentFault(f, i, where); ok && !silent {
		return fault
	}

	name := checker.PathsText(where)
	switch cause := i.Cause; {
	case i.Verdict.Kind == policy.Gap && i.Verdict.Seen.Count > 1:
		return faultOf(where, "%s was interrupted for up to %s", "%s was interrupted for up to %s", name, i.Verdict.Largest)
	case i.Verdict.Kind == policy.Gap && i.Verdict.Largest > 0:
		return faultOf(where, "%s was interrupted for %s", "%s was interrupted for %s", name, i.Verdict.Largest)
	case cause == incident.Cut && !facts.FaultLasts(f, i):
		return faultOf(where, "%s was down", "%s was down", name)
	case cause == incident.Cut && i.Place.Inside:
		// Some of the paths behind a switch may work again, so "is down" would claim too much.
		return faultOf(where, "%s has failed", "%s failed", name)
	case cause == incident.Cut:
		return faultOf(where, "%s is down", "%s was down", name)
	case cause == incident.Knet && i.Verdict.ActiveLevel != policy.Urgent && i.Verdict.Kind == policy.Flap:
		// The link comes back by itself, which it would not do if a firewall blocked it.
		return faultOf(where, "%s loses some of Corosync's packets", "%s lost some of Corosync's packets", name)
	case cause == incident.Knet:
		return faultOf(where, "%s blocks Corosync's packets, but lets others pass", "%s blocked Corosync's packets, but let others pass", name)
	case silentAfterDelay(i) && i.Queue.Jitters:
		return faultOf(where, "%s had high jitter, and is now down", "%s had high jitter, and then went down", name)
	case silentAfterDelay(i):
		return faultOf(where, "%s had high latency, and is now down", "%s had high latency, and then went down", name)
	case cause == incident.Delay && i.Probes.Lost > 0:
		return lossFault(i, where)
	case cause == incident.Delay && !i.Queue.Full() && facts.AddedDistance(f, i) > 0:
		return detourFault(where, facts.AddedDistance(f, i))
	case incident.HeldUp(i):
		return faultOf(where, "%s delays packets by up to %s", "%s delayed packets by up to %s", name, i.Verdict.Largest)
	case cause == incident.Delay:
		return queueFault(f, i, where)
	case cause == incident.MTU:
		return faultOf(where, "%s drops large packets", "%s dropped large packets", name)
	case cause == incident.Flows:
		return faultOf(where, "%s loses"+flows, "%s lost"+flows, name)
	case silent:
		return faultOf(where, "%s lost packets, and is now down", "%s lost packets, and then went down", name)
	}

	return lossFault(i, where)
}

// silentAfterDelay reports whether paths that had jitter or high latency have now failed completely. A congested link is excluded,
// because it can be silent for as long without having failed.
func silentAfterDelay(i *checker.Incident) bool {
	q := i.Queue
	wasSlow := q.Longest > 0 && !q.Full() && !q.Loaded()

	return i.Cause == incident.Delay && i.Silent && (q.OnlyJitters() || wasSlow)
}

// silenceFault describes nodes that are unreachable on all links and have left the membership or are about to. A power failure would
// look the same, so the text blames neither the nodes nor the network. It returns false for any other fault.
func silenceFault(f *facts.Facts, i *checker.Incident, where incident.Target) (fault incident.Fault, ok bool) {
	dividesNow := Divides(f, i) && f.Split.Transitive
	hasResult := i.Result.Fate != "" && i.Result.Fate != outage.ResultUnsettled
	partOfSplit := i.PartOf != "" && !i.Split.IsZero()
	dividedEarlier := !facts.FaultLasts(f, i) && (hasResult || partOfSplit)
	neverJoined := f.Split == nil && allUnseen(f, where.Nodes)

	divided := dividesNow || dividedEarlier || neverJoined
	if !divided || i.Cause != incident.Cut || where.Link != incident.AllLinks || len(where.Across) == 0 {
		return fault, false
	}

	lost := where.Nodes
	if slices.Contains(checker.IDsOf(lost), f.Local.ID) {
		if where.Kind == incident.TargetSwitch || where.Kind == incident.TargetCluster || (len(lost) == 1 && len(where.Across) > 1) {
			// This node is among the affected ones, and the pattern points to a switch or to its own network. pathFault can name that.
			return fault, false
		}
		lost = nil
	}

	a, b := facts.GroupOf(f, where.Nodes), facts.GroupOf(f, where.Across)
	if lost != nil && (len(a.Nodes) < len(b.Nodes) || AllRun(f, lost)) {
		fault.Text = Absence(f, a)
		fault.Past = format.Textf("%s %s down or cut off", a, a.Verb("was", "were"))
		if !slices.ContainsFunc(lost, func(n checker.NodeRef) bool { return !slices.Contains(i.Result.Running, n) }) {
			fault.Past = format.Textf("%s %s cut off", a, a.Verb("was running, but was", "were running, but were"))
		}
	} else {
		fault = faultOf(where, "%s lost contact with %s", "%s had no contact with %s", a, b)
		fault.Text = format.Textf("%s%s", fault.Text, WhichRuns(f, b))
	}

	if fault.Where = where; !facts.FaultLasts(f, i) {
		fault.Text = fault.Past
	}

	return fault, true
}

// allUnseen reports whether none of these nodes has been a member since this one started: they may still be off.
func allUnseen(f *facts.Facts, nodes []checker.NodeRef) bool {
	return !slices.ContainsFunc(nodes, func(n checker.NodeRef) bool {
		p := f.Peer(n.ID)
		return p == nil || p.State.SeenMember
	})
}

// nodeFault describes a fault of a node itself, or one that nothing explains.
func nodeFault(f *facts.Facts, i *checker.Incident) incident.Fault {
	const unexplained = ", and no path or host fault explains it"

	where := checker.NodesTarget(f.Refs(i.Place.Side)...)
	where.Link = i.Place.Link

	name := checker.ListAllNodes(where.Nodes)
	switch cause := i.Cause; {
	case cause == incident.Stall && i.LongestStall == 0:
		return faultOf(where, "%s stalled", "%s stalled", name)
	case cause == incident.Stall && i.OnlyCorosync:
		return faultOf(where, "Corosync on %s stalled for up to %s", "Corosync on %s stalled for up to %s", checker.ListNodes(where.Nodes), i.LongestStall)
	case cause == incident.Stall:
		return faultOf(where, "%s stalled for up to %s", "%s stalled for up to %s", checker.ListNodes(where.Nodes), i.LongestStall)
	case cause == incident.Interface:
		return faultOf(where, "%s cannot send%s", "%s could not send%s", name, checker.OnLink(where.Link))
	case cause == incident.Corosync && facts.FaultLasts(f, i) && facts.CorosyncHangs(f, where.Nodes):
		return faultOf(where, "Corosync does not answer on %s", "Corosync did not answer on %s", name)
	case cause == incident.Corosync && facts.FaultLasts(f, i) && !Revived(f, i):
		return faultOf(where, "Corosync is not running on %s", "Corosync was not running on %s", name)
	case cause == incident.Corosync:
		return faultOf(where, "Corosync was not running on %s", "Corosync was not running on %s", name)
	case cause == incident.Watchdog:
		return faultOf(where, "%s did not renew its watchdog", "%s did not renew its watchdog", name)
	case name == "" && i.Result.Fate != "":
		// The missing nodes have left cleanly, so there is no fault to name.
		return faultOf(incident.Target{}, "too few votes remain", "too few votes remained")
	case name == "":
		return faultOf(incident.Target{}, "the ring had a fault"+unexplained, "the ring had a fault"+unexplained)
	}

	return faultOf(where, "the ring has lost %s"+unexplained, "the ring lost %s"+unexplained, name)
}

// outcomeAcross returns the outcome of the present network partition if the incident lies between its sides. It is empty otherwise,
// and also if a newer incident has taken the last link down, so that only one incident reports the outcome.
func (desc Describer) outcomeAcross(i *checker.Incident) format.Text {
	newer := slices.ContainsFunc(desc.Open, func(o checker.Incident) bool {
		return o.Began().After(i.Began()) && (i.Place.Inside || slices.Equal(o.Place.Side, i.Place.Side))
	})
	if newer || len(i.Place.Side) == 0 {
		return format.Text{}
	}
	if Divides(desc.Facts, i) {
		return desc.Split.Text
	}
	return format.Text{}
}

// Divides reports whether the incident lies between this node and another side, or between members that cannot agree on a ring.
func Divides(f *facts.Facts, i *checker.Incident) bool { return i.Divides(f.Now, f.Division) }

// cutAcross reports whether probes show that this node cannot reach the other side of an incident.
func cutAcross(f *facts.Facts, i *checker.Incident) bool {
	return slices.ContainsFunc(f.Peers, func(p *facts.Peer) bool { return p.Out && f.CutOff(p) && i.Place.Separates(p.Node.ID, f.Local.ID) })
}

// noteStall notes whether the newest stall of an incident was that of Corosync alone.
func noteStall(f *facts.Facts, i *checker.Incident) {
	long := f.Share(policy.Stalled)

	if h := f.In.Host; h.Pause >= long && i.Place.Has(f.Local.ID) {
		i.OnlyCorosync = h.OnlyCorosync
	}
	for _, v := range f.Views {
		if v.Pause >= long && f.Current(v) && i.Place.Has(v.Node) {
			i.OnlyCorosync = facts.OnlyCorosyncStalled(v)
		}
	}
}

// removedAccount describes an incident whose node or link has been removed from corosync.conf. It keeps the last text of the fault,
// which still has the names.
func removedAccount(f *facts.Facts, i *checker.Incident) account {
	a := account{Fault: i.Fault, reason: i.Reason}
	a.Fault.Text = a.Fault.Past

	where := i.Fault.Where
	gone := slices.DeleteFunc(slices.Concat(where.Nodes, where.Across), func(n checker.NodeRef) bool { return f.Node(n.ID) != nil })

	if len(gone) > 0 {
		a.add(incident.EffectOther, format.Textf("%s removed from the cluster", facts.NamesWithVerb(gone, "was", "were")))
	} else if i.Place.Link != incident.AllLinks {
		a.add(incident.EffectOther, format.Textf("link %d was removed from the cluster", i.Place.Link))
	}

	// The incident opened in the same Step as the removal, so its fault was never described.
	if a.Fault.Past.IsZero() {
		a.Fault = faultOf(where, "the configuration changed", "the configuration changed")
	}

	return a
}
