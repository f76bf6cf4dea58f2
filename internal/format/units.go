// Package format formats durations, ratios and untrusted text for people. It is a leaf.
package format

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Plain returns text without characters that affect a terminal: control characters, and marks that change the direction of writing. Names,
// log lines and the output of other programs may contain them.
func Plain(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Cf) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Time formats a duration with about three digits: 12 µs, 350 ms, 1.25 s, 3 min 20 s.
func Time(d time.Duration) string {
	switch {
	case d < 0:
		return "-" + Time(-max(d, -math.MaxInt64))
	case d < 10*time.Second:
		return short(d)
	case d < 100*time.Second:
		return decimals(d.Seconds(), 1, "s")
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", int(d.Minutes()), int(d.Seconds())%60)
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
	}
	return fmt.Sprintf("%d days", int(d.Hours()/24))
}

// Round formats a duration as Time does, but a long one in one unit: 12 s, 10 min, 24 h. A negative duration is zero.
func Round(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return short(max(d, 0))
	case d < 100*time.Second:
		return decimals(d.Seconds(), 0, "s")
	case d < 2*time.Hour:
		return decimals(d.Minutes(), 0, "min")
	}
	return decimals(d.Hours(), 0, "h")
}

// Whole formats a duration as Time does, but in whole seconds and without trailing zeros: 3 s, 60 s, 2 min, 3 min 20 s.
func Whole(d time.Duration) string {
	return strings.NewReplacer(".00 s", " s", ".0 s", " s", " 0 s", "", " 0 min", "").Replace(Time(d.Round(time.Second)))
}

// short formats a duration below ten seconds.
func short(d time.Duration) string {
	switch {
	case d == 0:
		return "0 s"
	case d < time.Millisecond:
		return strconv.FormatInt(d.Microseconds(), 10) + " µs"
	case d < 10*time.Millisecond:
		return decimals(float64(d)/1e6, 1, "ms")
	case d < time.Second:
		return strconv.FormatInt(d.Milliseconds(), 10) + " ms"
	}
	return decimals(d.Seconds(), 2, "s")
}

// Percent formats a ratio with about two digits: 0 %, 0.00017 %, 0.03 %, 1.5 %, 42 %. Only zero is formatted as 0 %, because a day of
// probes can show a few losses in a million.
func Percent(ratio float64) string {
	switch p := 100 * ratio; {
	case p == 0:
		return "0 %"
	case p > 0 && p < 0.01:
		return decimals(p, min(1-int(math.Floor(math.Log10(p))), maxDigits), "%")
	case p > 0 && p < 0.1:
		return decimals(p, 2, "%")
	case p < 10:
		return decimals(p, 1, "%")
	default:
		return decimals(p, 0, "%")
	}
}

// Number formats an approximate rate or count with two digits: 0, 0.03, 4.2, 130.
func Number(x float64) string {
	switch {
	case x < 0.005:
		return "0"
	case x < 9.95:
		return strconv.FormatFloat(x, 'g', 2, 64)
	}
	return strconv.FormatFloat(x, 'f', 0, 64)
}

// maxDigits is the greatest number of decimals of a share.
const maxDigits = 8

func decimals(x float64, digits int, unit string) string {
	return strconv.FormatFloat(x, 'f', digits, 64) + " " + unit
}

// Rough formats a duration with at most two digits, for estimates.
func Rough(d time.Duration) string {
	for _, u := range []struct {
		unit time.Duration
		name string
	}{{24 * time.Hour, "days"}, {time.Hour, "h"}, {time.Minute, "min"}} {
		if n := float64(d) / float64(u.unit); n >= 2 || u.unit <= time.Hour && n >= 1 {
			if n < 10 {
				return strings.TrimSuffix(fmt.Sprintf("%.1f", n), ".0") + " " + u.name
			}
			return fmt.Sprintf("%.0f %s", n, u.name)
		}
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

// Bytes formats a size with a binary unit, such as "512 MiB", "1.5 GiB" or "96 GiB".
func Bytes(n int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}

	size := float64(n)
	for math.Abs(size) >= 1024 {
		size, units = size/1024, units[1:]
	}
	if math.Abs(size) < 10 {
		return strings.TrimSuffix(fmt.Sprintf("%.1f", size), ".0") + " " + units[0]
	}
	return fmt.Sprintf("%.0f %s", size, units[0])
}

// Count returns a number with its noun: "no votes", "1 vote", "2 votes".
func Count(n int, word string) string {
	switch n {
	case 0:
		return "no " + word + "s"
	case 1:
		return "1 " + word
	}
	return fmt.Sprintf("%d %ss", n, word)
}

// Plural returns the form of a word for n things.
func Plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// Ratio returns a/b, or 0 if b is not positive.
func Ratio(a, b time.Duration) float64 {
	if b <= 0 {
		return 0
	}
	return float64(a) / float64(b)
}
