package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file adds countdowns and resets to the texts of incidents.

// countingNode returns the node of a countdown that runs, or nil.
func countingNode(f *facts, r *incident.Reset) *HANode {
	if f.ha == nil || !r.Running() {
		return nil
	}
	if i := slices.IndexFunc(f.ha.Nodes, func(n HANode) bool { return n.Name == r.Name && n.Counting == Yes }); i >= 0 {
		return &f.ha.Nodes[i]
	}
	return nil
}

// ownCountdown returns the node of an incident that a fault of its own is about to reset. It returns nil if the repair
// of the network prevents all resets.
func ownCountdown(f *facts, i *Incident) *HANode {
	for k := range i.Resets {
		n := countingNode(f, &i.Resets[k])
		if n != nil && (causeWords(n.Cause).fault != incident.Unknown || i.Cause.Own()) {
			return n
		}
	}
	return nil
}

// resetInstruction returns what prevents the reset of a node whose countdown runs.
func resetInstruction(f *facts, n *HANode) incident.Instruction {
	node := NodeRef{ID: f.nodeID(n.Name), Name: n.Name}

	in := withQdevice(f, n.remedy(node))
	hasQuorum := in.Action == incident.ActionRestoreQuorum && justRejoined(f, node.ID)
	hasRing := in.Action == incident.ActionRestoreRing && justFormed(f)
	if hasQuorum || hasRing {
		repaired := *n
		repaired.Cause = proxmox.FenceRepaired
		return repaired.remedy(node)
	}
	if in.Action == incident.ActionStartCorosync || in.Action == incident.ActionRestartCorosync {
		in.Reconnect = cutOffToo(f, in.Target.Nodes)
	}

	// Of a silent node, HA shows only that it has no quorum. Its last bulletin may say why.
	if p := f.peer(node.ID); in.Action == incident.ActionRestoreQuorum && p != nil && p.view != nil && !p.view.Corosync {
		in.Action, in.Reconnect, in.Avoid = incident.ActionBringBack, true, ""
	}

	return in
}

// justRejoined reports whether a peer has joined this quorate ring too recently for its bulletin to show that.
func justRejoined(f *facts, node uint32) bool {
	p := f.peer(node)

	return p != nil && p.member == Yes && f.daemon.quorate() && f.within(p.state.joinedAt, 2*bulletinLag)
}

// justFormed reports whether the whole cluster has formed its ring too recently for the countdowns to show that.
func justFormed(f *facts) bool {
	return f.ring.young && !f.ring.forming && f.split == nil && f.daemon.quorate()
}

// avoidableResets returns the nodes whose resets the repair of an incident may still prevent, and the earliest of their
// deadlines. If this side of a cut counts down, these are its own nodes, whichever incident has their countdowns.
func avoidableResets(f *facts, i *Incident) (nodes []NodeRef, deadline *Seconds) {
	if f.ha == nil {
		return nil, nil
	}

	var threatened []NodeRef
	if divides(f, i) {
		threatened, _ = countingAmong(f, f.split.Partitions[0].Nodes)
	}
	if len(threatened) == 0 {
		for k := range i.Resets {
			if r := &i.Resets[k]; r.Running() {
				threatened = append(threatened, NodeRef{ID: r.Node, Name: r.Name})
			}
		}
	}

	for _, n := range f.ha.Nodes {
		k := slices.IndexFunc(threatened, func(r NodeRef) bool { return r.Name == n.Name })
		if k < 0 || n.Counting != Yes || n.Cause == proxmox.FenceRepaired || n.doomed() || n.overdue() {
			continue
		}

		nodes = append(nodes, threatened[k])
		if n.Deadline != nil && (deadline == nil || *n.Deadline < *deadline) {
			deadline = n.Deadline
		}
	}
	return nodes, deadline
}

// mostResetClauses is the number of nodes that a title names one by one.
const mostResetClauses = 3

