package outage

import (
	"slices"
	"time"
)

// Danger is what endangers the cluster at one instant, as one node sees it. The zero value has no threat, and no evidence
// that all is well.
type Danger struct {
	// Threats are the present reasons for an alarm.
	Threats []Threat

	// Settled says that all members of this ring have quorum, and that none is about to leave it.
	Settled bool

	// OthersUnsettled says that another side of a partition is heard over the management network, and has no result yet.
	OthersUnsettled bool

	// SettledAt is when this side got its result, if another side is heard over the management network. It is zero otherwise.
	SettledAt time.Time

	// Near says that quorum or a watchdog is at risk, or was a moment ago. Notifications about any recovery wait meanwhile.
	Near bool

	// Decided says that nodes are missing, and that Corosync has decided whether this side has quorum. Until then that is a
	// prediction.
	Decided bool

	// Loses says that this node has no quorum, or is expected to lose it.
	Loses bool

	// Repaired says that the network works again, but the ring has not re-formed yet or a watchdog is still counting down.
	Repaired bool

	// FaultyLastLink says that the only working link between two nodes has packet loss or high latency.
	FaultyLastLink bool

	// HasBackup says that the threat BadLink would end if Corosync used a backup link.
	HasBackup bool

	// Rebooting is true while nodes that were fenced because of such a link have not rejoined yet.
	Rebooting bool
}

// Threat is one reason for an alarm.
type Threat struct {
	Kind ThreatKind
	Node uint32 // It is 0 for a threat to the ring as a whole.

	// Since is when the threat began or was first predicted. A notification from after that time covers the threat.
	Since time.Time

	// Near says that a countdown is about to end, and Own that a fault of the node itself causes it.
	Near, Own bool
}

func (t Threat) sameAs(other Threat) bool { return t.Kind == other.Kind && t.Node == other.Node }

// ThreatKind is the kind of a Threat.
type ThreatKind uint8

// The kinds of threats.
const (
	CutOff    ThreatKind = iota + 1 // members are about to leave the ring
	Stuck                           // the ring does not form again
	Lost                            // the ring has lost a member
	NoQuorum                        // this node has lost its quorum, and no shutdown explains that
	Forced                          // this node has quorum only because somebody has lowered the expected votes
	Countdown                       // the watchdog of a node counts down
	BadLink                         // HA depends on a link that is too unreliable for it
)

// Has reports whether there is a threat of a kind.
func (d *Danger) Has(kind ThreatKind) bool {
	return slices.ContainsFunc(d.Threats, func(t Threat) bool { return t.Kind == kind })
}

// Find returns the threat of a kind to a node, or nil.
func (d *Danger) Find(kind ThreatKind, node uint32) *Threat {
	if k := slices.IndexFunc(d.Threats, Threat{Kind: kind, Node: node}.sameAs); k >= 0 {
		return &d.Threats[k]
	}

	return nil
}

// newest returns when the newest threat began. It is zero if there is none.
func (d *Danger) newest() (since time.Time) {
	for _, t := range d.Threats {
		if t.Since.After(since) {
			since = t.Since
		}
	}

	return since
}
