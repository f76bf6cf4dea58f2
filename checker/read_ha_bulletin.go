package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// A node knows its own watchdog better than others can infer from files, so it tells them in its bulletins.

// bulletinCauses are the causes of a countdown by their number in a bulletin. New ones are appended.
var bulletinCauses = []proxmox.FenceCause{
	proxmox.FenceUnrenewed, proxmox.FenceNoQuorum, proxmox.FenceCorosyncStopped, proxmox.FenceCorosyncHung,
	proxmox.FencePmxcfsStopped, proxmox.FencePmxcfsHung, proxmox.FenceRing, proxmox.FenceLRMBlocked,
	proxmox.FenceCRMBlocked, proxmox.FenceKilled, proxmox.FenceRepaired, proxmox.FenceDiskFull, proxmox.FenceDiskFrozen,
	proxmox.FenceDiskFailed,
}

// bulletinAge is how long a bulletin may have waited for its probe. Its times are that much too late.
const bulletinAge = time.Second

// fromBulletin is the HANode.Basis of what a node has said itself.
const fromBulletin = "bulletin"

// watchdogStatement returns a peer's newest bulletin if it speaks of its watchdog, and whether it is current.
func watchdogStatement(f *facts, name string) (v *PeerView, current bool) {
	p := f.peerNamed(name)
	if p == nil || p.view == nil || !p.view.Watchdog.Known {
		return nil, false
	}
	return p.view, f.current(p.view)
}

// stated returns a peer's countdown according to the peer itself. It returns false if the files know better: the peer
// is silent, and either its LRM has written since, or it may have lost its quorum since.
func stated(f *facts, in *proxmox.FenceInput) (proxmox.Fence, bool) {
	v, current := watchdogStatement(f, in.Node)
	if v == nil {
		return proxmox.Fence{}, false
	}

	fence := statedFence(in.Node, v)
	if current {
		return fence, fence.Counting != Unknown
	}

	written, said := lastWrite(in), v.At
	if fence.Cause == proxmox.FenceCRMBlocked && in.Master {
		written = in.Managed
	}
	if fence.Expired {
		said = instants.Later(said, fence.Reset.Latest)
	}

	switch {
	case written.After(said) && fence.Cause != proxmox.FenceCRMBlocked:
		return fence, false
	case written.After(said) && in.Master:
		return fence, false
	case fence.Counting == Yes && fence.Reset.Known() && f.now.After(fence.Reset.Latest):
		fence.Counting = No
		fence.Cause = ""
		fence.Why = "the countdown that its agent reported is over: it was fenced, or is off"
		return fence, true
	}

	timed := fence.Counting == Yes && fence.Reset.Known()
	return fence, timed || fence.Armed == No
}

// statedFence converts the statement in a bulletin.
func statedFence(name string, v *PeerView) proxmox.Fence {
	w := &v.Watchdog
	f := proxmox.Fence{
		Node:     name,
		From:     fromBulletin,
		Armed:    triOfBulletin(w.Armed),
		Counting: triOfBulletin(w.Counting),
	}

	switch {
	case f.Counting == Yes:
		f.Why = "its agent reports that its watchdog is not renewed"
	case f.Armed == Yes:
		f.Why = "its agent reports that its LRM holds the watchdog"
	case f.Armed == No:
		f.Why = "its agent reports that no LRM holds the watchdog"
	default:
		f.Why = "its agent cannot tell whether its LRM holds the watchdog"
	}
	if f.Counting != Yes {
		return f
	}

	f.Cause = proxmox.FenceUnrenewed
	f.Expired = w.Expired
	if int(w.Cause) < len(bulletinCauses) {
		f.Cause = bulletinCauses[w.Cause]
	}
	if !w.Timed {
		return f
	}

	span := func(d [3]time.Duration) proxmox.Span {
		return proxmox.Span{
			Earliest: v.At.Add(d[0] - bulletinAge),
			Likely:   v.At.Add(d[1] - bulletinAge/2),
			Latest:   v.At.Add(d[2]),
		}
	}
	f.NoReturn = span(w.NoReturn)
	f.Reset = span(w.Reset)
	if !w.Expired {
		f.Deadline = v.At.Add(w.Deadline - bulletinAge)
	}
	return f
}

// triOfBulletin returns the Tri with a number from a bulletin.
func triOfBulletin(number uint8) Tri {
	if t := Tri(number); t == Yes || t == No {
		return t
	}
	return Unknown
}
