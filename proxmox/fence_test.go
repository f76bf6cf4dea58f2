package proxmox

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// epoch is the time of the cut in the tests.
func epoch() time.Time { return time.Unix(1795178906, 0) }

// at is an instant some seconds after the cut.
func at(seconds float64) time.Time {
	return epoch().Add(time.Duration(seconds * float64(time.Second)))
}

// line returns a line of node a's log, some seconds after the cut.
func line(seconds float64, text string) logs.Event {
	e, _ := logs.Parse("Jan  1 00:00:00 a "+text, epoch())
	e.At = at(seconds)
	return e
}

// life is the simulated history of a node after a cut, according to the sources of pve-ha-manager. It is the reference for FenceOf. Times are in seconds after the cut.
type life struct {
	renewed    float64 // last renewal of the watchdog
	lock       time.Time
	stamp      time.Time
	quorumLost float64
	lostLock   float64
	warned     float64
	expired    float64
	reset      float64
}

// live simulates a node. age is the age of the last round at the cut, work the duration of a round's work, membership the time from the cut to the loss of quorum,
// and tick the phase at which watchdog-mux checks the time.
func live(age, work, membership, tick float64) life {
	var l life
	whole := func(s float64) float64 { return math.Floor(s + float64(epoch().Unix())) }
	l.renewed = -age
	l.lock = at(l.renewed).Truncate(time.Second)
	l.stamp = at(l.renewed + work).Truncate(time.Second)
	if l.renewed+work > 0 { // the status can no longer be written, so that of the previous round remains
		l.stamp = at(l.renewed - 10 + work).Truncate(time.Second)
	}
	l.quorumLost = membership
	l.lostLock = max(l.renewed+10, membership) + 0.4 // the first renewal after the cut hangs until quorum is lost
	for look := l.renewed + tick; ; look++ {
		silent := whole(look) - whole(l.renewed)
		if l.warned == 0 && silent > 50 {
			l.warned = look
		}
		if silent > 60 {
			l.expired, l.reset = look, look-1+10 // the last keepalive was sent at the previous check
			return l
		}
	}
}

// TestFenceFormula checks thousands of simulated nodes with every kind of evidence: the likely reset is within 3 s of 70 s minus the age of the last round, and
// the real one within 3 s of the likely one and inside the span.
func TestFenceFormula(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		age, work, membership := 10*r.Float64(), 1.5*r.Float64(), 1+12*r.Float64()
		l := live(age, work, membership, r.Float64())
		for _, now := range []float64{membership + 2, 30, 45, 53, l.expired + 2} {
			in := FenceInput{
				Node: "a", Now: at(now), Quorate: No, HA: HAArmed, Watchdog: Yes,
				Membership: time.Duration(membership * float64(time.Second)), Freeze: time.Duration((membership + 2) * float64(time.Second)),
				LRM: LRM{Node: "a", State: "active", Mode: "active", Stamp: l.stamp, Lock: l.lock, Active: 1},
				Log: l.log(now),
			}
			f := FenceOf(in)
			l.check(t, "as root", f, age, 3*time.Second)
			in.LRM.Lock = time.Time{}
			in.Cut = Span{at(-0.1), epoch(), at(0.5)}
			l.check(t, "without the lock", FenceOf(in), age, 12*time.Second)
			in.Cut, in.Log = Span{}, FenceLog{}
			l.check(t, "from the status alone", FenceOf(in), age, 12*time.Second)
			if t.Failed() {
				t.Fatalf("age %.2f work %.2f membership %.2f now %.1f: %+v", age, work, membership, now, l)
			}
		}
	}
}

