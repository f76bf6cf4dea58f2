package format

import (
	"fmt"
	"math"
	"time"
)

// HowOften words the mean time between events, such as "about twice an hour" or "about once a week".
func HowOften(every time.Duration) string {
	const day = 24 * time.Hour

	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{time.Minute, "a minute"}, {time.Hour, "an hour"}, {day, "a day"}, {7 * day, "a week"}, {30 * day, "a month"}} {
		switch n := float64(unit.length) / float64(max(every, time.Second)); {
		case n < 0.7:
		case n < 1.5:
			return "about once " + unit.name
		case n < 2.5:
			return "about twice " + unit.name
		case n < 12.5:
			return fmt.Sprintf("about %.0f times %s", n, unit.name)
		default:
			return fmt.Sprintf("about %.0f times %s", 5*math.Round(n/5), unit.name)
		}
	}
	return "less than once a month"
}
