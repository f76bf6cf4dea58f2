// Package stats computes the statistics of one probed path from its events: loss by direction, delivery gaps, bursts, RTT
// quantiles and jitter, over sliding windows. It has no clock; times are arguments.
//
// Pass events to a Path (Sent, Departed, Waited, Held, Reply, Heard, Corrupt, HostPause, PeerPause) and call Summary.
//
// # Fate of a probe
//
// A probe is overdue after SRTT + 4 RTTVAR (RFC 6298 section 2) + 10 ms without a reply. SRTT here includes the
// reflector's residence time. The probe is lost after four SRTT, but at least 1 s and at most 5 s; earlier if a newer
// one was answered and Config.LostAfter is set. A later reply makes it late instead of lost. Windows count a probe at
// the time when it was sent, so that Sent, Received and Lost refer to the same probes. The newest probes are neither
// received nor lost yet.
//
// A queue can grow faster than SRTT follows. So a probe is not overdue either before it is a quarter older than the newest
// answered one became, or than the time for which it is known to have waited in this host's own queue.
//
// # Direction of a loss
//
// A stateful reflector (RFC 8762 section 4.2) numbers its replies. If two answered probes are ds apart by our sequence
// numbers and dr apart by the reflector's, ds-dr probes were lost on the way out and dr-1 replies on the way back. If the
// reflector restarted, or only copies our numbers, losses count only in Lost. Sequence numbers wrap (RFC 1982).
//
// # Gaps
//
// A gap of the round trip begins when the first probe is sent that is not answered in time, and ends when a reply to it
// or to a newer probe arrives. The usual round trip is subtracted. A healthy path has no gaps, a blackout of length B
// gives a gap of B within one interval, and a queue that stalls for D gives a gap of D. The sequence numbers show the
// direction, or else which way took longer. The peer's own requests (Heard) show gaps of the backward direction directly.
// During a downtime they show that the backward direction works, and so that the forward direction does not.
//
// # Stalls
//
// Losses that may be caused by a stall of this host do not count, and the stall is subtracted from gaps, unless a probe
// sent after the stall is not answered either. If a peer's process stalls while its kernel runs, the residence time
// already covers that.
//
// # Windows and quantiles
//
// Windows consist of slots (from 100 ms in the shortest window to 5 minutes in the longest), so a window covers its length and at most one
// slot more. RTT histograms are log-linear with 16 bins in each power of two, so quantiles are within 1/32. The first
// reply after a second of silence may include address resolution, and so may those that come with it: they count as
// received, but their RTT is ignored.
package stats

import "time"

// Summary describes both directions of a path at one instant. Forward is from this host to the peer, Backward from the
// peer to this host.
type Summary struct {
	RTT           RTT // current estimate (smoothed as in RFC 6298), without the reflector's residence time
	Trips         Trips
	Forward       Direction
	Backward      Direction
	Windows       []Window // by ascending Length: 1 s, 10 s, 1 min, 10 min, 1 h
	Total         Counters // since probing of the path began
	Downtime      Downtime
	Full          Full      // full-size probes (a whole knet fragment, DF set)
	LongestLoss   int       // longest run of lost probes since probing of the path began
	Authenticated bool      // all counted packets were authenticated
	EverHeard     bool      // at least one authentic packet arrived on this path
	LastHeard     time.Time // newest authentic packet from the peer on this path
	Unanswered    int       // newest consecutive probes that are overdue (older than RTT + 4 RTTVar + slack) and unanswered
	LastReply     time.Time // when the newest reply to a token-sized probe arrived; zero: none has

	// PortWait is how long the newest probe waited in this host's own send queue. It is a part of the round trip,
	// and zero if no probe has left in the last 5 s.
	PortWait time.Duration
}

// Full counts full-size probes, which distinguish an MTU black hole (only they are lost) from general loss. They are
// counted only here, so that a black hole does not appear as loss.
type Full struct {
	Size           int    // UDP payload in bytes; 0: none are sent
	Sent, Received uint64 // in the last 10 s, with a decided fate

	AllSent, AllReceived uint64 // the same, since probing of the path began

	RTT time.Duration // shortest round trip of the last eight that were answered; 0: unknown
}

// RTT is the smoothed round-trip estimate.
type RTT struct {
	Known    bool
	Smoothed time.Duration
	Var      time.Duration
	Latest   time.Duration
	Min      time.Duration
}

// Direction is the current delivery gap of one direction.
type Direction struct {
	Gap   time.Duration // time since the newest probe known to be delivered was sent; grows while nothing is delivered
	Known bool          // the direction can currently be distinguished from the other one
}

// Downtime is the current time without round trips, starting at the first overdue probe. It is zero if no probe is overdue.
type Downtime struct {
	Since      time.Time // send time of the first overdue probe after the last answered one
	For        time.Duration
	HostPaused bool // this host stalled during the downtime, so the network is not at fault until a probe sent after the stall is overdue too
}

// Window is a sliding window that ends now.
type Window struct {
	Length  time.Duration
	Covered time.Duration // how much of Length has data
	Counters
	WorstGap         time.Duration // longest time without a round trip that began or continued in the window
	WorstGapForward  time.Duration
	WorstGapBackward time.Duration
	RTT              Quantiles
	Jitter           time.Duration // mean difference between successive round trips
	Bursts           []uint64      // Bursts[i] counts runs of i+1 lost probes between answered ones; the last element also counts longer ones
}

// Counters count probes. Lost counts those whose fate is decided, without late ones.
type Counters struct {
	Sent         uint64 `json:"sent"`
	Received     uint64 `json:"received"`
	Lost         uint64 `json:"lost"`          // all
	LostForward  uint64 `json:"lost_forward"`  // those that are known to be lost on the way to the peer
	LostBackward uint64 `json:"lost_backward"` // on the way back
	Late         uint64 `json:"late"`
	Reordered    uint64 `json:"reordered"`
	Duplicated   uint64 `json:"duplicated"`
	Corrupt      uint64 `json:"corrupt"`
	HostPaused   uint64 `json:"host_paused"` // excluded because this host stalled, or the peer according to its own report
}

// OneWay reports whether the probes that were lost in each direction show that the other one is sound. A few can fall on one side
// by chance, and a few may be booked on the wrong side.
func OneWay(forward, backward uint64) bool {
	return max(forward, backward) > 10*max(min(forward, backward), 1)
}

// Quantiles of the RTT in a window.
type Quantiles struct {
	Count                               uint64
	Min, P50, P90, P99, P999, Max, Mean time.Duration
}
