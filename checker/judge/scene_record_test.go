package judge_test

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// recordedFor is how long before its start the record of a scene begins.
const recordedFor = 61 * time.Second

// every returns a pattern that loses a run of probes at the end of each number of slots.
func every(slots, run int) func(int) bool {
	return func(slot int) bool { return slot%slots >= slots-run }
}

// losing makes the paths to b1 lose the probes of some slots on their way there.
func losing(lost func(slot int) bool, links ...int) func(*scene) {
	return func(s *scene) {
		for _, l := range s.linesTo("b1", links) {
			l.loses = lost
		}
	}
}

// periods records the lines that lose probes up to now, and returns their account.
func (s *scene) periods() *period.Account {
	if s.record.Paths == nil {
		s.record = trace.Trace{Start: s.start.Add(-recordedFor), Slot: interval, Paths: map[trace.Path]*trace.Series{}}
	}

	now, arrived := s.record.SlotOf(recordedFor+s.now), trace.Sample{State: trace.Arrived, Delay: rtt / 2}
	for _, l := range s.lines {
		if l.loses == nil {
			continue
		}

		there, back := trace.Path{From: 1, To: l.node, Link: l.link}, trace.Path{From: l.node, To: 1, Link: l.link}
		if s.record.Paths[there] == nil {
			s.record.Paths[there], s.record.Paths[back] = &trace.Series{}, &trace.Series{}
		}
		s.record.Paths[back].AppendTo(now, arrived)
		for out := s.record.Paths[there]; out.Next() < now; {
			out.Append(1, map[bool]trace.Sample{false: arrived, true: {State: trace.Lost}}[l.loses(out.Next())])
		}
	}
	if len(s.record.Paths) == 0 {
		return nil
	}

	return s.tracker.Step(s.start.Add(s.now), &s.record, now)
}
