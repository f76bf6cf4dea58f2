package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file adds watchdog countdowns and fencing ("resets") to the texts of incidents.

// countingNode returns the node of a countdown that runs, or nil.
func countingNode(f *facts.Facts, r *outage.Reset) *checker.HANode {
	if f.HA == nil || !r.Running() {
		return nil
	}
	if i := slices.IndexFunc(f.HA.Nodes, func(n checker.HANode) bool { return n.Name == r.Name && n.Counting == checker.Yes }); i >= 0 {
		return &f.HA.Nodes[i]
	}
	return nil
}

// countsDown reports whether an incident explains a countdown that runs.
func countsDown(open incident.Open, i *checker.Incident) bool {
	return slices.ContainsFunc(open.ResetsOf(i), func(r outage.Reset) bool { return r.Running() })
}

// OwnCountdown returns the node of an incident that is about to be fenced because of a fault of the node itself. It returns nil if
// repairing the network prevents all fencing.
func OwnCountdown(f *facts.Facts, i *checker.Incident, open incident.Open) *checker.HANode {
	for _, r := range open.ResetsOf(i) {
		n := countingNode(f, &r)
		if n != nil && (checker.CauseWords(n.Cause).Fault != incident.Unknown || i.Cause.IsLocal()) {
			return n
		}
	}
	return nil
}

// ResetInstruction returns what prevents the reset of a node whose countdown runs.
func ResetInstruction(f *facts.Facts, n *checker.HANode, open incident.Open) incident.Instruction {
	node := checker.NodeRef{ID: f.NodeID(n.Name), Name: n.Name}
	line, peer := open.WithKey(f.Unrest.Line), f.Peer(node.ID)
	in := rules.WithQdevice(f, n.Remedy(node))

	switch quorum := in.Action == incident.ActionRestoreQuorum; {
	case BadLinkExplains(f, n):
		// The node's services are only waiting for Corosync. Restarting them would waste the remaining time.
		return BadLinkCondition(f, open).instruction
	case line != nil && incident.AsksForWork(line.Instruction) && n.Cause == proxmox.FenceRing && n.Repairable():
		// A degraded link keeps the ring from forming. Its incident has a more specific action than "repair the network".
		return line.Instruction
	case in.Action == incident.ActionAwaitJoin:
		in.Joined = facts.Newcomers(f)
	case quorum && justRejoined(f, node.ID), in.Action == incident.ActionRestoreRing && ringRestored(f, open):
		// The fault is repaired, but the countdown shows until the LRM next renews the watchdog. Advise waiting instead of a repair
		// that is already done.
		repaired := *n
		repaired.Cause = proxmox.FenceRepaired
		in = repaired.Remedy(node)
	case quorum && peer != nil && peer.View != nil && !peer.View.Corosync:
		// HA shows only that the node has no quorum, but its last bulletin says that Corosync is not running. Repairing the network
		// alone would not bring the node back.
		saves, deadline := in.Saves, in.Deadline
		in = bringBack(f, in.Target.Nodes, true)
		in.Saves, in.Deadline = saves, deadline
	case in.Action == incident.ActionStartCorosync, in.Action == incident.ActionRestartCorosync:
		in.Reconnect = cutOffToo(f, in.Target.Nodes)
	}

	in = onServices(f, in)
	in.Deadline = achievableDeadline(f, in)

	return in
}

// justRejoined reports whether a peer has joined this quorate ring too recently for its bulletin to show that.
func justRejoined(f *facts.Facts, node uint32) bool {
	p := f.Peer(node)

	return p != nil && p.Member == checker.Yes && f.Daemon.Quorate() && f.Within(p.State.JoinedAt, 2*facts.BulletinLag)
}

// ringRestored reports whether all nodes are in one quorate ring that is either new or has no faulty path left. The watchdog
// countdowns stop only at their next renewal.
func ringRestored(f *facts.Facts, open []checker.Incident) bool {
	whole := !f.Ring.Forming && f.Split == nil && f.Daemon.Quorate()
	faulty := func(i checker.Incident) bool {
		return !i.Traits().Condition && !i.Cause.IsLocal() && i.Course == incident.Lasts
	}

	return whole && (f.Ring.Young || (len(open) > 0 && !slices.ContainsFunc(open, faulty)))
}

// avoidableResets returns the nodes whose fencing the repair of an incident may still prevent, and the earliest of their deadlines. If
// watchdogs count down on this side of a network partition, it returns those nodes, whichever incident holds their countdowns.
func avoidableResets(f *facts.Facts, i *checker.Incident, open incident.Open) (nodes []checker.NodeRef, deadline *checker.Seconds) {
	if f.HA == nil {
		return nil, nil
	}

	var threatened []checker.NodeRef
	if Divides(f, i) {
		threatened, _ = facts.CountdownsAmong(f, f.Split.Partitions[0].Nodes)
	}
	if Divides(f, i) && len(f.Split.Loses) == len(f.Nodes) && facts.HearsOtherSides(f) {
		// No side has quorum, and one agent notifies for all of them.
		threatened, _ = facts.CountdownsAmong(f, facts.AllNodes(f))
	}
	if len(threatened) == 0 {
		for _, r := range open.ResetsOf(i) {
			if r.Running() {
				threatened = append(threatened, checker.NodeRef{ID: r.Node, Name: r.Name})
			}
		}
	}

	for _, n := range f.HA.Nodes {
		k := slices.IndexFunc(threatened, func(r checker.NodeRef) bool { return r.Name == n.Name })
		if k < 0 || n.Counting != checker.Yes || n.Cause == proxmox.FenceRepaired || n.Doomed() || n.Overdue() {
			continue
		}

		nodes = append(nodes, threatened[k])
		if n.Deadline != nil && (deadline == nil || *n.Deadline < *deadline) {
			deadline = n.Deadline
		}
	}
	return nodes, deadline
}

