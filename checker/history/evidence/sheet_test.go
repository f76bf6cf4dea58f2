package evidence

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const slot = 50 * time.Millisecond

var begin = time.Date(2026, 11, 18, 14, 0, 0, 0, time.UTC)

// scene is a record of two nodes with one link, and an incident between them.
type scene struct {
	ways     [2]*trace.Series
	silences []Silence
	incident checker.Incident

	reflector bool
}

func newScene() *scene {
	return &scene{
		ways:     [2]*trace.Series{{}, {}},
		incident: checker.Incident{Key: "2", Cause: incident.Cut, Place: incident.Place{Side: []uint32{2}}, Since: begin.Add(lead)},
	}
}

// add appends slots to the way out and to the way back.
func (c *scene) add(slots int, out, back trace.State) {
	c.ways[0].Append(slots, trace.Sample{State: out})
	c.ways[1].Append(slots, trace.Sample{State: back})
}

// follow follows the incident in pieces of a length, and stores its pairs after each.
func (c *scene) follow(t *testing.T, piece time.Duration) (pairs []Pair) {
	record := &trace.Trace{Start: begin, Slot: slot, Paths: map[trace.Path]*trace.Series{{From: 1, To: 2}: c.ways[0], {From: 2, To: 1}: c.ways[1]}}
	end := record.At(c.ways[0].Next()) + Settled

	for at := time.Duration(0); at < end; {
		at = min(at+piece, end)
		source := Source{Report: checkertest.Report(begin.Add(at), checkertest.Healthy, 2, 1), Record: record}
		if c.reflector {
			source.Report.Mesh = nil
		}
		for _, s := range c.silences {
			if s.Since.Add(time.Duration(s.probes())*slot + time.Second).Before(source.Report.At) {
				source.Silences = append(source.Silences, s)
			}
		}

		stored, err := json.Marshal(source.Follow(&c.incident, pairs))
		pairs = nil
		if err != nil || json.Unmarshal(stored, &pairs) != nil || pairs[0].Check() != nil {
			t.Fatalf("%v: %s", err, stored)
		}
	}
	return pairs
}

// TestCounts: a pair has the packets and downtimes of a generated record, in whatever pieces it took them.
func TestCounts(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		c := newScene()

		var lost, inDowntimes [2]int
		for range 1 + random.IntN(60) {
			c.add(1+random.IntN(400), trace.Arrived, trace.Arrived)

			slots := 1 + random.IntN(30)
			states := [][2]trace.State{{trace.Lost, trace.Lost}, {trace.Lost, trace.Arrived}, {trace.Arrived, trace.Lost}}[random.IntN(3)]
			c.add(slots, states[0], states[1])
			for way, state := range states {
				if state == trace.Lost {
					lost[way] += slots
				}
				if state == trace.Lost && slots >= 10 {
					inDowntimes[way] += slots
				}
			}
		}
		c.add(100, trace.Arrived, trace.Arrived)

		whole := c.follow(t, time.Hour)[0].Figures()
		sent := int(whole.To.Sub(whole.From) / slot)
		for way, got := range []Total{whole.Out, whole.Back} {
			if want := (Total{Sent: sent, Lost: lost[way], InDowntimes: inDowntimes[way]}); got != want {
				t.Errorf("seed %d, way %d: %+v, want %+v", seed, way, got, want)
			}
		}

		piece := time.Duration(3000+random.IntN(30000)) * time.Millisecond
		if got := c.follow(t, piece)[0].Figures(); !reflect.DeepEqual(got, whole) {
			t.Errorf("seed %d, in pieces of %v:\n%+v, want\n%+v", seed, piece, got, whole)
		}
	}
}

