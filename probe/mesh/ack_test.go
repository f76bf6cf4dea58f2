package mesh

import (
	"fmt"
	"testing"
	"time"
)

var (
	start  = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	slight = AckExtent{Level: 1}
	costly = AckExtent{Level: 2}
)

// exchange lets two nodes with these faults hear each other for some seconds.
func exchange(a, b Acks, atA, atB AckFaults, from time.Time, seconds int) (Acks, Acks) {
	for s := range seconds {
		now := from.Add(time.Duration(s) * time.Second)
		for _, e := range a.Shared(now) {
			b = b.Learn(e, atB)
		}
		for _, e := range b.Shared(now) {
			a = a.Learn(e, atA)
		}
		a, b = a.Follow(now, atA), b.Follow(now, atB)
	}

	return a, b
}

func TestCourse(t *testing.T) {
	both := AckFaults{"3": slight}

	for _, test := range []struct {
		name     string
		atA, atB AckFaults
		inA, inB bool // The fault is acknowledged when it is as at first again.
	}{
		{"it stays", both, both, true, true},
		{"it ends", nil, nil, false, false},
		{"it ends on one node, which learns again when it returns", both, nil, true, true},
		{"its level rises on one node", both, AckFaults{"3": costly}, false, false},
		{"it costs a member", AckFaults{"3": {Level: 1, Harm: 1}}, both, false, false},
	} {
		a, b := exchange(Acks{}.Add(start, "3", slight, "cable"), nil, both, both, start, 1)
		a, b = exchange(a, b, test.atA, test.atB, start.Add(time.Minute), 10)
		a, b = exchange(a, b, both, both, start.Add(time.Hour), 2)

		_, inA := a.Reason("3", slight)
		_, inB := b.Reason("3", slight)
		if inA != test.inA || inB != test.inB {
			t.Errorf("%s: %+v and %+v", test.name, a, b)
		}
	}
}

func TestNodesMayJudgeDifferently(t *testing.T) {
	_, b := exchange(Acks{}.Add(start, "3", slight, "cable"), nil, AckFaults{"3": slight}, AckFaults{"3": costly}, start, 3)
	if reason, _ := b.Reason("3", costly); reason != "cable" {
		t.Errorf("%+v", b)
	}
}

func TestAbsentNodeBringsNothingBack(t *testing.T) {
	faults := AckFaults{"3": slight}
	absent := Acks{}.Add(start, "3", slight, "cable")
	later := start.Add(72 * time.Hour)

	if a, b := exchange(absent.Withdraw(start, "3"), absent.Resume(later), faults, faults, later, 2); len(a.Active())+len(b.Active()) > 0 {
		t.Errorf("%+v and %+v", a, b)
	}
}

func TestRestart(t *testing.T) {
	l := Acks{}.Add(start, "3", slight, "cable").Resume(start)
	if l = l.Follow(start.Add(time.Minute), nil); !l.Has("3") {
		t.Error("a new agent has no time to find the fault")
	}
	if l = l.Follow(start.Add(findWithin), nil); l.Has("3") {
		t.Error("the acknowledgement has outlived its fault")
	}
}

func TestAllSpread(t *testing.T) {
	var a Acks
	faults := AckFaults{}
	for k := range 10 * MaxActiveAcks {
		key := fmt.Sprint(k)
		faults[key] = slight
		if a = a.Add(start, key, slight, "x"); k >= MaxActiveAcks {
			a = a.Withdraw(start, key)
		}
	}

	if a, b := exchange(a, nil, faults, faults, start, maxEntries); len(a) > maxEntries || len(b.Active()) != MaxActiveAcks {
		t.Errorf("%d entries, of which %d have arrived", len(a), len(b.Active()))
	}
}
