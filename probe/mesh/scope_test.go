package mesh

import (
	"encoding/json"
	"testing"
	"time"
)

func at(names ...string) AckFaults {
	return AckFaults{"disk": {Level: 1, Scope: append([]string{}, names...)}}
}

func covers(l Acks, f AckFaults) bool {
	_, found := l.Reason("disk", f["disk"])

	return found
}

// stored returns a list after a restart.
func stored(t *testing.T, l Acks) (read Acks) {
	text, err := json.Marshal(l)
	if err == nil {
		err = json.Unmarshal(text, &read)
	}
	if err != nil {
		t.Fatal(err)
	}

	return read.Resume(start)
}

func TestScope(t *testing.T) {
	// Agents of 0.6 see no Scope.
	old := AckFaults{"disk": {Level: 1}}

	for name, c := range map[string]struct {
		firstA, firstB, thenA, thenB AckFaults
		holds                        bool
	}{
		"it stays":                    {at("1"), at("1"), at("1"), at("1"), true},
		"a part is repaired":          {at("1", "2"), at("1", "2"), at("1"), at("1"), true},
		"a further node":              {at("1"), at("1"), at("1", "2"), at("1", "2"), false},
		"another node in its place":   {at("1"), at("1"), at("2"), at("2"), false},
		"it had no node":              {at(), at(), at("2"), at("2"), false},
		"only the peer sees it":       {at("1"), at("1"), at("1"), at("1", "2"), false},
		"the peer runs 0.6":           {at("1"), old, at("1", "2"), old, false},
		"it was acknowledged on 0.6":  {old, at("1"), old, at("1", "2"), false},
		"0.6 has stored it; it stays": {old, old, at("1"), at("1"), true},
	} {
		a, b := exchange(Acks{}.Add(start, "disk", c.firstA["disk"], "x"), nil, c.firstA, c.firstB, start, 2)
		a, b = exchange(stored(t, a), stored(t, b), c.thenA, c.thenB, start.Add(time.Minute), 3)

		if covers(a, c.thenA) != c.holds || covers(b, c.thenB) != c.holds || a.Outgrown("disk").IsZero() != c.holds {
			t.Errorf("%s: %+v and %+v", name, a, b)
		}
	}
}

func TestStoredWithoutScope(t *testing.T) {
	var l Acks
	if err := json.Unmarshal([]byte(`[{"key":"disk","stamp":1767225600,"reason":"x","level":1,"harm":0}]`), &l); err != nil {
		t.Fatal(err)
	}

	next := l.Resume(start).Follow(start, at("1"))
	if !covers(next, at("1")) || covers(next, at("1", "2")) || next.Same(l) {
		t.Errorf("%+v", next)
	}
}

func TestRepairedPartIsNotCovered(t *testing.T) {
	for _, whole := range []bool{true, false} {
		l := Acks{}.Add(start, "disk", at("1", "2")["disk"], "x")
		for s := range 200 {
			l = l.Narrow(start.Add(time.Duration(s)*time.Second), at("1"), whole)
		}

		if !covers(l, at("1")) || covers(l, at("1", "2")) == whole {
			t.Errorf("all nodes are heard: %v: %+v", whole, l)
		}
	}
}

func TestWithdrawnIsNotOutgrown(t *testing.T) {
	if l := (Acks{}).Add(start, "disk", slight, "x").Withdraw(start, "disk"); !l.Outgrown("disk").IsZero() {
		t.Errorf("%+v", l)
	}
}
