package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Planned work disarms HA and stops agents, and a later step has to undo that. This file measures for how long that
// step has been missing. Only the time that this agent has watched counts, so a cluster that was off does not start with an alert.

// protection is what one Step passes to the next about that. It is stored, so that a restart does not begin the waits anew.
type protection struct {
	Disarmed lapse `json:",omitzero"`

	// Agents has the peers whose agent has ever answered.
	Agents []peerAgent `json:",omitempty"`

	// at is the time of the last Step.
	at time.Time
}

// A lapse is a time without some protection. The zero value is none.
type lapse struct {
	Since  time.Time
	Lasted time.Duration
}

func (l lapse) active() bool { return !l.Since.IsZero() }

// forgotten reports whether it has lasted longer than planned work does.
func (l lapse) forgotten() bool { return l.Lasted >= policy.ForgottenAfter }

// continued returns the lapse after some more time. It begins now if there was none.
func (l lapse) continued(now time.Time, passed time.Duration) lapse {
	if !l.active() {
		return lapse{Since: now}
	}

	return lapse{l.Since, l.Lasted + passed}
}

// peerAgent is the agent of another node.
type peerAgent struct {
	Node uint32
	Away lapse `json:",omitzero"`

	// Excused says that somebody has acknowledged its absence. That holds until it answers again.
	Excused bool `json:",omitempty"`
}

// readProtection continues the lapses. One stays as it is while nothing shows whether it goes on.
func readProtection(f *facts, prev protection) protection {
	if !f.clustered || f.standalone {
		return protection{}
	}
	if len(f.nodes) == 0 { // corosync.conf has not been read yet.
		return prev
	}

	next := protection{Disarmed: prev.Disarmed, at: f.now}
	passed := f.ago(prev.at)

	switch pve := &f.in.Proxmox; {
	case !pve.Known(proxmox.PartHA) && f.in.FollowsProxmox:
	case !pve.Known(proxmox.PartHA), !disarmRequested(pve.HA.State):
		next.Disarmed = lapse{}
	case lacksQuorum(f): // Nobody can arm HA now, so this time does not count.
		next.Disarmed = prev.Disarmed.continued(f.now, 0)
	default:
		next.Disarmed = prev.Disarmed.continued(f.now, passed)
	}

	for _, p := range f.peers {
		k := slices.IndexFunc(prev.Agents, func(a peerAgent) bool { return a.Node == p.node.ID })

		switch {
		case agentAnswers(f, p):
			next.Agents = append(next.Agents, peerAgent{Node: p.node.ID})
		case k >= 0:
			next.Agents = append(next.Agents, prev.Agents[k].missed(f, p, passed))
		}
	}

	return next
}

func disarmRequested(s proxmox.HAState) bool {
	return s == proxmox.HADisarmed || s == proxmox.HADisarming
}

// agentAnswers reports whether a peer's agent answers the probes of this node, or those of another one.
func agentAnswers(f *facts, p *peer) bool {
	if p.heard && !p.out {
		return true
	}

	answered := func(x mesh.Path) bool { return x.Node == p.node.ID && x.State == mesh.Up && x.Gap == 0 }

	return !p.leaving() && slices.ContainsFunc(f.views, func(v *PeerView) bool { return f.current(v) && slices.ContainsFunc(v.Paths, answered) })
}

// missed returns the state of an agent that does not answer.
func (a peerAgent) missed(f *facts, p *peer, passed time.Duration) peerAgent {
	for _, code := range []string{CodeAgentStopped, CodeAgentSilent} {
		a.Excused = a.Excused || f.in.Acknowledged.Active().Has(code+":"+p.node.Name)
	}

	switch {
	case a.Excused, p.member == No && !p.state.InCut:
		a.Away = lapse{}
	case p.member != Yes, p.verdict == silent, p.verdict == cutOff: // The network may be the reason.
	case !p.heard && f.ago(f.started) < helloTime:
	default:
		a.Away = a.Away.continued(f.now, passed)
	}

	return a
}

// agentsAway returns the peers whose agent is away in the given sense, and the longest of their lapses.
func agentsAway(f *facts, counts func(lapse) bool) (nodes []uint32, longest lapse) {
	for _, a := range f.protection.Agents {
		if !counts(a.Away) {
			continue
		}

		nodes = append(nodes, a.Node)
		if longest = cmp.Or(longest, a.Away); a.Away.Lasted > longest.Lasted {
			longest = a.Away
		}
	}

	return nodes, longest
}
