package policy

import (
	"encoding/json"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

const day = 24 * time.Hour

// millis returns the round trips of a line of 8 ms that adds a delay and a spread.
func millis(delay, spread float64) Trips {
	ms := func(n float64) format.Seconds { return format.Seconds(n * float64(time.Millisecond)) }

	return Trips{Mean: ms(8 + delay + spread/2), Spread: ms(spread), Shortest: ms(8 + delay)}
}

// during returns a size from one time to another, and else 0.
func during(at, from, to time.Duration, size float64) float64 {
	if at < from || at >= to {
		return 0
	}
	return size
}

// change is a new state of a path, with the earliest and the latest time for it.
type change struct {
	state    string
	from, to time.Duration
}

func stateOf(r Rise) string {
	switch {
	case !r.Unusual:
		return "usual"
	case r.Growing:
		return "growing"
	}
	return "steady"
}

func TestBaseline(t *testing.T) {
	const m, h = time.Minute, time.Hour

	for name, c := range map[string]struct {
		lasts time.Duration
		limit time.Duration
		idle  bool
		trips func(at time.Duration) Trips
		want  []change
	}{
		"a radio bridge always jitters": {lasts: 3 * day, trips: func(at time.Duration) Trips { return millis(0, 60+15*math.Sin(at.Minutes())) }},
		"a transfer of 40 s":            {lasts: h, trips: func(at time.Duration) Trips { return millis(during(at%(5*m), 2*m, 2*m+40*time.Second, 90), 0) }},
		"an idle link":                  {lasts: h, idle: true, trips: func(at time.Duration) Trips { return millis(during(at, 5*m, h, 50), 0) }},
		"a higher limit":                {lasts: h, limit: 60 * time.Millisecond, trips: func(at time.Duration) Trips { return millis(during(at, 5*m, h, 50), 0) }},

		"jitter grows for twelve hours": {
			lasts: 12 * h,
			trips: func(at time.Duration) Trips { return millis(0, 1000*math.Pow(at.Hours()/12, 2)) },
			want:  []change{{"growing", 100 * m, 105 * m}},
		},
		"a rise stops": {
			lasts: 2 * h,
			trips: func(at time.Duration) Trips { return millis(0, 2*min(at, 30*m).Minutes()) },
			want:  []change{{"growing", 11 * m, 13 * m}, {"steady", 45 * m, 62 * m}},
		},
		"a rise of 4 ms a day does not drag the usual along": {
			lasts: 5*day + h,
			trips: func(at time.Duration) Trips { return millis(4*at.Hours()/24, 0) },
			want:  []change{{"steady", 5 * day, 5*day + 5*m}},
		},
		"a new route is told once, and becomes the usual": {
			lasts: 12 * day,
			trips: func(at time.Duration) Trips { return millis(during(at, 8*day, 99*day, 30), 0) },
			want:  []change{{"growing", 8*day + m, 8*day + 2*m}, {"steady", 8*day + 10*m, 8*day + 12*m}, {"usual", 9 * day, 9*day + 2*m}},
		},
		"a backup is silent from its third night": {
			lasts: 9 * day,
			trips: func(at time.Duration) Trips { return millis(during(at%day, 2*h, 2*h+8*m, 70), 0) },
			want: []change{
				{"growing", 2 * h, 2*h + 2*m}, {"usual", 2*h + 8*m, 2*h + 9*m},
				{"growing", day + 2*h, day + 2*h + 2*m}, {"usual", day + 2*h + 8*m, day + 2*h + 9*m},
			},
		},
		"a replication is told once, and hides no line that grows": {
			lasts: 4 * h,
			trips: func(at time.Duration) Trips {
				return millis(during(at%(15*m), 5*m, 8*m, during(at, 0, 3*h, 300)), 2*max(at-3*h, 0).Minutes())
			},
			want: []change{{"growing", 6 * m, 7 * m}, {"usual", 8 * m, 9 * m}, {"growing", 3*h + 11*m, 3*h + 13*m}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var b Baseline
			want, state := slices.Clone(c.want), "usual"

			for at := time.Duration(0); at < c.lasts; at += SampleEvery {
				if at%(7*h) == 5*h { // The agent restarts.
					b = restored(t, b)
				}

				b = b.Add(epoch.Add(at), c.trips(at), c.limit, !c.idle)
				if stateOf(b.Rise) == state {
					continue
				}

				state = stateOf(b.Rise)
				if len(want) == 0 || want[0].state != state || at < want[0].from || at > want[0].to {
					t.Fatalf("%s after %v, want %v", state, at, want)
				}
				want = want[1:]
			}
			if len(want) > 0 {
				t.Errorf("the path stays %s, want %v", state, want)
			}
		})
	}
}

func restored(t *testing.T, b Baseline) (back Baseline) {
	text, err := json.Marshal(b)
	if err == nil {
		err = json.Unmarshal(text, &back)
	}
	if err != nil {
		t.Fatal(err)
	}
	return back
}

// TestStoredBaseline holds the names of the stored form.
func TestStoredBaseline(t *testing.T) {
	const stored = `{"usual": {"mean": 0.008, "spread": 0.001}, "days": [{"mean": 0.008, "spread": 0.001}], "samples": 70}`

	var b Baseline
	if err := json.Unmarshal([]byte(stored), &b); err != nil {
		t.Fatal(err)
	}

	for at := time.Duration(0); at < 2*time.Minute; at += SampleEvery {
		b = b.Add(epoch.Add(at), millis(40, 0), 0, true)
	}
	if !b.Rise.Unusual || b.Rise.Usual.Mean.Duration() != 8*time.Millisecond {
		t.Errorf("a line that became slow while the agent was away has the rise %+v", b.Rise)
	}
}
