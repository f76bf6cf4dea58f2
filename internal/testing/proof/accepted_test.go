//go:build linux

package proof

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// acceptance is the time at which a processor accepted a token.
type acceptance struct {
	Node int
	At   impair.Instant
}

// mutes reports whether a node discarded packets from another one on a link at the given time.
type mutes func(node, from, link int, at impair.Instant) bool

// accepted determines when processors accepted a token from the tokens that passed the hub. The arrival alone does not
// show it: knet discards packets on a link that the receiver considers down, and Totem discards duplicates. But the
// sender of token n+1 of a ring must have accepted token n, and that was the first copy that arrived and was not
// discarded. Two cases are not detected: a processor that accepted a token but could not pass it on before the ring was
// given up, and a processor that is alone in its ring and passes the token to itself.
func accepted(tokens []lab.Token, muted mutes) []acceptance {
	type passage struct {
		node int
		rep  uint32
		ring uint64
		seq  uint32
	}
	arrived := map[passage][]lab.Token{}
	for _, t := range tokens {
		if !t.Lost {
			k := passage{t.To, t.Rep, t.Ring, t.Seq}
			arrived[k] = append(arrived[k], t)
		}
	}
	seen := map[passage]bool{}
	var list []acceptance
	for _, t := range tokens {
		k := passage{t.From, t.Rep, t.Ring, t.Seq}
		if seen[k] {
			continue // a retransmission
		}
		seen[k] = true
		k.seq--
		for _, a := range arrived[k] {
			if a.Due <= t.At && !muted(a.To, a.From, a.Link, a.Due) {
				list = append(list, acceptance{t.From, a.Due})
				break
			}
		}
	}
	return list
}

// longestGaps returns for each node the longest time without a token that ended or was in progress between from and to.
func longestGaps(accepted []acceptance, nodes int, from, to impair.Instant) []time.Duration {
	gaps, last := make([]time.Duration, nodes), make([]impair.Instant, nodes)
	note := func(node int, at impair.Instant) {
		if last[node] != 0 && at >= from {
			gaps[node] = max(gaps[node], time.Duration(at-last[node]))
		}
	}
	for _, a := range accepted {
		if a.At < to {
			note(a.Node, a.At)
			last[a.Node] = max(last[a.Node], a.At)
		}
	}
	for node := range nodes {
		note(node, to)
	}
	return gaps
}

// instant returns an instant of these tests. The epoch of a hub's clock is never zero.
func instant(n int) impair.Instant {
	return impair.Instant(time.Hour + time.Duration(n)*time.Millisecond)
}

// pass is token seq of ring 8 from one node to the next.
func pass(at, from, to int, seq uint32) lab.Token {
	return lab.Token{At: instant(at), Due: instant(at + 5), From: from, To: to, Ring: 8, Rep: 1, Seq: seq}
}

func lost(t lab.Token) lab.Token { t.Lost = true; return t }

func TestAccepted(t *testing.T) {
	accepting := func(int, int, int, impair.Instant) bool { return false }
	deaf := func(node, from, _ int, at impair.Instant) bool { return node == 1 && from == 0 && at < instant(100) }
	for _, c := range []struct {
		name   string
		tokens []lab.Token
		muted  mutes
		want   []acceptance
	}{
		{"one hop", []lab.Token{pass(0, 0, 1, 7), pass(6, 1, 2, 8)}, accepting, []acceptance{{1, instant(5)}}},
		{"what arrives and is never passed on was not accepted", []lab.Token{pass(0, 0, 1, 7)}, accepting, nil},
		{"lost and sent again", []lab.Token{lost(pass(0, 0, 1, 7)), pass(200, 0, 1, 7), pass(206, 1, 2, 8)}, accepting, []acceptance{{1, instant(205)}}},
		{"came twice", []lab.Token{pass(0, 0, 1, 7), pass(6, 1, 2, 8), pass(200, 0, 1, 7), pass(206, 1, 2, 8)}, accepting, []acceptance{{1, instant(5)}}},
		{"discarded by knet, then not", []lab.Token{pass(0, 0, 1, 7), pass(200, 0, 1, 7), pass(206, 1, 2, 8)}, deaf, []acceptance{{1, instant(205)}}},
		{"could not be passed on at first", []lab.Token{pass(0, 0, 1, 7), pass(200, 0, 1, 7), pass(206, 1, 2, 8)}, accepting, []acceptance{{1, instant(5)}}},
	} {
		if got := accepted(c.tokens, c.muted); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestLongestGaps(t *testing.T) {
	list := []acceptance{{0, instant(0)}, {1, instant(10)}, {0, instant(300)}, {1, instant(310)}, {0, instant(400)}, {1, instant(900)}}
	got := longestGaps(list, 3, instant(350), instant(1000))
	want := []time.Duration{600 * time.Millisecond, 590 * time.Millisecond, 0}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
