package checker

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ClusterStatus says how safe the cluster is now, and what each next failure would cost. Users and the JSON call it the
// standing, and docs/standing.md explains it.
type ClusterStatus struct {
	// Diagnosis names the situation.
	Diagnosis Diagnosis `json:"diagnosis,omitempty"`

	State  Safety      `json:"state"`
	Ground ReasonCode  `json:"ground"` // why it has this state
	Reason format.Text `json:"reason"` // the same in a sentence; for Safe: what may fail
	Detail format.Text `json:"detail"` // the consequence, or what is missing; may be empty

	// Headline is Reason as the views show it: without the effects that follow a fault, and with the time left in a
	// countdown.
	Headline format.Text `json:"headline,omitzero"`

	// Summary says who runs and who does not, in clauses, while a cut divides the cluster or quorum is forced. Reason
	// and Headline then consist of these.
	Summary []format.Text `json:"summary,omitempty"`

	// Lapses names the protection that is missing: first HA that is switched off, then members whose agent is away, maintenance,
	// emergency timers and failing replications. With DiagnosisSafe, Reason begins with them.
	Lapses []format.Text `json:"lapses,omitempty"`

	// Incident is the key of the open incident to repair first, which has the fault and its effects.
	Incident string `json:"incident,omitempty"`

	// Instruction is the one thing to do: what prevents the reset that the headline announces, or else what that
	// incident asks for. Advice has its words.
	Instruction incident.Instruction `json:"instruction,omitzero"`
	Advice      format.Text          `json:"advice,omitzero"`

	// Emergency is the emergency step while it is needed, and then the way back from it. No message has it.
	Emergency *Emergency `json:"emergency,omitempty"`

	// Next has the failures, the worst first. It is empty while this node has no quorum or its membership is changing.
	Next       []NextFailure `json:"next"`
	SpareNodes int           `json:"spare_nodes"` // how many arbitrary nodes may certainly fail at once

	// Reserves says for the nodes and sites in Next whether the others can carry HA's guests, the weakest first.
	Reserves []Reserve `json:"reserves,omitempty"`

	// SinglePoints are the names of the failures in Next after which no node has quorum.
	SinglePoints []string `json:"single_points,omitempty"`

	// NoWatchdog says that nothing resets a node without quorum, because there is neither Proxmox VE nor SBD.
	NoWatchdog bool `json:"no_watchdog,omitempty"`

	Present *whatif.Present `json:"present,omitempty"` // how the cluster differs from a healthy one; absent: unknown
	Ports   []whatif.Port   `json:"ports,omitempty"`   // of this node, that several links use
	Ceph    *whatif.Ceph    `json:"ceph,omitempty"`    // its monitors and pools; absent: ceph.conf names no monitor
	Cabling *Cabling        `json:"cabling,omitempty"` // absent: this node's ports are unknown

	// Machines has the cabling of this node and of those whose agents tell it.
	Machines []Machine `json:"machines,omitempty"`

	// Disks has the system disks that are known to have a fault.
	Disks []NodeDisk `json:"disks,omitempty"`

	// immediate is nil unless the state or the action is only being held: see Immediate.
	immediate *ClusterStatus
}

// Immediate returns the status as it would be if a better state or another action did not have to last for some seconds.
// Notifications use it, because nothing corrects them a moment later.
func (s *ClusterStatus) Immediate() *ClusterStatus { return cmp.Or(s.immediate, s) }

// KeepImmediate saves the status for Immediate, before the state or the action is replaced by an earlier one.
func (s *ClusterStatus) KeepImmediate() {
	if s.immediate == nil {
		s.immediate = new(*s)
	}
}

