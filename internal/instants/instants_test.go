package instants

import (
	"testing"
	"time"
)

func TestEarlierAndLater(t *testing.T) {
	first := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	second := first.Add(time.Nanosecond)
	elsewhere := first.In(time.FixedZone("east", 3600))

	for _, c := range []struct{ a, b, earlier, later time.Time }{
		{first, second, first, second},
		{second, first, first, second},
		{first, time.Time{}, time.Time{}, first},
		{elsewhere, first, elsewhere, elsewhere},
	} {
		if got := Earlier(c.a, c.b); got != c.earlier {
			t.Errorf("Earlier(%v, %v) = %v", c.a, c.b, got)
		}
		if got := Later(c.a, c.b); got != c.later {
			t.Errorf("Later(%v, %v) = %v", c.a, c.b, got)
		}
	}
}