// check compares a countdown with the simulation.
func (l life) check(t *testing.T, how string, f Fence, age float64, within time.Duration) {
	t.Helper()
	if f.Armed != Yes || f.Counting != Yes {
		t.Errorf("%s: armed %v counting %v: %s", how, f.Armed, f.Counting, f.Why)
	}
	formula := at(70 - age)
	if off := f.Reset.Likely.Sub(formula).Abs(); off > within {
		t.Errorf("%s: reset is %v off the formula", how, off)
	}
	for what, v := range map[string]struct {
		span Span
		real float64
	}{"no return": {f.NoReturn, l.expired}, "reset": {f.Reset, l.reset}} {
		real := at(v.real)
		if real.Before(v.span.Earliest) || real.After(v.span.Latest) {
			t.Errorf("%s: %s at %.1f, not in %.1f to %.1f", how, what, v.real, v.span.Earliest.Sub(epoch()).Seconds(), v.span.Latest.Sub(epoch()).Seconds())
		}
		if off := v.span.Likely.Sub(real).Abs(); off > within {
			t.Errorf("%s: %s is %v off what happens", how, what, off)
		}
	}
}

// log returns the messages that the node has logged so far.
func (l life) log(now float64) FenceLog {
	var g FenceLog
	for _, w := range []struct {
		at   float64
		text string
	}{
		{l.quorumLost, "pmxcfs: [status] notice: node lost quorum"},
		{l.lostLock, "pve-ha-lrm: lost lock 'ha_agent_a_lock - cfs lock update failed - Operation not permitted"},
		{l.warned, "watchdog-mux: client (PID 1234) watchdog is about to expire"},
		{l.expired, "watchdog-mux: client (PID 1234) watchdog expired - disable watchdog updates"},
	} {
		if w.at <= now {
			g.Add(line(w.at, w.text))
		}
	}
	return g
}

// TestFenceMeasured checks two measurements on a real Proxmox VE cluster of three nodes.
func TestFenceMeasured(t *testing.T) {
	for name, tt := range map[string]struct {
		age, quorumLost, expired, reset float64
	}{
		"first":  {7, 6.69, 54.0, 63},
		"second": {8.5, 6.5, 52.6, 62.5},
	} {
		lock := at(-tt.age).Truncate(time.Second)
		f := FenceOf(FenceInput{
			Node: "pve1", Now: at(30), Quorate: No, LRM: LRM{Node: "pve1", State: "active", Stamp: lock, Lock: lock}, Watchdog: Yes,
		})
		if off := f.NoReturn.Likely.Sub(at(tt.expired)).Abs(); off > 2*time.Second {
			t.Errorf("%s: no return %v off", name, off)
		}
		if off := f.Reset.Likely.Sub(at(tt.reset)).Abs(); off > 2*time.Second {
			t.Errorf("%s: reset %v off", name, off)
		}
		// Without any file, quorum was lost between two checks that were 2 s apart.
		f = FenceOf(FenceInput{
			Node: "pve1", Now: at(30), Quorate: No, Watchdog: Yes, Membership: 6700 * time.Millisecond, Freeze: 8700 * time.Millisecond,
			Lost: Span{at(tt.quorumLost - 1.5), at(tt.quorumLost), at(tt.quorumLost + 0.5)},
		})
		if f.From != "quorum" || f.Armed != Yes || at(tt.reset).Before(f.Reset.Earliest) || at(tt.reset).After(f.Reset.Latest) || f.Reset.Likely.Sub(at(tt.reset)).Abs() > 6*time.Second {
			t.Errorf("%s: from quorum alone: %+v", name, f)
		}
	}
}

