package margin

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Margin is how far the ring was from losing its token: 1 - longest time without the token / effective token timeout, in [0,1]. It is immutable.
type Margin struct {
	Known    bool           `json:"known"`
	Basis    string         `json:"basis"`            // VirtualToken, or delivery-gap where the virtual rings have no result
	Reason   string         `json:"reason,omitempty"` // why they have none
	Now      float64        `json:"now"`              // of the last ten seconds
	Minute   float64        `json:"minute"`
	TenMin   float64        `json:"ten_minutes"`
	WorstGap format.Seconds `json:"worst_gap"` // of the last ten minutes
	Peer     model.NodeRef  `json:"peer,omitzero"`
	Link     int            `json:"link"`
	Coverage float64        `json:"coverage,omitempty"` // share of the directed paths between members with recent data
	Rings    int            `json:"rings,omitempty"`    // number of free virtual rings
	At       time.Time      `json:"at,omitzero"`        // the rings have run up to this time
	Windows  []Window       `json:"windows,omitempty"`  // indexed by TenSeconds and so on
	Trend    *Trend         `json:"trend,omitempty"`    // nil: not enough data

	Unlinked []Pair `json:"-"` // pairs of nodes without a usable link, in at least half of the rings
}

// VirtualToken is the Basis of a Margin from Live.
const VirtualToken = "virtual-token"

// Indices of Margin.Windows.
const (
	TenSeconds = iota
	Minute
	TenMinutes
	Hour
	Day
)

// Window is what happened to the virtual rings in a period that ends at Margin.At.
type Window struct {
	Length        format.Seconds `json:"length"`
	Covered       format.Seconds `json:"covered"`         // simulated part of it
	Margin        float64        `json:"margin"`          // from Gap; 0 if Corosync lost its token
	Low           float64        `json:"low"`             // from WorstGap
	Gap           format.Seconds `json:"gap"`             // longest time without the token in the median ring (see heldRings), or a longer one that Corosync reported
	WorstGap      format.Seconds `json:"worst_gap"`       // the same in the worst ring: what could have happened on the same network
	At            time.Time      `json:"at,omitzero"`     // end of WorstGap; zero: there was none
	Cause         string         `json:"cause,omitempty"` // of WorstGap: lost (on the path From, To, Link), link-down, or none (only distance and hold time)
	From          model.NodeRef  `json:"from,omitzero"`
	To            model.NodeRef  `json:"to,omitzero"`
	Link          int            `json:"link"`
	LinkDowns     float64        `json:"link_downs"`     // mean of the rings; each end counts
	Near          float64        `json:"near"`           // gaps of at least 0.85 of the token timeout: mean of the rings
	Spells        int            `json:"spells"`         // number of separate periods with such gaps in any ring: a downtime is one
	Losses        float64        `json:"losses"`         // virtual token losses: mean of the rings
	LossShare     float64        `json:"loss_share"`     // share of the rings that lost the token
	TokenLosses   int            `json:"token_losses"`   // reported by the local Corosync
	TokenWarnings int            `json:"token_warnings"` // "Token has not been received in ..." in the log of the local Corosync
}

// Pair is a pair of nodes.
type Pair struct{ A, B uint32 } // A < B

// Threatened reports whether virtual rings repeatedly lose the token, or nearly do, so that the real ring may be next. A single gap of any
// length is an event, such as a downtime or a failover: a failover takes 0.7 of the token timeout, at worst 0.95.
func (w Window) Threatened() bool {
	const (
		withLosses = 2   // minimum Spells if a ring lost the token
		without    = 4   // minimum Spells if none did: 3 % loss on one of two links causes up to three in ten minutes, but never a token loss
		often      = 0.5 // minimum Near if none did
	)
	return w.LossShare > 0 && w.Spells >= withLosses || w.Spells >= without && w.Near >= often
}

// Trend compares the margin of the last ten minutes with that of the hour before.
type Trend struct {
	Before  float64 `json:"before"` // median of five-minute periods
	Now     float64 `json:"now"`    // the better one of the last two periods of five minutes
	Falling bool    `json:"falling"`

	GapBefore, GapNow time.Duration `json:"-"` // the gaps behind these margins
}

// left returns the share of the token timeout that remains after a gap, in [0,1].
func left(gap, token time.Duration) float64 {
	if token <= 0 {
		return 0
	}
	return 1 - min(1, float64(gap)/float64(token))
}
