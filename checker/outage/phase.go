package outage

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Phase is the stage of an Outage that its newest update has reported. updates.go has a table of the transitions.
type Phase uint8

// The phases. Bulletins contain their numbers, up to PhaseRecovered.
const (
	NoPhase        Phase = iota
	PhaseDanger          // a network partition or fencing is imminent
	PhaseSplit           // nodes are missing, and Corosync has decided about the quorum of this side
	PhaseUnstable        // one alarm follows another
	PhaseLastLink        // the link that carries Corosync's traffic is too unreliable for HA
	PhaseFenced          // nodes were fenced
	PhaseRestarted       // HA has started their guests, or has had the time for that
	PhaseRecovered       // the danger is over
	PhaseEnded           // the cluster has been stable for the recovery period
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

// Covers reports whether a notification in this phase makes a later update unnecessary. Each node counts its own alarms, and
// finds at a different time that the cluster is unstable. Without this rule, each node would send its own sequence of updates.
func (p Phase) Covers(update Phase, d Detail) bool {
	switch p {
	case PhaseUnstable:
		return (update != NoPhase && update <= p && !d.Lasting) || update == PhaseRecovered
	case PhaseLastLink:
		return update == p && !d.Lasting
	case PhaseRecovered:
		return update == p
	}

	return false
}

// Bad reports whether the danger lasts in this phase.
func (p Phase) Bad() bool { return p > NoPhase && p < PhaseRecovered }
