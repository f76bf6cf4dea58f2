package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// An incident stays open for minutes after fencing, until the guests run again. Meanwhile nodes boot, busy hosts stall, and other
// faults may occur at the same place. The cause and the place of the open incident must follow those faults, because its recommended
// action depends on them. The history must not, so this file preserves the fault that got the nodes fenced.

// FenceCause is the fault of the network as it was when it fenced nodes.
type FenceCause struct {
	Cause  Cause    `json:"cause"`
	Place  Place    `json:"place"`
	Ends   []uint32 `json:"ends,omitempty"`
	Across []uint32 `json:"across,omitempty"`
	Fault  Fault    `json:"fault"`
	Reason string   `json:"reason,omitempty"`
	Period Period   `json:"period,omitzero"`

	// Returned is a copy of Incident.Returned, which changes when another fault reactivates the incident.
	Returned time.Time `json:"returned,omitzero"`
}

const (
	// A fault has ended if it shows no sign for faultPause.
	faultPause = 15 * time.Second

	// For staleFor after a boot, the statistics of a node may still show the loss and the delay from before it.
	staleFor = 30 * time.Second
)

// hasFenced reports whether a node was fenced in the incident. An expired countdown counts too, because a rebooted node needs some
// seconds to learn its outcome. With the zero time, only known fencing counts.
func (i *Incident) hasFenced(now time.Time) bool {
	return slices.ContainsFunc(i.Resets, func(r outage.Reset) bool {
		return r.Fenced() || (r.Running() && !r.At.IsZero() && now.After(r.At))
	})
}

// fencedByNetwork reports whether a fault of the network has fenced nodes in this incident.
func (i *Incident) fencedByNetwork() bool { return i.FenceCause != nil && i.hasFenced(time.Time{}) }

// noteFenceCause updates the FenceCause from the cause and the text of the last Step. It follows the incident during a countdown,
// and is frozen once the incident turns to another fault after the fencing.
func (i *Incident) noteFenceCause(now time.Time) {
	kept, fenced := i.FenceCause, i.hasFenced(now)
	ofNetwork := i.Cause != Unknown && !i.Cause.IsLocal()

	switch {
	case fenced && kept != nil && !kept.describes(i):
		// The incident has turned to another fault. Keep the old one.
	case fenced && kept == nil && i.Returned.After(i.Resets[0].Since):
		// The present fault began after the countdown, so it cannot have caused the fencing.
	case !fenced && !i.Counting():
		i.FenceCause = nil
	case ofNetwork:
		i.FenceCause = &FenceCause{i.Cause, i.Place, i.Ends, i.Across, i.Fault, i.Reason, i.Period, i.Returned}
		i.FenceCause.Period.From, i.FenceCause.Period.To = Span(i)
	case i.Cause != Stall:
		// A fault of the node itself is about to get it fenced, so the network is not to blame. A stall does not clear the cause,
		// because busy hosts stall during any outage.
		i.FenceCause = nil
	}
}

// describes reports whether an incident still has this cause and this place, and no later fault has reactivated it.
func (c *FenceCause) describes(i *Incident) bool {
	return c.Cause == i.Cause && c.Place.Key() == i.Place.Key() && c.Returned.Equal(i.Returned)
}

// wasPartOf reports whether a partition has turned out to be that of a switch. A node that was alone has blamed its own network, and
// has learned only after its reboot that the others could not reach each other either.
func (c *FenceCause) wasPartOf(i *Incident) bool {
	grown := i.Place.Inside && len(i.Place.Side) > len(c.Place.Side) && i.Place.contains(c.Place)

	return grown && c.Cause == Cut && i.Cause == Cut && c.Returned.Equal(i.Returned)
}

// continuesIn reports whether the present fault of an incident is the same one, or what a partial repair has left of it.
func (c *FenceCause) continuesIn(i *Incident) bool {
	sameKind := c.Cause == i.Cause || (c.Cause.IsLossOrDelay() && i.Cause.IsLossOrDelay())

	return sameKind && c.Place.contains(i.Place)
}

// holdPeriod undoes this Step's changes to the times of a fault that got nodes fenced, unless that fault really continues. The gaps
// and the stale statistics of rebooting nodes would otherwise prolong the fault.
func (s *State) holdPeriod(e *Evidence, i *Incident) {
	if i.FenceCause == nil || !i.hasFenced(e.Now) {
		return
	}

	kept := *i.FenceCause
	booting := kept.Cause.IsLossOrDelay() && (e.Now.Sub(s.began) < staleFor || len(e.Rebooting) > 0)
	if booting {
		i.bootingAt = e.Now
	}

	// After a pause, a new sign belongs to the old fault only if it endangers the cluster again, or was still present when the nodes
	// had booted. A cut is allowed a shorter pause: a real cut shows in every Step, while any busy host has short gaps.
	pause, again := faultPause, i.Endangers(e.Now) || i.Silent
	if kept.Cause == Cut {
		pause, again = badFor, i.Silent
	}

	continuous := kept.continuesIn(i) && i.Period.To.Sub(kept.Period.To) <= pause
	stillThere := kept.continuesIn(i) && e.Now.Sub(i.bootingAt) <= faultPause
	present := !booting && e.Now.Sub(i.Period.To) <= activeFor

	if continuous || (present && (stillThere || again)) {
		i.Period.From = kept.Period.From
		kept.Period = i.Period
	}
	i.Period, i.FenceCause = kept.Period, &kept
}

// restoreFenceCause gives an incident the cause, the place and the text of the fault that got nodes fenced, for the history. A later
// fault is appended to the title.
func (i *Incident) restoreFenceCause() {
	kept := i.FenceCause
	i.FenceCause = nil
	if kept == nil || kept.describes(i) || kept.wasPartOf(i) || !i.hasFenced(time.Time{}) {
		return
	}

	effects := slices.DeleteFunc(slices.Clone(i.Effects), func(x Effect) bool {
		return !slices.Contains([]EffectKind{EffectTokenLost, EffectCountdown, EffectReset, EffectGuests}, x.Kind)
	})
	if sameFault := kept.continuesIn(i) && kept.Place.Key() == i.Place.Key(); !sameFault || i.Returned.After(kept.Returned) {
		effects = append(effects, Effect{EffectSecondFault, format.Textf("after that, %s", i.Fault.Text)})
	}

	i.Cause, i.Reason, i.Fault, i.Effects = kept.Cause, kept.Reason, kept.Fault, effects
	i.Place, i.Ends, i.Across, i.seen, i.part = kept.Place, kept.Ends, kept.Across, nil, nil
	i.Line, i.pastLine, i.Steady, i.Tolerated = nil, nil, false, false
	i.classify()

	i.Fault.Text, i.Title = kept.Fault.Past, kept.Fault.Past
	for _, x := range effects {
		i.Title = format.Textf("%s; %s", i.Title, x.Text)
	}
}

// endsWithFence reports whether packet loss or latency was last seen when a node was fenced. Its paths could not be measured
// afterwards, so the fault may have lasted longer.
func (i *Incident) endsWithFence(to time.Time) bool {
	return i.Cause.IsLossOrDelay() && slices.ContainsFunc(i.Resets, func(r outage.Reset) bool {
		return r.Fenced() && to.Sub(r.At).Abs() <= activeFor
	})
}
