//go:build linux

package bench

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const day = 24 * time.Hour

// stateDir returns the state directory of the agent under test. The agent uses it only if it exists.
func stateDir(dir string) string { return filepath.Join(dir, "state") }

// past describes what a cluster has been through.
type past struct {
	cluster
	now       time.Time
	length    time.Duration
	cuts      []cut         // The oldest is first.
	flawEvery time.Duration // In the last hour, a path loses or delays one packet in this time on average.
}

// cut is an incident: a node has lost one of its links.
type cut struct {
	node, link int
	from, to   time.Time
}

// newPast spreads cuts over a time that ends now. The newest one lies in the last hour.
func newPast(c cluster, length time.Duration, cuts int, flawEvery time.Duration) past {
	p := past{cluster: c, now: time.Now(), length: length, flawEvery: flawEvery}
	random := c.random(2)

	for n := range cuts {
		ago := 20*time.Minute + (length-time.Hour)/time.Duration(cuts)*time.Duration(cuts-1-n) + upTo(random, 10*time.Minute)
		from := p.now.Add(-ago).Truncate(time.Second)
		to := from.Add(10*time.Second + upTo(random, 2*time.Minute).Truncate(time.Second))
		p.cuts = append(p.cuts, cut{node: 2 + random.IntN(c.Nodes-1), link: random.IntN(c.Links), from: from, to: to})
	}
	return p
}

func upTo(random *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(most)))
}

// write fills a state directory as an agent does.
func (p past) write(t testing.TB, dir string) {
	t.Helper()
	state := statedir.New(dir, nil)

	var journal month.Journal
	for at := p.now.Add(-p.length).Truncate(day).Add(day + 2*time.Hour); at.Add(time.Hour).Before(p.now); at = at.Add(day) {
		journal.Tasks = append(journal.Tasks, month.Task{Load: proxmox.Backup, Start: at, End: at.Add(time.Hour)})
	}

	for _, ago := range []time.Duration{p.length * 2 / 3, p.length / 3} {
		edit := month.Edit{Name: "totem.token", Old: "1000", New: "3000"}
		journal.Changes = append(journal.Changes, month.Change{At: p.now.Add(-ago), Config: true, Edits: []month.Edit{edit}})
	}

	err := errors.Join(
		p.writeHistory(state.File(agent.HistoryFile)), p.writeIncidents(state), archive.SaveJournal(state, journal),
		statedir.Replace(state.File("record.trace"), func(w io.Writer) error { return trace.Encode(w, p.record()) }),
	)
	if err != nil {
		t.Fatal(err)
	}
}

// writeHistory adds the days before the last one in the steps in which they are kept, to save time.
func (p past) writeHistory(file string) error {
	h := history.New(file)
	random := p.random(3)
	step := 5 * time.Minute
	samples := pathPoints(random, step)
	cuts := p.cuts

	for at := p.now.Add(-p.length).Truncate(time.Hour); at.Before(p.now); {
		if step != history.Step && p.now.Sub(at) < day+time.Hour {
			step = history.Step
			samples = pathPoints(random, step)
		}
		for len(cuts) > 1 && cuts[0].to.Before(at) {
			cuts = cuts[1:]
		}

		gap := checker.Seconds(20*time.Millisecond + upTo(random, 30*time.Millisecond))
		h.Add(history.Series{}, history.Point{
			At: at, Length: checker.Seconds(step), Token: checker.Seconds(p.token()), WorstGap: gap, HighestGap: gap, Quorum: checker.Yes,
		})
		for n := range (p.Nodes - 1) * p.Links {
			peer, link := 2+n/p.Links, n%p.Links
			point := samples[random.IntN(len(samples))]
			point.At = at
			if c := cuts[0]; c.node == peer && c.link == link {
				if out := min(c.to.Sub(at), step) - max(c.from.Sub(at), 0); out > 0 {
					point.Lost, point.WorstGap = uint64(out/meshInterval), checker.Seconds(out)
				}
			}
			h.Add(history.Series{Peer: uint32(peer), Link: link}, point)
		}

		if at = at.Add(step); at.Equal(at.Truncate(day)) || !at.Before(p.now) {
			if err := h.Write(at); err != nil {
				return err
			}
		}
	}
	return h.Close()
}

