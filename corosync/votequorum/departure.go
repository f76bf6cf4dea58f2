package votequorum

import "slices"

// Left returns the history once some members have left together, and last_man_standing_window has passed. It reports
// whether the others have quorum; if not, the history is h. c must be a result of Effective, without a quorum device.
func (c Config) Left(h History, nodes ...uint32) (History, bool) {
	before := c.members(h)
	rest := slices.DeleteFunc(slices.Clone(before), func(n uint32) bool { return slices.Contains(nodes, n) })

	r := c.Outcome(h, rest, false)
	if !r.Quorate {
		return h, false
	}

	after := c.After(h, rest, r)
	if !c.startsWindow(h, rest) {
		return after, true
	}

	// This is votequorum_last_man_standing_timer_fn. It counts the members, not their votes.
	after.Expected = len(rest)
	if !c.AllowDownscale { // Otherwise calculate_quorum does not go below ev_barrier.
		after.Quorum = 0
	}
	r = c.Outcome(after, rest, false)

	return c.After(after, rest, r), r.Quorate
}

// startsWindow reports whether votequorum_sync_init starts the timer of last_man_standing when the membership shrinks to
// rest. In a tie it looks for the lowest node, whichever node auto_tie_breaker_node names.
func (c Config) startsWindow(h History, rest []uint32) bool {
	before := c.members(h)
	if !c.LastManStanding || len(rest) == len(before) {
		return false
	}
	if len(rest) >= c.Outcome(h, before, false).Needed {
		return true
	}

	return c.AutoTieBreaker && slices.Contains(rest, slices.Min(c.counted(h)))
}
