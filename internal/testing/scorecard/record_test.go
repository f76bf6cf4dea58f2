package scorecard

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// ask returns an answer of a node's API.
func ask[T any](p *recorder, n *simulation.Node, path string) (answer T) {
	w := httptest.NewRecorder()
	n.Agent().Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/api/v1/"+path, nil))

	if err := json.Unmarshal(w.Body.Bytes(), &answer); err != nil || w.Code != http.StatusOK {
		p.t.Fatalf("%s: status %d, %v: %s", path, w.Code, err, w.Body)
	}
	return answer
}

// recorded is a fault in the list of a node.
type recorded struct {
	checker.Incident
	from, to time.Duration
	sheet    archive.SheetAnswer
}

// readRecord returns the faults that a node lists, oldest first. It fails if their timeline, sheet or month has other times.
func readRecord(p *recorder, n *simulation.Node) (all []recorded) {
	list, m := ask[archive.Incidents](p, n, "incidents"), ask[month.Month](p, n, "month")

	for _, i := range slices.Concat(list.Open, list.Past) {
		if i.Traits().Condition {
			continue
		}

		from, to := i.Since, i.Since.Add(incident.Lasted(&i))
		r := recorded{Incident: i, from: from.Sub(p.Start), to: to.Sub(p.Start)}
		r.sheet = ask[archive.SheetAnswer](p, n, fmt.Sprintf("sheet?incident=%s&at=%d", i.Key, from.Unix()))
		all = append(all, r)

		expect := func(holds bool, what string, got any) {
			if !holds {
				p.t.Errorf("%s lists %s from %v to %v, but %s: %+v", n.Name, i.Key, r.from, r.to, what, got)
			}
		}
		has := func(kind incident.EventKind, at time.Time) bool {
			return slices.ContainsFunc(i.Timeline, func(e incident.Event) bool { return e.Kind == kind && e.At.Equal(at) })
		}

		expect(has(incident.EventFirstSign, from), "its timeline begins otherwise", i.Timeline)
		expect(i.Ended.IsZero() || has(incident.EventLastSign, to), "its timeline ends otherwise", i.Timeline)
		expect(slices.IsSortedFunc(i.Timeline, func(a, b incident.Event) int { return a.At.Compare(b.At) }), "its timeline is out of order", i.Timeline)
		expect(slices.ContainsFunc(m.Incidents, func(e month.Entry) bool {
			return e.Since.Equal(from) && e.Lasted.Duration() == to.Sub(from) && e.Open == i.Ended.IsZero()
		}), "the month differs", m.Incidents)

		if f := r.sheet.Figures; f != nil {
			expect(f.From.Equal(from) && f.To.Equal(to), "the sheet differs", r.sheet.Lead)
		}
		p.t.Logf("%s: %s from %.1f to %.1f, ended %v: %s\n\t%s %s", n.Name, i.Key, r.from.Seconds(), r.to.Seconds(), !i.Ended.IsZero(),
			i.Title, r.sheet.Headline, r.sheet.Lead)
	}

	slices.SortFunc(all, func(a, b recorded) int { return int(a.from - b.from) })
	return all
}

// expectMessages checks that each closing message has the times and the words of a fault in the list of its sender.
func expectMessages(p *recorder, n *simulation.Node, faults []recorded) {
	clock := func(d time.Duration) string { return p.Start.Add(d).Format("15:04:05 MST") }

	for _, m := range p.sent() {
		tells := func(r recorded) bool {
			if strings.Contains(m.Text, "Since "+clock(r.from)+", and it has not ended") {
				return true
			}

			sameCount := r.Period.Loss.Lost == 0 || r.Cause != incident.Loss || strings.Contains(strings.ToLower(m.Subject+m.Text), strings.ToLower(r.Fault.Past.String()))
			return sameCount && strings.Contains(m.Text, fmt.Sprintf("from %s to %s", clock(r.from), clock(r.to)))
		}

		if m.From == n.ID && !m.firing() && !incident.Kind(m.Kind).Traits().Condition && !slices.ContainsFunc(faults, tells) {
			p.t.Errorf("%s lists no fault with the times and figures of its message:\n%s\n%s", n.Name, m.Subject, m.Text)
		}
	}
}

// slack returns by how much a recorded edge of a fault may differ from the true one.
func slack(f *fault.Timed) time.Duration {
	const rate, byChance = 40, 10 // Two directions send 40 packets a second, and ten lost ones are rarely missing in a row.

	switch {
	case f.Member != "": // Its flows are probed seldom.
		return time.Minute
	case f.What == fault.Loses && f.Shape == fault.Grows, f.What == fault.Queues && f.Shape == fault.Grows:
		return (f.Until - f.From) / 3
	case f.What == fault.Loses:
		return time.Second + time.Duration(byChance/(rate*f.Loss)*float64(time.Second))
	case f.What == fault.Queues:
		return 3 * time.Second
	case f.What.Stalls(): // A host tells of its stall afterwards.
		return 3 * time.Second
	case f.What == fault.Holds:
		return 5*f.Every + 12*time.Second
	case f.What == fault.PowerOff: // The node needs time to boot.
		return 10 * time.Second
	}
	return 1500 * time.Millisecond
}

