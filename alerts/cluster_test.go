package alerts

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

const tick = 250 * time.Millisecond

// fault is a fault of one node, from start to end.
type fault struct {
	node       uint32
	start, end time.Duration
	page       bool            // critical from the start; otherwise a warning
	hidden     map[uint32]bool // nodes that cannot see it
	split      map[uint32]bool // nodes on one side of a cut during the fault; nil: no cut
}

func (f fault) key() string { return fmt.Sprint(f.node) }

// world simulates five agents that notify one receiver, in virtual time.
type world struct {
	t      *testing.T
	random *rand.Rand
	now    time.Time
	start  time.Time
	faults []fault
	away   [2]time.Duration // period in which the receiver does not answer
	agents []*agent
	got    []string // messages that the receiver accepted: "key status reason by node"
	at     []time.Duration
	excuse map[string]int // messages whose sender was killed before it could save them

	threads []string // of the messages in got
}

// agent is the ledger of one node and its simulated environment.
type agent struct {
	ledger
	down    time.Duration // the agent does not run until this time
	lag     time.Duration // delay until it notices a change
	file    []byte
	sees    map[uint32]checker.PeerView
	phase   time.Duration
	calling *due
	until   time.Duration // end of the call
	takes   bool          // the receiver accepts the call
	sent    time.Duration // time of its last message
	sentOf  string        // incident of its last message
	report  checker.Report
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{t: t, random: rand.New(rand.NewPCG(seed, 1)), start: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), excuse: map[string]int{}}
	w.now = w.start
	for range 5 {
		a := &agent{phase: time.Duration(w.random.IntN(2)) * tick, lag: time.Duration(w.random.IntN(600)) * time.Millisecond}
		w.agents = append(w.agents, a)
		w.boot(a)
	}
	return w
}

func (w *world) past() time.Duration { return w.now.Sub(w.start) }

// boot starts an agent, which reads its file.
func (w *world) boot(a *agent) {
	a.ledger = ledger{config: Config{SendResolved: true}, id: 7}
	a.sees, a.calling = map[uint32]checker.PeerView{}, nil
	if a.file != nil {
		if err := json.Unmarshal(a.file, &a.Memory); err != nil {
			w.t.Fatal(err)
		}
	}
}

// apart reports whether two nodes cannot reach each other.
func (w *world) apart(a, b uint32) bool {
	return slices.ContainsFunc(w.faults, func(f fault) bool {
		return f.split != nil && w.past() >= f.start && w.past() < f.end && f.split[a] != f.split[b]
	})
}

// report returns the Report of a node.
func (w *world) report(id uint32, a *agent) *checker.Report {
	r := &a.report
	*r = checker.Report{
		At: w.now, Node: checker.NodeRef{ID: id}, Cluster: checker.Cluster{Name: "c", Nodes: r.Cluster.Nodes[:0]}, Incidents: r.Incidents[:0], Past: r.Past[:0],
	}
	for k := range w.agents {
		n := checker.Node{ID: uint32(k + 1), Reach: checker.ReachUp}
		if w.apart(id, n.ID) {
			n.Reach = checker.ReachDown
		}
		r.Cluster.Nodes = append(r.Cluster.Nodes, n)
	}
	for _, f := range w.faults {
		calm := time.Minute
		opened, closed := f.start+a.lag, f.end+calm+2*a.lag
		if w.past() < opened || f.hidden[id] {
			continue
		}
		i := checker.Incident{
			Key: f.key(), Place: incident.Place{Side: []uint32{f.node}, Link: incident.AllLinks}, Named: incident.Place{Side: []uint32{f.node}, Link: incident.AllLinks},
			Since: w.start.Add(f.start), Opened: w.start.Add(opened), RecoveryPeriod: checker.Seconds(calm), Severity: checker.Warning, Worst: checker.Warning,
			Title: format.TextOf("a fault"), Fault: incident.Fault{Text: format.TextOf("a fault")}, LastEvidence: w.start.Add(min(w.past(), f.end)),
		}
		if f.page {
			i.Severity, i.Worst, i.Paged = checker.Critical, checker.Critical, w.start.Add(min(w.past(), f.end))
		}
		if w.past() < closed {
			r.Incidents = append(r.Incidents, i)
			continue
		}
		i.Severity, i.Ended = checker.OK, w.start.Add(closed)
		r.Past = append(r.Past, i)
	}
	return listed(r)
}

// step simulates one tick.
func (w *world) step() {
	w.now = w.now.Add(tick)
	for k, a := range w.agents {
		id := uint32(k + 1)
		if w.past() < a.down {
			continue
		}
		if a.down > 0 {
			a.down = 0
			w.boot(a)
		}
		s := Input{Report: w.report(id, a)}
		for _, p := range a.sees {
			s.Peers = append(s.Peers, p)
		}
		w.work(id, a, s)
		if (w.past()+a.phase)%(500*time.Millisecond) == 0 {
			w.publish(id, a, s.Report)
		}
	}
}

// work simulates Receiver.Run.
func (w *world) work(id uint32, a *agent, s Input) {
	if a.calling != nil {
		if w.past() < a.until {
			return
		}
		m := *a.calling
		a.calling = nil
		if !a.takes {
			a.failed(w.now, m, nil)
		} else {
			a.delivered(w.now, m, Receipt{Thread: fmt.Sprint("thread of ", id)})
			a.sent, a.sentOf = w.past(), m.name
		}
	}
	a.update(w.now, s)
	if a.changed {
		a.changed = false
		a.file, _ = json.Marshal(a.Memory)
	}
	m := a.next(w.now, s)
	if m == nil {
		return
	}
	if m.Incident.Title.IsZero() {
		w.t.Errorf("%v: node %d sends a message without a title: %+v", w.past(), id, m.Incident)
	}
	call := *m
	a.calling, a.until = &call, w.past()+time.Duration(1+w.random.IntN(4))*tick
	a.takes = w.past() < w.away[0] || w.past() >= w.away[1]
	if a.takes {
		w.got = append(w.got, strings.Join([]string{call.name, call.Status.String(), call.Reason.String(), fmt.Sprint("by ", id)}, " "))
		w.at = append(w.at, w.past())
		w.threads = append(w.threads, call.Thread)
	}
}

