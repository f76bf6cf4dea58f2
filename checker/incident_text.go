package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// A narrator words the incidents of paths and hosts. What it says about one can depend on the others.
type narrator struct {
	*facts
	open []Incident
}

// account describes an incident on these paths, or on its nodes: what is broken, its effects, and what explains it.
func (tell narrator) account(i *Incident, paths incident.Target) account {
	outcome := tell.outcomeAcross(i)
	a := account{reason: i.Reason}

	if i.Cause.Own() || i.Cause == incident.Unknown {
		a.fault = nodeFault(tell.facts, i)
	} else {
		cut := !outcome.IsZero() && tell.split.Transitive && cutAcross(tell.facts, i)
		a.fault = pathFault(tell.facts, i, paths, i.Silent || cut)
	}

	if i.Recurrence.Count > 1 && i.Cause.Random() && !i.Silent && !i.Tolerated {
		a.fault = withBouts(a.fault, i.Recurrence)
	}

	over := isOver(tell.facts, i)
	if over {
		a.fault.Text = a.fault.Past
	}
	if onlyFlaps(i) && outcome.IsZero() {
		a.fault = flappingFault(paths, i.Outages)
	}

	if !over && !i.Cause.Own() && i.Cause != incident.Unknown {
		a.add(incident.EffectSecondFault, portsBehind(tell.facts, paths))
	}
	if i.TokenLosses > 0 {
		a.add(incident.EffectTokenLost, units.Textf("Corosync lost the token %s", times(i.TokenLosses)))
	}
	if !outcome.IsZero() {
		a.add(incident.EffectOutcome, outcome)
	} else if !over || betweenFlaps(tell.facts, i) {
		tell.addProspects(&a, i)
	}

	return a
}

// isOver reports whether the fault of an incident has ended, although its effects may last.
func isOver(f *facts, i *Incident) bool {
	endedWithCut := i.Cause.Random() && !i.Silent && awaitsRing(f)

	return !lasts(f, i) || repaired(f, i) || cutEnded(f, i) || endedWithCut
}

// addProspects adds what may follow from a fault that lasts, and has not divided the cluster.
func (tell narrator) addProspects(a *account, i *Incident) {
	if tell.ring.unsettled {
		a.add(incident.EffectUnsettled, units.Textf("the ring forms again and again"))
	}
	if len(i.Place.Side) == 0 {
		return
	}

	lastLink := i.Place.Link != incident.AllLinks && onLastLink(tell.facts, i, tell.open)
	if lastLink {
		a.add(incident.EffectLastLink, units.Textf("it is the last working link there"))
	}
	tell.addOutlook(a, i)
	if i.UsesFaultyMember(tell.now) {
		a.add(incident.EffectFlaps, units.Textf("Corosync's packets use it: the link went down %s", times(i.Flaps.Count)))
	}
	if (lastLink || i.Place.Link == incident.AllLinks) && i.Severity >= Warning && !i.Cause.Own() {
		a.add(incident.EffectAtStake, atStake(tell.facts, i))
	}
}

// faultOf returns a fault whose clause has one format for the present and one for the past, with the same arguments.
func faultOf(where incident.Target, present, past string, args ...any) incident.Fault {
	return incident.Fault{Where: where, Text: units.Textf(present, args...), Past: units.Textf(past, args...)}
}

// pathFault describes a fault of paths. silent says that nothing passes on them at present.
func pathFault(f *facts, i *Incident, where incident.Target, silent bool) incident.Fault {
	const flows = " the packets of some flows: a member of a bond, or one of several equal-cost paths, is faulty"

	if fault, ok := silenceFault(f, i, where); ok {
		return fault
	}

	if fault, ok := lineFault(f, i, where); ok && !silent {
		return fault
	}

	name := namedPaths(where)
	switch cause := i.Cause; {
	case i.ShortGap(f.now) > 0 && i.TokenLosses > 1:
		return faultOf(where, "%s had gaps of up to %s", "%s had gaps of up to %s", name, i.ShortGap(f.now))
	case i.ShortGap(f.now) > 0:
		return faultOf(where, "%s had a gap of %s", "%s had a gap of %s", name, i.ShortGap(f.now))
	case cause == incident.Cut && !lasts(f, i):
		return faultOf(where, "%s was down", "%s was down", name)
	case cause == incident.Cut && i.Place.Inside: // A part of it may work again.
		return faultOf(where, "%s has failed", "%s failed", name)
	case cause == incident.Cut:
		return faultOf(where, "%s is down", "%s was down", name)
	case losesHeartbeats(f, i):
		return faultOf(where, "%s loses some of Corosync's packets", "%s lost some of Corosync's packets", name)
	case cause == incident.Knet:
		return faultOf(where, "%s blocks Corosync's packets, but lets others pass", "%s blocked Corosync's packets, but let others pass", name)
	case cause == incident.Delay && i.Probes.Lost > 0:
		return lossFault(i, where)
	case cause == incident.Delay && !i.Queue.Full() && detour(f, i) > 0:
		return detourFault(where, detour(f, i))
	case cause == incident.Delay && queueOutOfSight(f, i):
		return faultOf(where, outOfSight, outOfSight, name)
	case cause == incident.Delay:
		return queueFault(f, i.Queue, where)
	case cause == incident.MTU:
		return faultOf(where, "%s drops large packets", "%s dropped large packets", name)
	case cause == incident.Flows:
		return faultOf(where, "%s loses"+flows, "%s lost"+flows, name)
	case silent:
		return faultOf(where, "%s lost packets, and now nothing passes", "%s lost packets, and then nothing passed", name)
	}

	return lossFault(i, where)
}