// expectTruth checks that the faults of a list begin and end with episodes of the injected faults, and have their figures.
func expectTruth(p *recorder, n *simulation.Node, faults []recorded) {
	injected := p.c.timeline()
	near := func(at time.Duration, edge func(fault.Span) time.Duration) bool {
		return slices.ContainsFunc(injected, func(f fault.Timed) bool {
			return slices.ContainsFunc(f.Episodes, func(e fault.Span) bool { return (edge(e) - at).Abs() <= slack(&f) })
		})
	}

	for _, r := range faults {
		if !near(r.from, func(e fault.Span) time.Duration { return e.From }) {
			p.t.Errorf("%s: no fault began at %v, as %s did", n.Name, r.from, r.Key)
		}

		// An entry that is still open may have its last sign amid a fault, but not after it.
		end := func(e fault.Span) time.Duration { return e.Until }
		if r.Ended.IsZero() {
			end = func(e fault.Span) time.Duration { return min(max(r.to, e.From), e.Until) }
		}
		if !near(r.to, end) {
			p.t.Errorf("%s: no fault ended at %v, as %s did", n.Name, r.to, r.Key)
		}
	}

	// A single fault without a pause has one entry at most, and known figures.
	f := &injected[0]
	if len(injected) > 1 || len(f.Episodes) > 1 || f.Shape != "" || f.Member != "" || !f.What.OnPaths() || len(faults) == 0 {
		return
	}
	if len(faults) > 1 {
		p.t.Errorf("%s lists one fault %d times", n.Name, len(faults))
	}
	expectFigures(p, n, faults[0], f.Fault)
}

// expectFigures compares the count of a loss, or the outage of a cut, with the injected fault.
func expectFigures(p *recorder, n *simulation.Node, r recorded, f fault.Fault) {
	sheet := r.sheet.Figures
	if sheet == nil {
		p.t.Errorf("%s has no packets of %s", n.Name, r.Key)
		return
	}

	switch f.What {
	case fault.Loses:
		expectShare := func(where string, lost, sent float64) {
			if want := f.Loss * sent; sent == 0 || math.Abs(lost-want) > 4*math.Sqrt(want)+0.03*want {
				p.t.Errorf("%s: %s has %.0f of %.0f packets lost, want %.0f", n.Name, where, lost, sent, want)
			}
		}

		way := sheet.Out
		if f.OneWay && sheet.Back.Lost > way.Lost {
			way = sheet.Back
		}
		expectShare("the sheet", float64(way.Scattered()), float64(way.Sent-way.InDowntimes))
		expectShare("the list", float64(r.Period.Loss.Lost), float64(r.Period.Loss.Sent))

		if counted := time.Duration(way.Sent) * r.sheet.Pairs[0].Slot.Duration(); (counted - (r.to - r.from)).Abs() > (r.to-r.from)/20+3*time.Second {
			p.t.Errorf("%s: the sheet counts the packets of %v, want %v", n.Name, counted, r.to-r.from)
		}

	case fault.Silent:
		if len(sheet.Stops) != 1 || !r.Ended.IsZero() && (sheet.Stopped()-(f.Until-f.From)).Abs() > 500*time.Millisecond {
			p.t.Errorf("%s: the sheet has the outages %+v, want one of %v", n.Name, sheet.Stops, f.Until-f.From)
		}
	}
}

// TestRecordOfKinds: list, timeline, sheet, month and message have the times and figures of the injected fault.
func TestRecordOfKinds(t *testing.T) {
	inGate := []Kind{SteadyLoss, Cut}

	played := map[Kind]bool{}
	for seed := range uint64(len(mix)) {
		c := Generate(seed)
		first := !played[c.Kind]
		played[c.Kind] = true

		t.Run(fmt.Sprint(c.Kind, "-", seed), func(t *testing.T) {
			if tier.Long(t); !first || !slices.Contains(inGate, c.Kind) {
				tier.Nightly(t)
			}
			t.Parallel()

			c.DeadlineAt = 0 // The faults would end earlier than they say.
			direct(t, c, func(p *recorder, until func(time.Duration)) {
				for until(c.end()); !p.done(); {
					until(p.Now() + time.Second)
				}

				for _, n := range p.Nodes {
					if n.Agent() == nil {
						continue
					}

					faults := readRecord(p, n)
					if len(faults) == 0 && slices.ContainsFunc(p.sent(), func(m Message) bool { return m.From == n.ID }) {
						p.t.Errorf("%s has sent a message, and lists nothing", n.Name)
					}
					expectMessages(p, n, faults)
					expectTruth(p, n, faults)
				}
			})
		})
	}
}

