//go:build linux

package battery

import (
	"encoding/csv"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// result is one row of testdata/results.csv, whose head explains the columns.
type result struct {
	Case, Settings         string
	Lasted, Pause, Renewal time.Duration
	Fenced, Lost           int
	Doubtful               bool
}

// acceptablePause is the longest pause of the writes that passes whatever the defaults do.
const acceptablePause = 15 * time.Second

// worseThan returns why a result does harm, compared with that of the defaults, or "".
func (x result) worseThan(defaults result) string {
	switch {
	case x.Fenced > defaults.Fenced:
		return fmt.Sprintf("%d nodes are fenced, and %d with the defaults", x.Fenced, defaults.Fenced)
	case x.Fenced < defaults.Fenced:
		return "" // A node that is fenced with the defaults is lost, and has paused for more than a minute.
	case x.Lost > defaults.Lost:
		return fmt.Sprintf("%d members are lost, and %d with the defaults", x.Lost, defaults.Lost)
	case x.Pause > max(acceptablePause, defaults.Pause):
		return fmt.Sprintf("the writes pause for %v, and for %v with the defaults", x.Pause, defaults.Pause)
	}
	return ""
}

func (x result) row() []string {
	figures := fmt.Sprintf("%.0f %.1f %.1f %d %d %t", x.Lasted.Seconds(), x.Pause.Seconds(), x.Renewal.Seconds(), x.Fenced, x.Lost, x.Doubtful)

	return append([]string{x.Case, x.Settings}, strings.Fields(figures)...)
}

func readResults(t *testing.T, name string) (results []result) {
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	reader := csv.NewReader(file)
	reader.Comment = '#'
	rows, err := reader.ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	for _, row := range rows {
		x := result{Case: row[0], Settings: row[1]}

		var lasted, pause, renewal float64
		if _, err := fmt.Sscan(strings.Join(row[2:], " "), &lasted, &pause, &renewal, &x.Fenced, &x.Lost, &x.Doubtful); err != nil {
			t.Fatalf("%q: %v", row, err)
		}
		seconds := func(s float64) time.Duration { return time.Duration(1000*s) * time.Millisecond }
		x.Lasted, x.Pause, x.Renewal = seconds(lasted), seconds(pause), seconds(renewal)

		results = append(results, x)
	}
	return results
}
