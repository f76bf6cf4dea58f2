package checker

import (
	"testing"
	"time"
)

// every returns a rate with its interval.
func every(mean, least, most time.Duration) Rate {
	return Rate{PerHour: 1 / mean.Hours(), Every: Seconds(mean), Least: Seconds(least), Most: Seconds(most)}
}

// TestRuleForecast checks that only a recent forecast with figures counts, and that it is a warning only if the whole interval is short.
func TestRuleForecast(t *testing.T) {
	now := time.Unix(1e9, 0)
	for _, tt := range []struct {
		name string
		f    Forecast
		age  time.Duration
		want Severity
	}{
		{"soon", Forecast{Enough: true, TokenLoss: every(30*time.Minute, 15*time.Minute, 2*time.Hour)}, time.Minute, Warning},
		{"soon, but not sure", Forecast{Enough: true, TokenLoss: every(30*time.Minute, 15*time.Minute, 5*time.Hour)}, time.Minute, Info},
		{"tomorrow", Forecast{Enough: true, TokenLoss: every(25*time.Hour, 20*time.Hour, 33*time.Hour)}, time.Minute, Info},
		{"next month", Forecast{Enough: true, TokenLoss: every(1000*time.Hour, 500*time.Hour, 2000*time.Hour)}, time.Minute, OK},
		{"rare", Forecast{Enough: true, TokenLoss: Rate{PerHour: 1, Least: Seconds(20 * time.Minute), Rare: true}}, time.Minute, OK},
		{"not enough", Forecast{TokenLoss: every(30*time.Minute, 15*time.Minute, time.Hour)}, time.Minute, OK},
		{"old", Forecast{Enough: true, TokenLoss: every(30*time.Minute, 15*time.Minute, time.Hour)}, 2 * time.Hour, OK},
	} {
		tt.f.At = now.Add(-tt.age)
		f, _ := read(&readerState{}, &Input{Now: now, Forecast: &tt.f})
		got := OK
		for _, d := range ruleForecast(f) {
			got = max(got, d.Severity)
		}
		if got != tt.want {
			t.Errorf("%s: severity %v, want %v", tt.name, got, tt.want)
		}
	}
}
