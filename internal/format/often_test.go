package format_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

func TestHowOften(t *testing.T) {
	for every, want := range map[time.Duration]string{
		15 * time.Second:  "about 4 times a minute",
		100 * time.Second: "about 35 times an hour",
		28 * time.Minute:  "about twice an hour",
		20 * time.Hour:    "about once a day",
		200 * time.Hour:   "about once a week",
		2000 * time.Hour:  "less than once a month",
	} {
		if got := format.HowOften(every); got != want {
			t.Errorf("%v: %q, want %q", every, got, want)
		}
	}
}