// TestArmed checks which nodes are armed, and the reason.
func TestArmed(t *testing.T) {
	fresh := at(28)
	for name, tt := range map[string]struct {
		in       FenceInput
		armed    Tri
		counting Tri
	}{
		"active, quorate":           {FenceInput{Quorate: Yes, LRM: LRM{State: "active", Stamp: fresh}}, Yes, No},
		"active, not quorate":       {FenceInput{Quorate: No, LRM: LRM{State: "active", Stamp: at(-3)}}, Yes, Yes},
		"active, who knows":         {FenceInput{LRM: LRM{State: "active", Stamp: fresh}}, Yes, Unknown},
		"lost lock":                 {FenceInput{Quorate: No, LRM: LRM{State: "lost_agent_lock", Stamp: at(-3)}}, Yes, Yes},
		"idle":                      {FenceInput{Quorate: No, LRM: LRM{State: "wait_for_agent_lock", Stamp: at(-3)}}, No, No},
		"disarmed":                  {FenceInput{Quorate: No, HA: HADisarmed, LRM: LRM{State: "wait_for_agent_lock", Mode: "disarm", Stamp: at(-3)}}, No, No},
		"disarming":                 {FenceInput{Quorate: No, HA: HADisarming, LRM: LRM{State: "active", Mode: "disarm", Stamp: at(-3)}}, Yes, Yes},
		"maintenance, empty":        {FenceInput{Quorate: No, LRM: LRM{State: "maintenance", Stamp: at(-3)}}, No, No},
		"maintenance, moving":       {FenceInput{Quorate: No, LRM: LRM{State: "maintenance", Active: 2, Stamp: at(-3)}}, Yes, Yes},
		"nobody at the watchdog":    {FenceInput{Quorate: No, Watchdog: No, LRM: LRM{State: "active", Stamp: at(-3)}}, No, No},
		"manager with an idle LRM":  {FenceInput{Quorate: No, Watchdog: Yes, Master: true, LRM: LRM{State: "wait_for_agent_lock", Stamp: at(-3)}}, No, No},
		"somebody at the watchdog":  {FenceInput{Quorate: No, Watchdog: Yes, LRM: LRM{State: "wait_for_agent_lock", Stamp: at(-3)}}, Unknown, Unknown},
		"only the watchdog known":   {FenceInput{Quorate: No, Watchdog: Yes}, Yes, Yes},
		"nothing known":             {FenceInput{Quorate: No}, Unknown, Unknown},
		"never had HA":              {FenceInput{Quorate: No, HA: HAStandby}, No, No},
		"quorate, silent LRM":       {FenceInput{Quorate: Yes, LRM: LRM{State: "active", Stamp: at(-30)}}, Unknown, Unknown},
		"quorate, lock overdue":     {FenceInput{Quorate: Yes, Watchdog: Yes, LRM: LRM{State: "active", Stamp: at(-1), Lock: at(-1)}}, Yes, Yes},
		"pmxcfs down, lock overdue": {FenceInput{Watchdog: Yes, LRM: LRM{State: "active", Stamp: at(-1), Lock: at(-1)}}, Yes, Yes},
		"lived through it":          {FenceInput{Quorate: No, Watchdog: Yes, LRM: LRM{State: "active", Stamp: at(-80), Lock: at(-80)}}, Yes, Unknown},
		"LRM killed":                {FenceInput{Quorate: Yes, Watchdog: Yes, LRM: LRM{State: "active", Stamp: fresh}, Log: FenceLog{Abandoned: at(25)}}, Yes, Yes},
	} {
		tt.in.Now, tt.in.Node = at(30), "a"
		if tt.in.LRM.State != "" {
			tt.in.LRM.Node = "a"
		}
		f := FenceOf(tt.in)
		if f.Armed != tt.armed || f.Counting != tt.counting || f.Why == "" {
			t.Errorf("%s: armed %v, counting %v: %s", name, f.Armed, f.Counting, f.Why)
		}
		if f.Renewed.Known() && (f.Renewed.Earliest.After(f.Renewed.Likely) || f.Renewed.Likely.After(f.Renewed.Latest) || f.Renewed.Latest.After(tt.in.Now)) {
			t.Errorf("%s: renewed %+v", name, f.Renewed)
		}
	}
}

// TestAbandoned checks that a node resets within 10 s after its LRM died with an open watchdog.
func TestAbandoned(t *testing.T) {
	var l FenceLog
	l.Add(line(25, "watchdog-mux[700]: client (PID 1001) did not stop watchdog - disable watchdog updates"))
	f := FenceOf(FenceInput{Node: "a", Now: at(26), Quorate: Yes, Log: l, LRM: LRM{State: "active", Stamp: at(20), Lock: at(20)}})
	if !f.Expired || f.Reset.Latest != at(35) || f.Reset.Earliest != at(33) {
		t.Errorf("%+v", f)
	}
}

