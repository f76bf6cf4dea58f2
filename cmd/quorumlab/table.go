//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// table prints entries in order of time, and keeps them.
type table struct {
	w       io.Writer
	json    io.Writer // may be nil
	t0      time.Time
	pending []entry
	done    []entry
}

// entry is one line of the table.
type entry struct {
	At       time.Time        `json:"at"`
	Since    float64          `json:"since"` // seconds since the start of the timeline
	Node     string           `json:"node,omitempty"`
	Source   source           `json:"source"`
	Text     string           `json:"text"`
	Event    logs.Kind        `json:"event,omitempty"`    // of Corosync
	Severity checker.Severity `json:"severity,omitempty"` // of quorumwatch
	Code     string           `json:"code,omitempty"`     // of quorumwatch
	Left     []uint32         `json:"left,omitempty"`     // of a membership
}

// source is the program that an entry comes from.
type source string

const (
	sourceLab      source = "lab"
	sourceCorosync source = "corosync"
	sourceWatch    source = "quorumwatch"
)

// reorderWindow is how long an entry may be delayed relative to later events, because logs and reports are polled.
const reorderWindow = 1500 * time.Millisecond

// columnWidth is the width of Corosync's column.
const columnWidth = 44

func (t *table) add(list ...entry) {
	for _, e := range list {
		e.Since = e.At.Sub(t.t0).Seconds()
		t.pending = append(t.pending, e)
	}
}

// flush prints the events before the given moment.
func (t *table) flush(before time.Time) {
	slices.SortStableFunc(t.pending, func(a, b entry) int { return a.At.Compare(b.At) })
	n := slices.IndexFunc(t.pending, func(e entry) bool { return !e.At.Before(before) })
	if n < 0 {
		n = len(t.pending)
	}
	for _, e := range t.pending[:n] {
		fmt.Fprintln(t.w, e.line())
		if t.json != nil {
			json.NewEncoder(t.json).Encode(e)
		}
	}
	t.done = append(t.done, t.pending[:n]...)
	t.pending = slices.Delete(t.pending, 0, n)
}

func (e entry) line() string {
	left, right := "", ""
	switch e.Source {
	case sourceLab:
		left = "---- " + e.Text + " ----"
	case sourceCorosync:
		left = e.Text
	case sourceWatch:
		right = e.Text
		if e.Severity > checker.OK {
			right = strings.ToUpper(e.Severity.String()) + " " + e.Code + ": " + e.Text
		}
	}
	return strings.TrimRight(fmt.Sprintf("%+9.3f  %-4s %-*s %s", e.Since, e.Node, columnWidth, left, right), " ")
}

// corosyncEntry converts a line of Corosync's log to an entry. It returns false for lines that are not shown.
func corosyncEntry(line lab.Line, names map[uint32]string) (entry, bool) {
	e := entry{At: line.At, Node: line.Node, Source: sourceCorosync, Event: line.Event, Left: line.Left}
	ms := line.For.Milliseconds()
	switch line.Event {
	case logs.TokenLate:
		e.Text = fmt.Sprintf("no token for %d ms", ms)
	case logs.TokenLost:
		e.Text = fmt.Sprintf("TOKEN LOST after %d ms", ms)
	case logs.NewMembership:
		e.Text = "membership " + line.Ring + list(": joined", line.Join, names) + list(": LEFT", line.Left, names)
		if len(line.Join)+len(line.Left) == 0 {
			e.Text += ": same members"
		}
	case logs.LinkDown:
		e.Text = fmt.Sprintf("link %d to %s down", line.Link, names[line.Peer])
	case logs.LinkUp:
		e.Text = fmt.Sprintf("link %d to %s up", line.Link, names[line.Peer])
	case logs.NoLinks:
		e.Text = fmt.Sprintf("no link left to %s", names[line.Peer])
	case logs.QuorumGained:
		e.Text = "quorate"
	case logs.QuorumLost:
		e.Text = "QUORUM LOST"
	case logs.NotScheduled, logs.ProcessPause:
		e.Text = fmt.Sprintf("%v for %d ms", line.Event, ms)
	case logs.CorosyncStart, logs.CorosyncExit, logs.ConfigReload:
		e.Text = string(line.Event)
	default:
		return e, false
	}
	return e, true
}

func list(what string, ids []uint32, names map[uint32]string) string {
	if len(ids) == 0 {
		return ""
	}
	for _, id := range ids {
		what += " " + names[id]
	}
	return what
}

// tracker finds the changes in an agent's reports.
type tracker struct {
	node     string
	known    []checker.Incident
	responds bool
}

// step compares a report with the previous one. An entry has the time of the report that first contained it. All nodes
// of a lab share one clock.
func (t *tracker) step(now time.Time, r *checker.Report) []entry {
	var list []entry
	at := r.At
	if at.After(now) || now.Sub(at) > reorderWindow {
		at = now
	}
	if !t.responds {
		t.responds = true
		list = append(list, t.entry(now, checker.OK, "", "agent responds"))
	}
	for _, i := range r.Incidents {
		switch old := find(t.known, i.Key); {
		case old == nil:
			list = append(list, t.entry(at, i.Severity, i.Key, i.Title.String()))
		case i.Severity != old.Severity || i.Cause != old.Cause:
			list = append(list, t.entry(at, i.Severity, i.Key, fmt.Sprintf("now %s, %s: %s", i.Severity, i.Cause, i.Title)))
		}
	}
	for _, old := range t.known {
		if find(r.Incidents, old.Key) == nil {
			list = append(list, t.entry(at, checker.OK, old.Key, "over: "+old.Title.String()))
		}
	}
	t.known = r.Incidents
	return list
}

func find(list []checker.Incident, key string) *checker.Incident {
	for i := range list {
		if list[i].Key == key {
			return &list[i]
		}
	}
	return nil
}

// silent records that the agent did not respond.
func (t *tracker) silent(now time.Time, err error) []entry {
	if !t.responds {
		return nil
	}
	t.responds = false
	return []entry{t.entry(now, checker.OK, "", fmt.Sprintf("agent does not respond: %v", err))}
}

func (t *tracker) entry(at time.Time, severity checker.Severity, incident, text string) entry {
	return entry{At: at, Node: t.node, Source: sourceWatch, Severity: severity, Code: incident, Text: text}
}
