package migrate

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

const (
	// setUp is what a migration takes besides its transfer: the logins, the start on the target, and the cleanup.
	setUp = 5 * time.Second

	// haDelay is the mean time until the manager and then the LRM have taken up a request.
	haDelay = proxmox.StatusRound

	// slowRate is the rate below which a busy guest may write its memory faster than it is sent.
	slowRate = 100 * MiB
)

// capacity returns what one migration without a limit gets, or 0 if that is unknown. measured is false if only the
// speed of the port says so.
func (c *Case) capacity(n Network) (rate Rate, measured bool) {
	for _, j := range c.sameWay() {
		if j.Limit == 0 && j.Rate > 0 {
			return j.Rate, true
		}
	}
	if r := c.rehearsed(); r != nil && r.Free {
		return r.Rate, true
	}

	// Headers take a twentieth.
	return RateOf(int64(n.Speed)*1e6/8*95/100, time.Second), false
}

// within returns the lower of two rates, of which 0 means no bound.
func (r Rate) within(bound Rate) Rate { return min(cmp.Or(r, bound), cmp.Or(bound, r)) }

// estimate fills in the moves with their times, at the limits that the answer advises or finds.
func (c *Case) estimate(a *Answer, moves []placement.Move) {
	capacity, measured := c.capacity(a.Network)
	own, managed := cmp.Or(a.Limit, a.Network.Limit), cmp.Or(a.DatacenterLimit, a.Network.Limit)

	// Without a limit, the port says nothing about a line between sites, and nothing about a limit that is still to be found.
	known := a.Limit > 0 || a.Verdict == preflight.Yes && (own > 0 || measured || capacity > 0 && c.withinSite())

	var inTurn, longest, together time.Duration
	var bytesOfHA int64
	lowest := slowRate
	for _, m := range moves {
		a.Moves = append(a.Moves, Move{Move: m})
		if !known || m.To == "" || m.Memory == 0 {
			known = known && m.To == ""
			continue
		}

		rate := own.within(capacity)
		if m.Managed {
			rate = managed.within(capacity)
		}
		took := setUp + rate.timeFor(m.Sent+m.Copy)
		a.Moves[len(a.Moves)-1].Time = format.Seconds(took.Round(time.Second))

		if m.Fate == placement.Live {
			lowest = min(lowest, rate)
		}
		if m.Managed {
			longest, together, bytesOfHA = max(longest, took), together+took, bytesOfHA+m.Sent+m.Copy
		} else {
			inTurn += took
		}
	}
	if !known {
		warnOfLowLimit(a, moves)
		return
	}

	if together > 0 {
		inTurn += haDelay + max(longest, together/time.Duration(max(a.traffic.atOnce, 1)), capacity.timeFor(bytesOfHA))
	}
	a.Time = format.Seconds(inTurn.Round(time.Second))
	a.AtLeast = !measured && own.within(capacity) == capacity

	if lowest < slowRate {
		a.add("time", preflight.Note, "The migrations will take %s if the guests are idle. At %v, a VM that writes to its memory quickly will take longer, or never finish.",
			a.timeWords(), lowest)
	}
}

// warnOfLowLimit says how long the limit of datacenter.cfg alone makes the migrations, if it looks like a value that was
// meant in another unit. That time holds whatever the network carries.
func warnOfLowLimit(a *Answer, moves []placement.Move) {
	limit := a.Network.Limit
	if limit == 0 || limit >= MiB {
		return
	}

	var largest int64
	for _, m := range moves {
		largest = max(largest, m.Sent+m.Copy)
	}
	if largest > 0 {
		a.add("time", preflight.Note, "The bwlimit in datacenter.cfg is only %v, because its unit is KiB/s. The largest guest will take at least %s.",
			limit, durationWords(format.Seconds(limit.timeFor(largest))))
	}
}

// timeWords returns "about 19 min".
func (a *Answer) timeWords() string {
	if a.AtLeast {
		return "at least " + durationWords(a.Time)
	}

	return "about " + durationWords(a.Time)
}

// durationWords returns "9 s" or "19 min".
func durationWords(t format.Seconds) string {
	if t.Duration() < time.Minute {
		return format.Whole(t.Duration())
	}

	return format.Round(t.Duration())
}
