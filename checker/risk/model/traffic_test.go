package model

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// TestMessages counts the messages of each node in a minute.
func TestMessages(t *testing.T) {
	c, _ := threeNodes()
	c.Nodes[1].Guests, c.Nodes[2].Guests = 10, 1000
	var got [3]int
	ring, err := c.Ring(totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		if p.Class == totem.ClassMessage && p.To == (p.From+1)%3 {
			got[p.From]++
		}
		return time.Millisecond, true
	}), Settings{})
	if err != nil {
		t.Fatal(err)
	}
	ring.Run(time.Minute)
	if want := [3]int{60, 60 + 6*10, 60 + 6*(maxGuests/3)}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestTraffic uses the network on which guests matter most: heavy loss, and a libknet that brings links up when data arrives. Guests
// change the number of token losses, but those beyond maxGuests hardly do.
func TestTraffic(t *testing.T) {
	c, third := threeNodes()
	c.FastDataUp, c.Totem.Token = true, 3125*time.Millisecond
	c.Timeouts, c.Links[0].Timeouts = c.Totem.Timeouts(), totem.LinkParams{}.Timeouts(c.Totem.Token)
	line := Lines{{Paths: third, Process: Process{Loss: 0.2, Delay: Delay{Usual: 5 * time.Millisecond}}}}
	losses := func(guests int) (n float64) {
		for seed := range uint64(30) {
			rng := rand.New(rand.NewPCG(seed, 1))
			ring, err := c.Ring(line.Network(c, rng), Settings{Rand: rng})
			if err != nil {
				t.Fatal(err)
			}
			for node := range c.Nodes {
				ring.SetBurst(node, guests)
			}
			ring.Run(10 * time.Minute)
			n += float64(ring.Stats().Disruptions)
		}
		return n
	}
	if none, most, more := losses(0), losses(maxGuests/3), losses(500); math.Abs(none/most-1) < 0.15 || math.Abs(more/most-1) > 0.15 {
		t.Errorf("%v token losses without guests, %v with maxGuests, %v with 1500", none, most, more)
	}
}
