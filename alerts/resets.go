package alerts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

const (
	// foreseenApart is how much later than the sender of a message another node may foresee the same reset.
	foreseenApart = 5 * time.Second

	// overWithin is how long after the end of an incident the message about that is sent at the latest.
	overWithin = 30 * time.Second

	// startsWithin is how long an agent takes after its start to learn of all countdowns.
	startsWithin = 10 * time.Second
)

// unannounced reports whether a reset or a split has come into sight since the last message about an incident.
func (l *ledger) unannounced(r *checker.Report, i *checker.Incident, name string) bool {
	e, own := l.Sent[name], l.lastSent[name]

	// On a lossy line the resets come into sight one by one, and the same split does so again and again.
	told := func(x incident.Reset) bool { return !x.Foreseen.After(l.toldAt(e)) }
	toldAndRunning := func(x incident.Reset) bool { return x.Running() && told(x) }
	hasToldOne := func(o checker.Incident) bool { return slices.ContainsFunc(o.Resets, toldAndRunning) }

	moreResets := r.Outcome != nil && r.At.Sub(e.At) < policy.ResultWithin && slices.ContainsFunc(r.Incidents, hasToldOne)
	sameSplit := r.Outcome != nil && r.At.Sub(own.at) < policy.ResultWithin && len(own.losers) > 0 && slices.Equal(own.losers, r.Outcome.Loses)

	// After a repair, each side learns of the other's countdowns just before they end.
	repaired := i.Instruction.Action == incident.ActionAwaitRing

	// An agent that has just started sees the countdowns for the first time that others have long told.
	justSeen := e.By != l.node && i.ResetForeseen().Sub(l.began) < startsWithin

	newReset := i.ResetForeseen().After(l.toldAt(e)) && !moreResets && !repaired && !justSeen
	newSplit := r.Outcome != nil && l.splitUnannounced(i, e) // The closing message reports a split that has ended.

	toldAnyway := sameSplit || l.warnedOfUnrest(r, name)

	return newReset || newSplit && !toldAnyway
}

// splitUnannounced reports whether the cut began after the last message. One about a failing link does not tell that the
// link has failed since.
func (l *ledger) splitUnannounced(i *checker.Incident, e Entry) bool {
	return i.Split.After(l.toldAt(e))
}

// toldAt returns the time up to which a message has told what this node saw.
func (l *ledger) toldAt(e Entry) time.Time {
	if e.By != l.node {
		return e.At.Add(foreseenApart)
	}
	return e.At
}

// aboutEarlier reports whether the message is about an incident that has ended, and not about the open one that has its key.
func (e Entry) aboutEarlier(i *checker.Incident, name string, past []checker.Incident) bool {
	return slices.ContainsFunc(past, func(p checker.Incident) bool {
		if p.Key != name && !slices.Contains(p.Former, name) || p.Ended.After(i.Since.Add(foreseenApart)) {
			return false
		}
		return e.At.Before(i.Since) || e.Over && e.At.Sub(p.Ended) < overWithin
	})
}

// withoutPmxcfs reports whether a node is about to reset because its /etc/pve does not answer. Proxmox VE's notifications
// need that, so such a node should leave the sending to others.
func withoutPmxcfs(r *checker.Report, node uint32) bool {
	i := slices.IndexFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.ID == node })
	if i < 0 || r.HA == nil {
		return false
	}

	return slices.ContainsFunc(r.HA.Nodes, func(n checker.HANode) bool {
		return n.Name == r.Cluster.Nodes[i].Name && n.Cause.OfPmxcfs()
	})
}
