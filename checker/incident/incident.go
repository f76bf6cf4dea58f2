package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Incident is one fault, from its first symptom to the end of its recovery period: what is broken, why, how severe it is, and what
// it has cost. It has the same Key on every node. A Step does not change Incidents that were returned before.
type Incident struct {
	Key      string      `json:"key"` // describes Named
	Title    format.Text `json:"title"`
	Advice   format.Text `json:"advice,omitzero"` // the one thing to do now, on this node's side; empty once it has ended
	Place    Place       `json:"place"`
	Across   []uint32    `json:"across,omitempty"` // nodes at the other ends of the bad paths, ascending
	Ends     []uint32    `json:"ends,omitempty"`   // nodes of Place.Side whose paths are bad, ascending
	Cause    Cause       `json:"cause"`
	Severity Severity    `json:"severity"` // follows the level of its place; Info: the fault is only noted
	Worst    Severity    `json:"worst"`    // since it opened

	Since          time.Time      `json:"since"`          // first symptom
	Opened         time.Time      `json:"opened"`         // when it was first shown here
	Ended          time.Time      `json:"ended,omitzero"` // zero: open
	RecoveryPeriod format.Seconds `json:"calm"`           // how long the fault must stay away before the incident ends
	LastEvidence   time.Time      `json:"warned"`         // newest evidence that was at least a warning
	Paged          time.Time      `json:"paged,omitzero"` // newest evidence of something critical
	Bad            format.Seconds `json:"bad"`            // total time with evidence
	Quiet          format.Seconds `json:"longest_quiet"`  // longest time between two pieces of evidence

	// Period is the time of the fault itself.
	Period Period `json:"period,omitzero"`

	// Unmeasured are the times in which this node's agent did not run, just before the incident or while it was open.
	Unmeasured []policy.Span `json:"unmeasured,omitempty"`

	TokenLosses int            `json:"token_losses,omitempty"`
	Lost        []uint32       `json:"lost,omitempty"`       // members that the ring has lost because of it, and that are still missing
	NoQuorum    bool           `json:"no_quorum,omitempty"`  // here, at present
	Silent      bool           `json:"silent,omitempty"`     // at present nothing passes on any of its paths
	WorstGap    format.Seconds `json:"worst_gap,omitempty"`  // longest time for which a path carried nothing, or a host stalled
	Loss        float64        `json:"loss_ratio,omitempty"` // highest loss of a path, as a share of its round trips
	Reason      string         `json:"reason,omitempty"`     // what explains it, according to counters, tasks and routes
	Outlook     *Outlook       `json:"outlook,omitempty"`    // expected losses of the ring if it stays as it is; null: unknown
	Muted       string         `json:"muted,omitempty"`      // why there are no notifications about it
	Split       time.Time      `json:"split,omitzero"`       // start of the first network partition that it caused; zero: none
	Timeline    []Event        `json:"timeline"`             // oldest first

	// Fault, Effects and Reason are the parts of Title.
	Fault   Fault    `json:"fault,omitzero"`
	Effects []Effect `json:"effects,omitempty"`

	// Returned is when the fault last recurred during the recovery period. It is zero if it never has.
	Returned time.Time `json:"returned,omitzero"`

	// Removed is when its nodes or its link left corosync.conf, which ends it. It is zero if they have not.
	Removed time.Time `json:"removed,omitzero"`

	// Impact is zero unless the incident is the entry of an outage, which represents the outage in the history: see entry.go.
	outage.Impact

	// FenceCause is nil unless a network fault has started a fencing countdown or got nodes fenced: see fence_cause.go.
	FenceCause *FenceCause `json:"fence_cause,omitempty"`

	// PartOf is the key of the entry of an outage, if this incident explains a part of that outage. It then has no alert of its own.
	PartOf string `json:"part_of,omitempty"`

	// LongestStall is the longest stall of a host that belongs to the incident.
	LongestStall format.Seconds `json:"longest_stall,omitempty"`

	// OnlyCorosync says that in the newest of those stalls only Corosync stalled, while the rest of its host ran.
	OnlyCorosync bool `json:"only_corosync,omitempty"`

	// Queue is the queue that delays the packets. It is zero if none is known.
	Queue Queue `json:"queue,omitzero"`

	// Instruction is the value that Advice puts into words. It is zero once the incident has ended.
	Instruction Instruction `json:"instruction,omitzero"`

	// Kind is what the incident is about. Cause is the nearest value that released programs understand.
	Kind Kind `json:"kind,omitempty"`

	// Peak is zero unless the incident is that of a Condition.
	Peak Peak `json:"peak,omitzero"`

	// Line is the persistent packet loss, gaps or delays of its paths, if any are known.
	Line *PersistentFault `json:"line,omitempty"`

	// Unusual is nil unless the latency of its paths is unusually high. It has the figures of the worst path.
	Unusual *policy.Rise `json:"unusual,omitempty"`

	// Verdict has the level of its place, and the episodes that have raised it. It is zero for a condition.
	Verdict policy.Assessment `json:"verdict,omitzero"`

	// Course says whether its fault lasts.
	Course Course `json:"-"`

	// Steady says that the incident stays open because its Line is expected to cause token timeouts, or is too lossy for a backup
	// link.
	Steady bool `json:"steady,omitempty"`

	// Tolerated says that its Line lasts, and that Corosync tolerates it.
	Tolerated bool `json:"tolerated,omitempty"`

	// Outdated says that no probes measure the fault now, so that the incident is based on its last measurement.
	Outdated bool `json:"outdated,omitempty"`

	// Helped is when new timers made the token timeouts of a Steady incident far rarer, though not rare enough.
	Helped time.Time `json:"helped,omitzero"`

	// Probes is the count of the newest lossy period of its paths. A Line later replaces it.
	Probes period.Count `json:"probes,omitzero"`

	// Figure has the numbers that its text shows.
	Figure Figure `json:"figure,omitzero"`

	// MutedBy is Muted without the reason that a person has typed.
	MutedBy string `json:"muted_by,omitempty"`

	// Parts names the ports, disks and guests that have the fault of a condition. Only acknowledgements read it.
	Parts []string `json:"-"`

	// Unacknowledged is when its acknowledgement ended because the fault got worse. It is zero if that has not happened.
	Unacknowledged time.Time `json:"-"`

	Evidence map[Cause]format.Seconds `json:"evidence"`              // how long there were symptoms of each cause, summed over paths
	Named    Place                    `json:"named"`                 // the place that Key describes
	Former   []string                 `json:"former_keys,omitempty"` // other keys that it has had, here or on another node

	seen           []Path    // its bad paths since the agent started, sorted
	part           *Part     // what is broken, if that is less than its Place
	symptomAt      time.Time // of its newest symptom; unlike LastEvidence, costs and peers' incidents do not renew it
	repeatedAt     time.Time // of its newest symptom that only repeats the last measurement
	caused         time.Time // of its newest symptom, apart from links that knet has down because of another cause
	stalled        time.Time // of its newest symptom of a stall
	stopped        time.Time // of the newest evidence that its Corosync does not run
	brief          bool      // none of its stalls was long enough for a warning
	renewed        time.Time // when the newest cut of its place began; zero: at Since
	costlyAtPeer   time.Time // when a peer last found that its persistent fault causes token timeouts
	replacedLineAt time.Time // start of the cut that has replaced a persistent fault under this key; zero: none has
	disputed       time.Time // since when a peer has had another place for the same fault; zero: none has

	episodes   []policy.Episode // of this Step
	endangered time.Time        // when it last partitioned the cluster, was about to, or caused a fencing countdown
	counted    []uint32         // the nodes whose newest countdowns it explains
	unlinkedAt time.Time        // when knet last had a link down for longer than a flap
	delayedAt  time.Time        // of its newest symptom of delay
	pastLine   *PersistentFault // the last Line, once the loss analysis no longer finds it

	unusualAt   time.Time    // when it was last given Unusual
	pastUnusual *policy.Rise // the last Unusual, once the latency is back to normal

	losing      policy.Span   // of its newest symptoms of loss without a break
	ofPeriods   policy.Span   // the times last taken from the periods of its paths, which may still correct them
	stallLength time.Duration // of its newest stall
	flowsTimed  bool          // this node knows when its faulty flows last lost a packet; bulletins lack that time

	bootingAt time.Time // when nodes that it has fenced were last booting

	lastCounts counts // from before its level fell, or from a file

	inactive    bool          // its evidence has faded, so no new symptom or cost is attributed to it: see inactive.go
	causeBefore Cause         // its cause before it last recurred
	gap         time.Duration // WorstGap since the fault last began
}