// TestLatestOnly checks that the latest time at which quorum was lost is enough for a countdown.
func TestLatestOnly(t *testing.T) {
	f := FenceOf(FenceInput{Node: "a", Now: at(30), Quorate: No, Watchdog: Yes, Membership: 7 * time.Second, Freeze: 9 * time.Second, Lost: Span{Latest: at(7)}})
	least, likely, most := f.Reset.Left(at(30))
	if least < 10*time.Second || most > 50*time.Second || (likely-35*time.Second).Abs() > time.Second {
		t.Errorf("%v %v %v", least, likely, most)
	}
}

// TestOutdated checks that a renewal makes earlier log messages outdated.
func TestOutdated(t *testing.T) {
	f := FenceOf(FenceInput{
		Node: "a", Now: at(60), Quorate: Yes, LRM: LRM{Node: "a", State: "active", Stamp: at(58)},
		Log: FenceLog{LostQuorum: at(7), LostLock: at(8), Warned: at(45)},
	})
	if f.From != "lrm_status" || f.Counting != No || f.Renewed.Likely != at(58) {
		t.Errorf("%+v", f)
	}
}

// TestMuxGone checks a watchdog-mux that has given up: it has ended, and left the mark of its client.
func TestMuxGone(t *testing.T) {
	in := FenceInput{Node: "a", Quorate: No, Watchdog: Yes, Mux: No, LRM: LRM{Node: "a", State: "active", Stamp: at(-7), Lock: at(-7)}}
	for now, want := range map[float64]Tri{54.2: Yes, 62: Yes, 30: Unknown, 90: Unknown} {
		in.Now = at(now)
		f := FenceOf(in)
		if !f.Expired || f.Armed != Yes || f.Counting != want || f.Reset.Latest.Before(in.Now) || f.NoReturn.Latest.After(in.Now) {
			t.Errorf("at %.1f: %+v", now, f)
		}
		if off := f.Reset.Likely.Sub(at(63)).Abs(); want == Yes && off > time.Second {
			t.Errorf("at %.1f: reset %v off", now, off)
		}
	}
	in.Now, in.Mux = at(54.2), Yes
	if f := FenceOf(in); f.Expired || f.Counting != Yes {
		t.Errorf("it still listens: %+v", f)
	}
}

// TestFenceLog checks that a line that reverts an event clears it.
func TestFenceLog(t *testing.T) {
	var l FenceLog
	for i, text := range []string{
		"pmxcfs: [status] notice: node lost quorum", "pve-ha-lrm: lost lock 'ha_agent_a_lock - x", "watchdog-mux: client watchdog is about to expire",
		"watchdog-mux: client (PID 9) watchdog was updated before expiring", "pmxcfs: [status] notice: node has quorum",
	} {
		if !l.Add(line(float64(i), text)) {
			t.Errorf("%q means nothing", text)
		}
	}
	if l != (FenceLog{}) {
		t.Errorf("%+v", l)
	}
	if l.Add(line(9, "pmxcfs: [dcdb] notice: all data is up to date")) || l.Add(line(9, "pve-ha-crm: lost lock 'ha_manager_lock - x")) {
		t.Error("a line that says nothing of the fence")
	}
}

// TestCutAt checks the countdown that would follow a cut, now and later.
func TestCutAt(t *testing.T) {
	in := FenceInput{Node: "a", Now: at(0), Quorate: Yes, LRM: LRM{Node: "a", State: "active", Stamp: at(-4), Lock: at(-4)}}
	f := in.CutAt(at(0))
	if _, likely, _ := f.Reset.Left(at(0)); f.Counting != Yes || (likely-66*time.Second).Abs() > time.Second {
		t.Errorf("cut now: %v %+v", likely, f)
	}
	f = in.CutAt(at(600))
	least, likely, most := f.Reset.Left(at(600))
	if least < 57*time.Second || most > 73*time.Second || (likely-65*time.Second).Abs() > time.Second {
		t.Errorf("cut later: %v %v %v", least, likely, most)
	}
	in.LRM.State = "wait_for_agent_lock"
	if f = in.CutAt(at(0)); f.Armed != No || f.Counting != No {
		t.Errorf("idle: %+v", f)
	}
}
