package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
)

// This file explains why a peer is silent. Probes alone cannot distinguish a dead path from a dead agent, so a cut
// must be confirmed by something else: knet here or at another node, the token, or the membership. Conversely, a link
// that knet has up proves that the peer is up only after knet had the time to detect an outage.

// verdict explains why a peer is silent, or that it is not. The State stores its number.
type verdict int

const (
	reachable verdict = iota
	neverHeard
	silent       // It is out, for a reason that is not known yet.
	cutOff       // It is out, and something besides the probes confirms that.
	muted        // Probes pass again, but knet has not taken the links up.
	silentAgent  // The node is up, but its agent does not answer.
	stoppedAgent // Its agent announced that it was being stopped.
	departed     // It left the membership cleanly, or was not a member when it became silent.
)

// agentGone reports whether only the agent is missing.
func (v verdict) agentGone() bool { return v == silentAgent || v == stoppedAgent }

// basisMembership is the basis of a cut that has cost the peer its membership.
const basisMembership = "it is no longer in Corosync's membership"

// judge returns the verdict. Where something besides the probes shows an outage, it corrects the times of that.
func (p *peer) judge(f *facts) verdict {
	if !p.out && !p.hidden.IsZero() && p.beyondStalls(f) {
		p.out = true
		p.since = p.hidden
		p.gap = f.ago(p.hidden)
	}
	if !p.out {
		return p.judgeUnprobed(f)
	}

	lostBeforeSilence := p.state.leftAt.Before(p.since) && p.knet == KnetConnected
	switch {
	case p.lost() && !lostBeforeSilence:
		return p.confirmed(basisMembership)
	case !p.lost() && (p.state.OutMember == No || p.state.Left == leftCleanly):
		return departed
	case p.state.Agent != reachable:
		return p.judgeAgentless(f)
	case p.knetConfirms(f, p.since):
		return p.confirmed("knet has no link to it either")
	case p.leaving():
		return stoppedAgent
	case p.nodeIsUp(f):
		return silentAgent
	case p.tokenConfirms(f):
		return p.confirmed("Corosync's token is late")
	case p.othersConfirm(f, p.since):
		return p.confirmed("knet at other nodes has no link to it either")
	}
	return silent
}

// confirmed returns the verdict for a cut, and records what confirms it.
func (p *peer) confirmed(basis string) verdict {
	p.basis = basis

	return cutOff
}

// confirmedSinceKnet is confirmed for a cut that no probe saw, so that it began when knet lost the peer.
func (p *peer) confirmedSinceKnet(f *facts, basis string) verdict {
	p.since = p.knetSince
	p.gap = f.ago(p.knetSince)

	return p.confirmed(basis)
}

// beyondStalls reports whether this host's stalls no longer explain the silence of a peer: after half a token without
// an answer, knet (here or elsewhere) or the membership has lost the peer too. A late token proves nothing, because a
// stalled host causes that itself.
func (p *peer) beyondStalls(f *facts) bool {
	if f.ago(p.hidden) < max(f.token/2, 10*p.interval) {
		return false
	}
	return p.lost() || p.knetConfirms(f, p.hidden) || p.othersConfirm(f, p.hidden)
}

// judgeAgentless judges a peer whose agent went away while its node was up. Its silence has meant nothing since, so
// only knet can reveal a cut.
func (p *peer) judgeAgentless(f *facts) verdict {
	switch {
	case p.knet == KnetDisconnected && p.running:
		p.knetOnly = true
		return p.confirmedSinceKnet(f, "knet has no link to it; its agent had already stopped answering")
	case p.leaving():
		return stoppedAgent
	}
	return p.state.Agent
}

// judgeUnprobed judges a peer that answers, or that never did. In the second case only knet can reveal a cut.
func (p *peer) judgeUnprobed(f *facts) verdict {
	if p.heard {
		if p.state.InCut && p.running && p.awaitsKnet(f) {
			return muted
		}
		return reachable
	}

	switch {
	case p.knet != KnetDisconnected:
	case p.member == Yes && f.daemon.linksAt.After(p.state.joinedAt): // Older readings predate its link.
		p.knetOnly = true
		return p.confirmedSinceKnet(f, "knet has no link to it; it has no agent")
	case p.member == No && p.state.InCut && p.state.Left == leftByLoss:
		return p.confirmedSinceKnet(f, basisMembership)
	}
	return neverHeard
}

// awaitsKnet reports whether the paths to the peer work again, but it is not a member yet or has no knet link yet.
func (p *peer) awaitsKnet(f *facts) bool {
	justRecovered := f.ago(p.recovered()) < max(10*time.Second, 3*f.token)

	return p.lost() || (justRecovered && p.unlinked(f))
}

