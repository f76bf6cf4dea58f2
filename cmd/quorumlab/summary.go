//go:build linux

package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// moment is the start or the end of a step. step is set if there is something to execute.
type moment struct {
	at   time.Time
	text string
	step *scenario.Step
}

// moments returns the starts of all steps and the ends of those with a duration.
func (p *play) moments() []moment {
	var list []moment
	for i := range p.scenario.Steps {
		s := &p.scenario.Steps[i]
		at := p.table.t0.Add(s.At)
		m := moment{at: at, text: s.Name}
		if s.Rule == nil {
			m.step = s
		}
		list = append(list, m)
		if s.For > 0 {
			list = append(list, moment{at: at.Add(s.For), text: "end of " + s.Name})
		}
	}
	slices.SortStableFunc(list, func(a, b moment) int { return a.at.Compare(b.at) })
	return list
}

// printSummary prints for each step of the hub the packets that it dropped, and when and how Corosync and quorumwatch reacted.
func (p *play) printSummary() {
	fmt.Fprint(p.w, "\nsummary (seconds since the first packet that the step dropped)\n")
	stats, err := p.lab.Hub().Stats()
	if err != nil {
		fmt.Fprintln(p.w, err)
		return
	}
	for i, s := range p.scenario.Steps {
		if s.Rule == nil {
			continue
		}
		end := p.table.t0.Add(p.scenario.Duration)
		if i+1 < len(p.scenario.Steps) {
			end = p.table.t0.Add(p.scenario.Steps[i+1].At)
		}
		p.printStep(s, stats.Drops, end)
	}
	fmt.Fprintf(p.w, "\n%v\n", p.lab.Quality())
}

func (p *play) printStep(s scenario.Step, drops []impair.Drop, end time.Time) {
	at := p.table.t0.Add(s.At)
	fmt.Fprintf(p.w, "\n%s: at %+.3f", s.Name, s.At.Seconds())
	if s.For > 0 {
		fmt.Fprintf(p.w, " for %v", s.For)
	}
	origin, text := at, "dropped no packet"
	drops = slices.DeleteFunc(slices.Clone(drops), func(d impair.Drop) bool { return d.Rule != s.Name })
	if len(drops) > 0 {
		first := slices.MinFunc(drops, func(a, b impair.Drop) int { return cmp.Compare(a.First, b.First) })
		origin = p.lab.Hub().Time(first.First)
		n := map[impair.Kind]int64{}
		for _, d := range drops {
			n[d.Kind] += d.Count
		}
		text = fmt.Sprintf("dropped %d packets of corosync, %d probes, %d others; the first was %v from %s to %s, link %d",
			n[impair.Corosync], n[impair.Probe], n[impair.Other], first.Kind, first.From, first.To, first.Link)
	}
	fmt.Fprintf(p.w, "; %s\n", text)
	var window []entry
	for _, e := range p.table.done {
		if !e.At.Before(at.Add(-timestampResolution)) && e.At.Before(end) {
			window = append(window, e)
		}
	}
	fmt.Fprintf(p.w, "  corosync:    %s\n", corosyncReaction(window, origin))
	fmt.Fprintf(p.w, "  quorumwatch: %s\n", agentReaction(window, origin))
}

// timestampResolution is the resolution of Corosync's timestamps.
const timestampResolution = 10 * time.Millisecond

// corosyncReaction returns the first event of each kind.
func corosyncReaction(window []entry, origin time.Time) string {
	var parts []string
	note := func(what string, match func(entry) bool) {
		var nodes []string
		var first time.Time
		for _, e := range window {
			if e.Source != sourceCorosync || !match(e) {
				continue
			}
			if len(nodes) == 0 {
				first = e.At
			}
			if !slices.Contains(nodes, e.Node) {
				nodes = append(nodes, e.Node)
			}
		}
		if len(nodes) > 0 {
			parts = append(parts, fmt.Sprintf("%s %+.3f (%s)", what, first.Sub(origin).Seconds(), strings.Join(nodes, " ")))
		}
	}
	is := func(event logs.Kind) func(entry) bool { return func(e entry) bool { return e.Event == event } }
	note("link down", is(logs.LinkDown))
	note("token warning", is(logs.TokenLate))
	note("TOKEN LOST", is(logs.TokenLost))
	note("new ring", is(logs.NewMembership))
	note("SPLIT", func(e entry) bool { return e.Event == logs.NewMembership && len(e.Left) > 0 })
	note("QUORUM LOST", is(logs.QuorumLost))
	if len(parts) == 0 {
		return "no reaction"
	}
	return strings.Join(parts, ", ")
}

// agentReaction returns the first incident of each severity.
func agentReaction(window []entry, origin time.Time) string {
	var parts []string
	for _, s := range []checker.Severity{checker.Info, checker.Warning, checker.Critical} {
		i := slices.IndexFunc(window, func(e entry) bool { return e.Source == sourceWatch && e.Severity == s && !e.At.Before(origin) })
		if i >= 0 {
			e := window[i]
			parts = append(parts, fmt.Sprintf("%s in a report of %+.3f (%s: %s)", strings.ToUpper(s.String()), e.At.Sub(origin).Seconds(), e.Node, e.Code))
		}
	}
	if len(parts) == 0 {
		return "reported nothing"
	}
	return strings.Join(parts, ", ")
}
