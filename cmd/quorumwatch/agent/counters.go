package agent

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// reading is a snapshot of this host's counters.
type reading struct {
	at       time.Time
	counters []counters.Counter
}

// Counters are compared over about countOver, the window in which loss is judged. They are read rarely, because some drivers query the
// card's firmware, but soon after this host has stalled.
const (
	countEvery = 5 * time.Second
	countSoon  = time.Second
	countOver  = 10 * time.Second
)

// hostCounters follows the counters of this host. That is a separate task because the kernel can block a request while a
// port is configured.
type hostCounters struct {
	read   func(interfaces map[string]uint8) []counters.Counter
	facts  *hostFacts
	probes *probes
	pve    func() proxmox.Snapshot
	risen  atomic.Pointer[reading]
	jobs   jobTraffic
}

func (h *hostCounters) run(ctx context.Context, liveness *liveness) error {
	var past []reading // The first is the oldest, and the one to compare with.
	var last time.Time

	for liveness.tick(ctx, countSoon) {
		facts := h.facts.Latest()
		if facts == nil || !h.due(last) {
			continue
		}

		last = time.Now()
		tasks := runningTasks(h.pve())
		h.jobs.read(last, facts.interfaces, len(tasks) > 0)

		all := slices.Concat(h.read(nic.Chains(facts.interfaces)), states(facts.interfaces), tasks)
		now := reading{at: last, counters: all}

		for len(past) > 1 && now.at.Sub(past[1].at) >= countOver-countEvery/2 {
			past = past[1:]
		}
		if len(past) > 0 {
			h.risen.Store(&reading{now.at, counters.Rises(past[0].counters, now.counters)})
		}
		past = append(past, now)
	}
	return nil
}

// due reports whether the last reading is old, or this host has stalled since.
func (h *hostCounters) due(last time.Time) bool {
	prober := h.probes.Latest()
	stalled := prober != nil && prober.Pauses().Last.After(last)

	return stalled || time.Since(last) >= countEvery-countSoon/2
}

// Latest returns the counters that rose in the last seconds; nil if they could not be read lately.
func (h *hostCounters) Latest(now time.Time) []counters.Counter {
	if r := h.risen.Load(); r != nil && now.Sub(r.at) < 2*countEvery {
		return r.counters
	}
	return nil
}

// runningTasks returns the tasks of Proxmox VE that this host runs.
func runningTasks(s proxmox.Snapshot) (out []counters.Counter) {
	for _, t := range s.Tasks {
		if t.Running == proxmox.Yes && t.Node == s.View {
			out = append(out, counters.Running("the "+t.String()))
		}
	}
	return out
}

// states returns the states of ports and bonds that explain lost packets.
func states(interfaces []nic.Interface) (out []counters.Counter) {
	for _, i := range interfaces {
		add := func(owner, state string) {
			out = append(out, counters.Counter{Links: 1 << i.Link, Owner: owner, Name: state})
		}
		for _, p := range i.Ports {
			if p.HalfDuplex {
				add(p.Name, "half duplex")
			}
			if p.Speed > 0 && p.Speed <= 100 {
				add(p.Name, fmt.Sprintf("%d Mbit/s", p.Speed))
			}
		}
		for _, b := range i.Bonds {
			if b.Alone {
				add(b.Name, "no LACP partner")
			}
			if len(b.Down) > 0 {
				add(b.Name, "ports down: "+strings.Join(b.Down, ", "))
			}
		}
	}
	return out
}