// Cause is the kind of a fault.
type Cause int

// Causes of incidents, the least specific first. The last four concern a node itself.
const (
	Unknown   Cause = iota // the ring lost something, and nothing explains it
	Knet                   // probes pass, but knet has taken the link down
	Cut                    // nothing passes
	Loss                   // packets are lost
	Delay                  // packets are late
	MTU                    // large packets are lost
	Flows                  // packets of some flows are lost: a member of a bond, or one of several equal-cost paths
	Stall                  // the host stalled
	Interface              // the host cannot send
	Corosync               // Corosync does not run
	Watchdog               // a fault of pmxcfs or of an HA daemon keeps the node from renewing its watchdog
	causes
)

// Causes of a Condition. Bulletins do not contain them.
const (
	DeviceUnreachable Cause = causes + iota // the server of the quorum device does not answer, or its port is closed
	DeviceLoss                              // the path to it loses packets
	DeviceStopped                           // corosync-qdevice does not run
	DeviceRefused                           // the server does not accept a node
	DeviceHeuristics                        // a node's heuristics fail
	NoSpareVote                             // votes have been missing for long, so that no node may fail
)

// CauseOf returns the cause with a number from a bulletin, or Unknown if only a later version has it.
func CauseOf(number uint8) Cause {
	if Cause(number) >= causes {
		return Unknown
	}
	return Cause(number)
}

