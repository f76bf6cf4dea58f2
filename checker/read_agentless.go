package checker

import (
	"slices"
	"time"
)

// No probe reaches a member without an agent. Only knet shows a cut of its paths, later and at a different moment on each node.

// unprobedFor returns how long the place of a cut stays in doubt because of such a member, or zero.
func unprobedFor(f *facts) (wait time.Duration) {
	for _, p := range f.peers {
		agentless := !p.heard || p.verdict.agentGone() || p.knetOnly
		if agentless && p.member == Yes && sideInDoubt(f, p) {
			wait = max(wait, p.confirmedWithin(f))
		}
	}

	return wait
}

// sideInDoubt reports whether knet may yet change the side that a member without an agent seems to be on. If this node has
// lost it, the others may follow. If this node hears no other agent, it may be cut off from that member, too.
func sideInDoubt(f *facts, p *peer) bool {
	if p.knet == KnetDisconnected {
		return slices.ContainsFunc(f.peers, func(o *peer) bool {
			return o != p && !o.out && f.current(o.view) && !o.view.toward(p.node.ID).mute
		})
	}

	return p.knet == KnetConnected && !slices.ContainsFunc(f.peers, func(o *peer) bool { return o.heard && !o.out })
}
