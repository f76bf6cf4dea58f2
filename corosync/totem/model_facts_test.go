package totem

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// Single measurements of real daemons, compared with the model over many phases of heartbeats, token and traffic.

// lan returns a ring of three processors on one switch. change modifies configuration and network before the ring is
// created.
func lan(t *testing.T, seed uint64, token time.Duration, links int, change func(*Config, *scriptNet)) *Ring {
	rng := rand.New(rand.NewPCG(seed, 17))
	cfg := proxmoxConfig(3, links, token*time.Millisecond, 0)
	cfg.Rand = rng
	net := &scriptNet{Lines: NewLines(3, links, &Line{Delay: 50 * time.Microsecond}, rng)}
	for i := range 2 { // the faults affect node 3 on link 0
		net.Set(i, 2, 0, &Line{Delay: 50 * time.Microsecond})
		net.Set(2, i, 0, &Line{Delay: 50 * time.Microsecond})
	}
	cfg.Network = net
	change(&cfg, net)
	return mustNew(t, cfg)
}

// moment returns the start of a trial: some time after the start, at a random phase of the token.
func moment(seed uint64) time.Duration {
	return 10*time.Second + time.Duration(seed%97)*11*time.Millisecond
}

func cutThird(net *scriptNet, at, length time.Duration) {
	for i := range 2 {
		net.Line(i, 2, 0).Downtimes = []Span{{at, at + length}}
		net.Line(2, i, 0).Downtimes = []Span{{at, at + length}}
	}
}

// since returns the time from at to the next event of a kind, in ms; -1: none.
func since(events []Event, kind EventKind, at time.Duration) float64 {
	for _, e := range events {
		if e.Kind == kind && e.At >= at {
			return (e.At - at).Seconds() * 1000
		}
	}
	return -1
}

type fact struct {
	name      string
	measured  string
	low, high float64 // limits for the mean of the model
	trial     func(t *testing.T, seed uint64) float64
}

