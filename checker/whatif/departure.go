package whatif

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has what votequorum remembers of the nodes that are assumed to be down.

// depart lets the nodes of TakeDown leave one after the other, long before the next failure. Then last_man_standing has
// lowered the expected votes, and auto_tie_breaker has chosen among the rest.
func (l *layout) depart() {
	if !l.quorum.LastManStanding && !l.quorum.AutoTieBreaker {
		return
	}

	var absent uint64
	if l.Present != nil {
		absent = l.bits(l.Present.Absent)
	}
	for _, text := range l.leaving {
		if n := l.node(text); n != nil && l.bits([]uint32{n.ID})&l.whole.down&^absent != 0 {
			l.departed = append(l.departed, n.ID)
		}
	}
	if len(l.departed) == 0 {
		return
	}

	l.history.Members = l.ids(l.running(&l.whole) | l.bits(l.departed))
	l.beforeDeparture = l.history

	for _, id := range l.departed {
		after, quorate := l.quorum.Left(l.history, id)
		if !quorate {
			return
		}
		l.history = after
	}
}

// departureNotes says what the answer assumes about the time between failures.
func (l *layout) departureNotes() (notes []string) {
	window := format.Round(l.quorum.LastManStandingWindow)
	if l.quorum.LastManStanding {
		notes = append(notes, fmt.Sprintf("last_man_standing: %s after a failure, Corosync lowers the expected votes. "+
			"The failures shown here are assumed to happen at the same time, and the nodes named by --down to have left earlier", window))
	}
	if len(l.departed) < 2 {
		return notes
	}

	members := l.ids(l.running(&l.whole))
	together, _ := l.quorum.Left(l.beforeDeparture, l.departed...)
	result := func(h votequorum.History) votequorum.Result { return l.quorum.Outcome(h, members, false) }

	assumed, other := result(l.history), result(together)
	if assumed.Quorate == other.Quorate && assumed.Needed == other.Needed {
		return notes
	}

	var names []string
	for _, id := range l.departed {
		names = append(names, l.Name(id))
	}
	order := "in this order"
	if l.quorum.LastManStanding {
		order += ", more than " + window + " apart"
	}
	otherwise := "no quorum"
	if other.Quorate {
		otherwise = "quorum"
	}

	return append(notes, fmt.Sprintf("%s are assumed to have left %s. If they had failed at the same time, there would be %s: %s",
		format.List(names), order, otherwise, other.Reason))
}