// TestSilentPeer: while nothing comes back, the sheet does not claim that the way out is dead. The replies afterwards decide.
func TestSilentPeer(t *testing.T) {
	const slots = 400
	since := begin.Add(100 * slot)

	for name, c := range map[string]struct {
		silences []Silence
		words    string
		lostOut  int
	}{
		"no reply tells":    {nil, "to A, or both", slots},
		"nothing arrived":   {[]Silence{{Peer: 2, Since: since, LostOut: slots}}, "both", slots},
		"all arrived":       {[]Silence{{Peer: 2, Since: since, LostBack: slots}}, "to A", 0},
		"most arrived":      {[]Silence{{Peer: 2, Since: since, LostOut: 30, LostBack: slots - 30}}, "to A", 30},
		"that of a third":   {[]Silence{{Peer: 3, Since: since, LostBack: slots}}, "to A, or both", slots},
		"that of next link": {[]Silence{{Peer: 2, Link: 1, Since: since, LostBack: slots}}, "to A, or both", slots},
	} {
		scene := newScene()
		scene.silences = c.silences
		scene.add(100, trace.Arrived, trace.Arrived)
		scene.add(slots, trace.Lost, trace.Lost)
		scene.add(200, trace.Arrived, trace.Arrived)

		f := scene.follow(t, 5*time.Second)[0].Figures()
		if len(f.Stops) != 1 || f.Stops[0].Words("A", "B") != c.words || f.Out.Lost != c.lostOut || f.Out.Sent != slots {
			t.Errorf("%s: %+v, want %q with %d lost on the way out", name, f, c.words, c.lostOut)
		}
	}
}

// TestReflector: a host that only answers cannot show that the way back is dead while nothing reaches it.
func TestReflector(t *testing.T) {
	const slots = 400
	since := begin.Add(100 * slot)

	for words, c := range map[string]struct {
		silences []Silence
		lost     [2]int
	}{
		"unknown":       {nil, [2]int{slots, slots}},
		"to B, or both": {[]Silence{{Peer: 2, Since: since, LostOut: slots}}, [2]int{slots, 0}},
		"to A":          {[]Silence{{Peer: 2, Since: since, LostBack: slots}}, [2]int{0, slots}},
	} {
		scene := newScene()
		scene.reflector = true
		scene.silences = c.silences
		scene.add(100, trace.Arrived, trace.Arrived)
		scene.add(slots, trace.Lost, trace.Lost)
		scene.add(200, trace.Arrived, trace.Arrived)

		f := scene.follow(t, 5*time.Second)[0].Figures()
		if len(f.Stops) != 1 || f.Stops[0].Words("A", "B") != words || [2]int{f.Out.Lost, f.Back.Lost} != c.lost {
			t.Errorf("%+v, want %q with %v lost", f, words, c.lost)
		}
	}
}

// TestUnknownIsNoLoss: a time without data is neither a downtime nor a proof of health.
func TestUnknownIsNoLoss(t *testing.T) {
	c := newScene()
	c.add(100, trace.Arrived, trace.Arrived)
	c.add(40, trace.Lost, trace.Arrived)
	c.add(600, trace.Unknown, trace.Unknown)
	c.add(100, trace.Lost, trace.Arrived)

	s := Report{Incident: &c.incident, Pairs: c.follow(t, 5*time.Second)}
	f := s.Pairs[0].Figures()
	if len(f.Stops) != 2 || f.Stops[0].Continues || !f.Stops[1].Continues || f.Out != (Total{Sent: 140, Lost: 140, InDowntimes: 140}) {
		t.Errorf("%+v", f)
	}
	if method := s.Method(); !strings.Contains(method, "30 s of the period were not measured") {
		t.Error(method)
	}
}

