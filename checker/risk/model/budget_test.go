package model

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestBudget runs a minute in which a node is cut off after 20 s.
func TestBudget(t *testing.T) {
	for _, tt := range []struct {
		name        string
		budget      *Budget
		least, most time.Duration // skipped
		losses      int
	}{
		{"none", nil, 0, 0, 1},
		{"enough", &Budget{Limit: 1 << 40}, 0, 0, 1},
		{"all work counts", &Budget{Limit: 1}, 59 * time.Second, 59 * time.Second, 0},
		{"only a broken ring counts", &Budget{Limit: 1, OnlyBroken: true}, 38 * time.Second, 40 * time.Second, 1},
	} {
		c, third := threeNodes()
		c.Budget = tt.budget
		net := Lines{}.Network(c, rand.New(rand.NewPCG(1, 1)))
		net.Fail(third, 0, 20*time.Second, 30*time.Second)

		o, err := Run(c, net, Settings{}, time.Minute)
		if err != nil || o.Skipped < tt.least || o.Skipped > tt.most || len(o.Losses) != tt.losses || o.Broken > 15*time.Second {
			t.Errorf("%s: %+v, %v", tt.name, o, err)
		}
	}
}

// TestReplayRemembersCalm compares a network that is asked all the time with one that is asked for the first time.
func TestReplayRemembersCalm(t *testing.T) {
	c, third := threeNodes()
	s := &Sample{slot: 50 * time.Millisecond, paths: map[trace.Path]*SampledPath{
		third[0]: {slots: 40, stretches: []stretch{{until: 10}, {until: 14, loss: 1}, {until: 40}}},
		third[1]: {slots: 31, stretches: []stretch{{until: 12}, {until: 20, loss: 1}, {until: 31, delay: time.Millisecond}}},
	}}

	rng := rand.New(rand.NewPCG(1, 1))
	asked := s.Network(c, time.Second, rng)
	for now := time.Duration(0); now < time.Minute; now += time.Duration(rng.IntN(10)) * 10 * time.Millisecond {
		if got, want := asked.CalmUntil(now), s.Network(c, time.Second, rng).CalmUntil(now); got != want {
			t.Fatalf("at %v: calm until %v, want %v", now, got, want)
		}
	}
}
