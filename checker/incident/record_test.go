package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

var (
	pathsOfNode3 = []uint32{13, 23, 34, 35}
	manyLost     = period.Count{Lost: 120, Sent: 1000}
)

// losePackets lets the paths of node 3 lose packets for a time, and returns their incident.
func (w *watcher) losePackets(d time.Duration) *Incident {
	w.lossy = warnings(Loss, 0, pathsOfNode3...)
	w.pass(d)

	i := w.Open.find("3")
	i.Period.Loss = manyLost
	i.Fault = Fault{Text: format.TextOf("it loses packets"), Past: format.TextOf("it lost packets")}

	return i
}

// fence makes an incident the entry of an outage in which node 3 has just been fenced.
func (w *watcher) fence(i *Incident) {
	w.Entry = i.Key
	i.StoreAlarm(w.Now, outage.Alarm{Starts: []time.Time{i.Since}, Last: w.Now})
	i.StoreReset(w.Now, outage.Reset{Node: 3, State: outage.ResetHappened, Since: i.Since, At: w.Now})
}

// expectRecord checks the cause, the place and the times of the open or past incident that began at a time.
func (w *watcher) expectRecord(t *testing.T, want string, from, to time.Time) {
	t.Helper()

	var got []string
	for _, i := range slices.Concat(w.Open, w.Past) {
		i = Recorded(i)
		began, ended := Span(&i)

		name := i.Cause.String() + " at " + i.Place.Key()
		if name == want && began.Sub(from).Abs() <= timeError && ended.Sub(to).Abs() <= timeError {
			return
		}
		got = append(got, name+" from "+began.Sub(from).String()+" to "+ended.Sub(from).String())
	}
	t.Errorf("the record has %q, want %s for %v", got, want, to.Sub(from))
}

// delaysEverywhere is what the loss analysis makes of busy hosts.
func delaysEverywhere(now time.Time) *LossAnalysis {
	line := &PersistentFault{
		Cause: Delay, Since: now.Add(-time.Minute), TokenLoss: &forecast.Rate{},
		Interruptions: Interruptions{Count: 27, LongestDelay: format.Seconds(605 * time.Millisecond)},
	}
	for _, x := range warnings(Delay, 0, 12, 13, 14, 15, 23, 24, 25, 34, 35, 45) {
		line.Paths = append(line.Paths, x.Path)
	}

	return &LossAnalysis{At: now, Line: line}
}

// TestFenceKeepsItsCause lets a lossy link fence a node. What comes after its repair does not change that record.
func TestFenceKeepsItsCause(t *testing.T) {
	for name, later := range map[string]func(w *watcher){
		"delays on all paths": func(w *watcher) { w.LossAnalysis = delaysEverywhere(w.Now) },
		"delays at its place": func(w *watcher) { w.lossy = warnings(Delay, 0, pathsOfNode3...) },
		"large packets":       func(w *watcher) { w.lossy = warnings(MTU, 0, pathsOfNode3...) },
		"a gap": func(w *watcher) {
			w.cut(13, 23)
			w.pass(2 * time.Second)
			w.cut()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatcher()
			began := w.Now
			w.fence(w.losePackets(70 * time.Second))
			repaired := w.Now

			w.lossy = nil
			w.pass(25 * time.Second)
			later(w)
			w.pass(30 * time.Second)
			w.expectRecord(t, "loss at 3", began, repaired)

			w.lossy, w.Entry = nil, ""
			w.pass(5 * time.Minute)
			w.expectRecord(t, "loss at 3", began, repaired)
		})
	}
}

// TestFenceKeepsFollowingItsFault checks that the record of a fence is not closed while its cut goes on.
func TestFenceKeepsFollowingItsFault(t *testing.T) {
	w := newWatcher()
	began := w.Now

	w.cut(pathsOfNode3...)
	w.pass(70 * time.Second)
	w.fence(w.Open.find("3"))
	w.pass(2 * time.Minute)

	w.expectRecord(t, "cut at 3", began, w.Now)
}

// TestBusyHostsBesideLoss checks that stalls and their delays do not take over the incident of a lossy link.
func TestBusyHostsBesideLoss(t *testing.T) {
	stall := func(node uint32) Symptom {
		x := stallOf(2 * time.Second)
		x.Path.A, x.Path.B = node, node
		return x
	}

	t.Run("two hosts stall", func(t *testing.T) {
		w := newWatcher()
		w.lossy = []Symptom{stall(2)}
		w.pass(10 * time.Second)
		w.losePackets(25 * time.Second)

		w.lossy = append(w.lossy, stall(2), stall(3))
		w.pass(100 * time.Millisecond)
		w.expect(t, "2,3/host stall at 2,3/host", "3 loss at 3")
	})

	t.Run("its host keeps stalling", func(t *testing.T) {
		w := newWatcher()
		loss := warnings(Loss, 0, pathsOfNode3...)
		for range 5 {
			w.lossy = append(loss, stall(3))
			w.pass(3 * time.Second)
			w.lossy = loss
			w.pass(7 * time.Second)
		}
		w.expect(t, "3 loss at 3", "3/host stall at 3/host")
	})

	t.Run("its host stalls after the repair", func(t *testing.T) {
		w := newWatcher()
		w.losePackets(30 * time.Second)
		w.Costs = []Cost{{At: w.Now}}
		w.pass(time.Second)
		w.Open.find("3").Worst = Warning
		w.lossy = nil
		w.pass(15 * time.Second)

		w.lossy = []Symptom{stall(3)}
		w.pass(time.Second)
		w.expect(t, "3 loss at 3", "3/host stall at 3/host")
	})

	t.Run("the analysis finds delays on all paths", func(t *testing.T) {
		w := newWatcher()
		w.losePackets(30 * time.Second)

		w.LossAnalysis = delaysEverywhere(w.Now)
		w.pass(time.Second)
		w.expect(t, "1-5 delay at 1-5", "3 loss at 3")
	})
}

