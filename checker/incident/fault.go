package incident

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Fault is what is broken, without its effects. Its incident has its Kind.
type Fault struct {
	// Where is the part of the cluster that is broken.
	Where Target `json:"where,omitzero"`

	// Text says in one clause what is broken.
	Text format.Text `json:"text"`

	// Past is the same clause for the time after the incident.
	Past format.Text `json:"past"`
}

// HAFault is a fault of Proxmox VE's HA that gets no node fenced.
type HAFault string

// The faults of HA. The last three are the manager's words for the state in which guests stay.
const (
	HAManager  HAFault = "manager" // no CRM writes the manager's status
	HALRM      HAFault = "lrm"     // an LRM does not write its status
	HAFence    HAFault = "fence"
	HARecovery HAFault = "recovery"
	HAError    HAFault = "error"
)

// Target is a part of the cluster: where a fault is, or what an instruction is about.
type Target struct {
	// Kind says which of the other fields count.
	Kind TargetKind `json:"kind"`

	// Nodes are the nodes themselves, or those at one end of the paths.
	Nodes []model.NodeRef `json:"nodes,omitempty"`

	// Across are the nodes at the other end of the paths.
	Across []model.NodeRef `json:"across,omitempty"`

	// EitherEnd is true if the agent cannot tell whether the fault is at Nodes or at Across.
	EitherEnd bool `json:"either_end,omitempty"`

	// Sites are the sites that consist of exactly these nodes, sorted by name.
	Sites []string `json:"sites,omitempty"`

	// Link is the link of the paths, or AllLinks.
	Link int `json:"link"`

	// Address is the host of the quorum device, if the target concerns that.
	Address string `json:"address,omitempty"`
}

// TargetKind is the kind of a Target. A later version may add kinds, as it may to all lists of words in this package.
type TargetKind string

// The kinds of targets that are hosts.
const (
	TargetNodes    TargetKind = "nodes"     // Nodes
	TargetSite     TargetKind = "site"      // Nodes, which are one site
	TargetAllNodes TargetKind = "all-nodes" // Nodes, which are all that run Corosync
	TargetDevice   TargetKind = "device"    // the host of the quorum device
)

// The kinds of targets that are paths.
const (
	TargetPath    TargetKind = "path"    // between one node and one across
	TargetLine    TargetKind = "line"    // between two sites
	TargetUplink  TargetKind = "uplink"  // between one site and the nodes across
	TargetNetwork TargetKind = "network" // between Nodes and the nodes across
	TargetSwitch  TargetKind = "switch"  // all paths of Nodes, also those among them
	TargetCluster TargetKind = "cluster" // all paths
)

// Effect is one thing that a fault has done, does, or may do.
type Effect struct {
	Kind EffectKind  `json:"kind"`
	Text format.Text `json:"text"`
}

// EffectKind is the kind of an Effect.
type EffectKind string

// The kinds of effects.
const (
	EffectTokenLost   EffectKind = "token-lost"   // Incident.TokenLosses has the number
	EffectUnsettled   EffectKind = "unsettled"    // the ring forms again and again
	EffectLastLink    EffectKind = "last-link"    // no other link works there
	EffectOutlook     EffectKind = "outlook"      // Incident.Outlook has the figures
	EffectFlaps       EffectKind = "flaps"        // Line.Flaps or the Verdict has the number
	EffectAtStake     EffectKind = "at-stake"     // the impact of a further failure
	EffectMayFence    EffectKind = "may-fence"    // the link is too unreliable for HA, and must not become the only one
	EffectOutcome     EffectKind = "outcome"      // the Outcome of the Report has the figures
	EffectCountdown   EffectKind = "countdown"    // a watchdog counts down; see Incident.Resets
	EffectReset       EffectKind = "reset"        // what came of a countdown
	EffectGuests      EffectKind = "guests"       // guests go down, or went down
	EffectVotes       EffectKind = "votes"        // votes are missing, or uncertain
	EffectLastKnown   EffectKind = "last-known"   // the present state is unknown
	EffectSecondFault EffectKind = "second-fault" // the incident has another fault
	EffectOther       EffectKind = "other"        // none of these
)

// Effect returns the text of an incident's first effect of a kind. It is empty if there is none.
func (i *Incident) Effect(kind EffectKind) format.Text {
	for _, e := range i.Effects {
		if e.Kind == kind {
			return e.Text
		}
	}

	return format.Text{}
}

// Includes reports whether the words for the target include a path.
func (t Target) Includes(p Path) bool {
	has := func(nodes []model.NodeRef, id uint32) bool {
		return slices.ContainsFunc(nodes, func(n model.NodeRef) bool { return n.ID == id })
	}
	joins := func(near, far uint32) bool { return has(t.Nodes, near) && has(t.Across, far) }

	switch {
	case t.Link != AllLinks && t.Link != p.Link:
		return false
	case t.Kind == TargetPath, t.Kind == TargetLine, t.Kind == TargetNetwork && len(t.Nodes) > 1:
		return joins(p.A, p.B) || joins(p.B, p.A)
	case t.Kind == TargetNetwork:
		return has(t.Nodes, p.A) || has(t.Nodes, p.B)
	}

	return true
}
