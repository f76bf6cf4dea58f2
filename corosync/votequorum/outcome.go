package votequorum

import (
	"fmt"
	"slices"
)

// Result is the quorum state of one node.
type Result struct {
	Quorate  bool
	Votes    int    // present votes, including the device's if it votes here
	Needed   int    // the threshold
	Expected int    // expected votes
	Device   bool   // Votes include those of the quorum device
	Decisive bool   // the result depends on the vote of the quorum device (Outcome, Split)
	Reason   string // explanation in words
}

// Outcome reports whether partition stays quorate when the membership shrinks to it. Set device if the quorum device
// gives its vote to this partition. c must be a result of Effective.
//
// It is a formula for recalculate_quorum, calculate_quorum and are_we_quorate with allow_decrease 0, as called by
// votequorum_sync_activate.
func (c Config) Outcome(h History, partition []uint32, device bool) Result {
	device = device && c.Device != nil
	return c.answer(moment{h: h, members: partition, device: device, master: device})
}

// answer evaluates m and determines whether the device was decisive.
func (c Config) answer(m moment) Result {
	r := c.decide(m)
	if c.Device != nil {
		m.device, m.master = !m.device, !m.device
		r.Decisive = c.decide(m).Quorate != r.Quorate
	}
	return r
}

// moment holds the state of one daemon for a recalculation.
type moment struct {
	h       History
	members []uint32
	device  bool // the device votes on this node
	master  bool // the device votes on some member
}

func (c Config) decide(m moment) Result {
	r := Result{Device: m.device, Votes: c.votes(m.members)}
	voters := len(m.members)
	present := r.Votes + c.DeviceVotes() // get_total_votes counts the device even if it does not vote
	if m.device {
		r.Votes, voters = present, voters+1
	}
	if c.Provider == "" {
		r.Quorate, r.Reason = true, withoutProvider
		return r
	}
	r.Expected = m.h.Expected
	if r.Expected == 0 {
		r.Expected = max(c.Expected(), c.nodeSum()+c.DeviceVotes())
	}
	r.Expected = max(r.Expected, present)
	r.Needed = c.threshold(m.h, r, voters)

	switch {
	case len(m.members) == 0:
		r.Reason = "no nodes"
	case c.WaitForAll && m.h.Waiting && r.Votes != r.Expected: // are_we_quorate compares for equality
		r.Reason = r.waits()
	case r.Votes >= r.Needed:
		r.Quorate, r.Reason = true, r.byVotes(c.TwoNode && voters <= 2)
	case c.tieBroken(m, r):
		r.Quorate, r.Reason = true, r.byTieBreaker()
	case m.master && c.Device.MasterWins: // check_qdevice_master
		r.Quorate, r.Reason = true, byMaster
	default:
		r.Reason = r.byVotes(false)
	}
	return r
}

const (
	withoutProvider = "no quorum provider: every partition continues"
	byMaster        = "the QDevice's master wins"
)

func (r Result) waits() string {
	return fmt.Sprintf("waits for all %d votes, %d present", r.Expected, r.Votes)
}

func (r Result) byTieBreaker() string {
	return fmt.Sprintf("half of %d votes, and auto_tie_breaker selects this partition", r.Expected)
}

func (r Result) byVotes(two bool) string {
	if two {
		return "two_node: one node is sufficient"
	}
	return fmt.Sprintf("%d of %d votes, %d needed", r.Votes, r.Expected, r.Needed)
}

// MaxVotes is the highest threshold, and so the most votes that are useful for a node: calculate_quorum returns a uint8_t.
const MaxVotes = 255

// threshold is calculate_quorum with allow_decrease 0. The daemon keeps the result in a uint8_t (quorum), so sums above
// 255 wrap here, too.
func (c Config) threshold(h History, r Result, voters int) int {
	if c.TwoNode && voters <= 2 {
		return 1
	}
	return int(uint8(max((r.Expected+2)/2, (r.Votes+2)/2, h.Quorum)))
}

// tieBroken is the auto_tie_breaker clause of are_we_quorate with check_auto_tie_breaker.
func (c Config) tieBroken(m moment, r Result) bool {
	previous := c.members(m.h)
	if !c.AutoTieBreaker || r.Votes != r.Expected/2 || len(previous)-len(m.members) >= r.Needed {
		return false
	}
	if list := c.tieBreakers(); len(list) > 0 {
		for _, n := range list {
			if slices.Contains(m.members, n) {
				return true
			}
			if slices.Contains(previous, n) {
				return false // it may run in the other partition
			}
		}
		return false
	}
	counted := c.counted(m.h)
	switch {
	case len(counted) == 0:
		return false // this daemon never had quorum, so it has no lowest and highest node
	case c.AutoTieBreakerNode == "highest":
		return slices.Contains(m.members, slices.Max(counted))
	}
	return slices.Contains(m.members, slices.Min(counted))
}