var facts = []fact{
	{"idle rotation at token 3650, hold 685 (ms)", "685.7", 685, 687, func(t *testing.T, seed uint64) float64 {
		r := lan(t, seed, 3650, 1, func(*Config, *scriptNet) {})
		r.Run(time.Minute)
		return r.LongestGap(1).Length.Seconds() * 1000
	}},
	{"pings really leave every (ms), asked for 912", "1000.7", 1000.3, 1001.1, func(t *testing.T, seed uint64) float64 {
		var pings []time.Duration
		r := lan(t, seed, 3650, 1, func(cfg *Config, net *scriptNet) {
			cfg.Network = NetworkFunc(func(p Packet) (time.Duration, bool) {
				if p.Class == ClassPing && p.From == 0 && p.To == 1 {
					pings = append(pings, p.At)
				}
				return net.Deliver(p)
			})
		})
		r.Run(time.Minute)
		n := len(pings) - 1
		return (pings[n] - pings[0]).Seconds() * 1000 / float64(n)
	}},
	{"one ping lost: link down (share)", "6 of 6 with the next", 1, 1, func(t *testing.T, seed uint64) float64 { return lostOnce(t, seed, 0, 2, ClassPing) }},
	{"one pong lost: link down (share)", "6 of 6 with the last", 1, 1, func(t *testing.T, seed uint64) float64 { return lostOnce(t, seed, 2, 0, ClassPong) }},
	{"then mute for (ms), token 3125, libknet 1.25", "1600", 1600, 1603, func(t *testing.T, seed uint64) float64 { return muteFor(t, seed, false, 2) }},
	{"the same, libknet 1.32, peer sends us the token (ms)", "140 to 190", 100, 300, func(t *testing.T, seed uint64) float64 { return muteFor(t, seed, true, 2) }},
	{"the same, peer sends us nothing (ms)", "1600", 1600, 1603, func(t *testing.T, seed uint64) float64 { return muteFor(t, seed, true, 1) }},
	{"node silent: last token to new membership (ms), token 3650", "8000", 7950, 8100, func(t *testing.T, seed uint64) float64 {
		r := lan(t, seed, 3650, 1, func(_ *Config, net *scriptNet) { cutThird(net, moment(seed), time.Hour) })
		for _, e := range r.Run(moment(seed) + 15*time.Second) {
			if e.Kind == Membership && e.Node == 0 {
				return e.Gap.Seconds() * 1000
			}
		}
		return -1
	}},
	{"the same from the cut (ms)", "7530", 7000, 8000, func(t *testing.T, seed uint64) float64 {
		r := lan(t, seed, 3650, 1, func(_ *Config, net *scriptNet) { cutThird(net, moment(seed), time.Hour) })
		return since(r.Run(moment(seed)+15*time.Second), Membership, moment(seed))
	}},
	{"silent loss to link down (ms), token 3650", "2000", 1400, 2030, func(t *testing.T, seed uint64) float64 {
		r := lan(t, seed, 3650, 1, func(_ *Config, net *scriptNet) { cutThird(net, moment(seed), time.Hour) })
		last := 0.0
		for _, e := range r.Run(moment(seed) + 4*time.Second) {
			if e.Kind == LinkDown {
				last = (e.At - moment(seed)).Seconds() * 1000
			}
		}
		return last
	}},
	{"daemon killed, host alive: link down after (ms)", "740", 200, 1100, func(t *testing.T, seed uint64) float64 {
		r := lan(t, seed, 3650, 1, func(*Config, *scriptNet) {})
		r.Run(moment(seed))
		r.Kill(2)
		return since(r.Run(moment(seed)+3*time.Second), LinkDown, moment(seed))
	}},
	{"two links, first dies: token lost (share), token 3650", "0 of 1", 0, 0, func(t *testing.T, seed uint64) float64 { return failover(t, seed, false) }},
	{"the same 6 s after a flap of it: token lost (share)", "1 of 1", 0.5, 1, func(t *testing.T, seed uint64) float64 { return failover(t, seed, true) }},
	{"2>3 dead on a lone link: ring of {1,3} every (ms), token 3650", "11700", 11600, 11800, func(t *testing.T, seed uint64) float64 { every, _ := oneWay(t, seed); return every }},
	{"the same: it is frozen (share)", "0.63", 0.6, 0.67, func(t *testing.T, seed uint64) float64 { _, frozen := oneWay(t, seed); return frozen }},
}

func lostOnce(t *testing.T, seed uint64, from, to int, class Class) float64 {
	r := lan(t, seed, 3125, 1, func(*Config, *scriptNet) {})
	r.Run(moment(seed))
	net := r.net.(*scriptNet)
	net.drops = append(net.drops, drop{from, to, 0, class, 1})
	if since(r.Run(moment(seed)+5*time.Second), LinkDown, 0) >= 0 {
		return 1
	}
	return 0
}

func muteFor(t *testing.T, seed uint64, fast bool, peer int) float64 {
	r := lan(t, seed, 3125, 1, func(cfg *Config, _ *scriptNet) { cfg.FastDataUp = fast })
	r.Run(moment(seed))
	net := r.net.(*scriptNet)
	net.drops = append(net.drops, drop{0, peer, 0, ClassPing, 1})
	events := r.Run(moment(seed) + 8*time.Second)
	return since(events, LinkUp, 0) - since(events, LinkDown, 0)
}

func failover(t *testing.T, seed uint64, flapped bool) float64 {
	r := lan(t, seed, 3650, 2, func(cfg *Config, net *scriptNet) {
		cfg.Links[0].Priority = 2
		cutThird(net, moment(seed)+6*time.Second, time.Hour)
	})
	r.Run(moment(seed))
	if flapped {
		net := r.net.(*scriptNet)
		for i := range 2 {
			net.drops = append(net.drops, drop{i, 2, 0, ClassPing, 1}, drop{2, i, 0, ClassPing, 1})
		}
	}
	if since(r.Run(moment(seed)+20*time.Second), TokenLost, 0) >= 0 {
		return 1
	}
	return 0
}

