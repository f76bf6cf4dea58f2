package scorecard

import (
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// This file has all that the scorecard reads of a message's words: the size of a fault, and whether it may end in a
// fence. No field has these.

var (
	shareText = regexp.MustCompile(`([\d.]+) %`)
	countText = regexp.MustCompile(`\b(\d+) of (\d{2,})\b`)
	timeText  = regexp.MustCompile(`\b(?:to|for|of|by|waits?) (?:about )?([\d.]+) (ms|s)\b`)
	roundTrip = regexp.MustCompile(`round[ -]trip`)
	fenceText = regexp.MustCompile(`(?i)(no (?:further )?node )?\b(?:may|will|would)(?: soon| probably| also)? be fenced`)
)

// callsFencePossible reports whether a message is about a countdown, or says that nodes may or will be fenced.
func (m Message) callsFencePossible() bool {
	affirms := func(match []string) bool { return match[1] == "" }
	return m.firing() && !m.Clear && (m.Kind == "watchdog" || slices.ContainsFunc(fenceText.FindAllStringSubmatch(m.Subject+"\n"+m.Text, -1), affirms))
}

// figureIn returns the size that a subject gives a fault: a share of the packets, or seconds.
func figureIn(subject string, what fault.What) (size float64, found bool) {
	number := func(text string) float64 {
		n, _ := strconv.ParseFloat(text, 64)
		return n
	}

	if what == fault.Loses {
		if m := shareText.FindStringSubmatch(subject); m != nil {
			return number(m[1]) / 100, true
		}
		if m := countText.FindStringSubmatch(subject); m != nil {
			return number(m[1]) / number(m[2]), true
		}
		return 0, false
	}

	m := timeText.FindStringSubmatch(subject)
	if m == nil {
		return 0, false
	}

	d, err := time.ParseDuration(m[1] + m[2])
	return d.Seconds(), err == nil
}

// SameFigure reports whether two texts give a fault a size, and the same within a factor of 1.5.
func SameFigure(a, b string) bool {
	for _, what := range []fault.What{fault.Loses, fault.Silent} {
		x, inA := figureIn(a, what)
		if y, inB := figureIn(b, what); inA && inB {
			return max(x, y) <= 1.5*min(x, y)
		}
	}
	return false
}

// trueSize returns the least and the most that a message at a time may call the size of a fault. They differ if it is uneven.
func trueSize(f fault.Timed, m Message) (least, most float64) {
	if f.What != fault.Loses && f.What != fault.Queues {
		for _, e := range f.Episodes {
			if e.From < m.At {
				most = max(most, (min(e.Until, m.At) - e.From).Seconds())
			}
		}
		return most, most
	}

	sum, count := 0.0, 0.0
	for at := f.From; at < min(m.At, f.Until); at += tick {
		if f.ActsIn(at, at) {
			sum, most = sum+f.Size(at), max(most, f.Size(at))
		}
		count++
	}

	unit := f.Loss
	if f.What == fault.Queues {
		unit = f.Wait.Seconds()
	}
	if f.What == fault.Queues && !f.OneWay && !f.AtPort && roundTrip.MatchString(m.Subject) {
		unit *= 2
	}
	return unit * sum / max(count, 1), unit * most
}

// Figure is what became of the first figure that the messages gave a fault.
type Figure string

// The fates of a figure.
const (
	TrueFigure  Figure = "true" // It is within a factor of 1.5.
	FalseFigure Figure = "false"
	NoFigure    Figure = "none" // No message had one, or no pattern matched it.
)

func judgeFigure(f fault.Timed, messages []Message) Figure {
	const factor = 1.5

	for _, m := range messages {
		said, found := figureIn(m.Subject, f.What)
		if !found || !m.firing() {
			continue
		}

		if least, most := trueSize(f, m); said < least/factor || said > most*factor {
			return FalseFigure
		}
		return TrueFigure
	}
	return NoFigure
}