// TestOneCutIsOneDowntime: a host that stalls as a cut begins moves the edge of one direction. Other downtimes stay apart.
func TestOneCutIsOneDowntime(t *testing.T) {
	for name, test := range map[string]struct {
		onlyOut, both int // slots
		downtimes     int
		stopped       time.Duration
	}{
		"scattered loss": {3, 490, 1, 490 * slot},
		"short stall":    {10, 490, 1, 500 * slot},
		"long stall":     {80, 420, 1, 500 * slot},
		"one way first":  {300, 200, 2, 500 * slot},
	} {
		c := newScene()
		c.add(100, trace.Arrived, trace.Arrived)
		c.add(test.onlyOut, trace.Lost, trace.Arrived)
		c.add(test.both, trace.Lost, trace.Lost)
		c.add(100, trace.Arrived, trace.Arrived)

		if f := c.follow(t, 5*time.Second)[0].Figures(); len(f.Stops) != test.downtimes || f.Stopped() != test.stopped {
			t.Errorf("%s: %+v, want %d with %v in all", name, f.Stops, test.downtimes, test.stopped)
		}
	}
}

// FuzzPair: whatever a file has, a pair that passes Check can be summed up and worded.
func FuzzPair(f *testing.F) {
	f.Add(`{"slot":0.05,"step":1,"out":{"bins":[[20,3,17,900]],"outages":[{"lost":20,"to":"0001-01-01T00:00:01Z"}]},"route_during":{"hops":[{}]}}`)

	f.Fuzz(func(_ *testing.T, text string) {
		s := Report{Pairs: make([]Pair, 1)}
		if json.Unmarshal([]byte(text), &s.Pairs[0]) == nil && s.Pairs[0].Check() == nil {
			_ = s.Headline() + s.Lead() + s.Method() + s.Pairs[0].Summary()
		}
	})
}

func TestDeadSpareIsNotTheLossyLine(t *testing.T) {
	lossy := Pair{Link: 0, Undirected: []int{100}, Periods: []period.Period{{Condition: period.Lossy}}}
	dead := Pair{Link: 1, Undirected: []int{1000}}

	for cause, want := range map[incident.Cause]int{incident.Loss: lossy.Link, incident.Cut: dead.Link} {
		if got := best([]Pair{dead, lossy}, 1, cause.IsLossOrDelay())[0].Link; got != want {
			t.Errorf("%s: the sheet shows link %d", cause, got)
		}
	}
}

// A line jitters for a minute before it loses packets. The sheet must not date the loss from the jitter.
func TestLossAfterJitter(t *testing.T) {
	at := func(seconds int) time.Time { return begin.Add(time.Duration(seconds) * time.Second) }
	f := Figures{From: at(0), To: at(200), Periods: []period.Period{
		{Condition: period.Delayed, From: at(0), To: at(60)},
		{Condition: period.Lossy | period.Delayed, From: at(60), To: at(150)},
		{Condition: period.Delayed, From: at(150), To: at(200)},
	}}

	if from, to := f.lossSpan(); !from.Equal(at(60)) || !to.Equal(at(150)) {
		t.Errorf("packets were lost from %v to %v", from, to)
	}
}

// TestUnmeasuredEdge checks that a downtime next to a time without measurements is only a lower bound.
func TestUnmeasuredEdge(t *testing.T) {
	const arrived, lost, unknown = trace.Arrived, trace.Lost, trace.Unknown

	for _, test := range []struct {
		states []trace.State // Each lasts 10 s.
		want   string
	}{
		{[]trace.State{arrived, lost, arrived}, "was down for 10 s."},
		{[]trace.State{arrived, lost, unknown, arrived}, "was down for at least 10 s."},
		{[]trace.State{arrived, unknown, lost, arrived}, "was down for at least 10 s."},
		{[]trace.State{unknown, arrived, lost, arrived, unknown}, "was down for 10 s."},
	} {
		c := newScene()
		for _, state := range test.states {
			c.add(200, state, state)
		}

		for _, piece := range []time.Duration{3 * time.Second, time.Hour} {
			s := Report{Incident: &c.incident, Pairs: c.follow(t, piece)}
			if got := s.Headline(); !strings.HasSuffix(got, test.want) {
				t.Errorf("%v in pieces of %v: %q, want %q", test.states, piece, got, test.want)
			}
		}
	}
}
