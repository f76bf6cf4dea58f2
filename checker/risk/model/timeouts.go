package model

import (
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Timeouts are the effective timeouts, from a gap to the new membership.
type Timeouts struct {
	From          string         `json:"from,omitempty"` // runtime or corosync.conf; "" unknown
	Token         format.Seconds `json:"token"`          // the effective token timeout T
	TokenWarning  format.Seconds `json:"token_warning"`  // age of the token at which Corosync logs a warning; 0: never
	Retransmit    format.Seconds `json:"token_retransmit"`
	Hold          format.Seconds `json:"hold"`
	Consensus     format.Seconds `json:"consensus"`
	Membership    format.Seconds `json:"membership"`   // T + consensus
	SafeDowntime  format.Seconds `json:"safe_outage"`  // with one link, a downtime up to this length is safe
	FatalDowntime format.Seconds `json:"fatal_outage"` // with one link, a downtime of this length or more loses the token
}

// TimeoutsOf returns Totem's timeouts as reports show them, for a ring with some links.
func TimeoutsOf(t totem.Timeouts, links ...totem.LinkTimeouts) Timeouts {
	safe, fatal := t.Downtimes(links...)

	return Timeouts{
		Token: format.Seconds(t.Token), TokenWarning: format.Seconds(t.TokenWarning), Retransmit: format.Seconds(t.TokenRetransmit),
		Hold: format.Seconds(t.Hold), Consensus: format.Seconds(t.Consensus), Membership: format.Seconds(t.Membership()),
		SafeDowntime: format.Seconds(safe), FatalDowntime: format.Seconds(fatal),
	}
}
