package slowfault

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// recording is what a real line did to one ping after the other. It begins again at its end.
type recording struct {
	name     string
	interval time.Duration
	shortest time.Duration // It is a round trip.
	states   []State
}

// reply is a line in the output of `ping -D`.
type reply struct {
	sent, trip time.Duration
	number     int
}

var replyText = regexp.MustCompile(`(?m)^\[(\d{1,10}\.\d+)\] .* icmp_seq=(\d{1,5}) .*time=(\d{1,6}(?:\.\d+)?) ms`)

// FromPing returns the only line of three nodes, which does in both directions what the output of `ping -D` shows. Each
// direction has half of the round trip. The output may have up to 65,535 pings.
func FromPing(name string, output []byte, lasts time.Duration) (Line, error) {
	var replies []reply
	for _, m := range replyText.FindAllStringSubmatch(string(output), -1) {
		at, _ := time.ParseDuration(m[1] + "s")
		number, _ := strconv.Atoi(m[2])
		trip, _ := time.ParseDuration(m[3] + "ms")
		replies = append(replies, reply{at - trip, trip, number})
	}

	r, err := record(name, replies)
	if err != nil {
		return Line{}, fmt.Errorf("%s: %w; record with ping -D -i 0.01", name, err)
	}

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}

	return Line{Kind: Recorded, Cluster: cluster, Links: 1, Lasts: lasts, Distance: r.shortest / 2, recording: r}, nil
}

func record(name string, replies []reply) (*recording, error) {
	if len(replies) == 0 {
		return nil, errors.New("no line has a time stamp and a reply")
	}

	slices.SortFunc(replies, func(a, b reply) int { return a.number - b.number })
	first, last := replies[0], replies[len(replies)-1]

	r := &recording{name: name, interval: (last.sent - first.sent) / time.Duration(max(last.number-first.number, 1))}
	if r.interval <= 0 {
		return nil, errors.New("its times do not advance")
	}

	r.shortest = first.trip
	for _, x := range replies {
		r.shortest = min(r.shortest, x.trip)
	}

	r.states = slices.Repeat([]State{{Loss: 1}}, last.number-first.number+1)
	for _, x := range replies {
		r.states[x.number-first.number] = State{Delay: (x.trip - r.shortest) / 2}
	}
	return r, nil
}

func (r *recording) at(since time.Duration) State {
	return r.states[int(since/r.interval)%len(r.states)]
}

// inGap reports whether a moment lies in a time of leastGap or more in which all pings were lost.
func (r *recording) inGap(since time.Duration) bool {
	const leastGap = 150 * time.Millisecond

	lost := time.Duration(0)
	for at := max(since-leastGap, 0); at <= since+leastGap && lost < leastGap; at += r.interval {
		if lost += r.interval; r.at(at).Loss == 0 {
			lost = 0
		}
	}
	return lost >= leastGap
}

// longestSpell returns the longest gap or delay up to a time.
func (r *recording) longestSpell(until time.Duration) (longest time.Duration) {
	var gap time.Duration
	for at := time.Duration(0); at < until; at += r.interval {
		s := r.at(at)
		if gap += r.interval; s.Loss == 0 {
			gap = 0
		}
		longest = max(longest, gap, s.Delay)
	}
	return longest
}
