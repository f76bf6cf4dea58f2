package agent

import (
	"testing"
	"time"
)

func TestPace(t *testing.T) {
	var p pace
	now := time.Now()

	expect := func(when string, want time.Duration) {
		t.Helper()
		if got := p.every(now); got != want {
			t.Errorf("%s: every %v, want %v", when, got, want)
		}
	}

	expect("without trouble", calmEvery)

	p.noteTrouble(now, true)
	expect("in new trouble", judgeEvery)

	for end := now.Add(calmAfter); now.Before(end); p.noteTrouble(now, true) {
		now = now.Add(time.Second)
	}
	expect("in trouble that lasts", calmEvery)

	now = now.Add(calmAfter)
	expect("after it", calmEvery)

	p.noteTrouble(now, true)
	expect("in the next trouble", judgeEvery)

	p.noteTrouble(now, false)
	now = now.Add(calmAfter)
	p.noteTrouble(now, true)
	expect("in trouble that recurs", judgeEvery)

	p.noteTrouble(now, false)
	expect("after trouble that recurs", calmEvery)

	now = now.Add(recursWithin)
	p.noteTrouble(now, true)
	p.noteTrouble(now, false)
	expect("after the first trouble for a long time", judgeEvery)
}
