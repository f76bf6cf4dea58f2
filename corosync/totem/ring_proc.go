package totem

import (
	"fmt"
	"iter"
	"math/bits"
)

// proc is a processor. It contains the fields of struct totemsrp_instance (exec/totemsrp.c) that affect time and
// membership; comments give their names there.
type proc struct {
	// Fields used with every token come first, to share cache lines.
	index        int
	next         int    // the token's target (totemnet_token_target_set)
	pausedUntil  int64  // while its host is stalled
	ring         RingID // my_ring_id
	tokenSeq     int64  // my_token_seq
	lastToken    int64  // when it last accepted a token
	longest      Gap
	sent         token // the last token sent (orf_token_retransmit), unless sentCommit
	sentNo       int32 // number of tokens sent
	lastSeq      int32 // my_last_seq
	lastAru      int32 // my_last_aru
	seqUnchanged int32 // my_seq_unchanged
	aruCount     int32 // my_aru_count
	sentBefore   int32 // my_trc: messages sent with its last token
	backlogPrev  int32 // my_pbl
	backlog      int32 // my_cbl
	newQueue     int32 // new_message_queue
	transQueue   int32 // new_message_queue_trans: the services' synchronization
	retransQueue int32 // retrans_message_queue: the old ring's messages
	state        State
	alive        bool  // the daemon runs
	hostUp       bool  // the host runs and answers with an ICMP error if the daemon does not run
	held         bool  // my_token_held
	discard      bool  // orf_token_discard
	transAck     bool  // waiting_trans_ack
	sentCommit   bool  // the last token sent was a commit token
	epoch        uint8 // number of starts, which identifies events of an earlier run
	regular      sortQueue
	timers       [timerCount]timer

	originated   bool // originated_orf_token
	failedToRecv bool // failed_to_recv
	receivedFlag bool // my_received_flg
	setRetrans   bool // my_set_retrans_flg
	oldSaved     bool // old_ring_state_saved
	served       bool // its services respond
	recovery     sortQueue

	oldRing      RingID // my_old_ring_id
	tokenRingSeq uint64 // token_ring_id_seq
	procList     Set    // my_proc_list
	failed       Set    // my_failed_list
	consensus    Set    // consensus_list
	members      Set    // my_memb_list
	newMembers   Set    // my_new_memb_list
	transMembers Set    // my_trans_memb_list
	leaving      Set    // my_leave_memb_list
	joinSent     join   // the last join sent, and when
	joinAt       int64

	flagCount  int32 // my_retrans_flg_count
	rotations  int32 // my_rotation_counter
	installSeq int32 // my_install_seq

	deferred  int32 // messages rejected during synchronization, when IPC returns "try again"
	syncStage int
	syncGot   Set // my_processor_list[].received of exec/sync.c

	frozenSince int64 // its last token before service stopped
	pausedSince int64
	tickCount   int // knet's counter of heartbeats, for the adjustment every second
	tickEvery   int64
	linksDue    int64 // earlier heartbeats have nothing to do except the adjustment

	cold *procCold
}

// procCold holds the fields used only while a ring forms.
type procCold struct {
	commit     commitToken // commit_token
	sentCommit commitToken // the last one sent, if that was a commit token
	items      [2]queueItems
}

// reset sets p to a processor that does not run.
func (p *proc) reset(index int) {
	epoch, sentNo, cold := p.epoch+1, p.sentNo+1, p.cold
	if cold == nil {
		cold = new(procCold)
	}
	*cold = procCold{}
	*p = proc{index: index, epoch: epoch, sentNo: sentNo, cold: cold, tokenSeq: -1, transAck: true}
	p.regular.queueItems, p.recovery.queueItems = &cold.items[0], &cold.items[1]
	for i := range p.timers {
		p.timers[i] = timer{deadline: off, queued: off}
	}
}

func (p *proc) isRep() bool { return p.ring.Rep() == p.index }

// queue returns the sort queue for the processor's state.
func (p *proc) queue() *sortQueue {
	if p.state == StateRecovery {
		return &p.recovery
	}
	return &p.regular
}

// Set is a set of processors, by number.
type Set uint64

func setOf(n int) Set {
	if n >= MaxProcessors {
		return ^Set(0)
	}
	return 1<<n - 1
}

func only(i int) Set { return 1 << i }

// Has reports whether processor i is in s.
func (s Set) Has(i int) bool { return s&(1<<i) != 0 }

// Len returns the number of processors in s.
func (s Set) Len() int { return bits.OnesCount64(uint64(s)) }

// All returns an iterator over s in ascending order.
func (s Set) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for s != 0 {
			if !yield(s.lowest()) {
				return
			}
			s &= s - 1
		}
	}
}

func (s Set) lowest() int { return bits.TrailingZeros64(uint64(s)) }

func (s Set) holds(sub Set) bool { return sub&^s == 0 }

// after returns the successor of processor i in the ring s.
func (s Set) after(i int) int {
	if up := s &^ (1<<(i+1) - 1); up != 0 && i+1 < MaxProcessors {
		return up.lowest()
	}
	return s.lowest()
}

// RingID identifies a ring by its representative and a number that increases with every ring.
type RingID uint64

func ringOf(rep int, seq uint64) RingID { return RingID(seq<<8 | uint64(rep)) }

// Rep returns the representative: the lowest processor of the ring.
func (id RingID) Rep() int { return int(id & 0xff) }

// Seq returns the ring's number. It increases by 4 with every attempt to form a ring.
func (id RingID) Seq() uint64 { return uint64(id >> 8) }

// String returns rep.seq, both in hexadecimal, as Corosync does. The representative is counted from 1.
func (id RingID) String() string { return fmt.Sprintf("%x.%x", id.Rep()+1, id.Seq()) }

// State is a state of the membership protocol (exec/totemsrp.c, enum memb_state).
type State uint8

// The states.
const (
	StateOperational State = iota // in service
	StateGather                   // searches for other processors with joins
	StateCommit                   // passes on the commit token
	StateRecovery                 // exchanges the messages of the old ring
)

// String returns Corosync's name of the state.
func (s State) String() string {
	return [...]string{"operational", "gather", "commit", "recovery"}[s]
}
