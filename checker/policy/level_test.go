package policy

import (
	"testing"
	"time"
)

// TestAlarmsOfOneCut has three alarms. The cut is expected back only if it has ended between them.
func TestAlarmsOfOneCut(t *testing.T) {
	for _, lasting := range []bool{true, false} {
		var record Record
		var v Assessment
		var now time.Time

		for second := range 41 {
			now = epoch.Add(time.Duration(second) * time.Second)
			in := Input{Now: now, Kind: Cut}

			alarm := second%20 == 0
			if alarm {
				in.Episodes = append(in.Episodes, At(now, Cut, Member))
			}
			if alarm || lasting {
				in.Episodes = append(in.Episodes, At(now, Cut, Spare))
			}
			record, v = record.Step(in)
		}

		if v.Expected(now) == lasting {
			t.Errorf("lasting %t: expected back %t: %+v", lasting, v.Expected(now), v)
		}
	}
}