// History is the state that the votequorum of one node keeps across a change of membership. The zero value is that of a
// cluster in which every configured node is present and quorate.
type History struct {
	Quorum   int      // current threshold, which never decreases with a change of membership
	Expected int      // current expected votes, as shown by quorumtool; 0: as configured
	Members  []uint32 // the membership before the change (quorum_members); nil: all configured nodes
	Waiting  bool     // wait_for_all_status: no quorum until every vote is present
	Counted  []uint32 // the last membership with quorum by votes, which determines lowest_node_id and highest_node_id; nil: Members
}

func (c Config) members(h History) []uint32 {
	if h.Members == nil {
		return c.Nodes()
	}
	return h.Members
}

func (c Config) counted(h History) []uint32 {
	if h.Counted == nil {
		return c.members(h)
	}
	return h.Counted
}

// After returns the history once the membership has shrunk to partition with result r.
func (c Config) After(h History, partition []uint32, r Result) History {
	h.Counted = c.counted(h)
	if r.Quorate && r.Votes >= r.Needed {
		h.Counted = slices.Clone(partition)
	}
	h.Quorum, h.Expected = r.Needed, r.Expected
	if c.WaitForAll {
		h.Waiting = !r.Quorate
	}
	h.Members = slices.Clone(partition)
	return h
}

// Split returns the result for every partition of a cluster that splits, in the given order. The vote of a quorum
// device goes where its algorithm assigns it if every node reaches its server. Members of h in none of the partitions
// are down. See SplitReach.
func (c Config) Split(h History, partitions [][]uint32) []Result {
	return c.SplitReach(h, partitions, func(uint32) bool { return true })
}

// SplitReach is Split if only the nodes for which reach returns true reach the device's server. Before the split all
// members of h were together, and the device voted with them. If the device votes only on some nodes of a partition,
// the result is that of a node without its vote, and Reason names the others. Quorate is then false, although those may
// continue.
func (c Config) SplitReach(h History, partitions [][]uint32, reach func(uint32) bool) []Result {
	casts := c.DeviceVoters(h, partitions, reach)
	results := make([]Result, len(partitions))
	for i, p := range partitions {
		results[i] = c.partialVote(h, p, func(n uint32) bool { return casts[n] })
	}
	return results
}

// DeviceVoters returns the nodes on which the quorum device votes after a split. The arguments are those of SplitReach.
func (c Config) DeviceVoters(h History, partitions [][]uint32, reach func(uint32) bool) map[uint32]bool {
	d := newDevice(c)
	all := c.members(h)
	for _, n := range all {
		d.start(n)
		if reach(n) {
			d.clients[n] = yes
			d.heuristics[n] = c.Heuristics[n]
		}
	}
	d.meet(all)
	d.active = all
	for _, n := range all {
		if !slices.ContainsFunc(partitions, func(p []uint32) bool { return slices.Contains(p, n) }) {
			d.stop(n)
		}
	}
	for _, p := range partitions {
		d.meet(slices.Sorted(slices.Values(p)))
	}
	d.vote(partitions)
	return d.casts
}

// partialVote returns the result for a partition in which the device votes only on the nodes for which votes returns true.
func (c Config) partialVote(h History, partition []uint32, votes func(uint32) bool) Result {
	with := slices.DeleteFunc(slices.Clone(partition), func(n uint32) bool { return !votes(n) })
	m := moment{h: h, members: partition, device: len(with) == len(partition) && len(with) > 0, master: len(with) > 0}
	r := c.answer(m)
	if len(with) == 0 || m.device {
		return r
	}
	m.device = true
	if other := c.answer(m); other.Quorate != r.Quorate {
		r.Reason += fmt.Sprintf("; only %v get the QDevice's vote and continue", with)
	}
	return r
}

// Spare is what a membership can lose without losing quorum.
type Spare struct {
	Votes int // votes above the threshold
	Nodes int // any nodes that fail at once
}

// Spare returns what members can lose at once. Set device if the quorum device votes with them, before and after.
func (c Config) Spare(h History, members []uint32, device bool) Spare {
	r := c.Outcome(h, members, device)
	if !r.Quorate {
		return Spare{}
	}
	if h.Members == nil {
		h.Members = members
	}
	h.Quorum, h.Expected = r.Needed, r.Expected
	s := Spare{Votes: max(0, r.Votes-r.Needed)}
	for left := c.heaviestFirst(members); len(left) > 1; s.Nodes++ {
		left = left[1:]
		if !c.Outcome(h, left, device).Quorate {
			break
		}
	}
	return s
}

// Alone returns the nodes that become quorate when they start without contact with any other node or the quorum device.
func (c Config) Alone() []uint32 {
	return slices.DeleteFunc(c.Nodes(), func(n uint32) bool {
		h := History{Expected: c.startExpected(0), Members: []uint32{n}, Waiting: c.WaitForAll, Counted: []uint32{}}
		return !c.Outcome(h, []uint32{n}, false).Quorate
	})
}