// pathPoints returns points whose round trips scatter by a fifth around 0.3 ms. Some have lost a probe.
func pathPoints(random *rand.Rand, length time.Duration) []history.Point {
	points := make([]history.Point, 100)
	sent := uint64(length / meshInterval)

	for i := range points {
		var trips stats.Histogram
		for range sent {
			trips.Add(time.Duration(300e3 * math.Exp(0.2*random.NormFloat64())))
		}

		w := stats.Window{Covered: length, WorstGap: upTo(random, 5*time.Millisecond), Sent: sent}
		if upTo(random, 20*time.Minute) < length {
			w.Lost, w.LostForward, w.WorstGap = 1, 1, meshInterval
		}
		points[i] = history.NewPath(time.Time{}, w, trips)
	}
	return points
}

// writeIncidents writes each cut with its evidence.
func (p past) writeIncidents(state *statedir.Dir) error {
	random := p.random(4)

	for n, c := range p.cuts {
		file := struct {
			Incident checker.Incident `json:"incident"`
			Final    bool             `json:"final"`
			Pairs    []evidence.Pair  `json:"pairs"`
		}{Incident: p.incident(c), Final: true}

		const mostPairs = 6
		for from := 1; from <= p.Nodes && len(file.Pairs) < mostPairs; from++ {
			if from != c.node {
				file.Pairs = append(file.Pairs, p.pair(random, c, from, file.Incident.Ended))
			}
		}
		if err := state.Save(fmt.Sprintf("incidents/%04d.json", n), 1, &file); err != nil {
			return err
		}
	}
	return nil
}

func (p past) incident(c cut) checker.Incident {
	place := incident.Place{Side: []uint32{uint32(c.node)}, Link: c.link}
	title := format.TextOf(fmt.Sprintf("link %d of %s is down", c.link, p.name(c.node)))
	opened, ended, length := c.from.Add(time.Second), c.to.Add(time.Minute), format.Seconds(c.to.Sub(c.from))

	i := checker.Incident{
		Key: place.Key(), Title: title, Fault: incident.Fault{Text: title}, Place: place, Named: place, Ends: place.Side,
		Cause: incident.Cut, Worst: checker.Warning, Since: c.from, Opened: opened, LastEvidence: c.to, Ended: ended,
		Bad: length, WorstGap: length, Period: incident.Period{To: c.to}, Evidence: map[incident.Cause]format.Seconds{incident.Cut: length},
		Timeline: []incident.Event{
			{At: c.from, Kind: incident.EventFirstSign, What: "first sign"},
			{At: opened, Kind: incident.EventSeverity, What: "warning: " + title.String()},
			{At: ended, Kind: incident.EventSeverity, What: "it has ended"},
		},
	}
	for node := 1; node <= p.Nodes; node++ {
		if node != c.node {
			i.Across = append(i.Across, uint32(node))
		}
	}
	return i
}

// pair returns the packets between a node and that of a cut, from a minute before it.
func (p past) pair(random *rand.Rand, c cut, from int, until time.Time) evidence.Pair {
	const step = 2 * time.Second
	const sent = int(step / meshInterval)

	end := func(node int) evidence.End {
		return evidence.End{Node: checker.NodeRef{ID: uint32(node), Name: p.name(node)}, Site: p.site(node), Address: meshAddr(c.link, node)}
	}
	pair := evidence.Pair{
		From: end(from), To: end(c.node), Link: c.link,
		Slot: checker.Seconds(meshInterval), Step: checker.Seconds(step), Begin: c.from.Add(-time.Minute), Until: until,
	}

	for _, w := range []*evidence.Way{&pair.Out, &pair.Back} {
		w.Downtimes = []evidence.Downtime{{From: c.from, To: c.to, Lost: int(c.to.Sub(c.from) / meshInterval)}}
		for at := pair.Begin; at.Before(until); at = at.Add(step) {
			var bin evidence.Bin
			if at.Before(c.from) || !at.Before(c.to) {
				bin = evidence.Bin{Sent: sent, Timed: sent, Micros: sent * (130 + random.IntN(40))}
			}
			w.Bins = append(w.Bins, bin)
		}
	}
	return pair
}

