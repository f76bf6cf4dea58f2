package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
)

// This file explains why a peer is silent. Probes alone cannot distinguish a dead path from a dead agent, so a cut
// must be confirmed by something else: knet here or at another node, the token, or the membership. Conversely, a link
// that knet has up proves that the peer is up only after knet had the time to detect a downtime.

// reachability says whether a peer answers, and if not, why. The State stores its number.
type reachability int

const (
	Reachable reachability = iota
	NeverHeard
	Silent       // It is out, for a reason that is not known yet.
	CutOff       // It is out, and something besides the probes confirms that.
	Muted        // Probes pass again, but knet does not use the links yet.
	SilentAgent  // The node is up, but its agent does not answer.
	StoppedAgent // Its agent announced that it was being stopped.
	Departed     // It left the membership cleanly, or was not a member when it became silent.
)

// agentGone reports whether only the agent is missing.
func (v reachability) agentGone() bool { return v == SilentAgent || v == StoppedAgent }

// basisMembership is the basis of a cut that has cost the peer its membership.
const basisMembership = "it is no longer in Corosync's membership"

// judge determines why the peer is silent, if it is. The order of the cases matters: the strongest evidence comes first. If
// something besides the probes shows a downtime, judge also corrects its times.
func (p *Peer) judge(f *Facts) reachability {
	if !p.Out && !p.Hidden.IsZero() && p.beyondStalls(f) {
		p.Out = true
		p.Since = p.Hidden
		p.Gap = f.Ago(p.Hidden)
	}
	if !p.Out {
		return p.judgeUnprobed(f)
	}

	lostBeforeSilence := p.State.LeftAt.Before(p.Since) && p.Knet == checker.KnetConnected
	switch {
	case p.Lost() && !lostBeforeSilence:
		return p.confirmed(basisMembership)
	case !p.Lost() && (p.State.OutMember == checker.No || p.State.Left == LeftCleanly || p.awaitsMembership(f)):
		return Departed
	case p.State.Agent != Reachable:
		return p.judgeAgentless(f)
	case p.knetConfirms(f, p.Since):
		return p.confirmed("knet has no link to it either")
	case p.Leaving():
		return StoppedAgent
	case p.nodeIsUp(f):
		return SilentAgent
	case p.tokenConfirms(f):
		return p.confirmed("Corosync's token is late")
	case p.othersConfirm(f, p.Since):
		return p.confirmed("knet at other nodes has no link to it either")
	}
	return Silent
}

// confirmed records what confirms a cut, and returns the reachability that follows.
func (p *Peer) confirmed(basis string) reachability {
	p.Basis = basis

	return CutOff
}

// confirmedSinceKnet is confirmed for a cut that no probe saw, so that it began when knet lost the peer.
func (p *Peer) confirmedSinceKnet(f *Facts, basis string) reachability {
	p.Since = p.KnetSince
	p.Gap = f.Ago(p.KnetSince)

	return p.confirmed(basis)
}

// beyondStalls reports whether this host's stalls no longer explain the silence of a peer: after half a token without
// an answer, knet (here or elsewhere) or the membership has lost the peer too. A late token proves nothing, because a
// stalled host causes that itself.
func (p *Peer) beyondStalls(f *Facts) bool {
	if f.Ago(p.Hidden) < max(f.Token/2, 10*p.Interval) {
		return false
	}
	return p.Lost() || p.knetConfirms(f, p.Hidden) || p.othersConfirm(f, p.Hidden)
}

// judgeAgentless judges a peer whose agent went away while its node was up. Its silence has meant nothing since, so
// only knet can reveal a cut.
func (p *Peer) judgeAgentless(f *Facts) reachability {
	switch {
	case p.Knet == checker.KnetDisconnected && p.Running:
		p.knetOnly = true
		return p.confirmedSinceKnet(f, "knet has no link to it; its agent had already stopped answering")
	case p.Leaving():
		return StoppedAgent
	}
	return p.State.Agent
}

// judgeUnprobed judges a peer that answers, or that never did. In the second case only knet can reveal a cut.
func (p *Peer) judgeUnprobed(f *Facts) reachability {
	if p.Heard {
		if p.State.InCut && p.Running && p.awaitsKnet(f) {
			return Muted
		}
		return Reachable
	}

	switch {
	case p.Knet != checker.KnetDisconnected:
	case p.Member == checker.Yes && f.Daemon.LinksAt.After(p.State.JoinedAt): // Older readings predate its link.
		p.knetOnly = true
		return p.confirmedSinceKnet(f, "knet has no link to it; it has no agent")
	case p.Member == checker.No && p.State.InCut && p.State.Left == LeftByLoss:
		return p.confirmedSinceKnet(f, basisMembership)
	}
	return NeverHeard
}

// awaitsKnet reports whether the paths to the peer work again, but it is not a member yet or has no knet link yet.
func (p *Peer) awaitsKnet(f *Facts) bool {
	justRecovered := f.Ago(p.Recovered()) < max(10*time.Second, 3*f.Token)

	return p.Lost() || (justRecovered && p.unlinked(f))
}

