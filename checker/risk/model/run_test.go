package model

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// threeNodes returns a cluster of three nodes on one link with a token of a second, and the paths of the third node.
func threeNodes() (c Cluster, third []trace.Path) {
	c = Cluster{Quorum: votequorum.Config{Provider: "corosync_votequorum", NodeVotes: map[uint32]int{}}}
	for id := uint32(1); id <= 3; id++ {
		c.Nodes = append(c.Nodes, Node{ID: id})
		c.Quorum.NodeVotes[id] = 1
		if id < 3 {
			third = append(third, trace.Path{From: id, To: 3}, trace.Path{From: 3, To: id})
		}
	}
	none := time.Duration(0)
	c.Totem = totem.Params{HasLink0: true, Token: time.Second, TokenCoefficient: &none, Nodes: 3}
	c.Timeouts = c.Totem.Timeouts()
	c.Links = []Link{{Priority: 1, Timeouts: totem.LinkParams{}.Timeouts(time.Second)}}
	return c, third
}

// TestRun cuts a node off for ten seconds, and checks that one long run gives the same result as several short ones.
func TestRun(t *testing.T) {
	c, third := threeNodes()
	start := func() (*Simulated, Settings) {
		net := Lines{}.Network(c, rand.New(rand.NewPCG(1, 1)))
		net.Fail(third, 0, 20*time.Second, 30*time.Second)
		return net, Settings{Rand: rand.New(rand.NewPCG(1, 2))}
	}
	net, s := start()
	o, err := Run(c, net, s, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if o.Splits != 1 || o.QuorumLosses != 1 || len(o.Losses) != 1 || o.LinkDowns == 0 || o.Disruptions == 0 {
		t.Fatalf("%+v", o)
	}
	between := func(what string, d, least, most time.Duration) {
		if d < least || d > most {
			t.Errorf("%s: %v, want %v to %v", what, d, least, most)
		}
	}
	l := o.Losses[0]
	between("token lost at", l.At, 20*time.Second+c.Timeouts.Token/2, 21*time.Second)
	between("whole again at", l.End, 30*time.Second, 34*time.Second)
	between("broken for", o.Broken, l.End-l.At, l.End-l.At)
	between("split for", o.Split, 7*time.Second, 12*time.Second)
	between("without quorum for", o.Stopped, 7*time.Second, 12*time.Second)
	between("worst gap while whole", o.Worst, c.Timeouts.Token, c.Timeouts.Token)

	net, s = start()
	r, err := Start(c, net, s)
	if err != nil {
		t.Fatal(err)
	}
	var sum Outcome
	for at := time.Duration(0); at < time.Minute; {
		at += 700 * time.Millisecond
		p := r.Run(min(at, time.Minute))
		sum.Disruptions, sum.LinkDowns, sum.Splits, sum.QuorumLosses = sum.Disruptions+p.Disruptions, sum.LinkDowns+p.LinkDowns, sum.Splits+p.Splits, sum.QuorumLosses+p.QuorumLosses
		sum.Broken, sum.Split, sum.Stopped = sum.Broken+p.Broken, sum.Split+p.Split, sum.Stopped+p.Stopped
		sum.Losses = append(sum.Losses, p.Losses...)
	}
	if sum.Disruptions != o.Disruptions || sum.LinkDowns != o.LinkDowns || sum.Splits != 1 || sum.QuorumLosses != 1 || len(sum.Losses) != 1 ||
		sum.Split != o.Split || sum.Stopped != o.Stopped || (sum.Broken-o.Broken).Abs() > 2*chunk {
		t.Errorf("in pieces %+v, at once %+v", sum, o)
	}
}
