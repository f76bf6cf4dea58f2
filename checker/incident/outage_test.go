package incident

import (
	"slices"
	"testing"
	"time"
)

// outageCourse steps an Outage through the incidents of a test, and notes each phase that it enters.
type outageCourse struct {
	Outage
	in     OutageInput
	phases []Phase
}

func newOutageCourse() *outageCourse {
	return &outageCourse{in: OutageInput{Now: time.Unix(1_800_000_000, 0)}}
}

// alarm opens a critical incident with an alarm, and returns its index.
func (c *outageCourse) alarm(key string) int {
	now := c.in.Now
	c.in.Open = append(c.in.Open, Incident{
		Key: key, Cause: Cut, Severity: Critical, Since: now, Opened: now, Alarm: Alarm{Starts: []time.Time{now}, Last: now},
	})

	return len(c.in.Open) - 1
}

func (c *outageCourse) pass(seconds int) {
	for range seconds {
		before := c.Outage
		if c.Outage = c.Step(c.in); c.Phase != before.Phase || !c.At.Equal(before.At) {
			c.phases = append(c.phases, c.Phase)
		}
		c.in.Now = c.in.Now.Add(time.Second)
	}
}

func (c *outageCourse) expect(t *testing.T, want ...Phase) {
	t.Helper()
	if !slices.Equal(c.phases, want) {
		t.Fatalf("phases %v, want %v", c.phases, want)
	}
}

func TestPhasesOfCutWithFences(t *testing.T) {
	c := newOutageCourse()
	cut := &c.in.Open
	c.alarm("3,4")
	c.pass(4)

	c.in.Decided, (*cut)[0].Result.At = true, c.in.Now
	for k := range uint32(2) {
		at := c.in.Now.Add(time.Duration(55+8*k) * time.Second)
		(*cut)[0].Resets = append((*cut)[0].Resets, Reset{Node: 3 + k, State: ResetExpected, Since: c.in.Now, At: at, Awaited: 1})
	}
	c.pass(56)

	resets := (*cut)[0].Resets
	resets[0].State = ResetPresumed
	c.pass(8)
	c.expect(t, PhaseDanger, PhaseSplit) // The second fence is about to follow.

	resets[1].State = ResetPresumed
	c.pass(60)
	resets[0].Awaited = 0
	c.pass(5)
	c.expect(t, PhaseDanger, PhaseSplit, PhaseFenced)

	resets[1].Awaited = 0
	c.pass(30)
	c.in.Decided, (*cut)[0].Alarm.Clear = false, c.in.Now
	c.pass(60)
	c.in.Open = nil
	c.pass(5)

	c.expect(t, PhaseDanger, PhaseSplit, PhaseFenced, PhaseRestarted, PhaseRecovered, PhaseEnded)
	if c.Key != "3,4" || len(c.Fences) != 2 {
		t.Errorf("key %q, fences %+v", c.Key, c.Fences)
	}
}

func TestOutageRecoversWithItsLastAlarm(t *testing.T) {
	c := newOutageCourse()
	first := c.alarm("3")
	c.pass(10)
	second := c.alarm("4")
	c.pass(10)

	c.in.Open[first].Alarm.Clear = c.in.Now
	c.pass(10)
	c.expect(t, PhaseDanger, PhaseDanger)

	c.in.Open[second].Alarm.Clear = c.in.Now
	c.pass(1)
	c.expect(t, PhaseDanger, PhaseDanger, PhaseRecovered)
}

func TestAlarmsOfBadLineAreNoNews(t *testing.T) {
	c := newOutageCourse()
	c.in.Open = []Incident{{Key: "1-4@0", Cause: Loss, Severity: Warning}}

	for _, key := range []string{"1", "2", "3/host"} {
		k := c.alarm(key)
		c.in.Open[k].PartOf = "1-4@0"
		c.pass(10)
	}

	if c.expect(t, PhaseDanger); c.Key != "1-4@0" {
		t.Errorf("the key is %q, and not that of the line", c.Key)
	}
}

func TestMutedAlarmIsNoOutage(t *testing.T) {
	c := newOutageCourse()
	k := c.alarm("3")
	c.in.Open[k].Muted = "silenced"
	c.pass(10)
	c.expect(t)
}

// TestNoRecoveryWhileFateIsUnknown: the alarm of a lossy last link ends before the model of HA's writes has answered.
func TestNoRecoveryWhileFateIsUnknown(t *testing.T) {
	c := newOutageCourse()
	line := c.alarm("2@0")
	c.pass(5)

	c.in.Open[line].Alarm.Clear, c.in.FateUnknown = c.in.Now, true
	c.pass(10)
	c.expect(t, PhaseDanger)

	c.in.FateUnknown = false
	c.pass(1)
	c.expect(t, PhaseDanger, PhaseRecovered)
}

// TestCutAfterLastLink: the incident of a last link stays open after its danger, and must not stand for the next alarm.
func TestCutAfterLastLink(t *testing.T) {
	c := newOutageCourse()
	now := c.in.Now
	c.in.Open = []Incident{{Key: "ha/link", Kind: KindHALink, Severity: Critical, Since: now, Opened: now, Warned: now}}
	c.pass(15)
	c.expect(t, PhaseLastLink, PhaseRecovered)

	c.alarm("3,4")
	c.pass(1)
	c.expect(t, PhaseLastLink, PhaseRecovered, PhaseDanger)
}