// unlinked reports whether knet has no link to the peer, at either end: there according to a bulletin received since
// the path recovered. If the state of knet is unknown, the virtual knet decides.
func (p *Peer) unlinked(f *Facts) bool {
	saysSo := f.Current(p.View) && p.View.At.After(p.Recovered()) && PathsToward(p.View, f.Local.ID).mute

	switch {
	case p.Knet == checker.KnetDisconnected, saysSo:
		return true
	case p.Knet == checker.KnetConnected, f.Virtual == nil:
		return false
	}

	ends := PairOf(p.Node.ID, f.Local.ID)
	return slices.Contains(f.Virtual.Unlinked, margin.Pair{A: ends[0], B: ends[1]})
}

// Leaving reports whether the peer's agent has announced that it is being stopped.
func (p *Peer) Leaving() bool { return p.View != nil && p.View.Leaving }

// nodeIsUp reports whether the host or the knet of a silent peer answers.
func (p *Peer) nodeIsUp(f *Facts) bool {
	if p.Knet != checker.KnetDisconnected && p.Refused() {
		return true
	}
	return slices.ContainsFunc(p.Paths, func(path *Path) bool { return path.knetOutlasts(p.Since, f.Daemon.LinksAt) })
}

// Refused reports whether the peer's host has reported the probe port as closed. That is an ICMP message, which
// anybody who sees the probes can forge. So it does not explain silence that knet confirms, and without knet the
// silence remains a warning.
func (p *Peer) Refused() bool { return slices.ContainsFunc(p.Paths, (*Path).refused) }

func (p *Path) refused() bool { return p.Obs.Refused.After(p.Since) }

// knetConfirms reports whether the local knet, read after since, has no link to the peer.
func (p *Peer) knetConfirms(f *Facts, since time.Time) bool {
	return p.Knet == checker.KnetDisconnected && !f.Daemon.LinksAt.Before(since)
}

// tokenConfirms reports whether the token was late or lost soon after the peer became silent. A silence that has only
// just begun has not made it late: that is a short stall of the peer during another fault.
func (p *Peer) tokenConfirms(f *Facts) bool {
	after := f.Daemon.Evidence.Sub(p.Since)
	confirmed := p.State.reachability == CutOff

	return after > 0 && (confirmed || (after < 3*f.Token && p.Gap >= f.Token/4))
}

// othersConfirm reports whether the knet of another node has no link to the peer either, according to a bulletin that
// arrived after since. That says nothing about a silence as short as a stall: the link may only just have come up.
func (p *Peer) othersConfirm(f *Facts, since time.Time) bool {
	return f.Ago(since) >= BulletinLag/2 && slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool {
		return v.Node != p.Node.ID && !v.At.Before(since) && PathsToward(v, p.Node.ID).mute
	})
}

// confirmedWithin returns how long knet may take to confirm the silence of the peer. knet detects a dead link a little
// after the ping timeout, long before the membership changes (2.2 T). During back-off it may be ten times slower, but
// then a late token confirms the cut earlier. If the state of knet is unknown, the limit is the downtime that is fatal
// for the token.
func (p *Peer) confirmedWithin(f *Facts) time.Duration {
	if !f.Daemon.Fresh || p.Knet == checker.KnetUnknown {
		return max(f.Timers.FatalDowntime(), 10*p.Interval)
	}

	wait := f.Share(0.8)
	for _, path := range p.Paths {
		wait = max(wait, path.detect+300*time.Millisecond)
	}
	return wait
}

// sameMoment is the greatest distance between the starts of downtimes that are one event, in probe intervals.
const sameMoment = 6

// silentWith returns how many of the peers became silent without notice at the same moment as p, including p.
func (p *Peer) silentWith(peers []*Peer) int {
	n := 0
	for _, other := range peers {
		unannounced := other.Reachability == Silent || other.Reachability == CutOff
		if unannounced && other.Since.Sub(p.Since).Abs() <= sameMoment*p.Interval {
			n++
		}
	}
	return n
}

// excuse is a reason why silence is not a downtime.
type excuse int

const (
	NotExcused     excuse = iota
	AgentStopped          // The agent announced that it was being stopped.
	PortClosed            // The peer's host reports the port as closed.
	KnetContradict        // knet still has the link up after it should have detected a downtime.
	agentBack             // The agent was silent, and has just answered on another link.
)

// excuse records why the silence of a path is not a downtime of it.
func (p *Peer) excuse(f *Facts, path *Path) {
	if !path.Out {
		return
	}

	switch {
	case p.Reachability == StoppedAgent:
		path.Excused = AgentStopped
	case path.Knet != checker.KnetDisconnected && path.refused():
		path.Excused = PortClosed
	case p.Reachability == SilentAgent, path.knetOutlasts(path.Since, f.Daemon.LinksAt):
		path.Excused = KnetContradict
	case path.Since.Before(path.State.silentUntil) && f.Ago(path.State.silentUntil) < time.Second:
		path.Excused = agentBack
	}

	if path.Excused != NotExcused && path.Excused != agentBack {
		path.State.silentUntil = f.Now
	}
}

// Accuses reports whether silence on a path to the peer would be a fault of that path, and not of a stopped agent or a departed
// node.
func (p *Peer) Accuses(path *Path) bool {
	return p.Reachability != Departed && !p.knetOnly && path.Excused == NotExcused
}

// HelloTime is how long a path is probed before it is reported that no answer ever came.
const HelloTime = 10 * time.Second
