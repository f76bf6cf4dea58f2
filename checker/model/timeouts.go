package model

import (
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Timeouts are the effective timeouts, from a gap to the new membership.
type Timeouts struct {
	From         string        `json:"from,omitempty"` // runtime or corosync.conf; "" unknown
	Token        units.Seconds `json:"token"`          // the effective token timeout T
	TokenWarning units.Seconds `json:"token_warning"`  // age of the token at which Corosync logs a warning; 0: never
	Retransmit   units.Seconds `json:"token_retransmit"`
	Hold         units.Seconds `json:"hold"`
	Consensus    units.Seconds `json:"consensus"`
	Membership   units.Seconds `json:"membership"`   // T + consensus
	SafeOutage   units.Seconds `json:"safe_outage"`  // 0.15 T: with one link, an outage up to this length is safe
	FatalOutage  units.Seconds `json:"fatal_outage"` // 0.4 T: with one link, an outage of this length or more loses the token
}

// TimeoutsOf returns Totem's timeouts as reports show them.
func TimeoutsOf(t totem.Timeouts) Timeouts {
	return Timeouts{
		Token: units.Seconds(t.Token), TokenWarning: units.Seconds(t.TokenWarning), Retransmit: units.Seconds(t.TokenRetransmit),
		Hold: units.Seconds(t.Hold), Consensus: units.Seconds(t.Consensus), Membership: units.Seconds(t.Membership()),
		SafeOutage: units.Seconds(t.SafeOutage()), FatalOutage: units.Seconds(t.FatalOutage()),
	}
}