// publish sends a bulletin to all reachable nodes.
func (w *world) publish(id uint32, a *agent, r *checker.Report) {
	v := mesh.PeerStatus{Node: id, Sequence: uint32(w.past() / tick), Receivers: []mesh.Receiver{{ID: a.id, Failing: a.failing}}, Notices: a.notices(w.now)}
	for _, i := range r.Incidents {
		v.Incidents = append(v.Incidents, mesh.Incident{Side: i.Place.Side, Link: i.Place.Link, Critical: i.Severity == checker.Critical})
	}
	heard, err := mesh.Decode(mesh.Encode(nil, v))
	if err != nil {
		w.t.Fatal(err)
	}
	for k, b := range w.agents {
		if to := uint32(k + 1); to != id && !w.apart(id, to) && w.past() >= b.down {
			b.sees[id] = checker.PeerView{PeerStatus: heard, At: w.now}
		}
	}
}

// kill stops an agent without warning.
func (w *world) kill(a *agent, lasts time.Duration) {
	if a.calling != nil && a.takes {
		w.excuse[a.calling.name]++
	} else if w.past()-a.sent < time.Second {
		w.excuse[a.sentOf]++
	}
	a.down = w.past() + lasts
}

func (w *world) run(until time.Duration, each func()) {
	for w.past() < until {
		if each != nil {
			each()
		}
		w.step()
	}
}

// count returns the number of messages that begin with a text.
func (w *world) count(what string) int {
	n := 0
	for _, g := range w.got {
		if strings.HasPrefix(g, what) {
			n++
		}
	}
	return n
}

// TestOneVoice checks that five agents send one message at the beginning of a fault and one at its end, although their nodes notice it at slightly different times.
func TestOneVoice(t *testing.T) {
	for seed := range uint64(50) {
		w := newWorld(t, seed)
		w.faults = []fault{{node: 4, start: 10 * time.Second, end: 2 * time.Minute, page: true}}
		w.run(5*time.Minute, nil)
		if len(w.got) != 2 || !strings.HasPrefix(w.got[0], "4 firing new by ") || !strings.HasPrefix(w.got[1], "4 resolved over by ") || w.at[0] > 11*time.Second {
			t.Errorf("seed %d: %q at %v", seed, w.got, w.at)
		}
	}
}

// TestThreadPassesOn checks that a node that takes over an incident replies to the message of the first one.
func TestThreadPassesOn(t *testing.T) {
	w := newWorld(t, 1)
	w.faults = []fault{{node: 4, start: 10 * time.Second, end: time.Minute, page: true}}
	w.run(30*time.Second, nil)
	w.kill(w.agents[0], time.Hour)
	w.run(5*time.Minute, nil)

	wantGot := []string{"4 firing new by 1", "4 resolved over by 2"}
	if !slices.Equal(w.got, wantGot) || !slices.Equal(w.threads, []string{"", "thread of 1"}) {
		t.Errorf("messages %q in the threads %q", w.got, w.threads)
	}
}

// TestNothingLostNothingDoubled checks that the receiver gets one message at the beginning and one at the end of every critical incident, whatever else fails. During a
// split it gets them from each side. If agents are killed as well, the nodes of one side may miss each other's messages.
func TestNothingLostNothingDoubled(t *testing.T) {
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 15, 50, 200) {
		w := newWorld(t, seed)
		kills, split := seed%3 != 0, seed%3 != 1
		for node := range uint32(5) {
			if w.random.IntN(2) == 0 {
				continue
			}
			start := time.Duration(20+w.random.IntN(900)) * time.Second
			f := fault{node: node + 1, start: start, end: start + time.Duration(5+w.random.IntN(900))*time.Second, page: w.random.IntN(4) > 0}
			if f.page && split && !slices.ContainsFunc(w.faults, func(f fault) bool { return f.split != nil }) {
				f.split = map[uint32]bool{f.node: true, f.node%5 + 1: w.random.IntN(2) == 0}
			}
			w.faults = append(w.faults, f)
		}
		from := time.Duration(w.random.IntN(900)) * time.Second
		w.away = [2]time.Duration{from, from + 10*time.Minute}
		w.run(20*time.Minute, func() {
			if a := w.agents[w.random.IntN(5)]; kills && w.random.IntN(300) == 0 && w.past() >= a.down {
				w.kill(a, time.Duration(1+w.random.IntN(120))*time.Second)
			}
		})
		w.run(35*time.Minute, nil)
		most := 1
		if split {
			most = 2
		}
		if split && kills {
			most = 5
		}
		w.check(seed, most)
	}
}

// check compares the messages with the faults.
func (w *world) check(seed uint64, most int) {
	for _, f := range w.faults {
		begun, ended := w.count(f.key()+" firing new"), w.count(f.key()+" resolved")
		most := most + w.excuse[f.key()]
		if f.page && begun+ended == 0 || begun > 0 && ended == 0 || begun > most || ended > most {
			w.t.Errorf("seed %d: fault %s of\n%+v\nreceiver away %v", seed, f.key(), w.faults, w.away)
			for i, g := range w.got {
				w.t.Errorf("    %v %s", w.at[i], g)
			}
			return
		}
	}
}
