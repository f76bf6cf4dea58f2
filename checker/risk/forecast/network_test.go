package forecast

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// fitCluster returns a cluster as Proxmox VE configures it, with sizes nodes at the sites a, b, ... They are named a1, a2, b1, ...
func fitCluster(token, coefficient time.Duration, links int, sizes ...int) model.Cluster {
	c := model.Cluster{FastDataUp: false, Quorum: votequorum.Config{Provider: "corosync_votequorum", NodeVotes: map[uint32]int{}}}
	for s, size := range sizes {
		for i := range size {
			site := string(rune('a' + s))
			id := uint32(len(c.Nodes) + 1)
			c.Nodes = append(c.Nodes, model.Node{ID: id, Name: fmt.Sprint(site, i+1), Site: site})
			c.Quorum.NodeVotes[id] = 1
		}
	}
	c.Totem = totem.Params{HasLink0: true, Token: token, TokenCoefficient: &coefficient, Nodes: len(c.Nodes)}
	c.Timeouts = c.Totem.Timeouts()
	for l := range links {
		c.Links = append(c.Links, model.Link{Number: l, Priority: 1, Timeouts: totem.LinkParams{}.Timeouts(c.Timeouts.Token)})
	}
	return c
}

// wan returns a line from each site to each other one, for each link and direction.
func wan(c model.Cluster, p model.Process) model.Lines {
	var out model.Lines
	at := map[string]int{}
	for _, path := range c.Paths() {
		from, to := c.Nodes[c.Index(path.From)].Site, c.Nodes[c.Index(path.To)].Site
		if from == to {
			continue
		}
		key := fmt.Sprint(from, to, path.Link)
		i, ok := at[key]
		if !ok {
			i = len(out)
			at[key] = i
			out = append(out, model.Line{Name: key, Process: p})
		}
		out[i].Paths = append(out[i].Paths, path)
	}
	return out
}

// in returns the paths for which ok is true.
func in(c model.Cluster, ok func(p trace.Path) bool) []trace.Path {
	var out []trace.Path
	for _, p := range c.Paths() {
		if ok(p) {
			out = append(out, p)
		}
	}
	return out
}

func all(trace.Path) bool { return true }

// seenBy selects the paths that the agent of a node measures.
func seenBy(node uint32) func(p trace.Path) bool {
	return func(p trace.Path) bool { return p.From == node || p.To == node }
}

const testSlot = 50 * time.Millisecond

// record simulates an agent's probes of the paths. A share of the slots is unknown, in stretches of a second.
func record(c model.Cluster, ls model.Lines, length time.Duration, probed func(trace.Path) bool, unknown float64, rng *rand.Rand) *trace.Trace {
	t := &trace.Trace{Start: time.Unix(1e9, 0), Slot: testSlot, Paths: map[trace.Path]*trace.Series{}}
	paths := in(c, probed)
	for _, p := range paths {
		t.Paths[p] = &trace.Series{}
	}
	net := ls.Network(c, rng)
	dark := map[trace.Path]bool{}
	for slot := range int(length / testSlot) {
		for _, p := range paths {
			if slot%20 == 0 {
				dark[p] = rng.Float64() < unknown
			}
			link := 0
			for i, l := range c.Links {
				if l.Number == p.Link {
					link = i
				}
			}
			after, ok := net.Deliver(totem.Packet{At: t.At(slot), From: c.Index(p.From), To: c.Index(p.To), Link: link})
			v := trace.Sample{State: trace.Lost}
			if ok {
				v = trace.Sample{State: trace.Arrived, Delay: after.Round(100 * time.Microsecond)}
			}
			if dark[p] {
				v = trace.Sample{}
			}
			t.Paths[p].Append(1, v)
		}
	}
	return t
}

// present returns the sample of a record.
func present(c model.Cluster, t *trace.Trace) *model.Sample {
	return model.SourceOf(c, t).Present(c.Paths(), 24*time.Hour, 0)
}

// near checks that a figure is within a factor of another one.
func near(t *testing.T, what string, got, want, factor float64) {
	t.Helper()
	if !(got <= want*factor && got >= want/factor) {
		t.Errorf("%s: %v, want %v within a factor of %v", what, got, want, factor)
	}
}