// oneWay returns how often the ring of two forms, and the share of time in which its members are not in service.
func oneWay(t *testing.T, seed uint64) (every, frozen float64) {
	r := lan(t, seed, 3650, 1, func(cfg *Config, net *scriptNet) {
		net.Line(1, 2, 0).Downtimes = []Span{{moment(seed), time.Hour}}
		cfg.Traffic.Every = time.Second
	})
	var first, last, in time.Duration
	rings, lost, began := 0, time.Duration(0), time.Duration(0)
	for _, e := range r.Run(10 * time.Minute) {
		if e.Node != 0 || e.At < time.Minute {
			continue
		}
		switch {
		case e.Kind == Membership:
			if rings++; rings == 1 {
				first = e.At
			} else {
				lost += e.At - began
			}
			last, in = e.At, e.At
		case e.Kind == Gather && in != 0: // out of service since the last token, shortly before
			began, in = e.At, 0
		}
	}
	period := last - first
	return period.Seconds() * 1000 / float64(rings-1), lost.Seconds() / period.Seconds()
}

func TestModelAgainstMeasuredFacts(t *testing.T) {
	var table strings.Builder
	for _, f := range facts {
		got := sampleOf(repeat(trials(40), func(seed uint64) float64 { return f.trial(t, seed) }))
		fmt.Fprintf(&table, "| %s | %s | %.4g (%.4g to %.4g) |\n", f.name, f.measured, got.mean, got.low, got.high)
		if got.mean < f.low || got.mean > f.high {
			t.Errorf("%s: %.5g, measured %s", f.name, got.mean, f.measured)
		}
	}
	t.Logf("\n| what | measured | model: mean (nine of ten) |\n%s", &table)
}

// flapRow is a run with random loss in both directions at node 3: idle ring, libknet 1.32, token 3125.
type flapRow struct {
	loss           float64
	links          int
	seconds        float64
	downs, lossess float64 // counted
}

var measuredFlaps = []flapRow{
	{loss: 0.01, links: 1, seconds: 400, downs: 33, lossess: 2},
	{loss: 0.03, links: 1, seconds: 100, downs: 17, lossess: 0},
	{loss: 0.10, links: 1, seconds: 100, downs: 35, lossess: 8},
	{loss: 0.03, links: 2, seconds: 100, downs: 17, lossess: 0},
	{loss: 0.10, links: 2, seconds: 100, downs: 34, lossess: 0},
	{loss: 0.30, links: 2, seconds: 100, downs: 42, lossess: 0},
}

func TestModelAgainstMeasuredFlaps(t *testing.T) {
	var table strings.Builder
	for _, row := range measuredFlaps {
		os := repeat(trials(60), func(seed uint64) outcome {
			r := lan(t, seed, 3125, row.links, func(cfg *Config, net *scriptNet) {
				cfg.FastDataUp = true
				cfg.Spread = together
				for i := range 2 {
					net.Line(i, 2, 0).Loss, net.Line(2, i, 0).Loss = row.loss, row.loss
				}
			})
			r.Run(time.Duration(row.seconds * float64(time.Second)))
			return outcome{disruptions: float64(r.Stats().Disruptions), downs: float64(r.Stats().LinkDowns)}
		})
		downs, lost := column(os, func(o outcome) float64 { return o.downs }), column(os, func(o outcome) float64 { return o.disruptions })
		fmt.Fprintf(&table, "| %.0f %% | %d | %.0f | %.0f | %.1f (%.0f to %.0f) | %.0f | %.2f (%.0f to %.0f) |\n", 100*row.loss, row.links, row.seconds,
			row.downs, downs.mean, downs.low, downs.high, row.lossess, lost.mean, lost.low, lost.high)
		if !within2(downs.mean, row.downs) || !within2(lost.mean, row.lossess) {
			t.Errorf("loss %v links %d: %.1f downs and %.2f token losses, measured %.0f and %.0f", row.loss, row.links, downs.mean, lost.mean, row.downs, row.lossess)
		}
	}
	t.Logf("\n| loss | links | seconds | link downs | model | token losses | model |\n%s", &table)
}
