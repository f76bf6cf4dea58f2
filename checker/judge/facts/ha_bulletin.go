package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// A node knows its own watchdog better than others can infer from files, so it reports the state in its bulletins.

// bulletinAge is how long a bulletin may have waited for its probe. The times in it may be that much too late.
const bulletinAge = time.Second

// fromBulletin is the HANode.Basis of what a node has said itself.
const fromBulletin = "bulletin"

// watchdogStatement returns a peer's newest bulletin if it speaks of its watchdog, and whether it is current.
func watchdogStatement(f *Facts, name string) (v *checker.PeerView, current bool) {
	p := f.PeerNamed(name)
	if p == nil || p.View == nil || !p.View.Watchdog.Known {
		return nil, false
	}
	return p.View, f.Current(p.View)
}

// stated returns a peer's countdown according to the peer itself. It returns false if the files know better: the peer
// is silent, and either its LRM has written since, or it may have lost its quorum since.
func stated(f *Facts, in *proxmox.FenceInput) (proxmox.Fence, bool) {
	v, current := watchdogStatement(f, in.Node)
	if v == nil {
		return proxmox.Fence{}, false
	}

	fence := statedFence(in.Node, v)
	if current {
		return fence, fence.Counting != checker.Unknown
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
	case fence.Counting == checker.Yes && fence.Reset.Known() && f.Now.After(fence.Reset.Latest):
		fence.Counting = checker.No
		fence.Cause = ""
		fence.Why = "the countdown that its agent reported is over: it was fenced, or is off"
		return fence, true
	}

	timed := fence.Counting == checker.Yes && fence.Reset.Known()
	return fence, timed || fence.Armed == checker.No
}

// statedFence converts the statement in a bulletin.
func statedFence(name string, v *checker.PeerView) proxmox.Fence {
	w := &v.Watchdog
	f := proxmox.Fence{
		Node:     name,
		From:     fromBulletin,
		Armed:    triOfBulletin(w.Armed),
		Counting: triOfBulletin(w.Counting),
	}

	switch {
	case f.Counting == checker.Yes:
		f.Why = "its agent reports that its watchdog is not renewed"
	case f.Armed == checker.Yes:
		f.Why = "its agent reports that its LRM holds the watchdog"
	case f.Armed == checker.No:
		f.Why = "its agent reports that no LRM holds the watchdog"
	default:
		f.Why = "its agent cannot tell whether its LRM holds the watchdog"
	}
	if f.Counting != checker.Yes {
		return f
	}

	f.Cause = proxmox.FenceUnrenewed
	f.Expired = w.Expired
	if int(w.Cause) < len(checker.BulletinCauses) {
		f.Cause = checker.BulletinCauses[w.Cause]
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
func triOfBulletin(number uint8) checker.Tri {
	if t := checker.Tri(number); t == checker.Yes || t == checker.No {
		return t
	}
	return checker.Unknown
}
