package explain

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// A lack of memory is the reason for another fault, or a fault of its own if the node stalls, stops or loses a program.

// lackOfMemory are the messages of a node that has no memory left.
var lackOfMemory = []logs.Kind{memoryPressure, logs.OutOfMemory}

var (
	memoryWhy     = []string{"The lack of memory came first: {program} logged \"{line}\"."}
	memoryUnknown = []string{"which guest or program used up the memory"}
	memoryAdvice  = []string{
		"compare the memory of the guests on {nodes}, and the ZFS cache, with what the node has, and lower their limits",
		"look at the memory graphs of {nodes} and its guests before {at}",
	}
)

var (
	starved = &cause{
		name: CauseHostStall, detail: detailMemory, confidence: Likely, kinds: lackOfMemory, local: true, recurs: 15 * time.Minute,
		when: starves,
		complete: func(_ *Logs, f *fault) {
			if f.nodes[0].stoppedIn(f.from, f.to.Add(quietPeriod)) {
				f.cause = starvedToStop
			}
		},
		what: "{nodes} ran out of memory at {clock}, and its programs stalled.",
		why:  memoryWhy, unknown: memoryUnknown, advice: memoryAdvice,
	}
	starvedToStop = &cause{
		name: CauseHostHang, detail: detailMemory, confidence: Likely, reach: time.Hour, stopsHost: true,
		what: "{nodes} ran out of memory at {clock}, stalled, and then stopped logging until it was started again.",
		why:  memoryWhy, unknown: memoryUnknown, advice: memoryAdvice,
	}
	killedForMemory = &cause{
		name: CauseHostStall, detail: detailMemory, confidence: Likely, local: true,
		what:    "{nodes} ran out of memory at {clock}, and {victim} was killed as a result.",
		because: "Its guests and programs needed more memory than it has; the process that is killed is not necessarily the one that used up the memory.",
		unknown: memoryUnknown, advice: memoryAdvice,
	}
)

// starves reports whether a lack of memory slowed a node down or stopped it. If it has a fault that says more, such as a
// crash, the lack of memory is given as the reason of that one.
func starves(_ *Logs, s *sign) bool {
	from, to := s.At.Add(-quietPeriod), s.last.Add(quietPeriod)
	otherFault := s.node.has(s.At.Add(-nearby), to, logs.NotScheduled, logs.CorosyncCrash, logs.PmxcfsCrash, logs.WatchdogAbandoned, logs.Panic)
	return !otherFault && (s.node.has(from, to, waiting...) || s.node.stoppedIn(s.At, to))
}

// stoppedIn reports whether the log of a boot ends suddenly in a period.
func (n *node) stoppedIn(from, to time.Time) bool {
	return slices.ContainsFunc(n.ends, func(e end) bool { return e.By == ByStop && !e.At.Before(from) && !e.At.After(to) })
}

// justBefore returns a line of one of these kinds that a node logged just before one of its programs failed, or nil.
func (f *fault) justBefore(kinds ...logs.Kind) *sign {
	from, to := f.from.Add(-quietPeriod), instants.Earlier(f.to, f.from.Add(nearby)).Add(clockNoise)
	for _, n := range f.nodes {
		if lines := f.own(n.between(from, to, kinds...)); len(lines) > 0 && f.ofHost {
			return lines[0]
		}
	}
	return nil
}

// memoryBehind returns the line that shows a lack of memory as the reason for a fault, or nil.
func (f *fault) memoryBehind() *sign {
	if s := f.justBefore(logs.CorosyncCrash); s != nil && s.namesVictim() {
		return s
	}
	return f.justBefore(lackOfMemory...)
}

// namesVictim reports whether the line is the kernel's about a process that it killed for the whole node's sake.
func (s *sign) namesVictim() bool { return strings.HasPrefix(s.Text, "Out of memory: ") }

// victim names what was killed for a lack of memory.
func (f *fault) victim() string {
	for _, s := range f.signs {
		if s.namesVictim() && s.Value("process") != "" {
			return "the program " + s.Value("process")
		}
	}
	return "a program"
}

// dropGuestMemory removes the lines about memory that belong to the limit of a container or service. The kernel and
// systemd use the same words for that as for the whole node, and only one line beside them tells the difference.
func (n *node) dropGuestMemory() {
	ofGuests := slices.DeleteFunc(n.between(time.Time{}, n.until(), logs.OutOfMemory), func(s *sign) bool {
		return s.namesVictim() || !s.around(clockNoise, guestMemory)
	})
	n.signs = slices.DeleteFunc(n.signs, func(s *sign) bool { return s.Kind == logs.OutOfMemory && slices.Contains(ofGuests, s) })
}