// TestCutAfterStalls cuts off a host that has been stalling for minutes. Both incidents have the key of that node.
func TestCutAfterStalls(t *testing.T) {
	w := newWatcher()
	firstStall := w.Now
	for range 8 {
		w.lossy = []Symptom{stallOf(2 * time.Second)}
		w.pass(3 * time.Second)
		w.lossy = nil
		w.pass(5 * time.Second)
	}

	began := w.Now
	w.GapPasses = 3 * time.Second
	w.cut(pathsOfNode3...)
	w.pass(30 * time.Second)
	w.cut()
	repaired := w.Now

	// After the repair, the host reports its stalls again.
	w.Peers = []PeerIncident{{By: 3, Named: Place{Side: []uint32{3}, Link: AllLinks}, Cause: Stall, Since: firstStall, LastEvidence: w.Now}}
	w.pass(5 * time.Second)

	w.expectRecord(t, "cut at 3", began, repaired)
}

// TestBootIsNoFault boots a fenced node before the others, so that it has no quorum at first.
func TestBootIsNoFault(t *testing.T) {
	w := newWatcher()
	i := w.losePackets(70 * time.Second)
	w.fence(i)
	i.Place.Link = 0

	w.lossy, w.State = nil, State{Open: w.Open, At: w.State.At}
	w.Now = w.Now.Add(45 * time.Second)
	w.pass(time.Second)
	w.Costs = []Cost{{At: w.Now, Quorum: true}}
	w.pass(10 * time.Second)

	w.expect(t, "3 loss at 3@0")
}

// TestOneFirstSign merges incidents in whose timelines a change of the route stands before the first sign.
func TestOneFirstSign(t *testing.T) {
	rerouted := Event{At: faultBegan.Add(-time.Second), Kind: EventRoute, What: "the route has changed"}
	first := Event{At: faultBegan, Kind: EventFirstSign, What: "first sign"}

	whole := Incident{Since: faultBegan, Timeline: []Event{rerouted, first}}
	whole.absorb(Incident{Since: faultBegan, Timeline: []Event{rerouted, first}})

	if want := []Event{rerouted, rerouted, first}; !slices.Equal(slices.Compact(whole.Timeline), slices.Compact(want)) {
		t.Errorf("timeline %v, want %v", whole.Timeline, want)
	}
}

// TestConditionEndsUnseen lets a condition end while the agent does not run. That time is no part of it.
func TestConditionEndsUnseen(t *testing.T) {
	var s Conditions
	now := faultBegan.Add(-time.Minute)
	pass := func(d time.Duration, present ...Condition) {
		for end := now.Add(d); now.Before(end); {
			now = now.Add(time.Second)
			s = s.Step(now, present)
		}
	}

	pass(time.Minute)
	pass(70*time.Second, KindHALink.Condition(Critical, faultBegan))
	now = now.Add(45 * time.Second)
	pass(5 * time.Minute)

	i := &s.Past[0]
	if got := LastedText(i, format.Rough); got != "at least 70 s" || i.Timeline[0].What != "first sign" {
		t.Errorf("it lasted %s, and began with %q", got, i.Timeline[0].What)
	}
}

// TestCutTakesOverOutage has a cut whose alarm an older incident of short delays has raised.
func TestCutTakesOverOutage(t *testing.T) {
	alarm := outage.Impact{Alarm: outage.Alarm{Starts: []time.Time{faultBegan.Add(3 * time.Second)}}}

	for lost, want := range map[period.Count]string{{}: "3", manyLost: "1-3"} {
		open := Open{
			{Key: "1-3", Cause: Delay, Since: faultBegan.Add(-5 * time.Minute), Impact: alarm, Period: Period{Loss: lost}},
			{Key: "3", Cause: Cut, Since: faultBegan, Lost: []uint32{3}, PartOf: "1-3"},
		}

		entry := open.CorrectEntry(faultBegan.Add(7*time.Second), &open[0])
		for _, i := range open {
			if isEntry := i.Key == want; entry.Key != want || i.Alarm.Raised() != isEntry || (i.PartOf == want) == isEntry {
				t.Errorf("the entry is %s, want %s; %s is a part of %q and has the alarm %v", entry.Key, want, i.Key, i.PartOf, i.Alarm)
			}
		}
	}
}

// TestStallEndsOnce ends the same stall in several Steps in a row.
func TestStallEndsOnce(t *testing.T) {
	var past []Incident
	for _, after := range []time.Duration{0, 50 * time.Millisecond, time.Second, time.Minute} {
		stall := Incident{Key: "1,2/host", Cause: Stall, Since: faultBegan}
		past = stall.end(faultBegan.Add(after), past)
	}

	if len(past) != 2 {
		t.Errorf("%d past incidents, want one for the first second and one for the next minute", len(past))
	}
}
