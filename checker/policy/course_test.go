package policy

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var epoch = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// TestCourses plays the files in testdata, second by second. testdata/README.md has their format.
func TestCourses(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}

	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			c := readCourse(t, file)
			if diff := cmp.Diff(c.want, c.play()); diff != "" {
				t.Errorf("verdicts (-want +got):\n%s", diff)
			}
		})
	}
}

// course is what happens at one place, and the changes of the verdict that must follow.
type course struct {
	place  Input
	events []event
	want   []string
}

// event happens at every step from one time to another.
type event struct {
	from, to, step time.Duration
	do             func(*Record, *Input)
}

func (c course) play() (changes []string) {
	var end time.Duration
	for _, e := range c.events {
		end = max(end, e.to+MaxRecoveryPeriod+TokenCounts)
	}

	var record Record
	last := Noted.String()

	for at := time.Duration(0); at <= end; at += time.Second {
		in := c.place
		in.Now = epoch.Add(at)
		for _, e := range c.events {
			if at >= e.from && at <= e.to && (at-e.from)%e.step == 0 {
				e.do(&record, &in)
			}
		}

		var v Assessment
		if record, v = record.Step(in); describe(v) != last {
			last = describe(v)
			changes = append(changes, fmt.Sprint(at, " ", last))
		}
	}

	return changes
}

func describe(v Assessment) string {
	switch {
	case v.ActiveLevel < v.Level:
		return v.Level.String() + ", calming"
	case v.Due:
		return v.Level.String() + ", due"
	}

	return v.Level.String()
}

func readCourse(t *testing.T, file string) (c course) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#":
		case words[0] == "=":
			c.want = append(c.want, strings.Join(words[1:], " "))
		case words[0] == "place":
			c.place = Input{Kind: Kind(words[1]), OnlyLink: words[2] == "only-link", AllLinks: words[2] != "one-link"}
		default:
			c.events = append(c.events, readEvent(t, words))
		}
	}

	return c
}

func readEvent(t *testing.T, words []string) event {
	duration := func(word string) time.Duration {
		d, err := time.ParseDuration(word)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	number := func(word string) float64 {
		n, err := strconv.ParseFloat(word, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}

	from, to, lasts := strings.Cut(words[0], "..")
	if !lasts {
		to = from
	}
	e := event{from: duration(from), to: duration(to), step: time.Second}

	if words = words[1:]; words[0] == "every" {
		e.step, words = duration(words[1]), words[2:]
	}

	switch words[0] {
	case "see":
		cost := Cost(strings.Join(words[2:], ""))
		e.do = func(_ *Record, in *Input) { in.Episodes = append(in.Episodes, At(in.Now, Kind(words[1]), cost)) }
	case "forecast":
		risk := Risk{Low: number(words[1]), PerHour: number(words[2]), High: number(words[3]), Basis: Predicted, Since: epoch}
		e.do = func(_ *Record, in *Input) { in.Forecast = risk }
	case "lose":
		share := number(words[1]) / 100
		e.do = func(_ *Record, in *Input) {
			over := in.Now.Sub(epoch)
			sent := 40 * over.Seconds()
			in.Loss = Count{Lost: uint64(share * sent), Sent: uint64(sent), Over: over}
		}
	case "retune":
		e.do = func(r *Record, in *Input) { *r = r.Retuned(in.Now) }
	default:
		t.Fatalf("no event is called %q", words[0])
	}

	return e
}
