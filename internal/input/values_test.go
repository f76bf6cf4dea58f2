package input

import (
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for text, hours := range map[string]time.Duration{"1d": 24, "0d": 0, "1.5d": 36, "1d12h": 36, "2d60m": 49, "3h": 3, "106751d": 106751 * 24} {
		if got, err := ParseDuration(text); err != nil || got != hours*time.Hour {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}

	for _, text := range []string{"", "d", "1", "1dd", "1d5", "1d-1h", "-1d", "1h1d", "1d1d", "1 d", "106752d", "106751d24h"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

// FuzzParseDuration checks that days never overflow, and that all else is read as package time reads it.
func FuzzParseDuration(f *testing.F) {
	for _, text := range []string{"1d", "1.5d3h", "-4s", "106751d23h"} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseDuration(text)
		want, wantErr := time.ParseDuration(text)
		if wantErr == nil && (err != nil || got != want) || wantErr != nil && got < 0 {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	})
}

func TestLinkNumber(t *testing.T) {
	for text, want := range map[string]string{"1": "1", "link1": "1", "Link 0": "0", "link": "link", "linkx": "linkx", "uplink1": "uplink1"} {
		if got := LinkNumber(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
