package logs

import (
	"testing"
	"time"
)

// A line without a year that was written just before its file's time, or eleven months before, gets its year on every day.
func TestYearOnEveryDay(t *testing.T) {
	for day := range 4 * 366 {
		latest := time.Date(2026, time.January, 1+day, 12, 0, 0, 0, time.UTC)
		for _, written := range []time.Time{latest, latest.Add(-time.Hour), latest.AddDate(0, -11, 0)} {
			if got := nearestYear(written, yearReference(latest)); !got.Equal(written) {
				t.Fatalf("in a file of %v, a line of %v is dated %v", latest, written, got)
			}
		}
	}
}