var causeNames = []string{
	"unknown", "knet", "cut", "loss", "delay", "mtu", "flows", "stall", "interface", "corosync", "watchdog",
	"device-unreachable", "device-loss", "device-stopped", "device-refused", "device-heuristics", "no-spare-vote",
}

// String returns the cause's name.
func (c Cause) String() string { return format.Word(causeNames, int(c)) }

// MarshalText writes String.
func (c Cause) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText reads what MarshalText wrote. A word of a later version is read as Unknown.
func (c *Cause) UnmarshalText(b []byte) error {
	*c = Unknown
	if i, err := format.ParseWord("cause", causeNames, b); err == nil {
		*c = Cause(i)
	}
	return nil
}

// IsLocal reports whether the cause lies in a node itself, not in the paths to it.
func (c Cause) IsLocal() bool { return c >= Stall && !c.Condition() }

// Condition reports whether the cause is that of a Condition, which has no effect on the paths and the token of the ring.
func (c Cause) Condition() bool { return c >= causes }

// IsStatistical reports whether evidence of this cause is based on many probes, so that it counts immediately.
func (c Cause) IsStatistical() bool { return c >= Loss && c <= Flows }

// IsLossOrDelay reports whether the cause affects random packets, so that its effect on the ring has to be simulated.
func (c Cause) IsLossOrDelay() bool { return c == Loss || c == Delay }

// Outlook is what the ring is expected to lose if the bad paths stay as they are.
type Outlook struct {
	TokenLoss  forecast.Rate `json:"token_loss"`
	Split      forecast.Rate `json:"split"`
	QuorumLoss forecast.Rate `json:"quorum_loss"`
}