// lastingLoss is a line that loses 1.5 % of its packets from 40 s on. Corosync tolerates that after 130 s.
func lastingLoss(until time.Duration, more ...fault.Fault) Case {
	loss := fault.Fault{What: fault.Loses, Nodes: []uint32{3}, Link: fault.AllLinks, From: 40 * time.Second, Until: until, Loss: 0.015}

	return Case{
		Name: "tolerated", Seed: 1, Kind: CuredLoss, Cluster: threeNodes(1), Distance: 2 * time.Millisecond,
		CureAt: 130 * time.Second, Faults: append([]fault.Fault{loss}, more...),
	}
}

// expectLoss checks that every node lists the first fault of the case once, open or repaired, and so many others.
func expectLoss(p *recorder, repaired bool, others int) {
	f := p.c.timeline()[0]

	for _, n := range p.Nodes {
		faults := readRecord(p, n)
		expectMessages(p, n, faults)
		if len(faults) != 1+others {
			p.t.Errorf("after %v %s lists %d faults, want %d", p.Now(), n.Name, len(faults), 1+others)
			continue
		}
		expectTruth(p, n, faults[1:])

		r, end, late := faults[0], min(f.Until, p.Now()), slack(&f)
		if !repaired {
			late += 15 * time.Second // The newest packets are not counted yet.
		}
		if r.Ended.IsZero() == repaired || (r.from-f.From).Abs() > slack(&f) || (r.to-end).Abs() > late {
			p.t.Errorf("after %v %s has the loss from %v to %v, ended at %v", p.Now(), n.Name, r.from, r.to, r.Ended)
		}
		expectFigures(p, n, r, f.Fault)
	}
}

// restartAgents restarts one agent after the other.
func restartAgents(p *recorder, until func(time.Duration)) {
	for _, n := range p.Nodes {
		n.StopAgent()
		until(p.Now() + 2*time.Second)
		n.StartAgent()
		until(p.Now() + 5*time.Second)
	}
}

// TestRecordOfToleratedLoss: a fault stays in the record until it is repaired, although its alert has ended, and the agents have
// restarted. In the long case it also outlasts the hour of packets that they keep.
func TestRecordOfToleratedLoss(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	for name, repair := range map[string]time.Duration{"minutes": 6 * time.Minute, "hour": 70 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			if tier.Long(t); repair > time.Hour {
				tier.Nightly(t)
			}
			t.Parallel()

			direct(t, lastingLoss(repair), func(p *recorder, until func(time.Duration)) {
				until(repair - 90*time.Second)
				if sent := p.sent(); len(sent) == 0 || len(open(sent)) > 0 {
					p.t.Fatalf("the alert has not ended: %+v", sent)
				}
				expectLoss(p, false, 0)

				restartAgents(p, until)
				until(repair)
				expectLoss(p, false, 0)

				until(repair + 90*time.Second)
				expectLoss(p, true, 0)

				timers := func(e incident.Event) bool { return e.Kind == incident.EventTimers }
				if timeline := readRecord(p, p.Node(1))[0].Timeline; !slices.ContainsFunc(timeline, timers) {
					p.t.Errorf("the timeline lacks the change of corosync.conf: %v", timeline)
				}
			})
		})
	}
}

// TestRecordOfLossAroundOtherEvents: a loss keeps its one entry, whatever happens to its alert.
func TestRecordOfLossAroundOtherEvents(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s, repair = time.Second, 8 * time.Minute
	b1 := []uint32{3}
	cut := fault.Fault{What: fault.Silent, Nodes: b1, Link: fault.AllLinks, From: 270 * s, Until: 290 * s}
	strays := fault.Fault{What: fault.Loses, Nodes: b1, Link: fault.AllLinks, Until: time.Hour, Loss: 0.0005}

	for name, test := range map[string]struct {
		more                []fault.Fault
		cured, acknowledged bool
		others              int
		seed                uint64
	}{
		"cut while costly":    {more: []fault.Fault{cut}, others: 1},
		"cut while tolerated": {more: []fault.Fault{cut}, cured: true, others: 1},
		"acknowledged":        {acknowledged: true},

		// Stray losses blur the ends of a loss. The limits in checker/period/DESIGN.md say how often.
		"on a lossy line": {more: []fault.Fault{strays}, cured: true, seed: 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			c := lastingLoss(repair, test.more...)
			if !test.cured {
				c.CureAt = 0
			}
			c.Seed = cmp.Or(test.seed, c.Seed)

			direct(t, c, func(p *recorder, until func(time.Duration)) {
				if until(2 * time.Minute); test.acknowledged {
					if err := p.Node(1).Agent().Acknowledge("3", "known"); err != nil {
						p.t.Fatal(err)
					}
					restartAgents(p, until)
				}

				until(repair)
				expectLoss(p, false, test.others)

				until(repair + 4*time.Minute)
				expectLoss(p, true, test.others)
				for _, n := range p.Nodes {
					for _, r := range readRecord(p, n)[1:] {
						expectFigures(p, n, r, cut)
					}
				}
			})
		})
	}
}