// Cabling says what else the ports of a node's links carry, and their state.
type Cabling struct {
	DeviceKnown bool  `json:"device_known"`           // there is a quorum device, and the port of the path to it is known
	DeviceLinks []int `json:"device_links,omitempty"` // the links that use that port

	// UnknownLinks has the links below which no port was found. They may share one with any other.
	UnknownLinks []int `json:"unknown_links,omitempty"`

	Switches []Uplink    `json:"switches,omitempty"` // as far as LACP or LLDP names them
	Faults   []PortFault `json:"faults,omitempty"`

	// LinkPorts has the only physical port of each link, or else its interface. Only the node itself knows them.
	LinkPorts map[int]string `json:"-"`

	Users *LinkUsers `json:"users,omitempty"` // absent: the agent does not tell
}

// Emergency is a step for somebody who is logged in to a node.
type Emergency struct {
	Text    format.Text `json:"text"`
	Command string      `json:"command,omitempty"` // one line for a shell, which reaches all nodes that need it
}

// Parts of a Standing that package whatif defines.
type (
	NextFailure = whatif.NextFailure
	FailureCost = whatif.Cost
)

// Safety is the state of a Standing.
type Safety = format.Enum[safetyWords]

// The states of a Standing.
const (
	SafetyUnknown Safety = iota // data that decides is missing
	Safe                        // none of the others
	Recovering                  // all faults have ended, and an incident is in its calm period
	AtRisk                      // a fault makes the next failure cost more, or a token loss is expected soon
	NotSafe                     // a node has lost quorum, or is about to lose it or to reset
)

type safetyWords struct{}

func (safetyWords) Words() []string {
	return []string{"unknown", "safe", "recovering", "at-risk", "not-safe"}
}

// ReasonCode is the kind of reason for the state of a ClusterStatus. The JSON calls it the ground.
type ReasonCode string

// The reason codes, by state.
const (
	ReasonReset    ReasonCode = "reset"     // NotSafe: the watchdog of a node counts down
	ReasonSplit    ReasonCode = "split"     // NotSafe: Report.Outcome has the details
	ReasonNoQuorum ReasonCode = "no-quorum" // NotSafe: a node says that it has no quorum
	ReasonForming  ReasonCode = "forming"   // NotSafe: the ring has lost its token, and has not formed again
	ReasonHALink   ReasonCode = "ha-link"   // NotSafe: the last link is too bad for HA
	ReasonLost     ReasonCode = "lost"      // NotSafe: a node is outside of the membership, and has not left cleanly

	ReasonDeadPair    ReasonCode = "dead-pair"    // AtRisk: two members have no link, although the ring runs
	ReasonFailingLink ReasonCode = "failing-link" // AtRisk: some members have only a link that loses or delays packets
	ReasonNextFailure ReasonCode = "next-failure" // AtRisk: a failure would cost more than in the healthy cluster
	ReasonTokenLoss   ReasonCode = "token-loss"   // AtRisk: a token loss is expected soon
	ReasonCeph        ReasonCode = "ceph"         // AtRisk: the members have too few of Ceph's monitors
	ReasonDevice      ReasonCode = "device"       // AtRisk: a member has lost the quorum device, or its path to it is failing
	ReasonHA          ReasonCode = "ha"           // AtRisk: HA stays disarmed, or its manager or an LRM does not work, or a disk or a storage that it needs, or guests wait for it

	ReasonCalm ReasonCode = "calm" // Recovering, or AtRisk if a fault goes on: an incident is in its calm period
	ReasonNone ReasonCode = "none" // Safe

	ReasonNoCorosync ReasonCode = "no-corosync" // SafetyUnknown: the local Corosync does not answer
	ReasonUnobserved ReasonCode = "unobserved"  // SafetyUnknown: nobody measures a link or the device, and that decides
	ReasonLimit      ReasonCode = "limit"       // SafetyUnknown: the model does not support this cluster
)

// Word returns a state as people read it: "Not safe", "At risk", "Recovering", "Safe" or "Unknown".
func (s *ClusterStatus) Word() string {
	return format.Word([]string{"Unknown", "Safe", "Recovering", "At risk", "Not safe"}, int(s.State))
}