// maxResetClauses is the number of nodes that a title names one by one.
const maxResetClauses = 3

// withResets adds the countdowns and the fencing of an incident to its account. If no network fault explains them, the first one
// becomes the fault itself.
func (desc Describer) withResets(i *checker.Incident, a account) account {
	ofNode := i.Cause == incident.Watchdog || i.Cause == incident.Corosync
	effects := desc.resetEffects(i, ofNode)

	switch {
	case len(effects) == 0:
		return a
	case ofNode:
		a.Effects, a.reason = effects[1:], ""
	case i.Cause == incident.Unknown && effects[0].Kind == incident.EffectCountdown:
		unexplained := incident.Effect{Kind: incident.EffectSecondFault, Text: a.Fault.Text}
		a.Effects = slices.Concat(effects[1:], []incident.Effect{unexplained}, a.Effects)
	default:
		a.Effects, a.afterReason = append(a.Effects, effects...), len(effects)
		return a
	}

	a.Fault.Text, a.Fault.Past = effects[0].Text, effects[0].Text
	return a
}

// resetEffects describes the countdowns of an incident, then what came of those that have ended.
func (desc Describer) resetEffects(i *checker.Incident, ofNode bool) []incident.Effect {
	var running, ended account
	var counting int
	var down []outage.Reset

	// If Corosync has stopped a second time, "was not fenced" from the first countdown would be false reassurance.
	stoppedAgain := i.Cause == incident.Corosync && facts.FaultLasts(desc.Facts, i) && !Revived(desc.Facts, i)

	resets := desc.Open.ResetsOf(i)
	for k, r := range slices.Backward(resets) {
		n := countingNode(desc.Facts, &r)
		newest := !slices.ContainsFunc(resets[k+1:], func(x outage.Reset) bool { return x.Node == r.Node })

		switch {
		case n != nil && (ofNode || !desc.outcomeAnnounces(i, n)):
			if counting++; counting <= maxResetClauses {
				running.add(incident.EffectCountdown, format.TextOf(n.Countdown()))
				running.add(incident.EffectGuests, checker.GuestsGoDown(r.Guests))
			}
		case r.Since.Before(i.Returned) && facts.FaultLasts(desc.Facts, i):
			// The countdown belongs to an earlier occurrence of the fault, and would be mistaken for the present one.
		case r.WentDown():
			ended.add(incident.EffectReset, format.TextOf(r.Outcome()))
			down = append(down, r)
		case r.State == outage.ResetPrevented && ofNode && newest && !stoppedAgain:
			if mayBeFenced(desc.Facts, r.Node, r.Since) {
				// The node may have been fenced later, so do not claim that it was not.
				ended.add(incident.EffectReset, format.TextOf(r.Counted()))
			} else {
				ended.add(incident.EffectReset, format.TextOf(r.Outcome()))
			}
		}
	}
	running.add(incident.EffectCountdown, moreNodes(counting, "has a watchdog countdown", "have a watchdog countdown"))

	over := len(ended.Effects)
	ended.Effects = ended.Effects[:min(over, maxResetClauses)]
	ended.add(incident.EffectReset, moreNodes(over, "went down", "went down"))
	ended.add(incident.EffectGuests, guestsWent(down))

	return append(running.Effects, ended.Effects...)
}

// outcomeAnnounces reports whether the outcome in an incident's title names the reset of a node.
func (desc Describer) outcomeAnnounces(i *checker.Incident, n *checker.HANode) bool {
	return !desc.Foreseen[n.Name].IsZero() && n.Cause == proxmox.FenceNoQuorum && !desc.outcomeAcross(i).IsZero()
}

// moreNodes returns the clause about those of n nodes that a title does not name, if there are any.
func moreNodes(n int, singular, plural string) format.Text {
	rest := n - maxResetClauses
	if rest <= 0 {
		return format.Text{}
	}
	return format.Textf("%d more %s", rest, format.Plural(rest, "node "+singular, "nodes "+plural))
}

// guestsWent returns the clause about the guests of nodes that went down, if they had any.
func guestsWent(down []outage.Reset) format.Text {
	running, stillDown := outage.DowntimesOf(down).Latest()
	guests, restarted := len(running)+len(stillDown), 0
	for _, r := range down {
		restarted += len(r.Restarted)
	}

	switch {
	case guests == 0:
		return format.Text{}
	case restarted == 0:
		return format.Textf("%s went down", format.Count(guests, "guest"))
	}
	return format.Textf("%s went down, and HA started %d of them elsewhere", format.Count(guests, "guest"), min(restarted, guests))
}