// unlinked reports whether knet has no link to the peer, at either end: there according to a bulletin received since
// the path recovered. If the state of knet is unknown, the virtual knet decides.
func (p *peer) unlinked(f *facts) bool {
	saysSo := f.current(p.view) && p.view.At.After(p.recovered()) && p.view.toward(f.local.ID).mute

	switch {
	case p.knet == KnetDisconnected, saysSo:
		return true
	case p.knet == KnetConnected, f.virtual == nil:
		return false
	}

	ends := pairOf(p.node.ID, f.local.ID)
	return slices.Contains(f.virtual.Unlinked, margin.Pair{A: ends[0], B: ends[1]})
}

// leaving reports whether the peer's agent has announced that it is being stopped.
func (p *peer) leaving() bool { return p.view != nil && p.view.Leaving }

// nodeIsUp reports whether the host or the knet of a silent peer answers.
func (p *peer) nodeIsUp(f *facts) bool {
	if p.knet != KnetDisconnected && p.refused() {
		return true
	}
	return slices.ContainsFunc(p.paths, func(path *path) bool { return path.knetOutlasts(p.since, f.daemon.linksAt) })
}

// refused reports whether the peer's host has reported the probe port as closed. That is an ICMP message, which
// anybody who sees the probes can forge. So it does not explain silence that knet confirms, and without knet the
// silence remains a warning.
func (p *peer) refused() bool { return slices.ContainsFunc(p.paths, (*path).refused) }

func (p *path) refused() bool { return p.obs.Refused.After(p.since) }

// knetConfirms reports whether the local knet, read after since, has no link to the peer.
func (p *peer) knetConfirms(f *facts, since time.Time) bool {
	return p.knet == KnetDisconnected && !f.daemon.linksAt.Before(since)
}

// tokenConfirms reports whether the token was late or lost soon after the peer became silent. A silence that has only
// just begun has not made it late: that is a short stall of the peer during another fault.
func (p *peer) tokenConfirms(f *facts) bool {
	after := f.daemon.evidence.Sub(p.since)
	confirmed := p.state.verdict == cutOff

	return after > 0 && (confirmed || after < 3*f.token && p.gap >= f.token/4)
}

// othersConfirm reports whether the knet of another node has no link to the peer either, according to a bulletin that
// arrived after since. That says nothing about a silence as short as a stall: the link may only just have come up.
func (p *peer) othersConfirm(f *facts, since time.Time) bool {
	return f.ago(since) >= bulletinLag/2 && slices.ContainsFunc(f.views, func(v *PeerView) bool {
		return v.Node != p.node.ID && !v.At.Before(since) && v.toward(p.node.ID).mute
	})
}

// confirmedWithin returns how long knet may take to confirm the silence of the peer. knet detects a dead link a little
// after the ping timeout, long before the membership changes (2.2 T). During back-off it may be ten times slower, but
// then a late token confirms the cut earlier. If the state of knet is unknown, the limit is the outage that is fatal
// for the token.
func (p *peer) confirmedWithin(f *facts) time.Duration {
	if !f.daemon.fresh || p.knet == KnetUnknown {
		return max(f.timers.FatalOutage(), 10*p.interval)
	}

	wait := f.share(0.8)
	for _, path := range p.paths {
		wait = max(wait, path.detect+300*time.Millisecond)
	}
	return wait
}

// sameMoment is the greatest distance between the starts of outages that are one event, in probe intervals.
const sameMoment = 6

// silentWith returns how many of the peers became silent without notice at the same moment as p, including p.
func (p *peer) silentWith(peers []*peer) int {
	n := 0
	for _, other := range peers {
		unannounced := other.verdict == silent || other.verdict == cutOff
		if unannounced && other.since.Sub(p.since).Abs() <= sameMoment*p.interval {
			n++
		}
	}
	return n
}

// excuse is a reason why silence is not an outage.
type excuse int

const (
	notExcused     excuse = iota
	agentStopped          // The agent announced that it was being stopped.
	portClosed            // The peer's host reports the port as closed.
	knetContradict        // knet still has the link up after it should have detected an outage.
	agentBack             // The agent was silent, and has just answered on another link.
)

// excuse records why the silence of a path is not an outage of it.
func (p *peer) excuse(f *facts, path *path) {
	if !path.out {
		return
	}

	switch {
	case p.verdict == stoppedAgent:
		path.excused = agentStopped
	case path.knet != KnetDisconnected && path.refused():
		path.excused = portClosed
	case p.verdict == silentAgent, path.knetOutlasts(path.since, f.daemon.linksAt):
		path.excused = knetContradict
	case path.since.Before(path.state.silentUntil) && f.ago(path.state.silentUntil) < time.Second:
		path.excused = agentBack
	}

	if path.excused != notExcused && path.excused != agentBack {
		path.state.silentUntil = f.now
	}
}

// accuses reports whether silence on a path to the peer would be the fault of that path.
func (p *peer) accuses(path *path) bool {
	return p.verdict != departed && !p.knetOnly && path.excused == notExcused
}