// record returns the last hour of all paths.
func (p past) record() *trace.Trace {
	t := &trace.Trace{
		Start: time.Now().Add(-time.Hour), Slot: meshInterval, Author: 1, Config: []byte(p.conf()), Paths: map[trace.Path]*trace.Series{},
	}
	random := p.random(5)
	last := p.cuts[len(p.cuts)-1]
	downtime := []trace.Stretch{{State: trace.Lost, From: t.SlotOf(last.from.Sub(t.Start)), Until: t.SlotOf(last.to.Sub(t.Start))}}

	for from := 1; from <= p.Nodes; from++ {
		t.Nodes = append(t.Nodes, trace.Node{ID: uint32(from), Name: p.name(from), Site: p.site(from), Guests: p.Guests})

		for n := range p.Nodes * p.Links {
			to, link := 1+n/p.Links, n%p.Links
			if to == from {
				continue
			}

			series := p.series(random, t.SlotOf(time.Hour))
			if link == last.link && slices.Contains([]int{from, to}, last.node) {
				series = series.With(downtime)
			}
			t.Paths[trace.Path{From: uint32(from), To: uint32(to), Link: link}] = series
		}
	}
	return t
}

// series returns the packets of one path.
func (p past) series(random *rand.Rand, slots int) *trace.Series {
	series := &trace.Series{}
	usual := trace.Sample{State: trace.Arrived, Delay: 100*time.Microsecond + upTo(random, 100*time.Microsecond)}

	for {
		series.AppendTo(min(series.Next()+1+int(random.ExpFloat64()*float64(p.flawEvery/meshInterval)), slots), usual)
		if series.Next() == slots {
			return series
		}

		flaw := trace.Sample{State: trace.Lost}
		if random.IntN(2) == 0 {
			flaw = trace.Sample{State: trace.Arrived, Delay: 3*time.Millisecond + upTo(random, 20*time.Millisecond)}
		}
		series.Append(1, flaw)
	}
}

// journal returns the log of a node. In it, each cut hits all links, so that the node leaves the ring.
func (p past) journal(node int) (text []byte) {
	add := func(at time.Time, program, line string, args ...any) {
		text = fmt.Appendf(text, "%s %s %s[1200]: %s\n", at.UTC().Format(time.RFC3339), p.name(node), program, fmt.Sprintf(line, args...))
	}
	links := func(at time.Time, c cut, line string) {
		for n := range p.Nodes * p.Links {
			if peer := 1 + n/p.Links; peer != node && (peer == c.node || node == c.node) {
				add(at, "corosync", "  [KNET  ] "+line, peer, n%p.Links)
			}
		}
	}
	members := func(at time.Time, is func(int) bool) {
		var list string
		var count int
		for id := 1; id <= p.Nodes; id++ {
			if is(id) {
				list, count = fmt.Sprint(list, " ", id), count+1
			}
		}
		add(at, "corosync", "  [QUORUM] Members[%d]:%s", count, list)
	}

	hour := p.now.Add(-p.length)
	for _, c := range p.cuts {
		for ; hour.Before(c.from); hour = hour.Add(time.Hour) {
			add(hour, "pmxcfs", "[dcdb] notice: data verification successful")
		}

		formed, back := c.from.Add(2*p.token()), c.to.Add(2*p.token())
		links(c.from, c, "link: host: %d link: %d is down")
		add(c.from.Add(p.token()), "corosync", "  [TOTEM ] A processor failed, forming new configuration.")
		if node == c.node {
			add(formed, "corosync", "  [QUORUM] This node is within the non-primary component and will NOT provide any services.")
		}
		members(formed, func(id int) bool { return (id == c.node) == (node == c.node) })

		links(back, c, "rx: host: %d link: %d is up")
		if node == c.node {
			add(back, "corosync", "  [QUORUM] This node is within the primary component and will provide service.")
		}
		members(back, func(int) bool { return true })
	}
	return text
}
