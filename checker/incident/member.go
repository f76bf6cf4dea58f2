package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// Flaps counts how often Corosync has taken a link down for a moment, on any node.
type Flaps struct {
	Count int       `json:"count"`
	Last  time.Time `json:"last"`

	// Heavy is true while the faulty member loses so much that a split is likely.
	Heavy bool `json:"-"`
}

// UsesFaultyMember reports whether the incident is a faulty member of a bond, and Corosync's own packets get lost on it.
// The probes avoid that member, so they give no forecast.
func (i *Incident) UsesFaultyMember(now time.Time) bool {
	const flapsApart = 15 * time.Minute

	return i.Cause == Flows && i.Flaps.Count >= onset.Flapping && now.Sub(i.Flaps.Last) < flapsApart
}

// usualForMember reports whether lost tokens are no news, because the message about a faulty member has announced them.
func (i *Incident) usualForMember(now time.Time) bool {
	return i.UsesFaultyMember(now) && !i.Flaps.Heavy
}
