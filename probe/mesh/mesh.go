// Package mesh encodes the bulletin that agents put into their full-size probes: a summary of each node's own paths.
// With it, every agent has the complete matrix within a second, without another protocol.
//
// # Format
//
// A PeerStatus starts with a version byte, a byte of flags and its fields as unsigned varints. Its durations are in
// milliseconds, Interval in microseconds. Each peer follows with its nodeid, its number of links and 11 bytes per link.
// 31 peers with three links and nodeids below 128 take about 1,130 bytes. Durations of paths are rounded to 1/2048 of
// their value, at least a microsecond, and the loss ratio to 1/65535.
//
// Agents of the last release must read it during an upgrade. So the layout remains that of version 4, and later fields
// (Troubles, Queues, Rises, Counters, Incidents, Receivers, Notices, Silence, Cabling, Disk, Inventory) are stored in additions, which a decoder may skip: see
// appendAdditions. Later versions may only add fields. Decode ignores those that it does not support.
//
// # Deliveries
//
// A PeerStatus also says what happened to each packet that the author received, or should have received, from its peers in the
// last two seconds, slot by slot. Two bits per path cover the common cases: all arrived as usual, all were lost, or
// nothing is known. Other paths take a few more bytes, for the shorter of a bitmap of lost slots and a list of runs of
// usual, late, lost and unknown slots. Delays of late packets are rounded to 1/32.
//
// # Large clusters
//
// If not all paths fit, those that are not Up, are down according to knet, or lost packets come first. The others take
// turns by PeerStatus.Sequence, so that each is included every few bulletins. Partial is then set, and WithEarlierPaths adds
// the missing ones.
package mesh

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/counters"
)

const (
	// CurrentFor is how long after its arrival a PeerStatus describes the present. Full-size probes carry one every half
	// second, so a few of them may be lost. Whatever decides about quorum, incidents or messages uses this limit.
	CurrentFor = 3 * time.Second

	// UsableFor is the longer limit for copies that are renewed only about once a second, such as the rows of the mesh
	// in a Report, and for what rarely changes, such as a peer's configuration.
	UsableFor = CurrentFor + 2*time.Second
)

// PeerStatus is the state of one node and of its own paths. The manual calls it a bulletin.
type PeerStatus struct {
	Node           uint32        // nodeid of the author
	Sequence       uint32        // increases with each new PeerStatus of one run of the agent
	Interval       time.Duration // of its token-sized probes
	Leaving        bool          // its agent is being stopped on purpose: the following silence is not a downtime
	Corosync       bool          // its Corosync runs and responds
	Quorate        bool          // valid if Corosync is set
	RingRep        uint32        // its ring id
	RingSeq        uint64
	Members        int           // of its membership; 0 while its ring is forming
	Token          time.Duration // its effective token
	ConfigVersion  uint64
	Pause          time.Duration  // longest stall of this host in the last 10 s
	PauseAgo       time.Duration  // how long ago that ended
	Partial        bool           // some Paths did not fit into this PeerStatus; set by Encode
	DeliveryWindow DeliveryWindow // which slots In and Out of Paths cover
	Paths          []Path
	Troubles       []Trouble // of Paths, at most 32
	Queues         []Queue   // that explain Troubles, at most 8
	Rises          []Rise    // of Paths, at most 16

	Counters     []counters.Counter // of the author that rose in the last 10 s, at most counters.Most
	Incidents    []Incident         // open at the author, at most 8
	Receivers    []Receiver         // of the author's notifications, at most 16
	Notices      []Notice           // newest first; each PeerStatus holds a few, the others take turns
	Silence      Silence
	Acknowledged []Ack // at most 2; the others take turns
	Device       Device
	Watchdog     Watchdog // of the author's node
	Cabling      Cabling  // A PeerStatus may leave it out for lack of room.
	Disk         Disk
	Inventory    Inventory // It has the room that all else leaves.

	// MitigationStep numbers the setting that the author proposes for the corosync.conf with the checksum MitigationFile; 0: none.
	MitigationStep uint8
	MitigationFile uint32

	// Hangs says that its Corosync has not ended, but does not respond.
	Hangs bool

	// Relieved says that its Corosync runs with the timers of the emergency step.
	Relieved bool

	// NeedsRestart says that its Corosync lacks the netmtu of corosync.conf, which no reload applies.
	NeedsRestart bool

	// UsesManagement says that the author also sends its bulletins over the management network.
	UsesManagement bool
}

// DeliveryWindow describes the slots whose deliveries a PeerStatus contains.
type DeliveryWindow struct {
	Slot   time.Duration // length of a slot of the author's timeline; zero: no deliveries
	Next   uint64        // number of the slot after the newest one, in the author's timeline
	Clock  uint32        // start of that slot: milliseconds of the clock that stamps the author's probes, modulo 2^32
	Window int           // number of slots, up to 64
	Lag    int           // slots at the end of an interrupted path that are still undecided, because nothing newer arrived
}

// Path is the author's view of one link to one peer.
type Path struct {
	Node      uint32 // the peer
	Link      int
	State     State
	KnetDown  bool          // the author's knet reports the link as disconnected
	KnetTurn  uint32        // when KnetDown last changed, if that was recent, by the clock of DeliveryWindow.Clock; 0: unknown
	Gap       time.Duration // current time without a round trip, 0 when healthy
	SilentFor time.Duration // current time since anything arrived from the peer
	WorstGap  time.Duration // in the last minute
	RTT       time.Duration // smoothed
	LossRatio float64       // in the last 10 s, [0,1]
	In        Record        // packets from the peer to the author
	Out       *Record       // packets from the author to the peer, if no agent runs at the peer
}

// Record holds the deliveries of the packets of a path in Window slots that end Lag slots before DeliveryWindow.Next.
type Record struct {
	Lag  int   // up to 63
	Runs []Run // oldest first; nil: nothing is known. Decode lets paths share them
}

// Run is a number of consecutive slots with the same delivery.
type Run struct {
	Slots    int
	Delivery Delivery
	Delay    time.Duration // one-way delay; valid if Delivery is Late
}

// Delivery is what happened to a packet.
type Delivery uint8

// The values of Delivery.
const (
	Usual Delivery = iota // arrived, after about half of the path's RTT
	Late                  // arrived, after Delay
	Lost
	UnknownDelivery
)

// State is the author's judgement of a path.
type State uint8

// States of a path.
const (
	Unknown State = iota // nothing received yet, or not probed
	Up
	Degraded
	Down
)
