package facts

import (
	"testing"
	"time"
)

func TestSiteNearTheDevice(t *testing.T) {
	const ms = time.Millisecond

	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var m nearState
	for _, step := range []struct {
		name  string
		a, b  time.Duration
		lasts time.Duration
		want  string
	}{
		{"both far", 8 * ms, 40 * ms, time.Minute, ""},
		{"both near", ms / 10, ms / 2, time.Minute, ""},
		{"a moment of delay", ms / 5, 5 * ms, 10 * time.Second, ""},
		{"near one site", ms / 5, 5 * ms, time.Minute, "a"},
		{"the other site does not reach it", ms / 5, 0, time.Minute, "a"},
		{"moved away", 9 * ms, 5 * ms, time.Minute, ""},
	} {
		for end := now.Add(step.lasts); now.Before(end); now = now.Add(time.Second) {
			m = m.step(now, map[string]time.Duration{"a": step.a, "b": step.b})
		}
		if m.site != step.want {
			t.Errorf("%s: %q, want %q", step.name, m.site, step.want)
		}
	}
}
