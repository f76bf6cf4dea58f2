package chart

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestTicks(t *testing.T) {
	from := time.Date(2026, 3, 1, 9, 58, 57, 0, time.FixedZone("India", 5*3600+1800))

	for span, want := range map[time.Duration]string{
		0:                "",
		20 * time.Second: "09:59:00, 09:59:05, 09:59:10, 09:59:15",
		time.Hour:        "10:00, 10:15, 10:30, 10:45",
		day:              "12:00, 18:00, 00:00, 06:00",
		2 * day:          "1 Mar 12:00, 2 Mar 00:00, 2 Mar 12:00, 3 Mar 00:00",
		4 * day:          "2 Mar, 3 Mar, 4 Mar, 5 Mar",
	} {
		var texts []string
		for _, tick := range (Axis{From: from, To: from.Add(span)}).Ticks(5) {
			texts = append(texts, tick.Text)
		}
		if got := strings.Join(texts, ", "); got != want {
			t.Errorf("%v: got %q, want %q", span, got, want)
		}
	}
}

// TestAnySpan generates axes from seconds to months. Each has some ticks, which lie on it and have different labels.
func TestAnySpan(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))

	for range 2000 {
		from := time.Unix(1.7e9+random.Int64N(1e8), 0).UTC()
		span := time.Duration(3+random.Int64N(2<<random.IntN(24))) * time.Second
		most := 5 + random.IntN(4)

		ticks := Axis{From: from, To: from.Add(span)}.Ticks(most)
		if len(ticks) == 0 || len(ticks) > most+1 {
			t.Fatalf("%v from %v: %d ticks", span, from, len(ticks))
		}

		seen := map[string]bool{}
		for _, tick := range ticks {
			if tick.Share <= 0 || tick.Share >= 1 || seen[tick.Text] {
				t.Fatalf("%v from %v: %+v", span, from, ticks)
			}
			seen[tick.Text] = true
		}
	}
}