// withResets adds the countdowns and resets of an incident to its account. The first of them stands for the fault if
// nothing in the network explains them.
func (tell narrator) withResets(i *Incident, a account) account {
	ofNode := i.Cause == incident.Watchdog || i.Cause == incident.Corosync
	effects := tell.resetEffects(i, ofNode)

	switch {
	case len(effects) == 0:
		return a
	case ofNode:
		a.effects, a.reason = effects[1:], ""
	case i.Cause == incident.Unknown && effects[0].Kind == incident.EffectCountdown:
		unexplained := incident.Effect{Kind: incident.EffectSecondFault, Text: a.fault.Text}
		a.effects = slices.Concat(effects[1:], []incident.Effect{unexplained}, a.effects)
	default:
		a.effects, a.afterReason = append(a.effects, effects...), len(effects)
		return a
	}

	a.fault.Text, a.fault.Past = effects[0].Text, effects[0].Text
	return a
}

// resetEffects describes the countdowns of an incident, then what came of those that have ended.
func (tell narrator) resetEffects(i *Incident, ofNode bool) []incident.Effect {
	var running, ended account
	var counting int
	var down []incident.Reset

	// A countdown that has ended well does not describe a Corosync that has stopped again.
	stoppedAgain := i.Cause == incident.Corosync && lasts(tell.facts, i) && !revived(tell.facts, i)

	for k, r := range slices.Backward(i.Resets) {
		n := countingNode(tell.facts, &r)
		newest := !slices.ContainsFunc(i.Resets[k+1:], func(x incident.Reset) bool { return x.Node == r.Node })

		switch {
		case n != nil && (ofNode || !tell.outcomeAnnounces(i, n)):
			if counting++; counting <= mostResetClauses {
				running.add(incident.EffectCountdown, format.TextOf(n.Countdown()))
				running.add(incident.EffectGuests, guestsGo(r.Guests))
			}
		case r.Since.Before(i.Returned) && lasts(tell.facts, i): // It belongs to the last time.
		case r.WentDown():
			ended.add(incident.EffectReset, format.TextOf(r.Outcome()))
			down = append(down, r)
		case r.State == incident.ResetPrevented && ofNode && newest && !stoppedAgain:
			if mayBeFenced(tell.facts, r.Node, r.Since) {
				ended.add(incident.EffectReset, format.TextOf(r.Counted()))
			} else {
				ended.add(incident.EffectReset, format.TextOf(r.Outcome()))
			}
		}
	}
	running.add(incident.EffectCountdown, moreNodes(counting, "counting down"))

	over := len(ended.effects)
	ended.effects = ended.effects[:min(over, mostResetClauses)]
	ended.add(incident.EffectReset, moreNodes(over, "down"))
	ended.add(incident.EffectGuests, guestsWent(down))

	return append(running.effects, ended.effects...)
}

// outcomeAnnounces reports whether the outcome in an incident's title names the reset of a node.
func (tell narrator) outcomeAnnounces(i *Incident, n *HANode) bool {
	return !tell.foreseen[n.Name].IsZero() && n.Cause == proxmox.FenceNoQuorum && !tell.outcomeAcross(i).IsZero()
}

// moreNodes returns the clause about those of n nodes that a title does not name, if there are any.
func moreNodes(n int, state string) format.Text {
	rest := n - mostResetClauses
	if rest <= 0 {
		return format.Text{}
	}
	return format.Textf("%d more %s %s", rest, format.Plural(rest, "node is", "nodes are"), state)
}

// guestsWent returns the clause about the guests of nodes that went down, if they had any.
func guestsWent(down []incident.Reset) format.Text {
	guests, restarted := 0, 0
	for _, r := range down {
		guests += r.Guests
		restarted += len(r.Restarted)
	}

	switch {
	case guests == 0:
		return format.Text{}
	case restarted == 0:
		return format.Textf("%s went down", format.Count(guests, "guest"))
	}
	return format.Textf("%s went down, and HA started %d of them elsewhere", format.Count(guests, "guest"), restarted)
}
