package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// guestRoster has the guests that ran on each node when the newest alarm began. It is stored. A node that was fenced or cut off learns
// of the fencing of other nodes only afterwards, when /etc/pve no longer shows which guests they had.
type guestRoster struct {
	Alarm  time.Time
	Guests map[string][]outage.Guest // By node. It is nil if the guests are unknown.
}

// readGuestRoster takes a roster at each new alarm, and drops it once no outage is open.
func readGuestRoster(f *Facts, prev guestRoster, open incident.Open) guestRoster {
	var alarm time.Time
	for k := range open {
		if starts := open[k].Alarm.Starts; len(starts) > 0 {
			alarm = instants.Later(alarm, starts[len(starts)-1])
		}
	}

	switch {
	case alarm.IsZero():
		return guestRoster{}
	case !alarm.After(prev.Alarm), !f.In.Proxmox.Known(proxmox.PartGuests):
		return prev
	case alarm.Sub(f.Started) < policy.StartsWithin:
		// The agent has started during the outage, and would list the guests that are left.
		return prev
	}

	roster := guestRoster{Alarm: alarm, Guests: map[string][]outage.Guest{}}
	for node := range f.guests {
		roster.Guests[node] = guestsOn(f, node)
	}

	return roster
}
