//go:build linux

package proof

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// run is one run of a cell with real daemons.
type run struct {
	outcome
	token  time.Duration // longest time without the token at any node, according to the hub
	agents []account
	doubts []string // reasons why the run is not reliable
}

// account sums up the reports of one agent.
type account struct {
	node     string
	found    float64          // probe intervals from the first lost probe on a path of the node to the first finding, minus a round trip; 0: none
	at       time.Duration    // time of this finding since the start of the cell; 0: none
	before   *checker.Report  // last report before a node left the membership
	last     *checker.Report  // last report before the rules ended
	severity checker.Severity // worst of all findings
	gap      time.Duration    // longest time without the token in the median ring
	worst    time.Duration    // the same in the worst ring
}

// runOnce runs a cell once, at a random phase of token and heartbeats, after the effects of the last cell have ended.
func (b *bench) runOnce(ctx context.Context, c cell, cluster model.Cluster) (r run, err error) {
	const windows = 15 * time.Second // the shortest window of the margin, and the delay of the simulated rings
	if err := b.calm(ctx); err != nil {
		return r, err
	}
	hub := b.lab.Hub()
	_, b.tokens, _ = hub.Tokens(b.tokens) // skips older tokens, some of which the hub may have dropped
	if err := sleep(ctx, windows+rand.N(3*time.Second)); err != nil {
		return r, err
	}
	b.lab.MarkQuality()
	begin := hub.Now() + impair.Instant(lead)
	rules := c.from(begin)
	if err := hub.Add(rules...); err != nil {
		return r, err
	}
	at, span := hub.Time(begin), c.span(cluster)

	var tokens []lab.Token
	var tapErr error
	var tapping sync.WaitGroup
	until := at.Add(span + windows/2)
	tapping.Go(func() { tokens, tapErr = b.tap(ctx, until) })
	reports, err := b.watch(ctx, until)
	tapping.Wait()
	if err = errors.Join(err, tapErr); err != nil {
		return r, err
	}

	r.doubts = stalls(b.lab.Quality())
	var nodes []string
	for _, n := range b.lab.Nodes() {
		nodes = append(nodes, n.Name())
	}
	r.outcome = follow(nodes, b.lab.Lines(time.Time{}), at, c.lasts, span)
	r.token = slices.Max(longestGaps(accepted(tokens, b.muted()), len(nodes), begin, begin+impair.Instant(span)))
	drops, err := hub.Drops(rules[0].Name)
	if err != nil {
		return r, err
	}
	for i, a := range b.agents {
		t := account{node: a.Node.Name()}
		t.read(reports[i], at, r.outcome, c.lasts)
		if err := t.first(a.Log(), drops, begin, hub); err != nil {
			return r, err
		}
		r.agents = append(r.agents, t)
	}
	for _, rule := range rules {
		err = errors.Join(err, hub.Remove(rule.Name))
	}
	return r, err
}

// stalls returns the doubts that matter to Corosync's timers. Packets that were late by less than a probe interval do not.
func stalls(q lab.Quality) []string {
	return slices.DeleteFunc(q.Doubts, func(doubt string) bool { return strings.Contains(doubt, "was late by") })
}

// tap collects the tokens that pass the hub until a time. The hub keeps those of a busy ring for less than two minutes.
func (b *bench) tap(ctx context.Context, until time.Time) (all []lab.Token, err error) {
	const every = 30 * time.Second

	for time.Now().Before(until) {
		if err := sleep(ctx, min(every, time.Until(until))); err != nil {
			return nil, err
		}

		var tokens []lab.Token
		if tokens, b.tokens, err = b.lab.Hub().Tokens(b.tokens); err != nil {
			return nil, err
		}
		all = append(all, tokens...)
	}
	return all, nil
}

// watch collects the reports of all agents until a time.
func (b *bench) watch(ctx context.Context, until time.Time) ([][]*checker.Report, error) {
	const every = 500 * time.Millisecond // each request takes CPU time from the agents
	all := make([][]*checker.Report, len(b.agents))
	var wg sync.WaitGroup
	for i, a := range b.agents {
		wg.Go(func() {
			for sleep(ctx, every) == nil && time.Now().Before(until) {
				if r, err := a.Report(ctx); err == nil {
					all[i] = append(all[i], r)
				}
			}
		})
	}
	wg.Wait()
	return all, sleep(ctx, time.Until(until))
}

// read evaluates the reports.
func (t *account) read(reports []*checker.Report, begin time.Time, o outcome, lasts time.Duration) {
	for _, r := range reports {
		at := r.At.Sub(begin)
		if at < lasts {
			t.last = r
		}
		if at < o.left {
			t.before = r
		}
		for _, f := range r.Findings {
			if !f.Since.Before(begin) {
				t.severity = max(t.severity, f.Severity)
			}
		}
		if m := r.Margin; m.Basis == "virtual-token" && m.At.After(begin) {
			t.gap, t.worst = max(t.gap, m.Windows[0].Gap.Duration()), max(t.worst, m.Windows[0].WorstGap.Duration())
		}
	}
}

// first finds the first lost probe on a path of the node, and the first finding in the agent's log.
func (t *account) first(log string, drops []impair.Drop, begin impair.Instant, hub *lab.Hub) error {
	var lost impair.Instant
	for _, d := range drops {
		if d.Kind == impair.Probe && (d.From == t.node || d.To == t.node) && d.First >= begin && (lost == 0 || d.First < lost) {
			lost = d.First
		}
	}
	data, err := os.ReadFile(log)
	if err != nil || lost == 0 {
		return err
	}
	for text := range bytes.Lines(data) {
		var l struct {
			Time          time.Time
			Code, Message string
		}
		if json.Unmarshal(text, &l) != nil || l.Time.Before(hub.Time(lost).Truncate(time.Millisecond)) || strings.HasPrefix(l.Message, "cleared: ") {
			continue
		}
		if l.Code == checker.CodePathGap || l.Code == checker.CodePeerCut {
			const roundTrip = 11 * time.Millisecond
			t.at = l.Time.Sub(hub.Time(begin))
			t.found = float64(l.Time.Sub(hub.Time(lost))-roundTrip) / float64(interval)
			return nil
		}
	}
	return nil
}

// muted returns whether a node discarded the packets of another one at a given time, according to the logs: it does so
// while all links to it are down (libknet/threads_rx.c). libknet 1.25 logs each change of a link.
func (b *bench) muted() mutes {
	nodes := b.lab.Nodes()
	changes := map[[2]int][]lab.Line{}
	for _, l := range b.lab.Lines(time.Time{}) {
		if l.Event == logs.LinkUp || l.Event == logs.LinkDown {
			node := slices.IndexFunc(nodes, func(n *lab.Node) bool { return n.Name() == l.Node })
			peer := slices.IndexFunc(nodes, func(n *lab.Node) bool { return n.ID() == l.Peer })
			changes[[2]int{node, peer}] = append(changes[[2]int{node, peer}], l)
		}
	}
	return func(node, from, _ int, at impair.Instant) bool {
		up, t := 0, b.lab.Hub().Time(at)
		for _, l := range changes[[2]int{node, from}] {
			if l.At.After(t) {
				break
			}
			if l.Event == logs.LinkUp {
				up |= 1 << l.Link
			} else {
				up &^= 1 << l.Link
			}
		}
		return up == 0
	}
}
