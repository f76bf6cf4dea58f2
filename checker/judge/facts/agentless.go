package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// A member without an agent answers no probes. Only knet shows that its paths have failed, later than probes would, and at a
// different moment on each node.

// UnprobedFor returns how long the location of a cut stays uncertain because of such a member, or zero. An incident that opened
// earlier could get the wrong key.
func UnprobedFor(f *Facts) (wait time.Duration) {
	for _, p := range f.Peers {
		agentless := !p.Heard || p.Reachability.agentGone() || p.knetOnly
		if agentless && p.Member == checker.Yes && sideInDoubt(f, p) {
			wait = max(wait, p.confirmedWithin(f))
		}
	}

	return wait
}

// sideInDoubt reports whether knet may yet change which side a member without an agent seems to be on. If this node has lost the
// member, the other nodes may follow. If this node hears no other agent, it may be cut off from the member too.
func sideInDoubt(f *Facts, p *Peer) bool {
	if p.Knet == checker.KnetDisconnected {
		return slices.ContainsFunc(f.Peers, func(o *Peer) bool {
			return o != p && !o.Out && f.Current(o.View) && !PathsToward(o.View, p.Node.ID).mute
		})
	}

	return p.Knet == checker.KnetConnected && !slices.ContainsFunc(f.Peers, func(o *Peer) bool { return o.Heard && !o.Out })
}
