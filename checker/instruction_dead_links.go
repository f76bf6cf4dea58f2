package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file words links that died before the fault that a message is about.

// DownSince says in a clause since when some links are down.
func DownSince(links []int, since time.Time) string {
	return format.Links(links) + " " + beenDown(links, since)
}

// beenDown has the date, because such a link may have been forgotten for days.
func beenDown(links []int, since time.Time) string {
	return format.Plural(len(links), "has", "have") + " been down since " + since.Format("2006-01-02 15:04 MST")
}

// deadLinks names them as the object of "repair".
func (in InstructionWords) deadLinks() string {
	if in.DownSince.IsZero() {
		return format.DownLinks(in.Down)
	}

	return format.Links(in.Down) + ", which " + beenDown(in.Down, in.DownSince)
}

// withDeadLinks adds them to an action on another link.
func (in InstructionWords) withDeadLinks(w Wording) Wording {
	if len(in.Down) == 0 || in.Action == incident.ActionRepairOtherLinks {
		return w
	}

	return w.mind("Also repair %s", in.deadLinks())
}
