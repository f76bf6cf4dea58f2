package judge

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
)

// every returns a rate with its interval.
func every(mean, least, most time.Duration) checker.Rate {
	return checker.Rate{PerHour: 1 / mean.Hours(), Every: checker.Seconds(mean), Least: checker.Seconds(least), Most: checker.Seconds(most)}
}

// TestRuleForecast checks that only a recent forecast with figures counts, and that it is a warning only if the whole interval is short.
func TestRuleForecast(t *testing.T) {
	now := time.Unix(1e9, 0)
	for _, tt := range []struct {
		name string
		f    checker.Forecast
		age  time.Duration
		want checker.Severity
	}{
		{"soon", checker.Forecast{Enough: true, TokenLoss: every(30*time.Minute, 15*time.Minute, 2*time.Hour)}, time.Minute, checker.Warning},
		{"soon, but not sure", checker.Forecast{Enough: true, TokenLoss: every(30*time.Minute, 15*time.Minute, 5*time.Hour)}, time.Minute, checker.Info},
		{"tomorrow", checker.Forecast{Enough: true, TokenLoss: every(25*time.Hour, 20*time.Hour, 33*time.Hour)}, time.Minute, checker.Info},
		{"next month", checker.Forecast{Enough: true, TokenLoss: every(1000*time.Hour, 500*time.Hour, 2000*time.Hour)}, time.Minute, checker.OK},
		{"rare", checker.Forecast{Enough: true, TokenLoss: checker.Rate{PerHour: 1, Least: checker.Seconds(20 * time.Minute), Rare: true}}, time.Minute, checker.OK},
		{"not enough", checker.Forecast{TokenLoss: every(30*time.Minute, 15*time.Minute, time.Hour)}, time.Minute, checker.OK},
		{"old", checker.Forecast{Enough: true, TokenLoss: every(30*time.Minute, 15*time.Minute, time.Hour)}, 2 * time.Hour, checker.OK},
	} {
		tt.f.At = now.Add(-tt.age)
		f, _ := facts.Read(&facts.State{}, &checker.Input{Now: now, Forecast: &tt.f})
		got := checker.OK
		for _, d := range rules.Forecast(f) {
			got = max(got, d.Severity)
		}
		if got != tt.want {
			t.Errorf("%s: severity %v, want %v", tt.name, got, tt.want)
		}
	}
}
