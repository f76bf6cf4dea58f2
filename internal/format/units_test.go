package format_test

import (
	"math"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

func TestTimes(t *testing.T) {
	for _, test := range []struct {
		d           time.Duration
		time, round string
	}{
		{0, "0 s", "0 s"},
		{math.MinInt64, "-106751 days", "0 s"},
		{-350 * time.Millisecond, "-350 ms", "0 s"},
		{12 * time.Microsecond, "12 µs", "12 µs"},
		{1250 * time.Microsecond, "1.2 ms", "1.2 ms"},
		{350 * time.Millisecond, "350 ms", "350 ms"},
		{1250 * time.Millisecond, "1.25 s", "1.25 s"},
		{12400 * time.Millisecond, "12.4 s", "12 s"},
		{200 * time.Second, "3 min 20 s", "3 min"},
		{90 * time.Minute, "1 h 30 min", "90 min"},
		{26 * time.Hour, "26 h 0 min", "26 h"},
		{72 * time.Hour, "3 days", "72 h"},
	} {
		if got := format.Time(test.d); got != test.time {
			t.Errorf("Time(%v) = %q, want %q", test.d, got, test.time)
		}
		if got := format.Round(test.d); got != test.round {
			t.Errorf("Round(%v) = %q, want %q", test.d, got, test.round)
		}
	}
}

func TestPercent(t *testing.T) {
	for ratio, want := range map[float64]string{
		0: "0 %", 0.0000017: "0.00017 %", 0.0000117: "0.0012 %", 0.00006: "0.0060 %", 0.0003: "0.03 %", 0.015: "1.5 %", 0.42: "42 %", 1: "100 %", -0.021: "-2.1 %",
		5e-324: "0.00000000 %",
	} {
		if got := format.Percent(ratio); got != want {
			t.Errorf("Percent(%v) = %q, want %q", ratio, got, want)
		}
	}
}

func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		"b1 – 12 µs\n\tGrüße 日本": "b1 – 12 µs\n\tGrüße 日本", "\x1b[2Jb1\a": "�[2Jb1�", "\u009b31m": "�31m", "a\u202eb": "a�b", "\r\x7f": "��", "\xff": "�",
	} {
		if got := format.Plain(text); got != want {
			t.Errorf("Plain(%q) = %q, want %q", text, got, want)
		}
	}
}
