package checker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Outcome is the effect of the present cuts: what has happened, or what will happen if they last.
type Outcome struct {
	Happened   bool        `json:"happened"`   // Corosync's membership has changed; false: it will if the cut lasts
	Since      time.Time   `json:"since"`      // when the cut began
	Partitions []Partition `json:"partitions"` // the local one first
	Keeps      []NodeRef   `json:"keeps"`      // nodes that keep (or have) quorum
	Loses      []NodeRef   `json:"loses"`      // nodes that lose it

	// Undecided are the nodes of which this node cannot know that: the quorum device decides, the ring cannot agree, or
	// this node hears nobody.
	Undecided []NodeRef `json:"undecided,omitempty"`

	Transitive   bool        `json:"transitive"`           // false: some nodes reach both sides; the ring cannot agree and re-forms again and again
	TokenLossIn  Seconds     `json:"token_loss_in"`        // earliest, from now; 0: due or over
	MembershipIn Seconds     `json:"membership_in"`        // earliest new membership without the other side
	ResetCost    *ResetCost  `json:"reset_cost,omitempty"` // cost of the resets; absent: Proxmox VE's HA is unknown
	Text         format.Text `json:"text"`

	// Effect is Text without the opening that says whether it has happened.
	Effect format.Text `json:"effect,omitzero"`
}

// Partition is one set of nodes that reach each other.
type Partition struct {
	Nodes   []NodeRef `json:"nodes"`
	Local   bool      `json:"local,omitempty"`
	Quorate bool      `json:"quorate"` // false with BasisUnknown
	Votes   int       `json:"votes"`
	Needed  int       `json:"needed"`
	Reason  string    `json:"reason"`
	Basis   Basis     `json:"basis"`

	// Apart says that the partition has already left the ring of this node.
	Apart bool `json:"apart,omitempty"`

	// Certain says that a prediction comes true unless something else fails or is repaired.
	Certain bool `json:"certain,omitempty"`

	// WithDevice is the number of votes if the quorum device votes for the partition. It is set if that decides, and is
	// unknown.
	WithDevice int `json:"with_device,omitempty"`
}

// Basis says where a statement comes from.
type Basis = format.Enum[basisWords]

// The values of a Basis.
const (
	BasisPredicted Basis = iota // a model, from the present state
	BasisObserved               // this node's Corosync, or a current bulletin
	BasisUnknown                // neither
)

type basisWords struct{}

func (basisWords) Words() []string { return []string{"predicted", "observed", "unknown"} }

// Quorum says what happens to the quorum of a partition.
func (o *Outcome) Quorum(p Partition) Statement {
	s := Statement{Who: SubjectOf(p.Nodes), Verb: LosesQuorum, Coming: !o.Happened && !p.Apart && p.Basis != BasisObserved}
	if p.Quorate {
		s.Verb = KeepsQuorum
	}

	switch {
	case p.Basis == BasisUnknown:
		s.Hedge = Possibly
	case p.Basis == BasisPredicted:
		s.Hedge = ProbablyIf(!s.Coming || !p.Certain)
	}

	return s
}

// Decided reports whether Corosync has decided about the side of the reporting node.
func (o *Outcome) Decided() bool {
	return o.Happened && len(o.Partitions) > 0 && o.Partitions[0].Basis == BasisObserved
}

// SetEffect sets Effect and Text.
func (o *Outcome) SetEffect(effect format.Text) {
	o.Effect = effect
	if o.Happened {
		o.Text = format.Textf("the cluster has split: %s", effect)
	} else {
		o.Text = format.Textf("if this lasts: %s", effect)
	}
}

// SidesText describes the quorum of each partition of an Outcome.
type SidesText struct {
	Outcome
	Expected int // votes
}

func (o SidesText) String() string {
	var clauses []string
	for _, p := range o.Partitions {
		clauses = append(clauses, o.clause(p))
	}

	quorate := slices.DeleteFunc(slices.Clone(o.Partitions), func(p Partition) bool { return !p.Quorate })
	switch {
	case len(quorate) == 0 && len(o.Undecided) == 0:
		clauses = append(clauses, "no side would have quorum")
	case len(quorate) > 1:
		clauses = append(clauses, "this is a split brain, and guests may run twice")
	}
	if !o.Transitive {
		clauses = append(clauses, "but some nodes still reach both sides, so the nodes cannot agree on a membership and the ring will keep re-forming")
	}
	return strings.Join(clauses, "; ")
}

// clause describes one partition.
func (o SidesText) clause(p Partition) string {
	s := o.Quorum(p)
	s.Who.Name = ListAllNodes(p.Nodes)

	switch {
	case p.WithDevice > 0:
		return fmt.Sprintf("the QDevice decides about %s: quorum with its vote (%d of %d), none without it (%d of %d)",
			s.Who.Name, p.WithDevice, o.Expected, p.Votes, o.Expected)
	case p.Basis == BasisUnknown:
		return "the quorum of " + s.Who.Name + " is unknown: they may also have lost contact with each other"
	case p.Quorate && p.Votes > o.Expected: // Somebody has lowered the expected votes of this side.
		return fmt.Sprintf("%s with %d votes", s, p.Votes)
	case p.Quorate:
		return fmt.Sprintf("%s with %d of %d votes", s, p.Votes, o.Expected)
	}
	return fmt.Sprintf("%s (%d of %d votes, %d needed)", s, p.Votes, o.Expected, p.Needed)
}
