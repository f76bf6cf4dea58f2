package outage

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Phase is the news about an Outage.
type Phase uint8

// The phases. Bulletins contain their numbers, up to PhaseRecovered.
const (
	NoPhase        Phase = iota
	PhaseDanger          // a split or a fence is near
	PhaseSplit           // nodes are missing, and Corosync has decided about the quorum of this side
	PhaseUnstable        // one alarm follows another
	PhaseLastLink        // the link that carries Corosync's traffic is too bad for HA
	PhaseFenced          // nodes were fenced
	PhaseRestarted       // HA has started their guests, or has had the time for that
	PhaseRecovered       // the danger is over
	PhaseEnded           // it has stayed away for the calm period
)

var phaseNames = []string{"", "danger", "split", "unstable", "last-link", "fenced", "restarted", "recovered", "ended"}

func (p Phase) String() string { return format.Word(phaseNames, int(p)) }

// MarshalText writes String.
func (p Phase) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText reads what MarshalText wrote. A word of a later version is read as PhaseDanger.
func (p *Phase) UnmarshalText(b []byte) error {
	*p = PhaseDanger
	if k := slices.Index(phaseNames, string(b)); k >= 0 {
		*p = Phase(k)
	}
	return nil
}

// StandsFor reports whether a message in this phase also tells some later news. Each node finds at another time that the cluster
// is unstable, and counts other alarms.
func (p Phase) StandsFor(news Phase, d Detail) bool {
	switch p {
	case PhaseUnstable:
		return news != NoPhase && news <= p && !d.Lasting || news == PhaseRecovered
	case PhaseLastLink:
		return news == p && !d.Lasting
	case PhaseRecovered:
		return news == p
	}

	return false
}

// Bad reports whether the danger lasts in this phase.
func (p Phase) Bad() bool { return p > NoPhase && p < PhaseRecovered }
