package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// An incident stays open for minutes after a fence, until the guests run again. Meanwhile nodes boot, busy hosts stall, and
// other faults may come to the same place. The cause and the place of the open incident must follow these, because its advice
// depends on them. The record must not, so this file keeps the fault that has fenced the nodes.

// FenceCause is the fault of the network as it was when it fenced nodes.
type FenceCause struct {
	Cause  Cause    `json:"cause"`
	Place  Place    `json:"place"`
	Ends   []uint32 `json:"ends,omitempty"`
	Across []uint32 `json:"across,omitempty"`
	Fault  Fault    `json:"fault"`
	Reason string   `json:"reason,omitempty"`
	Period Period   `json:"period,omitzero"`

	// Returned is that of the incident. It changes when another fault wakes the incident.
	Returned time.Time `json:"returned,omitzero"`
}

const (
	// A fault has ended if it shows no sign for faultPause.
	faultPause = 15 * time.Second

	// For staleFor after a boot, the statistics of a node may still show the loss and the delay from before it.
	staleFor = 30 * time.Second
)

// hasFenced reports whether the incident has a fence. A countdown whose time has passed counts, because a node that boots needs
// some seconds to learn what became of it. With the zero time, only known fences count.
func (i *Incident) hasFenced(now time.Time) bool {
	return slices.ContainsFunc(i.Resets, func(r outage.Reset) bool {
		return r.Fenced() || r.Running() && !r.At.IsZero() && now.After(r.At)
	})
}

// fencedByNetwork reports whether a fault of the network has fenced nodes in this incident.
func (i *Incident) fencedByNetwork() bool { return i.FenceCause != nil && i.hasFenced(time.Time{}) }

// noteFenceCause updates the FenceCause from the diagnosis and the words of the last Step.
func (i *Incident) noteFenceCause(now time.Time) {
	kept, fenced := i.FenceCause, i.hasFenced(now)
	ofNetwork := i.Cause != Unknown && !i.Cause.IsLocal()

	switch {
	case fenced && kept != nil && !kept.describes(i): // The incident has turned to another fault.
	case fenced && kept == nil && i.Returned.After(i.Resets[0].Since): // The present fault began after the countdown.
	case !fenced && !i.Counting():
		i.FenceCause = nil
	case ofNetwork:
		i.FenceCause = &FenceCause{i.Cause, i.Place, i.Ends, i.Across, i.Fault, i.Reason, i.Period, i.Returned}
		i.FenceCause.Period.From, i.FenceCause.Period.To = Span(i)
	case i.Cause != Stall: // A fault of the node itself is about to fence it.
		i.FenceCause = nil
	}
}

// describes reports whether an incident still has that cause and that place, and no later fault has woken it.
func (c *FenceCause) describes(i *Incident) bool {
	return c.Cause == i.Cause && c.Place.Key() == i.Place.Key() && c.Returned.Equal(i.Returned)
}

// continuesIn reports whether the present fault of an incident is the same one, or what a partial repair has left of it.
func (c *FenceCause) continuesIn(i *Incident) bool {
	sameKind := c.Cause == i.Cause || c.Cause.IsLossOrDelay() && i.Cause.IsLossOrDelay()

	return sameKind && c.Place.contains(i.Place)
}

// holdPeriod takes back the changes of this Step to the times of a fault that has fenced nodes, unless that fault goes on.
func (s *State) holdPeriod(e *Evidence, i *Incident) {
	if i.FenceCause == nil || !i.hasFenced(e.Now) {
		return
	}

	kept := *i.FenceCause
	booting := kept.Cause.IsLossOrDelay() && (e.Now.Sub(s.began) < staleFor || len(e.Rebooting) > 0)
	if booting {
		i.bootingAt = e.Now
	}

	// After a pause, a sign belongs to the fault only if that is a danger again, or was still there when the nodes had booted.
	// A cut has a sign in every Step, and any busy host has short gaps.
	pause, again := faultPause, i.Endangers(e.Now) || i.Silent
	if kept.Cause == Cut {
		pause, again = badFor, i.Silent
	}

	continuous := kept.continuesIn(i) && i.Period.To.Sub(kept.Period.To) <= pause
	stillThere := kept.continuesIn(i) && e.Now.Sub(i.bootingAt) <= faultPause
	present := !booting && e.Now.Sub(i.Period.To) <= activeFor

	if continuous || present && (stillThere || again) {
		i.Period.From = kept.Period.From
		kept.Period = i.Period
	}
	i.Period, i.FenceCause = kept.Period, &kept
}

// restoreFenceCause gives an incident that has fenced nodes the cause, the place and the words of the fault that did so. The
// title names a later fault at its end.
func (i *Incident) restoreFenceCause() {
	kept := i.FenceCause
	i.FenceCause = nil
	if kept == nil || kept.describes(i) || !i.hasFenced(time.Time{}) {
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

// endsWithFence reports whether loss or delay was last seen when it fenced a node. Its paths were not measured afterwards.
func (i *Incident) endsWithFence(to time.Time) bool {
	return i.Cause.IsLossOrDelay() && slices.ContainsFunc(i.Resets, func(r outage.Reset) bool {
		return r.Fenced() && to.Sub(r.At).Abs() <= activeFor
	})
}