// silenceFault describes a silence on all links that has cost members or is about to, if nodes without power would look
// the same. It blames neither them nor the network.
func silenceFault(f *facts, i *Incident, where incident.Target) (fault incident.Fault, ok bool) {
	divided := divides(f, i) && f.split.Transitive || !lasts(f, i) && i.Result.Fate != "" && i.Result.Fate != incident.FateUnsettled
	divided = divided || f.split == nil && allUnseen(f, where.Nodes)
	if !divided || i.Cause != incident.Cut || where.Link != incident.AllLinks || len(where.Across) == 0 {
		return fault, false
	}

	lost := where.Nodes
	if slices.Contains(idsOf(lost), f.local.ID) {
		if where.Kind == incident.TargetSwitch || where.Kind == incident.TargetCluster || len(lost) == 1 && len(where.Across) > 1 {
			return fault, false
		}
		lost = nil
	}

	a, b := groupOf(f, where.Nodes), groupOf(f, where.Across)
	if lost != nil && len(a.Nodes) < len(b.Nodes) {
		fault.Text = units.Textf("%s %s %s", a, a.verb("is", "are"), absence(f, a))
		fault.Past = units.Textf("%s %s down or cut off", a, a.verb("was", "were"))
	} else {
		fault = faultOf(where, "%s lost contact with %s", "%s had no contact with %s", a, b)
	}

	if fault.Where = where; !lasts(f, i) {
		fault.Text = fault.Past
	}

	return fault, true
}

// allUnseen reports whether none of these nodes has been a member since this one started: they may still be off.
func allUnseen(f *facts, nodes []NodeRef) bool {
	return !slices.ContainsFunc(nodes, func(n NodeRef) bool {
		p := f.peer(n.ID)
		return p == nil || p.state.seenMember
	})
}

// nodeFault describes a fault of a node itself, or one that nothing explains.
func nodeFault(f *facts, i *Incident) incident.Fault {
	const unexplained = ", and no path or host fault explains it"

	where := nodesTarget(f.refs(i.Place.Side)...)
	where.Link = i.Place.Link

	name := Names(where.Nodes)
	switch cause := i.Cause; {
	case cause == incident.Stall && i.LongestStall == 0:
		return faultOf(where, "%s stalled", "%s stalled", name)
	case cause == incident.Stall:
		return faultOf(where, "%s stalled for up to %s", "%s stalled for up to %s", name, i.LongestStall)
	case cause == incident.Interface:
		return faultOf(where, "%s cannot send%s", "%s could not send%s", name, onLink(where.Link))
	case cause == incident.Corosync && lasts(f, i) && i.Place.Has(f.local.ID) && f.in.Status.Daemon == corosync.DaemonHanging:
		return faultOf(where, "Corosync does not answer on %s", "Corosync did not answer on %s", name)
	case cause == incident.Corosync && lasts(f, i) && !revived(f, i):
		return faultOf(where, "Corosync is not running on %s", "Corosync was not running on %s", name)
	case cause == incident.Corosync:
		return faultOf(where, "Corosync was not running on %s", "Corosync was not running on %s", name)
	case cause == incident.Watchdog:
		return faultOf(where, "%s did not renew its watchdog", "%s did not renew its watchdog", name)
	case name == "" && i.Result.Fate != "": // Nodes have left cleanly.
		return faultOf(incident.Target{}, "too few votes are left", "too few votes were left")
	case name == "":
		return faultOf(incident.Target{}, "the ring had a problem"+unexplained, "the ring had a problem"+unexplained)
	}

	return faultOf(where, "the ring has lost %s"+unexplained, "the ring lost %s"+unexplained, name)
}

// outcomeAcross returns the outcome of the present cut across the incident's place. It is empty if there is none, or if a newer incident has cut the
// last link.
func (tell narrator) outcomeAcross(i *Incident) units.Text {
	newer := slices.ContainsFunc(tell.open, func(o Incident) bool {
		return o.Began().After(i.Began()) && (i.Place.Inside || slices.Equal(o.Place.Side, i.Place.Side))
	})
	if newer || len(i.Place.Side) == 0 {
		return units.Text{}
	}
	if divides(tell.facts, i) {
		return tell.split.Text
	}
	return units.Text{}
}

// divides reports whether the incident lies between this node and another side, or between members that cannot agree on a ring.
func divides(f *facts, i *Incident) bool {
	if f.split == nil || i.Resting() || standsBy(f, i) {
		return false
	}

	across := func(n NodeRef) bool { return i.Place.Separates(n.ID, f.local.ID) || slices.Contains(i.Lost, n.ID) }
	far := slices.ContainsFunc(f.split.Partitions[1:], func(p Partition) bool { return slices.ContainsFunc(p.Nodes, across) })
	return far || slices.ContainsFunc(f.deadPairs, func(p pair) bool { return i.Place.Separates(p[0], p[1]) })
}

// cutAcross reports whether probes show a cut between this node and the other side of an incident.
func cutAcross(f *facts, i *Incident) bool {
	return slices.ContainsFunc(f.peers, func(p *peer) bool { return p.out && p.state.InCut && i.Place.Separates(p.node.ID, f.local.ID) })
}
